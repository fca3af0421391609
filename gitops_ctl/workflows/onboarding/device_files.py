"""Write the Network as Code data, CiscoDevices, Sync and resolved files of onboarded devices into a draft commit."""

import posixpath
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.names import ANNOTATION_FACTS, ANNOTATION_TEXT_ONLY
from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.api.view import view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.devices.config.declared_facts import read_declared_facts
from gitops_ctl.devices.config.explain.removals import compare_with_import
from gitops_ctl.devices.config.explain.text import format_diff
from gitops_ctl.devices.config.plan.pace import DEFAULT_DEVICES_AT_ONCE
from gitops_ctl.devices.config.validation.products import load_product_model
from gitops_ctl.devices.config.validation.project import validate_project
from gitops_ctl.devices.onboarding.cluster_objects import build_cisco_device, format_text_only
from gitops_ctl.devices.onboarding.data_edit import FileEdits, ProjectEditor
from gitops_ctl.devices.onboarding.model import OnboardedDevice
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.edit.editor import YamlEdit, splice
from gitops_ctl.documents.edit.fields import splice_field
from gitops_ctl.documents.edit.location import find_document
from gitops_ctl.documents.files.nac_data import KIND_BY_PRODUCT
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.nac.export import ExportOptions, ExportPlan
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.documents.nac.layout.files import GroupMisfit, ImportedDevice, plan_data_files
from gitops_ctl.documents.nac.model import NacError
from gitops_ctl.trust.committing import write_files
from gitops_ctl.workflows.changes.harmful_values import list_secrets_in_files
from gitops_ctl.workflows.onboarding.layout import RepositoryLayout
from gitops_ctl.workflows.onboarding.repository import DraftRepository
from gitops_ctl.workflows.projects.on_disk import write_resolved_files
from gitops_ctl.workflows.projects.resolve import resolve_files


@dataclass(frozen=True, slots=True)
class DraftEditor:
    """Reads the Network as Code data of the commit that `onboard` prepares, and adds the files of devices to it.

    Attributes:
        report_problems: shows diagnostics to the user. It must raise if one is an error.
        show: shows lines of text to the user.
    """

    repository: DraftRepository
    report_problems: Callable[[Iterable[Diagnostic]], None]
    show: Callable[[Sequence[str]], None]

    def list_data_devices(self) -> dict[str, str]:
        """Return the driver of each device in the draft's data, or "" for one that is not managed.

        Errors in the data go to `report_problems`.
        """
        drivers: dict[str, str] = {}
        for root in self.repository.contents.list_roots():
            project = resolve_files(DirectoryFiles(self.repository.draft), root)
            self.report_problems([problem for problem in validate_project(project) if problem.is_error])
            self.report_problems(dict.fromkeys(list_secrets_in_files(project, self.repository.adopted)))
            drivers |= dict.fromkeys(map(build_object_name, project.skipped), "")
            drivers |= {device.object_name: device.driver for device in project.devices}
        return drivers

    def write_device_files(
        self,
        layout: RepositoryLayout,
        devices: Sequence[OnboardedDevice],
        *,
        sync: JsonObject,
        groups: Sequence[str] = (),
        has_lasting_nodes: bool = True,
    ) -> None:
        """Write into the draft the missing data, CiscoDevices and Sync for these devices, then their resolved files.

        Imported devices join `groups`, even if their values differ from those of a group. Without `has_lasting_nodes`, a
        new CiscoDevice has a Node only while a job needs one.

        Raises:
            Refused: the commit would change an enforced device or remove a resolved file, or a needed path is taken.
        """
        roots = self.repository.contents.list_roots()
        if not roots:
            (self.repository.draft / "data").mkdir(exist_ok=True)
        for product in KIND_BY_PRODUCT:
            own = (device for device in devices if device.facts and device.facts.product == product)
            if imported := [_describe_import(device, groups) for device in own if device.is_imported]:
                self._write_data(imported, product, groups)
        added = [device for device in devices if not device.declared]
        for device in added:
            name = posixpath.join(layout.inventory, f"{device.listed.object_name}.yaml")
            declared = build_cisco_device(device, layout.namespace, has_lasting_node=has_lasting_nodes)
            self.repository.write_new(name, declared)
        if not layout.has_sync:
            spec = {**get_object(sync, "spec"), "devicesAtOnce": DEFAULT_DEVICES_AT_ONCE}
            self.repository.write_new(posixpath.join(layout.path, "sync.yaml"), {**sync, "spec": spec})
        options = ExportOptions(namespace=layout.namespace, first_check_mode="undo")
        for root in roots or [""]:
            project = resolve_files(DirectoryFiles(self.repository.draft), root)
            # An import is valid already. Only data that was there before can add something to it.
            self.report_problems(validate_project(project) if roots else project.problems)
            plan = write_resolved_files(
                project, self.repository.draft / root, self.repository.draft / layout.configs, options
            )
            self.report_problems(plan.problems)
            _require_no_write(self.repository, plan, added={device.listed.object_name for device in added})

    def _write_data(self, devices: Sequence[ImportedDevice], product: str, groups: Sequence[str]) -> None:
        root = self.repository.contents.choose_root(product)
        try:
            planned = plan_data_files(
                devices, DirectoryFiles(self.repository.draft), root, product=product, load_model=load_product_model
            )
        except NacError as error:
            self.report_problems([error.problem])
            raise
        for name, text in planned.files.items():
            self.repository.write(name, text)
        wanted = set(map(build_object_name, groups))
        forced = [misfit for misfit in planned.misfits if build_object_name(misfit.group) in wanted]
        notes = [misfit.describe() for misfit in planned.misfits if misfit not in forced]
        created = [
            name for name in sorted(wanted) if any(path.endswith(f"groups/{name}.nac.yaml") for path in planned.files)
        ]
        notes += [f"The data had no group {name}, so it is created." for name in created]
        self.show([f"note: {note}" for note in (*notes, *planned.notes)])
        if forced:
            self._join_groups(root, forced)

    def _join_groups(self, root: str, misfits: Sequence[GroupMisfit]) -> None:
        """Put devices into groups whose values differ from their own, and show what that changes on each device."""
        edits: FileEdits = {}
        editor = ProjectEditor(DirectoryFiles(self.repository.draft), root, edits)
        for group, name in ((misfit.group, build_object_name(name)) for misfit in misfits for name in misfit.devices):
            editor.join_group(before := editor.resolve_device(name), group)
            diff = compare_with_import(before, editor.resolve_device(name))
            title = f"{name} takes the values of the group {group}. Once it is enforced, this changes on it:"
            self.show(["", title, *(f"  {line}" for line in format_diff(diff) or ["nothing"])])
        write_files(self.repository.draft, edits)


