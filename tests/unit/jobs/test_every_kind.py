"""Every kind fails, waits and goes stale. No output is green then, and all name the same cause.

The commands run on a real repository, against a cluster that stands still, in virtual time. The stored
verdicts, the metrics and the notifications come from the manager's own wiring.
"""

import asyncio
import json
import subprocess
from contextlib import asynccontextmanager
from copy import deepcopy
from dataclasses import replace
from types import SimpleNamespace
from unittest import mock

import pytest

from gitops_ctl.api.gitops.kinds import GitSource, Sync
from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH, ANNOTATION_REQUESTED_AT, GROUP
from gitops_ctl.api.schemas.crd import get_custom_kind
from gitops_ctl.api.view import view_as
from gitops_ctl.cli import connection
from gitops_ctl.cli.commands import follow, status
from gitops_ctl.cli.commit import flow
from gitops_ctl.cli.main import run
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.ids import GroupKind, NamespacedName
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.explain.commit_specs import load_changed_specs
from gitops_ctl.devices.model.names import APPROVE_RECLASSIFICATION, ZONE
from gitops_ctl.jobs import registry
from gitops_ctl.jobs.plans import list_plans
from gitops_ctl.jobs.state import get_key
from gitops_ctl.kube import resources
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.web.commit_progress import CommitTracker
from gitops_ctl.web.commits import CommitRow
from gitops_ctl.web.snapshot import LISTED, fetch_snapshot
from gitops_ctl.web.waits import list_waits
from gitops_ctl.workflows.backup.model import format_name
from gitops_ctl.workflows.backup.progress import wait_until_compared
from gitops_ctl.workflows.changes.declared import load_declared_change
from gitops_ctl.workflows.doctor import cluster as doctor
from gitops_ctl.workflows.doctor.check import CheckedInstallation, format_subject
from gitops_ctl.workflows.follow import judge, report
from gitops_ctl.workflows.follow.objects import ChangedObjects
from gitops_ctl.workflows.follow.rollout_steps import trim_rollout
from gitops_ctl.workflows.status.objects import fetch_live_objects, is_acceptable
from tests.support.api import talos
from tests.support.api.documents import a_source, a_sync
from tests.support.cluster.judging import KINDS, JudgingManager
from tests.support.devices.config.configs import MOMENT
from tests.support.simulation.loop import run_virtually
from tests.unit.jobs.situations import (
    COMMIT,
    NAMESPACE,
    SITUATIONS,
    Situation,
    a_snapshot,
    an_intent,
    condition,
    list_failing_objects,
    live,
)
from tests.unit.workflows.follow.test_devices import an_enrolled_switch, declare

pytestmark = pytest.mark.ci

RECORDS = {"Inventory", "DeviceOperation"}
"""They are never in Git, and have no state that outlasts a command or a Sync."""
RESOURCES = {resource.gvk.kind: resource for resource in LISTED}


def git(*arguments):
    identity = ("-c", "user.name=author", "-c", "user.email=author@example.net", "-c", "commit.gpgSign=false")
    return subprocess.run(["git", *identity, *arguments], check=True, capture_output=True, text=True).stdout.strip()


