"""A pull request that touches a rollout gets a preview of its devices and plan."""

import json
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.app.controllers import PULL_CHECK_MODULE
from gitops_ctl.devices.upgrades.job import RolloutDescription
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.checks.messages import format_comment
from gitops_ctl.git.source.checks.model import PullReport
from gitops_ctl.git.source.checks.previews import MAX_LINES, MAX_PLANS, PullPlan
from gitops_ctl.git.source.checks.sandbox import CheckSandbox
from gitops_ctl.jobs.change import ObjectPlan
from gitops_ctl.network_controllers.installed_adapters import ADAPTERS
from tests.support.api.network_controllers import a_controller_config
from tests.support.api.talos import a_cluster
from tests.support.devices.upgrades.planning import fleet, policy_map
from tests.support.git.source.checks import CheckHarness
from tests.unit.cli.rollout.test_plan import INTENT, document, policy

pytestmark = pytest.mark.ci

SPRING, FLEET, POLICY = "clusters/spring.yaml", "clusters/devices.json", "clusters/policy.json"


@pytest.fixture
def harness(tmp_path: Path) -> CheckHarness:
    """A fleet of three and its policy are accepted."""
    harness = CheckHarness.make(tmp_path)
    items = {"apiVersion": "v1", "kind": "List", "items": [document(tree) for tree in fleet(3)]}
    harness.accept({FLEET: json.dumps(items), POLICY: json.dumps(policy())})
    return harness


def intent(**plan: Any) -> str:
    return json.dumps({**INTENT, "spec": {"plan": {**INTENT["spec"]["plan"], **plan}}})  # type: ignore[index]


def devices_of(report: PullReport) -> list[str]:
    return [name.rpartition("/")[2] for name in report.devices]


def touching(harness: CheckHarness, files: dict[str, str], **more: Any) -> PullReport:
    return check_pull(harness.order(harness.head(files, signer=harness.team["ann"]), **more))


def test_a_rollout_that_is_added_names_its_devices_its_waves_and_what_the_plan_says(harness: CheckHarness) -> None:
    report = touching(harness, {SPRING: intent()})
    assert devices_of(report) == ["edge-1", "edge-2", "edge-3"]
    (plan,) = report.plans
    assert plan.object.endswith("spring")
    assert "3 devices to 17.18.03 by Reload: 1 canary first, then 2 more after a resume." in plan.lines
    assert "Canaries: edge-1" in plan.lines
    assert "Wave 1: edge-2, edge-3" in plan.lines
    assert "Not checked: the live state of the devices and their Nodes." in plan.lines
    text = format_comment(report, head="a" * 40, base_branch="main")
    assert "- 3 devices: " in text
    assert f"### The plan of `{plan.object}`" in text
    assert (
        text.index("### Risks") < text.index("Wave 1: edge-2, edge-3") < text.index("<details>") < text.index("- 3 dev")
    )


def test_a_rollout_that_is_cancelled_or_approved_names_its_devices_too(harness: CheckHarness) -> None:
    harness.accept({SPRING: intent()})
    cancelled = json.loads(intent())
    cancelled["spec"]["cancel"] = True
    report = touching(harness, {SPRING: json.dumps(cancelled)})
    assert [each.action for each in report.touched] == ["changed"]
    assert devices_of(report) == ["edge-1", "edge-2", "edge-3"]
    assert report.plan_count == 1


def test_a_rollout_that_is_removed_names_the_devices_that_it_had(harness: CheckHarness) -> None:
    harness.accept({SPRING: intent()})
    report = check_pull(harness.order(harness.head(delete=(SPRING,), signer=harness.team["ann"])))
    assert devices_of(report) == ["edge-1", "edge-2", "edge-3"]
    assert ([len(plan.lines) for plan in report.plans], report.risks) == ([1], ())


