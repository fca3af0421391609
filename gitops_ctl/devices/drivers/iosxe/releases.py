"""The capability `RELEASES` for IOS-XE: which releases can be upgraded, and how well that is verified for each train.

The data is in `platforms.toml`.
"""

import datetime
import re
from collections.abc import Iterator, Mapping
from importlib.resources import files
from typing import Final, Literal, TypeAlias

import msgspec

_FAMILY: Final = "IOS-XE"
_RELIED_ON: Final = {
    "install": "gNOI OS.Install",
    "activate": "gNOI OS.Activate and OS.Verify",
    "commit": "the install commit, which stops the auto-abort timer",
    "standby-install": "a separate install on the standby supervisor, if the switch requires one",
    "commit-state": "whether the switch needs the install commit, which is sent unless it reports itself committed",
}
LOWEST_RELEASE: Final = (17, 8)
"""The first release with `install-oper-hist`, which proves an install whose response was lost."""
_LOWEST_WITH_BYTES: Final = (17, 9)
"""The revision 2022-07-01 of Cisco-IOS-XE-platform-software-oper changed the size of a file from KB to bytes."""
_RELEASE: Final = re.compile(r"([0-9]{1,9})\.([0-9]{1,9})")


class CapabilitySource(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The evidence that a release train has a capability, and its review date. `seen` must name its `probe`."""

    source: Literal["vendor", "seen", "unverified"]
    date: datetime.date
    probe: str = ""

    def __post_init__(self) -> None:
        if self.source == "seen" and not self.probe:
            raise ValueError("an entry with source 'seen' must name its probe")


Profiles: TypeAlias = Mapping[str, Mapping[str, Mapping[str, CapabilitySource]]]
"""Keyed by family, train and capability."""


def read_profiles(text: str) -> Profiles:
    """Parse the TOML of `platforms.toml`: the evidence for each capability, by product family and release train.

    Raises:
        msgspec.ValidationError: an entry lacks its source, date or probe.
    """
    return msgspec.toml.decode(text, type=dict[str, dict[str, dict[str, CapabilitySource]]])


PROFILES: Final = read_profiles(files(__package__).joinpath("platforms.toml").read_text(encoding="utf-8"))


def list_unverified(version: str, profiles: Profiles = PROFILES) -> Iterator[str]:
    """Yield the unverified capabilities that an upgrade to `version` needs, including unlisted ones."""
    train = version.partition(".")[0]
    profile = profiles.get(_FAMILY, {}).get(train, {})
    for capability, description in _RELIED_ON.items():
        known = profile.get(capability)
        if known is None:
            yield f"{description} (no entry for {_FAMILY} {train})"
        elif known.source == "unverified":
            yield f"{description} ({_FAMILY} {train}, as of {known.date})"


def find_release_problem(version: str) -> str:
    """Return a message if the version is too old, or "". A version without a release number passes."""
    match = _RELEASE.match(version)
    if match is None or (int(match[1]), int(match[2])) >= LOWEST_RELEASE:
        return ""
    lowest = ".".join(map(str, LOWEST_RELEASE))
    return (
        f"IOS-XE {version} is older than {lowest}, the lowest supported release; use another tool to upgrade to "
        "or from it"
    )


def find_copy_problem(version: str) -> str:
    """Return a message if a release cannot confirm the size of an image file on its flash, or ""."""
    match = _RELEASE.match(version)
    if match is None or (int(match[1]), int(match[2])) >= _LOWEST_WITH_BYTES:
        return ""
    return f"IOS-XE {version} gives file sizes in KB, so an image on flash cannot be checked: use gNOI and a url"
