"""What each object waits for, and that the command shown for it is one that the command line accepts."""

import shlex
from datetime import UTC, datetime

import click
import pytest

from gitops_ctl.api.names import ANNOTATION_ALLOW_NODE_DROP
from gitops_ctl.api.write_holds import Pause
from gitops_ctl.cli.main import cli
from gitops_ctl.clusters.scheduling.queues.migration import CONDITION as QUEUE_CONDITION
from gitops_ctl.core.next_step import FILE, NextStep
from gitops_ctl.jobs.registry import get_description
from gitops_ctl.jobs.state import get_key
from gitops_ctl.jobs.verdict import judge_object
from gitops_ctl.sync.prune.plan import format_consent_hint
from gitops_ctl.web.snapshot import Snapshot
from gitops_ctl.web.waits import list_waits
from tests.support.api.documents import a_condition, a_source, a_sync, with_status
from tests.support.api.network_controllers import a_controller
from tests.support.api.proposals import a_proposal
from tests.support.api.rollouts import a_control, a_device, a_policy_snapshot
from tests.support.api.topology import a_topology_source
from tests.support.api.write_holds import a_paused_sync
from tests.support.devices.config.configs import DIGEST, a_config, a_plan
from tests.support.devices.upgrades.progress import a_moving_rollout, a_summary
from tests.support.devices.upgrades.simulation.environment import RolloutSimulation

COMMIT = "c" * 40
UID = "0b1c2d3e-0000-4000-8000-123456789abc"
OFF = "DeviceUnreachable"
PULL = "https://git.example.net/net/fabric/pulls/7"


def find_waits(*objects):
    kinds = {}
    for obj in objects:
        kinds.setdefault(obj["kind"], {})[get_key(obj)] = obj
    return list_waits(Snapshot(datetime(2026, 11, 30, tzinfo=UTC), kinds))


def failing(obj, reason, *conditions, message="", **status):
    ready = a_condition(status="False", reason=reason, message=message)
    return with_status(obj, conditions=[ready, *conditions], **status)


def holding(*entries):
    held = [{"object": "Job.batch/team-a/load", "file": "jobs/load all.yaml", **entry} for entry in entries]
    return failing(a_sync(), "ObjectsHeld", held=held, counts={"held": len(held)})


def config(state, reason, *, consents=(), halt=None, **status):
    grant = {"generation": 1, "state": state, "reason": reason, "consents": consents, "commit": COMMIT, "halt": halt}
    obj = a_config(metadata={"namespace": "team-a", "generation": 1})
    return failing(obj, "RolledBack", grant=grant, **status)


def planned(**status):
    return a_moving_rollout(effectivePolicy={"epoch": 1, "policy": a_policy_snapshot()}, **status)


def unapproved():
    obj = planned(phase="AwaitingApproval", approval={}, targets=[])
    obj["spec"].pop("approval", None)
    return obj


def paused():
    obj = planned(phase="Paused")
    obj["spec"]["control"] = a_control(pause=True)
    return obj


