"""Compare a version with `spec.cni.deniedVersions`. A migration, the Ready condition and a pull request all ask here."""

from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from gitops_ctl.clusters.operations.model import DeniedVersions
from gitops_ctl.clusters.operations.plan.versions import find_range_ends, is_in_range, parse_version

VERSION_DENIED: Final = "VersionDenied"
CILIUM: Final = "cilium"


class Denial(NamedTuple):
    """Why a version is not known to be allowed. It is not certain if the version cannot be compared with the range."""

    message: str
    is_certain: bool


def list_denials(denied: Iterable[DeniedVersions], component: str, text: str, *, place: str = "") -> Iterator[Denial]:
    """Yield a denial for each row that has, or may have, the version `text`. `place` follows it in the message."""
    version = parse_version(text)
    for entry in denied:
        if entry.component != component:
            continue
        is_denied = is_in_range(version, entry.versions) if version is not None else None
        if is_denied is None:
            message = f"{component} {text or 'of unknown version'}{place} cannot be compared with {entry.versions}"
            yield Denial(message, is_certain=False)
        elif is_denied:
            yield Denial(f"{component} {text}{place} is denied: {entry.reason}", is_certain=True)


def list_declared_denials(denied: Iterable[DeniedVersions], text: str) -> Iterator[Denial]:
    """Yield the denials of the Cilium that Git asks for. A range is denied for certain only if both its ends are."""
    ends = find_range_ends(text)
    if ends is not None and ends[0] == ends[1]:
        yield from list_denials(denied, CILIUM, ".".join(map(str, ends[0])))
        return
    for entry in denied:
        if entry.component != CILIUM:
            continue
        if ends is not None and all(is_in_range(end, entry.versions) for end in ends):
            yield Denial(f"{CILIUM} {text} is denied: {entry.reason}", is_certain=True)
        else:
            yield Denial(f"{CILIUM} {text or 'of unknown version'} may be one of {entry.versions}", is_certain=False)
