"""Checks that a device must pass before an upgrade."""
