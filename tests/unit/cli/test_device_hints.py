"""The hints of the `device` commands and of the judgement of a device, each taken from the output and run."""

import re
from types import SimpleNamespace

import pytest

from gitops_ctl.api import names
from gitops_ctl.api.write_holds import Pause, encode_pauses, parse_pauses
from gitops_ctl.cli import connection
from gitops_ctl.cli.commands import doctor
from gitops_ctl.cli.device import replace, rotation
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.onboarding.cluster_objects import decode_secret
from gitops_ctl.kube.resources import DEVICE, GIT_SOURCE, IOSXE_CONFIG, SECRET, SYNC
from gitops_ctl.lab.simulators.iosxe.console import enter_commands
from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT, WRITABLE_RUNNING
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from gitops_ctl.lab.simulators.logins import AaaServer, DeviceLogins
from gitops_ctl.workflows.changes import live_devices
from gitops_ctl.workflows.pause import preview
from tests.support.api.documents import a_condition
from tests.support.devices.config.configs import DIGEST, a_plan, an_outcome
from tests.support.devices.config.example_network import CONFIGS, INVENTORY
from tests.support.devices.config.history import record_state
from tests.support.devices.config.onboarded import (
    OWN_FILE,
    REPLACE,
    VALUES,
    assert_sound,
    call,
    fetch,
    patch,
    read_configuration,
    refuse,
    run_onboarded,
    store,
    sync,
)
from tests.support.devices.config.onboarding import PASSWORD
from tests.support.devices.config.router import PORT, a_config, an_interface
from tests.support.trust.scenario import usual_team

pytestmark = pytest.mark.slow
NEW = "tulip-new"


@pytest.fixture
def network(tmp_path, monkeypatch, capsys):
    for key, value in VALUES.items():
        monkeypatch.setenv(key, value)
    with run_onboarded(tmp_path, monkeypatch, capsys) as made:
        yield made


def read_annotations(network, name="access-2"):
    return network.read(f"{CONFIGS}/{name}.yaml")["metadata"]["annotations"]


def report(network, reason, grant=("Granted", "Completed"), *, name="access-2", halt=None, **fields):
    """Give a device the status that the controller would, for the last commit."""
    head = network.git("rev-parse", "HEAD")
    source = {"apiVersion": names.API_VERSION, "kind": "GitSource", "metadata": {"name": fetch(SYNC, "main")["spec"]["sourceRef"]["name"]}}  # fmt: skip
    store([source | {"spec": {"url": network.checkout.root.as_uri()}}])
    generation = fetch(IOSXE_CONFIG, name)["metadata"]["generation"]
    status = {
        "observedGeneration": generation,
        "lastDeviceCheck": to_rfc3339(SystemClock().wall()),
        "conditions": [a_condition(status="False", reason=reason, observedGeneration=generation)],
        "grant": {"generation": generation, "state": grant[0], "reason": grant[1], "commit": head, "halt": halt},
    }
    patch(IOSXE_CONFIG, name, {"status": None}, subresource="status")
    patch(IOSXE_CONFIG, name, {"status": status | fields}, subresource="status")


def pause_device(name):
    pause = encode_pauses([Pause(by="operator", namespace="network", names=frozenset({name}))])
    patch(SYNC, "main", {"metadata": {"annotations": {names.ANNOTATION_PAUSES: pause}}})
    return pause


def list_steps(network):
    """Return the output of `status`, from its next steps on."""
    done = network.checkout.run("status")
    assert "next:" in done.out, done.out + done.err
    return type(done)(done.code, done.out.partition("next:")[2], "")


# The judgement of a device


