"""The summary that `bootstrap` shows before the user trusts a root."""

from pathlib import Path
from unittest.mock import AsyncMock

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.workflows.bootstrap.root_summary import RootSummary, _describe_signer, _fetch
from tests.support.trust.scenario import NOW, Team, TrustScenario, person, policy_text, ssh_line


def test_the_root_is_shown_with_every_person_role_and_key_fingerprint(tmp_path: Path) -> None:
    team = Team(tmp_path)
    text = policy_text(
        [person("ann", team["ann"], team["ann-second"]), person("bob", team["bob"])],
        roles={"author": ["ann"], "approver": ["ann"], "admin": ["ann"]},
        merges={"forgeKeys": [{"ssh": ssh_line(team["forge"])}]},
        proposers=[{"name": "robot", "keys": [{"ssh": ssh_line(team["robot"])}], "paths": ["**"]}],
    )
    scenario = TrustScenario.begin(tmp_path / "repo", text)
    with ObjectStore.open(scenario.repo.git_dir) as store:
        root = store.commit(scenario.root.commit)
    shown = RootSummary(root, "nobody", load_policy(text.encode()), tmp_path).format_lines()
    assert f"root commit    {scenario.root.commit}" in shown
    assert f"  digest       {scenario.root.policy_digest}" in shown
    assert shown[shown.index("people") + 1 :] == [
        "  ann (admin, approver, author)",
        *(f"    {key}" for key in sorted((team["ann"].fingerprint, team["ann-second"].fingerprint))),
        "  bob (no role)",
        f"    {team['bob'].fingerprint}",
        "key of the forge",
        f"    {team['forge'].fingerprint}",
        "key of the proposer robot",
        f"    {team['robot'].fingerprint}",
    ]


def test_a_known_key_with_another_committer_is_not_called_unknown(tmp_path: Path) -> None:
    team = Team(tmp_path)
    people = [person("ann", team["ann"], emails=["elsewhere@example.net"])]
    text = policy_text(people, roles={"author": ["ann"], "approver": ["ann"], "admin": ["ann"]})
    scenario = TrustScenario.begin(tmp_path / "repo", text, signer=team["ann"])
    with ObjectStore.open(scenario.repo.git_dir) as store:
        output = _describe_signer(store, store.commit(scenario.root.commit), policy=load_policy(text.encode()), now=NOW)
    assert output.startswith("a key in the policy, but the commit would be rejected (ann signed it, but the committer")


async def test_a_missing_branch_names_the_option_for_it() -> None:
    transport = AsyncMock(fetch=AsyncMock(side_effect=NotFound("no master", code=ErrorCode.REF_NOT_FOUND)))
    with pytest.raises(NotFound) as caught:
        await _fetch(transport, AsyncMock())
    assert "--branch" in caught.value.hint
