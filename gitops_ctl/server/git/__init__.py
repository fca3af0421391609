"""Local Git servers and checkouts."""
