"""The check of a pull request reads the live objects that it needs, and is not green without them."""

import json
import shlex

import pytest

from gitops_ctl.app.checks.live_checker import LiveStateChecker
from gitops_ctl.app.checks.rights_checker import RightsChecker
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.git.source.checks.messages import build_check_status, format_comment
from gitops_ctl.kube import resources
from tests.support.api.network_controllers import a_controller
from tests.support.api.rollouts import a_plan, a_rollout
from tests.support.git.source.live_checks import MANAGER, CheckedCluster, set_owner
from tests.support.trust.scenario import config_map

FILE = "clusters/object.json"
HASH = "sha256:" + "a" * 64


def build_rollout(**spec):
    rollout = a_rollout(plan=a_plan(requestedBy=None, requestedAt=None))
    return {**rollout, "spec": {"plan": rollout["spec"]["plan"], **spec}}


@pytest.fixture
def site(tmp_path):
    """A site with an approved rollout, whose manager has no rights for network controllers."""
    site = CheckedCluster(tmp_path)
    approved = build_rollout(approval={"planHash": HASH})
    site.harness.accept({FILE: json.dumps(approved)})
    site.objects.append({**set_owner(approved), "status": {"frozenPlan": {"hash": HASH}}})
    site.denied = {"networkcontrollers", "networkcontrollerconfigs"}
    return site


async def test_the_revert_of_an_approval_fails_without_the_rights_for_other_kinds(site):
    report = await site.check_files({FILE: json.dumps(build_rollout())})

    assert build_check_status(report)[0] == "failure"
    assert [item.code.split()[1] for item in report.findings] == ["apply-refused"]
    assert not site.denied & site.read


@pytest.mark.ci
async def test_that_revert_also_fails_without_the_signature_of_a_person(site):
    head = site.harness.head({FILE: json.dumps(build_rollout())})
    report = await LiveStateChecker(site, site).check(site.harness.order(head))
    assert (report.errors, report.plans, report.risks) == (1, (), ())


@pytest.mark.ci
async def test_a_fork_gets_no_live_objects_and_is_not_green(site):
    head = site.harness.head({FILE: json.dumps(build_rollout())}, signer=site.harness.team["adm"])
    report = await LiveStateChecker(site, site).check(site.harness.order(head, is_fork=True))
    assert (build_check_status(report)[0], site.read) == ("pending", set())


async def test_a_missing_right_keeps_the_check_pending_and_has_its_command(site):
    site.denied.add("iosxesoftwarerollouts")
    report = await site.check_files({FILE: json.dumps(build_rollout())})

    assert build_check_status(report)[0] == "pending"
    role, binding = map(shlex.split, report.failed_read.commands)
    assert "--resource=iosxesoftwarerollouts.ops.cisco.vk" in role
    assert {f"--clusterrole={role[3]}", f"--user={MANAGER}"} <= set(binding)
    assert "\n".join(report.failed_read.commands) in format_comment(report, head="a", base_branch="main")


@pytest.mark.ci
async def test_a_failed_read_keeps_the_check_pending_and_the_server_unnamed(site):
    site.error = Unavailable("https://192.0.2.1:6443 does not answer")
    report = await site.check_files({FILE: json.dumps(build_rollout())})

    assert (build_check_status(report)[0], report.failed_read.commands) == ("pending", ())
    assert "192.0.2.1" not in format_comment(report, head="a", base_branch="main")


@pytest.mark.ci
async def test_rights_that_could_not_be_read_keep_the_check_pending(site):
    site.error = Unavailable("no answer")
    head = site.harness.head({"clusters/c.yaml": config_map("c")}, signer=site.harness.team["adm"])
    report = await RightsChecker(site, site, "system").check(site.harness.order(head))
    assert build_check_status(report)[0] == "pending"


@pytest.mark.ci
async def test_a_denied_kind_that_is_not_installed_holds_nothing(site):
    site.served.remove(resources.NETWORK_CONTROLLER)
    report = await site.check_files({"clusters/controller.json": json.dumps(a_controller())})
    assert report.failed_read is None


@pytest.mark.ci
@pytest.mark.parametrize(
    ("spec", "others", "state"),
    [
        ({"control": {"revision": 1, "pause": True, "reason": "ticket 7"}}, {}, "success"),
        ({"control": {"revision": 1, "cancel": True}}, {}, "success"),
        ({"control": {"revision": 1}}, {}, "pending"),
        (
            {"control": {"revision": 1, "pause": True}, "approval": {"planHash": HASH.replace("a" * 8, "b" * 8)}},
            {},
            "pending",
        ),
        (
            {"control": {"revision": 1, "pause": True}},
            {"clusters/controller.json": json.dumps(a_controller())},
            "pending",
        ),
    ],
    ids=["pause", "cancel", "resume", "pause and another approval", "pause and another object"],
)
async def test_only_a_pause_or_cancel_passes_without_the_live_state(site, spec, others, state):
    site.denied.add("iosxesoftwarerollouts")
    rollout = build_rollout(**{"approval": {"planHash": HASH}, **spec})
    report = await site.check_files({FILE: json.dumps(rollout), **others})
    assert build_check_status(report)[0] == state


@pytest.mark.ci
async def test_the_next_check_of_the_same_head_sees_a_new_right(site):
    checker = LiveStateChecker(site, site)
    head = site.harness.head({FILE: json.dumps(build_rollout())}, signer=site.harness.team["adm"])
    site.denied.add("iosxesoftwarerollouts")
    assert (await checker.check(site.harness.order(head))).failed_read

    site.denied.clear()
    report = await checker.check(site.harness.order(head))
    assert (report.failed_read, report.errors) == (None, 1)
