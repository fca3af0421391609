"""`device replace`, `retire`, `rename` and `group` up to their commit. tests/e2e/test_everyday_jobs.py has the rest.

The switches are simulated, and the test plays the Sync on the in-memory API server.
"""

from uuid import UUID

import pytest

from gitops_ctl.api import names
from gitops_ctl.api.base import digest_spec
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfigSpec
from gitops_ctl.api.write_holds import Pause, encode_pauses, parse_pauses
from gitops_ctl.cli.device import command
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.devices.model.replacement import is_replacement
from gitops_ctl.devices.onboarding.cluster_objects import decode_secret
from gitops_ctl.kube.resources import DEVICE, IOSXE_CONFIG, SECRET, SYNC
from gitops_ctl.lab.simulators.iosxe.management import ManagementPath
from gitops_ctl.lab.simulators.iosxe.switch import WRITABLE_RUNNING, SimulatedSwitch
from gitops_ctl.workflows.changes import live_devices
from tests.support.api.devices import a_lock
from tests.support.devices.config.example_network import CONFIGS, INVENTORY
from tests.support.devices.config.onboarded import (
    OWN_FILE,
    REPLACE,
    VALUES,
    assert_sound,
    call,
    fetch,
    patch,
    read_configuration,
    read_state,
    refuse,
    run_onboarded,
    sync,
)
from tests.support.devices.config.onboarding import PASSWORD
from tests.support.trust.scenario import usual_team

pytestmark = pytest.mark.slow


@pytest.fixture
def network(tmp_path, monkeypatch, capsys):
    with run_onboarded(tmp_path, monkeypatch, capsys) as made:
        yield made


@pytest.fixture
def values(monkeypatch):
    for key, value in VALUES.items():
        monkeypatch.setenv(key, value)


def test_a_replacement_is_one_commit_with_all_that_the_first_write_needs(network, values):
    other, before = read_configuration(network, "access-1"), network.git("rev-parse", "HEAD")
    network.replace_chassis("access-2", "NEW2")
    done = network.follow_hint(network.onboard("access-2"), "device replace", "--yes")
    device, config = network.read(f"{INVENTORY}/access-2.yaml"), network.read(f"{CONFIGS}/access-2.yaml")
    assert (network.git("rev-parse", "HEAD~"), device["spec"]["physicalIdentity"]) == (before, "NEW2")
    for resource, document in ((DEVICE, device), (IOSXE_CONFIG, config)):
        uid = fetch(resource, "access-2")["metadata"]["uid"]
        assert document["metadata"]["annotations"][names.ANNOTATION_RECREATE] == uid
    consent = config["metadata"]["annotations"][names.ANNOTATION_ALLOW_MANAGEMENT_CHANGE]
    assert (consent, config["spec"]["deviceRef"]["replacement"]) == (digest_spec(IOSXEConfigSpec, config), 1)
    inline = read_configuration(network, "access-2")
    assert (inline["system"]["enable_secret_type"], inline["aaa"]["usernames"][0]["secret_encryption"]) == ("8", "0")
    stored = VALUES | {"SNMP_COMMUNITY_1": "lab-community"}  # the community is stored by `onboard`
    assert {item["key"] for item in config["spec"]["secretRefs"]} == stored.keys()
    assert decode_secret(fetch(SECRET, "nac-secrets")) == {key: value.encode() for key, value in stored.items()}
    new, old = fetch(SECRET, device["spec"]["credentialSecretRef"]["name"]), fetch(SECRET, "access-2-login")
    assert new["data"]["known_hosts"] != old["data"]["known_hosts"]
    assert ("ownerReferences" in new["metadata"], "ownerReferences" in old["metadata"]) == (False, True)
    shown = done.out + done.err + network.git("log", "--patch")
    assert [value for value in (*VALUES.values(), PASSWORD) if value in shown] == []
    assert read_configuration(network, "access-1") == other
    assert_sound(network)
    state = read_state(network)
    network.run(*REPLACE)
    assert read_state(network) == state


