"""The check of a pull request asks the controller's planner about the CiscoDevices that it moves, retires or adds."""

import json
from copy import deepcopy

import pytest
import yaml

from gitops_ctl.app.checks.job_inputs import JobInputs
from gitops_ctl.app.checks.live_checker import LiveStateChecker
from gitops_ctl.app.checks.live_state import JobPlaces
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.model.names import APPROVE_RECLASSIFICATION, TOPOLOGY, ZONE
from gitops_ctl.git.source.checks.job_plans import register_live_inputs
from gitops_ctl.git.source.checks.messages import build_check_status, format_comment
from tests.support.api.rollouts import a_frozen_plan, a_plan, a_planned_target, a_policy_snapshot, a_rollout
from tests.support.devices.nodes.objects import NAMESPACE, policy_objects
from tests.support.git.source.live_checks import CheckedCluster, set_owner
from tests.support.git.source.patches import sign_patch
from tests.unit.devices.nodes.test_status import NodeStatusHarness

pytestmark = pytest.mark.ci

FILE = "clusters/inventory.yaml"
PLACES = JobPlaces(NamespacedName("system", "fleet"))


@pytest.fixture
def site(tmp_path):
    """A switch in zone hall-1, with the status that the controller gives it."""
    register_live_inputs("jobs", JobInputs(SchedulingOptions()))
    site = CheckedCluster(tmp_path)
    site.switch = NodeStatusHarness().settle()
    live = site.switch.device
    live["metadata"]["labels"][f"{TOPOLOGY}room"] = "one"
    metadata = {name: live["metadata"][name] for name in ("name", "namespace", "labels")}
    site.declared = deepcopy({"apiVersion": live["apiVersion"], "kind": live["kind"], "metadata": metadata})
    site.declared["spec"] = deepcopy(live["spec"])
    site.harness.accept({FILE: yaml.safe_dump(site.declared)}, by="adm")
    site.objects += [set_owner(live), policy_objects("system", name="fleet")[0]]
    return site


async def check_head(site, head):
    return await LiveStateChecker(site, site, PLACES).check(site.harness.order(head))


async def check_declared(site, file=FILE, **others):
    return await site.check_files({file: yaml.safe_dump(site.declared), **others}, places=PLACES)


@pytest.mark.parametrize("given", [pytest.param("", marks=pytest.mark.quick), "sha256:" + "0" * 64])
async def test_a_move_fails_with_both_zones_until_the_patch_of_its_comment_is_signed(site, given):
    site.declared["metadata"]["labels"][ZONE] = "bb"
    if given:
        site.declared["metadata"]["annotations"] = {APPROVE_RECLASSIFICATION: given}
    report = await check_declared(site)

    (error,) = report.findings
    assert build_check_status(report)[0] == "failure"
    assert all(word in error.message for word in ("hall-1", "bb", "ReclassificationNotApproved"))
    comment = format_comment(report, head="a", base_branch="main")
    assert (f"`{FILE}`" in comment, "kubectl" in comment) == (True, False)

    repo = site.harness.scenario.repo
    signed = sign_patch(repo, comment, branch="topic", signer=site.harness.team["adm"])
    report = await check_head(site, signed)
    assert (build_check_status(report)[0], report.consents.count) == ("success", 0)

    site.switch.device["metadata"] |= yaml.safe_load(repo.git("show", f"{signed}:{FILE}"))["metadata"]
    site.switch.step()
    assert site.switch.node["metadata"]["labels"][ZONE] == "bb"


async def test_a_label_that_the_policy_does_not_copy_needs_no_hash(site):
    site.declared["metadata"]["labels"][f"{TOPOLOGY}room"] = "two"
    assert build_check_status(await check_declared(site))[0] == "success"


async def test_the_revert_of_a_refused_move_needs_no_hash(site):
    moved = deepcopy(site.declared)
    moved["metadata"]["labels"][ZONE] = site.objects[0]["metadata"]["labels"][ZONE] = "bb"
    site.harness.accept({FILE: yaml.safe_dump(moved)}, by="adm")
    assert build_check_status(await check_declared(site))[0] == "success"


async def test_a_lost_zone_fails_and_no_hash_is_offered(site):
    del site.declared["metadata"]["labels"][ZONE]
    report = await check_declared(site)
    assert ("RequiredLabelsMissing" in report.findings[0].message, report.consents.count) == (True, 0)


async def test_a_move_is_not_green_without_the_live_device(site):
    site.denied.add("ciscodevices")
    site.declared["metadata"]["labels"][ZONE] = "bb"
    assert build_check_status(await check_declared(site))[0] == "pending"


async def test_another_address_reads_nothing(site):
    site.declared["spec"]["address"] = "192.0.2.77"
    assert (build_check_status(await check_declared(site))[0], site.read) == ("success", set())


@pytest.mark.parametrize(
    ("phase", "target", "is_named"),
    [
        ("AwaitingApproval", "access-1", True),
        ("Planning", "access-1", True),
        ("Executing", "access-2", False),
        ("Succeeded", "access-1", False),
    ],
)
async def test_a_retirement_names_the_open_rollouts_of_its_switch_and_stays_free(site, phase, target, is_named):
    rollout = a_rollout(namespace=NAMESPACE, plan=a_plan(canaries=[{"name": "c9300", "devices": [target]}]))
    status = {"phase": phase}
    if phase != "Planning":
        status["frozenPlan"] = a_frozen_plan(targets=[a_planned_target(deviceName=target)])
        status["effectivePolicy"] = {"epoch": 1, "policy": a_policy_snapshot()}
    site.objects.append({**set_owner(rollout), "status": status})

    report = await check_head(site, site.harness.head(delete=(FILE,), signer=site.harness.team["adm"]))

    assert build_check_status(report)[0] == "success"
    assert any("access-1" in line and "to-17-18" in line for line in report.risks) is is_named


def a_secret(name, namespace=NAMESPACE):
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": namespace}}


@pytest.mark.parametrize(
    ("stored", "namespace", "denied", "answer"),
    [
        ("new-login", NAMESPACE, "", None),
        ("login", NAMESPACE, "", "does not exist"),
        ("new-login", NAMESPACE, "secrets", "Not known"),
        ("new-login", "other-tenant", "", "Not known"),
    ],
)
async def test_a_new_switch_names_its_missing_secret(site, stored, namespace, denied, answer):
    site.objects.append(a_secret(stored, namespace))
    site.denied.add(denied)
    site.declared["metadata"] |= {"name": "access-2", "namespace": namespace}
    site.declared["spec"] |= {"physicalIdentity": "FOC-2", "credentialSecretRef": {"name": "new-login"}}

    report = await check_declared(site, "clusters/new.yaml")

    assert [answer in line for line in report.risks if "new-login" in line] == ([True] if answer else [])
    assert report.failed_read is None
    assert list(json.loads(site.given)["secrets"]) in ([], [f"{namespace}/new-login"])