ROLLOUT = unapproved()["metadata"]["name"]
PLAN = unapproved()["status"]["frozenPlan"]["hash"]
BLOCKED_PRUNE = a_condition(
    type="PruneBlocked", reason="PruneBlocked", message=format_consent_hint(DIGEST, ends_sync=False)
)
CASES = {
    "suspended source": (a_source(suspend=True), "resume gsrc/network -n team-a"),
    "failed fetch": (failing(a_source(), "FetchFailed"), "reconcile gsrc/network -n team-a"),
    "stale source": (
        with_status(a_source(), conditions=[a_condition(), a_condition(type="SourceStale", reason="TipTooOld")]),
        "reconcile gsrc/network -n team-a",
    ),
    "rejected commit": (
        failing(a_source(), "Unsigned", rejected={"recoverCommand": f"gitops-ctl recover revert {COMMIT}"}),
        f"recover revert {COMMIT}",
    ),
    "suspended Sync": (a_sync(suspend=True), "resume gsync/fabric -n team-a"),
    "paused devices": (
        with_status(
            a_paused_sync(Pause(by="oncall", namespace="net", names=frozenset("ab"))), conditions=[a_condition()]
        ),
        "resume a b -n net",
    ),
    "blocked prune": (
        failing(a_sync(), "PruneBlocked", BLOCKED_PRUNE, blockedPruneDigest=DIGEST),
        f"consent prune {DIGEST} FILE --name fabric",
    ),
    "immutable field": (
        holding({"reason": "RecreateRequired", "recreateUid": UID}),
        f"consent recreate {UID} 'jobs/load all.yaml' --name load",
    ),
    "missing permission": (
        holding({"reason": "DependencyNotReady"}, {"reason": "Forbidden"}),
        "rights fabric -n team-a",
    ),
    "invalid document": (holding({"reason": "DocumentInvalid"}), "diff fabric -n team-a"),
    "unhealthy object": (failing(a_sync(), "HealthCheckFailed"), "reconcile gsync/fabric -n team-a"),
    "mass removal": (
        config("Waiting", "ConsentRequired", plan=a_plan(consentsNeeded=["MassRemoval"])),
        "consent waiting --only mass-removal",
    ),
    "rollback despite a consent": (
        config(
            "Granted",
            "RetryAllowed",
            consents=[{"type": "MassRemoval", "digest": DIGEST}],
            plan=a_plan(consentsNeeded=["MassRemoval"]),
        ),
        "reconcile access-1 -n team-a",
    ),
    "blocker before a consent": (
        config("Waiting", "DeviceBlocked", plan=a_plan(consentsNeeded=["MassRemoval"], blockers=[{"reason": "X"}])),
        "reconcile access-1 -n team-a",
    ),
    "reported drift": (
        with_status(a_config(metadata={"namespace": "team-a"}), conditions=[a_condition()], drift={"total": 2}),
        "nac diff --observed --device access-1 -n team-a",
    ),
    "approval": (unapproved(), f"rollout approve FILE planHash={PLAN} --name {ROLLOUT}"),
    "pause": (paused(), f"rollout resume {ROLLOUT} -n team-a"),
    "failed rollout": (planned(phase="Failed"), f"explain rollout {ROLLOUT} -n team-a"),
    "blocked device": (
        planned(targets=[a_summary(1, "Blocked", reason="ClaimHistoryLost")]),
        f"explain rollout {ROLLOUT} -n team-a",
    ),
    "declined proposal": (failing(a_proposal(), "Declined", phase="Closed"), "proposal reopen site-1-cni -n team-a"),
    "controller": (failing(a_controller(), "Unreachable"), "explain NetworkController/campus -n team-a"),
    "node drop": (
        failing(a_topology_source(), "Stale", blockedDropDigest=DIGEST),
        f"consent node-drop {DIGEST} FILE --name hall-7",
    ),
    "a digest in a message": (
        failing(a_topology_source(), "Stale", message=f"{ANNOTATION_ALLOW_NODE_DROP}: {DIGEST}"),
        "explain Stale",
    ),
}


def parse_command_line(words):
    """Parse as `gitops-ctl` does, and run nothing."""
    command, context = cli, click.Context(cli)
    while isinstance(command, click.Group):
        _, command, words = command.resolve_command(context, list(words))
    command.make_context(command.name, list(words))


@pytest.mark.parametrize(("obj", "expected"), CASES.values(), ids=CASES)
def test_a_wait_shows_the_command_that_clears_it(obj, expected, tmp_path, monkeypatch):
    (wait,) = find_waits(obj)
    assert wait.steps[0].format_command() == f"gitops-ctl {expected}"
    monkeypatch.chdir(tmp_path)
    (tmp_path / "jobs").mkdir()
    for name in (FILE, "jobs/load all.yaml", "admin.kubeconfig"):
        (tmp_path / name).touch()
    for step in wait.steps:
        parse_command_line(shlex.split(step.format_command(("--kubeconfig", "admin.kubeconfig")))[1:])