def test_each_consent_that_a_device_waits_for_is_reached_from_status_and_committed(network):
    source = fetch(SYNC, "main")["spec"]["sourceRef"]["name"]
    owner = f"cluster/network/{source}/main:config.cisco.vk/IOSXEConfig:network/access-2"
    waiting = ("Waiting", "ConsentRequired")
    for consent, annotation in (
        ("ManagementChange", names.ANNOTATION_ALLOW_MANAGEMENT_CHANGE),
        ("MassRemoval", names.ANNOTATION_ALLOW_MASS_REMOVAL),
    ):
        sync(network)
        patch(IOSXE_CONFIG, "access-2", {"metadata": {"annotations": {names.ANNOTATION_OWNER_ID: owner}}})
        generation = fetch(IOSXE_CONFIG, "access-2")["metadata"]["generation"]
        report(network, "ConsentRequired", waiting, plan=a_plan(generation, consentsNeeded=[consent]))
        accepted = {"status": {"accepted": {"revision": network.git("rev-parse", "HEAD")}}}
        patch(GIT_SOURCE, source, accepted, subresource="status")
        steps = list_steps(network)
        network.follow_hint(steps, "consent", code=2)
        network.follow_hint(steps, "commit", "--yes")
        assert read_annotations(network)[annotation] == DIGEST
    assert_sound(network)


@pytest.mark.parametrize("cause", ["halt", "restore"])
def test_a_device_that_is_halted_or_restored_shows_why_and_takes_its_consent(network, cause):
    if cause == "halt":
        report(network, "EditRefused", name="access-1", phase="Failed", outcome=an_outcome("Failed"))
        halt = {"digest": DIGEST, "commit": "c" * 40, "config": "network/access-1", **an_outcome("Failed")}
        report(network, "CommitFailed", ("Halted", "CommitFailed"), halt=halt)
    else:
        report(network, "Restored", ("Waiting", "Restored"), plan=a_plan())
        patch(IOSXE_CONFIG, "access-2", {"status": {"grant": {"restore": "Held"}}}, subresource="status")
    explained = network.run("explain", "access-2")
    shown = network.follow_hint(explained, "explain" if cause == "halt" else "nac diff", code=None)
    assert ("EditRefused" if cause == "halt" else "access-2") in shown.out, shown
    network.follow_hint(explained, "consent", code=2)
    network.run("commit", "--yes")
    assert read_annotations(network)[names.ANNOTATION_ALLOW_HALTED_CHANGE] == DIGEST


def test_a_device_without_a_rollback_gets_its_opt_in_and_a_new_chassis_is_replaced(network):
    blockers = [{"reason": "UnconfirmedWritesNotAllowed", "message": "no confirmed commit"}]
    report(network, "DeviceBlocked", ("Waiting", "DeviceBlocked"), plan=a_plan(blockers=blockers))
    network.follow_hint(list_steps(network), "commit", "--yes")
    assert network.read(f"{INVENTORY}/access-2.yaml")["spec"]["allowUnconfirmedWrites"] is True
    network.replace_chassis("access-2", "NEW2")
    report(network, "DeviceHostKeyRefused")
    network.follow_hint(list_steps(network), "device replace", "--yes")
    assert network.read(f"{INVENTORY}/access-2.yaml")["spec"]["physicalIdentity"] == "NEW2"


def test_a_device_that_differs_is_enforced_and_one_that_is_away_is_tried_again(network):
    network.checkout.edit(f"{CONFIGS}/access-2.yaml", "driftPolicy: revert", "driftPolicy: report")
    network.run("commit", "--yes")
    sync(network)
    conditions = [a_condition(reason="DriftDetected", observedGeneration=2)]
    report(network, "", ("ReadOnly", "ReportOnly"), conditions=conditions, drift={"total": 1})
    network.follow_hint(network.run("explain", "access-2"), "commit", "--yes")
    assert network.read(f"{CONFIGS}/access-2.yaml")["spec"]["driftPolicy"] == "revert"
    report(network, "DeviceUnreachable")
    network.follow_hint(list_steps(network), "reconcile", "--no-wait")
    assert names.ANNOTATION_REQUESTED_AT in fetch(IOSXE_CONFIG, "access-2")["metadata"]["annotations"]


