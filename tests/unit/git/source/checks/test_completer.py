"""The controller pushes the resolved files of a pull request, or says why it does not."""

import pytest

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE
from gitops_ctl.git.source.checks.completion import Completion, Obstacle, format_completion
from tests.support.git.source.completed_pulls import (
    ACCESS,
    DATA,
    OTHER_DATA,
    PROPOSER,
    CompletedPulls,
    build_data,
    resolve,
)

pytestmark = pytest.mark.ci

VLAN = {DATA: build_data(10, 30)}
HOSTNAME = {OTHER_DATA: "iosxe: {devices: [{name: access, configuration: {system: {hostname: one}}}]}"}
OTHER_VLAN = {OTHER_DATA: build_data(31)}


@pytest.fixture
async def site(tmp_path):
    return await CompletedPulls.start(tmp_path)


def list_changed(site, first, second):
    return site.remote.person.git("diff", "--name-only", first, second).split()


def set_consent(site, value):
    text = site.read(ACCESS).replace(
        "  annotations:\n", f"  annotations:\n    {ANNOTATION_ALLOW_OUTAGE}: sha256:{value * 64}\n"
    )
    return {ACCESS: text}


async def assert_refused(site, obstacle, **options):
    assert (await site.check_pull(**options)).obstacle is obstacle
    assert (site.git.pushes, site.status_of(site.remote.head("topic"))[0]) == ([], "failure")


async def test_one_commit_writes_the_resolved_files_and_an_approval_turns_the_check_green(site):
    head = site.commit(VLAN)
    completed = (await site.check_pull()).commit
    assert site.remote.head("topic") == completed
    assert (site.report.errors, [group.devices for group in site.report.device_changes]) == (0, [("access",)])
    assert site.status_of(head)[0] == "pending"
    assert "git pull" in site.forge.comments[1]

    site.pull_branch()
    assert (site.remote.person.head("HEAD~"), list_changed(site, head, completed)) == (head, [ACCESS])
    assert resolve(site.remote.person.path) == {}
    subject = site.remote.person.git("log", "-1", "--format=%s", head)
    assert subject in site.remote.person.git("log", "-1", "--format=%s")
    await site.check_pull()
    assert site.status_of(completed)[0] == "pending"

    site.approve()
    assert await site.check_pull() == Completion(commit=completed)
    assert (site.status_of(completed)[0], len(site.git.pushes)) == ("success", 1)

    # A further edit needs a further commit, and so a new approval.
    further = site.commit({DATA: build_data(10, 30, 40)})
    assert (await site.check_pull()).voids_review
    site.pull_branch()
    body = site.remote.person.git("log", "-1", "--format=%b")
    assert [commit[:12] in body for commit in (head, completed, further)] == [True, False, True]


@pytest.mark.quick
async def test_nothing_is_pushed_if_the_author_may_not_edit_a_resolved_file(site):
    site.commit({"data/core.yaml": build_data(10, 30, device="core")})
    await assert_refused(site, Obstacle.REJECTED)


@pytest.mark.quick
async def test_nothing_is_pushed_if_a_merge_would_not_wait_for_the_approval(site):
    site.requires_check = False
    site.commit(VLAN)
    await assert_refused(site, Obstacle.UNPROTECTED)


async def test_with_review_on_the_forge_need_not_require_the_check(tmp_path):
    site = await CompletedPulls.start(tmp_path, review=True)
    site.requires_check = False
    site.commit(VLAN)
    assert (await site.check_pull()).commit


async def test_it_is_off_without_the_field(site):
    site.spec["proposer"] = PROPOSER
    site.commit(VLAN)
    assert (await site.check_pull(), site.git.pushes) == (None, [])


@pytest.mark.parametrize(
    ("files", "by", "obstacle"),
    [
        (VLAN, "", Obstacle.UNSIGNED),
        (VLAN, "robot", Obstacle.UNSIGNED),
        (VLAN, "forge", Obstacle.WEB_EDIT),
        ({DATA: build_data(10, more=", system: {enable_secret: tulip}")}, "ann", Obstacle.NEW_VALUE),
        ({**VLAN, "configs/broken.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: ["}, "ann", Obstacle.ERRORS),
    ],
)
async def test_only_valid_data_that_a_person_has_signed_is_completed(site, files, by, obstacle):
    site.commit(files, by=by)
    await assert_refused(site, obstacle)


async def test_a_fork_and_a_followed_branch_get_no_push(site):
    site.commit(VLAN)
    await assert_refused(site, Obstacle.FORK, is_fork=True)
    site.followed = ("main", "topic")
    site.restart()
    await assert_refused(site, Obstacle.MAIN_BRANCH)