def test_a_replacement_does_not_repeat_the_removals_of_the_old_chassis(network, values):
    file = f"{CONFIGS}/access-2.yaml"
    removals = "  removals:\n    - inline:\n        vlan:\n          vlans:\n            - id: 777\n"
    network.checkout.edit(file, "\nspec:\n", f"\nspec:\n{removals}")
    network.run("commit", "--yes")
    assert "removals" in network.read(file)["spec"]

    network.replace_chassis("access-2", "NEW2")
    network.run(*REPLACE)
    config = network.read(file)
    consent = config["metadata"]["annotations"][names.ANNOTATION_ALLOW_MANAGEMENT_CHANGE]
    assert ("removals" in config["spec"], consent) == (False, digest_spec(IOSXEConfigSpec, config))


def test_a_missing_value_is_named_and_the_hint_stores_it(network, tmp_path):
    network.replace_chassis("access-2", "NEW2")
    done = refuse(network, *REPLACE)
    for key, value in VALUES.items():
        (tmp_path / "value").write_text(value)
        network.follow_hint(done, f"secret {key}", "--yes", "--value-file", str(tmp_path / "value"))
    network.run(*REPLACE)
    assert read_configuration(network, "access-2")["system"]["enable_secret_type"] == "8"


def test_a_replacement_that_is_not_signed_leaves_nothing(network, values, tmp_path):
    network.replace_chassis("access-2", "NEW2")
    network.git("config", "gpg.ssh.program", "false")
    refuse(network, *REPLACE)


def test_another_address_release_and_no_rollback(network, values):
    management = ManagementPath("Vlan", "99", "127.0.0.1")
    new = SimulatedSwitch("new", serial="NEW2", release="17.12", capabilities=WRITABLE_RUNNING, management=management)
    new.edit("<enable><secret><type>9</type><secret>$9$typed$OnTheConsole</secret></secret></enable>")
    network.addresses["access-2"] = f"127.0.0.1:{(port := network.server.add(new).port)}"
    refuse(network, *REPLACE, "--address", network.addresses["access-2"])
    network.follow_hint(network.onboard("access-2"), "device replace", "--yes", "--allow-unconfirmed")
    spec, config = network.read(f"{INVENTORY}/access-2.yaml")["spec"], network.read(f"{CONFIGS}/access-2.yaml")["spec"]
    assert (spec["netconfPort"], spec["allowUnconfirmedWrites"], config["yangProfile"]["release"]) == (
        port,
        True,
        "17.12",
    )
    assert config["source"]["inline"]["interfaces"]["vlans"][0]["ipv4"]["address"] == "127.0.0.1"
    assert [item["key"] for item in config["secretRefs"]] == ["ACCESS_2_ADMIN_SECRET", "SNMP_COMMUNITY_1"]
    assert set(new.requests) == {"get-config", "get", "close-session"}


def test_the_chassis_of_another_switch_is_refused_until_that_is_retired(network, values):
    command = (*REPLACE, "--address", network.addresses["access-1"])
    network.follow_hint(refuse(network, *command, code=ErrorCode.DUPLICATE_IDENTITY), "device retire", "--yes")
    network.run(*command)


def test_a_rejected_login_is_tried_once_and_another_can_be_given(network, values, monkeypatch):
    network.replace_chassis("access-2", "NEW2")
    network.server.password = "set-on-the-console"
    assert "--username" in refuse(network, *REPLACE, code=ErrorCode.DEVICE_CREDENTIAL_REFUSED).err
    monkeypatch.setenv("GITOPS_CTL_DEVICE_PASSWORD", network.server.password)
    network.run(*REPLACE, "--username", network.server.username)
    assert decode_secret(fetch(SECRET, "access-2-login-2"))["password"] == b"set-on-the-console"


