"""How far a commit got on a device, and which IOSXEConfigs it changed."""

import pytest
import yaml

from gitops_ctl.devices.config.explain.commit_specs import load_changed_specs
from gitops_ctl.devices.config.explain.progress import assess_progress, list_commits
from gitops_ctl.devices.config.explain.verdict import judge_device
from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.trust.checkout import open_checkout
from tests.support.api.documents import a_condition
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.devices.config.configs import MOMENT, a_config, an_outcome

EARLIER, COMMIT, LATER = "a" * 40, "b" * 40, "c" * 40


def build(grant="Granted Completed", *, origin=COMMIT, policy="revert", ready="InSync", halt=None, terms=(), **status):
    state, reason = grant.split()
    return {
        **a_config(metadata={"generation": 1}, driftPolicy=policy),
        "status": {
            "observedGeneration": 1,
            "phase": "InSync",
            "conditions": [a_condition(reason=ready)],
            "grant": {"generation": 1, "state": state, "reason": reason, "commit": origin, "halt": halt, **dict(terms)},
            **status,
        },
    }


def write(result, **members):
    return {**an_outcome(result), "commit": COMMIT, "trigger": "Change", **members}


def record(result, **terms):
    """Return the members of a grant for a later commit, whose record has this result for the commit."""
    commits = [{"commit": LATER, "result": "Current"}, {"commit": COMMIT, "result": result}]
    return {"origin": LATER, "terms": {"commits": commits, **terms}}


