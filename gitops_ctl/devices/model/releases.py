"""The IOS-XE releases that can be upgraded from and to."""

import re
from typing import Final

LOWEST_RELEASE: Final = (17, 8)
"""The first release with `install-oper-hist`, which proves an install whose response was lost."""
_RELEASE: Final = re.compile(r"([0-9]{1,9})\.([0-9]{1,9})")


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