@pytest.mark.parametrize(
    "obj",
    [
        a_sync(),
        failing(a_sync(), "DependencyNotReady"),
        config("Halted", "CommitFailed", halt={"digest": DIGEST, "commit": COMMIT, "config": "team-a/access-1"}),
        planned(),
        with_status(a_proposal(), phase="Pending"),
    ],
)
def test_what_progresses_or_waits_for_another_object_needs_no_person(obj):
    assert [wait.steps for wait in find_waits(obj)] == [()]


@pytest.mark.ci
async def test_prepared_devices_wait_for_an_activation_and_after_a_cancel_for_their_release():
    harness = RolloutSimulation(1, strategy="PrepareOnly", decides=True)
    commands = []
    for phase in ("Succeeded", "Cancelled"):
        await harness.finish(until=lambda phase=phase: harness.status["phase"] == phase)
        harness.persons.decides = False
        (wait,) = find_waits(harness.rollout, *harness.upgrades())
        commands.append(wait.steps[0].words[1:3])
        times = {"START": "2030-01-31T22:00:00Z", "END": "2030-01-31T23:00:00Z"}
        parse_command_line([times.get(word, word) for word in wait.steps[0].words[1:]])
        await harness.persons.ask(cancel=True)
    assert commands == [("rollout", "activate"), ("rollout", "invalidate")]


def test_a_declined_pull_request_shows_on_its_rollout_with_the_way_back_on_the_forge():
    rollout = unapproved()
    subject = {"kind": rollout["kind"], "namespace": "team-a", "name": ROLLOUT}
    proposal = failing(a_proposal(), "DeclinedByHuman", phase="Closed", url=PULL)
    proposal["spec"] |= {"reason": f"rollout-approval/team-a/{ROLLOUT}", "subject": subject}

    (wait,) = find_waits(rollout, proposal)
    assert (wait.item["declinedPullRequest"], "pullRequest" in wait.item) == (PULL, False)
    assert [step.url for step in wait.steps] == [PULL, ""]
    for obj in (rollout, proposal):
        live = Snapshot(datetime(2026, 11, 30, tzinfo=UTC), {"Proposal": {get_key(proposal): proposal}})
        message = judge_object(get_description(obj["kind"]), obj, live).to_json()["message"]
        assert ("Reopen" in message, PULL in message, "declined" in message) == (True, True, obj is rollout)


def test_a_held_switch_that_is_off_shows_its_outage_too_and_its_device_adds_no_card():
    held = config("Waiting", "DeviceBlocked", outcome={"generation": 1, "result": "Blocked", "reason": OFF})
    held["status"]["conditions"] = [a_condition(status="False", reason=OFF)]
    held["status"]["grant"]["pendingOutages"] = [{"commits": [COMMIT], "consent": "access-2:vlan-10; spec x; after y"}]
    device = a_device(name=held["spec"]["deviceRef"]["name"])
    device["metadata"]["namespace"] = "team-a"

    off, outage = find_waits(held, device)
    assert (off.reason, "may be off" in off.message) == (OFF, True)
    assert (outage.reason, outage.commit, "access-2:vlan-10" in outage.message) == ("ConsentRequired", COMMIT, True)
    assert outage.steps[0].words[:2] == ("git", "revert")


def test_what_is_settled_waits_for_nothing():
    ready = [with_status(obj, conditions=[a_condition()]) for obj in (a_source(), a_sync())]
    merged = with_status(a_proposal(), phase="Merged", conditions=[a_condition()])
    assert find_waits(*ready, merged, a_device(), planned(phase="Succeeded")) == []


