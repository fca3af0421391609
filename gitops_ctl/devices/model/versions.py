"""Compares software versions, and reads what the name of an image file says about it.

One device spells a release in several ways: 17.15.4 in `show version`, 17.15.04 in file names, and
17.15.04.0.400.1750000000 in its install state. A letter makes another release: 17.15.04a is not 17.15.04.
"""

import re
import string
from collections.abc import Iterable
from typing import Final

_LEADING_ZEROS: Final = re.compile(r"(?<![^.])0+(?=[0-9])")
_SMU: Final = re.compile(r"(?<![a-z0-9])(?:smu|apsp|apdp|csc[a-z]{2}[0-9]{5})(?![a-z])", re.IGNORECASE)
_NAMED_RELEASE: Final = re.compile(r"(?<![0-9])([0-9]{2}\.[0-9]{1,2}\.[0-9]{1,2}[a-z]?)(?![0-9a-z])")


def matches_target(version: str, target: str) -> bool:
    """Return True if a version is the target, or extends it by further parts. Leading zeros do not count."""
    return bool(target) and f"{_normalize(version)}.".startswith(f"{_normalize(target)}.")


def is_same_version(first: str, second: str) -> bool:
    """Return True if two versions differ only in spelling and in length."""
    return first == second or matches_target(first, second) or matches_target(second, first)


def is_smu(location: str) -> bool:
    """Return True if a file name, path or URL names a patch (SMU), which has the version of the release it patches."""
    return _SMU.search(get_file_name(location)) is not None


def parse_named_release(location: str) -> str:
    """Return the release in the file name of a path or URL, such as 17.15.04, or "" unless it has exactly one."""
    releases: list[str] = _NAMED_RELEASE.findall(get_file_name(location))
    return releases[0] if len(releases) == 1 else ""


def restore_letter(version: str, releases: Iterable[str]) -> str:
    """Return `version` with the letter that one of `releases` gives its release, or "" if none does.

    For example, 17.15.01.0.2059 and 17.15.1a give 17.15.01a.0.2059.
    """
    parts = version.split(".")
    for release in releases:
        number = release.rstrip(string.ascii_lowercase)
        if number != release and _normalize(number) == _normalize(".".join(parts[:3])):
            return ".".join((*parts[:2], parts[2] + release.removeprefix(number), *parts[3:]))
    return ""


def get_file_name(location: str) -> str:
    """Strip the directory, a file system prefix such as `flash:`, and the query of a URL."""
    return location.partition("?")[0].rpartition("/")[2].rpartition(":")[2]


def _normalize(version: str) -> str:
    return _LEADING_ZEROS.sub("", version).lower()
