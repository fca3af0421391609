"""Talos API client, and functions that parse, compare and edit machine configurations."""
