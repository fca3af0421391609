"""A clone that is just deep enough gives the same verdict as the full history."""

from collections.abc import Callable
from dataclasses import replace
from itertools import count
from pathlib import Path

import pytest

from gitops_ctl.core.repository.remote.deepen import is_sufficient, is_truncated
from gitops_ctl.core.repository.remote.fetch import FetchRequest, Ref
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.trust.chain import VerdictCache
from tests.support.trust.scenario import POLICY_PATH, Team, TrustScenario, config_map


def edit(scenario: TrustScenario, team: Team, name: str) -> str:
    return scenario.repo.commit({f"clusters/{name}.yaml": config_map(name)}, signer=team["ann"])


def force_push(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.branch("main", at=scenario.root.commit)
    edit(scenario, team, "other")


def merge_the_wrong_way(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.branch("before")
    force_push(scenario, team)
    scenario.repo.merge("before", signer=team["ann"])


def merge_from(start: str) -> Callable[[TrustScenario, Team], None]:
    def happen(scenario: TrustScenario, team: Team) -> None:
        scenario.repo.branch("side", at=f"{scenario.root.commit}{start}")
        edit(scenario, team, "side")
        scenario.repo.switch("main")
        scenario.repo.merge("side", signer=team["ann"])

    return happen


def revoke(scenario: TrustScenario, team: Team) -> None:
    revoked = [{"fingerprint": team["ann"].fingerprint, "from": scenario.accepted}]
    scenario.repo.commit({POLICY_PATH: team.policy(revoked=revoked)}, signer=team["adm"])


def least_copy(scenario: TrustScenario, directory: Path, *, keeps_accepted: bool) -> Path:
    request = FetchRequest(
        parse_url("https://git.example.net/a.git"), directory, Ref("branch", "main"), known=scenario.root.commit
    )
    scenario.repo.git("init", "--quiet", "--bare", str(directory))
    scenario.repo.git("branch", "accepted", str(scenario.accepted))
    for depth in count(1):
        refs = ["main:main", *(["accepted:accepted"] if keeps_accepted else [])]
        scenario.repo.git("-C", str(directory), "fetch", "--quiet", f"--depth={depth}", scenario.repo.url, *refs)
        with ObjectStore.open(directory) as store:
            if is_sufficient(store, request, scenario.repo.head("main")):
                assert is_truncated(store, scenario.repo.head("main")), "the whole history was needed"
                return directory
    raise AssertionError


@pytest.mark.slow
@pytest.mark.parametrize(
    ("happen", "keeps_accepted", "verdict"),
    [
        pytest.param(force_push, True, "HistoryRewritten", id="force push"),
        pytest.param(force_push, False, "HistoryRewritten", id="force push, and the copy was lost"),
        pytest.param(merge_the_wrong_way, True, "MalformedObject", id="merged the wrong way round"),
        pytest.param(merge_from(""), False, "Accepted", id="merge"),
        pytest.param(merge_from("~1"), False, "Accepted", id="merge of a branch from below the root"),
        pytest.param(revoke, False, "RevokedSigner", id="revocation"),
    ],
)
def test_the_least_clone_is_verified_as_the_whole_history(
    scenario: TrustScenario,
    team: Team,
    tmp_path: Path,
    happen: Callable[[TrustScenario, Team], None],
    keeps_accepted: bool,
    verdict: str,
) -> None:
    scenario.repo.line(8)
    scenario.pin(scenario.repo.head("main"))
    edit(scenario, team, "first")
    assert scenario.verify().verdict == "Accepted"
    happen(scenario, team)
    short = replace(
        scenario, cache=VerdictCache(), git_dir=least_copy(scenario, tmp_path / "copy", keeps_accepted=keeps_accepted)
    )

    whole, result = scenario.verify(), short.verify()

    assert (result.verdict, result.accepted, result.message) == (verdict, whole.accepted, whole.message)


def test_a_branch_that_begins_again_is_rewritten_and_a_new_pin_continues_from_there(
    scenario: TrustScenario, team: Team, tmp_path: Path
) -> None:
    scenario.repo.line(8)
    scenario.pin(scenario.repo.head("main"))
    old_root, accepted = scenario.root.commit, edit(scenario, team, "first")
    assert scenario.verify().verdict == "Accepted"
    scenario.git_dir = least_copy(scenario, tmp_path / "copy", keeps_accepted=True)
    tip = scenario.repo.git("commit-tree", "-m", "anew", f"{accepted}^{{tree}}")
    scenario.repo.git("branch", "anew", tip)
    scenario.repo.git("-C", str(scenario.git_dir), "fetch", "--quiet", scenario.repo.url, "anew:anew")

    assert scenario.verify(tip).verdict == "HistoryRewritten"
    scenario.pin(tip)
    result = scenario.verify(tip, accepted_root=old_root)

    assert (result.verdict, result.accepted, result.effects_allowed) == ("Accepted", tip, True)
