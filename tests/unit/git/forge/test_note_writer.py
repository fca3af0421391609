"""The GitSource reconciler stores the approvals of each accepted merge as a Git note, and never decides by one."""

import json
from base64 import b64encode
from dataclasses import replace

import pytest

from gitops_ctl.api.gitops.kinds import parse_git_source
from gitops_ctl.cli.main import run
from gitops_ctl.core.repository.remote.fetch import NOTES_REF
from gitops_ctl.git.source import restore
from gitops_ctl.git.source.note_writer import NotesState
from gitops_ctl.trust.emergency.declaration import Emergency
from tests.support.core.repository.repositories import tree_bytes
from tests.support.git.forge.merges import APPROVER, AUTHOR, SECOND
from tests.support.git.forge.pulls import GithubPulls
from tests.support.git.forge.squash_contract import A, B, TeamFixture
from tests.support.git.forge.squashing_team import SOURCE
from tests.support.git.source.notes import MOMENT, read_records, sign_as
from tests.support.trust.scenario import NOW, config_map, usual_team

pytestmark = pytest.mark.ci


@pytest.fixture
def forge(github):
    return GithubPulls(github, usual_team()["forge"])


async def set_proposer(team, key="robot"):
    secret = {"metadata": {"name": key}, "data": {"identity": b64encode(usual_team()[key].path.read_bytes()).decode()}}
    await team.client.create("/api/v1/namespaces/lab/secrets", secret)
    proposer = {"name": "robot", "email": "robot@example.net", "signingKeySecretRef": {"name": key}}
    await team.client.patch_merge(SOURCE, {"spec": {"proposer": proposer}})


async def land(team, file, *, branch="topic"):
    team.commit({file: config_map(branch)}, by=AUTHOR, branch=branch)
    merge = team.merge(SECOND, branch=branch, user=AUTHOR)
    await team.require_accepted(merge)
    return merge


def put_note(team, merge, text):
    team.repo.git("notes", f"--ref={NOTES_REF.name}", "add", "-f", "-C", team.repo.write_object("blob", text), merge)


def verify(team, capsys):
    capsys.readouterr()
    code = run(["verify", "main", "--accept-notes", "-C", str(team.repo.path), "-o", "json"])
    return code, json.loads(capsys.readouterr().out)["verdict"]


