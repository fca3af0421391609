"""Every kind fails, waits and goes stale. No output is green then, and all name the same cause.

The commands run on a real repository, against a cluster that stands still, in virtual time.
"""

import asyncio
import json
import subprocess
from contextlib import asynccontextmanager
from types import SimpleNamespace
from unittest import mock

import pytest

from gitops_ctl.api.gitops.kinds import GitSource, Sync
from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT, GROUP
from gitops_ctl.api.schemas.crd import get_custom_kind
from gitops_ctl.api.summary import summarize
from gitops_ctl.api.view import view_as
from gitops_ctl.cli.commands import follow, status
from gitops_ctl.cli.main import run
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.ids import GroupKind, NamespacedName
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.jobs import registry
from gitops_ctl.jobs.plans import list_plans
from gitops_ctl.jobs.state import get_key
from gitops_ctl.kube import resources
from gitops_ctl.notify.model import NotificationSubject
from gitops_ctl.notify.plan import list_problems
from gitops_ctl.notify.trouble import objects as detectors
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.web.commit_progress import CommitTracker
from gitops_ctl.web.commits import CommitRow
from gitops_ctl.web.snapshot import LISTED, fetch_snapshot
from gitops_ctl.web.waits import list_waits
from gitops_ctl.workflows.changes.declared import load_declared_change
from gitops_ctl.workflows.doctor import cluster as doctor
from gitops_ctl.workflows.doctor.check import CheckedInstallation
from gitops_ctl.workflows.follow import judge, report
from gitops_ctl.workflows.follow.rollout_steps import trim_rollout
from gitops_ctl.workflows.status.objects import fetch_live_objects
from tests.support.api.documents import a_source, a_sync
from tests.support.devices.config.configs import MOMENT
from tests.unit.jobs.situations import COMMIT, NAMESPACE, SITUATIONS, Situation, condition, live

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
        git("commit", "-q", "--allow-empty", "-m", "Start")
        (directory / "site.yaml").write_text("\n---\n".join(map(json.dumps, situation.documents)))
        git("add", "site.yaml")
        git("commit", "-q", "-m", "Change")
        self.root, self.commit = git("rev-list", "--reverse", "HEAD").split()

        fine = condition("True", "Succeeded")
        tip = {"revision": self.commit}
        source = a_source(name="main", trust={"root": {"commit": self.root}})
        applied = {"lastAttemptedRevision": self.commit, "lastAppliedRevision": self.commit}
        self.source = live(source, fine, observed=tip, accepted=tip)
        self.sync = live(a_sync(name="main", sourceRef={"name": "main"}, path=""), fine, **applied)
        self.sync["status"] |= situation.sync_status or {}
        others = json.loads(json.dumps(situation.objects).replace(COMMIT, self.commit))
        self.objects = [self.source, self.sync, *others]

    def wall(self):
        return from_rfc3339(MOMENT)

    def boot_s(self):
        return self.now_s

    async def sleep(self, seconds):
        self.now_s += max(seconds, 5)

    async def find(self, path):
        return next((obj for obj in self.objects if RESOURCES[obj["kind"]].path(*get_key(obj)) == path), None)

    get = find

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
        installation = CheckedInstallation(self, "", "system", None)
        with mock.patch("gitops_ctl.workflows.doctor.sources.is_allowed", mock.AsyncMock(return_value=True)):
            checks = (doctor.CLUSTER_CHECKS[name] for name in ("sources", "syncs", "devices", "jobs"))
            findings = [finding for check in checks async for finding in check(installation)]
        assert all(finding.fix for finding in findings)
        return not findings, str([finding.message for finding in findings])

    async def ask_web(self):
        waits = list_waits(await fetch_snapshot(self, namespace=""))
        assert all(wait.steps for wait in waits if wait.is_failure)
        return not waits, str([(wait.reason, wait.message) for wait in waits])

    async def is_commit_green_on_the_web(self):
        tracker = CommitTracker(await fetch_snapshot(self, namespace=""))
        return tracker.track((NAMESPACE, "main"), CommitRow(self.commit, "Accepted", "True")).ready == "True"

    async def ask_notifications(self):
        found = detectors.find_job_trouble(await fetch_live_objects(self, kinds=self.list_watched()))
        for obj in self.objects:
            subject = NotificationSubject.from_object(obj)
            summary = summarize(obj)
            found += [problem for problem in list_problems(obj["kind"], summary) if problem.is_failure]
            if detectors.has_access_trouble(summary):
                found.append(detectors.describe_access_trouble(subject, summary))
            if obj["kind"] == "GitSource":
                found += detectors.find_fetch_trouble(subject, summary)
        return not found, str([(item.reason, item.message) for item in found])

    def list_watched(self):
        return [kind for kind in registry.KINDS if not kind.has_history]

    async def ask_manager(self):
        """Return what the forge shows about the commit, and the condition Delivered."""
        configs = [judge.trim_config(obj) for obj in self.objects if obj["kind"] in resources.DEVICE_CONFIGS]
        rollouts = [obj for obj in self.objects if obj["kind"] == resources.ROLLOUT.gvk.kind]
        view = judge.SourceView(
            view_as(GitSource, self.source),
            self.commit,
            [view_as(Sync, self.sync)],
            {config.id: config for config in configs},
            {NamespacedName.from_object(obj): trim_rollout(obj) for obj in rollouts},
            await fetch_live_objects(self, kinds=self.list_watched()),
        )
        with open_checkout(self.directory) as checkout:
            history = judge.load_history(checkout.store, view, self.commit, cache=checkout.documents)
        delivery = report.build_delivery(self.commit, judge.assess_commit(view, history))
        delivered = report.build_condition(self.commit, judge.assess_tip(view))
        return (delivery.state == "success", delivery.text + delivery.comment), (
            delivered.status == "True",
            delivered.message,
        )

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

        for module, name in ((follow, "connect"), (status, "connect"), (status, "watch_database")):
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
    assert described - SITUATIONS.keys() == {"ConfigMap"}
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
    }
    forge, delivered = asyncio.run(site.ask_manager())
    if situation.documents:
        answers |= {"follow": site.ask_follow(), "forge": forge}

    # A wait is no news, and a CiscoDevice is announced only through its configuration.
    notified = asyncio.run(site.ask_notifications())
    if state != "fail":
        assert notified[0], notified
    elif kind != "CiscoDevice":
        answers["notifications"] = notified

    # A GitSource or Sync in Git has commits of its own. Progress has no cause, so that it causes no write.
    if situation.documents and kind not in ("GitSource", "Sync"):
        answers["Delivered"] = delivered if state == "fail" else (delivered[0], situation.cause)

    wrong = {name: answer for name, answer in answers.items() if answer[0] != (state == "good")}
    silent = {name: text for name, (_, text) in answers.items() if situation.cause not in text}
    assert (wrong, silent) == ({}, {})


@pytest.mark.parametrize("kind", [name for name in SITUATIONS if SITUATIONS[name]["fail"].documents])
def test_no_changed_kind_is_no_difference(open_site, kind):
    site = open_site(SITUATIONS[kind]["fail"])
    plans = asyncio.run(site.list_plans())
    # The plan of a device configuration is its diff.
    assert bool(plans) is (kind not in resources.DEVICE_CONFIGS)
    assert all(plan.effects or plan.risks for plan in plans)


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


@pytest.mark.parametrize("state", ["fail", "stale", "good"])
def test_the_badge_of_the_newest_commit_waits_for_a_network_controller(open_site, state):
    site = open_site(SITUATIONS["NetworkControllerConfig"][state])
    assert asyncio.run(site.is_commit_green_on_the_web()) is (state == "good")


def test_a_finished_migration_does_not_speak_for_a_cluster_that_has_changed_since(open_site):
    code, text = open_site(SITUATIONS["TalosCluster"]["fail"]).run("status")
    assert (code, "because of Served" in text, "explain TalosCluster/north" in text) == (1, False, True)
