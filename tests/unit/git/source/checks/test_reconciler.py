"""What is posted to the forge, when and how often."""

from collections.abc import Callable
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.app.controllers import PULL_CHECK_MODULE, build_pull_sandbox
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, InternalError, TransientError
from gitops_ctl.core.repository.remote.fetch import FetchRequest, FetchResult, Ref
from gitops_ctl.git.forge.errors import ForbiddenOrMissing, RepositoryUnavailable, TokenRejected, Unavailable
from gitops_ctl.git.forge.marker import Marker, format_marker
from gitops_ctl.git.source.checks.fetch_head import get_head_ref
from gitops_ctl.git.source.checks.messages import MARKER
from gitops_ctl.git.source.checks.model import FailedRead, MergeVerdict, PullCheckRequest, PullReport
from gitops_ctl.git.source.checks.publisher import CHECKS_PER_RECONCILE, MAX_PULLS
from gitops_ctl.git.source.checks.sandbox import CheckSandbox
from gitops_ctl.git.source.verify import has_commits
from tests.support.git.proposal.harness import LocalGit
from tests.support.git.source.checks_forge import HERE, KEY, TOKEN, ChecksHarness, DirectCheck
from tests.support.trust.scenario import config_map

pytestmark = pytest.mark.ci

GOOD = {"clusters/b.yaml": config_map("b")}
BROKEN = {"clusters/b.yaml": '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "b"}, "data": {"v": 1}}'}
INVENTORY = """\
apiVersion: worker.gpustack.ai/v1alpha1
kind: TopologySource
metadata: {name: hall-7}
spec:
  nodeSelector: {}
  levels: [topology.gpustack.ai/zone]
  configMap: {configMapRef: {namespace: inventories, name: hall-7}, key: snapshot.yaml, maxStaleness: 1h}
"""
LONG = "".join(f"  k{number}: v{number}\n" for number in range(200_000))
MARK = format_marker(Marker("cni/site-1/replaced", "op-1", f"sha256:{'0' * 64}", "a" * 40, "b" * 40))


@pytest.fixture
async def harness(tmp_path: Path) -> ChecksHarness:
    return await ChecksHarness.make(tmp_path)


def refusing(*calls: str, error: type[GitopsError] = ForbiddenOrMissing) -> Callable[[str], GitopsError | None]:
    return lambda call: error(f"{call}: the token needs another right") if call in calls else None


def checks(harness: ChecksHarness) -> int:
    assert isinstance(harness.check, DirectCheck)
    return len(harness.check.orders)


# -- the watched branch --------------------------------------------------------------------------------------------------


async def test_the_accepted_tip_gets_one_status_and_an_unchanged_one_is_not_sent_again(harness: ChecksHarness) -> None:
    await harness.tell()
    assert harness.verdict == ("success", "accepted; no Sync uses this source")
    harness.passes(3600)
    await harness.tell()
    assert harness.forge.calls["set_status"] == 1


@pytest.mark.parametrize("cause", ["tag", "halted", "withdrawn"])
async def test_a_source_without_pull_requests_to_check_waits_for_the_next_poll(harness: ChecksHarness, cause) -> None:
    if cause == "tag":
        harness.spec["ref"] = {"tag": "v1"}
    elif cause == "halted":
        harness.revisions.halt(KEY)
    else:
        harness.revisions.withdraw(KEY)
    assert await harness.teller.reconcile(KEY) == harness.pace.poll_s
    assert harness.forge.calls["list_open"] == 0


async def test_a_restarted_process_sends_nothing_that_stands_there(harness: ChecksHarness) -> None:
    harness.pull(1, GOOD, signer=harness.team["ann"])
    await harness.tell()
    before = list(harness.forge.writes)
    assert len(before) == 3
    harness.restart()
    harness.passes(120)
    await harness.tell()
    assert harness.forge.writes == before


async def test_a_status_follows_the_syncs_at_most_once_in_ten_seconds(harness: ChecksHarness) -> None:
    sync: dict[str, Any] = {"metadata": {"name": "site"}, "spec": {}, "status": {}}
    harness.syncs = [sync]
    await harness.tell()
    assert harness.verdict == ("pending", "accepted; waiting for Sync site (Progressing)")
    applied = {
        **sync,
        "status": {"lastAppliedRevision": harness.root, "conditions": [{"type": "Ready", "status": "True"}]},
    }
    harness.syncs = [applied]
    harness.passes(4)
    assert await harness.tell() == pytest.approx(6)
    assert harness.verdict == ("pending", "accepted; waiting for Sync site (Progressing)")
    harness.passes(6)
    await harness.tell()
    assert harness.verdict == ("success", "accepted and applied by Sync site")