async def test_a_web_edit_is_completed_and_previewed_if_the_policy_allows_it(tmp_path):
    site = await CompletedPulls.start(tmp_path, allowForgeCommits=True)
    site.commit(VLAN, by="forge")
    assert (await site.check_pull()).commit
    assert site.report.device_changes


async def test_an_edit_of_generated_fields_is_not_overwritten_until_it_is_taken_back(site):
    original = site.read(ACCESS)
    site.commit({ACCESS: original.replace("id: 10", "id: 11")})
    site.commit(VLAN)
    await assert_refused(site, Obstacle.HAND_EDIT)

    site.commit({ACCESS: original})
    assert (await site.check_pull()).commit


async def test_what_the_hook_wrote_and_a_consent_are_no_hand_edits(site):
    site.commit(HOSTNAME, has_hook=True)
    site.commit(VLAN)
    site.commit(set_consent(site, "a"))
    assert (await site.check_pull()).commit
    site.pull_branch()
    assert "a" * 64 in site.read(ACCESS)


async def test_a_group_that_the_branch_sets_is_not_dropped(site):
    group = "spec:\n  checks: {group: {name: link, members: [access, core]}}\n"
    site.commit({**VLAN, ACCESS: site.read(ACCESS).replace("spec:\n", group)})
    await assert_refused(site, Obstacle.GROUP)


async def test_a_branch_that_is_behind_gets_no_merge_without_a_conflict(site):
    head = site.commit(VLAN)
    await site.change_main({"data/core.yaml": build_data(10, 40, device="core")})
    completion = await site.check_pull()
    site.pull_branch()
    assert (completion.merges_base, list_changed(site, head, "HEAD")) == (False, [ACCESS])

    # It can be merged as it is, so a further move of the main branch voids no approval.
    await site.change_main({"README.md": "x"})
    assert (await site.check_pull(), len(site.git.pushes)) == (completion, 1)


@pytest.mark.parametrize("has_hook", [True, False])
async def test_the_main_branch_is_merged_in_if_only_resolved_files_conflict(site, has_hook):
    site.commit(VLAN, has_hook=has_hook)
    head = site.commit(set_consent(site, "a"))
    await site.change_main(OTHER_VLAN)
    assert (await site.check_pull()).merges_base
    site.pull_branch()
    assert site.remote.person.git("log", "-1", "--format=%P").split() == [head, site.remote.head("main")]
    assert (resolve(site.remote.person.path), "a" * 64 in site.read(ACCESS)) == ({}, True)

    await site.check_pull()
    site.approve()
    await site.check_pull()
    assert (site.status_of(site.remote.head("topic"))[0], len(site.git.pushes)) == ("success", 1)


async def test_a_conflict_in_the_data_is_left_to_a_person(site):
    site.commit(VLAN)
    await site.change_main({DATA: build_data(10, 40)})
    await assert_refused(site, Obstacle.CONFLICT)


async def test_a_conflict_of_consents_is_left_to_a_person(site):
    theirs = set_consent(site, "b")
    site.commit(set_consent(site, "a"))
    await site.change_main(theirs)
    await assert_refused(site, Obstacle.CONFLICT)


async def test_a_pull_request_does_not_carry_the_unresolved_data_of_the_main_branch(site):
    site.commit(VLAN)
    await site.change_main(HOSTNAME, has_hook=False)
    await assert_refused(site, Obstacle.STALE_BASE)


async def test_a_push_of_the_author_wins_a_race_and_is_completed_next(site):
    def push_first(_request):
        site.git.between = lambda _request: None
        site.commit(HOSTNAME)
        site.push()

    site.commit(VLAN)
    site.git.between = push_first
    site.push()
    await site.tell()
    theirs = site.remote.person.head("topic")
    assert (site.git.pushes, site.remote.head("topic")) == ([], theirs)

    await site.check_pull()
    assert [push.base for push in site.git.pushes] == [theirs]


async def test_a_refused_push_is_named_and_not_repeated_at_once(site):
    attempts = []
    site.git.refuse = lambda request: attempts.append(request) or "the branch is protected"
    site.commit(VLAN)
    await assert_refused(site, Obstacle.PUSH_FAILED)
    site.passes(15)
    await site.tell()
    assert len(attempts) == 1


async def test_a_completing_commit_gets_no_second_one(site):
    head = site.commit(VLAN)
    stale = {ACCESS: site.read(ACCESS) + "# another release\n"}
    site.remote.person.commit(stale, signer=site.team["robot"], message=f"Write\n\nGitops-Completes: {head}\n")
    await assert_refused(site, Obstacle.REPEATED)


@pytest.mark.quick
def test_each_obstacle_has_its_words():
    assert len({tuple(format_completion(Completion(obstacle=obstacle))) for obstacle in Obstacle}) == len(Obstacle)
