"""What `plan` and the pull request say of the network, and which warnings a preview shows."""

import json
import re
from types import SimpleNamespace

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE, ANNOTATION_OWNER_ID
from gitops_ctl.app.checks import pull_request
from gitops_ctl.app.checks.live_checker import LiveStateChecker
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.devices.config.outages.consent import format_consent
from gitops_ctl.devices.drivers.iosxe.config.validation.references import check_references
from gitops_ctl.devices.model.names import POLICY_KEY
from gitops_ctl.documents import revision_cache
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.checks.messages import build_check_status, format_comment
from gitops_ctl.git.source.checks.model import decode_report, decode_request, encode_report, encode_request
from tests.support.devices.config.nac_checkout import DEVICES, GROUP, build_config
from tests.support.devices.consequences.campus import TE, build_star
from tests.support.git.source.checks import CheckHarness, build_forge_settings
from tests.support.git.source.patches import sign_patch

pytestmark = pytest.mark.ci

CUT = "dist-1: int te1/0/2; switchport trunk allowed vlan remove 10"


def as_data(campus):
    files = {}
    for name, configuration in campus.configurations.items():
        files[f"nac/data/{name}.yaml"] = yaml.safe_dump(
            {"iosxe": {"devices": [{"name": name, "configuration": configuration}]}}
        )
    return files


def a_device(name):
    spec = {"driver": "XE", "address": f"{name}.example.net", "physicalIdentity": f"SERIAL-{name}"}
    return {
        "apiVersion": "cisco.vk/v1alpha1",
        "kind": "CiscoDevice",
        "metadata": {"name": name, "namespace": "net"},
        "spec": spec,
    }


def read_plan(checkout, code=2):
    done = checkout.run("plan", "-o", "json")
    assert done.code == code, done.err
    return json.loads(done.out)


@pytest.fixture
def declared(checkout):
    """The star in a checkout without a cluster. Its fleet policy declares the cables."""
    campus = build_star()
    links = [
        {"local": f"SERIAL-{near}", "interface": port, "peer": f"SERIAL-{far}", "remoteInterface": far_port}
        for near, port, far, far_port in campus.cables
    ]
    data = {POLICY_KEY: "{}", "graph.json": json.dumps({"version": "v1", "declaredLinks": links})}
    policy = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "fleet", "namespace": "system"},
        "data": data,
    }
    checkout.write(
        {**as_data(campus), "site/inventory.yaml": yaml.safe_dump_all([policy, *map(a_device, campus.configurations)])}
    )
    checkout.resolve()
    checkout.commit()
    return checkout


def test_a_plan_without_a_cluster_uses_the_declared_cables(declared):
    declared.write(as_data(build_star().edit(CUT)))
    plan = read_plan(declared)
    (found,) = plan["consequences"]
    assert (found["level"], found["effect"], found["device"], found["vlan"]) == (
        "outage",
        "GatewayLost",
        "access-2",
        10,
    )
    assert found["cause"]["place"].startswith("nac/data/dist-1.yaml:")
    assert (found["consent"], plan["held"]) == (None, False)
    assert [device["name"] for device in plan["devices"]] == ["dist-1"]
    assert declared.run("plan", "-o", "table").out.startswith("outage: access-2:")


def test_the_next_plan_parses_no_file_of_another_switch(declared, monkeypatch):
    declared.write(as_data(build_star().edit(CUT)))
    first = read_plan(declared)

    parsed = []
    load = revision_cache.load
    monkeypatch.setattr(
        revision_cache, "load", lambda data, **options: parsed.append(options["file"]) or load(data, **options)
    )
    assert read_plan(declared) == first
    assert set(parsed) <= {"site/dist-1.yaml"}


def test_a_plan_says_what_an_edit_of_an_applied_list_does(declared):
    declared.write(as_data(build_star().edit("access-1: ip access-list standard MANAGEMENT; 20 permit 10.9.9.9")))
    (edit,) = read_plan(declared)["accessLists"]
    assert (edit["name"], edit["uses"][0]["device"]) == ("MANAGEMENT", "access-1")
    assert "10.9.9.9" in declared.run("plan").out.partition("access-1:")[0]