def test_a_pause_and_a_suspension_are_ended_with_their_hints(network, monkeypatch):
    for name in ("_PATIENCE_S", "_MANAGER_PATIENCE_S"):
        monkeypatch.setattr(preview, name, -1)  # no worker answers
    pause_device("access-2")
    report(network, "WritesPaused", ("Waiting", "WritesPaused"))
    network.follow_hint(network.run("explain", "access-2"), "resume", "--yes")
    assert not parse_pauses(fetch(SYNC, "main"))
    patch(SYNC, "main", {"spec": {"suspend": True}})
    report(network, "Suspended", ("Waiting", "Suspended"))
    network.follow_hint(list_steps(network), "resume", "--yes")
    assert not fetch(SYNC, "main")["spec"].get("suspend")


def test_a_change_by_hand_is_adopted_with_the_hint(network, tmp_path):
    for description in ("desk 2.1", "printer"):
        port = {"type": "GigabitEthernet", "id": "1/0/1", "description": description}
        record_state(tmp_path / "history.git", {"interfaces": {"ethernets": [port]}}, device="network/access-2")
    conditions, drift = [a_condition(reason="DriftDetected")], {"total": 1, "lastChangedBy": "night-shift"}
    report(network, "", ("ReadOnly", "ReportOnly"), conditions=conditions, drift=drift)
    network.follow_hint(network.run("explain", "access-2"), "nac adopt", "--history", str(tmp_path / "history.git"))
    assert "description: printer" in (network.checkout.root / OWN_FILE).read_text()


def test_a_check_that_is_too_old_fails_the_status_and_leads_to_the_check_of_the_workers(network, monkeypatch):
    async def load_installation(*_):
        return SimpleNamespace(host="")

    monkeypatch.setattr(doctor, "load_installation", load_installation)
    monkeypatch.setattr(doctor, "connect", connection.connect)
    report(network, "", conditions=[a_condition(reason="InSync")], lastDeviceCheck="2020-01-01T00:00:00Z")
    steps = list_steps(network)
    checks = network.follow_hint(steps, "doctor", "-o", "json", code=1).json["checks"]
    assert (steps.code, [check["outcome"] for check in checks if check["name"] == "workers"]) == (1, ["Problem"])


# replace, retire, rename and group


def test_a_chassis_without_a_rollback_is_replaced_once_it_has_the_candidate_datastore(network):
    network.replace_chassis("access-2", "NEW2")
    network.switches["access-2"].capabilities = WRITABLE_RUNNING
    assert "`netconf-yang feature candidate-datastore`" in refuse(network, *REPLACE).err
    network.switches["access-2"].capabilities = CONFIRMED_COMMIT  # the effect of that command
    network.run(*REPLACE)
    assert "allowUnconfirmedWrites" not in network.read(f"{INVENTORY}/access-2.yaml")["spec"]


def test_a_chassis_without_a_serial_number_leads_to_the_retirement(network):
    network.replace_chassis("access-2", "")
    done = refuse(network, *REPLACE, code=ErrorCode.PHYSICAL_IDENTITY_INVALID)
    network.follow_hint(done, "device retire", "--yes")
    network.onboard("access-2")
    assert read_configuration(network, "access-2")["system"]["hostname"] == "Switch"
    assert [finding for finding in network.checkout.check() if finding[1] == "error"] == []


@pytest.mark.parametrize("file", [OWN_FILE, f"{INVENTORY}/access-2.yaml"], ids=["data", "address"])
def test_a_half_removed_switch_is_made_whole_before_it_is_renamed(network, file):
    network.git("rm", file)
    network.run("commit", "--yes")
    command = ("device", "rename", "access-2", "floor-2", "--yes")
    (hint,) = re.findall("`gitops-ctl (onboard .*?)`", refuse(network, *command).err)
    words = hint.replace("ADDRESS", network.addresses["access-2"]).split()
    network.checkout.run(*words, "--yes", "-u", network.server.username)
    sync(network)
    network.run(*command)
    assert_sound(network)


