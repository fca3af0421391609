"""The driver for Cisco IOS-XE. This module only lists its capabilities, so that importing it loads none of them."""

from typing import Final

from gitops_ctl.devices.drivers.registry import Driver

DRIVER: Final = Driver(
    name="XE",
    capabilities={},
)