def test_a_replacement_during_a_change_of_the_login_keeps_both_passwords(network, values):
    patch(SECRET, "access-2-login", {"stringData": {"nextPassword": "the-next-one"}})
    network.replace_chassis("access-2", "NEW2")
    network.run(*REPLACE)
    stored = decode_secret(fetch(SECRET, "access-2-login-2"))
    assert (stored["password"], stored["nextPassword"]) == (PASSWORD.encode(), b"the-next-one")


def test_a_password_that_the_first_write_would_change_is_refused(network, values, monkeypatch):
    user = f"        aaa:\n          usernames:\n            - name: {network.server.username}\n              secret: !env OWN\n"
    network.checkout.edit(OWN_FILE, "      configuration:\n", f"      configuration:\n{user}")
    network.run("commit", "--yes")
    network.replace_chassis("access-2", "NEW2")
    network.server.password = "set-on-the-console"
    monkeypatch.setenv("GITOPS_CTL_DEVICE_PASSWORD", network.server.password)
    refuse(network, *REPLACE, "--username", network.server.username)
    network.server.password = PASSWORD
    network.run(*REPLACE)


def test_the_hint_to_delete_the_inventory_file_leads_to_the_new_chassis(network, values):
    network.switches["access-2"].replace_chassis("NEW2", user="")
    assert "delete that file, commit that, and run this command again" in network.onboard("access-2").err
    network.git("rm", f"{INVENTORY}/access-2.yaml")
    assert ErrorCode.DEVICE_HALF_REMOVED.label in network.run("commit", "--yes").out
    done = network.onboard("access-2")
    assert network.read(f"{INVENTORY}/access-2.yaml")["spec"]["physicalIdentity"] == "NEW2"
    assert network.read(f"{CONFIGS}/access-2.yaml")["spec"]["driftPolicy"] == "report"
    sync(network)
    network.follow_hint(done, "device replace", "--yes")
    config = network.read(f"{CONFIGS}/access-2.yaml")
    consent = config["metadata"]["annotations"][names.ANNOTATION_ALLOW_MANAGEMENT_CHANGE]
    assert (config["spec"]["driftPolicy"], consent) == ("revert", digest_spec(IOSXEConfigSpec, config))


def test_a_switch_whose_data_was_deleted_is_named_and_stays_out(network):
    network.git("rm", OWN_FILE)
    committed = network.run("commit", "--yes")
    assert network.checkout.check() == [("device-half-removed", "warning", f"{INVENTORY}/access-2.yaml", 0)]
    assert "device retire access-2" in network.checkout.run("onboard", "--yes").err
    assert not (network.checkout.root / OWN_FILE).exists()
    network.follow_hint(committed, "device retire", "--yes")
    assert "access-2" not in network.git("ls-files")
    assert_sound(network)


def test_retired_switches_leave_their_groups_and_take_only_their_own_login(network):
    group = "iosxe:\n  device_groups:\n    - name: floors  # by hand\n      devices: [access-1, access-2]\n"
    network.checkout.write({"data/floors.nac.yaml": group})
    network.checkout.edit(f"{INVENTORY}/access-1.yaml", "access-1-login", "access-2-login")
    network.run("commit", "--yes")
    sync(network)
    requests = len(network.switches["access-2"].requests)
    network.run("device", "retire", "ACCESS_2", "--yes")
    assert network.read("data/floors.nac.yaml")["iosxe"]["device_groups"][0]["devices"] == ["access-1"]
    assert "ownerReferences" not in fetch(SECRET, "access-2-login")["metadata"]
    assert len(network.switches["access-2"].requests) == requests
    call(lambda client: client.delete(DEVICE.path("network", "access-2")))
    network.run("device", "retire", "access-1", "--yes")
    assert [owner["name"] for owner in fetch(SECRET, "access-2-login")["metadata"]["ownerReferences"]] == ["access-1"]
    assert network.git("ls-files", INVENTORY, CONFIGS) == ""
    assert_sound(network)
    refuse(network, "device", "retire", "access-1", "--yes", code=ErrorCode.NOT_FOUND)


