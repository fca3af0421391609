"""Finds the devices that were removed by hand from only a part of the repository."""

from collections.abc import Iterator, Sequence

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.api.view import view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.devices.config.declared_facts import is_onboarded
from gitops_ctl.devices.onboarding.data_edit import ProjectEditor
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.nac.export import find_source
from gitops_ctl.documents.nac.files import ProjectFiles


def find_half_removed(files: ProjectFiles, documents: Sequence[Document]) -> Iterator[Diagnostic]:
    """Yield a warning for each onboarded CiscoDevice without data, and for each device with data but no CiscoDevice.

    Nothing is reported unless the repository has both Network as Code data and an onboarded device.
    """
    devices = {item.id.name: item for item in documents if item.id.kind == "CiscoDevice"}
    configs = [item for item in documents if item.id.kind in DRIVER_BY_CONFIG_KIND]
    by_device = {view_as(IOSXEConfig, item.tree).spec.device_ref.name: item for item in configs}
    roots = {root for item in configs if (root := find_source(item.file, item.tree)) is not None}
    onboarded = {name for name, device in devices.items() if is_onboarded(device)}
    if not roots or not onboarded:
        return
    without_data = sorted(onboarded - by_device.keys())
    projects = [ProjectEditor(files, root, {}) for root in roots] if without_data else []
    for name in without_data:
        if not any(project.has_device(name) for project in projects):
            yield _build_warning(name, "its data is gone, but its address and its login are left", devices[name])
    for name in sorted(by_device.keys() - devices.keys()):
        if find_source(by_device[name].file, by_device[name].tree) is not None:
            yield _build_warning(name, "it has data, but no address, so it is not contacted", by_device[name])


def _build_warning(name: str, problem: str, document: Document) -> Diagnostic:
    hint = f"to remove the rest, run `gitops-ctl device retire {name}`; to keep it, `gitops-ctl onboard {name}=ADDRESS`"
    message = f"{name} is half removed: {problem}"
    return Diagnostic(ErrorCode.DEVICE_HALF_REMOVED, message, document.file, hint=hint, severity="warning")