def test_a_plan_doubts_a_removal_that_the_model_does_not_follow(declared):
    server = "access-1: interface tunnel1; tunnel destination 192.0.2.{}"
    declared.write(as_data(build_star().edit(server.format(21))))
    assert read_plan(declared)["consequences"] == []
    declared.resolve()
    declared.commit()

    declared.write(as_data(build_star().edit(server.format(22))))
    (found,) = read_plan(declared)["consequences"]
    assert (found["level"], found["effect"], found["device"]) == ("unknown", "RemovalUnproven", "access-1")
    assert found["cause"]["place"].startswith("nac/data/access-1.yaml:")


def test_a_plan_of_nothing_is_json_too(resolved):
    assert read_plan(resolved, code=0)["consequences"] == []


def test_routers_are_said_once_not_to_be_modelled(checkout):
    def write(**port):
        configuration = {
            "interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "0/0/0/0", "shutdown": False, **port}]}
        }
        devices = [{"name": name, "configuration": configuration} for name in ("r1", "r2")]
        checkout.write({"nac/data/routers.yaml": yaml.safe_dump({"iosxr": {"devices": devices}})})

    write(description="core")
    checkout.resolve()
    checkout.commit()
    write(description="to the core")
    assert read_plan(checkout)["consequences"] == []

    write(description="core", shutdown=True)
    found = read_plan(checkout)["consequences"]
    assert [(item["level"], item["effect"], item["device"]) for item in found] == [
        ("unknown", "NotModelled", name) for name in ("r1", "r2")
    ]
    assert checkout.run("plan").out.count("unknown: ") == 1


def test_a_preview_shows_the_new_warnings_and_counts_the_old(checkout):
    port = "      configuration: {interfaces: {loopbacks: [{id: 0, vrf_forwarding: OLD}]}}\n"
    checkout.edit(DEVICES, "    - name: sw2\n", f"    - name: sw2\n{port}")
    checkout.resolve()
    checkout.commit()

    checkout.edit(GROUP, "name: users", "name: staff")
    done = checkout.run("plan")
    assert "OLD" not in done.err
    assert "note: 1 warning " in done.err

    checkout.edit(DEVICES, "[{id: 0,", "[{id: 1, vrf_forwarding: NEW}, {id: 0,")
    done = checkout.run("plan")
    assert ("NEW" in done.err, "OLD" in done.err) == (True, False)
    assert len(checkout.check()) >= 2


@pytest.mark.parametrize(
    ("mode", "defined", "warnings"),
    [("server", [], 0), ("client", [50], 0), ("server", [10, 20, 30], 1), ("transparent", [50], 4)],
)
def test_vlans_that_may_come_from_vtp_get_no_warning(mode, defined, warnings):
    configuration = {
        "vtp": {"mode": mode},
        "vlan": {"vlans": [{"id": vlan} for vlan in defined]},
        "interfaces": {"vlans": [{"id": vlan} for vlan in (10, 20, 30, 40)]},
    }
    assert len(list(check_references(configuration, secret_pointers=()))) == warnings


def test_a_new_switch_gets_the_setting_that_holds_nothing(resolved):
    resolved.resolve("--checks", "undo", "--outages", "report")
    resolved.edit(DEVICES, "    - name: sw2\n", "    - name: sw2\n    - name: sw3\n")
    resolved.resolve()
    checks = [yaml.safe_load(text)["spec"]["checks"] for text in resolved.read_files("site").values()]
    assert checks == [{"mode": "undo", "outages": "report"}] * 3


def build_configs(campus):
    return {
        name: build_config(data, name=name, device=name, driftPolicy="revert", checks={"mode": "undo"})
        for name, data in campus.configurations.items()
    }


