"""The work of `forge connect`, which moves a followed repository to a forge."""
