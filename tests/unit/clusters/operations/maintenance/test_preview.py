"""Which machines the preview of a rollout names, and what it says of reboots."""

from datetime import UTC, datetime

import pytest

from gitops_ctl.api.names import ANNOTATION_HOLD, ICHOR_API_VERSION
from gitops_ctl.clusters.operations.job import ClusterDescription
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.jobs.change import DeclaredChange
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.kube.resources import TALOS_CLUSTER

SYSCTL = {"name": "swap", "roles": ["worker"], "patch": 'machine: {sysctls: {vm.swappiness: "10"}}'}
ENV = {"name": "proxy", "roles": ["worker"], "patch": "machine: {env: {no_proxy: example.net}}"}
ROLES = {"cp-1": "controlplane", "w-1": "worker", "w-2": "worker"}


def build_documents(rollout, held):
    objects = [{"kind": "TalosCluster", "metadata": {"name": "north"}, "spec": {"machineConfig": rollout}}]
    for name, role in ROLES.items():
        metadata = {"name": name, "annotations": {ANNOTATION_HOLD: "true"} if name == held else {}}
        spec = {"clusterRef": {"name": "north"}, "role": role}
        objects.append({"kind": "TalosMachine", "metadata": metadata, "spec": spec})
    documents = ({"apiVersion": ICHOR_API_VERSION, **obj} for obj in objects)
    return {ObjectId.from_object(document): document for document in documents}


def list_machine_lines(old, new, *, held="", was_held=""):
    before = build_documents(old, held or was_held)
    after = build_documents(new, held)
    live = LiveObjects(datetime(2027, 1, 1, tzinfo=UTC))
    change = DeclaredChange(before, after, lambda *_: before, lambda *_: after, "talos", live)
    plans = ClusterDescription(TALOS_CLUSTER).plan_change(change)
    return [line for plan in plans for line in plan.risks if line.startswith("The patches of ")]


@pytest.mark.parametrize(
    ("old", "new", "reboot", "expected"),
    [
        ([], [SYSCTL], "ifNeeded", "No setting"),
        ([ENV], [ENV, SYSCTL], "ifNeeded", "No setting"),
        ([], [ENV], "ifNeeded", "has a setting that needs a reboot"),
        ([ENV, SYSCTL], [SYSCTL], "ifNeeded", "has a setting that needs a reboot"),
        ([ENV, SYSCTL], [SYSCTL, ENV], "ifNeeded", "has a setting that needs a reboot"),
        ([], [SYSCTL], "always", "Each machine"),
        ([], [ENV], "never", "No machine"),
    ],
)
def test_the_preview_names_the_machines_whose_patches_change_and_whether_they_reboot(old, new, reboot, expected):
    (line,) = list_machine_lines({"patches": old}, {"patches": new, "reboot": reboot})
    assert [name for name in ROLES if name in line] == ["w-1", "w-2"]
    assert expected in line


def test_a_machine_on_hold_is_named_apart():
    changed, held = list_machine_lines({}, {"patches": [SYSCTL]}, held="w-2")
    assert ("w-1" in changed, "w-2" in changed, "w-2" in held, "hold" in held) == (True, False, True, True)


def test_a_rerun_names_the_machines_that_it_may_write():
    (line,) = list_machine_lines({"patches": [SYSCTL]}, {"patches": [SYSCTL], "rerun": 1})
    assert [name for name in ROLES if name in line] == ["w-1", "w-2"]


def test_a_machine_whose_hold_ends_may_reboot_for_a_patch_that_it_still_has():
    machine = next(name for name, role in ROLES.items() if role == "worker")
    lines = list_machine_lines({"patches": [ENV]}, {"patches": [SYSCTL]}, was_held=machine)

    (line,) = (line for line in lines if machine in line)
    assert "reboot are possible" in line


def test_a_patch_that_selects_one_more_machine_changes_only_that_one():
    first, second = (name for name, role in ROLES.items() if role == "worker")
    old = {"patches": [{**ENV, "machines": [first]}]}
    lines = list_machine_lines(old, {"patches": [{**ENV, "machines": [first, second]}]})

    (line,) = (line for line in lines if "needs a reboot" in line)
    assert (first in line, second in line) == (False, True)
