"""The releases and platforms of IOS-XE that have YANG facts."""

import re
from collections.abc import Iterable
from typing import TYPE_CHECKING, Final

from gitops_ctl.devices.yang.profile import DeviceProfile

if TYPE_CHECKING:
    from gitops_ctl.devices.yang.dialect import Dialect

RELEASES: Final = ("17.9", "17.12", "17.15", "17.18")
PLATFORM_NAMES: Final = {"C9000": "Catalyst 9000", "C8000V": "Catalyst 8000V", "ISR": "ISR"}
PLATFORMS: Final = tuple(PLATFORM_NAMES)
PLATFORM_MODULES: Final = {
    "C9000": ("cisco-xe-switching-cat9k-openconfig-system-deviation", "Cisco-IOS-XE-switch-deviation"),
    "C8000V": ("cisco-xe-routing-csr-openconfig-platform-deviation",),
    "ISR": ("cisco-xe-routing-isr-openconfig-if-ethernet-deviation",),
}
"""Modules that only one platform lists in its hello.

The native modules are YANG 1.1 since 17.12, so a hello leaves them out (RFC 7950, 5.6.4). The first of each is in all
hellos at https://github.com/YangModels/yang/tree/main/vendor/cisco/xe for the releases above.
"""


class Profile(DeviceProfile):
    """The release and platform of an IOS-XE device."""

    __slots__ = ()
    product, releases, platform_names = "IOS XE", RELEASES, PLATFORM_NAMES

    @property
    def dialect(self) -> "Dialect":
        from gitops_ctl.devices.drivers.iosxe.config.dialect import IOS_XE  # noqa: PLC0415  it imports this module

        return IOS_XE


def find_platform(capabilities: Iterable[str]) -> str:
    """Return the platform that a NETCONF hello shows; empty if it shows none, or several."""
    words = {word for capability in capabilities for word in re.split("[=&,]", capability.partition("?")[2])}
    found = [platform for platform, modules in PLATFORM_MODULES.items() if words.intersection(modules)]
    return found[0] if len(found) == 1 else ""
