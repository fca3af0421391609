"""Holds outlast the deletion of an object, with the real commands, manager and worker. The switches tell what was written."""

import re
import shlex
import shutil
from dataclasses import replace

import pytest

from gitops_ctl.api.names import DEVICE_RECORDS, SYSTEM_NAMESPACE
from gitops_ctl.devices.config.record_store import fetch_records
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE, IOSXE_CONFIG
from gitops_ctl.lab.simulators.iosxe.switch import Fault
from tests.support.devices.campus.guarded_site import CONSENT, CUT, GuardedSite
from tests.support.devices.campus.network import SWITCHES
from tests.support.devices.campus.system import NAMESPACE, open_campus_system

pytestmark = [pytest.mark.simulation, pytest.mark.ci]

SERVER = "192.0.2.201"


class LossySite(GuardedSite):
    def delete(self, *names):
        for name in names:
            self.call(lambda client, name=name: client.delete(IOSXE_CONFIG.path(NAMESPACE, name)))

    def lose_records(self):
        self.call(lambda client: client.delete(CONFIG_MAP.path(SYSTEM_NAMESPACE, DEVICE_RECORDS)))

    def lose_copies(self):
        (directory,) = self.system.checkout.parent.rglob("ownership")
        shutil.rmtree(directory)

    def read_records(self):
        records = self.call(lambda client: fetch_records(client, SYSTEM_NAMESPACE))
        return {key.name: record for key, record in records.items()}

    def list_waits(self):
        self.system.wait(700)
        grants = {name: status["grant"] for name, status in self.read_statuses().items()}
        assert len(grants) == len(SWITCHES)
        return {name: grant["reason"] for name, grant in grants.items() if grant["reason"] != "Completed"}

    def finish_deletions(self):
        """Do what the garbage collector does with a deletion in the foreground."""
        self.system.wait(10)
        for resource in (IOSXE_CONFIG, DEVICE):
            for _, obj in list(self.system.api.store.all((resource.gvk.group, resource.plural))):
                metadata = obj["metadata"]
                if "foregroundDeletion" in metadata.get("finalizers", ()):
                    patch = {"metadata": {"finalizers": list(set(metadata["finalizers"]) - {"foregroundDeletion"})}}
                    path = resource.path(NAMESPACE, metadata["name"])
                    self.call(lambda client, path=path, patch=patch: client.patch_merge(path, patch))

    def follow_hint(self, name):
        message = self.read_statuses()[name]["grant"]["message"]
        self.consent(*shlex.split(re.search("`gitops-ctl (consent [^`]+)", message)[1]))

    def store(self, key, value):
        file = self.system.checkout.parent / "value"
        file.write_text(value)
        self.run("secret", key, "--value-file", str(file), "--yes")

    def list_edited(self):
        return {name for name, switch in self.system.network.switches.items() if "edit-config" in switch.requests}

    def commit(self, **tickets):
        for name, text in tickets.items():
            self.edit(name.replace("_", "-"), text)
        self.run("commit", "--yes")

    def consent(self, *command):
        self.run(*command, code=2)
        self.git("commit", "-S", "-a", "-m", "Consent")


@pytest.fixture
def site(tmp_path):
    with open_campus_system(tmp_path, 1) as system:
        yield LossySite(system)
        assert system.errors == []


def test_an_outage_stays_held_whichever_object_is_deleted(site):
    held = {"dist-1": "ConsentRequired", "access-3": "ConsentRequired"}
    site.commit(dist_1=CUT, access_3=f"ntp server {SERVER}")
    assert site.list_waits() == held

    # The cause, the victim, and then all of them while no manager runs.
    for name in ("dist-1", "access-2"):
        site.delete(name)
        assert (site.list_waits(), site.is_cut) == (held, False)
    site.system.stop_manager()
    site.delete(*SWITCHES)
    site.system.start_manager()
    assert (site.list_waits(), site.is_cut, site.list_with_server(SERVER)) == (held, False, set())
    site.run("follow", code=1)

    site.consent(*CONSENT)
    assert (site.list_waits(), site.is_cut, site.list_with_server(SERVER)) == ({}, True, {"access-3"})
    site.run("status")