class Site:
    """A checkout whose last commit has a situation's documents, and the client and clock of its cluster."""

    def __init__(self, directory, situation, capsys):
        self.directory = directory
        self.capsys = capsys
        self.clock = self
        self.now_s = 0.0
        self.forbidden = ""

        git("init", "-q", "-b", "main")
        self.root = self.commit_documents(situation.before)
        self.commit = self.commit_documents(situation.documents)

        fine = condition("True", "Succeeded")
        tip = {"revision": self.commit}
        source = a_source(name="main", trust={"root": {"commit": self.root}})
        applied = {"lastAttemptedRevision": self.commit, "lastAppliedRevision": self.commit}
        self.source = live(source, fine, observed=tip, accepted=tip)
        self.sync = live(a_sync(name="main", sourceRef={"name": "main"}, path=""), fine, **applied)
        self.sync["status"] |= situation.sync_status or {}
        others = json.loads(json.dumps(situation.objects).replace(COMMIT, self.commit))
        self.objects = [self.source, self.sync, *others]

    def commit_documents(self, documents):
        (self.directory / "site.yaml").write_text("\n---\n".join(map(json.dumps, documents)))
        git("add", "site.yaml")
        git("commit", "-q", "--allow-empty", "-m", "Change")
        return git("rev-parse", "HEAD")

    def wall(self):
        return from_rfc3339(MOMENT)

    def boot_s(self):
        return self.now_s

    async def sleep(self, seconds):
        self.now_s += max(seconds, 5)

    async def find(self, path, **_options):
        return next((obj for obj in self.objects if RESOURCES[obj["kind"]].path(*get_key(obj)) == path), None)

    get = find

    async def fetch_system_namespace(self):
        raise Forbidden("the forecast of queues needs a whole cluster")

    async def list_all(self, path, **_options):
        if self.forbidden and path.endswith(self.forbidden):
            raise Forbidden("not yours")
        paths = [(obj, map(RESOURCES[obj["kind"]].path, ("", get_key(obj)[0]))) for obj in self.objects]
        return SimpleNamespace(items=[obj for obj, own in paths if path in own])

    async def collect(self, path, *, keep, **_options):
        return SimpleNamespace(items=list(map(keep, (await self.list_all(path)).items)))

    async def patch_merge(self, path, body, **_options):
        obj = await self.find(path)
        obj["status"]["lastHandledReconcileAt"] = body["metadata"]["annotations"][ANNOTATION_REQUESTED_AT]
        return obj

    def run(self, *arguments):
        self.capsys.readouterr()  # the log of a manager
        code = run(list(arguments))
        return code, self.capsys.readouterr().out

    def ask_follow(self):
        code, text = self.run("follow", "--timeout", "30")
        return code == 0, text

    def ask_status(self):
        code, text = self.run("status", "-o", "json")
        rows = [row for row in json.loads(text)["items"] if row["ready"] != "True"]
        return code == 0 and not rows, json.dumps([(row["reason"], row["message"]) for row in rows])

    async def ask_doctor(self):
        findings = await self.list_doctor_findings()
        return not findings, str([finding.message for finding in findings])

    async def list_doctor_findings(self):
        installation = CheckedInstallation(self, "", "system", None)
        with mock.patch("gitops_ctl.workflows.doctor.sources.may_manager", mock.AsyncMock(return_value=True)):
            checks = (doctor.CLUSTER_CHECKS[name] for name in ("sources", "syncs", "devices", "jobs"))
            findings = [finding for check in checks async for finding in check(installation)]
        assert all(finding.fix for finding in findings)
        return findings

    async def list_waits(self):
        return list_waits(await fetch_snapshot(self, namespace=""))

    async def ask_web(self):
        waits = await self.list_waits()
        assert all(wait.steps for wait in waits if wait.is_failure)
        return not waits, str([(wait.reason, wait.message) for wait in waits])

    async def is_commit_green_on_the_web(self):
        tracker = CommitTracker(await fetch_snapshot(self, namespace=""))
        return tracker.track((NAMESPACE, "main"), CommitRow(self.commit, "Accepted", "True")).ready == "True"

    async def ask_restore(self):
        items = await wait_until_compared(self, timeout_s=30)
        return not items, str([(item.reason, item.message) for item in items])

    def run_manager(self):
        """Return a manager that has seen these objects for long enough to announce lasting trouble.

        With it come the labels of its metric `not_ready_reason`.
        """

        async def run():
            async with JudgingManager(self.directory).run(self.objects) as manager:
                await asyncio.sleep(200)
                return manager, [labels for labels, _ in manager.read_metric("not_ready_reason")]

        return run_virtually(run())

    def list_watched(self):
        return [kind for kind in registry.KINDS if not kind.has_history]

    async def ask_manager(self):
        """Return what the forge shows about the commit, and the condition Delivered."""
        configs = [judge.trim_config(obj) for obj in self.objects if obj["kind"] in resources.DEVICE_CONFIGS]
        rollouts = [obj for obj in self.objects if obj["kind"] == resources.ROLLOUT.gvk.kind]
        view = judge.SourceView(
            view_as(GitSource, self.source),
            self.source["status"]["accepted"]["revision"],
            [view_as(Sync, self.sync)],
            {config.id: config for config in configs},
            {NamespacedName.from_object(obj): trim_rollout(obj) for obj in rollouts},
            await fetch_live_objects(self, kinds=self.list_watched()),
        )
        with open_checkout(self.directory) as checkout:
            history = judge.load_history(checkout.store, view, self.commit, cache=checkout.documents)
        delivery = report.build_delivery(self.commit, judge.assess_commit(view, history))
        delivered = report.build_condition(self.commit, judge.assess_tip(view, ChangedObjects()))
        return (delivery.state == "success", delivery.text + delivery.comment), (
            delivered.status == "True",
            delivered.message,
        )

    def ask_review(self):
        """Return what `review show` prints about the effects of the commit. `plan` and `commit` print the same."""
        self.source["status"]["accepted"] = {"revision": self.root}
        draft = SimpleNamespace(parent=self.root, commit=self.commit, rewritten=(), left_out=())
        with open_checkout(self.directory) as checkout:
            changed = load_changed_specs(checkout.store, self.root, self.commit, cache=checkout.documents)
            flow.show_change(checkout, draft, changed, (), SimpleNamespace(namespace=NAMESPACE))
        return self.capsys.readouterr().out

    async def list_plans(self):
        with open_checkout(self.directory) as checkout:
            commits = (self.root, self.commit)
            objects = await fetch_live_objects(self)
            return list(
                list_plans(load_declared_change(checkout.store, checkout.documents, commits, NAMESPACE, objects))
            )


