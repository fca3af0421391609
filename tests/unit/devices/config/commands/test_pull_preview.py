"""The reviewer of a pull request sees the risks, waves and consents that `commit` shows its author."""

import asyncio
import json
import re
import shlex
from types import SimpleNamespace
from unittest import mock
from unittest.mock import AsyncMock

import pytest
import yaml

from gitops_ctl.api.names import (
    ANNOTATION_ALLOW_MANAGEMENT_CHANGE,
    ANNOTATION_OWNER_ID,
    ANNOTATION_PAUSES,
    SYSTEM_NAMESPACE,
)
from gitops_ctl.app.checks import live_state, pull_request
from gitops_ctl.app.checks.access import DeniedReads
from gitops_ctl.app.checks.live_checker import LiveStateChecker
from gitops_ctl.app.checks.live_state import JobPlaces, LiveStateReader
from gitops_ctl.cli.main import run
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.explain.device_diff import LEFT_NOTE, REMOVED_NOTE
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.checks.messages import build_check_status, format_comment
from gitops_ctl.git.source.checks.model import decode_request, encode_request
from gitops_ctl.kube.resources import CONFIG_MAP
from tests.support.api.network_controllers import a_controller_config
from tests.support.cluster.listed_cluster import listed_cluster
from tests.support.devices.config.nac_checkout import DEVICES, GROUP, PROJECT, build_config
from tests.support.git.source.checks import CheckHarness, build_forge_settings
from tests.support.git.source.patches import sign_patch
from tests.support.trust.scenario import DEFAULT_RULES, config_map
from tests.unit.cli.rollout.test_plan import policy

DIGEST = "sha256:" + "a" * 64
DRIFT = {"operation": "update", "path": "/vlan/vlan-list[id=10]/name", "desired": "users", "observed": "guests"}


def a_config(name, *, vlan="users", port="oob", consent="", policy="revert"):
    inline = {
        "vlan": {"vlans": [{"id": 10, "name": vlan}]},
        "interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "0/0", "description": port}]},
    }
    inline["interfaces"]["ethernets"][0]["ipv4"] = {"address": "192.0.2.1", "address_mask": "255.255.255.0"}
    config = build_config(inline, name=name, device=name, driftPolicy=policy)
    config["metadata"]["annotations"] = {ANNOTATION_ALLOW_MANAGEMENT_CHANGE: consent} if consent else {}
    return config


def set_owner(obj, owner="demo/network"):
    identity = f"{obj['apiVersion'].partition('/')[0]}/{obj['kind']}:net/{obj['metadata']['name']}"
    obj["metadata"] |= {"uid": "u", "generation": 1, "annotations": {ANNOTATION_OWNER_ID: f"c/{owner}/site:{identity}"}}
    return obj


def as_files(*configs):
    return {f"clusters/sw-{config['metadata']['name']}.yaml": yaml.safe_dump(config) for config in configs}


