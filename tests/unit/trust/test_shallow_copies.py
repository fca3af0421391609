"""A copy that ends where the fetch is content gives the verdict of the whole history (gitops.md, section 2.2)."""

from collections.abc import Callable
from dataclasses import replace
from itertools import count
from pathlib import Path

import pytest

from gitops_ctl.git.deepen import ends_early, is_sufficient
from gitops_ctl.git.fetching import FetchRequest, Ref
from gitops_ctl.git.store import ObjectStore
from gitops_ctl.git.url import parse_url
from gitops_ctl.trust.chain import VerdictCache
from tests.support.trust import POLICY_PATH, Story, Team, config_map


def edit(story: Story, team: Team, name: str) -> str:
    return story.repo.commit({f"clusters/{name}.yaml": config_map(name)}, signer=team["ann"])


def force_push(story: Story, team: Team) -> None:
    story.repo.branch("main", at=story.root.commit)
    edit(story, team, "other")


def merge_the_wrong_way(story: Story, team: Team) -> None:
    story.repo.branch("before")
    force_push(story, team)
    story.repo.merge("before", signer=team["ann"])


def merge_from(start: str) -> Callable[[Story, Team], None]:
    def happen(story: Story, team: Team) -> None:
        story.repo.branch("side", at=f"{story.root.commit}{start}")
        edit(story, team, "side")
        story.repo.switch("main")
        story.repo.merge("side", signer=team["ann"])

    return happen


def revoke(story: Story, team: Team) -> None:
    revoked = [{"fingerprint": team["ann"].fingerprint, "from": story.accepted}]
    story.repo.commit({POLICY_PATH: team.policy(revoked=revoked)}, signer=team["adm"])


def least_copy(story: Story, folder: Path, *, keeps_accepted: bool) -> Path:
    request = FetchRequest(
        parse_url("https://git.example.net/a.git"), folder, Ref("branch", "main"), known=story.root.commit
    )
    story.repo.git("init", "--quiet", "--bare", str(folder))
    story.repo.git("branch", "accepted", str(story.accepted))
    for depth in count(1):
        refs = ["main:main", *(["accepted:accepted"] if keeps_accepted else [])]
        story.repo.git("-C", str(folder), "fetch", "--quiet", f"--depth={depth}", story.repo.url, *refs)
        with ObjectStore.open(folder) as store:
            if is_sufficient(store, request, story.repo.head("main")):
                assert ends_early(store, story.repo.head("main")), "the whole history was needed"
                return folder
    raise AssertionError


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
def test_the_least_copy_is_judged_as_the_whole_history(
    story: Story, team: Team, tmp_path: Path, happen: Callable[[Story, Team], None], keeps_accepted: bool, verdict: str
) -> None:
    story.repo.line(8)
    story.pin(story.repo.head("main"))
    edit(story, team, "first")
    assert story.judge().verdict == "Accepted"
    happen(story, team)
    short = replace(
        story, cache=VerdictCache(), git_dir=least_copy(story, tmp_path / "copy", keeps_accepted=keeps_accepted)
    )

    whole, found = story.judge(), short.judge()

    assert (found.verdict, found.accepted, found.message) == (verdict, whole.accepted, whole.message)


def test_a_branch_that_begins_anew_is_rewritten_and_a_new_pin_goes_on_from_there(
    story: Story, team: Team, tmp_path: Path
) -> None:
    story.repo.line(8)
    story.pin(story.repo.head("main"))
    old_root, accepted = story.root.commit, edit(story, team, "first")
    assert story.judge().verdict == "Accepted"
    story.git_dir = least_copy(story, tmp_path / "copy", keeps_accepted=True)
    tip = story.repo.git("commit-tree", "-m", "anew", f"{accepted}^{{tree}}")
    story.repo.git("branch", "anew", tip)
    story.repo.git("-C", str(story.git_dir), "fetch", "--quiet", story.repo.url, "anew:anew")

    assert story.judge(tip).verdict == "HistoryRewritten"
    story.pin(tip)
    found = story.judge(tip, accepted_root=old_root)

    assert (found.verdict, found.accepted, found.effects_allowed) == ("Accepted", tip, True)
