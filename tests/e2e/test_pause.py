"""A pause or a suspended Sync stops a change to ten switches at any step, whether the manager runs or not."""

import itertools
import os
import signal
from contextlib import suppress

import pytest

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT, REQUEST_WITHOUT_RETRY
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.kube.resources import IOSXE_CONFIG, SYNC
from tests.support.cluster.server import NAMESPACE
from tests.support.cluster.site import open_site
from tests.support.cluster.watched_site import WatchedSite, build_watched_switches, check_change
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.ci, pytest.mark.timeout(900)]

# The first switch is the canary. Each switch gets one edit, one commit with a timer, one that confirms it, and one save.
STEPS = [("edit-config", 1), ("commit", 1), ("commit", 2), ("save-config", 1), ("edit-config", 2), ("save-config", 3)]
EVERY_RUN = {("WritesPaused", "down", "edit-config", 2), ("Suspended", "up", "commit", 1)}
CASES = [
    pytest.param(*case, marks=() if case in EVERY_RUN else pytest.mark.soak)
    for case in (
        (reason, manager, *step)
        for reason, manager, step in itertools.product(("WritesPaused", "Suspended"), ("up", "down"), STEPS)
    )
]
_REQUESTS = itertools.count()


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with open_site(tmp_path_factory.mktemp("server"), build_watched_switches(10), server={}) as opened:
        site = WatchedSite(opened)
        site.commit("--enforce")
        site.wait_until_landed()
        site.operator = ("--kubeconfig", str(site.server.grant("oncall", "operator")), "-n", NAMESPACE)
        yield site


def read_statuses(site):
    return {item["metadata"]["name"]: item["status"] for item in site.server.list_objects(IOSXE_CONFIG.path(NAMESPACE))}


def compare_all(site):
    """Return once the worker has looked at each switch again, and has ended every write."""
    token = f"{REQUEST_WITHOUT_RETRY}{next(_REQUESTS)}"
    for switch in site.switches:
        patch = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: token}}}
        site.server.patch_object(IOSXE_CONFIG.path(NAMESPACE, switch.name), patch)

    def is_answered():
        answers = [(item.get("lastHandledReconcileAt"), "attempt" in item) for item in read_statuses(site).values()]
        return answers == [(token, False)] * len(site.switches)

    block_until(is_answered, timeout_s=240)


@pytest.mark.parametrize(("reason", "manager", "request_name", "number"), CASES)
@pytest.mark.sampled(4)
def test_no_further_switch_is_touched_and_none_is_left_half_changed(site, reason, manager, request_name, number):
    state, before, begun = site.server.wait_for_state(), read_statuses(site), set()
    owner = site.server.list_objects(SYNC.path(NAMESPACE))[0]["metadata"]["name"]
    hold, *what = ("pause",) if reason == "WritesPaused" else ("suspend", f"gsync/{owner}")

    def stop():
        if manager == "down":
            os.kill(state.processes["manager"]["pid"], signal.SIGSTOP)
        site.server.run(hold, *what, *site.operator)
        # The switches wait for this function, so it must not read them.
        for name, status in read_statuses(site).items():
            # An edit of the candidate claims nothing, and shows in the status only if it takes long.
            is_claimed = "attempt" in status and get_condition(status, "Ready")["reason"] != "Editing"
            if is_claimed or status["outcome"]["generation"] > before[name]["outcome"]["generation"]:
                begun.add(name)

    def check_switches():
        compare_all(site)
        for switch in site.switches:
            desired = expected[switch.name][switch.name in begun]
            assert (switch.show(), switch.show("startup"), switch.has_pending_commit()) == (desired, desired, False)

    def list_waiting():
        return {name for name, status in read_statuses(site).items() if status["grant"]["reason"] == reason}

    site.strike_at(request_name, number, stop)
    expected = site.commit()
    try:
        assert site.was_struck.wait(240)
        assert len(begun) < len(site.switches)
        check_switches()
    finally:
        with suppress(ProcessLookupError):
            os.kill(state.processes["manager"]["pid"], signal.SIGCONT)
    block_until(lambda: list_waiting() == expected.keys() - begun, timeout_s=240)
    check_switches()
    assert site.server.run("status", *site.operator, code=None).code == 1
    site.server.run("resume", *what, "--yes", *site.operator)
    check_change(site, expected, state.url)


def test_an_emergency_change_outlasts_a_restart_and_a_commit_and_resume_shows_it(site):
    switch, server = site.switches[3], site.server
    server.run("pause", switch.name, "--reason", "incident", *site.operator)
    entry = "<id>30</id><name>emergency</name>"
    switch.edit(f'<vlan><vlan-list xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-vlan">{entry}</vlan-list></vlan>')
    switch.save()
    site.kill("manager", "worker-network")
    site.commit()
    followed = server.run("follow", "-o", "json", code=1).json
    stages = {step["name"]: (step["stage"], step["reason"]) for step in followed["devices"]}
    assert stages.pop(switch.name) == ("Blocked", "WritesPaused")
    assert {stage for stage, _reason in stages.values()} == {"Applied"}
    shown = server.run("status", *site.operator, code=1).out
    assert ("oncall" in shown, "incident" in shown) == (True, True)
    preview = server.run("resume", *site.operator, code=1).out
    assert ("emergency" in preview, f"nac adopt {switch.name}" in preview, "emergency" in switch.show()) == (True,) * 3
    server.run("resume", "--yes", *site.operator)
    site.wait_until_landed()


def test_resume_takes_a_commit_into_account_that_the_manager_has_not_fetched(site):
    switch, server = site.switches[3], site.server
    server.run("pause", switch.name, *site.operator)
    entry = "<id>30</id><name>emergency</name>"
    switch.edit(f'<vlan><vlan-list xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-vlan">{entry}</vlan-list></vlan>')
    switch.save()
    switch.seen.clear()
    data = server.checkout / "data/vlans.nac.yaml"
    data.write_text(data.read_text().replace(site.value, "emergency", 1))
    server.run("commit", "--yes", "--push")
    server.run("resume", *site.operator)  # it asks nothing, since nothing is reverted
    server.run("follow")
    assert all("emergency" in seen for seen in switch.seen)