def test_a_refused_rename_leads_to_the_revert_and_then_succeeds(network):
    network.checkout.edit(OWN_FILE, "desk 2.1", "harmful")
    network.run("commit", "--yes")
    report(network, "EditRefused", phase="Failed", outcome=an_outcome("Failed"))
    command = ("device", "rename", "access-2", "floor-2", "--yes")
    explained = network.follow_hint(refuse(network, *command), "explain")
    revert, commit = re.search("`git (.*) && gitops-ctl (.*)`", explained.out).groups()
    network.git(*revert.split())
    network.run(commit, "--yes")
    patch(IOSXE_CONFIG, "access-2", {"status": {"outcome": an_outcome("Unchanged")}}, subresource="status")
    network.run(*command)
    assert "harmful" not in str(read_configuration(network, "floor-2"))


def test_the_pause_of_a_former_name_is_ended_and_that_of_the_new_one_stays(network, monkeypatch):
    pause_device("access-2")
    monkeypatch.setattr(live_devices, "_REMOVAL_WAIT_S", -1)
    done = network.run("device", "rename", "access-2", "floor-2", "--yes")
    sync(network)
    for resource in (IOSXE_CONFIG, DEVICE):
        call(lambda client, resource=resource: client.delete(resource.path("network", "access-2")))
    network.follow_hint(done, "resume")
    assert [set(item.names) for item in parse_pauses(fetch(SYNC, "main"))] == [{"floor-2"}]


def test_a_wrong_name_leads_to_the_right_ones(network):
    done = refuse(network, "device", "retire", "acess-2", "--yes", code=ErrorCode.NOT_FOUND)
    assert "access-2" in network.follow_hint(done, "status", code=None).out
    done = refuse(network, "device", "group", "access-2", "comon", "--yes", code=ErrorCode.NOT_FOUND)
    network.run("device", "group", "access-2", re.search(r"the groups are (\w+)", done.err)[1], "--yes")


def test_a_replacement_keeps_a_pause_and_names_the_change_that_has_not_ended(network):
    pause = pause_device("access-2")
    report(network, "Progressing", attempt="record")
    network.replace_chassis("access-2", "NEW2")
    assert f"warning: the change {network.git('rev-parse', 'HEAD')[:12]}" in network.run(*REPLACE).out
    assert fetch(SYNC, "main")["metadata"]["annotations"][names.ANNOTATION_PAUSES] == pause
    assert names.CONSENT_ANNOTATIONS.intersection(read_annotations(network)) <= {
        names.ANNOTATION_RECREATE,
        names.ANNOTATION_ALLOW_MANAGEMENT_CHANGE,
    }


def test_a_second_replacement_that_is_not_signed_leaves_the_login_of_the_one_that_waits(network):
    network.run("review", "on", "bob", "--key", f"{usual_team()['bob'].path}.pub", "--yes")
    network.replace_chassis("access-2", "NEW2")
    network.run(*REPLACE)
    network.replace_chassis("access-2", "NEW3")
    network.git("config", "gpg.ssh.program", "false")
    refuse(network, *REPLACE)


def test_the_history_of_the_old_chassis_is_asked_of_the_system_that_was_named(network, monkeypatch, tmp_path):
    def open_history(_name, source):
        asked.append((source.kubeconfig, source.context))
        raise NotFound("no history")

    asked = []
    monkeypatch.setattr(replace, "open_history", open_history)
    (tmp_path / "other").touch()
    network.replace_chassis("access-2", "NEW2")
    network.run(*REPLACE, "--kubeconfig", str(tmp_path / "other"), "--context", "site")
    assert asked == [(tmp_path / "other", "site")]