async def test_a_rejected_tip_fails_with_verdict_rule_and_hint(harness: ChecksHarness) -> None:
    tip = harness.remote.commit(GOOD)
    rejected = {"commit": tip, "reason": "Unsigned", "path": "", "verb": "", "rule": "", "hint": "sign it"}
    harness.status = {
        **harness.status,
        "observed": {"revision": tip, "at": "2026-11-30T08:00:00Z"},
        "rejected": rejected,
        "conditions": [{**harness.status["conditions"][0], "status": "False", "reason": "Unsigned"}],
    }
    await harness.tell()
    assert harness.verdict == ("failure", "rejected: Unsigned; sign it")


# -- pull requests -------------------------------------------------------------------------------------------------------


async def test_each_pull_request_gets_one_comment_and_one_status(harness: ChecksHarness) -> None:
    head = harness.pull(1, BROKEN, signer=harness.team["ann"])
    await harness.tell()
    assert harness.status_of(head) == ("failure", "1 error, 0 warnings")
    comment = harness.forge.comments[1]
    assert comment.endswith(MARKER)
    assert "clusters/b.yaml:1" in comment
    assert "`edit` on `clusters/b.yaml`: one of `ann`" in comment


async def test_one_check_for_each_head(harness: ChecksHarness) -> None:
    harness.pull(1, GOOD, signer=harness.team["ann"])
    for _ in range(5):
        await harness.tell()
        harness.passes(61)
    assert checks(harness) == 1
    assert harness.forge.calls["put_comment"] == 1
    harness.pull(1, BROKEN, signer=harness.team["ann"])
    await harness.tell()
    assert checks(harness) == 2


async def test_a_head_is_checked_again_on_a_new_base_and_under_a_new_spec(harness: ChecksHarness) -> None:
    harness.pull(1, GOOD, signer=harness.team["ann"])
    await harness.tell()
    await harness.accept(harness.remote.commit({"clusters/c.yaml": config_map("c")}, signer=harness.team["ann"]))
    await harness.tell()
    assert checks(harness) == 2
    harness.spec["limits"] = {"depth": 9}
    await harness.tell()
    assert checks(harness) == 3


async def test_a_new_head_gets_its_comment_at_once_and_in_place(harness: ChecksHarness) -> None:
    harness.pace = replace(harness.pace, poll_s=10)
    harness.restart()
    harness.pull(1, GOOD, signer=harness.team["ann"])
    await harness.tell()
    harness.passes(20)
    head = harness.pull(1, BROKEN, signer=harness.team["ann"])
    assert await harness.tell() == pytest.approx(10)
    assert harness.status_of(head) is not None
    assert head in harness.forge.comments[1]
    assert harness.forge.writes.count("comment 1") == 2
    assert len(harness.forge.comments) == 1


async def test_activity_is_answered_at_once_and_costs_no_reviews_of_other_pull_requests(harness: ChecksHarness) -> None:
    for number in (1, 2):
        harness.pull(number, GOOD, signer=harness.team["ann"])
    await harness.tell()
    harness.forge.calls.clear()
    harness.teller.notice_pulls(KEY, frozenset({2, 9}))
    await harness.tell()
    await harness.tell()
    assert harness.forge.calls == {"list_open": 1, "list_reviews": 1}

    head = harness.pull(1, BROKEN, signer=harness.team["ann"])
    harness.teller.notice_pulls(KEY, frozenset())
    await harness.tell()
    assert head in harness.forge.comments[1]


async def test_a_push_during_a_check_is_not_lost(harness: ChecksHarness) -> None:
    class PushDuringCheck(DirectCheck):
        async def check(self, request: PullCheckRequest) -> PullReport:
            if not self.orders:
                harness.pull(2, GOOD)
                harness.teller.notice_pulls(KEY, frozenset({2}))
            return await super().check(request)

    harness.check = PushDuringCheck(answer=PullReport())
    harness.restart()
    harness.pull(1, GOOD)
    await harness.tell()
    await harness.tell()
    assert set(harness.forge.comments) == {1, 2}


