"""Adversarial histories: nested proposer merges and repeated criss-cross merges.

Every verdict is correct and fast, regardless of the length of the chain.
"""

from collections.abc import Sequence
from pathlib import Path

import pytest

from tests.support.trust.scenario import TrustScenario, person, policy_text
from tests.support.trust.software_keys import SoftKey

LONGER_THAN_ANY_STACK = 600


@pytest.fixture(scope="module")
def keys() -> dict[str, SoftKey]:
    return {name: SoftKey.ed25519() for name in ("ann", "adm", "robot")}


@pytest.fixture
def proposer_scenario(tmp_path: Path, keys: dict[str, SoftKey]) -> TrustScenario:
    policy = policy_text(
        [person(name, {"ssh": keys[name].public}) for name in ("ann", "adm")],
        roles={"author": ["ann"], "approver": ["ann"], "admin": ["adm"]},
        proposers=[{"name": "robot", "keys": [{"ssh": keys["robot"].public}], "paths": ["clusters/**"]}],
    )
    return TrustScenario.begin(tmp_path / "repo", policy)


def _commit(scenario: TrustScenario, parents: Sequence[str], *, key: SoftKey, minute: int, tree: str) -> str:
    stamp = f"ann <ann@example.net> {1767225600 + 60 * minute} +0000"
    lines = [f"tree {tree}", *(f"parent {each}" for each in parents)]
    payload = "\n".join((*lines, f"author {stamp}", f"committer {stamp}", "", "change", "")).encode()
    head, _, body = payload.partition(b"\n\n")
    folded = key.sign(payload).rstrip(b"\n").replace(b"\n", b"\n ")
    return scenario.repo.write_object("commit", head + b"\ngpgsig " + folded + b"\n\n" + body)


def _proposed_merges(scenario: TrustScenario, keys: dict[str, SoftKey], *, count: int, merger: str) -> str:
    """Build a proposer's commit under nested proposer merges and one merge by another signer."""
    root, tree = scenario.root.commit, scenario.repo.tree()
    commit = _commit(scenario, [root], key=keys["robot"], minute=1, tree=tree)
    for minute in range(2, count + 2):
        commit = _commit(scenario, [root, commit], key=keys["robot"], minute=minute, tree=tree)
    return _commit(scenario, [root, commit], key=keys[merger], minute=count + 2, tree=tree)


@pytest.mark.slow
def test_a_proposer_may_merge_its_own_merges_for_as_long_as_it_likes(
    proposer_scenario: TrustScenario, keys: dict[str, SoftKey]
) -> None:
    tip = _proposed_merges(proposer_scenario, keys, count=LONGER_THAN_ANY_STACK, merger="ann")
    verdict = proposer_scenario.verify(tip, limit=LONGER_THAN_ANY_STACK * 2)
    assert (verdict.verdict, verdict.accepted, verdict.judged) == ("Accepted", tip, LONGER_THAN_ANY_STACK + 2)


@pytest.mark.slow
def test_merges_by_a_proposer_count_for_nothing_without_a_person_above_them(
    proposer_scenario: TrustScenario, keys: dict[str, SoftKey]
) -> None:
    tip = _proposed_merges(proposer_scenario, keys, count=LONGER_THAN_ANY_STACK, merger="robot")
    refused = proposer_scenario.verify(tip, limit=LONGER_THAN_ANY_STACK * 2).refused
    assert refused is not None
    assert (refused.commit, refused.reason) == (tip, "PathNotAuthorised")
    assert "a commit by proposer robot counts only through a merge" in refused.message