def test_failures_come_before_decisions_and_those_before_progress():
    waits = find_waits(a_source(), a_sync(suspend=True), with_status(a_device(), phase="Error"))
    assert [wait.item["kind"] for wait in waits] == ["CiscoDevice", "Sync", "GitSource"]


def test_the_pull_request_of_a_waiting_rollout_is_its_first_step():
    subject = {"kind": "IOSXESoftwareRollout", "namespace": "team-a", "name": ROLLOUT}
    proposal = with_status(a_proposal(subject=subject), phase="Open", url=PULL)
    (wait,) = find_waits(unapproved(), proposal)
    assert [step.url for step in wait.steps] == [PULL, ""]
    assert [wait.item["kind"] for wait in find_waits(proposal)] == ["Proposal"]


def test_a_proposal_on_a_plain_git_server_is_merged_by_its_commit():
    (wait,) = find_waits(with_status(a_proposal(), phase="Open", branch="gitops-ctl/x", headCommit=COMMIT))
    assert [step.format_command() for step in wait.steps] == [
        "git fetch origin gitops-ctl/x",
        f"git merge --no-ff -S {COMMIT}",
    ]


@pytest.mark.parametrize("rule", ["no rule", "rule 2 (verbs edit; roles network)"])
def test_a_signer_is_not_said_to_lack_a_role_if_the_cause_is_another(rule):
    rejected = {"person": "author", "rule": rule, "recoverCommand": f"gitops-ctl recover revert {COMMIT}"}
    (wait,) = find_waits(failing(a_source(), "PathNotAuthorised", message="requires 2 people", rejected=rejected))
    assert "lacks" not in wait.message


def test_a_drain_is_explained_before_its_consent():
    waiting = a_condition(type=QUEUE_CONDITION, status="False", reason="AwaitingDrainApproval")
    (wait,) = find_waits({"kind": "ClusterQueue", "metadata": {"name": "gpu"}, "status": {"conditions": [waiting]}})
    assert [step.format_command() for step in wait.steps] == [
        "gitops-ctl explain queue gpu",
        "gitops-ctl consent drain DIGEST FILE --name gpu",
    ]


def test_only_the_first_holds_become_tasks():
    assert len(find_waits(holding(*[{"reason": "ApplyRefused"}] * 50))) == 5


def test_a_command_in_a_message_is_not_offered():
    (wait,) = find_waits(holding({"reason": "ApplyRefused", "message": "run `gitops-ctl status; touch x`"}))
    assert [step.format_command() for step in wait.steps] == ["gitops-ctl diff fabric -n team-a"]


@pytest.mark.parametrize(
    ("file", "word"),
    [
        ("$(touch x); a.yaml", "$(touch x); a.yaml"),
        ("--help", "./--help"),
        ("a\nb", FILE),
        ("x (rendered)", FILE),
        ("", FILE),
    ],
)
def test_a_file_name_from_git_is_one_harmless_word(file, word):
    assert shlex.split(NextStep("", ("cat", FILE)).with_file(file).format_command()) == ["cat", word]


def test_a_halt_by_a_deleted_object_has_the_revert_and_the_consent():
    halt = {"digest": DIGEST, "commit": COMMIT, "config": "team-a/deleted"}
    (wait,) = find_waits(config("Halted", "CommitFailed", halt=halt))
    assert [step.words[1] for step in wait.steps] == ["revert", "explain", "consent"]


@pytest.mark.parametrize(
    ("phase", "reason", "is_failure"), [("Paused", "WritesPaused", False), ("Failed", "Halted", True)]
)
def test_an_upgrade_is_red_when_it_halts_and_not_during_a_pause(phase, reason, is_failure):
    rollout = planned(phase=phase, conditions=[{"type": "Ready", "status": "False", "reason": reason}])
    rollout["spec"]["plan"]["targets"] = {"selector": {}, "devices": ["switch-1"]}
    (wait,) = find_waits(rollout)
    assert (wait.reason, wait.is_failure, bool(wait.steps)) == (reason, is_failure, is_failure)
