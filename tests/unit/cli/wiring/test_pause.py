"""What the options of `pause`, `resume` and `reconcile` store in the cluster."""

from dataclasses import replace
from datetime import timedelta

import pytest

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT, REQUEST_WITH_LOGIN
from gitops_ctl.api.write_holds import parse_pauses
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.kube.resources import IOSXE_CONFIG, SYNC
from gitops_ctl.workflows.pause.scope import PauseScope, read_scope

pytestmark = pytest.mark.quick


def list_pauses(site):
    (sync,) = site.list_live(SYNC)
    return parse_pauses(sync)


def test_a_pause_has_the_named_switches_the_duration_and_the_reason(site):
    site.run("pause", "sw1", "--for", "4h", "--reason", "incident")
    site.run("pause")

    named, whole = list_pauses(site)
    assert (named.names, named.until - named.at, named.reason) == ({"sw1"}, timedelta(hours=4), "incident")
    assert (whole.names, whole.until) == (set(), None)


def test_a_pause_that_cannot_stop_every_write_stops_the_rest_and_fails(site, monkeypatch):
    async def read_partly(client, namespace):
        return replace(await read_scope(client, namespace), hidden=["TalosCluster"])

    monkeypatch.setattr("gitops_ctl.cli.commands.pause.read_scope", read_partly)
    site.run("pause", "sw1")
    assert "TalosCluster" in site.refuse("pause").err
    assert [pause.names for pause in list_pauses(site)] == [{"sw1"}, set()]


def test_a_config_without_a_sync_is_a_gap_for_its_controller_and_not_for_a_switch():
    switch, controller, config = (NamespacedName("net", name) for name in ("sw1", "catalyst", "by-hand"))
    scope = PauseScope({}, frozenset(), unowned=frozenset({config}), controllers=frozenset({controller}), hidden=[])
    assert [len(scope.list_gaps(selected)) for selected in ([], [controller], [switch])] == [1, 1, 0]


def test_resume_lets_a_write_go_on_only_with_yes_and_only_for_the_named_switch(site):
    site.run("commit", "--enforce", "--push", "--yes")
    site.run("pause", "sw1", "sw2")
    site.manager.drift = [{"operation": "update", "pointer": "/system/hostname", "desired": "sw1", "observed": "x"}]

    assert "--yes" in site.refuse("resume", "sw1").err
    assert [pause.names for pause in list_pauses(site)] == [{"sw1", "sw2"}]
    site.run("resume", "sw1", "--yes")
    assert [pause.names for pause in list_pauses(site)] == [{"sw2"}]


def test_a_pipe_does_not_confirm_the_writes_of_a_suspended_sync(site):
    site.run("commit", "--enforce", "--push", "--yes")
    site.run("suspend", "gsync/fabric", "-n", "network")
    site.manager.drift = [{"operation": "update", "pointer": "/system/hostname", "desired": "sw1", "observed": "x"}]

    assert "--yes" in site.refuse("resume", "gsync/fabric", "-n", "network").err
    assert [sync["spec"]["suspend"] for sync in site.list_live(SYNC)] == [True]
    site.run("resume", "gsync/fabric", "-n", "network", "--yes")
    assert [sync["spec"].get("suspend", False) for sync in site.list_live(SYNC)] == [False]


def test_only_retry_login_asks_to_send_a_rejected_password_again(site):
    site.run("reconcile", "sw1", "-n", "network", "--no-wait")
    site.run("reconcile", "sw2", "-n", "network", "--no-wait", "--retry-login")

    configs = site.list_live(IOSXE_CONFIG)[:2]
    requests = [config["metadata"]["annotations"][ANNOTATION_REQUESTED_AT] for config in configs]
    assert [request.endswith(REQUEST_WITH_LOGIN) for request in requests] == [False, True]


@pytest.mark.parametrize("has_change_by_hand", [False, True])
def test_resume_suggests_to_adopt_only_what_is_no_secret(site, has_change_by_hand):
    site.run("commit", "--enforce", "--push", "--yes")
    site.run("pause", "sw1")
    community = "/snmp-server/community-config[name=[redacted]]"
    site.manager.outcome = "Applied"
    site.manager.drift = [
        {"operation": "create", "path": community, "desired": "present", "secret": True},
        {"operation": "update", "path": f"{community}/permission", "desired": "ro", "resent": "WholeEntry"},
    ]
    if has_change_by_hand:
        site.manager.drift.append({"operation": "update", "pointer": "/system/hostname", "desired": "sw1"})

    done = site.refuse("resume", "sw1")
    assert ("sw1" in done.out, "nac adopt" in done.out) == (True, has_change_by_hand)
