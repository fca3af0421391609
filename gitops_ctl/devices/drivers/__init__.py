"""Drivers: all that is specific to one network operating system.

Start with `registry`, which finds the driver of a device, and `base`, which has the protocols for configuration.
Each subpackage is one driver. docs/explanation/drivers.md says how to write one.
"""
