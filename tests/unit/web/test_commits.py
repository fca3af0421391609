"""The commits of a source: messages and signers come from the checkout, acceptance only from the manager."""

import json

import pytest

from gitops_ctl.web import commits
from gitops_ctl.web.commits import CommitReader
from tests.support.api.documents import a_condition, a_source, with_status
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.devices.config.configs import DIGEST, MOMENT
from tests.support.trust.scenario import NOW, TrustScenario, config_map, usual_team

pytestmark = pytest.mark.ci

ABSENT = "f" * 40


@pytest.fixture
def scenario(tmp_path):
    return TrustScenario.begin(tmp_path / "repo", usual_team().policy())


def commit(scenario, name, *, by="ann", **more):
    files = {f"clusters/{name}.yaml": config_map(name)}
    return scenario.repo.commit(files, signer=usual_team()[by] if by else None, message=name, **more)


def build_source(scenario, accepted, *, observed="", **status):
    root = {"commit": scenario.root.commit, "policyDigest": scenario.root.policy_digest}
    record = {"policyDigest": DIGEST, "keySetDigest": DIGEST, "root": root["commit"], "verifierVersion": "1"}
    return with_status(
        a_source(trust={"root": root}),
        accepted={**record, "revision": accepted, "at": MOMENT},
        observed={"revision": observed or accepted, "at": MOMENT},
        **status,
    )


def read(scenario, accepted, **status):
    return CommitReader([scenario.repo.path]).read(build_source(scenario, accepted, **status), now=NOW)


def list_verdicts(history):
    return [(row.subject, row.verdict, row.signer) for row in history.rows]


def test_a_valid_commit_above_a_rejected_one_waits_and_an_unpushed_one_is_not_listed(scenario):
    good = commit(scenario, "good")
    bad = commit(scenario, "bad", by="", author="adm <adm@example.net>")
    later = commit(scenario, "later")
    commit(scenario, "unpushed")
    history = read(scenario, good, observed=later, rejected={"commit": bad, "reason": "Unsigned"})
    assert list_verdicts(history) == [
        ("later", "Waiting", "ann"),
        ("bad", "Unsigned", ""),
        ("good", "Accepted", "ann"),
        ("root", "Root", ""),
    ]
    assert history.notice == ""


def test_the_manager_decides_where_the_checkout_disagrees(scenario):
    unverifiable, valid = commit(scenario, "old", by="eve"), commit(scenario, "new")
    history = read(scenario, unverifiable, observed=valid, rejected={"commit": valid, "reason": "RevokedSigner"})
    assert list_verdicts(history)[:2] == [("new", "RevokedSigner", ""), ("old", "Accepted", "")]


def test_a_key_that_expired_after_the_manager_saw_its_commit_still_names_the_signer(tmp_path):
    policy = json.loads(usual_team().policy())
    policy["people"][0]["keys"][0]["validUntil"] = "2026-06-01T00:00:00Z"
    scenario = TrustScenario.begin(tmp_path / "repo", json.dumps(policy))
    tip = commit(scenario, "early")
    assert list_verdicts(read(scenario, tip))[0] == ("early", "Accepted", "")
    seen = [{"tip": tip, "firstSeenAt": MOMENT}]
    assert list_verdicts(read(scenario, tip, firstSeen=seen))[0] == ("early", "Accepted", "ann")


def test_a_checkout_that_is_behind_shows_what_it_has_and_catches_up_after_a_fetch(scenario, tmp_path):
    old = commit(scenario, "old")
    scenario.repo.git("clone", "--quiet", ".", str(tmp_path / "clone"))
    new = commit(scenario, "new")
    reader, source = CommitReader([tmp_path, tmp_path / "clone"]), build_source(scenario, old, observed=new)
    behind = reader.read(source, now=NOW)
    assert list_verdicts(behind)[:2] == [("", "Waiting", ""), ("old", "Accepted", "ann")]
    assert "`git fetch`" in behind.notice
    assert "`git fetch`" in reader.read(build_source(scenario, new), now=NOW).notice
    scenario.repo.git("-C", str(tmp_path / "clone"), "fetch", "--quiet")
    assert list_verdicts(reader.read(source, now=NOW))[0] == ("new", "Waiting", "ann")


def test_a_checkout_of_another_repository_is_not_used(scenario, tmp_path):
    other = RepoBuilder(tmp_path / "other")
    other.commit({"a": "b"})
    history = CommitReader([other.path]).read(build_source(scenario, commit(scenario, "a")), now=NOW)
    assert list_verdicts(history) == [("", "Accepted", "")]
    assert "`-C DIRECTORY`" in history.notice


def test_only_the_newest_commits_are_verified(scenario, monkeypatch):
    monkeypatch.setattr(commits, "FIRST_PARENTS", 2)
    tip = [commit(scenario, name) for name in "abc"][-1]
    assert [row.subject for row in read(scenario, tip).rows] == ["c", "b"]


def test_a_commit_older_than_the_list_is_found_by_its_whole_id(scenario, monkeypatch):
    monkeypatch.setattr(commits, "FIRST_PARENTS", 1)
    old, _, tip = (commit(scenario, name) for name in "abc")
    unpushed = commit(scenario, "d")
    reader, source = CommitReader([scenario.repo.path]), build_source(scenario, tip)
    found = [reader.find(source, text, now=NOW) for text in (tip[:8], old, scenario.root.commit, unpushed, ABSENT)]
    assert [row and (row.subject, row.verdict, row.signer) for row in found] == [
        ("c", "Accepted", "ann"),
        ("a", "Accepted", "ann"),
        ("root", "Root", ""),
        None,
        None,
    ]


def test_only_the_commit_in_force_is_marked_for_stale_resolved_files(scenario):
    tip = [commit(scenario, name) for name in "ab"][-1]
    rows = read(scenario, tip, conditions=[a_condition(type="ResolvedFilesStale")]).rows
    assert [row.is_stale for row in rows] == [True, False, False]


def test_a_merge_stands_for_the_commits_that_it_brings_in(scenario):
    scenario.repo.git("switch", "--quiet", "--create", "topic")
    inner = commit(scenario, "inner")
    scenario.repo.git("switch", "--quiet", "-")
    scenario.repo.git("merge", "--quiet", "--no-ff", "topic")
    merge = scenario.repo.git("rev-parse", "HEAD").strip()
    assert [row.commits for row in read(scenario, merge).rows[:2]] == [(merge, inner), (inner,)]