def test_the_devices_are_those_that_the_merge_would_have_and_the_selector_takes(harness: CheckHarness) -> None:
    spare = document(fleet(4)[3])
    spare["metadata"]["labels"] |= {"topology.cisco.vk/managed": "no"}
    more = {SPRING: intent(), "clusters/more.json": json.dumps(spare)}
    report = touching(harness, more)
    assert "edge-4" in devices_of(report)  # it is added itself
    (plan,) = report.plans
    assert any(line.startswith("3 devices to") for line in plan.lines)


def test_a_plan_that_cannot_be_foreseen_says_why(harness: CheckHarness) -> None:
    second = json.dumps({**policy_map(), "metadata": {**policy_map()["metadata"], "name": "other"}})
    report = touching(harness, {SPRING: intent(), "clusters/second.json": second})
    assert "cannot be previewed from the documents: there are several fleet policies" in report.risks[-1]


def test_a_fork_is_not_planned_at_all_and_an_unsigned_head_shows_no_plan(
    harness: CheckHarness, monkeypatch: pytest.MonkeyPatch
) -> None:
    def never(*_: object) -> None:
        raise AssertionError("nothing of a fork is planned")

    unsigned = check_pull(harness.order(harness.head({SPRING: intent()})))
    monkeypatch.setattr(RolloutDescription, "plan_change", never)
    forked = touching(harness, {SPRING: intent()}, is_fork=True)
    for report in (forked, unsigned):
        assert (report.plans, report.plan_count, report.devices) == ((), 0, ())


@pytest.mark.slow
async def test_the_child_of_the_manager_plans_too(harness: CheckHarness) -> None:
    order = harness.order(harness.head({SPRING: intent()}, signer=harness.team["ann"]))
    report = await CheckSandbox(PULL_CHECK_MODULE).check(order)
    assert report.plans == check_pull(order).plans
    assert devices_of(report) == ["edge-1", "edge-2", "edge-3"]


def test_many_plans_and_long_ones_are_cut_and_counted(harness: CheckHarness, monkeypatch: pytest.MonkeyPatch) -> None:
    def long(*_: object) -> list[ObjectPlan]:
        lines = ("x" * 900, *(f"line {number}" for number in range(MAX_LINES + 2)))
        return [ObjectPlan("r", lines, risks=("reloads",))] * (MAX_PLANS + 2)

    monkeypatch.setattr(RolloutDescription, "plan_change", long)
    report = touching(harness, {SPRING: intent()})
    assert len(report.risks) == MAX_PLANS + 2
    assert (len(report.plans), report.plan_count) == (MAX_PLANS, MAX_PLANS + 2)
    assert {len(plan.lines) for plan in report.plans} == {MAX_LINES + 1}
    assert max(len(line) for plan in report.plans for line in plan.lines) <= 500
    assert "The plans of 2 more objects are left out." in format_comment(
        PullReport(trusted=True, touched=report.touched, plans=(PullPlan("a", ()),), plan_count=3),
        head="a" * 40,
        base_branch="main",
    )


ZONE, RACK = "topology.gpustack.ai/zone", "topology.gpustack.ai/rack"


def hall(*levels: str) -> dict[str, str]:
    arm = {"configMapRef": {"namespace": "gpustack-system", "name": "hall"}, "key": "snapshot", "maxStaleness": "1h"}
    tree = {"apiVersion": "worker.gpustack.ai/v1alpha1", "kind": "TopologySource", "metadata": {"name": "hall"}}
    return {
        "clusters/hall.json": json.dumps({**tree, "spec": {"nodeSelector": {}, "levels": levels, "configMap": arm}})
    }


def snapshot(**zones: str) -> dict[str, str]:
    nodes = {name: {ZONE: zone} for name, zone in zones.items()}
    text = json.dumps({"apiVersion": "topology.gpustack.ai/v1alpha1", "revision": "1", "nodes": nodes})
    tree = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "gpustack-system", "name": "hall"}}
    return {"clusters/snapshot.json": json.dumps({**tree, "data": {"snapshot": text}})}


