"""From the status of devices to the forge and the condition Delivered, with a real repository and virtual time."""

import json
from collections import defaultdict
from dataclasses import dataclass, replace
from types import SimpleNamespace
from unittest import mock

import pytest
import yaml

from gitops_ctl.api.gitops.git_source import CommitResult
from gitops_ctl.api.gitops.kinds import GitSourceStatus, parse_git_source
from gitops_ctl.api.names import (
    ANNOTATION_ALLOW_HALTED_CHANGE,
    ANNOTATION_ALLOW_OUTAGE,
    ANNOTATION_ALLOW_OUTSIDE_WINDOW,
    ANNOTATION_CONFIRM_SWITCH,
    ANNOTATION_OWNER_ID,
)
from gitops_ctl.api.view import view_as
from gitops_ctl.app import delivery_monitor as monitor
from gitops_ctl.app.revision_reader import RevisionReader
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.devices.config.cached import read_state
from gitops_ctl.devices.config.model import DeclaredConfig
from gitops_ctl.devices.config.plan.records import build_records, find_gap
from gitops_ctl.devices.model.identity import activation_child_name
from gitops_ctl.devices.model.names import APPROVE_RECLASSIFICATION, ZONE
from gitops_ctl.devices.nodes.cached import trim_device
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.source.checks.commit_results import list_reported_commits
from gitops_ctl.git.source.checks.commit_status import CONTEXT
from gitops_ctl.git.source.checks.reconciler import ChecksReconciler
from gitops_ctl.git.source.delivery import build_waiting_condition, select_condition
from gitops_ctl.git.source.restore import parse_snapshot
from gitops_ctl.git.source.stale_request import StaleReport
from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.kube.resources import DEVICE, NETWORK_CONTROLLER_CONFIG, ROLLOUT
from gitops_ctl.network_controllers.document_digest import digest_sections
from gitops_ctl.workflows.follow.judge import trim_config, trim_object
from gitops_ctl.workflows.follow.report import build_delivery, find_awaited_commit
from gitops_ctl.workflows.follow.rollout_steps import trim_rollout
from gitops_ctl.workflows.follow.steps import FollowStep
from tests.support.api.documents import a_condition
from tests.support.api.network_controllers import a_controller_config
from tests.support.api.talos import a_cluster
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.devices.config.configs import MOMENT, a_config
from tests.support.devices.upgrades.progress import a_moving_rollout, a_summary
from tests.support.git.source.checks_forge import KEY, ChecksForge, ChecksHarness
from tests.support.git.source.patches import apply_patch
from tests.unit.workflows.follow.test_devices import an_enrolled_switch, declare

pytestmark = pytest.mark.ci


@dataclass
class MergeForge(ChecksForge):
    """Each commit is the merge of a pull request, which has the commit as its number."""

    async def find_status(self, sha, *, context):
        return self.statuses.get((sha, context), [None])[0]

    async def find_by_merge_commit(self, sha):
        return SimpleNamespace(number=sha)


