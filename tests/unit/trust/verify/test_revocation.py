"""A recorded approval survives a new root until its signer's key is revoked."""

from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.trust.verify.revocation import RecordedApproval, is_signer_revoked
from tests.support.trust.scenario import NOW, Team, TrustScenario

LATER = NOW + timedelta(days=1)


def asked(scenario: TrustScenario, taken: RecordedApproval, tip: str, *, without: bool = False) -> bool:
    """Check a commit against the tip's policy. `without` uses a store that lacks the commit."""
    result = RecordedApproval("f" * 40, taken.person, taken.at) if without else taken
    with ObjectStore.open(scenario.repo.git_dir) as store:
        return is_signer_revoked(store, result, tip=tip, policy_path=POLICY_PATH)


def approved(team: Team, path: Path) -> tuple[TrustScenario, RecordedApproval]:
    """A history in which bob approved something, and the record of that approval."""
    scenario = TrustScenario.begin(path, team.policy())
    commit = scenario.repo.commit({"rollouts/spring.yaml": "approval: 1\n"}, signer=team["bob"])
    return scenario, RecordedApproval(commit, "bob", NOW)


@pytest.mark.parametrize(
    ("revoked", "since", "answer"),
    [
        ("bob", to_rfc3339(NOW - timedelta(days=1)), True),
        ("bob", to_rfc3339(LATER), False),
        ("ann", to_rfc3339(NOW - timedelta(days=1)), False),
        ("", "", False),
    ],
    ids=["the key from before on", "the key from later on", "somebody else", "nobody"],
)
def test_only_a_revocation_that_covers_the_commit_ends_it(
    team: Team, tmp_path: Path, revoked: str, since: str, answer: bool
) -> None:
    scenario, taken = approved(team, tmp_path / "site")
    entries = [{"fingerprint": team[revoked].fingerprint, "from": since}] if revoked else []
    tip = scenario.repo.commit(
        {POLICY_PATH: team.policy(revoked=entries)} if entries else {"a": "1"}, signer=team["adm"]
    )
    assert asked(scenario, taken, tip) is answer


def test_a_key_that_left_the_policy_and_is_revoked_ends_it(team: Team, tmp_path: Path) -> None:
    scenario, taken = approved(team, tmp_path / "site")
    entries = [{"fingerprint": team["bob"].fingerprint, "from": to_rfc3339(NOW - timedelta(days=1))}]
    people: list[dict[str, Any]] = [
        {"name": name, "keys": [{"ssh": " ".join(team[key].public.split()[:2])}]}
        for name, key in (("ann", "ann"), ("bob", "bob-new"), ("eve", "eve"), ("adm", "adm"))
    ]
    tip = scenario.repo.commit({POLICY_PATH: team.policy(people=people, revoked=entries)}, signer=team["adm"])
    assert asked(scenario, taken, tip) is True


def test_a_revocation_from_a_commit_on_spares_what_came_before(team: Team, tmp_path: Path) -> None:
    scenario, taken = approved(team, tmp_path / "site")
    after = scenario.repo.commit({"a": "1"}, signer=team["adm"])
    entries = [{"fingerprint": team["bob"].fingerprint, "from": after}]
    tip = scenario.repo.commit({POLICY_PATH: team.policy(revoked=entries)}, signer=team["adm"])
    assert asked(scenario, taken, tip) is False
    entries = [{"fingerprint": team["bob"].fingerprint, "from": taken.commit}]
    tip = scenario.repo.commit({POLICY_PATH: team.policy(revoked=entries)}, signer=team["adm"])
    assert asked(scenario, taken, tip) is True


def test_of_a_commit_that_is_not_there_any_more_the_keys_of_the_person_tell(team: Team, tmp_path: Path) -> None:
    scenario, taken = approved(team, tmp_path / "site")
    for name, response in (("bob", True), ("ann", False)):
        entries = [{"fingerprint": team[name].fingerprint, "from": to_rfc3339(NOW - timedelta(days=1))}]
        tip = scenario.repo.commit({POLICY_PATH: team.policy(revoked=entries)}, signer=team["adm"])
        assert asked(scenario, taken, tip, without=True) is response


def test_a_copy_that_lacks_the_tip_does_not_say_that_nobody_is_revoked(team: Team, tmp_path: Path) -> None:
    scenario, taken = approved(team, tmp_path / "repo")
    with pytest.raises(NotFound):
        asked(scenario, taken, "e" * 40)
