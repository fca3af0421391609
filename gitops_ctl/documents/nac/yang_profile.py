"""Reads `yang_profile`, the release and platform of a device. Upstream's data model has no such key."""

import re
from collections.abc import Iterable
from typing import Final, get_args

from gitops_ctl.api import patterns
from gitops_ctl.api.cisco.iosxe_config import DevicePlatform
from gitops_ctl.documents.nac.inventory import Section
from gitops_ctl.documents.nac.model import NacError, Node

_PLATFORMS: Final = get_args(DevicePlatform)


def read_yang_profile(sections: Iterable[Section]) -> dict[str, Node]:
    """Return the values by key; that of a later section wins."""
    values: dict[str, Node] = {}
    for section in sections:
        for key, node in section.get("yang_profile", {}).items():
            if node.value is not None:
                values[key] = node.replace_value(str(node.value)) if type(node.value) is float else node
    for key, node in values.items():
        if key not in ("release", "platform"):
            raise NacError(f"unknown key {key[:60]!r} in yang_profile", node.origin, hint="use release and platform")
        if key == "release" and not (type(node.value) is str and re.fullmatch(patterns.RELEASE, node.value)):
            raise NacError("yang_profile.release must be a version", node.origin, hint='write it like "17.12"')
        if key == "platform" and node.value not in _PLATFORMS:
            hint = (
                "write it in capitals; every Catalyst from 9200 to 9600 is C9000; without it, keys of any platform pass"
            )
            raise NacError(f"yang_profile.platform must be one of {', '.join(_PLATFORMS)}", node.origin, hint=hint)
    return values