class Network:
    def __init__(self, harness):
        self.harness = harness
        self.forge = harness.forge
        self.configs = {}
        self.rollouts = []
        self.device = None
        self.stored = []
        self.controller_configs = []
        self.find_stale_files = mock.AsyncMock()
        self.informers = defaultdict(lambda: mock.Mock(cache={}))
        self.restart()

    def restart(self, disabled=()):
        harness = self.harness
        documents = DocumentCache()
        self.reader = RevisionReader(documents, clones=CloneCache(harness.directory / "clones"))
        shared = mock.Mock(
            client=SimpleNamespace(clock=harness.clock, draw=float, collect=self.collect),
            reader=self.reader,
            revisions=harness.revisions,
            held=None,
        )
        informers = self.informers
        with mock.patch.object(monitor, "Informer", lambda _client, resource, **_: informers[resource.gvk.kind]):
            self.monitor = monitor.DeliveryMonitor(
                shared, documents, sources=informers["GitSource"], syncs=informers["Sync"], disabled=disabled
            )
        deps = replace(harness.teller._deps, find_stale_files=self.find_stale_files)
        harness.teller = ChecksReconciler(
            deps, lookup=lambda _: harness.tree, syncs=lambda _: harness.syncs, deliveries=self.monitor
        )
        self.monitor.get_stale_commits = harness.teller.get_stale_commits

    async def collect(self, path, *, keep, **_options):
        objects = self.rollouts if path == ROLLOUT.path(KEY.namespace) else self.configs.values()
        if path == DEVICE.path(KEY.namespace):
            objects = [self.device]
        if path == NETWORK_CONTROLLER_CONFIG.path(KEY.namespace):
            objects = self.controller_configs
        return SimpleNamespace(items=list(map(keep, objects)))

    async def merge(self, other_files=(), **vlans):
        """Commit the VLANs of some switches. The Sync applies them, and the switches wait."""
        files = {"README.md": self.harness.remote.head("main"), **dict(other_files)}
        for name, ids in vlans.items():
            source = {"inline": {"vlan": {"vlans": [{"id": number} for number in ids]}}}
            files[f"site/{name}.yaml"] = json.dumps(a_config(name, driftPolicy="revert", source=source))
        commit = self.harness.remote.commit(files)
        await self.harness.accept(commit)

        spec = {"sourceRef": {"name": KEY.name}, "path": "site"}
        self.harness.syncs = [{"metadata": KEY._asdict(), "spec": spec, "status": {"lastAppliedRevision": commit}}]
        for name in vlans:
            owner = f"c/{KEY.namespace}/{KEY.name}/{KEY.name}:config.cisco.vk/IOSXEConfig:{KEY.namespace}/{name}"
            metadata = {"namespace": KEY.namespace, "generation": 0, "annotations": {ANNOTATION_OWNER_ID: owner}}
            config = self.configs.setdefault(name, a_config(name, metadata=metadata, driftPolicy="revert"))
            config["metadata"]["generation"] += 1
            grant = {"generation": config["metadata"]["generation"], "commit": commit, "state": "Waiting"}
            records = self.record(config, commit)
            config.setdefault("status", {"history": []})["grant"] = {**grant, **records}
        return commit

    def record(self, config, commit):
        """Return what the manager records in the first grant of a commit."""
        state = read_state(config)
        declared = DeclaredConfig(file=f"site/{state.key.name}.yaml", commit=commit)
        (lacked,) = self.reader.list_earlier_commits(self.harness.revisions.get(KEY), [find_gap(state, declared)])
        records = build_records(state, replace(declared, lacked_commits=lacked))
        return {"commits": [item.to_dict() for item in records]} if records else {}

    async def merge_rollout(self, **spec):
        """Commit a rollout. The Sync applies it, and it runs."""
        rollout = a_moving_rollout()
        name = rollout["metadata"]["name"]
        declared = {**rollout, "metadata": {"name": name}, "spec": rollout["spec"] | spec}
        del declared["status"]
        owner = f"c/{KEY.namespace}/{KEY.name}/{KEY.name}:ops.cisco.vk/IOSXESoftwareRollout:{KEY.namespace}/{name}"
        rollout["metadata"] |= {"namespace": KEY.namespace, "annotations": {ANNOTATION_OWNER_ID: owner}}
        self.rollouts = [rollout]
        return await self.merge({"site/upgrade.yaml": json.dumps(declared)})

    async def merge_controller_config(self, phase, ready, reason):
        """Commit another spec of a network controller's config, which at once has this result."""
        generation = 1 + sum(obj["metadata"]["generation"] for obj in self.controller_configs)
        declared = a_controller_config(namespace=KEY.namespace, mode="apply", taskTimeout=f"{generation}m")
        owner = {ANNOTATION_OWNER_ID: f"c/{KEY.namespace}/{KEY.name}/{KEY.name}:a/B:c/d"}
        status = {
            "observedGeneration": generation,
            "phase": phase,
            "conditions": [a_condition(status=ready, reason=reason)],
        }
        metadata = {**declared["metadata"], "generation": generation, "annotations": owner}
        self.controller_configs = [{**declared, "metadata": metadata, "status": status}]
        return await self.merge({"site/controller.yaml": json.dumps(declared)})

    async def merge_device(self, device):
        """Commit a CiscoDevice. The Sync applies it, and the watch has not shown that yet."""
        self.device = device
        return await self.merge({"site/device.yaml": json.dumps(declare(device))})

    def watch_device(self, device):
        self.device = device
        informer = mock.Mock()
        self.monitor.share_devices(informer)
        change = SimpleNamespace(key=NamespacedName.from_object(device), values=(None, trim_device(device)))
        informer.add_handler.call_args.args[0](change)

    def finish(self, name, result="Applied"):
        status = self.configs[name]["status"]
        status["outcome"] = {"generation": status["grant"]["generation"], "result": result}
        status["history"].insert(0, {"commit": status["grant"]["commit"], "result": result, "trigger": "Change"})
        if result in ("Applied", "Unchanged"):
            status["lastAppliedCommit"] = status["grant"]["commit"]

    async def settle(self, *commits, passes=2, interval_s=10, watches=True):
        """Let the controllers run, and return the state of each commit on the forge."""
        self.harness.tree["status"]["commits"] = self.stored
        self.informers["GitSource"].cache = {KEY: self.harness.tree}
        self.informers["Sync"].cache = {KEY: self.harness.syncs[0]}
        if watches:
            self.informers["NetworkControllerConfig"].cache = {
                NamespacedName.from_object(obj): trim_object(obj) for obj in self.controller_configs
            }
            self.informers["IOSXEConfig"].cache = {
                NamespacedName.from_object(obj): trim_config(obj) for obj in self.configs.values()
            }
            self.informers[ROLLOUT.gvk.kind].cache = {
                NamespacedName.from_object(obj): trim_rollout(obj) for obj in self.rollouts
            }
        for _ in range(passes):
            self.harness.passes(interval_s)
            await self.monitor.reconcile(KEY)
            assert await self.harness.tell() > 0
        posted = [await self.forge.find_status(commit, context=CONTEXT) for commit in commits]

        # In every test, the GitSource gets what the forge has.
        if (judged := self.monitor.get_delivery(KEY)) is not None:
            self.stored = [item.to_dict() for item in judged.commits]
            states = {item.commit: item.state for item in judged.commits}
            assert [states.get(commit) or state for commit, state in zip(commits, posted, strict=True)] == posted
        return posted

    @property
    def delivered(self):
        return self.monitor.get_delivery(KEY).condition.status


