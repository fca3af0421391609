"""Finds rollouts, devices and groups in a checkout, and plans the edits of an upgrade. No file is written."""

from collections.abc import Collection, Iterable
from functools import cached_property
from pathlib import PurePosixPath

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.names import COHORT, DEVICE_KIND, IMAGE_FAMILY, ROLLOUT_KIND, UPGRADE_KIND
from gitops_ctl.documents.edit.location import DocumentLocation
from gitops_ctl.documents.nac.device_inputs import list_device_inputs
from gitops_ctl.documents.nac.project_inventory import load_inventory
from gitops_ctl.workflows.changes.device_files import DeviceFiles
from gitops_ctl.workflows.upgrade.targets import derive_cohort, derive_family


class UpgradeFiles(DeviceFiles):
    """The documents of one namespace that an upgrade reads and edits."""

    @cached_property
    def rollouts(self) -> dict[str, DocumentLocation]:
        """The rollouts by name, before the edits."""
        return self._find_kind(ROLLOUT_KIND) | self._find_kind(UPGRADE_KIND)

    @cached_property
    def devices(self) -> dict[str, DocumentLocation]:
        """The CiscoDevices by name, before the edits."""
        return self._find_kind(DEVICE_KIND)

    def select_devices(self, named: Collection[str], groups: Collection[str]) -> list[str]:
        """Return the named devices and the members of the groups, or all devices without either. Raises NotFound."""
        if unknown := sorted(set(named) - self.devices.keys()):
            hint = "`gitops-ctl status` lists the devices; a group needs --group"
            raise NotFound(f"the repository has no device {format_list(unknown)}", hint=hint)
        if not groups:
            return sorted(set(named) or self.devices)

        selected = set(named)
        members = self._list_members()
        for group in groups:
            if build_object_name(group) not in members:
                hint = f"the groups with devices are: {format_list(sorted(members)) or 'none'}"
                raise NotFound(f"no device is in a group {group}", hint=hint)
            selected |= members[build_object_name(group)]
        return sorted(selected)

    def list_used_names(self, directory: str) -> set[str]:
        """Return the names of the rollouts, and of all files that `directory` ever had. A name means one plan."""
        options = ("--format=", "--name-only", "--no-renames", "--no-show-signature")
        paths = run_git("log", *options, "--", f":(literal){directory}", directory=self.checkout.path).splitlines()
        return {*self.rollouts, *(PurePosixPath(path).stem for path in paths)}

    def add_labels(self, devices: Iterable[Device]) -> list[str]:
        """Plan the labels for image family and cohort, and return the devices that lacked them."""
        edited = []
        for device in devices:
            document = self.devices[device.name]
            wanted = {IMAGE_FAMILY: derive_family(device), COHORT: derive_cohort(device)}
            if not wanted.items() <= get_object(document.obj, "metadata", "labels").items():
                edited.append(device.name)
                for label, value in wanted.items():
                    self.set_field(document, ("metadata", "labels", label), value)
        return edited

    def set_block(self, name: str, field: str, block: JsonObject) -> None:
        """Plan an edit that replaces one field of a rollout's spec."""
        self.set_field(self.rollouts[name], ("spec", field), None)
        self.set_field(self.rollouts[name], ("spec", field), block)

    def _find_kind(self, kind: str) -> dict[str, DocumentLocation]:
        documents = (item for item in self.list_documents(kind) if item.id.namespace in ("", self._namespace))
        return {item.id.name: item for item in documents if item.id.kind == kind}

    def _list_members(self) -> dict[str, set[str]]:
        members: dict[str, set[str]] = {}
        for root in {target.root for target in self.resolved.devices}:
            for product, inputs in list_device_inputs(self.tree.files, root).items():
                for device, groups in load_inventory(self.tree.files, inputs, product).groups_by_device.items():
                    for group in groups:
                        members.setdefault(build_object_name(group.name), set()).add(build_object_name(device))
        return members
