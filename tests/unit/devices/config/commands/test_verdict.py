"""The one judgement of a device, and how `status` and `explain` show it."""

import json
import re
import shlex
from contextlib import nullcontext
from types import SimpleNamespace

import click
import pytest

from gitops_ctl.api.names import ANNOTATION_OWNER_ID
from gitops_ctl.cli import connection
from gitops_ctl.cli.commands import explain, status
from gitops_ctl.cli.config_status import format_config_explanation
from gitops_ctl.cli.main import cli, run
from gitops_ctl.cli.output import OutputFormat
from gitops_ctl.core.next_step import FILE
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.explain.reachability import MAY_BE_OFF
from gitops_ctl.devices.config.explain.status_rows import summarize_config
from gitops_ctl.devices.config.explain.verdict import judge_device
from gitops_ctl.devices.config.job import format_config_details
from gitops_ctl.workflows.status.objects import is_acceptable
from tests.support.api.documents import a_condition
from tests.support.devices.config.configs import DIGEST, MOMENT, a_checked_config, a_plan, an_outcome

NOW, COMMIT = from_rfc3339(MOMENT), "c" * 40
REVERT = f"git revert -m 1 --no-commit {COMMIT[:12]} && gitops-ctl commit"
MISLEADING = "send it again with `gitops-ctl reconcile x`"


def failing(reason, grant=("Granted", "Completed"), *, halt=None, name="access-1", **fields):
    granted = {"generation": 1, "state": grant[0], "reason": grant[1], "commit": COMMIT, "message": MISLEADING}
    ready = a_condition(status="False", reason=reason, message=MISLEADING)
    config = a_checked_config(name, conditions=[ready], grant={**granted, "halt": halt}, **fields)
    config["metadata"]["annotations"] = {ANNOTATION_OWNER_ID: "cluster/team-a/network/site:x"}
    return config


def failed(result, reason="ManagementPathLost", **fields):
    outcome = {**an_outcome(result), "reason": reason, "message": "no login worked"}
    return failing(reason, phase="Failed", outcome=outcome, history=[{"result": result}], **fields)


def halted(name="access-2"):
    halt = {"digest": DIGEST, "commit": COMMIT, "config": "team-a/access-1", "result": "RolledBack", "reason": "X"}
    return failing("CommitFailed", ("Halted", "CommitFailed"), halt=halt, name=name)


def drifted(**drift):
    conditions = [a_condition(reason="DriftDetected")]
    return a_checked_config(
        "access-3", spec={"driftPolicy": "report"}, conditions=conditions, drift={"total": 1, **drift}
    )


def unanswered(since):
    grant = {"generation": 1, "state": "Waiting", "reason": "PlanPending", "since": since}
    return a_checked_config(observedGeneration=0, conditions=[], grant=grant)


def held_for_outage():
    config = failing("ConsentRequired", ("Waiting", "ConsentRequired"))
    config["status"]["grant"]["outageCommits"] = [COMMIT]
    return config


BLOCKED, OPT_IN = ("Waiting", "DeviceBlocked"), [{"reason": "UnconfirmedWritesNotAllowed"}]
CASES = {
    "in sync": (a_checked_config(), "InSync", []),
    "rollback": (failed("RolledBack"), "RolledBack", ["revert", "transcript", "reconcile"]),
    "refusal": (failed("Failed", "EditRefused"), "EditRefused", ["revert", "transcript", "reconcile"]),
    "failed repair": (failed("RolledBack", lastAppliedCommit=COMMIT), "RolledBack", ["transcript", "reconcile"]),
    "halt": (halted(), "Halted", ["revert", "explain", "consent"]),
    "pause": (failing("WritesPaused", ("Waiting", "WritesPaused")), "WritesPaused", ["resume"]),
    "suspension": (failing("Suspended", ("Waiting", "Suspended")), "Suspended", ["resume"]),
    "consent": (
        failing("ConsentRequired", ("Waiting", "ConsentRequired"), plan=a_plan(consentsNeeded=["MassRemoval"])),
        "ConsentRequired",
        ["consent"],
    ),
    "restore": (failing("Restored", ("Waiting", "Restored")), "Restored", ["nac", "consent"]),
    "no rollback": (failing("X", BLOCKED, plan=a_plan(blockers=OPT_IN)), "DeviceBlocked", ["commit"]),
    "unreachable": (failing("DeviceUnreachable"), "DeviceUnreachable", ["reconcile"]),
    "off, with a commit waiting": (
        failing("DeviceBlocked", BLOCKED, outcome=an_outcome("Blocked") | {"reason": "DeviceUnreachable"}),
        "DeviceUnreachable",
        ["reconcile"],
    ),
    "outage": (held_for_outage(), "ConsentRequired", ["revert", "consent"]),
    "new chassis": (failing("DeviceHostKeyRefused"), "DeviceHostKeyRefused", ["device", "reconcile"]),
    "repair": (failing("SlotPending"), "SlotPending", []),
    "waiting": (failing("CanaryPending", ("Waiting", "CanaryPending")), "CanaryPending", []),
    "drift": (drifted(), "DriftDetected", ["nac", "commit"]),
    "drift by hand": (drifted(lastChangedBy="night-shift"), "DriftDetected", ["nac", "nac", "commit"]),
    "silent worker": (a_checked_config(lastDeviceCheck="2026-01-01T00:00:00Z"), "Stale", ["doctor"]),
    "no worker at all": (unanswered("2026-01-01T00:00:00Z"), "Stale", ["doctor"]),
    "a worker that is about to plan": (unanswered(MOMENT), "PlanPending", []),
}