@pytest.fixture
async def network(tmp_path):
    made = Network(await ChecksHarness.make(tmp_path, forge=MergeForge()))
    first = await made.merge(sw1=[1], sw2=[1])
    made.finish("sw1")
    made.finish("sw2")
    assert await made.settle(made.harness.root, first) == [None, "success"]
    return made


@pytest.mark.parametrize(
    ("result", "state", "status"), [("Applied", "success", "True"), ("RolledBack", "failure", "False")]
)
async def test_a_merge_is_pending_until_its_last_switch_has_a_result_and_then_nothing_is_written(
    network, result, state, status
):
    commit = await network.merge(sw1=[1, 2], sw2=[1, 2])
    network.finish("sw1")
    assert (await network.settle(commit), network.delivered) == (["pending"], "Unknown")
    network.finish("sw2", result)
    assert (await network.settle(commit), network.delivered) == ([state], status)
    assert result in network.forge.comments[commit]
    assert "Waiting" not in network.forge.comments[commit]

    network.forge.writes.clear()
    await network.settle(passes=10)
    network.restart()
    await network.settle(passes=10)
    assert network.forge.writes == []


async def test_overtaken_commits_get_their_own_results_after_a_restart(network):
    first = await network.merge(sw1=[1, 2])
    await network.settle()
    second = await network.merge(sw2=[1, 2])
    text = await network.merge()
    network.restart()
    assert await network.settle(first, second, text) == ["pending", "pending", "success"]
    assert network.delivered == "Unknown"
    network.finish("sw1", "RolledBack")
    network.finish("sw2")
    assert await network.settle(first, second) == ["failure", "success"]
    assert network.delivered == "False"

    revert = await network.merge(sw1=[1])
    network.finish("sw1", "Unchanged")
    assert (await network.settle(first, revert), network.delivered) == (["failure", "success"], "True")


