"""The operational state of a device in types that know no vendor (`model`), and what is concluded from it."""
