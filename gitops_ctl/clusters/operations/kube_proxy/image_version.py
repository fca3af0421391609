"""Tell which version of Cilium an image has, and which one some Helm values deploy."""

from collections.abc import Callable

from gitops_ctl.core.json_value import JsonValue


def read_image_version(image: str) -> str:
    """Return the version in an image reference `host:port/name:vX.Y.Z@digest`; empty if it has no tag."""
    _, colon, tag = image.partition("@")[0].rpartition(":")
    return tag.removeprefix("v")[:128] if colon and "/" not in tag else ""


def read_deployed_version(lookup: Callable[[str], JsonValue], chart_version: str) -> str:
    """Return the version of the agents, or the range of it; empty if unspecified. `lookup` returns a dotted value."""
    if override := lookup("image.override"):
        return read_image_version(str(override)) or "untagged"
    return str(lookup("image.tag") or chart_version).partition("@")[0].strip().removeprefix("v")[:128]