async def test_fifty_quiet_pull_requests_cost_a_dozen_reviews_a_minute(harness: ChecksHarness) -> None:
    harness.check = DirectCheck(answer=PullReport(by_forge=True))
    harness.restart()
    harness.pull(1, GOOD)
    quiet = replace(harness.forge.pulls[0], updated=harness.clock.wall() - timedelta(hours=1))
    harness.forge.pulls = [replace(quiet, number=number) for number in range(1, MAX_PULLS + 1)]
    harness.forge.read_tip = lambda _branch: "1" * 40  # not accepted, so that no check runs
    for _ in range(60):
        harness.teller.notice_pulls(KEY, frozenset())
        await harness.tell()
        harness.passes(10)
    assert harness.forge.calls["list_reviews"] == 3 * MAX_PULLS, "after 0, 250 and 500 seconds"


async def test_our_own_proposals_get_no_comment(harness: ChecksHarness) -> None:
    head = harness.pull(1, GOOD, branch="gitops-ctl/taloscluster-site-1-0123456789abcdef", body=f"text\n\n{MARK}\n")
    await harness.tell()
    assert harness.forge.comments == {}
    assert harness.status_of(head) is not None


@pytest.mark.parametrize(
    "lies", [{"body": MARK}, {"branch": "gitops-ctl/x"}, {"branch": "gitops-ctl/x", "body": MARK, "fork": True}]
)
async def test_someone_elses_is_not_taken_for_ours(harness: ChecksHarness, lies: dict[str, Any]) -> None:
    harness.pull(1, GOOD, **lies)
    await harness.tell()
    assert 1 in harness.forge.comments


async def test_a_fork_is_checked_and_what_it_would_change_is_left_out(harness: ChecksHarness) -> None:
    harness.pull(1, GOOD, signer=harness.team["ann"], fork=True)
    harness.pull(2, GOOD, signer=harness.team["ann"])
    await harness.tell()
    assert "Affected objects" not in harness.forge.comments[1]
    assert "is from a fork" in harness.forge.comments[1]
    assert "- added: `ConfigMap/demo/b`" in harness.forge.comments[2]


@pytest.mark.slow
async def test_the_newest_fifty_and_a_few_checks_in_one_reconcile(harness: ChecksHarness) -> None:
    harness.check = DirectCheck(answer=PullReport(trusted=True))
    harness.restart()
    head = harness.pull(1, GOOD)
    one = harness.forge.pulls[0]
    harness.remote.person.git("push", "--quiet", "origin", *(f"{head}:refs/pull/{n}/head" for n in range(2, 61)))
    harness.forge.pulls = [replace(one, number=number) for number in range(1, 61)]
    assert await harness.tell() == 0
    assert checks(harness) == CHECKS_PER_RECONCILE
    while await harness.tell() == 0:
        pass
    assert checks(harness) == MAX_PULLS


async def test_no_secret_but_the_token_is_read_and_none_is_written(harness: ChecksHarness) -> None:
    harness.pull(1, BROKEN)
    await harness.tell()
    assert set(harness.api.read) == {"/api/v1/namespaces/team-a/secrets/forge"}
    assert isinstance(harness.check, DirectCheck)
    texts = [str(harness.forge.statuses), *harness.forge.comments.values(), repr(harness.check.orders)]
    assert not any(TOKEN in text for text in texts)


# -- disabled --


@pytest.mark.parametrize(
    "spec",
    [
        {"forge": None},
        {"trust": None},
        {"suspend": True},
        {"forge": {"provider": "gitea", "baseURL": "https://git.example.net", "project": "net/fabric"}},
    ],
)
async def test_it_is_off_without_forge_token_or_trust(harness: ChecksHarness, spec: dict[str, Any]) -> None:
    harness.pull(1, GOOD)
    harness.spec = spec
    assert await harness.tell() is None
    assert not harness.forge.calls
    assert harness.api.read == []


async def test_without_an_accepted_base_there_is_no_check(harness: ChecksHarness) -> None:
    harness.pull(1, GOOD)
    harness.revisions.withdraw(KEY, reason="SourceNotAccepted")
    await harness.tell()
    assert harness.forge.calls["list_open"] == 0


# -- denials and faults --


async def test_a_rejected_comment_is_reported_once_per_repository_and_the_check_continues(
    harness: ChecksHarness,
) -> None:
    harness.forge.fails = refusing("put_comment")
    heads = [harness.pull(number, GOOD) for number in (1, 2)]
    await harness.tell()
    for _ in range(3):
        harness.passes(61)
        await harness.tell()
    assert len(harness.events.told) == 1
    reason, note = harness.events.told[0]
    assert reason == "ForbiddenOrMissing"
    assert "comments" in note
    assert "right" in note
    assert all(harness.status_of(head) is not None for head in heads)
    assert harness.forge.calls["put_comment"] == 2, "tried again after an hour"
    harness.forge.fails = lambda _call: None
    harness.passes(3600)
    await harness.tell()
    assert len(harness.forge.comments) == 2


