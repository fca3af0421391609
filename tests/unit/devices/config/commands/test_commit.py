"""`gitops-ctl commit`, with real Git and a real signing key."""

import json
import re
import subprocess
from contextlib import nullcontext
from dataclasses import dataclass
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from gitops_ctl.api.names import ANNOTATION_OWNER_ID, SYSTEM_NAMESPACE
from gitops_ctl.cli.commit import flow, publishing
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.explain.device_diff import compare_specs
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.explain.forecast import PlannedWrite, forecast_obstacles
from gitops_ctl.documents import loader
from gitops_ctl.kube.resources import DEVICE, IOSXE_CONFIG, SECRET, SYNC
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.changes import cluster_view
from gitops_ctl.workflows.changes.cluster_view import ClusterView
from gitops_ctl.workflows.changes.new_values import list_new_values
from gitops_ctl.workflows.projects.stale import find_stale_in_commit
from tests.support.devices.config.nac_checkout import DEVICES, GROUP, NacCheckout, build_config
from tests.support.trust.scenario import DEFAULT_RULES, POLICY_PATH, usual_team
from tests.support.trust.sites import a_source

pytestmark = pytest.mark.ci

RULES = [
    *DEFAULT_RULES,
    {"paths": ["nac/**", "site/**", "devices/**"], "verbs": ["edit", "delete"], "roles": ["author"]},
    {"paths": ["site/**"], "verbs": ["enforce"], "roles": ["enforcer"]},
    {"paths": ["devices/**"], "verbs": ["unconfirmed"], "roles": ["enforcer"]},
]
ROLES = {"author": ["ann", "bob"], "enforcer": ["ann"], "approver": ["bob"], "admin": ["adm"]}


@dataclass
class Repository:
    checkout: NacCheckout

    def git(self, *arguments):
        return subprocess.run(["git", *arguments], check=True, capture_output=True, text=True).stdout.strip()

    def sign_as(self, name):
        self.git("config", "user.signingKey", str(usual_team()[name].path))

    def read_state(self):
        return [self.git(*query) for query in (("rev-parse", "HEAD"), ("ls-files", "-s"), ("status", "-s"), ("diff",))]

    def commit(self, *options):
        done = self.checkout.run("commit", "--yes", *options)
        assert done.code == 0, done.err
        return done

    def refuse(self, *options):
        """Return the result of a command that must change nothing."""
        before = self.read_state()
        done = self.checkout.run("commit", *options)
        assert (done.code in (1, 130), self.read_state()) == (True, before)
        return done

    def list_enforced(self):
        return [path for path, text in sorted(self.checkout.read_files("site").items()) if "Policy: revert" in text]


@pytest.fixture
def repo(checkout, monkeypatch, tmp_path):
    for name, value in (("GIT_CONFIG_GLOBAL", "/dev/null"), ("KUBECONFIG", str(tmp_path / "none"))):
        monkeypatch.setenv(name, value)
    made = Repository(checkout)
    for setting in (("user.name", "author"), ("user.email", "author@example.net"), ("gpg.format", "ssh")):
        made.git("config", *setting)
    made.sign_as("ann")
    checkout.write({POLICY_PATH: usual_team().policy(ROLES, rules=RULES)})
    checkout.resolve()
    checkout.commit()
    checkout.edit(GROUP, "users", "staff")
    return made


def test_edited_and_new_data_is_resolved_shown_and_signed_and_other_files_stay_out(repo):
    repo.checkout.write({"nac/data/new.yaml": "iosxe: {devices: [{name: sw3}]}", "passwords.yaml": "a: b"})
    done = repo.commit("-m", "Rename")
    assert "vlans[id=10].name: users -> staff" in done.out
    assert (repo.git("status", "-s"), repo.git("log", "-1", "--format=%s")) == ("?? passwords.yaml", "Rename")
    assert "namespace: net" in repo.git("show", "HEAD:site/sw3.yaml")
    assert find_stale_in_commit(repo.checkout.root, "HEAD") == []
    assert repo.checkout.run("verify", "HEAD").code == 0
    before = repo.read_state()
    repo.commit()
    assert repo.read_state() == before