def test_a_change_of_topology_names_levels_and_nodes_and_what_needs_a_cluster(harness: CheckHarness) -> None:
    harness.accept(hall(ZONE) | snapshot(n1="a", n2="a", n3="a"))
    report = touching(harness, snapshot(n1="a", n2="b", n4="a"))
    (plan,) = report.plans
    assert plan.object == "Topology hall"
    assert plan.lines == (
        "Nodes added (1): n4",
        "Nodes relabelled (1): n2",
        "Nodes dropped (1): n3",
        "~ n2: zone a -> b",
    )
    assert "n3" in report.risks[0]
    assert "gitops-ctl plan topology" in report.risks[1]
    (plan,) = touching(harness, hall(ZONE, RACK)).plans
    assert plan.lines == (f"Levels: {ZONE} > {RACK}; before: {ZONE}",)
    (plan,) = check_pull(harness.order(harness.head(delete=tuple(hall()), signer=harness.team["ann"]))).plans
    assert "Nodes dropped (3): n1, n2, n3" in plan.lines
    assert touching(harness, hall(ZONE, RACK), is_fork=True).plans == ()
    assert touching(harness, {SPRING: intent()}).plan_count == 1


def test_a_rollout_that_names_its_devices_is_described_without_a_fleet_policy(tmp_path: Path) -> None:
    harness = CheckHarness.make(tmp_path)
    report = touching(harness, {SPRING: intent(targets={"selector": {}, "devices": ["edge-1", "edge-3"]})})
    (plan,) = report.plans
    assert devices_of(report) == ["edge-1", "edge-3"]
    assert {"Canaries: edge-1", "Then: edge-3"} <= set(plan.lines)
    assert any("17.18.03" in line for line in plan.lines)


def test_a_pull_request_that_deletes_a_floor_leads_with_that_and_folds_the_names_away(tmp_path: Path) -> None:
    def declare(*floors: str) -> dict[str, str]:
        sites = {"floors": [{"name": name, "parent_name": "Global/North/A", "floor_number": 1} for name in floors]}
        source = {"inline": {"catalyst_center": {"sites": sites}}}
        config = a_controller_config(
            mode="apply", prunePolicy="Delete", ownershipPolicy="Declared", managedSections=["sites"], source=source
        )
        descriptor = ADAPTERS.find("catalyst-center").descriptor
        config["spec"]["modelSource"] |= {"format": descriptor.format, "modelVersion": max(descriptor.model_versions)}
        return {"clusters/config.json": json.dumps(config)}

    harness = CheckHarness.make(tmp_path)
    harness.accept(declare("Ground", "Roof"))
    report = touching(harness, declare("Ground"))
    visible, _, folded = format_comment(report, head="a" * 40, base_branch="main").partition("<details>")

    assert "Roof" in report.risks[0]
    assert visible.index("### Risks") < visible.index("### The plan") < visible.index("### Required approvals")
    assert ("NetworkControllerConfig" in visible, "NetworkControllerConfig" in folded) == (False, True)
    assert (report.needs[-1].rule in visible, report.wanted_objects) == (
        False,
        (("NetworkControllerConfig", "team-a", "campus"),),
    )


def test_a_pull_request_names_the_risks_of_talos_maintenance_and_of_a_deleted_object(tmp_path: Path) -> None:
    harness = CheckHarness.make(tmp_path)
    harness.accept({"clusters/north.json": json.dumps(a_cluster()), **snapshot(n1="a")})
    upgraded = {"clusters/north.json": json.dumps(a_cluster(kubernetes={"version": "1.34.1"}))}
    head = harness.head(upgraded, delete=tuple(snapshot()), signer=harness.team["ann"])

    upgrade, deletion = check_pull(harness.order(head)).risks
    assert ("1.34.1" in upgrade, "gpustack-system/hall" in deletion) == (True, True)
