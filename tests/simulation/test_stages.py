"""A Sync with stages, from the commands to the switches."""

import re

import pytest
import yaml

from gitops_ctl.lab.simulators.iosxe.console import enter_commands
from tests.support.devices.campus.guarded_site import ADD, CAMERAS, GuardedSite
from tests.support.devices.campus.system import open_campus_system

pytestmark = pytest.mark.simulation

SOAK_S = 600
LABELS = {"access-1": "lab", "dist-1": "eu", "access-2": "eu"}
NEVER = [{"kind": "Allow", "schedule": "0 3 29 2 *", "duration": "1m"}]
ALWAYS = [{"kind": "Allow", "schedule": "0 0 * * *", "duration": "24h"}]


class StagedSite(GuardedSite):
    """access-1 is the pilot, and dist-1 and access-2 follow. Only those two stages have an open window."""

    def __init__(self, system):
        super().__init__(system)
        for name, site in LABELS.items():
            self.edit_document(
                "CiscoDevice", name, lambda item, site=site: item["metadata"].setdefault("labels", {}).update(site=site)
            )
        self.set_stages(ALWAYS)

    def edit_document(self, kind, name, edit):
        for file in (self.system.checkout / "clusters").rglob("*.yaml"):
            documents = list(yaml.safe_load_all(file.read_text()))
            for item in documents:
                if item and item["kind"] == kind and name in ("", item["metadata"]["name"]):
                    edit(item)
                    file.write_text(yaml.safe_dump_all(documents, sort_keys=False))

    def set_stages(self, europe_windows):
        stages = [
            {"name": "pilot", "selector": {"matchLabels": {"site": "lab"}}, "soak": f"{SOAK_S}s", "windows": ALWAYS},
            {"name": "europe", "selector": {"matchLabels": {"site": "eu"}}, "windows": europe_windows},
        ]
        self.edit_document("Sync", "", lambda item: item["spec"].update(stages=stages, windows=NEVER))

    def commit_server(self, address, *names):
        for name in names:
            self.edit(name, f"ntp server {address}")
        text = self.run("commit", "--yes")
        self.system.wait(60)
        return text

    def list_waits(self):
        reasons = {name: status["grant"]["reason"] for name, status in self.read_statuses().items()}
        return {name: reason for name, reason in reasons.items() if reason != "Completed"}


@pytest.fixture
def site(tmp_path):
    with open_campus_system(tmp_path, 1) as system:
        yield StagedSite(system)
        assert system.errors == []


@pytest.mark.ci
def test_a_commit_soaks_on_the_pilot_over_a_restart_and_then_follows_the_windows_of_each_stage(site):
    system = site.system
    text = site.commit_server("198.19.0.1", "access-1", "access-2", "core")
    assert re.findall(r"Stage (\w+): ([\w-]+)", text) == [
        ("pilot", "access-1"),
        ("europe", "access-2"),
        ("others", "core"),
    ]
    assert site.list_waits() == {"access-2": "StagePending", "core": "StagePending"}
    stage = site.read_statuses()["access-2"]["grant"]["stage"]
    assert stage["waitsFor"] == "access-1"
    assert re.search(r"stage +europe\nwindow +open\n", site.system.run("explain", "device/access-2").text)
    devices = system.api.store.all(("cisco.vk", "ciscodevices"))
    assert {item["metadata"].get("labels", {}).get("site") for _, item in devices} == {"lab", "eu", None}
    started_s = system.loop.time()
    assert stage["notBefore"] in site.run("follow", "--timeout", "120", code=3)
    assert system.loop.time() - started_s < 60

    # A change of one switch waits only if it carries that commit.
    text = site.commit_server("198.19.0.2", "access-2", "dist-1")
    assert re.findall(r"of ([\w-]+) also carries commit (\w+)", text) == [("access-2", stage["commit"][:12])]
    assert site.list_with_server("198.19.0.2") == {"dist-1"}

    # Drift is repaired without it.
    enter_commands(system.network.switches["access-2"], (f"no vlan {CAMERAS}", "end"), user="oncall")
    site.run("reconcile", "access-2", "--no-wait")
    system.wait(60)
    assert CAMERAS in system.network.read("access-2").vlans
    assert site.list_with_server("198.19.0.1") == {"access-1"}

    system.stop_manager()
    system.wait(SOAK_S)
    system.start_manager()
    system.wait(60)
    assert site.list_with_server("198.19.0.1") == {"access-1", "access-2"}
    assert site.list_waits() == {"core": "WindowClosed"}