def test_a_login_that_became_shared_after_a_withdrawn_retirement_stays(network):
    network.run("device", "retire", "access-2", "--yes")
    network.git("reset", "--hard", "HEAD~")
    assert "ownerReferences" in fetch(SECRET, "access-2-login")["metadata"]

    network.checkout.edit(f"{INVENTORY}/access-1.yaml", "access-1-login", "access-2-login")
    network.run("commit", "--yes")
    sync(network)
    network.run("device", "retire", "access-2", "--yes")
    assert "ownerReferences" not in fetch(SECRET, "access-2-login")["metadata"]


def test_a_renamed_switch_keeps_its_settings_its_login_and_its_pause(network, monkeypatch):
    async def remove(_client, _device):
        return True

    network.run("commit", "--yes", "--allow-unconfirmed", "access-2")
    pause = encode_pauses([Pause(by="operator", names=frozenset({"access-2"}))])
    patch(SYNC, "main", {"metadata": {"annotations": {names.ANNOTATION_PAUSES: pause}}})
    monkeypatch.setattr(command, "wait_for_removal", remove)
    old, before = network.read(f"{INVENTORY}/access-2.yaml"), read_configuration(network, "access-2")
    clash = network.checkout.run("onboard", "--yes", f"floor-2={network.addresses['access-2']}")
    network.follow_hint(clash, "device rename", "--yes")
    device, config = network.read(f"{INVENTORY}/floor-2.yaml"), network.read(f"{CONFIGS}/floor-2.yaml")
    assert (device["spec"], device["metadata"]["annotations"][names.ANNOTATION_RENAMED_FROM]) == (
        old["spec"],
        "access-2",
    )
    uid = fetch(IOSXE_CONFIG, "access-2")["metadata"]["uid"]
    assert config["metadata"]["annotations"][names.ANNOTATION_TAKES_OVER] == f"access-2/{uid}"
    assert config["spec"]["driftPolicy"] == "revert"
    assert read_configuration(network, "floor-2") == {**before, "system": {**before["system"], "hostname": "floor-2"}}
    assert [set(item.names) for item in parse_pauses(fetch(SYNC, "main"))] == [{"floor-2"}]
    assert "access-2" not in network.git("ls-files")
    assert_sound(network)
    network.addresses["access-2"] = network.addresses["access-3"]
    network.onboard("access-2")
    assert (
        network.read(f"{INVENTORY}/access-2.yaml")["spec"]["credentialSecretRef"] != old["spec"]["credentialSecretRef"]
    )


def test_a_rename_is_refused_for_a_name_in_use_and_during_an_open_change(network):
    refuse(network, "device", "rename", "access-2", "Access_1", "--yes", code=ErrorCode.DUPLICATE_IDENTITY)
    refuse(network, "device", "rename", "access-2", "x" * 64, "--yes")
    failure = {"outcome": {"generation": 1, "result": "RolledBack"}}
    held = {"grant": {"state": "Waiting", "reason": "DeletedValuesUnanswered"}}
    for status in ({"attempt": "record"}, {"grant": {"state": "Halted"}}, failure, held):
        patch(IOSXE_CONFIG, "access-2", {"status": status}, subresource="status")
        refuse(network, "device", "rename", "access-2", "floor-2", "--yes")
        patch(IOSXE_CONFIG, "access-2", {"status": dict.fromkeys(status)}, subresource="status")
    network.run("device", "rename", "access-2", "floor-2", "--yes", "--keep-hostname")
    assert read_configuration(network, "floor-2")["system"]["hostname"] == "access-2"


