"""The hold of an outage and its consent, with the real commands, manager and worker. The switches tell what was written."""

import json
import re

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE, ANNOTATION_TAKES_OVER
from gitops_ctl.devices.model.names import POLICY_KEY
from gitops_ctl.devices.model.policy.evaluate import get_protection, parse_policy
from tests.doubles.apiserver.direct import direct_client
from tests.support.devices.campus.guarded_site import ADD, CAMERAS, CONSENT, CUT, GuardedSite
from tests.support.devices.campus.network import SWITCHES, build_trunk_xml
from tests.support.devices.campus.system import open_campus_system
from tests.support.devices.model.objects import SITE
from tests.support.devices.model.policies import protection
from tests.support.simulation.loop import LoopClock

pytestmark = [pytest.mark.simulation, pytest.mark.ci]


@pytest.fixture
def site(tmp_path):
    with open_campus_system(tmp_path, 1) as system:
        yield GuardedSite(system)
        assert system.errors == []


def test_an_outage_is_shown_held_and_released_by_one_consent(site):
    site.edit("dist-1", CUT)
    site.edit("access-3", "ntp server 192.0.2.201")
    plan = site.read_plan()
    (found,) = plan["consequences"]
    assert (found["level"], found["device"], found["vlan"], found["consent"]) == (
        "outage",
        "access-2",
        CAMERAS,
        "missing",
    )
    assert found["ports"] == ["GigabitEthernet1/0/8"]
    assert (found["cause"]["device"], found["cause"]["interface"]) == ("dist-1", "GigabitEthernet1/0/3")
    file, line = found["cause"]["place"].split(":")
    assert file == "data/devices/dist-1.nac.yaml"
    assert "vlans" in (site.system.checkout / file).read_text().splitlines()[int(line) - 1]
    assert plan["held"]

    # `--yes` is no consent, and the harmless part of the commit waits too.
    site.run("commit", "--yes")
    assert " ".join(CONSENT) in site.run("follow", code=1)
    assert site.list_held() == {"dist-1", "access-3"}
    assert not site.is_cut
    assert site.list_with_server("192.0.2.201") == set()

    # A later commit lands where it can, and carries nothing along.
    site.edit("core", "ntp server 192.0.2.202")
    assert not site.read_plan()["held"]
    site.edit("access-3", "ntp server 192.0.2.202")
    assert site.read_plan()["held"]
    site.edit("dist-1", "ntp server 192.0.2.202")
    site.run("commit", "--yes")
    assert site.list_held() == {"dist-1", "access-3"}
    assert site.list_with_server("192.0.2.202") == {"core"}

    site.run(*CONSENT, code=2)
    site.run(*CONSENT)
    site.git("commit", "-S", "-a", "-m", "Accept the outage")
    assert site.list_held() == set()
    assert site.is_cut
    assert site.list_with_server("192.0.2.201") == {"access-3"}
    site.run("status")


@pytest.mark.parametrize("checks", [None, {"settleSeconds": 10}], ids=["no checks", "no mode"])
def test_an_outage_is_held_without_a_check_mode(site, checks):
    file = site.system.checkout / "clusters/network/configs/dist-1.yaml"
    config = yaml.safe_load(file.read_text())
    config["spec"] = {name: value for name, value in (config["spec"] | {"checks": checks}).items() if value is not None}
    file.write_text(yaml.safe_dump(config))
    site.run("commit", "--yes")
    site.run("follow")
    assert site.read_statuses()["dist-1"]["grant"].get("defaultCheckMode") == (checks and True)

    site.edit("dist-1", CUT)
    assert site.read_plan()["held"]
    site.run("commit", "--yes")
    assert (site.list_held(), site.is_cut) == ({"dist-1"}, False)


def test_commit_asks_for_the_consent_which_then_counts_once(site):
    site.edit("dist-1", CUT)
    site.run("commit", typed="y\ny\n")
    site.run("follow")
    assert site.is_cut
    assert "Nothing to commit" in site.run("commit", "--yes")

    site.edit("dist-1", f"int gi1/0/3; {ADD}")
    site.run("commit", "--yes")
    site.run("follow")

    # The same data again, by Git alone. The file still has the old consent.
    site.git("revert", "-S", "--no-edit", "HEAD")
    assert site.list_held() == {"dist-1"}
    assert not site.is_cut

    # The printed revert names that commit, also when another has followed it.
    site.edit("dist-1", "ntp server 192.0.2.202")
    site.run("commit", "--yes")
    site.git(*re.search("`git (revert [^`&]*)", site.run("follow", code=1))[1].split())
    site.run("commit", "--yes")
    assert site.list_held() == set()
    assert site.list_with_server("192.0.2.202") == {"dist-1"}
    site.run("status")