async def test_a_rejected_status_is_reported_once_and_comments_continue(harness: ChecksHarness) -> None:
    harness.forge.fails = refusing("set_status")
    harness.pull(1, GOOD)
    await harness.tell()
    harness.passes(61)
    await harness.tell()
    assert [reason for reason, _ in harness.events.told] == ["ForbiddenOrMissing"]
    assert 1 in harness.forge.comments


async def test_a_rejected_token_is_not_tried_again_until_it_changes(harness: ChecksHarness) -> None:
    harness.forge.fails = refusing("set_status", error=TokenRejected)
    await harness.tell()
    harness.passes(7200)
    await harness.tell()
    assert harness.forge.calls["set_status"] == 1
    assert [reason for reason, _ in harness.events.told] == ["TokenRejected"]
    harness.forge.fails = lambda _call: None
    harness.api.token = "another-one-for-tests"
    await harness.tell()
    assert harness.verdict is not None


async def test_a_forge_that_is_down_loses_nothing(harness: ChecksHarness) -> None:
    head = harness.pull(1, GOOD)
    harness.forge.fails = refusing("put_comment", "set_status", "list_open", error=Unavailable)
    with pytest.raises(Unavailable):
        await harness.tell()
    harness.forge.fails = lambda _call: None
    await harness.tell()
    assert harness.verdict is not None
    assert harness.status_of(head) is not None
    assert 1 in harness.forge.comments


async def test_a_head_that_moves_meanwhile_is_rechecked(harness: ChecksHarness) -> None:
    harness.pull(1, GOOD)
    harness.forge.pulls = [replace(pr, head=replace(pr.head, sha="1" * 40)) for pr in harness.forge.pulls]
    await harness.tell()
    assert harness.forge.comments == {}
    assert checks(harness) == 0
    head = harness.remote.git("rev-parse", "refs/pull/1/head")
    harness.forge.pulls = [replace(pr, head=replace(pr.head, sha=head)) for pr in harness.forge.pulls]
    harness.passes(harness.pace.retry_s)
    await harness.tell()
    assert head in harness.forge.comments[1]


class FailingGit(LocalGit):
    """Fetches of heads fail."""

    def __init__(self, error: GitopsError) -> None:
        super().__init__()
        self.error = error
        self.tried = 0

    async def fetch(self, request: FetchRequest) -> FetchResult:
        if request.ref.kind == "pull":
            self.tried += 1
            raise self.error
        return await super().fetch(request)


async def test_a_head_beyond_the_limits_of_a_fetch_is_a_finding(harness: ChecksHarness) -> None:
    harness.git = FailingGit(TransientError("more than 524288000 bytes", code=ErrorCode.FETCH_TOO_LARGE))
    harness.restart()
    head = harness.pull(1, GOOD)
    await harness.tell()
    assert harness.status_of(head) == ("failure", "1 error, 0 warnings")
    assert "fetch-too-large" in harness.forge.comments[1]


async def test_a_head_that_cannot_be_fetched_is_tried_again_with_a_backoff_and_delays_no_other(
    harness: ChecksHarness,
) -> None:
    git = FailingGit(TransientError("no answer", code=ErrorCode.FETCH_TIMEOUT))
    harness.git = git
    harness.restart()
    harness.pull(1, GOOD)
    for _ in range(10):
        await harness.tell()
        harness.passes(61)
    assert harness.verdict is not None
    assert git.tried == 4, "after 0, 1, 3 and 7 minutes"
    assert harness.forge.comments == {}


class Broken:
    """A check that crashes because of a bug."""

    async def check(self, request: PullCheckRequest) -> PullReport:
        raise InternalError("the pull request check process exited with code 1")


async def test_a_bug_in_the_check_says_nothing_about_the_head(harness: ChecksHarness) -> None:
    harness.check = Broken()
    harness.restart()
    head = harness.pull(1, GOOD)
    await harness.tell()
    assert harness.verdict is not None
    assert harness.status_of(head)[0] == "pending"
    assert harness.forge.comments == {}


async def test_nothing_of_a_head_is_left_behind(harness: ChecksHarness) -> None:
    head = harness.pull(1, GOOD)
    await harness.tell()
    assert isinstance(harness.check, DirectCheck)
    assert not Path(harness.check.orders[0].repository).exists()
    revision = harness.revisions.get(KEY)
    assert revision is not None
    assert not has_commits(revision.store_path, head)
    assert harness.remote.git("rev-parse", "refs/pull/1/head") == head