def stop_enforcing(repository: DraftRepository, devices: Sequence[OnboardedDevice]) -> list[str]:
    """Set `driftPolicy: report` in the draft for each enforced device without a CiscoDevice, and return their names.

    Its configuration was enforced on whatever device had the name before, and onboarding changes no device. Files in
    `repository.adopted` are left alone.
    """
    enforced = repository.contents.list_enforced()
    names = [device.listed.object_name for device in devices if not device.declared]
    released = [name for name in names if name in enforced and enforced[name].file not in repository.adopted]
    for config in (enforced[name] for name in released):
        file = repository.draft / config.file
        document = find_document(file, kind=config.id.kind, name=config.id.name)
        file.write_bytes(
            splice(document.text, [YamlEdit(document.index, "/spec/driftPolicy", "replace", after="report")])
        )
    return released


def update_text_only(repository: DraftRepository, devices: Sequence[OnboardedDevice]) -> None:
    """Bring the lines that NETCONF hides, and the facts, up to date in the CiscoDevices that the repository has already."""
    for device in devices:
        if not device.declared or not device.facts:
            continue
        declared = repository.contents.devices[device.listed.object_name]
        coverage = device.facts.coverage
        if device.text_source:
            _annotate(repository, declared, ANNOTATION_TEXT_ONLY, format_text_only(coverage.text_only))
        # Without a text, the facts of an earlier run say more.
        if device.text_source or read_declared_facts(declared) is None:
            _annotate(repository, declared, ANNOTATION_FACTS, coverage.hidden_facts)


def _annotate(repository: DraftRepository, declared: Document, name: str, value: str) -> None:
    file = repository.draft / declared.file
    document = find_document(file, kind=declared.id.kind, name=declared.id.name)
    file.write_bytes(splice_field(document, ("metadata", "annotations", name), value or None))


def ignore_inventories(repository: DraftRepository, files: Sequence[Path]) -> None:
    """Add the checkout's Ansible inventories to the ignore file, so that `check` does not read them as objects."""
    for file in (file.resolve() for file in files):
        for path in (file, file.with_name("group_vars"), file.with_name("host_vars")):
            is_read = path.is_dir() or path.suffix.lower() in (".yaml", ".yml", ".json")
            if is_read and repository.checkout in path.parents:
                repository.ignore([f"/{path.relative_to(repository.checkout).as_posix()}"])


def _describe_import(device: OnboardedDevice, groups: Sequence[str]) -> ImportedDevice:
    assert device.facts is not None
    facts = device.facts
    configuration = facts.imported.configuration
    if device.secret_keys:
        configuration = facts.communities.add_to(configuration)
    profile = facts.profile.format_declaration()
    return ImportedDevice(device.name, configuration, device.secret_keys, profile, (*device.listed.groups, *groups))


def _is_enforced(repository: DraftRepository, config: Document) -> bool:
    """Return True if a configuration is still enforced in the draft."""
    current = find_document(repository.draft / config.file, kind=config.id.kind, name=config.id.name)
    return view_as(IOSXEConfig, current.obj).spec.drift_policy == "revert"


def _require_no_write(repository: DraftRepository, plan: ExportPlan, *, added: Collection[str]) -> None:
    if plan.removed:
        message = f"the data no longer has the devices of {format_list(plan.removed)}"
        raise Refused(message, code=ErrorCode.NAC_RESOLVED_STALE, hint="commit that first, with `gitops-ctl commit`")
    touched = {*plan.changed, *repository.adopted}
    configs = repository.contents.list_enforced()
    affected = {name: item for name, item in configs.items() if item.file in touched or name in added}
    enforced = [name for name, item in affected.items() if _is_enforced(repository, item)]
    if enforced:
        raise Refused(
            f"onboarding changes no device, but its commit would be enforced on {format_list(enforced)}",
            code=ErrorCode.USAGE,
            hint="commit pending changes of the data with `gitops-ctl commit`; for a new device, set driftPolicy: report",
        )