LOST = write("RolledBack", reason="ManagementPathLost")
REPORT = {"grant": "ReadOnly ReportOnly", "policy": "report"}
CASES = {
    "not applied by the Sync": (build(origin=EARLIER, outcome=an_outcome("Applied")), CommitStage.WAITING, ""),
    "lost in an earlier write": (
        {
            **build(origin=EARLIER, ready="DeviceUnreachable", attempt="{}", outcome=an_outcome("Failed")),
            "metadata": {"name": "access-1", "namespace": "campus", "generation": 2},
        },
        CommitStage.BLOCKED,
        "DeviceUnreachable",
    ),
    "outcome of an older spec": (
        build("Waiting CanaryPending", outcome=an_outcome("Applied", 0)),
        CommitStage.WAITING,
        "CanaryPending",
    ),
    "writing": (build("Granted Canary", phase="Applying", ready="Committing"), CommitStage.WRITING, "Committing"),
    "not read back": (
        build(outcome=write("Applied"), phase="Verifying", ready="Verifying"),
        CommitStage.WRITING,
        "Verifying",
    ),
    "applied": (build(outcome=write("Applied")), CommitStage.APPLIED, ""),
    "already there": (build(outcome=write("Unchanged")), CommitStage.UNCHANGED, ""),
    "not saved": (build(outcome=write("Applied"), unsaved=True, ready="SaveFailed"), CommitStage.BLOCKED, "SaveFailed"),
    "unverified": (build(outcome=write("Applied"), ready="ValueUnverified"), CommitStage.UNVERIFIED, "ValueUnverified"),
    "rolled back": (build(outcome=LOST), CommitStage.ROLLED_BACK, "ManagementPathLost"),
    "halted": (build("Halted CommitFailed"), CommitStage.HALTED, "CommitFailed"),
    "about to go back": (build("Halted UndoPending", outcome=write("Applied")), CommitStage.WAITING, "UndoPending"),
    "cannot go back": (build("Halted UndoNotStarted", outcome=write("Applied")), CommitStage.HALTED, "UndoNotStarted"),
    "gone back": (build("Halted CommitFailed", undo=an_outcome("Undone")), CommitStage.ROLLED_BACK, "Undone"),
    "consent": (build("Waiting ConsentRequired"), CommitStage.BLOCKED, "ConsentRequired"),
    "unreachable": (
        build(outcome=write("Blocked", reason="DeviceUnreachable")),
        CommitStage.BLOCKED,
        "DeviceUnreachable",
    ),
    "locked": (
        build("Waiting DeviceBlocked", outcome=write("Blocked", reason="LockHeld")),
        CommitStage.WAITING,
        "LockHeld",
    ),
    "blocked by its plan": (
        build("Waiting DeviceBlocked", plan={"blockers": [{"reason": "OptInMissing"}]}),
        CommitStage.BLOCKED,
        "DeviceBlocked",
    ),
    "unblocked since its grant": (build("Waiting DeviceBlocked"), CommitStage.WAITING, ""),
    "deleted for a new chassis": (
        build("Denied NotDeclared", origin=None) | a_config(metadata={"generation": 1, "deletionTimestamp": MOMENT}),
        CommitStage.WAITING,
        "",
    ),
    "edited in the cluster": (build("Denied NotDeclared", origin=None), CommitStage.BLOCKED, "NotDeclared"),
    "paused": (build("ReadOnly Paused", policy="pause"), CommitStage.PAUSED, "Paused"),
    "compared": (build(**REPORT, phase="Drifted", ready="DriftDetected"), CommitStage.COMPARED, "DriftDetected"),
    "not compared yet": (build(**REPORT, observedGeneration=0), CommitStage.WAITING, ""),
    "not comparable": (
        build(**REPORT, phase="Pending", ready="DeviceUnreachable"),
        CommitStage.BLOCKED,
        "DeviceUnreachable",
    ),
    "reverted after its rollback": (build(origin=LATER, history=[LOST]), CommitStage.ROLLED_BACK, "ManagementPathLost"),
    "retried": (build(origin=LATER, history=[write("Applied"), LOST]), CommitStage.APPLIED, ""),
    "failed repair": (
        build(origin=LATER, history=[write("Failed", trigger="Drift"), write("Applied")]),
        CommitStage.APPLIED,
        "",
    ),
    "reverted while halted": (
        build(origin=LATER, halt={"commit": COMMIT, "at": MOMENT}),
        CommitStage.HALTED,
        "CommitFailed",
    ),
    "no record, as 0.6.0 stored it": (build(origin=LATER, outcome=an_outcome("Applied")), CommitStage.NOT_ASSESSED, ""),
    "no record, and it holds a later one": (
        build("Waiting ConsentRequired", origin=LATER, terms={"outageCommits": [COMMIT]}),
        CommitStage.BLOCKED,
        "ConsentRequired",
    ),
    "replaced": (build(**record("Replaced"), outcome=an_outcome("Applied")), CommitStage.SUPERSEDED, ""),
    "replaced after its rollback": (
        build(**record("Replaced"), history=[LOST]),
        CommitStage.ROLLED_BACK,
        "ManagementPathLost",
    ),
    "perhaps written before a restore": (
        build(**record("Unknown"), outcome=an_outcome("Applied")),
        CommitStage.NOT_ASSESSED,
        "",
    ),
    "unverified before a later one": (
        build(**record("Unverified"), history=[write("Applied")]),
        CommitStage.UNVERIFIED,
        "ValueUnverified",
    ),
    "unverified, and the next spec has no grant yet": (
        build(ready="ValueUnverified", lastAppliedCommit=COMMIT, history=[write("Applied")])
        | a_config(metadata={"generation": 2}),
        CommitStage.UNVERIFIED,
        "ValueUnverified",
    ),
    "needed no write": (build("Halted CommitFailed", **record("Unchanged")), CommitStage.UNCHANGED, ""),
    "carried and written": (build(**record("Current"), outcome=an_outcome("Applied")), CommitStage.APPLIED, ""),
    "carried and paused": (build("Waiting WritesPaused", **record("Current")), CommitStage.BLOCKED, "WritesPaused"),
    "carried again after its rollback": (
        build("Waiting CanaryPending", **record("Current"), history=[LOST]),
        CommitStage.ROLLED_BACK,
        "ManagementPathLost",
    ),
    "not known yet to be kept": (build("Waiting Superseded"), CommitStage.WAITING, "Superseded"),
}


@pytest.mark.parametrize(("config", "stage", "reason"), CASES.values(), ids=CASES)
def test_the_status_tells_how_far_a_commit_got(config, stage, reason):
    progress = assess_progress(config, commits={COMMIT}, later={LATER})
    assert (progress.device, progress.stage, progress.reason) == ("access-1", stage, reason)