@pytest.mark.quick
def test_a_secret_in_free_text_is_refused_unless_git_has_it_already(repo):
    alias = "{system: {exec_aliases: [{name: rescue, command: username rescue secret tulip}]}}"
    repo.checkout.write({"nac/data/new.yaml": f"iosxe: {{devices: [{{name: sw3, configuration: {alias}}}]}}"})
    refused = repo.refuse("--yes")
    assert ErrorCode.PLAIN_SECRET.label in refused.err

    # One that an earlier release has committed only gives a warning, also on a further device.
    repo.checkout.resolve()
    repo.checkout.commit()
    with open_checkout(repo.checkout.root) as checkout:  # the check of a pull request finds it in such a commit
        found = list_new_values(checkout.store, [checkout.commit("HEAD~")], repo.git("rev-parse", "HEAD^{tree}"))
        assert [problem.code for problem in found] == [ErrorCode.PLAIN_SECRET]
    assert ("plain-secret", "warning", "nac/data/new.yaml", 1) in repo.checkout.check()
    repo.checkout.write({"nac/data/more.yaml": f"iosxe: {{devices: [{{name: sw4, configuration: {alias}}}]}}"})
    shown = repo.checkout.run("plan")
    assert "exec_aliases" in shown.out
    assert "tulip" not in refused.out + refused.err + shown.out + shown.err


@pytest.mark.quick
def test_a_secret_in_free_text_is_refused_in_a_configuration_without_data(repo):
    inline = {"system": {"exec_aliases": [{"name": "rescue", "command": "username rescue secret tulip"}]}}
    config = build_config(inline, name="sw9", device="sw9")
    repo.checkout.write({"apps/sw9.yaml": json.dumps(config)})
    repo.git("add", "apps/sw9.yaml")
    refused = repo.refuse("--yes")
    assert ErrorCode.PLAIN_SECRET.label in refused.err
    assert "tulip" not in refused.out + refused.err


def test_each_changed_resolved_file_is_parsed_once(repo, monkeypatch):
    parsed = []
    parse = loader.parse_in_blocks

    def record(text, **options):
        parsed.append(text)
        return parse(text, **options)

    monkeypatch.setattr(loader, "parse_in_blocks", record)
    earlier = repo.checkout.read_files("site")["site/sw2.yaml"].encode()

    repo.commit()

    assert [text for text in parsed if b"kind: IOSXEConfig" in text and b"name: sw2" in text] == [earlier]


@pytest.mark.slow
def test_enforcing_lasts_and_leaves_paused_devices_alone(repo):
    repo.checkout.edit("site/sw2.yaml", "driftPolicy: report", "driftPolicy: pause")
    repo.commit("--enforce")
    repo.checkout.edit(GROUP, "staff", "guests")
    repo.checkout.resolve()
    repo.commit()
    assert repo.list_enforced() == ["site/sw1.yaml"]
    repo.commit("--enforce", "SW2")
    assert repo.list_enforced() == ["site/sw1.yaml", "site/sw2.yaml"]


@pytest.mark.parametrize(("signer", "code"), [("bob", "path-not-authorised"), ("stranger", "unknown-signer")])
def test_a_commit_that_the_policy_rejects_is_refused_before_any_question_or_signature(repo, monkeypatch, signer, code):
    repo.sign_as(signer)
    monkeypatch.setattr(flow, "confirm", lambda *_arguments, **_options: pytest.fail("it asked"))
    assert code in repo.refuse("--enforce").err


def test_no_leaves_edits_and_the_index_as_they_were(repo, monkeypatch):
    repo.git("add", GROUP)
    repo.checkout.edit(GROUP, "staff", "guests")
    monkeypatch.setattr("sys.stdin.isatty", lambda: True)
    monkeypatch.setattr("click.termui.visible_prompt_func", lambda _text: "n")
    assert repo.refuse("--enforce").code == 130


def test_a_failed_signature_changes_nothing(repo):
    repo.git("config", "gpg.ssh.program", "false")
    assert "commit-tree" in repo.refuse("--yes").err


@pytest.mark.parametrize(
    ("path", "old", "new", "cause"),
    [
        (GROUP, "id: 10", "id: 7000", GROUP),
        (DEVICES, "iosxe:", "iosxe: [", DEVICES),
        ("site/sw1.yaml", "name: users", "name: by-hand", "nac-resolved-stale"),
        ("site/sw1.yaml", "driftPolicy: report", "driftPolicy: always", "driftPolicy"),
    ],
)
def test_bad_edits_are_refused(repo, path, old, new, cause):
    repo.checkout.edit(path, old, new)
    done = repo.refuse("--yes")
    assert cause in done.out + done.err


def test_data_that_git_ignores_and_unknown_devices_are_refused(repo):
    assert "sw9" in repo.refuse("--yes", "--enforce", "sw9").err
    repo.checkout.write({"nac/data/local.yaml": "iosxe: {devices: [{name: sw3}]}", ".git/info/exclude": "local.yaml"})
    assert "nac/data/local.yaml" in repo.refuse("--yes").err