@pytest.fixture
def open_site(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", "/dev/null")

    def open_site(situation):
        site = Site(tmp_path, situation, capsys)

        @asynccontextmanager
        async def connect(*_arguments, **_options):
            yield site

        for module, name in (
            (follow, "connect"),
            (status, "connect"),
            (status, "watch_database"),
            (flow, "connect"),
            (connection, "connect"),
        ):
            monkeypatch.setattr(module, name, connect)
        monkeypatch.setattr(status, "_warn_of_expiring_login", lambda _client: None)
        return site

    return open_site


@pytest.mark.quick
def test_every_kind_has_a_description_and_its_situations():
    kinds = [get_custom_kind(model) for model in ALL_KINDS]
    undescribed = {kind.kind for kind in kinds if registry.is_undescribed(GroupKind(kind.group, kind.kind))}
    assert undescribed == RECORDS

    described = {item.gvk.kind for kind in registry.KINDS for item in (kind.resource, *kind.inputs)}
    assert described - SITUATIONS.keys() == {"ConfigMap", "Secret"}
    assert all(kind.description.resource == kind.resource for kind in registry.KINDS)


@pytest.mark.parametrize("state", ["fail", "wait", "stale", "good"])
@pytest.mark.parametrize("kind", SITUATIONS)
def test_only_a_good_result_is_green_and_every_output_names_the_same_cause(open_site, kind, state):
    situation = SITUATIONS[kind][state]
    site = open_site(situation)
    answers = {
        "status": site.ask_status(),
        "doctor": asyncio.run(site.ask_doctor()),
        "web": asyncio.run(site.ask_web()),
        "restore": asyncio.run(site.ask_restore()),
    }
    manager, samples = site.run_manager()
    unready = [labels["reason"] for labels in samples]
    stored = [manager.read_columns(obj) for obj in site.objects if obj["kind"] in KINDS]
    reasons = [reason for ready, reason in stored if ready != "True"]
    rows = json.loads(site.run("status", "-o", "json")[1])["items"]
    assert sorted(unready) == sorted(row["reason"] for row in rows if row["ready"] != "True")
    assert sorted(reasons) == sorted(row["reason"] for row in rows if row["ready"] != "True" and row["kind"] in KINDS)
    if state == "fail":
        assert situation.cause in unready

    forge, delivered = asyncio.run(site.ask_manager())
    if situation.documents:
        answers |= {"follow": site.ask_follow(), "forge": forge}

    # A wait is no news.
    notified = [(item.problem.reason, item.problem.message) for item in manager.sent]
    if state == "fail":
        answers["notifications"] = (not notified, str(notified))
    else:
        assert not notified

    # A GitSource or Sync in Git has commits of its own. Progress has no cause, so that it causes no write.
    if situation.documents and kind not in ("GitSource", "Sync"):
        answers["Delivered"] = delivered if state == "fail" else (delivered[0], situation.cause)

    wrong = {name: answer for name, answer in answers.items() if answer[0] != (state == "good")}
    silent = {name: text for name, (_, text) in answers.items() if situation.cause not in text}
    assert (wrong, silent) == ({}, {})


@pytest.mark.parametrize(
    "kind",
    [
        pytest.param(name, marks=() if name in ("IOSXEConfig", "NetworkControllerConfig") else pytest.mark.slow)
        for name in (kind.resource.gvk.kind for kind in registry.KINDS)
    ],
)
def test_every_output_names_every_failing_reason(open_site, kind):
    """Each reason of the manual has a namespace of its own. Those that `status` calls no error are left out."""
    site = open_site(Situation("", [], list(list_failing_objects(kind))))
    rows = [row for row in json.loads(site.run("status", "-o", "json")[1])["items"] if row["kind"] == kind]
    failing = {get_key(row): row for row in rows if row["ready"] == "False" and not is_acceptable(row)}
    assert len(failing) > 1

    manager, samples = site.run_manager()
    objects = {get_key(obj): obj for obj in site.objects if obj["kind"] == kind}
    metrics = {
        (labels["resource_namespace"], labels["name"]): labels["reason"] for labels in samples if labels["kind"] == kind
    }
    restore = {item.name: item.reason for item in asyncio.run(wait_until_compared(site, timeout_s=0))}
    waits = asyncio.run(site.list_waits())
    checked = asyncio.run(site.list_doctor_findings())

    silent = []
    for key, row in failing.items():
        obj = objects[key]
        reason = row["reason"]
        own_waits = [wait for wait in waits if (wait.item["kind"], get_key(wait.item)) == (kind, key)]
        findings = [finding for finding in checked if finding.subject == format_subject(obj)]
        notices = [item.problem for item in manager.sent if item.subject.key == key]
        answers = {
            "kubectl": kind not in KINDS or manager.read_columns(obj) == ("False", reason),
            "metrics": metrics.get(key) == reason,
            "restore": restore.get(format_name(obj)) == reason,
            "web": any(reason in f"{wait.reason} {wait.message}" for wait in own_waits),
            "doctor": any(reason in f"{finding.message} {finding.fix}" for finding in findings),
            # A decision or a wait is no trouble.
            "notifications": not any(wait.is_failure for wait in own_waits)
            or any(reason in f"{notice.reason} {notice.message}" for notice in notices),
        }
        silent += [(reason, name) for name, is_named in answers.items() if not is_named]
    assert not silent, str(silent)


@pytest.mark.parametrize("kind", [name for name in SITUATIONS if SITUATIONS[name]["fail"].documents])
def test_no_changed_kind_is_no_difference(open_site, kind):
    site = open_site(SITUATIONS[kind]["fail"])
    plans = asyncio.run(site.list_plans())
    # The plan of a device configuration is its diff.
    assert bool(plans) is (kind not in resources.DEVICE_CONFIGS)
    assert all(plan.effects or plan.risks for plan in plans)

    if plans:
        review = site.ask_review()
        assert all(f"{plan.subject}:" in review for plan in plans)
        assert "No devices differ" not in review


@pytest.mark.quick
def test_a_new_kind_without_a_description_has_not_landed(open_site):
    document = {"apiVersion": f"{GROUP}/v1alpha1", "kind": "Firewall", "metadata": {"name": "edge"}, "spec": {}}
    site = open_site(Situation("", [document], []))
    forge, _ = asyncio.run(site.ask_manager())
    (plan,) = asyncio.run(site.list_plans())

    code, text = site.run("follow")
    assert (code, "NotAssessed" in text, forge[0], len(plan.risks)) == (2, True, False, 1)


def test_a_config_that_the_user_may_not_read_has_not_landed(open_site):
    site = open_site(SITUATIONS["NetworkControllerConfig"]["good"])
    site.forbidden = "/networkcontrollerconfigs"
    code, text = site.run("follow", "-o", "json")
    assert (code, json.loads(text)["objects"][-1]["stage"]) == (2, "NotAssessed")


@pytest.mark.parametrize(("sync", "code"), [({}, 2), ({"wait": True}, 0)])
def test_an_object_in_another_cluster_lands_only_by_the_health_check_of_its_sync(open_site, sync, code):
    site = open_site(Situation("", SITUATIONS["TopologySource"]["good"].documents, []))
    site.sync["spec"] |= {"kubeConfigSecretRef": {"name": "hall"}, **sync}
    assert site.run("follow")[0] == code


@pytest.mark.parametrize("kind", ["NetworkControllerConfig", "IOSXEConfig"])
def test_what_a_sync_renders_counts_although_git_does_not_show_it(open_site, kind):
    site = open_site(Situation("", [{"values": 1}], SITUATIONS[kind]["fail"].objects))
    site.sync["spec"]["render"] = {"helm": {}}
    forge, _ = asyncio.run(site.ask_manager())
    assert (site.run("follow")[0], forge[0]) == (1, False)


def test_a_controller_that_is_only_compared_is_not_written_and_names_the_command(open_site):
    good = SITUATIONS["NetworkControllerConfig"]["good"]
    document = {**good.documents[0], "spec": {**good.documents[0]["spec"], "mode": "report"}}
    drifted = live(document, condition("False", "Drifted"), phase="Drifted")
    code, text = open_site(Situation("", [document], [drifted, good.objects[1]])).run("follow")
    assert (code, "`gitops-ctl commit --enforce campus`" in text) == (2, True)


def test_follow_names_the_cause_of_a_change_that_the_controller_cannot_take(open_site):
    good = SITUATIONS["NetworkControllerConfig"]["good"]
    drift = [{"section": "sites", "change": "Update", "resource": "floor F1", "message": "needs building Annex"}]
    drifted = live(good.documents[0], condition("False", "Drifted"), phase="Drifted", drift=drift, driftCount=1)
    code, text = open_site(Situation("", good.documents, [drifted, good.objects[1]])).run("follow")
    assert (code, "floor F1" in text, "needs building Annex" in text) == (1, True, True)


@pytest.mark.parametrize("state", ["fail", "stale", "good"])
def test_the_badge_of_the_newest_commit_waits_for_a_network_controller(open_site, state):
    site = open_site(SITUATIONS["NetworkControllerConfig"][state])
    assert asyncio.run(site.is_commit_green_on_the_web()) is (state == "good")


@pytest.mark.parametrize("is_newest", [True, False])
def test_a_commit_that_its_sync_holds_has_stopped_on_the_web(open_site, is_newest):
    held = [{"object": "ConfigMap/team-a/a", "reason": "Forbidden", "message": "no right", "file": "site.yaml"}]
    status = {"conditions": [condition("False", "ObjectsHeld")], "held": held, "counts": {"held": 1}}
    site = open_site(Situation("", [], [], status))
    site.sync["status"]["lastAppliedRevision"] = site.root
    tracker = CommitTracker(asyncio.run(fetch_snapshot(site, namespace="")))

    later = frozenset() if is_newest else frozenset({site.commit})
    row = CommitRow(site.commit if is_newest else site.root, "Accepted", "True", later=later)
    tracked = tracker.track((NAMESPACE, "main"), row)
    assert (tracked.ready == "True", tracked.is_stopped) == (not is_newest, is_newest)


def test_an_upgrade_that_the_user_may_not_read_has_not_landed(open_site):
    site = open_site(SITUATIONS["IOSXESoftwareRollout"]["good"])
    site.forbidden = "/iosxesoftwarerollouts"
    code, text = site.run("follow", "-o", "json")
    assert (code, json.loads(text)["objects"][-1]["stage"]) == (2, "NotAssessed")
    assert json.loads(site.run("status", "-o", "json")[1])["unread"] == ["iosxesoftwarerollouts"]
    assert not asyncio.run(site.ask_restore())[0]


def test_a_finished_migration_does_not_speak_for_a_cluster_that_has_changed_since(open_site):
    code, text = open_site(SITUATIONS["TalosCluster"]["fail"]).run("status")
    assert (code, "because of Served" in text, "explain TalosCluster/north" in text) == (1, False, True)


def assess_twice(site):
    """Return the exit code of `follow`, and whether the forge is green."""
    forge, _ = asyncio.run(site.ask_manager())
    return site.run("follow", site.commit, "--timeout", "30")[0], forge[0]


@pytest.mark.parametrize(("phase", "code"), [("Paused", 1), ("SwitchingMachines", 3)])
def test_an_upgrade_that_waits_for_a_migration_has_not_landed(open_site, phase, code):
    old = talos.a_cluster(cni={"kubeProxy": "replaced"})
    old["metadata"]["annotations"] = {ANNOTATION_CONFIRM_SWITCH: "replaced"}
    new = {**old, "spec": {**old["spec"], "kubernetes": {"version": "1.34.1"}}}
    state = {"lock": {"holder": "north-1", "kind": "cni"}, "cni": {"kubeProxy": "replaced"}}
    cluster = live(new, condition("True", "SwitchRunning"), **state)
    operation = live(talos.an_operation(), condition("True", "NodeNotReady", "Paused"), phase=phase)
    assert assess_twice(open_site(Situation("", [new], [cluster, operation], before=[old]))) == (code, False)


@pytest.mark.parametrize(("more", "steps"), [({}, 0), ({"kubernetes": {"version": "1.34.1"}}, 1)])
def test_a_resumed_migration_stands_for_its_cluster_unless_the_commit_asks_for_more(open_site, more, steps):
    old = talos.a_cluster(cni={"kubeProxy": "replaced"})
    new = talos.a_cluster(cni={"kubeProxy": "replaced", "operation": {"resume": 1}}, **more)
    cluster = live(new, condition("True", "SwitchRunning"), lock={"holder": "north-1", "kind": "cni"})
    operation = live(talos.an_operation(), phase="SwitchingMachines")
    site = open_site(Situation("", [new], [cluster, operation], before=[old]))
    result = json.loads(site.run("follow", "--timeout", "30", "-o", "json")[1])
    assert (len(result["migrations"]), [step["kind"] for step in result["objects"]].count("TalosCluster")) == (1, steps)


def test_a_patch_has_not_landed_if_the_user_may_not_list_clusters(open_site):
    site = open_site(SITUATIONS["TalosConfigPatch"]["good"])
    site.forbidden = "/talosclusters"
    code, text = site.run("follow", "-o", "json")
    assert (code, json.loads(text)["objects"][-1]["stage"]) == (2, "NotAssessed")


@pytest.mark.parametrize(
    ("name", "state", "code"), [("login", "fail", 1), ("psk", "fail", 1), ("psk", "good", 2), ("other", "fail", 0)]
)
def test_a_changed_secret_of_a_controller_has_failed_or_is_not_assessed(open_site, name, state, code):
    config, controller = deepcopy(SITUATIONS["NetworkControllerConfig"][state].objects)
    controller["spec"]["intentSecretSources"] = [{"alias": "corp", "name": "psk", "key": "psk"}]
    config["spec"]["secretRefs"] = [{"section": "wireless", "path": "/psk", "source": "corp"}]
    old = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}}
    site = open_site(Situation("", [{**old, "data": {"psk": "bmV3"}}], [config, controller], before=[old]))
    assert assess_twice(site) == (code, code == 0)