@pytest.mark.slow
def test_a_revert_skips_the_soak_and_a_consent_ends_the_wait_for_a_pilot_that_is_off(site):
    system = site.system
    site.commit_server("")
    site.commit_server("198.19.0.1", "access-1", "access-2")
    system.wait(SOAK_S)
    assert site.list_with_server("198.19.0.1") == {"access-1", "access-2"}
    site.git("revert", "--no-commit", "HEAD")
    assert "No earlier stage is awaited for access-1, access-2" in site.run("commit", "--yes")
    site.run("follow")
    assert site.list_with_server("198.19.0.1") == set()

    # To land it again is no return. Once it is taken back on the pilot alone, it goes no further.
    site.git("revert", "--no-commit", "HEAD")
    assert "No earlier stage" not in site.commit_server("")
    assert site.list_with_server("198.19.0.1") == {"access-1"}
    site.edit("access-1", "no ntp server 198.19.0.1")
    site.commit_server("")
    system.wait(SOAK_S)
    assert site.list_waits() == {"access-2": "StageBlocked"}
    site.edit("access-2", "no ntp server 198.19.0.1")
    site.commit_server("")
    assert site.list_waits() == {}

    system.network.switches["access-1"].set_power(is_on=False)
    site.commit_server("198.19.0.2", "access-1", "access-2")
    system.wait(120)
    grant = site.read_statuses()["access-2"]["grant"]
    assert grant["reason"] == "StageBlocked"
    assert "explain device/access-1" in site.system.run("status").text
    site.run(*re.findall(r"`gitops-ctl (.*?)`", grant["message"])[0].split(), code=2)
    site.commit_server("")
    assert site.list_with_server("198.19.0.2") == {"access-2"}


@pytest.mark.slow
def test_a_pilot_that_relies_on_a_later_stage_goes_after_it(site):
    site.edit("dist-1", f"int gi1/0/2; {ADD}")
    site.edit("access-1", f"vlan {CAMERAS}; exit; int gi1/0/1; {ADD}; int gi1/0/7; switchport access vlan {CAMERAS}")
    text = site.run("commit", "--yes")
    assert "access-1 relies on a write in the stage europe" in text, text
    site.run("follow")
    written = {name: site.read_statuses()[name]["outcome"]["at"] for name in ("dist-1", "access-1")}
    assert written["dist-1"] < written["access-1"]


@pytest.mark.slow
def test_a_new_secret_and_the_commits_of_a_merged_branch_take_the_stages(site):
    system = site.system
    value = system.checkout.parent / "value"
    site.edit("access-1,access-2", "snmp-server community First-Example RO")
    key = re.search(r"gitops-ctl secret (\w+)", system.transcript[-1])[1]
    value.write_text("First-Example")
    site.run("secret", key, "--value-file", str(value), "--yes")
    site.commit_server("")
    system.wait(SOAK_S)
    assert site.list_waits() == {}

    value.write_text("Second-Example")
    site.run("secret", key, "--value-file", str(value), "--yes")
    system.wait(SOAK_S / 2)
    assert site.list_waits() == {"access-2": "StagePending"}
    system.wait(SOAK_S)
    assert site.list_waits() == {}
    assert site.read_statuses()["access-2"]["history"][0]["trigger"] == "SecretRotation"

    system.stop_manager()
    site.git("switch", "-c", "change")
    site.commit_server("198.19.0.1", "access-1")
    site.commit_server("198.19.0.1", "access-2")
    site.git("switch", "main")
    site.git("merge", "--no-ff", "-S", "--no-edit", "change")
    system.start_manager()
    system.wait(120)
    assert site.list_with_server("198.19.0.1") == {"access-1"}
    assert site.list_waits() == {"access-2": "StagePending"}