def test_a_router_is_replaced_renamed_and_retired(network):
    old, new = SimulatedRouter("edge-1", serial="OLD"), SimulatedRouter("ios", serial="NEW")
    old.edit(a_config(an_interface(PORT, "10.0.0.1")))
    network.addresses["edge-1"] = f"127.0.0.1:{network.server.add(old).port}"
    network.onboard("edge-1")
    network.run("commit", "--enforce", "--yes")
    sync(network)
    before = read_configuration(network, "edge-1")
    done = network.run("device", "replace", "edge-1", "--yes", "--address", f"127.0.0.1:{network.server.add(new).port}")
    config = network.read(f"{CONFIGS}/edge-1.yaml")
    assert (config["kind"], config["spec"]["deviceRef"]["replacement"]) == ("IOSXRConfig", 1)
    assert (config["spec"]["source"]["inline"], "warning:" in done.out) == (before, False), done.out
    assert names.ANNOTATION_ALLOW_MANAGEMENT_CHANGE in read_annotations(network, "edge-1")
    sync(network)
    network.run("device", "rename", "edge-1", "edge-2", "--yes")
    assert read_configuration(network, "edge-2") == before | {"hostname": "edge-2"}
    network.run("device", "retire", "edge-2", "--yes")
    assert "edge" not in network.git("ls-files", "clusters")
    assert_sound(network)


def test_a_router_cannot_take_the_place_of_a_switch(network):
    refuse(network, *REPLACE, "--address", f"127.0.0.1:{network.server.add(SimulatedRouter('edge-1')).port}")


# login


@pytest.fixture
def rotate(network, tmp_path):
    """Give access-2 the user of the login, and return the command that changes its password."""
    switch = network.switches["access-2"]
    enter_commands(switch, [f"username {network.server.username} privilege 15 secret {PASSWORD}"], user="console")
    network.server.logins["access-2"] = DeviceLogins(switch)
    (tmp_path / "new").write_text(NEW)
    return "device", "login", "access-2", "--password-file", str(tmp_path / "new"), "--yes", "--timeout", "1"


def read_passwords(name="access-2"):
    stored = decode_secret(fetch(SECRET, f"{name}-login"))
    return [stored[key].decode() for key in ("password", "nextPassword") if key in stored]


def set_policy(network, policy):
    network.checkout.edit(f"{CONFIGS}/access-2.yaml", "driftPolicy: revert", f"driftPolicy: {policy}")
    network.run("commit", "--yes")
    sync(network)


def test_a_password_that_was_changed_by_hand_is_stored_with_the_hint(network, rotate):
    set_policy(network, "report")
    done = network.run(*rotate, code=1)
    enter_commands(network.switches["access-2"], [f"username {network.server.username} secret {NEW}"], user="console")
    network.follow_hint(done, "device login[^`]*--stored-only")
    assert read_passwords() == [NEW]


def test_a_switch_that_is_not_contacted_is_enforced_and_then_gets_a_proposal_for_its_password(network, rotate):
    set_policy(network, "pause")
    done = network.run(*rotate, code=1)
    network.follow_hint(done, "commit --enforce", "--yes")
    sync(network)
    key = usual_team()["bob"].path
    network.run("review", "on", "bob", "--key", f"{key}.pub", "--yes")
    done = network.follow_hint(done, "device login", "--yes", code=1)
    assert ("NotOnMainBranch" in done.out, read_passwords()) == (True, [PASSWORD, NEW])
    network.follow_hint(done, "review approve", "--key", str(key), "--yes")
    sync(network)
    pause_device("access-2")
    done = network.follow_hint(done, "device login", "--yes", code=1)
    assert ("Paused" in done.out, read_passwords(), NEW in done.out + done.err) == (True, [PASSWORD, NEW], False)


def apply_password(network):
    """Play the worker, which writes the new password to access-2."""
    enter_commands(network.switches["access-2"], [f"username {network.server.username} secret {NEW}"], user="console")
    report(network, "InSync", outcome=an_outcome("Applied", fetch(IOSXE_CONFIG, "access-2")["metadata"]["generation"]))