@pytest.mark.slow
def test_push_sends_the_commit_and_a_rejected_commit_below_is_found_first(repo, tmp_path):
    repo.refuse("--yes", "--push")
    repo.git("init", "-q", "--bare", str(tmp_path / "remote"))
    repo.git("remote", "add", "origin", str(tmp_path / "remote"))
    repo.git("push", "-qu", "origin", "HEAD")
    repo.commit("--push")
    assert repo.git("rev-parse", "@{upstream}") == repo.git("rev-parse", "HEAD")
    repo.git("commit", "-q", "--allow-empty", "--no-gpg-sign", "-m", "unsigned")
    repo.checkout.edit(GROUP, "staff", "guests")
    assert "unsigned" in repo.refuse("--yes").err


def test_the_cluster_tells_of_a_missing_opt_in_and_that_no_push_is_needed(repo, monkeypatch):
    spec = {"url": f"file://{repo.checkout.root}", "ref": {"branch": repo.git("branch", "--show-current")}}
    key = NamespacedName("net", "sw1")
    view = ClusterView(
        ({"spec": spec},), {key: {"status": {"transactionMode": "WritableRunning"}}}, {key: {"spec": {}}}
    )
    monkeypatch.setattr(flow, "read_cluster", lambda *_arguments, **_options: view)
    shown = repo.refuse("--enforce", "--push").out
    assert ("--allow-unconfirmed sw1" in shown, "DeviceNotFound" in shown) == (True, True)
    with open_checkout(repo.checkout.root) as checkout:
        assert publishing.find_push_arguments(checkout, view.sources) == ()


@pytest.mark.parametrize(
    ("secret", "is_named"), [(None, True), ({"data": {"OPERATOR_SECRET": "eA=="}}, False), (Forbidden("no"), False)]
)
def test_a_commit_names_a_suspended_sync_and_a_secret_without_a_value(repo, monkeypatch, secret, is_named):
    metadata = {"name": "sw1", "namespace": "net", "annotations": {ANNOTATION_OWNER_ID: "x/net/x/site:y"}}
    objects = {
        IOSXE_CONFIG.path("net", "sw1"): {**build_config({}), "metadata": metadata},
        SYNC.path("net", "site"): {"metadata": {"name": "site", "namespace": "net"}, "spec": {"suspend": True}},
        SECRET.path("net", "nac-secrets"): secret,
    }

    def find(path):
        if isinstance(found := objects.get(path), Forbidden):
            raise found
        return found

    client = AsyncMock(clock=SystemClock(), **{"find.side_effect": find})
    monkeypatch.setattr(flow, "connect", lambda _target: nullcontext(client))
    monkeypatch.setattr(cluster_view, "list_checkout_sources", AsyncMock(return_value=[{}]))
    monkeypatch.setattr(cluster_view, "fetch_paced_fleet", AsyncMock(return_value=None))
    shown = repo.refuse("--enforce").out
    assert shown.count("gitops-ctl resume gsync/site -n net") == 1
    assert ("gitops-ctl secret OPERATOR_SECRET --secret nac-secrets -n net" in shown) == is_named


@pytest.mark.parametrize("change", ["opt-in", "data"])
def test_a_commit_shows_the_write_that_is_still_waiting_on_its_device(repo, monkeypatch, change):
    metadata = {"name": "sw1", "namespace": "net"}
    spec = {"driver": "XE", "address": "192.0.2.1", "allowUnconfirmedWrites": False}
    device = {"apiVersion": "cisco.vk/v1alpha1", "kind": "CiscoDevice", "metadata": metadata, "spec": spec}
    repo.checkout.write({"site/device.json": json.dumps(device)})
    repo.checkout.edit("site/sw1.yaml", "driftPolicy: report", "driftPolicy: revert")
    repo.checkout.resolve()
    repo.checkout.commit()
    repo.checkout.edit(*(("site/device.json", "false", "true") if change == "opt-in" else (GROUP, "staff", "guests")))
    live = build_config({"system": {"hostname": "one"}}, driftPolicy="revert")
    entry = {"operation": "create", "pointer": "/system/hostname", "path": "/hostname", "desired": "one"}
    plan = {"generation": 1, "digest": "sha256:" + "a" * 64, "counts": {"create": 1}}
    live |= {
        "metadata": {**metadata, "generation": 1},
        "status": {"plan": plan, "drift": {"total": 1, "entries": [entry]}},
    }
    monkeypatch.setattr(
        flow, "read_cluster", lambda *_, **_options: ClusterView(configs={NamespacedName("net", "sw1"): live})
    )
    monkeypatch.setattr(flow, "check_draft", lambda *_: None)
    assert "+ system.hostname: one" in repo.refuse().out