@pytest.mark.parametrize("cause", [pytest.param("commit", marks=pytest.mark.slow), "secret"])
def test_a_halt_outlasts_the_deletion_of_the_failed_and_of_the_halted_object(site, cause):
    pair = {"access-1", "access-3"}
    switches = site.system.network.switches
    if cause == "secret":
        site.edit(",".join(pair), "snmp-server community First-Example RO")
        key = re.search(r"gitops-ctl secret (\w+)", site.system.transcript[-1])[1]
        site.store(key, "First-Example")
        site.run("commit", "--yes")
        site.run("follow")
    for name in pair:
        switches[name].inject(Fault("refuse", "edit-config", times=-1, tag="bad-element"))
    for switch in switches.values():
        switch.requests.clear()

    if cause == "secret":
        site.store(key, "Second-Example")
    else:
        site.commit(access_1=f"ntp server {SERVER}", access_3=f"ntp server {SERVER}")
    waits = site.list_waits()
    (failed,) = site.list_edited()
    (halted,) = pair - {failed}
    assert waits == {failed: "RetryAllowed", halted: "CommitFailed"}

    switches[failed].requests.clear()
    for names, loses_copies in (([halted], False), ([failed], False), (pair, False), (pair, True)):
        site.system.stop_manager()
        site.delete(*names)
        if loses_copies:
            site.lose_copies()
        site.system.start_manager()
        assert (site.list_waits()[halted], site.list_edited()) == ("CommitFailed", set())

    for name in pair:
        switches[name].faults.clear()
    site.run("reconcile", failed)
    assert site.list_waits() == {}


@pytest.mark.parametrize("loses_copies", [False, pytest.param(True, marks=pytest.mark.slow)])
def test_a_value_that_git_has_removed_is_removed_by_the_new_object_or_named(site, loses_copies):
    site.list_waits()
    before = site.read_records()
    site.commit(core=f"ntp server {SERVER}")
    site.run("follow")
    assert site.read_records() == before  # a successful write does not store them

    site.run("pause", "core", "--reason", "night")
    site.commit(core=f"no ntp server {SERVER}")
    site.list_waits()
    if loses_copies:
        site.lose_copies()
    site.delete("core", "dist-1")
    assert (site.list_waits().keys(), site.list_with_server(SERVER)) == ({"core"}, {"core"})
    site.run("status", code=1)

    site.run("resume", "core", "--yes")
    if not loses_copies:
        assert (site.list_waits(), site.list_with_server(SERVER)) == ({}, set())
        return

    assert site.list_waits() == {"core": "Restored"}
    verdict = site.read_statuses()["core"]["verdict"]
    assert (verdict["ready"], SERVER in verdict["message"]) == ("False", True)
    site.follow_hint("core")
    assert (site.list_waits(), site.list_with_server(SERVER)) == ({}, {"core"})


def test_without_a_record_only_a_disruptive_write_waits(site):
    site.commit(dist_1=CUT, access_3=f"ntp server {SERVER}")
    site.list_waits()
    site.system.stop_manager()
    site.lose_records()
    site.lose_copies()
    site.delete(*SWITCHES)
    site.system.start_manager()
    assert (site.list_waits(), site.is_cut) == ({"dist-1": "Restored"}, False)
    assert site.list_with_server(SERVER) == {"access-3"}

    # The new record has the hold.
    site.delete("dist-1")
    assert (site.list_waits(), site.is_cut) == ({"dist-1": "Restored"}, False)

    site.follow_hint("dist-1")
    assert (site.list_waits(), site.is_cut) == ({}, True)


@pytest.mark.slow
def test_without_a_record_a_removed_value_is_named_only_where_a_switch_still_has_it(site):
    site.commit(core=f"ntp server {SERVER}", access_1=f"ntp server {SERVER}")
    site.run("follow")
    site.run("pause", "core", "--reason", "night")
    site.commit(core=f"no ntp server {SERVER}", access_1=f"no ntp server {SERVER}")
    site.commit(core="ntp server 192.0.2.202")
    site.list_waits()
    site.system.stop_manager()
    site.lose_records()
    site.lose_copies()
    site.delete(*SWITCHES)
    site.system.start_manager()
    site.system.wait(30)
    site.run("resume", "core", "--yes")
    assert (site.list_waits(), site.list_with_server(SERVER)) == ({"core": "Restored"}, {"core"})
    verdict = site.read_statuses()["core"]["verdict"]
    assert (verdict["ready"], SERVER in verdict["message"]) == ("False", True)

    site.delete("core")
    assert site.list_waits() == {"core": "Restored"}

    # Declared again, the value is owned, and so a later commit removes it.
    site.commit(core=f"ntp server {SERVER}")
    assert site.list_waits() == {}
    site.commit(core=f"no ntp server {SERVER}")
    assert (site.list_waits(), site.list_with_server(SERVER)) == ({}, set())