def test_a_consent_follows_the_spec_of_the_earlier_commit():
    config = build(origin=EARLIER, outcome=an_outcome("Applied"))
    assert assess_progress(config, commits={COMMIT}, keeps_spec=True).stage is CommitStage.APPLIED


DIGEST = "sha256:" + "1" * 64
PLAN = {"generation": 1, "digest": DIGEST, "consentsNeeded": ["MassRemoval"]}


@pytest.mark.parametrize(
    ("config", "annotation", "stage"),
    [
        (build("Waiting ConsentRequired", plan=PLAN), "allow-mass-removal", CommitStage.BLOCKED),
        (build("Waiting Restored", plan=PLAN), "allow-halted-change", CommitStage.BLOCKED),
        (build("Halted CommitFailed", halt={"digest": DIGEST}), "allow-halted-change", CommitStage.HALTED),
    ],
)
def test_a_consent_that_the_manager_has_yet_to_see_is_waited_for_and_another_is_not(config, annotation, stage):
    config["status"]["grant"]["dueConsents"] = [{"annotation": f"config.cisco.vk/{annotation}", "value": DIGEST}]

    def follow(digest):
        metadata = {**config["metadata"], "annotations": {f"config.cisco.vk/{annotation}": digest}}
        return assess_progress({**config, "metadata": metadata}, commits={LATER}, keeps_spec=True).stage

    assert (follow(DIGEST), follow("sha256:" + "2" * 64)) == (CommitStage.WAITING, stage)


def test_the_commits_of_a_status_are_listed():
    assert list_commits(CASES["reverted after its rollback"][0]) == {COMMIT, LATER}


def test_only_the_objects_that_differ_are_loaded(tmp_path):
    repo, consent = RepoBuilder(tmp_path / "repo"), {"annotations": {"example.net/note": "x"}}
    first = repo.commit({"all.yaml": yaml.safe_dump_all(map(a_config, "abcd")), "README.md": "IOSXEConfig"})
    files = {
        "all.yaml": yaml.safe_dump_all([a_config("a", vlan=30), a_config("b", metadata=consent)]),
        "moved.yaml": yaml.safe_dump(a_config("c")),
    }
    second = repo.commit(files)
    with open_checkout(repo.path) as checkout:
        assert len(load_changed_specs(checkout.store, "", first).after) == 4
        changed = load_changed_specs(checkout.store, first, second)
    assert [[spec.name for spec in specs] for specs in (changed.before, changed.after)] == [list("abd"), list("ab")]
    assert [name.name for name in changed.kept] == ["b"]


@pytest.mark.parametrize("trigger", ["Drift", "Change"])
def test_a_repair_after_the_commit_is_named_with_its_time(trigger):
    config = build(outcome=an_outcome("Applied"), history=[write("Applied", trigger=trigger), write("Applied")])
    progress = assess_progress(config, commits={COMMIT})
    assert (progress.stage, MOMENT in progress.message) == (CommitStage.APPLIED, trigger == "Drift")


@pytest.mark.parametrize(
    ("grant", "wait", "stage", "reason"),
    [
        ("Waiting Superseded", "WindowClosed", CommitStage.WAITING, "WindowClosed"),
        ("Waiting Superseded", "WritesPaused", CommitStage.BLOCKED, "WritesPaused"),
        ("Waiting Conflict", None, CommitStage.BLOCKED, "Conflict"),
        ("Waiting DeviceBlocked", None, CommitStage.BLOCKED, "DeviceUnreachable"),
    ],
)
def test_a_commit_for_an_unreachable_device_waits_for_what_the_verdict_names(grant, wait, stage, reason):
    config = build(grant, terms={"waitReason": wait}, outcome=write("Blocked", reason="DeviceUnreachable"))

    progress = assess_progress(config, commits=[COMMIT])

    assert (progress.stage, progress.reason) == (stage, reason)
    assert judge_device(config, now=None).reason == reason


def test_a_closed_window_does_not_hide_a_rollback():
    config = build("Waiting Superseded", terms={"waitReason": "WindowClosed"}, outcome=LOST)

    assert assess_progress(config, commits=[COMMIT]).stage is CommitStage.ROLLED_BACK