@pytest.mark.parametrize(("vlans", "before", "after"), [([1, 2, 3], "pending", "success"), ([1], "failure", "failure")])
async def test_an_unwritten_change_succeeds_with_a_later_commit_only_if_that_keeps_it(network, vlans, before, after):
    first = await network.merge(sw1=[1, 2])
    second = await network.merge(sw1=vlans)
    assert await network.settle(first, second) == [before, "pending"]
    network.finish("sw1")
    assert await network.settle(first, second) == [after, "success"]


async def test_a_commit_that_only_waits_behind_an_outage_is_pending_and_the_outage_fails(network):
    outage = await network.merge(sw1=[])
    later = await network.merge(sw1=[2])
    hold = {"reason": "ConsentRequired", "outageCommits": [outage], "waitsBehind": True}
    network.configs["sw1"]["status"]["grant"] |= hold
    assert (await network.settle(outage, later, passes=3), network.delivered) == (["failure", "pending"], "False")
    assert "gitops-ctl consent waiting" in network.forge.comments[outage]
    assert "gitops-ctl consent waiting" not in network.forge.comments[later]


async def test_the_comment_of_a_held_commit_has_the_patch_that_the_grant_asks_for(network, tmp_path):
    file = "site/sw1.yaml"
    outage = await network.merge(sw1=[])
    declared = yaml.safe_dump(a_config("sw1", driftPolicy="revert", metadata={"namespace": KEY.namespace}))
    later = await network.merge({"site/note.txt": ""}, sw1=[2])
    await network.merge({file: declared})
    due = {ANNOTATION_ALLOW_OUTAGE: f"sw1:vlan-1; spec sha256:{'a' * 64}", ANNOTATION_ALLOW_OUTSIDE_WINDOW: "sha256:b"}
    consents = [{"annotation": key, "value": value, "file": file} for key, value in due.items()]
    hold = {"reason": "ConsentRequired", "outageCommits": [outage], "waitsBehind": True, "dueConsents": consents}
    network.configs["sw1"]["status"]["grant"] |= hold
    await network.settle(outage, later, passes=3)

    (tmp_path / "clone/site").mkdir(parents=True)
    (tmp_path / "clone" / file).write_text(declared)
    apply_patch(network.forge.comments[outage], tmp_path / "clone")

    signed = yaml.safe_load((tmp_path / "clone" / file).read_text())["metadata"]["annotations"]
    assert signed == {ANNOTATION_ALLOW_OUTAGE: due[ANNOTATION_ALLOW_OUTAGE]}
    assert ANNOTATION_ALLOW_OUTAGE not in network.forge.comments[later]


async def test_a_halted_change_is_offered_for_one_device_and_in_no_patch(network):
    commit = await network.merge(sw1=[2], sw2=[2])
    for name, config in network.configs.items():
        consent = {"annotation": ANNOTATION_ALLOW_HALTED_CHANGE, "value": "sha256:a", "file": f"site/{name}.yaml"}
        config["status"]["grant"] |= {"state": "Denied", "reason": "CommitFailed", "dueConsents": [consent]}
    await network.settle(commit, passes=3)

    comment = network.forge.comments[commit]
    assert (comment.count(f"{ANNOTATION_ALLOW_HALTED_CHANGE}: "), "```diff" in comment) == (1, False)


async def test_the_consent_of_an_object_that_its_sync_holds_is_offered(network, tmp_path):
    cluster = a_cluster(namespace=KEY.namespace)
    files = {"site/cluster.yaml": yaml.safe_dump(cluster)}
    applied = network.harness.syncs[0]["status"]
    commit = await network.merge(files)
    place = {"object": str(ObjectId.from_object(cluster)), "file": "site/cluster.yaml"}
    consent = {**place, "annotation": ANNOTATION_CONFIRM_SWITCH, "value": "replaced"}
    held = [{**place, "reason": "ConsentMissing", "consent": consent}]
    network.harness.syncs[0]["status"] = {**applied, "lastAttemptedRevision": commit, "held": held}
    await network.settle(commit, passes=3)

    clone = RepoBuilder(tmp_path / "clone")
    clone.commit(files)
    apply_patch(network.forge.comments[commit], clone.path)
    signed = yaml.safe_load((clone.path / "site/cluster.yaml").read_text())
    assert signed["metadata"]["annotations"] == {ANNOTATION_CONFIRM_SWITCH: "replaced"}


