"""Deletes the files that a lab has made, and leaves what the user has put beside them, such as a Git worktree."""

from collections.abc import Collection, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.json_value import get_objects, get_str
from gitops_ctl.lab.demo.cni.repository import CLUSTER
from gitops_ctl.lab.demo.repository import load_example_documents
from gitops_ctl.lab.devices.example import EXAMPLE_VERSION
from gitops_ctl.lab.simulators.gnoi.package import format_image_name
from gitops_ctl.lab.site.repository import RELEASES
from gitops_ctl.lab.site.state import SIMULATORS
from gitops_ctl.server.lab_processes import LabKind, LabProcesses
from gitops_ctl.server.state import delete_directory

_OF_SWITCHES: Final = "lock known_hosts password lab.json ports.json requests switches.csv switches.log"
_NAMES: Final[dict[LabKind, str]] = {
    "example": f"{_OF_SWITCHES} {format_image_name(EXAMPLE_VERSION)}",
    "backups": _OF_SWITCHES,
    "recording": f"{_OF_SWITCHES} device.json",
    "rehearsal": f"{_OF_SWITCHES} checkout system",
    "controller": "lock password plan.json url tls controller.log",
    "site": (
        f"{_OF_SWITCHES} checkout earlier system {CLUSTER} {SIMULATORS} mounted sign kubeconfig bin/kubectl "
        "site.json site.lock site.log"
    ),
}


def delete_own_files(lab: LabProcesses, *, keep: Collection[Path] = ()) -> None:
    """Delete what a stopped lab has made in its directory, except the paths in `keep`."""
    paths = {lab.path / name for name in _list_own_names(lab.kind)}.difference(keep)
    for path in paths:
        if path.is_dir() and not path.is_symlink():
            delete_directory(path)
        else:
            path.unlink(missing_ok=True)

    for directory in {path.parent for path in paths} - {lab.path}:
        with suppress(OSError):  # it is gone, or has files of the user
            directory.rmdir()


def _list_own_names(kind: LabKind) -> Iterator[str]:
    yield from _NAMES[kind].split()
    if kind != "site":
        return

    # The user works with these directories, and may have added to them.
    yield from (f"rollouts/{release.name}.yaml" for release in RELEASES)
    (policy,) = load_example_documents(POLICY_PATH)
    for person in get_objects(policy, "people"):
        yield from (f"keys/{get_str(person, 'name')}{suffix}" for suffix in ("", ".pub"))