class TestNotes(TeamFixture):
    @pytest.fixture(autouse=True)
    def push_to_the_checkout(self, team, monkeypatch):
        """The double keeps its Git data in a checkout, to which libgit2 pushes only while it is called bare."""
        push = team.git.push

        async def push_as_bare(request):
            team.repo.git("config", "core.bare", "true")
            try:
                return await push(request)
            finally:
                team.repo.git(f"--git-dir={team.repo.git_dir}", "config", "core.bare", "false")

        monkeypatch.setattr(team.git, "push", push_as_bare)

    async def test_each_accepted_merge_gets_one_note_that_verify_accepts(self, team, capsys):
        await set_proposer(team)
        merges = []
        for file, branch in ((A, "one"), (B, "two")):
            merges.append(await land(team, file, branch=branch))
            await team.notes.push_queued()

        (record,) = read_records(team.repo, merges[1])
        assert (record["merge"], record["head"], record["number"]) == (merges[1], team.repo.head("two"), 2)
        assert (record["inspection"]["authors"], record["reviewers"][0]["person"]) == ([AUTHOR], SECOND)
        assert verify(team, capsys) == (0, "Accepted")

        team.restart()
        await team.poll()
        await team.notes.push_queued()
        assert len(team.git.pushes) == 2

    async def test_after_an_upgrade_the_merges_in_the_status_get_their_notes(self, team, capsys):
        await set_proposer(team)
        await land(team, A, branch="one")
        await land(team, B, branch="two")
        team.http.is_away = True
        team.restart()  # the earlier manager has pushed nothing

        await team.poll()
        await team.notes.push_queued()
        assert (len(team.git.pushes), verify(team, capsys)) == (1, (0, "Accepted"))

    async def test_a_failed_push_delays_no_commit_and_is_retried(self, team, capsys, monkeypatch):
        monkeypatch.setattr(restore, "MAX_EVIDENCE", 1)
        monkeypatch.setattr(restore, "MAX_NEEDED_BYTES", 0)
        attempts = []
        team.git.refuse = lambda request: attempts.append(request) or "denied"
        await set_proposer(team)
        for file, branch in ((A, "one"), (B, "two")):
            await land(team, file, branch=branch)
            await team.notes.push_queued()

        status = await team.poll()
        await team.notes.push_queued()
        assert (len(attempts), status["Ready"]["status"], len(status["accepted"]["reviewEvidence"])) == (2, "True", 1)

        team.git.refuse = lambda _request: ""
        team.clock.ahead_s += 60
        await team.poll()
        await team.notes.push_queued()
        assert verify(team, capsys) == (0, "Accepted")

    async def test_neither_a_forged_note_nor_a_new_key_takes_the_record_away(self, team, capsys):
        await set_proposer(team)
        merge = await land(team, A)
        put_note(team, merge, sign_as("stranger", {"merge": merge}))
        await team.notes.push_queued()
        assert verify(team, capsys) == (0, "Accepted")

        await set_proposer(team, "second-robot")
        await team.poll()
        await team.notes.push_queued()
        assert (len(read_records(team.repo, merge)), verify(team, capsys)) == (3, (0, "Accepted"))

    async def test_a_stray_file_among_the_notes_keeps_no_record_out(self, team, capsys):
        await set_proposer(team)
        merge = await land(team, A)
        stray = team.repo.write_object(
            "tree", tree_bytes((0o100644, merge[:2].encode(), team.repo.write_object("blob", b"x")))
        )
        team.repo.git("update-ref", NOTES_REF.full, team.repo.git("commit-tree", stray, "-m", "stray").strip())
        await team.notes.push_queued()
        assert verify(team, capsys) == (0, "Accepted")

    async def test_the_manager_takes_no_approval_from_a_note_of_its_own_key(self, team, capsys):
        await set_proposer(team)
        head = team.commit({A: config_map("a")}, by=AUTHOR)
        merge = team.merge()
        reviewers = [{"person": SECOND, "account": SECOND, "at": MOMENT}]
        entry = {"merge": merge, "head": head, "forge": "github", "number": 1, "readAt": MOMENT}
        put_note(team, merge, sign_as("robot", {**entry, "reviewers": reviewers, "inspection": {}}))
        assert verify(team, capsys) == (0, "Accepted")

        team.http.is_away = True
        assert (await team.poll())["Ready"]["reason"] == "NeedsForgeReviews"
        team.http.is_away = False
        await team.require_rejected()
        await team.notes.push_queued()
        assert team.git.pushes == []

    async def test_the_merge_of_an_emergency_gets_a_note_with_its_pull_request_and_no_approval(self, team):
        await set_proposer(team)
        head = team.commit({A: config_map("a")}, by=AUTHOR)
        merge = team.merge(APPROVER, how="merge")
        await team.require_accepted(merge)

        obj = await team.client.get(SOURCE)
        source = parse_git_source(obj)
        accepted_entry = {"head": head, "forge": "github", "number": 9, "readAt": MOMENT}
        emergency = Emergency(merge, head, "a" * 40, AUTHOR, "down", NOW)
        accepted = replace(restore.parse_acceptance(source.status), reviews=(), emergencies=(emergency,))
        other = {**accepted_entry, "merge": head}
        state = NotesState()
        for is_away, waiting in ((True, {merge}), (False, set())):
            team.http.is_away = is_away
            team.clock.ahead_s += 60
            team.notes.request(obj, source, state, replace(accepted, reviews=(other,)))
            await team.notes.push_queued()
            assert (set(state.waiting), len(read_records(team.repo, head))) == (waiting, 1)

        (record,) = read_records(team.repo, merge)
        assert (record["number"], record["head"], record["reviewers"]) == (1, head, [])