class Campus:
    """The switches a and b, which cannot roll back, in Git and in the cluster."""

    def __init__(self, directory):
        pull_request.register_device_checks()
        self.bench = CheckHarness.make(directory, **build_forge_settings())
        self.bench.accept(as_files(*map(a_config, "ab")))
        self.configs = [set_owner(a_config(name)) for name in "ab"]
        for config in self.configs:
            config["status"] = {"transactionMode": "WritableRunning", "plan": {"generation": 1, "digest": DIGEST}}
        spec = {"address": "192.0.2.1", "allowUnconfirmedWrites": True}
        device = {"apiVersion": "cisco.vk/v1alpha1", "kind": "CiscoDevice", "spec": spec}
        self.devices = [set_owner({**device, "metadata": {"name": name, "namespace": "net"}}) for name in "ab"]
        spec = {"sourceRef": {"name": "network"}, "devicesAtOnce": 2}
        self.sync = {"metadata": {"name": "site", "namespace": "demo"}, "spec": spec}
        self.other_syncs = []
        self.given = ""
        self.clock = SystemClock()

    async def collect(self, path, *, keep, field_selector=None, **_options):
        objects = {"iosxeconfigs": self.configs, "ciscodevices": self.devices}.get(path.rpartition("/")[2], [])
        selected = (obj for obj in objects if field_selector in (None, f"metadata.name={obj['metadata']['name']}"))
        return SimpleNamespace(items=list(map(keep, selected)))

    async def find(self, path):
        syncs = (self.sync, *self.other_syncs)
        return next((sync for sync in syncs if path.endswith(f"/demo/syncs/{sync['metadata']['name']}")), None)

    async def fetch_system_namespace(self):
        return SYSTEM_NAMESPACE

    async def check(self, request):
        self.given = request.live_state
        return check_pull(decode_request(encode_request(request)))

    async def comment_on(self, *configs, **members):
        head = self.bench.head(as_files(*configs), signer=self.bench.team["ann"])
        report = await LiveStateChecker(self, self).check(self.bench.order(head, **members))
        assert report.findings == ()
        return format_comment(report, head=head, base_branch="main")


@pytest.fixture
def campus(tmp_path):
    (tmp_path / "forge").mkdir()
    return Campus(tmp_path / "forge")


async def test_a_needed_consent_is_named_and_can_join_the_pull_request(campus, tmp_path, monkeypatch):
    changed = a_config("a", port="uplink")
    comment = await campus.comment_on(changed)
    assert "ConsentRequired" in comment

    arguments = shlex.split(re.search("^gitops-ctl (consent .*)$", comment, re.MULTILINE)[1])
    file = tmp_path / "clusters/sw-a.yaml"
    file.parent.mkdir()
    file.write_text(yaml.safe_dump(changed))
    monkeypatch.chdir(tmp_path)
    reads = {"/apis/config.cisco.vk/v1alpha1/namespaces/net/iosxeconfigs/a": campus.configs[0]}
    with listed_cluster(tmp_path, {}, reads=reads) as kubeconfig:
        assert await asyncio.to_thread(run, [*arguments, "--kubeconfig", str(kubeconfig)]) == 2

    comment = await campus.comment_on(yaml.safe_load(file.read_text()))
    assert "ConsentRequired" not in comment
    assert "the consent management-change" in comment
    assert "ConsentRequired" in await campus.comment_on(a_config("a", port="other", consent=arguments[2]))


@pytest.mark.ci
async def test_the_patch_in_the_comment_gives_the_consent_to_a_management_change(campus):
    comment = await campus.comment_on(a_config("a", port="uplink"))
    signed = sign_patch(campus.bench.scenario.repo, comment, branch="topic", signer=campus.bench.team["ann"])

    report = await LiveStateChecker(campus, campus).check(campus.bench.order(signed))
    assert report.consents.count == 0
    assert "ConsentRequired" not in format_comment(report, head=signed, base_branch="main")


@pytest.mark.ci
async def test_the_comment_shows_whether_a_value_deleted_before_enforcing_is_removed_or_left(campus):
    campus.bench.accept(as_files(a_config("a", policy="report")))
    campus.configs[0]["spec"]["driftPolicy"] = "report"
    enforced = a_config("a")
    deleted = {"vlan": enforced["spec"]["source"]["inline"].pop("vlan")}

    comment = await campus.comment_on(enforced)
    assert (LEFT_NOTE in comment, re.findall(r"^(.) vlan\.", comment, re.MULTILINE)) == (True, ["="])

    enforced["spec"]["removals"] = [{"inline": deleted}]
    comment = await campus.comment_on(enforced)
    assert (REMOVED_NOTE in comment, re.findall(r"^(.) vlan\.", comment, re.MULTILINE)) == (True, ["-"])


