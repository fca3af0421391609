"""Describes changes of device configuration for commands and pull requests. Start with `device_diff`."""
