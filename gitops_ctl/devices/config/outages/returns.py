"""Tells whether a write only brings back what its device had before the last one. Such a write skips the stages."""

from collections.abc import Sequence
from typing import Final

from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object
from gitops_ctl.devices.config.outages.files import NetworkFiles
from gitops_ctl.devices.config.outages.versions import ConfigVersion, ConfigWrite

_BESIDE_DATA: Final = ("cli", "secretRefs", "removals")


def is_return(files: NetworkFiles, version: ConfigVersion, written: Sequence[str], *, tree: str) -> bool:
    """Return True if `version`, in `tree`, gives a device nothing but what it had before its last write.

    `written` has the commits of its last two writes, the newer one first.
    """

    def read_spec(commit: str) -> JsonObject:
        found = files.find_version(commit, version, tree=tree)
        return get_object(files.read_object(found), "spec") if found else EMPTY

    present = files.find_version(written[0], version, tree=tree) if written else None
    if present is None or not files.is_return(ConfigWrite(present, version), written):
        return False

    # If the last write took the one before it back, this one lands that change again, which may be a bad one.
    had = list(map(read_spec, written))
    parents = files.store.links(written[1]).parents if len(written) > 1 else ()
    if parents and read_spec(parents[0]).get("source") == had[0].get("source"):
        return False

    # The data is the same, but a commit that still waits may have added a CLI block, a secret or a removal.
    spec = get_object(files.read_object(version), "spec")
    return all(not spec.get(name) or any(spec[name] == item.get(name) for item in had) for name in _BESIDE_DATA)