async def test_a_later_consent_shows_the_write_that_waits_for_it(campus):
    status = campus.configs[0]["status"]
    status["drift"] = {"total": 1, "entries": [DRIFT]}
    status["plan"]["consentsNeeded"] = ["ManagementChange"]

    comment = await campus.comment_on(a_config("a", consent=DIGEST))

    assert "guests -> users" in comment
    assert "ConsentRequired" not in comment


@pytest.mark.ci
async def test_the_waves_and_a_pause_are_shown_as_text(campus):
    changed = [a_config(name, vlan="staff") for name in "ab"]
    assert "\n1. a\n2. b\n" in await campus.comment_on(*changed)

    pauses = [{"by": "operator", "names": ["b"], "reason": "\n```\n@everyone"}]
    campus.sync["metadata"]["annotations"] = {ANNOTATION_PAUSES: json.dumps(pauses)}
    comment = await campus.comment_on(*changed)

    assert "b (WritesPaused" in comment
    assert ["@everyone" in part for part in comment.split("\n````")] == [False, True, False]


NEVER_OPEN = [{"kind": "deny", "schedule": "* * * * *", "duration": "1h"}]
BUSY = {"conditions": [{"type": "Ready", "status": "Unknown", "reason": "Progressing"}]}
HELD = {"conditions": [{"type": "Ready", "status": "False", "reason": "ObjectsHeld", "message": "of another source"}]}


@pytest.mark.ci
@pytest.mark.parametrize(
    ("first", "changed", "waits"),
    [
        pytest.param({"spec": {}}, "ab", False, id="ready"),
        pytest.param({"spec": {"windows": NEVER_OPEN}}, "ab", True, id="closed window"),
        pytest.param({"spec": {"windows": NEVER_OPEN}}, "b", False, id="closed window and nothing to apply"),
        pytest.param({"spec": {"wait": True}, "paused": True}, "ab", True, id="waits for a paused switch"),
        pytest.param({"spec": {}, "paused": True}, "ab", False, id="only applies a paused switch"),
        pytest.param({"spec": {"windows": NEVER_OPEN}}, "bc", True, id="closed window and another kind"),
        pytest.param({"spec": {}, "status": HELD}, "bc", None, id="may be repaired"),
        pytest.param({"spec": {}, "status": BUSY}, "b", None, id="progressing"),
        pytest.param({"spec": {"suspend": True}}, "b", True, id="suspended"),
        pytest.param({"spec": {"dependsOn": ["missing"]}}, "b", True, id="depends on a missing one"),
        pytest.param({"spec": {"dependsOn": ["site"]}}, "b", True, id="cycle"),
        pytest.param({"spec": {"sourceRef": {"name": "other"}}, "status": HELD}, "b", True, id="not ready"),
    ],
)
async def test_a_switch_is_not_counted_as_written_while_its_sync_waits_for_another(campus, first, changed, waits):
    pauses = {ANNOTATION_PAUSES: json.dumps([{"by": "operator", "names": ["a"]}])} if first.get("paused") else {}
    metadata = {"name": "first", "namespace": "demo", "annotations": pauses}
    spec = {"sourceRef": {"name": "network"}, "path": "first", **first["spec"]}
    campus.other_syncs = [{"metadata": metadata, "spec": spec, "status": first.get("status", {})}]
    campus.sync["spec"]["dependsOn"] = ["first"]
    for obj in (campus.configs[0], campus.devices[0]):
        annotations = obj["metadata"]["annotations"]
        annotations[ANNOTATION_OWNER_ID] = annotations[ANNOTATION_OWNER_ID].replace("/site:", "/first:")

    files = as_files(*(a_config(name, vlan="staff") for name in changed if name in "ab"))
    if changed != "b":  # the Sync `first` has a changed document
        files["first/c.yaml"] = config_map("c")
    head = campus.bench.head(files, signer=campus.bench.team["ann"])
    report = await LiveStateChecker(campus, campus).check(campus.bench.order(head))
    comment = format_comment(report, head=head, base_branch="main")

    assert ("b (DependencyNotReady" in comment, "dependsOn" in comment) == (waits is True, waits is not False)
    assert waits is not True or "written only to b" not in comment
    assert "of another source" not in campus.given


