"""The check of an emergency revert passes without an approval, unless something would keep it from a switch."""

import json
from datetime import timedelta

import pytest

from gitops_ctl.api.names import ANNOTATION_PAUSES
from gitops_ctl.app.checks.live_checker import LiveStateChecker
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.git.source.checks.messages import build_check_status
from gitops_ctl.git.source.checks.model import keep_offered_methods
from tests.support.git.source.checks import CheckHarness
from tests.support.trust.emergency import MESSAGE, build_policy
from tests.support.trust.scenario import NOW, TrustScenario, usual_team
from tests.unit.devices.config.commands.test_pull_preview import Campus, a_config, as_files

NEVER = {"kind": "Allow", "schedule": "0 0 29 2 *", "duration": "1m"}
FREEZE = {"kind": "Deny", "schedule": "0 0 * * *", "duration": "24h"}
PAUSE = [{"by": "noc", "at": to_rfc3339(NOW), "reason": "incident"}]
GOOD = as_files(a_config("a"))
BAD = as_files(a_config("a", port="uplink"))


@pytest.fixture
def campus(tmp_path):
    """The switch a has a change whose revert needs the consent management-change, and its window is closed."""
    (tmp_path / "usual").mkdir()
    made = Campus(tmp_path / "usual")
    scenario = TrustScenario.begin(tmp_path / "repo", build_policy(), files=GOOD)
    made.bench = CheckHarness(tmp_path, usual_team(), scenario, scenario.root.commit)
    made.bench.base = scenario.repo.commit(BAD, signer=usual_team()["ann"], date=NOW)
    commits = (made.bench.base, scenario.root.commit)
    history = [{"at": to_rfc3339(NOW), "generation": 1, "commit": commit, "result": "Applied"} for commit in commits]
    made.configs[0]["spec"] = a_config("a", port="uplink")["spec"]
    made.configs[0]["status"] = {
        "transactionMode": "WritableRunning",
        "lastAppliedCommit": commits[0],
        "history": history,
    }
    made.sync["spec"]["windows"] = [NEVER]
    return made


async def check(campus, files=GOOD, *, signer="eve", now=NOW):
    repo = campus.bench.scenario.repo
    repo.branch("undo", at=campus.bench.base)
    head = repo.commit(files, signer=usual_team()[signer], message=MESSAGE)
    report = keep_offered_methods(
        await LiveStateChecker(campus, campus).check(campus.bench.order(head, now=now)), ["merge"]
    )
    codes = [(item.severity, item.code.split()[0]) for item in report.findings]
    return build_check_status(report)[0], codes


async def test_it_passes_without_an_approval_a_window_or_a_consent(campus):
    assert await check(campus) == ("success", [])


@pytest.mark.parametrize(
    "hold", [pytest.param(name, marks=pytest.mark.ci) for name in ("Deny", "pause", "consent")] + ["another commit"]
)
async def test_it_fails_if_a_hold_would_remain(campus, hold):
    files = GOOD
    if hold == "Deny":
        campus.sync["spec"]["windows"] = [NEVER, FREEZE]
    elif hold == "pause":
        campus.sync["metadata"]["annotations"] = {ANNOTATION_PAUSES: json.dumps(PAUSE)}
    elif hold == "consent":
        campus.configs[0]["status"]["history"] = []
    else:
        campus.sync["spec"]["windows"] = []
        campus.configs[0]["status"]["transactionMode"] = "ConfirmedCommit"
        campus.bench.accept(as_files(a_config("a", port="uplink", vlan="waiting")))
        files = as_files(a_config("a", vlan="waiting"))
    assert await check(campus, files) == ("failure", [("error", ErrorCode.EMERGENCY_REFUSED.label)])


async def test_it_does_not_pass_a_revert_that_may_arrive_late(campus):
    state, codes = await check(campus, now=NOW + timedelta(hours=71, minutes=59))
    assert (state, codes) == ("pending", [("warning", ErrorCode.EMERGENCY_REFUSED.label)])


@pytest.mark.ci
async def test_one_that_is_no_emergency_waits_for_an_approval_and_is_told_why(campus):
    assert await check(campus, signer="ann") == ("pending", [("warning", ErrorCode.EMERGENCY_REFUSED.label)])


@pytest.mark.ci
@pytest.mark.parametrize(("signer", "is_staged"), [("eve", False), ("ann", True)])
async def test_the_preview_names_no_stage_for_it(campus, signer, is_staged):
    campus.sync["spec"]["stages"] = [{"name": "pilot", "selector": {"matchLabels": {"pilot": "yes"}}}, {"name": "rest"}]
    repo = campus.bench.scenario.repo
    repo.branch("undo", at=campus.bench.base)
    head = repo.commit(GOOD, signer=usual_team()[signer], message=MESSAGE)
    report = await LiveStateChecker(campus, campus).check(campus.bench.order(head))
    assert ("Stage rest" in repr(report)) == is_staged
