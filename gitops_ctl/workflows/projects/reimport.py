"""Keeps a second import of a device from deleting the commands that its data has only in part."""

from pathlib import Path

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.config.explain.device_spec import read_device_specs
from gitops_ctl.devices.drivers.importing import DeviceRead, load_importer
from gitops_ctl.devices.yang.partial.entries import list_incomplete_nodes
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.engine import validate_and_render
from gitops_ctl.devices.yang.tables.importer import ImportResult
from gitops_ctl.devices.yang.tree import format_path
from gitops_ctl.documents.files.worktree import find_repository_root, is_root
from gitops_ctl.workflows.projects.revisions import load_documents


def require_no_deletion(
    file: Path, device: str, read: DeviceRead, profile: DeviceProfile, imported: ImportResult
) -> None:
    """Refuse to replace the data `file` of an enforced device, if the import leaves out a command that Git declares."""
    root = find_repository_root(file.absolute().parent)
    if not is_root(root):
        return

    observed = load_importer(read.driver).parse(read.running, profile)
    paths: list[str] = []
    for spec in read_device_specs(load_documents(root)):
        if spec.device == device and spec.settings["driftPolicy"] == "revert":
            desired, _ = validate_and_render(spec.configuration, profile, secret_pointers=spec.secrets)
            paths += map(format_path, list_incomplete_nodes(desired, observed, profile.dialect.modes))

    if left_out := [path for path in paths if path.startswith(imported.unmapped)]:
        raise Refused(
            f"the data has a part of {format_list(left_out)}. The import leaves these commands out, "
            f"so a commit of it would delete them from {device}; nothing was changed",
            code=ErrorCode.USAGE,
            subject=str(file),
            hint="run this without --write, and copy what you need into the file",
        )