@pytest.mark.parametrize("owner", ["demo/network", "other/network", "demo/other"])
async def test_what_enforcing_writes_comes_only_from_the_objects_of_this_source(campus, owner):
    campus.bench.accept(as_files(a_config("a", policy="report")))
    set_owner(campus.configs[0], owner)["status"] |= {"drift": {"total": 1, "entries": [DRIFT]}, "attempt": {}}
    set_owner(campus.devices[0], owner)["metadata"]["labels"] = {"site": "vault"}

    comment = await campus.comment_on(a_config("a"), a_config("b", vlan="staff"))

    is_own = owner == "demo/network"
    assert ["guests -> users" in comment, "guests" in campus.given, "vault" in campus.given] == [is_own] * 3
    assert "attempt" not in campus.given


@pytest.mark.ci
async def test_a_head_that_is_checked_again_takes_one_run_with_the_current_state(campus):
    runs = mock.AsyncMock(wraps=campus.check)
    checker = LiveStateChecker(SimpleNamespace(check=runs), campus)
    head = campus.bench.head(as_files(a_config("a", vlan="staff")), signer=campus.bench.team["ann"])
    await checker.check(campus.bench.order(head))
    campus.devices[0]["metadata"]["labels"] = {"site": "vault"}

    await checker.check(campus.bench.order(head))

    assert (runs.await_count, "vault" in campus.given) == (3, True)


@pytest.mark.ci
@pytest.mark.parametrize("vlan", ["staff", ["invalid"]])
async def test_a_new_head_is_checked_once_after_a_run_that_only_asks(campus, vlan):
    reports = []

    async def check(request):
        reports.append(await campus.check(request))
        return reports[-1]

    head = campus.bench.head(as_files(a_config("a", vlan=vlan)), signer=campus.bench.team["ann"])
    report = await LiveStateChecker(SimpleNamespace(check=check), campus).check(campus.bench.order(head))

    assert [item.only_asks for item in reports] == [True, False]
    assert (reports[0].wanted, bool(report.errors)) == ((("net", "a", "a"),), vlan != "staff")
    assert report == check_pull(campus.bench.order(head, live_state=campus.given if vlan == "staff" else ""))


async def test_a_fork_gets_no_live_state(campus):
    await campus.comment_on(a_config("a", vlan="staff"), is_fork=True)
    assert campus.given == ""


@pytest.mark.ci
async def test_state_above_the_limit_keeps_the_check_pending(campus, monkeypatch):
    monkeypatch.setattr(live_state, "MAX_STATE_BYTES", 10)
    head = campus.bench.head(as_files(a_config("a", vlan="staff")), signer=campus.bench.team["ann"])
    report = await LiveStateChecker(campus, campus).check(campus.bench.order(head))
    assert (build_check_status(report)[0], bool(report.failed_read)) == ("pending", True)


@pytest.mark.ci
@pytest.mark.parametrize("is_valid", [True, False])
async def test_the_waves_need_the_fleet_policy_that_the_manager_reads(campus, is_valid):
    name = NamespacedName("ops", "limits")
    find_sync = campus.find
    renamed = policy() if is_valid else {**policy(), "data": {"policy.json": "{"}}

    async def find(path):
        if "/configmaps/" not in path:
            return await find_sync(path)
        assert path == CONFIG_MAP.path(*name)
        return renamed

    campus.find = find
    head = campus.bench.head(as_files(*(a_config(n, vlan="staff") for n in "ab")), signer=campus.bench.team["ann"])
    report = await LiveStateChecker(campus, campus, JobPlaces(name)).check(campus.bench.order(head))
    assert build_check_status(report)[0] == ("success" if is_valid else "pending")


