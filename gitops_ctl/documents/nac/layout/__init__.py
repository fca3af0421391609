"""Arranges configurations imported from devices as Network as Code files: one per device, and one per shared group."""