class Forge:
    """The star in a repository with pull requests, and its CiscoDevices in the cluster."""

    def __init__(self, directory, campus):
        pull_request.register_device_checks()
        self.harness = CheckHarness.make(directory, **build_forge_settings())
        self.harness.accept(self._as_files(build_configs(campus)))
        self.clock = SystemClock()
        self.configs = []
        both = [*campus.cables, *((c, d, a, b) for a, b, c, d in campus.cables)]
        self.devices = [self._build_live(name, both) for name in campus.configurations]

    def hold(self, campus):
        """Accept another commit, which no switch gets."""
        cells = {"Phase": "InSync", "Grant": "Completed", "Commit": self.harness.base}
        for name, config in build_configs(campus).items():
            owner = {ANNOTATION_OWNER_ID: f"c/demo/network/site:config.cisco.vk/IOSXEConfig:net/{name}"}
            metadata = {"name": name, "namespace": "net", "annotations": owner}
            live = {"metadata": metadata, "status": {"lastAppliedCommit": self.harness.base}}
            self.configs.append({**config, **live, "cells": {**cells, "Device": name}})
        self.harness.accept(self._as_files(build_configs(campus)))

    def _as_files(self, configs):
        return {f"clusters/{name}.yaml": yaml.safe_dump(config) for name, config in configs.items()}

    def _build_live(self, name, ends):
        device = a_device(name)
        device["metadata"]["annotations"] = {
            ANNOTATION_OWNER_ID: f"c/demo/network/site:cisco.vk/CiscoDevice:net/{name}"
        }
        seen = [
            {"source": "cdp", "id": far, "interface": port, "remoteInterface": far_port}
            for own, port, far, far_port in ends
            if own == name
        ]
        return {**device, "status": {"healthObservation": {"network": {"complete": True, "neighbors": seen}}}}

    async def collect(self, path, *, keep, **_options):
        objects = {"ciscodevices": self.devices, "iosxeconfigs": self.configs}
        return SimpleNamespace(items=list(map(keep, objects.get(path.rpartition("/")[2], []))))

    async def fetch_system_namespace(self):
        return "system"

    async def find(self, _path):
        return None

    async def check(self, request):
        return decode_report(encode_report(check_pull(decode_request(encode_request(request)))))

    async def open(self, configs):
        head = self.harness.head(self._as_files(configs), signer=self.harness.team["ann"])
        report = await LiveStateChecker(self, self).check(self.harness.order(head))
        return report, format_comment(report, head=head, base_branch="main")


async def test_a_pull_request_leads_with_the_outage_and_shows_its_consent(tmp_path):
    forge = Forge(tmp_path, build_star())
    configs = build_configs(build_star().edit(CUT))
    report, comment = await forge.open(configs)
    assert report.network.is_held
    assert re.findall("^### (.*)", comment, re.MULTILINE)[1] == "Consequences for the network"
    assert re.search(r"outage: access-2: 3 ports.*\n.*dist-1 Te1/0/2 .*clusters/dist-1.yaml:\d+", comment)
    assert '-.-|"Te1/0/2 - Te1/1/1"|' in comment
    assert build_check_status(report)[0] == "pending"
    assert "outage" in build_check_status(report)[1]

    consent = format_consent(build_star().judge(CUT), configs["dist-1"], parent="a" * 40)
    configs["dist-1"]["metadata"]["annotations"] = {ANNOTATION_ALLOW_OUTAGE: consent}
    report, comment = await forge.open(configs)
    assert not report.network.is_held
    assert "access-2:vlan-10" in report.network.consent[0]
    assert not report.network.adds_hold