async def test_a_failure_stands_if_the_status_has_no_record_of_its_commit(network):
    first = await network.merge(sw1=[1, 2])
    await network.merge(sw1=[1])
    network.finish("sw1")
    assert await network.settle(first) == ["failure"]
    del network.configs["sw1"]["status"]["grant"]["commits"]
    network.restart()
    assert await network.settle(first) == ["failure"]


async def test_a_failure_is_in_the_comment_as_soon_as_it_is_in_the_status(network):
    commit = await network.merge(sw1=[1, 2], sw2=[1, 2])
    await network.settle()
    network.finish("sw1")
    await network.settle(passes=1, interval_s=60)
    network.finish("sw2", "RolledBack")
    assert await network.settle(commit, passes=1, interval_s=1) == ["failure"]
    assert "RolledBack" in network.forge.comments[commit]


@pytest.mark.parametrize(
    ("phase", "target", "state", "status", "totals"),
    [
        ("Succeeded", "Succeeded", "success", "True", "5 Applied"),
        ("Failed", "Failed", "failure", "False", "5 Failed"),
        ("AwaitingApproval", "Planned", "pending", "False", "5 Paused"),
        ("Cancelled", "Cancelled", "failure", "True", "5 Superseded"),
    ],
)
async def test_a_merge_with_an_upgrade_succeeds_only_with_the_upgrade(network, phase, target, state, status, totals):
    commit = await network.merge_rollout()
    assert "success" not in await network.settle(commit, watches=False)
    assert network.monitor.get_delivery(KEY).revision != commit
    assert (await network.settle(commit), network.delivered) == (["pending"], "Unknown")

    network.rollouts[0]["status"] |= {"phase": phase, "targets": [a_summary(n, target) for n in range(1, 6)]}
    assert (await network.settle(commit, interval_s=60), network.delivered) == ([state], status)
    assert totals in network.forge.comments[commit]


async def test_a_refused_write_to_a_network_controller_fails_its_commit_and_an_old_success_does_not_hide_it(network):
    first = await network.merge_controller_config("InSync", "True", "InSync")
    assert (await network.settle(first), network.delivered) == (["success"], "True")

    second = await network.merge_controller_config("Failed", "False", "ApplyFailed")
    assert "success" not in await network.settle(second, watches=False)
    assert (await network.settle(second), network.delivered) == (["failure"], "False")
    assert "gitops-ctl explain nccfg/campus --refusals" in network.forge.comments[second]


@pytest.mark.parametrize("later_commits", [0, 2])
async def test_a_good_status_is_delivered_only_when_it_names_the_new_document_however_long_it_lasts(
    network, later_commits
):
    def build_files(sites):
        data = {"nac.yaml": json.dumps({"demo": {"sites": sites, "wireless": {}}})}
        config_map = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "data"}, "data": data}
        return {"site/data.yaml": json.dumps(config_map)}

    def compare(sites):
        digest = digest_sections({"sites": sites, "wireless": {}}, ["sites", "wireless"], {})
        network.controller_configs[0]["status"]["lastAppliedHash"] = digest

    await network.merge(build_files({}))
    await network.merge_controller_config("InSync", "True", "InSync")
    network.controller_configs[0]["spec"]["source"] = {"configMapRef": {"name": "data", "key": "nac.yaml"}}
    compare({})
    await network.settle(passes=1, interval_s=0)
    assert network.delivered == "True"

    await network.merge(build_files({"areas": []}))
    for _ in range(later_commits):
        await network.merge()
    await network.settle(interval_s=600)
    assert network.delivered == "Unknown"

    compare({"areas": []})
    await network.settle(passes=1, interval_s=0)
    assert network.delivered == "True"