def test_each_forge_has_its_own_name_for_a_head() -> None:
    assert get_head_ref("gitea", 7) == Ref("pull", "pull/7/head")
    assert get_head_ref("github", 7).full == "refs/pull/7/head"
    assert get_head_ref("gitlab", 7).full == "refs/merge-requests/7/head"


# -- the check process --


@pytest.mark.slow
async def test_the_check_runs_in_a_process_of_its_own(harness: ChecksHarness) -> None:
    harness.check = CheckSandbox(PULL_CHECK_MODULE)
    harness.restart()
    head = harness.pull(1, BROKEN, signer=harness.team["ann"])
    await harness.tell()
    assert harness.status_of(head) == ("failure", "1 error, 0 warnings")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("namespace", "verdict"), [("inventories", "success"), ("gpustack-system", "failure")], ids=["its own", "another"]
)
async def test_a_head_is_verified_by_the_options_of_this_manager(
    harness: ChecksHarness, namespace: str, verdict: str
) -> None:
    harness.check = build_pull_sandbox(SchedulingOptions(worker_namespace=namespace))
    harness.restart()
    head = harness.pull(1, {"clusters/source.yaml": INVENTORY}, signer=harness.team["ann"])
    await harness.tell()
    status = harness.status_of(head)
    assert status is not None
    assert status[0] == verdict


@pytest.mark.slow
@pytest.mark.parametrize(("seconds", "memory"), [(0.05, 1536 * 2**20), (60.0, 100 * 2**20)])
async def test_a_check_that_reaches_a_bound_is_a_finding(harness: ChecksHarness, seconds: float, memory: int) -> None:
    harness.check = CheckSandbox(PULL_CHECK_MODULE, deadline_s=seconds, memory_bytes=memory)
    harness.restart()
    head = harness.pull(1, {f"clusters/{n}.yaml": f"data:\n{LONG}" for n in range(3)})
    await harness.tell()
    assert harness.status_of(head) == ("failure", "1 error, 0 warnings")
    assert "check-ended" in harness.forge.comments[1]


@pytest.mark.parametrize("what", ["archived", "moved"])
async def test_a_project_that_is_not_to_be_had_is_reported_once_and_nothing_is_sent_to_it(
    harness: ChecksHarness, what: str
) -> None:
    head = harness.pull(1, GOOD)
    if what == "archived":
        harness.forge.project = replace(harness.forge.project, archived=True)
    else:
        harness.forge.fails = refusing("repo", error=RepositoryUnavailable)
    assert await harness.tell() == harness.pace.poll_s
    harness.passes(61)
    await harness.tell()
    assert [reason for reason, _ in harness.events.told] == ["RepositoryUnavailable"]
    assert not harness.forge.calls
    harness.forge.project, harness.forge.fails = HERE, lambda _call: None
    harness.passes(61)
    await harness.tell()
    assert harness.verdict is not None
    assert harness.status_of(head) is not None


async def test_pull_requests_of_another_repository_are_not_inspected(harness: ChecksHarness) -> None:
    harness.pull(1, GOOD)
    harness.forge.project = replace(HERE, id="7")
    await harness.tell()
    assert checks(harness) == 0
    ((reason, note),) = harness.events.told
    assert reason == "RepositoryUnavailable"
    assert "repository 7" in note
    assert 1 not in harness.forge.comments


@pytest.mark.parametrize(
    "proposal", [{}, {"branch": "gitops-ctl/approval", "body": MARK}], ids=["person", "controller"]
)
async def test_a_check_that_could_not_read_is_repeated_until_it_can(harness: ChecksHarness, proposal) -> None:
    assert isinstance(harness.check, DirectCheck)
    seen = PullReport(merges=(MergeVerdict("merge", "success"),))
    harness.check.answer = replace(seen, failed_read=FailedRead("no right", ("kubectl create clusterrole",)))
    head = harness.pull(1, GOOD, **proposal)
    for _ in range(8):
        await harness.tell()
        harness.passes(301)
    assert (checks(harness), harness.status_of(head)[0]) == (8, "pending")
    assert "kubectl create clusterrole" in str(harness.forge.comments)

    harness.check.answer = seen
    await harness.tell()
    assert harness.status_of(head)[0] == "success"
    assert "kubectl" not in str(harness.forge.comments)