@pytest.mark.parametrize("has_moved_on", [False, True])
async def test_the_patch_in_the_comment_ends_the_hold(tmp_path, has_moved_on):
    forge = Forge(tmp_path, build_star())
    harness = forge.harness
    harness.head(forge._as_files(build_configs(build_star().edit(CUT))), signer=harness.team["ann"])
    repo = harness.scenario.repo
    if has_moved_on:  # the consent is for the spec of the merge, and the patch for the file of the branch
        harness.accept(forge._as_files(build_configs(build_star().edit("dist-1: ntp server 192.0.2.123"))))
    report = await LiveStateChecker(forge, forge).check(harness.order(repo.head("topic")))
    comment = format_comment(report, head="a", base_branch="main")
    assert (report.conflicts, report.network.adds_hold) == ((), True)
    assert re.search(rf'`clusters/dist-1.yaml`:\s+```yaml\n{ANNOTATION_ALLOW_OUTAGE}: "access-2:vlan-10; ', comment)

    signed = sign_patch(repo, comment, branch="topic", signer=harness.team["ann"])

    report = await LiveStateChecker(forge, forge).check(harness.order(signed))
    assert (report.errors, report.network.is_held, report.consents.count) == (0, False, 0)


@pytest.mark.quick
async def test_a_hold_that_the_base_has_makes_no_pull_request_pending(tmp_path):
    forge = Forge(tmp_path, build_star())
    forge.hold(build_star().edit(CUT))
    report, comment = await forge.open(build_configs(build_star().edit(f"{CUT}; ntp server 192.0.2.123")))
    assert (report.network.is_held, build_check_status(report)[0]) == (True, "success")
    assert "git revert" in comment
    assert "consent waiting" not in comment
    assert report.consents.count == 0

    report, _ = await forge.open(build_configs(build_star().edit(f"{CUT}; int te1/0/3; shutdown")))
    assert build_check_status(report)[0] == "pending"


async def test_names_stay_text_in_the_picture(tmp_path):
    campus = build_star().edit("dist-1: int te1/0/9; switchport mode trunk; no int vlan10")
    campus = campus.cable("dist-1", f"{TE}1/0/9", "firewall", 'p1"]; click n0 <img src=x> ``` @all')
    _, comment = await Forge(tmp_path, campus).open(build_configs(campus.edit("dist-1: int te1/0/9; shutdown")))
    picture = comment.partition("```mermaid\n")[2].partition("\n```")[0]
    assert "firewall" in picture
    for label in re.findall(r'"([^"]*)"', picture):
        assert re.fullmatch(r"(?:[A-Za-z0-9 ./-]|#\d+;)*", label)
    assert all(line.count('"') in (0, 2) for line in picture.splitlines())


@pytest.mark.parametrize("answer", ["consent", "revert", "nothing"])
async def test_a_preview_names_the_other_switches_that_it_releases(tmp_path, answer):
    server = "access-3: ntp server 192.0.2.123"
    held = build_star().edit(CUT).edit(server)
    forge = Forge(tmp_path, build_star())
    forge.hold(held)

    configs = build_configs(held.edit("dist-1: ntp server 192.0.2.123") if answer == "nothing" else held)
    if answer == "revert":
        configs = build_configs(build_star().edit(server))
    elif answer == "consent":
        consent = format_consent(build_star().judge(CUT), configs["dist-1"], parent="a" * 40)
        configs["dist-1"]["metadata"]["annotations"] = {ANNOTATION_ALLOW_OUTAGE: consent}

    _, comment = await forge.open(configs)
    assert ("access-3" in comment) == (answer != "nothing")


@pytest.mark.parametrize("is_edited_too", [True, False])
def test_a_variable_that_a_device_sets_in_the_same_edit_gets_no_warning(resolved, is_edited_too):
    resolved.edit(DEVICES, "    - name: sw2\n", "    - name: sw2\n      variables: {desks: guests}\n")
    if not is_edited_too:
        resolved.commit()
    resolved.edit(GROUP, "name: users", 'name: "${desks}"')
    resolved.edit(GROUP, "{ids: [20]}", "{ids: [20], desks: users}")
    resolved.edit(GROUP, "      templates: [vlans]\n", "")

    done = resolved.run("plan")
    assert (done.code, "guests" in done.out) == (2, True)
    assert ("GC1040" in done.err) != is_edited_too