@pytest.mark.quick
async def test_a_move_without_approval_fails_until_a_later_commit_approves_it(network):
    switch = an_enrolled_switch(KEY.namespace, KEY.name)
    added = await network.merge_device(switch.device)
    network.watch_device(switch.device)
    assert (await network.settle(added), network.delivered) == (["pending"], "Unknown")
    network.watch_device(switch.settle().device)
    assert (await network.settle(added), network.delivered) == (["success"], "True")

    switch.device["metadata"]["labels"][ZONE] = "hall-2"
    move = await network.merge_device(switch.device)
    assert await network.settle(move, interval_s=600) == [None]
    assert network.monitor.get_delivery(KEY).revision == added
    network.watch_device(switch.device)
    assert (await network.settle(move, interval_s=600), network.delivered) == (["pending"], "Unknown")

    switch.step()
    network.watch_device(switch.device)
    assert (await network.settle(move, interval_s=60), network.delivered) == (["failure"], "False")
    recorded = switch.status["topologyProjection"]["effectiveLabelHash"]
    assert f'`site/device.yaml`:\n\n```yaml\n{APPROVE_RECLASSIFICATION}: "{recorded}"' in network.forge.comments[move]

    switch.device["metadata"]["annotations"][APPROVE_RECLASSIFICATION] = recorded
    approval = await network.merge_device(switch.device)
    network.watch_device(switch.device)
    assert (await network.settle(approval), network.delivered) == (["pending"], "Unknown")
    switch.step()
    network.watch_device(switch.device)
    states = await network.settle(move, approval, passes=3, interval_s=60)
    assert (states, network.delivered) == (["success", "success"], "True")


async def test_a_kind_whose_job_this_manager_does_not_run_is_never_delivered(network):
    network.restart(disabled=["network_controllers"])
    commit = await network.merge_controller_config("InSync", "True", "InSync")
    assert await network.settle(commit) == ["pending"]
    assert "NotAssessed" in network.forge.comments[commit]


async def test_the_commit_that_cancels_an_upgrade_succeeds(network):
    request = await network.merge_rollout()
    cancel = await network.merge_rollout(control={"revision": 1, "cancel": True})
    network.rollouts[0]["status"]["phase"] = "Cancelled"
    assert await network.settle(request, cancel) == ["failure", "success"]


@pytest.mark.quick
async def test_an_upgrade_that_a_later_commit_removes_fails(network):
    request = await network.merge_rollout()
    await network.settle()
    removal = await network.merge({"site/upgrade.yaml": ""})
    network.rollouts = []
    assert await network.settle(request, removal) == ["failure", "success"]


@pytest.mark.quick
def test_a_switch_that_only_has_the_image_waits_for_its_reload():
    reloaded = a_summary(1, "Succeeded", leafName=activation_child_name("leaf-1"))
    rollout = a_moving_rollout(targets=[reloaded, a_summary(2, "Succeeded")])
    rollout["spec"]["plan"]["activationWindow"] = {"notBefore": MOMENT}
    stages = {step.name: step.stage for step in trim_rollout(rollout).steps}
    assert (stages["switch-1"], stages["switch-2"]) == ("Applied", "Waiting")


@pytest.mark.quick
async def test_a_short_block_does_not_fail_a_commit(network):
    commit = await network.merge(sw1=[1, 2])
    await network.settle()
    network.finish("sw1", "Blocked")
    assert await network.settle(commit, passes=1) == ["pending"]
    assert await network.settle(commit, passes=1) == ["failure"]


@pytest.mark.quick
async def test_a_commit_with_stale_resolved_files_fails_and_stays_failed(network):
    commit = await network.merge()
    stale = {"type": "ResolvedFilesStale", "status": "True", "reason": "ResolvedFilesStale", "message": ""}
    network.harness.status["conditions"].append({**stale, "lastTransitionTime": MOMENT})
    assert (await network.settle(commit), network.delivered) == (["failure"], "False")
    assert await network.settle(commit, await network.merge()) == ["failure", "success"]


@pytest.mark.parametrize("vlans", [{}, {"sw1": [1, 2]}])
@pytest.mark.parametrize(
    ("report", "state"), [(StaleReport(()), "success"), (StaleReport(("stale",)), "failure"), (None, "pending")]
)
async def test_a_commit_that_was_overtaken_before_its_files_were_compared_is_compared_once(
    network, vlans, report, state
):
    network.find_stale_files.return_value = report
    first = await network.merge(**vlans)
    second = await network.merge()
    network.finish("sw1")
    fresh = {"type": "ResolvedFilesStale", "status": "False", "reason": "UpToDate", "message": ""}
    network.harness.status["conditions"].append({**fresh, "lastTransitionTime": MOMENT})

    assert await network.settle(first, second, passes=4) == [state, "success"]
    assert [call.args[0].commit for call in network.find_stale_files.await_args_list] == [first]