@pytest.mark.parametrize("result", ["Failed", "Blocked", "Unsaved", "Paused"])
def test_a_write_of_the_password_that_has_stopped_is_finished_with_the_hint(network, rotate, monkeypatch, result):
    def commit_and_play(*arguments, **options):
        commit = commit_change(*arguments, **options)
        sync(network)
        if result == "Unsaved":
            apply_password(network)
        else:
            outcome = an_outcome("Failed" if result == "Failed" else "Blocked", 2) | {"reason": "EditRefused"}
            report(network, "EditRefused", phase="Failed" if result == "Failed" else "Pending", outcome=outcome)
        return commit

    if result == "Unsaved":
        network.checkout.edit(f"{CONFIGS}/access-2.yaml", "spec:\n", "spec:\n  writeStartup: false\n")
    elif result == "Paused":
        pause_device("access-2")
    commit_change = rotation.commit_change
    monkeypatch.setattr(rotation, "commit_change", commit_and_play)
    done = network.run(*rotate, code=1)
    assert (f" {result} " in done.out, read_passwords()) == (True, [PASSWORD, NEW]), done.out
    if result in ("Failed", "Blocked"):
        # The preview of the commit sees an empty cluster here, and has a hint of its own.
        assert "EditRefused" in network.follow_hint(done, "explain (?!DeviceNotFound)").out
    patch(SYNC, "main", {"metadata": {"annotations": {names.ANNOTATION_PAUSES: None}}})
    apply_password(network)
    network.follow_hint(done, "device login")
    assert read_passwords() == [NEW]


def test_after_one_rejection_no_other_switch_is_tried_until_the_hint_names_it(network, rotate):
    servers = {
        name: AaaServer({network.server.username: password})
        for name, password in (("access-1", PASSWORD), ("access-2", NEW))
    }
    network.server.logins |= {name: DeviceLogins(network.switches[name], server=item) for name, item in servers.items()}
    done = network.run(*rotate, "access-1", "--stored-only", code=1)
    assert (" Rejected " in done.out, " NotTried " in done.out) == (True, True)
    network.follow_hint(done, "device login --stored-only access-2")
    assert (read_passwords("access-1"), read_passwords()) == ([PASSWORD, NEW], [NEW])
    assert network.server.logins["access-1"].rejections == 1
    # A login with the present password has reset the server's count.
    assert servers["access-1"].failures[network.server.username] == 0


def share_login(network):
    """Let both switches use the stored login of access-2, and ask a server for it. Return that server."""
    network.checkout.edit(f"{INVENTORY}/access-1.yaml", "access-1-login", "access-2-login")
    network.run("commit", "--yes")
    sync(network)
    keys = (decode_secret(fetch(SECRET, f"access-{number}-login"))["known_hosts"].decode() for number in (1, 2))
    patch(SECRET, "access-2-login", {"stringData": {"known_hosts": "".join(keys)}})
    server = AaaServer({network.server.username: NEW})
    network.server.logins |= {name: DeviceLogins(switch, server=server) for name, switch in network.switches.items()}
    return server


def test_a_shared_login_is_changed_for_all_its_switches_or_for_none(network, rotate):
    share_login(network)
    assert "access-1" in refuse(network, *rotate, "--stored-only").err
    network.run(*rotate, "--stored-only", "access-1")
    assert read_passwords() == [NEW]


def test_a_shared_login_keeps_the_old_password_for_a_switch_that_cannot_be_tried(network, rotate):
    share_login(network)
    patch(DEVICE, "access-1", {"spec": {"jumpHost": {"address": "127.0.0.1", "credentialSecretRef": {"name": "gone"}}}})
    network.run(*rotate, "--stored-only", "access-1", code=1)
    assert read_passwords() == [PASSWORD, NEW]


def test_a_further_password_is_refused_while_switches_need_both_of_a_shared_login(network, rotate):
    share_login(network)
    user = network.server.username
    for name, password in (("access-1", "earlier"), ("access-2", PASSWORD)):
        enter_commands(network.switches[name], [f"username {user} privilege 15 secret {password}"], user="console")
        network.server.logins[name] = DeviceLogins(network.switches[name])
    patch(SECRET, "access-2-login", {"stringData": {"nextPassword": "earlier"}})
    done = refuse(network, *rotate, "access-1")
    done = network.follow_hint(done, "device login", "--yes", "--timeout", "1", code=1)
    assert (read_passwords(), "DEVICE_LOGIN_1" in network.git("show", "HEAD")) == ([PASSWORD, "earlier"], True)
