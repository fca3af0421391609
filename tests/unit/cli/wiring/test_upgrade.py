"""What each option of `upgrade` puts into the signed rollout."""

import json

import pytest
import yaml

from gitops_ctl.api.names import LABEL_OWNER, POLICY_PATH
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.kube.resources import ROLLOUT
from gitops_ctl.lab.simulators.gnoi.package import write_image
from tests.support.api.documents import DIGEST

pytestmark = pytest.mark.quick

URL = "https://images.example.net/cat9k.bin"


@pytest.fixture
def upgrade(tmp_path):
    """The first words of a new upgrade."""
    return "upgrade", write_image(tmp_path, "17.15.04.0.6839.1754000000").path, "--url", URL


def read_rollout(site):
    (rollout,) = site.list_live(ROLLOUT)
    return rollout["spec"]


def test_plan_only_signs_no_approval_even_with_yes(site, upgrade):
    site.run(*upgrade, "--plan-only", "--yes")
    assert list(read_rollout(site)) == ["plan"]

    assert "--yes" in site.refuse("upgrade", "--approve").err
    site.run("upgrade", "--approve", "--yes")
    assert read_rollout(site)["approval"] == {"planHash": DIGEST}


def test_nothing_is_signed_without_yes_or_for_another_checksum(site, upgrade):
    assert "--yes" in site.refuse(*upgrade).err
    assert ErrorCode.IMAGE_FILE_INVALID.label in site.refuse(*upgrade, "--checksum", "0" * 32, "--yes").err


def test_the_plan_has_the_group_without_the_excluded_switch_and_pauses_after_the_canary(site, upgrade):
    site.run(*upgrade, "--group", "access", "--exclude", "SW1", "--plan-only", "--yes")
    plan = read_rollout(site)["plan"]
    assert plan["targets"]["devices"] == ["sw2"]
    assert plan["pauseAfterCanary"] is True
    assert plan["budgets"]["maxUnavailable"] == 1
    assert "activationWindow" not in plan


def test_the_plan_has_the_named_switches_and_settings(site, upgrade):
    window = ("--at", "2090-01-31T22:00Z", "--until", "2090-01-31T23:00Z", "--pause")
    pace = ("--canary", "sw3", "--at-once", "2", "--soak", "90s", "--ignore", "printer")
    site.run(*upgrade, "sw1", "sw3", *window, *pace, "--plan-only", "--yes")

    plan = read_rollout(site)["plan"]
    assert plan["targets"]["devices"] == ["sw1", "sw3"]
    assert plan["image"]["sources"][0]["url"] == URL
    assert plan["activationWindow"] == {"notBefore": "2090-01-31T22:00:00Z", "notAfter": "2090-01-31T23:00:00Z"}
    assert plan["pauseAfterCanary"] is True
    assert plan["canaries"] == [{"name": "c9300", "devices": ["sw3"]}]
    assert plan["budgets"]["maxUnavailable"] == 2
    assert plan["health"] == {
        "comparison": {"enabled": True, "ignore": ["printer"]},
        "canarySoakSeconds": 90,
        "waveSoakSeconds": 90,
    }


def test_yes_restarts_hosted_applications_only_with_accept_restarts(site, upgrade):
    site.manager.hosted_apps = ["agent"]
    assert "--accept-restarts" in site.run(*upgrade, "sw1", "--yes", code=1).err
    assert "approval" not in read_rollout(site)

    assert "--accept-restarts" in site.refuse("upgrade", "--approve", "--yes").err
    site.run("upgrade", "--approve", "--yes", "--accept-restarts")
    assert read_rollout(site)["approval"]["acceptedRestarts"] == [{"device": "sw1", "application": "agent"}]


def test_continue_and_cancel_sign_their_own_control_for_the_named_upgrade(site, upgrade):
    site.run(*upgrade, "sw1", "--yes")
    canaries_passed = {"type": "CanaryResumeRequired", "status": "True"}
    site.manager.rollout_status = {"phase": "Paused", "conditions": [canaries_passed]}

    assert "--yes" in site.refuse("upgrade", "--continue").err
    site.run("upgrade", "--continue", "--yes")
    assert read_rollout(site)["control"] == {"revision": 1, "pause": False, "cancel": False}

    assert "--yes" in site.refuse("upgrade", "--cancel").err
    assert ErrorCode.ROLLOUT_STATE.label in site.refuse("upgrade", "--cancel", "--name", "another", "--yes").err
    site.run("upgrade", "--cancel", "--yes")
    assert read_rollout(site)["control"] == {"revision": 2, "pause": False, "cancel": True}


@pytest.mark.parametrize(("options", "pauses"), [((), False), (("--pause",), True)])
def test_with_review_on_only_a_pause_that_is_asked_for_costs_a_review(site, upgrade, options, pauses):
    site.run("review", "on", "--yes")
    proposal = json.loads(site.run(*upgrade, *options, "--yes", "-o", "json").out)["proposal"]
    proposed = site.git("show", f"origin/review/{proposal}:clusters/upgrades/to-17-15-04.yaml")
    assert yaml.safe_load(proposed)["spec"]["plan"]["pauseAfterCanary"] is pauses


def test_review_on_offers_the_rule_so_that_the_first_proposal_is_the_request(site, upgrade):
    policy = site.checkout.root / POLICY_PATH
    document = yaml.safe_load(policy.read_text())
    policy.write_text(yaml.safe_dump({**document, "rules": document["rules"][:-1]}))
    site.run("commit", "--push", "--yes", "-m", "Drop the rule for upgrades")

    assert "IOSXESoftwareRollout" not in site.refuse("review", "on", "--no-upgrade-rule").out
    assert "--no-upgrade-rule" in site.run("review", "on", "--yes").out
    assert (
        json.loads(site.run(*upgrade, "--yes", "-o", "json").out)["proposal"] == "upgrade-to-17-15-04-request-the-plan"
    )


def test_the_plan_shows_each_removal_from_flash_and_the_approval_lists_it(site, upgrade):
    site.manager.removals = ["17.09.04.0.1.1"]
    assert "17.09.04.0.1.1" in site.run(*upgrade, "sw1", "--yes").out
    assert read_rollout(site)["approval"]["acceptedRemovals"] == [{"name": "17.09.04.0.1.1", "devices": ["sw1"]}]


def test_an_edit_of_the_plan_of_a_live_rollout_is_not_committed(site, upgrade):
    site.run(*upgrade, "--plan-only", "--yes")
    site.git("push", "--quiet")
    (live,) = site.list_live(ROLLOUT)
    site.cluster.put(ROLLOUT, {**live, "metadata": {**live["metadata"], "labels": {LABEL_OWNER: "sync"}}})
    (file,) = site.git("grep", "--files-with-matches", URL).split()
    site.checkout.edit(file, URL, f"{URL}.new")
    for command in (("plan",), ("commit", "--yes")):
        assert ErrorCode.APPLY_REFUSED.label in site.refuse(*command).err