@pytest.mark.quick
async def test_the_result_of_the_last_commit_does_not_pass_for_a_new_one(network):
    stored = view_as(
        GitSourceStatus, {**network.harness.status, "conditions": [{"type": "Delivered", "status": "True"}]}
    )
    old = parse_snapshot(parse_git_source(network.harness.tree).status, trusted=True)
    commit = await network.merge(sw1=[1, 2])
    assert await network.settle(commit, watches=False) == [None]

    new = replace(old, observed=None, accepted=replace(old.accepted, revision=commit))
    for evaluated in (network.monitor.get_delivery(KEY), None):
        assert select_condition(old, stored, evaluated).status == "True"
        assert select_condition(new, stored, evaluated).status == "Unknown"


async def test_a_waiting_upgrade_hides_no_delivery_and_the_condition_names_its_commit_also_after_many(network):
    upgrade = await network.merge_rollout()
    network.rollouts[0]["status"] |= {"phase": "AwaitingApproval", "targets": []}
    await network.settle()
    vlan = await network.merge(sw1=[1, 2])
    await network.settle(vlan)
    assert network.monitor.get_delivery(KEY).condition.message.startswith(vlan[:12])

    network.finish("sw1")
    network.restart()
    assert await network.settle(vlan, upgrade) == ["success", "pending"]
    assert [(item["commit"], item["state"]) for item in network.stored[:2]] == [(vlan, "success"), (upgrade, "pending")]
    condition = network.monitor.get_delivery(KEY).condition
    assert (condition.status, condition.reason, condition.message[:12]) == ("False", "NotWritten", upgrade[:12])

    later = [await network.merge() for _ in range(21)]
    await network.settle()
    assert [item["commit"] for item in network.stored] == later[:0:-1]
    assert network.monitor.get_delivery(KEY).condition == condition

    await network.merge(sw2=[1, 2])  # for a while, the condition is about this one
    await network.settle()
    network.finish("sw2")
    await network.settle()
    assert network.monitor.get_delivery(KEY).condition == condition


def test_a_failure_that_no_known_commit_explains_blames_none():
    failed = FollowStep("IOSXEConfig", KEY.namespace, "sw1", CommitStage.FAILED)
    waiting = FollowStep("IOSXEConfig", KEY.namespace, "sw2", CommitStage.WAITING)
    assert find_awaited_commit("tip", [failed, waiting], {"tip": build_delivery("tip", [waiting])}) == ""


async def test_each_new_state_of_a_commit_asks_for_one_write_of_the_source(network):
    network.monitor.on_condition = mock.Mock()
    commit = await network.merge(sw1=[1, 2])
    waiting = build_waiting_condition(commit)
    network.harness.tree["status"]["conditions"].append(
        a_condition(type=waiting.type, status=waiting.status, reason=waiting.reason, message=waiting.message)
    )
    assert (await network.settle(commit), network.monitor.on_condition.call_count) == (["pending"], 1)
    network.finish("sw1")
    assert (await network.settle(commit), network.monitor.on_condition.call_count) == (["success"], 2)


@pytest.mark.parametrize(
    ("earlier", "recent", "tip", "expected"),
    [
        ("", "abc", "c", "c"),  # nothing is known of the commits before the first start
        ("b", "abcd", "d", "dcb"),
        ("b", "ab", "e", "eb"),  # a tip that is not accepted
        ("Eb", "abc", "c", "ceb"),  # a recovery has skipped the rejected one
        ("db", "abcd", "d", "dcb"),
        ("eb", "abc", "c", "cb"),  # it has left the branch without a result
    ],
)
def test_the_commits_with_a_result_are_in_the_order_of_the_branch(earlier, recent, tip, expected):
    results = [
        CommitResult(commit=name.lower() * 40, state="failure" if name.isupper() else "pending") for name in earlier
    ]
    commits = list_reported_commits(results, [name * 40 for name in recent], tip=tip * 40)
    assert "".join(commit[0] for commit in commits) == expected