@pytest.mark.parametrize(
    ("kind", "old", "new", "code"),
    [
        ("controller", an_intent(), [an_intent("south")], 3),
        ("controller", an_intent("south"), [an_intent()], 0),
        ("controller", an_intent(), [], 2),
        ("topology", a_snapshot(), [a_snapshot("r2", "b")], 3),
        ("topology", a_snapshot(), [a_snapshot("r1", "b")], 3),
        ("topology", a_snapshot("r0", "b"), [a_snapshot()], 0),
    ],
)
def test_a_good_status_counts_only_if_it_is_about_the_new_config_map(open_site, kind, old, new, code):
    situation = replace(SITUATIONS[f"the ConfigMap of a {kind}"]["good"], documents=new, before=[old])
    assert assess_twice(open_site(situation)) == (code, code == 0)


def test_the_status_of_a_later_version_of_a_config_map_counts_for_an_earlier_commit(open_site):
    site = open_site(replace(SITUATIONS["the ConfigMap of a controller"]["good"], documents=[an_intent("south")]))
    tip = site.commit_documents([an_intent()])
    site.source["status"]["accepted"]["revision"] = tip
    assert assess_twice(site) == (0, True)


@pytest.mark.parametrize(("rolled_out", "code"), [("cluster: {}\n", 0), ("machine: {}\n", 3), ("", 2)])
def test_a_good_status_counts_only_if_its_rollout_had_the_new_patch(open_site, rolled_out, code):
    record = {"kind": "config", "operationUID": "uid-1", "succeeded": True}
    cluster = live(talos.a_cluster(), condition("True", "Observed"), maintenance=[record])
    rollout = {"patches": [{"name": "cni", "patch": rolled_out}]}
    operation = live(talos.an_operation(kind="config", machineConfig=rollout), phase="Succeeded")
    operation["metadata"]["uid"] = "uid-1"
    site = open_site(Situation("", [talos.a_patch(rollOut=True)], [cluster, operation] if rolled_out else [cluster]))
    assert assess_twice(site) == (code, code == 0)


