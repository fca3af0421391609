"""The release and platform of a device, which select its YANG facts."""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Final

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

_RELEASE: Final = re.compile(r"(\d{1,3})\.(\d{1,3})(?!\d)")


@dataclass(frozen=True, slots=True)
class Profile:
    """What is known of a device. An empty field stands for all releases or platforms.

    Attributes:
        release: as announced or declared, such as `17.12` or `17.09.04a`.
        platform: one of `PLATFORMS`.
    """

    release: str = ""
    platform: str = ""

    @property
    def model_release(self) -> str:
        """The nearest of `RELEASES`; empty if the release is not given or is no version number."""
        if (number := _parse_release(self.release)) is None:
            return ""
        return min(RELEASES, key=lambda known: abs((_parse_release(known) or 0) - number))

    @property
    def is_older(self) -> bool:
        """True if the release is older than all of `RELEASES`."""
        number = _parse_release(self.release)
        return number is not None and number < (_parse_release(RELEASES[0]) or 0)

    @property
    def release_note(self) -> str:
        """Says which model stands in for a release that has none of its own; otherwise empty."""
        if not self.release or _parse_release(self.release) in map(_parse_release, RELEASES):
            return ""
        used = f"that of {self.model_release} is" if self.model_release else "those of all known releases are"
        return f"the YANG model of IOS XE {self.release} is not known; {used} used"

    def __str__(self) -> str:
        release = f"IOS XE {self.model_release}" if self.model_release else ""
        if self.release_note and release:
            release += f" (the nearest known release to {self.release})"
        return " on ".join(filter(None, (release, PLATFORM_NAMES.get(self.platform)))) or "IOS XE"


def _parse_release(text: str) -> int | None:
    matched = _RELEASE.match(text)
    return int(matched[1]) * 1000 + int(matched[2]) if matched else None


def read_profile(declared: Mapping[str, object]) -> Profile:
    """Return the profile that `spec.yangProfile` declares."""
    return Profile(str(declared.get("release") or ""), str(declared.get("platform") or ""))


def find_platform(capabilities: Iterable[str]) -> str:
    """Return the platform that a NETCONF hello shows; empty if it shows none, or several."""
    words = {word for capability in capabilities for word in re.split("[=&,]", capability.partition("?")[2])}
    found = [platform for platform, modules in PLATFORM_MODULES.items() if words.intersection(modules)]
    return found[0] if len(found) == 1 else ""