@pytest.mark.slow
def test_a_removal_is_found_behind_many_commits_that_leave_a_switch_equal_to_git(site):
    site.commit(core=f"ntp server {SERVER}; ntp server 192.0.2.202", access_1=f"ntp server {SERVER}")
    site.run("follow")
    site.run("pause", "core", "--reason", "night")
    site.commit(core=f"no ntp server {SERVER}; no ntp server 192.0.2.202", access_1=f"no ntp server {SERVER}")
    for _ in range(9):
        site.commit(core="ntp server 192.0.2.203")
        site.commit(core="no ntp server 192.0.2.203")
    site.commit(core="ntp server 192.0.2.202")
    site.list_waits()
    site.system.stop_manager()
    site.lose_records()
    site.lose_copies()
    site.delete(*SWITCHES)
    site.system.start_manager()
    site.system.wait(30)
    site.run("resume", "core", "--yes")
    assert (site.list_waits(), site.list_with_server(SERVER)) == ({"core": "Restored"}, {"core"})
    assert SERVER in site.read_statuses()["core"]["verdict"]["message"]


@pytest.mark.slow
def test_a_removed_value_is_named_when_a_switch_is_enforced_again_in_a_rebuilt_cluster(site):
    site.commit(core=f"ntp server {SERVER}")
    site.run("follow")
    site.run("pause", "core", "--reason", "night")
    site.commit(core=f"no ntp server {SERVER}")
    site.set_drift_policy("core", "report")
    site.git("commit", "-S", "-a", "-m", "Only compare core")
    site.list_waits()
    site.system.stop_manager()
    site.lose_records()
    site.lose_copies()
    site.delete(*SWITCHES)
    site.system.start_manager()
    site.system.wait(30)
    site.run("resume", "core", "--yes")
    site.list_waits()

    site.git("revert", "-S", "--no-edit", "HEAD")
    assert (site.list_waits(), site.list_with_server(SERVER)) == ({"core": "Restored"}, {"core"})


@pytest.mark.slow
def test_the_record_is_made_from_the_status_and_follows_a_rename_and_a_retirement(site):
    site.system.stop_manager()
    site.lose_records()
    site.system.start_manager()
    assert site.list_waits() == {}
    commits = {name: status["lastAppliedCommit"] for name, status in site.read_statuses().items()}
    assert {name: record.commit for name, record in site.read_records().items()} == commits

    # The campus finds a switch by its name.
    connect = site.system.connections.open
    site.system.connections.open = lambda to: connect(replace(to, name="dist-1") if to.name == "north" else to)
    site.commit(dist_1=CUT)
    site.run("device", "rename", "dist-1", "north", "--keep-hostname", "--yes")
    site.finish_deletions()
    assert (site.list_waits(), site.is_cut) == ({"north": "PlanPending"}, False)
    site.mark_silent_nodes(["north"])
    assert (site.list_waits(), site.is_cut) == ({"north": "ConsentRequired"}, False)

    site.run("device", "retire", "access-1", "--yes")
    site.finish_deletions()
    site.system.wait(700)
    assert site.read_records().keys() == set(SWITCHES) - {"access-1", "dist-1"} | {"north"}


@pytest.mark.slow
def test_a_commit_is_judged_against_what_the_earlier_one_will_write(site):
    site.commit(access_3="vlan 80; name printers", access_1="vlan 80; name printers")
    site.run("follow")

    site.system.stop_manager()
    site.commit(access_3="int gi1/0/9; switchport mode access; switchport access vlan 80")
    site.commit(access_3="no vlan 80", access_1=f"no vlan 80; ntp server {SERVER}")
    site.system.start_manager()
    assert (site.list_held(), site.list_with_server(SERVER)) == ({"access-1", "access-3"}, set())
    (commit,) = site.read_statuses()["access-3"]["grant"]["outageCommits"]

    site.git("revert", "-S", "--no-edit", commit)
    assert site.list_waits() == {}
