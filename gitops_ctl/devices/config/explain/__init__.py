"""Descriptions of device configuration changes for commands and pull requests."""