def test_the_flag_puts_the_consent_into_the_previewed_commit(site):
    site.edit("dist-1", CUT)
    text = site.run("commit", "--yes", "--allow-outage")
    assert ANNOTATION_ALLOW_OUTAGE in text
    assert "ConsentRequired" not in text
    site.run("follow")
    assert site.is_cut


def test_a_switch_whose_spec_a_held_commit_leaves_alone_stays_free(site):
    site.edit("dist-1", CUT)
    site.run("nac", "resolve", ".", "--write", "clusters/network/configs")
    with (site.system.checkout / "clusters/network/configs/core.yaml").open("a") as file:
        file.write("# in the main building\n")
    site.git("commit", "-S", "-a", "-m", "Prune a VLAN")

    site.edit("core", "ntp server 192.0.2.202")
    site.run("commit", "--yes")
    assert site.list_held() == {"dist-1"}
    assert site.list_with_server("192.0.2.202") == {"core"}


def test_a_switch_that_is_only_compared_keeps_what_it_had(site):
    file = site.system.checkout / "clusters/network/configs/access-2.yaml"
    file.write_text(file.read_text().replace("driftPolicy: revert", "driftPolicy: report"))
    site.edit("dist-1", CUT)
    site.edit("access-2", f"int gi1/0/1; switchport trunk allowed vlan remove {CAMERAS}")
    site.run("commit", "--yes")
    assert site.list_held() == {"dist-1"}

    site.run(*CONSENT, code=2)
    site.run("commit", "--yes")
    assert site.list_held() == set()
    assert site.is_cut


@pytest.mark.parametrize("policy", ["report", "pause"])
def test_the_commit_that_enforces_an_earlier_outage_is_held_whole_and_gets_the_consent(site, policy):
    site.set_drift_policy("dist-1", policy)
    site.edit("dist-1", CUT)
    site.run("commit", "--yes")
    site.run("follow", code=2)

    site.set_drift_policy("dist-1", "revert")
    site.edit("access-3", "ntp server 192.0.2.201")
    assert " ".join(CONSENT) in site.run("commit", "--yes")
    assert " ".join(CONSENT) in site.run("follow", code=1)
    assert (site.list_held(), site.is_cut) == ({"dist-1", "access-3"}, False)

    site.run(*CONSENT, code=2)
    site.run("commit", "--yes")
    site.run("follow")
    assert site.is_cut


def test_a_new_name_of_the_configuration_releases_nothing(site):
    site.edit("dist-1", CUT)
    site.run("commit", "--yes")
    assert site.list_held() == {"dist-1"}

    configs = site.system.api.store.all(("config.cisco.vk", "iosxeconfigs"))
    uid = next(obj["metadata"]["uid"] for _, obj in configs if obj["metadata"]["name"] == "dist-1")
    file = site.system.checkout / "clusters/network/configs/dist-1.yaml"
    config = yaml.safe_load(file.read_text())
    config["metadata"]["name"] = "renamed"
    config["metadata"]["annotations"][ANNOTATION_TAKES_OVER] = f"dist-1/{uid}"
    file.write_text(yaml.safe_dump(config))
    site.git("commit", "-S", "-a", "-m", "Rename a configuration")
    assert "renamed" in site.list_held()
    assert not site.is_cut


def test_one_command_consents_to_a_new_login_on_every_switch(site):
    for name in ("access-1", "access-3"):
        site.edit(name, "line vty 0 4; login local")
    site.run("commit", "--yes")
    site.run("follow", code=1)

    assert "access-1, access-3:" in site.run("consent", "waiting", code=2)
    site.run("commit", "--yes")
    site.run("follow")


GATEWAY = "vlan 71; int vlan71; ip address 198.18.71.1 255.255.255.0; int gi1/0/1; switchport trunk allowed vlan add 71"
TRANSIT = (
    "vlan 71; int gi1/0/1; switchport trunk allowed vlan add 71; int gi1/0/3; switchport trunk allowed vlan add 71"
)
MOVE = "vlan 71; int gi1/0/1; switchport trunk allowed vlan add 71; int gi1/0/8; switchport access vlan 71"


def move_camera(site):
    for name, text in {"core": GATEWAY, "dist-1": TRANSIT, "access-2": MOVE}.items():
        site.edit(name, text)


def is_moved(site):
    return site.system.network.read("access-2").ports["1/0/8"].access_vlan == 71


