"""Find files that a machine configuration creates twice.

Talos writes `machine.files` at boot. It keeps the containerd customization as a resource, whose second creation fails
and ends the boot before the kubelet starts: see injectCRIConfigPatch in v1alpha1_sequencer_tasks.go of
https://github.com/siderolabs/talos/tree/v1.13.9. Of any other file, the last content silently wins.
"""

from collections import Counter
from collections.abc import Sequence
from typing import Final

from gitops_ctl.clusters.operations.maintenance.config_tree import DIRECTIVE, PatchRefused
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject, get_objects, get_str

_CONTAINERD_FILE: Final = "/etc/cri/conf.d/20-customization.part"


def list_duplicate_files(documents: Sequence[JsonObject]) -> list[str]:
    """Return the path of each file that a configuration creates more than once."""
    return [path for path, count in _count_creations(documents).items() if path and count > 1]


def require_no_new_duplicate(active: Sequence[JsonObject], desired: Sequence[JsonObject]) -> None:
    """Raise PatchRefused if `desired` creates a file several times, and more often than `active` does."""
    before = _count_creations(active)
    if paths := [path for path, count in _count_creations(desired).items() if count > max(1, before[path])]:
        raise PatchRefused(
            f"machine.files would create {format_list(paths)} twice, which can stop Talos from booting; put the "
            "whole content into one item"
        )


def _count_creations(documents: Sequence[JsonObject]) -> Counter[str]:
    counts = Counter[str]()
    for document in documents:
        for file in get_objects(document, "machine", "files"):
            path = get_str(file, "path")
            # Talos creates the containerd file whatever its `op` says.
            if DIRECTIVE not in file and (get_str(file, "op") == "create" or path == _CONTAINERD_FILE):
                counts[path] += 1
    return counts