@pytest.mark.slow
def test_enforcing_with_an_opt_in_is_one_commit_and_so_is_its_undo(repo):
    repo.git("restore", GROUP)
    device = "apiVersion: cisco.vk/v1alpha1\nkind: CiscoDevice\nmetadata: {name: sw1, namespace: net}\nspec:\n"
    repo.checkout.write({"devices/sw1.yaml": f"{device}  driver: XE  # stays\n  address: 192.0.2.1\n"})
    repo.checkout.commit()
    repo.checkout.edit(GROUP, "[20]", "[20, 30]")
    options = ("--enforce", "--allow-unconfirmed", "SW1")
    assert "sw2" in repo.refuse("--yes", "--allow-unconfirmed", "sw2").err
    repo.refuse(*options)
    repo.commit(*options)
    repo.git("revert", "--no-commit", "HEAD")
    assert "- vlan.vlans[id=30]" in repo.commit(*options).out
    text = (repo.checkout.root / "devices/sw1.yaml").read_text()
    assert ("allowUnconfirmedWrites: true" in text, "# stays" in text, len(repo.list_enforced())) == (True, True, 2)
    assert (repo.git("status", "-s"), (repo.checkout.root / ".git/REVERT_HEAD").exists()) == ("", False)


VLANS = {"vlan": {"vlans": [{"id": number} for number in range(10, 20)]}}
ADMIN = {"aaa": {"usernames": [{"name": "admin", "privilege": 15}]}}
ROUTED = {"interfaces": {"vlans": [{"id": 10, "ipv4": {"address": "192.0.2.1", "address_mask": "255.255.255.0"}}]}}
SHUT = {"interfaces": {"vlans": [{**ROUTED["interfaces"]["vlans"][0], "shutdown": True}]}}


@pytest.mark.parametrize(
    ("old", "new", "mode", "opted_in", "expected"),
    [
        ({}, VLANS, "ConfirmedCommit", False, []),
        (
            ROUTED,
            {**ROUTED, "vlan": {"vlans": [{"id": 30}]}},
            "WritableRunning",
            False,
            ["UnconfirmedWritesNotAllowed"],
        ),
        (ROUTED, SHUT, "WritableRunning", True, ["ManagementChange"]),
        (ROUTED, SHUT, "ConfirmedCommit", False, []),
        (ADMIN, {}, "ConfirmedCommit", False, ["ManagementChange"]),
        (VLANS, {}, "ConfirmedCommit", False, ["MassRemoval"]),
        (VLANS, {"vlan": {"vlans": VLANS["vlan"]["vlans"][5:]}}, "ConfirmedCommit", False, []),
    ],
)
def test_consents_and_opt_ins_are_foreseen(old, new, mode, opted_in, expected):
    before, after = (read_device_spec(build_config(inline, driftPolicy="revert")) for inline in (old, new))
    device = {"spec": {"address": "192.0.2.1", "allowUnconfirmedWrites": opted_in}}
    write = PlannedWrite(before, after, compare_specs(before, after), {"status": {"transactionMode": mode}}, device)
    assert [obstacle.reason for obstacle in forecast_obstacles(write)] == expected


@pytest.mark.slow
def test_data_from_someone_who_may_not_change_a_device_is_not_resolved_onto_it(repo):
    def commit_as(name, message):
        repo.sign_as(name)
        repo.git("commit", "-qS", "--allow-empty", "-am", message)
        repo.sign_as("ann")

    repo.commit("--enforce")
    rules = [{"paths": ["site/**"], "verbs": ["edit"], "roles": ["enforcer"]}, *RULES]
    repo.checkout.write({POLICY_PATH: usual_team().policy(ROLES, rules=rules)})
    commit_as("adm", "Reserve the devices")
    repo.checkout.edit(GROUP, "staff", "guests")
    commit_as("bob", "Change only the data")
    repo.checkout.edit(GROUP, "ids: [20]", "ids: [30]")
    assert "GC1047" in repo.refuse("--yes").err
    commit_as("ann", f"Reviewed\n\nEndorse-Input: {GROUP}")
    repo.commit()
    assert "guests" in repo.git("show", "HEAD:site/sw2.yaml")


@pytest.mark.slow
def test_a_document_that_will_be_held_is_named_before_the_signature(repo):
    repo.checkout.write({"site/source.yaml": json.dumps(a_source("own"))})
    repo.git("add", "site/source.yaml")
    assert "without the verb trust" in repo.commit().err