def protect_core(site):
    for name in SWITCHES:
        file = site.system.checkout / f"clusters/network/inventory/{name}.yaml"
        label = f"{SITE}: plant-{1 if name == 'core' else 2}"
        file.write_text(file.read_text().replace("  labels:\n", f"  labels:\n    {label}\n"))
    site.run("commit", "--yes")

    async def edit_policy():
        async with direct_client(site.system.api, component="admin", clock=LoopClock()) as client:
            maps = (await client.list_all("/api/v1/configmaps")).items
            (found,) = (item for item in maps if POLICY_KEY in item.get("data", {}))
            policy = json.loads(found["data"][POLICY_KEY]) | {"disruptionProtections": [protection()]}
            policy["requiredTopologyKeys"].append(SITE)
            assert get_protection(parse_policy(json.dumps(policy)), {SITE: "plant-1"})
            path = "/api/v1/namespaces/{namespace}/configmaps/{name}".format_map(found["metadata"])
            await client.patch_merge(path, {"data": {POLICY_KEY: json.dumps(policy)}})

    site.system.loop.run_until_complete(edit_policy())
    site.system.wait(60)


@pytest.mark.parametrize("is_protected", [False, True])
def test_a_port_moves_after_the_switches_that_it_relies_on(site, is_protected):
    if is_protected:
        protect_core(site)
    move_camera(site)
    plan = site.read_plan()
    assert [(wait["device"], wait["after"]) for wait in plan["waits"]] == [("access-2", ["core", "dist-1"])]
    assert (plan["held"], plan["consequences"]) == (False, [])

    site.run("commit", "--yes")
    site.run("follow")
    written = {name: status["history"][0]["at"] for name, status in site.read_statuses().items() if "history" in status}
    assert written["access-2"] > max(written["core"], written["dist-1"])
    assert is_moved(site)


def test_a_write_that_relies_on_a_paused_one_waits_and_goes_on_by_itself(site):
    site.run("pause", "core", "--reason", "incident")
    site.edit("core", GATEWAY)
    site.run("commit", "--yes")
    site.edit("dist-1", TRANSIT)
    site.edit("access-2", MOVE)
    assert [wait["obstructed"] for wait in site.read_plan()["waits"]] == [["core"]]

    site.run("commit", "--yes")
    assert "resume core" in " ".join(site.run("follow", code=1).split())
    assert site.list_held() == set()
    assert site.read_statuses()["access-2"]["grant"]["reason"] == "OtherWriteBlocked"
    assert not is_moved(site)

    site.run("resume", "core", "--yes")
    assert site.list_held() == set()
    assert is_moved(site)


def test_a_write_that_relies_on_a_switch_that_only_reports_is_held_as_the_plan_says(site):
    site.set_drift_policy("core", "report")
    site.run("commit", "--yes")
    move_camera(site)
    assert site.read_plan()["held"]
    site.run("commit", "--yes")
    assert site.list_held() == {"dist-1", "access-2"}
    assert not is_moved(site)


def test_two_ends_that_rely_on_each_other_get_a_group_command_that_works(site):
    site.edit("dist-1", f"int gi1/0/3; switchport trunk native vlan {CAMERAS}")
    site.edit("access-2", f"int gi1/0/1; switchport trunk native vlan {CAMERAS}")
    command = re.search("`gitops-ctl (nac resolve [^`]* --group access-2,dist-1)`", site.run("plan", code=2))
    site.run(*command[1].split())
    assert "--group" not in site.run("commit", "--yes")
    site.run("follow")


@pytest.mark.quick
def test_an_urgent_change_to_a_held_switch_gets_the_revert_and_not_the_consent(site):
    site.edit("dist-1", CUT)
    site.run("commit", "--yes", "-m", "Prune a VLAN")
    assert site.list_held() == {"dist-1"}
    (held,) = site.read_statuses()["dist-1"]["grant"]["outageCommits"]

    site.edit("dist-1", "ntp server 192.0.2.202")
    text = site.run("commit", "--allow-outage", typed="y\n")
    assert f"{held[:12]} Prune a VLAN" in text
    assert ANNOTATION_ALLOW_OUTAGE not in text
    assert "consent waiting" not in text
    assert site.list_held() == {"dist-1"}
    assert "consent waiting" not in site.read_statuses()["dist-1"]["grant"]["message"]

    site.git(*re.search("`git (revert [^`&]*)", text)[1].split())
    site.run("commit", "--yes")
    site.run("follow")
    assert site.list_with_server("192.0.2.202") == {"dist-1"}
    assert not site.is_cut


def type_by_hand(site, name, xml):
    site.system.network.switches[name].edit(xml)
    site.system.wait(600)