@pytest.mark.parametrize("has_cluster", [True, False])
def test_the_plan_says_that_rendered_objects_are_not_assessed(open_site, has_cluster):
    sync = a_sync(name="main", sourceRef={"name": "main"}, path="", render={"helm": {"chart": "."}})
    kept = [] if has_cluster else [sync]
    site = open_site(Situation("", [*kept, {"replicas": 2}], [], before=kept))
    site.sync["spec"] = sync["spec"]
    site.objects = site.objects if has_cluster else []
    review = site.ask_review()
    assert ("Sync main:\n  ! Not assessed" in review, "No devices differ" in review) == (True, False)


@pytest.mark.parametrize(("steps", "is_approved", "code"), [(0, True, 3), (1, False, 1), (1, True, 0)])
def test_a_move_to_another_zone_is_green_only_once_it_is_in_force(open_site, steps, is_approved, code):
    switch = an_enrolled_switch(NAMESPACE).settle()
    before = declare(switch.device)
    recorded = switch.status["topologyProjection"]["effectiveLabelHash"]
    switch.device["metadata"]["labels"][ZONE] = "hall-2"
    if is_approved:
        switch.device["metadata"]["annotations"][APPROVE_RECLASSIFICATION] = recorded
    for _ in range(steps):
        switch.step()
    site = open_site(Situation("", [declare(switch.device)], [switch.device], before=[before]))

    result, text = site.run("follow", "--timeout", "30")
    assert result == code
    assert asyncio.run(site.is_commit_green_on_the_web()) is (code == 0)
    assert APPROVE_RECLASSIFICATION in site.ask_review()
    if not is_approved:
        manager, _ = site.run_manager()
        remedy = f"{APPROVE_RECLASSIFICATION}: {recorded}"
        assert remedy in text
        assert remedy in manager.get_verdict(switch.device)["message"]