@pytest.mark.parametrize("is_listed", [False, True], ids=["hint", "option"])
def test_a_switch_takes_the_values_of_a_group_and_follows_its_next_edit(network, is_listed):
    vlan = '<vlan-list xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-vlan"><id>{}</id><name>{}</name></vlan-list>'
    network.switches["access-3"].edit(f"<vlan>{vlan.format(10, 'guests')}{vlan.format(77, 'own')}</vlan>")
    done = network.onboard("access-3", options=("--group", "common") if is_listed else ())
    done = done if is_listed else network.follow_hint(done, "device group", "--yes")
    assert "guests -> users" in done.out + done.err
    network.checkout.edit("data/global.nac.yaml", "name: voice", "name: phones")
    network.run("commit", "--yes")
    vlans = read_configuration(network, "access-3")["vlan"]["vlans"]
    assert {item["id"]: item["name"] for item in vlans} == {10: "users", 20: "phones", 77: "own", 99: "management"}
    head = network.git("rev-parse", "HEAD")
    network.run("device", "group", "access-3", "common", "--yes")
    assert network.git("rev-parse", "HEAD") == head
    refuse(network, "device", "group", "access-3", "comon", "--yes", code=ErrorCode.NOT_FOUND)
    assert_sound(network)


def test_with_review_on_onboard_announces_a_proposal_and_finishes_after_its_approval(network):
    key = usual_team()["bob"].path
    network.run("review", "on", "bob", "--key", f"{key}.pub", "--yes")
    proposed = network.onboard("access-3")
    assert (proposed.code, "  - propose " in proposed.err, "to the branch" in proposed.err) == (1, True, False)
    assert fetch(SECRET, "access-3-login") is None
    network.follow_hint(proposed, "review approve", "--key", str(key), "--yes")
    network.onboard("access-3")
    assert fetch(SECRET, "access-3-login") is not None


def test_with_review_on_a_job_is_a_proposal_that_leaves_the_switch_as_it_is(network, values):
    key = usual_team()["bob"].path
    network.run("review", "on", "bob", "--key", f"{key}.pub", "--yes")
    head, login = network.git("rev-parse", "HEAD"), fetch(SECRET, "access-2-login")["data"]
    network.replace_chassis("access-2", "NEW2")
    done = network.run(*REPLACE)
    assert (network.git("rev-parse", "HEAD"), network.git("status", "-s")) == (head, "")
    assert fetch(SECRET, "access-2-login")["data"] == login
    network.follow_hint(done, "review approve", "--key", str(key), "--yes")
    spec = network.read(f"{INVENTORY}/access-2.yaml")["spec"]
    assert (spec["physicalIdentity"], fetch(SECRET, spec["credentialSecretRef"]["name"]) is not None) == ("NEW2", True)
    for job in (("rename", "access-1", "floor-1"), ("retire", "access-2")):
        network.follow_hint(network.run("device", *job, "--yes"), "review approve", "--key", str(key), "--yes")
    assert network.git("ls-files", INVENTORY) == f"{INVENTORY}/floor-1.yaml"
    assert_sound(network)


def test_a_switch_in_an_upgrade_is_not_renamed_but_can_be_retired(network, monkeypatch):
    monkeypatch.setattr(live_devices, "_REMOVAL_WAIT_S", 0)
    patch(DEVICE, "access-2", {"status": {"topologyLock": a_lock()}}, subresource="status")
    refuse(network, "device", "rename", "access-2", "floor-2", "--yes", code=ErrorCode.DEVICE_LOCKED)
    network.run("device", "retire", "access-2", "--yes")


def test_an_erased_switch_is_released_from_the_upgrade_that_holds_it(network, values):
    live = fetch(DEVICE, "access-2")
    patch(DEVICE, "access-2", {"status": {"topologyLock": a_lock(campaignUID=str(UUID(int=1)))}}, subresource="status")
    network.replace_chassis("access-2", live["spec"]["physicalIdentity"])
    network.run(*REPLACE)

    declared = network.read(f"{INVENTORY}/access-2.yaml")
    assert is_replacement(declared, fetch(DEVICE, "access-2"))
    assert not is_replacement(declared, {**live, "status": {"topologyLock": a_lock(campaignUID="a-later-one")}})