@pytest.mark.quick
def test_guarantee_10_drift_on_a_held_switch_is_repaired_except_in_what_the_held_commit_changes(site):
    network = site.system.network
    site.edit("dist-1", CUT)
    site.run("commit", "--yes")
    assert site.list_held() == {"dist-1"}
    given = network.read("dist-1").ports

    type_by_hand(site, "dist-1", f"<interface>{build_trunk_xml('1/0/2', (99,))}</interface>")
    assert network.read("dist-1").ports == given
    assert not site.is_cut

    # The held trunk stays as someone has typed it, and the other one is repaired beside it.
    trunks = build_trunk_xml("1/0/2", (99,)) + build_trunk_xml("1/0/3", (10, 20, 30, 70, 99))
    type_by_hand(site, "dist-1", f"<interface>{trunks}</interface>")
    assert network.read("dist-1").ports["1/0/2"] == given["1/0/2"]
    assert network.read("dist-1").ports["1/0/3"].allowed == {10, 20, 30, 70, 99}
    assert site.list_held() == {"dist-1"}
    assert [write["trigger"] for write in site.read_statuses()["dist-1"]["history"]] == ["Drift", "Drift", "Change"]

    site.git("revert", "-S", "--no-edit", "HEAD")
    site.run("follow")
    assert network.read("dist-1").ports == given


def test_a_held_switch_is_not_repaired_while_it_is_paused(site):
    site.edit("dist-1", CUT)
    site.run("commit", "--yes")
    assert site.list_held() == {"dist-1"}
    site.run("pause", "dist-1")
    type_by_hand(site, "dist-1", f"<interface>{build_trunk_xml('1/0/2', (99,))}</interface>")
    assert site.system.network.read("dist-1").ports["1/0/2"].allowed == {99}

    site.run("resume", "dist-1", "--yes")
    assert site.list_held() == {"dist-1"}
    assert site.system.network.read("dist-1").ports["1/0/2"].allowed == {10, 20, 99}


@pytest.mark.quick
def test_drift_whose_repair_needs_a_consent_stays_on_a_held_switch(site):
    site.edit("dist-1", "line vty 0 4; login local")
    site.run("commit", "--yes")
    site.run("follow", code=1)
    site.run("consent", "waiting", code=2)
    site.run("commit", "--yes")
    site.run("follow")
    site.edit("dist-1", CUT)
    site.run("commit", "--yes")
    assert site.list_held() == {"dist-1"}

    switch = site.system.network.switches["dist-1"]
    switch.requests.clear()
    type_by_hand(site, "dist-1", '<line><vty><first>0</first><login nc:operation="remove"/></vty></line>')
    assert {"get-config", "edit-config"}.intersection(switch.requests) == {"get-config"}


def count_samples(site):
    devices = site.system.api.store.all(("cisco.vk", "ciscodevices"))
    return {
        obj["metadata"]["name"]: obj["status"]["healthObservation"]["network"]["sampleSequence"] for _, obj in devices
    }


def list_sampled(site, *command):
    """Return the switches that get a new sample by a command."""
    before = count_samples(site)
    site.run(*command)
    site.run("follow")
    site.system.wait(5)
    return {name for name, count in count_samples(site).items() if count > before[name]}


def test_both_ends_are_sampled_after_a_write_to_their_link_and_one_switch_on_request(site):
    for name in SWITCHES:  # the routine samples then come only after this test
        site.run("reconcile", name)
    site.system.wait(5)
    assert list_sampled(site, "reconcile", "access-1") == {"access-1"}
    site.edit("dist-2", "ntp server 192.0.2.202")
    assert list_sampled(site, "commit", "--yes") == set()
    site.edit("dist-2", f"int gi1/0/2; {ADD}")
    assert list_sampled(site, "commit", "--yes") == {"dist-2", "access-1"}


def test_a_link_that_a_rollback_has_brought_back_is_guarded_again(site):
    site.system.wait(1200)  # the samples that follow the first writes are over
    site.edit("access-2", "int gi1/0/1; shutdown")
    site.run("commit", "--yes", "--allow-outage")
    site.system.wait(30)
    assert site.system.network.read("access-2").ports["1/0/1"].is_shut
    site.run("reconcile", "dist-1", "--no-wait")  # a sample while the link is down
    site.run("follow", code=1)
    site.git("revert", "--no-commit", "HEAD")
    site.run("commit", "--yes")
    site.run("follow")

    site.edit("dist-1", CUT)
    site.run("commit", "--yes")
    assert site.list_held() == {"dist-1"}
    assert not site.is_cut


def test_the_revert_of_a_failed_write_leaves_out_an_earlier_consent(site):
    site.edit("access-2", "int gi1/0/8; switchport access vlan 71")
    site.run("commit", "--yes")
    assert site.list_held() == {"access-2"}
    site.run(*CONSENT, code=2)
    site.run("commit", "--yes")
    site.run("follow")

    site.edit("access-2", "int gi1/0/1; shutdown")
    site.run("commit", "--yes", "--allow-outage")
    site.run("follow", code=1)
    status = site.read_statuses()["access-2"]
    assert (status["outcome"]["result"], status["grant"].get("earlierCommits")) == ("RolledBack", None)