def read_project(resolved):
    resolved.resolve()
    return PROJECT | resolved.read_files("site") | resolved.read_files("nac/data")


def test_a_value_that_does_not_reach_a_device_is_a_warning(campus, resolved):
    resolved.edit(DEVICES, "name: sw2", "name: sw2\n      configuration: {system: {hostname: own}}")
    shared = "nac/data/shared.yaml"
    resolved.write({shared: "iosxe:\n  global:\n    configuration:\n      system:\n        hostname: one\n"})
    bench = campus.bench
    bench.accept(read_project(resolved))
    resolved.edit(shared, "one", "two")

    (finding,) = check_pull(bench.order(bench.head(read_project(resolved), signer=bench.team["ann"]))).findings

    assert (finding.severity, finding.place.partition(":")[0]) == ("warning", shared)
    assert "sw2" in finding.message


@pytest.mark.ci
def test_a_new_member_of_a_group_is_stale_once_the_base_changes_the_group(campus, resolved):
    bench = campus.bench
    resolved.edit(DEVICES, "name: sw2", "name: sw2\n      managed: false")
    bench.accept(read_project(resolved))
    resolved.edit(DEVICES, "managed: false", "managed: true")
    head = bench.head(read_project(resolved), signer=bench.team["ann"])
    assert check_pull(bench.order(head)).errors == 0

    resolved.edit(DEVICES, "managed: true", "managed: false")
    resolved.edit(GROUP, "users", "staff")
    bench.accept(read_project(resolved))
    report = check_pull(bench.order(head))

    assert [(item.code[:6], item.place) for item in report.findings] == [("GC1044", "site/sw2.yaml")]
    assert build_check_status(report)[0] == "failure"


@pytest.mark.parametrize("is_on_base", [True, False])
def test_data_of_someone_who_may_not_change_a_device_needs_an_endorsement(tmp_path_factory, resolved, is_on_base):
    pull_request.register_device_checks()
    rules = [
        {"paths": ["site/**"], "verbs": ["edit"], "roles": ["admin"]},
        {"paths": ["nac/**"], "verbs": ["edit"], "roles": ["author"]},
        *DEFAULT_RULES,
    ]
    bench = CheckHarness.make(tmp_path_factory.mktemp("forge"), rules=rules, **build_forge_settings())
    resolved.edit("site/sw2.yaml", "driftPolicy: report", "driftPolicy: revert")
    bench.accept(read_project(resolved), by="adm")

    resolved.edit(GROUP, "users", "staff")
    data = resolved.read_files("nac/data")
    edit = bench.accept(data) if is_on_base else bench.head(data, signer=bench.team["ann"])
    head = bench.head(read_project(resolved), signer=bench.team["adm"], at=edit)
    assert [(item.code[:6], item.place) for item in check_pull(bench.order(head)).findings] == [("GC1047", GROUP)]

    bench.scenario.repo.switch("topic")
    head = bench.scenario.repo.commit(signer=bench.team["adm"], message=f"Reviewed\n\nEndorse-Input: {GROUP}")
    assert check_pull(bench.order(head)).findings == ()


@pytest.mark.parametrize(("owner", "count"), [("demo/network", 1), ("other/network", 0)])
async def test_the_check_gets_the_config_of_a_network_controller_only_from_its_own_source(owner, count):
    config = set_owner(a_controller_config(namespace="net"), owner)

    async def collect(path, *, keep, **_options):
        return SimpleNamespace(items=[keep(config)] if path.endswith("/net/networkcontrollerconfigs") else [])

    client = SimpleNamespace(collect=collect, find=AsyncMock(return_value=None))
    reader = LiveStateReader(client, NamespacedName("demo", "network"), DeniedReads(client))
    state = await reader.read([], [("NetworkControllerConfig", "net", "campus")], JobPlaces())
    assert (len(state.objects), state.configs, state.devices) == (count, [], [])
