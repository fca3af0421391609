"""The release and platform of a device, which select its YANG facts."""

import re
from abc import ABC, abstractmethod
from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, ClassVar, Final

if TYPE_CHECKING:
    from gitops_ctl.devices.yang.dialect import Dialect
    from gitops_ctl.devices.yang.schema import YangNode

_RELEASE: Final = re.compile(r"(\d{1,3})\.(\d{1,3})(?!\d)")


@dataclass(frozen=True, slots=True)
class DeviceProfile(ABC):
    """What is known of a device. An empty field stands for all releases or platforms.

    Each driver has a subclass, which names its product, and the releases (oldest first) and platforms that it has facts of.

    Attributes:
        release: as announced or declared, such as `17.12` or `17.09.04a`.
        platform: one of `platform_names`.
    """

    product: ClassVar[str]
    releases: ClassVar[tuple[str, ...]]
    platform_names: ClassVar[Mapping[str, str]]

    release: str = ""
    platform: str = ""

    @property
    @abstractmethod
    def dialect(self) -> "Dialect": ...

    @property
    def schema(self) -> "YangNode":
        return self.dialect.facts.load(self)

    @property
    def model_release(self) -> str:
        """The nearest of `releases`; empty if the release is not given or is no version number."""
        if (number := _parse_release(self.release)) is None:
            return ""
        return min(self.releases, key=lambda known: abs((_parse_release(known) or 0) - number))

    @property
    def is_older(self) -> bool:
        """True if the release is older than all of `releases`."""
        number = _parse_release(self.release)
        return number is not None and number < (_parse_release(self.releases[0]) or 0)

    @property
    def release_note(self) -> str:
        """Says which model stands in for a release that has none of its own; otherwise empty."""
        if not self.release or _parse_release(self.release) in map(_parse_release, self.releases):
            return ""
        used = f"that of {self.model_release} is" if self.model_release else "those of all known releases are"
        return f"the YANG model of {self.product} {self.release} is not known; {used} used"

    def __str__(self) -> str:
        release = f"{self.product} {self.model_release}" if self.model_release else ""
        if self.release_note and release:
            release += f" (the nearest known release to {self.release})"
        return " on ".join(filter(None, (release, self.platform_names.get(self.platform)))) or self.product


def _parse_release(text: str) -> int | None:
    matched = _RELEASE.match(text)
    return int(matched[1]) * 1000 + int(matched[2]) if matched else None