@pytest.mark.parametrize(("config", "state", "commands"), CASES.values(), ids=CASES)
def test_each_state_has_its_commands_and_the_command_line_accepts_them(config, state, commands, tmp_path, monkeypatch):
    verdict = judge_device(config, now=NOW)
    assert (verdict.state, [step.words[1] for step in verdict.steps]) == (state, commands)
    monkeypatch.chdir(tmp_path)
    (tmp_path / FILE).touch()
    for step in verdict.steps:
        command, words = cli, shlex.split(step.format_command().rpartition("&& ")[2])[1:]
        while isinstance(command, click.Group) and words[0] != "explain":
            _, command, words = command.resolve_command(click.Context(cli), words)
        command.make_context(command.name, words)


def test_status_shows_what_is_enforced_and_one_revert_for_a_failure_and_its_halts(capsys):
    items = [summarize_config(config, now=NOW) for config in (drifted(), failed("RolledBack"), halted())]
    status._print_table(items, form=OutputFormat.TABLE, repaint=False)
    head, *rows = (out := capsys.readouterr().out).splitlines()[:4]
    assert [row[head.index("ENFORCED") :].split()[0] for row in rows] == ["no", "yes", "yes"]
    assert [item["enforced"] for item in items] == [False, True, True]
    assert re.findall("`(git.*?)`", out.partition("next:")[2])[0] == REVERT
    assert (out.count(REVERT), "reconcile" in out) == (1, False)


def test_a_switch_that_is_off_has_the_same_message_with_a_commit_waiting():
    outcome = an_outcome("Blocked") | {"reason": "DeviceUnreachable", "message": "refused"}
    config = failing("DeviceBlocked", BLOCKED, outcome=outcome)
    config["status"]["grant"]["message"] = "DeviceUnreachable: refused"
    verdict = judge_device(config, now=NOW)
    assert (verdict.reason, verdict.message) == ("DeviceUnreachable", f"{MAY_BE_OFF}: refused")


@pytest.mark.parametrize("policy", ["revert", "report"])
def test_status_announces_differences_only_if_it_lists_some(policy):
    row = {"namespace": "team-a", "name": "access-1", "driftPolicy": policy, "notes": ["nothing is saved"]}
    assert list(format_config_details(row)) == ["", "team-a/access-1:", "  ! nothing is saved"]
    assert "(device -> Git)" in list(format_config_details({**row, "changes": [{"line": "+ vlan"}]}))[1]


def test_status_does_not_pass_a_device_whose_last_check_is_too_old():
    summary = summarize_config(CASES["silent worker"][0], now=NOW)
    assert (summary["ready"], summary["reason"], is_acceptable(summary)) == ("Unknown", "Stale", False)


@pytest.fixture
def run_explain(monkeypatch, tmp_path, capsys):
    """Return the exit code and the output of `explain`, for a cluster with one device that rolled back."""
    config = failed("RolledBack")

    async def find(path):
        return config if path.endswith("/iosxeconfigs/access-1") else None

    async def collect(path, *, keep, **_options):
        return SimpleNamespace(items=[keep(config)] if path.endswith("/iosxeconfigs") else [])

    async def fetch_details(_target, *, object_id, **_options):
        return explain._LiveDetails({"object": str(object_id), "live": "present"}, config, {})

    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(connection, "connect", lambda _target: nullcontext(SimpleNamespace(find=find, collect=collect)))
    monkeypatch.setattr(explain, "_fetch_details", fetch_details)
    return lambda *words: (run(["explain", *words, "-n", "team-a"]), "".join(capsys.readouterr()))


@pytest.mark.parametrize("name", ["access-1", "Access-1", "device/access-1", "iosxeconfig/access-1"])
def test_explain_of_a_device_begins_with_the_state_the_cause_and_the_next_command(run_explain, name):
    code, out = run_explain(name)
    state, cause, step = out.splitlines()[:3]
    assert (code, "RolledBack" in state, "no login worked" in cause, REVERT in step) == (0, True, True, True)
    assert json.loads(run_explain(name, "-o", "json")[1])["configuration"]["nextSteps"][0]["command"] == REVERT


def test_explain_of_a_device_names_its_kubernetes_object_only_on_request(run_explain):
    assert ["IOSXEConfig" in run_explain("access-1", "-o", form)[1] for form in ("table", "wide")] == [False, True]


def test_explain_of_an_unknown_word_still_suggests_a_reason(run_explain):
    code, out = run_explain("ManagmentPathLost")
    assert (code, "GC9002" in out, "ManagementPathLost" in out) == (1, True, True)


@pytest.mark.parametrize("name", ["acess-1", "device/acess-1"])
def test_explain_suggests_the_device_after_a_typo(run_explain, name):
    code, out = run_explain(name)
    assert (code, "access-1" in out) == (1, True)


def test_explain_names_a_reason_that_equals_the_result_once():
    rows = format_config_explanation({"outcome": {"result": "Applied", "reason": "Applied", "message": "done"}})
    assert dict(rows)["outcome"] == "Applied: done"