@pytest.mark.parametrize("url", ["file://{}", "https://git.example.net/network.git"])
def test_a_commit_on_an_amended_branch_is_refused_and_the_hint_mends_it(repo, monkeypatch, url):
    repo.commit()
    accepted = repo.git("rev-parse", "HEAD")
    spec = {"url": url.format(repo.checkout.root), "ref": {"branch": repo.git("branch", "--show-current")}}
    view = ClusterView(({"spec": spec, "status": {"accepted": {"revision": accepted}}},))
    monkeypatch.setattr(flow, "read_cluster", lambda *_arguments, **_options: view)
    repo.git("commit", "-q", "-S", "--amend", "-m", "Rename the VLAN")
    repo.checkout.edit(GROUP, "staff", "guests")
    repo.git(*re.search(r"`git ([^`]+)`", repo.refuse("--yes").err)[1].split())
    repo.commit()
    assert (repo.git("rev-parse", "HEAD~"), "guests" in repo.git("show", f"HEAD:{GROUP}")) == (accepted, True)


def test_a_commit_for_several_devices_reads_each_once_and_needs_no_word_of_kubernetes(repo, monkeypatch):
    annotations = {ANNOTATION_OWNER_ID: "x/net/x/site:y"}
    metadata = [{"name": name, "namespace": "net", "annotations": annotations} for name in ("sw1", "sw2")]
    objects = {IOSXE_CONFIG.path("net", item["name"]): {**build_config({}), "metadata": item} for item in metadata}

    def collect(path, *, keep, **_options):
        devices = [{"metadata": item, "spec": {}} for item in metadata] if path == DEVICE.path("net") else []
        return SimpleNamespace(items=[keep(device) for device in devices])

    client = AsyncMock(clock=SystemClock(), **{"find.side_effect": objects.get, "collect.side_effect": collect})
    client.fetch_system_namespace.return_value = SYSTEM_NAMESPACE
    monkeypatch.setattr(flow, "connect", lambda _target: nullcontext(client))
    monkeypatch.setattr(cluster_view, "list_checkout_sources", AsyncMock(return_value=[{}]))
    shown = repo.commit("--enforce").out
    assert [call for call in client.find.call_args_list if call.args[0].startswith(DEVICE.path("net"))] == []
    assert not re.findall("DeviceNotFound|cluster|IOSXEConfig|CiscoDevice|namespace", shown)


@pytest.mark.parametrize("command", [("plan",), ("commit", "--yes")])
def test_a_change_of_another_kind_is_shown_and_is_not_called_no_difference(repo, command):
    settings = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "banner"}, "data": {"text": "old"}}
    repo.checkout.write({"site/banner.json": json.dumps(settings)})
    repo.git("add", "site/banner.json")
    repo.commit()

    repo.checkout.write({"site/banner.json": json.dumps({**settings, "data": {"text": "hunter2"}})})
    shown = repo.checkout.run(*command).out
    assert ("~ banner: data.text" in shown, "hunter2" in shown, "differ" in shown) == (True, False, False)


@pytest.mark.parametrize(("has_edit", "enforced"), [(True, ["site/sw1.yaml"]), (False, [])])
def test_the_revert_of_an_edit_keeps_the_enforcing_that_came_with_it(repo, has_edit, enforced):
    if not has_edit:
        repo.commit()
    repo.commit("--enforce", "sw1")
    repo.git("revert", "-m", "1", "--no-commit", "HEAD")
    repo.commit()
    assert (repo.list_enforced(), "users" in repo.git("show", "HEAD:site/sw1.yaml")) == (enforced, has_edit)
    assert repo.git("status", "-s") == ""


def test_commit_without_a_git_identity_asks_for_one(repo):
    repo.git("config", "--unset", "user.email")
    repo.git("config", "user.useConfigOnly", "true")
    done = repo.checkout.run("commit", "--yes")
    assert (done.code, "GC9002" in done.err, "user.email" in done.err) == (1, True, True)


def test_commit_asks_git_once_for_the_identity(repo, tmp_path, monkeypatch):
    trace = tmp_path / "git-trace"
    monkeypatch.setenv("GIT_TRACE", str(trace))
    repo.checkout.run("commit", "--yes")
    assert trace.read_text().count("git var GIT_AUTHOR_IDENT") == 1


def test_plan_needs_no_git_identity(repo):
    for name in ("user.name", "user.email", "user.signingKey"):
        repo.git("config", "--unset", name)
    repo.git("config", "user.useConfigOnly", "true")
    done = repo.checkout.run("plan")
    assert (done.code, "users -> staff" in done.out) == (2, True)
