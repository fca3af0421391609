"""One Talos machine that gets one version of its patches after another."""

import yaml

from gitops_ctl.clusters.operations.maintenance.preview import Outcome, list_dropped
from gitops_ctl.clusters.operations.maintenance.spec import ConfigPatch, ConfigRollout
from gitops_ctl.clusters.operations.model import Mode
from gitops_ctl.clusters.operations.worker.edits import MaintenanceEdit, list_outdated_ids
from gitops_ctl.clusters.operations.worker.observe.machine import MachineSpec
from tests.support.clusters.talos.configs import machine_config

SPEC = MachineSpec("w-1", "", "w-1", "worker")


class PatchedMachine:
    """One machine with its record. Without `is_recorded`, it is patched as by another tool or an earlier release."""

    def __init__(self, talos="v1.15.0"):
        self.talos = talos
        self.config = machine_config("worker", form="legacy", enabled=False, others=False)
        self.added = {}
        self.overwritten = {}
        self._patches = ()

    def roll_out(self, *texts, is_recorded=True):
        """Apply patches, and return the lines of their preview."""
        patches = tuple(ConfigPatch(f"p{number}", text) for number, text in enumerate(texts))
        known = list(self.overwritten.values())
        dropped = list_dropped(self._patches, patches, self.added, known, is_complete=True, outcome=Outcome.REMOVED)
        lines = [item.describe(["w-1"]) for item in dropped]
        rollout = ConfigRollout(patches, "ifNeeded", 0, 0)
        edit = MaintenanceEdit(
            rollout, Mode.ENABLED, added={"w-1": self.added if is_recorded else {}}, overwritten={"w-1": known}
        )
        if is_recorded:
            patched = edit.patch(self.config, SPEC, talos=self.talos)
            self.added = patched.added
            self.overwritten |= {value.id: value for value in patched.overwritten}
        self.config = edit.build(self.config, SPEC, talos=self.talos)
        for id in list_outdated_ids(self.config, frozenset({*self.added, *self.overwritten})):
            self.overwritten.pop(id, None)
        self._patches = patches
        return lines

    def read(self, section):
        return next(yaml.safe_load_all(self.config))["machine"].get(section, {})
