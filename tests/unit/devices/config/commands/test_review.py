"""`gitops-ctl review`, and the commands that commit while it is on, with real Git and real signing keys."""

import json
import re
import shlex
import subprocess
from dataclasses import dataclass
from pathlib import Path

import pytest

from gitops_ctl.cli.commands import follow as follow_command
from gitops_ctl.cli.review import approving
from gitops_ctl.trust.policy.public_keys import NamedKey
from gitops_ctl.trust.policy.template import DEVICE_RULES, render_initial_policy
from tests.support.devices.config.nac_checkout import DEVICES, GROUP, NacCheckout
from tests.support.trust.scenario import POLICY_PATH, ssh_line, usual_team

pytestmark = pytest.mark.slow

KUBERNETES_WORDS = re.compile(r"Secret|namespace|cluster|object|CiscoDevice|IOSXEConfig|Sync|\bspec\b|reconcile|kube")


@dataclass
class Person:
    """One person's checkout."""

    checkout: NacCheckout
    monkeypatch: pytest.MonkeyPatch

    def git(self, *arguments):
        done = subprocess.run(["git", *arguments], cwd=self.checkout.root, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout.strip()

    def sign_as(self, name):
        settings = {"name": name, "email": f"{name}@example.net", "signingKey": str(usual_team()[name].path)}
        for key, value in settings.items():
            self.git("config", f"user.{key}", value)
        self.git("config", "gpg.format", "ssh")

    def clone(self, origin, name):
        root = self.checkout.root.with_name(name)
        self.git("clone", "-q", str(origin), str(root))
        other = Person(NacCheckout(root, self.checkout.capsys), self.monkeypatch)
        other.sign_as(name)
        return other

    def run(self, *arguments, code=0):
        self.monkeypatch.chdir(self.checkout.root)
        done = self.checkout.run(*map(str, arguments))
        assert done.code == code, done.out + done.err
        return done

    def refuse(self, *arguments):
        """Return the result of a command that must change nothing."""
        queries = (("for-each-ref", "refs/heads"), ("status", "-sb"), ("diff",))
        before = [self.git(*query).partition("...")[0] for query in queries]
        done = self.run(*arguments, code=1)
        assert [self.git(*query).partition("...")[0] for query in queries] == before
        return done

    def follow_hint(self, text, start, *more):
        """Run the first quoted command of `text` that starts like this."""
        program, *arguments = shlex.split(re.search(rf"`({start}[^`]*)`", text)[1])
        return self.git(*arguments) if program == "git" else self.run(*arguments, *more)

    def propose(self, old, new, *options, path=GROUP):
        self.checkout.edit(path, old, new)
        return self.run("commit", "--yes", *options)

    def propose_by_hand(self, message="By hand"):
        self.git("switch", "-qc", "review/by-hand")
        self.git("add", ".")
        self.git("commit", "-qS", "-m", message)
        self.git("switch", "-q", "main")

    def approve_as(self, name, *arguments):
        return self.run("review", "approve", *arguments, "--key", usual_team()[name].path, "--yes")

    def read(self, path):
        """Return a file of the main branch, which must verify."""
        self.run("verify", "main")
        return self.git("show", f"main:{path}")


def get_public_key(name):
    return Path(f"{usual_team()[name].path}.pub")


@pytest.fixture
def ann_without_review(checkout, monkeypatch, tmp_path):
    """A repository with the policy that `onboard` writes for `ann`."""
    for name, value in (("GIT_CONFIG_GLOBAL", "/dev/null"), ("KUBECONFIG", str(tmp_path / "none"))):
        monkeypatch.setenv(name, value)
    ann = Person(checkout, monkeypatch)
    ann.git("symbolic-ref", "HEAD", "refs/heads/main")
    ann.sign_as("ann")
    people = [(NamedKey("ann", "", "ann@example.net"), {"ssh": ssh_line(usual_team()["ann"])})]
    checkout.write({POLICY_PATH: render_initial_policy(people, policy_path=POLICY_PATH, more_rules=DEVICE_RULES)})
    checkout.resolve()
    checkout.commit()
    return ann


@pytest.fixture
def ann(ann_without_review):
    ann_without_review.run("review", "on", "bob", "--key", get_public_key("bob"), "--yes")
    return ann_without_review


@pytest.fixture
def remote(ann_without_review, tmp_path):
    ann_without_review.git("init", "-q", "--bare", "-b", "main", str(tmp_path / "remote"))
    ann_without_review.git("remote", "add", "origin", str(tmp_path / "remote"))
    ann_without_review.git("push", "-qu", "origin", "main")
    return tmp_path / "remote"


def test_follow_fails_for_the_author_until_the_approval_has_reached_their_checkout(
    ann_without_review, remote, monkeypatch
):
    async def land_at_once(*_, **__):
        return follow_command._Outcome(steps=[])

    monkeypatch.setattr(follow_command, "_follow", land_at_once)
    ann_without_review.run("review", "on", "bob", "--key", get_public_key("bob"), "--yes")
    ann_without_review.propose("users", "staff", "-m", "VLAN für Gäste")
    bob = ann_without_review.clone(remote, "bob")
    data = ann_without_review.run("follow", "-o", "json", code=1).json
    assert (data["result"], data["notApproved"]) == ("NotApproved", ["vlan-fur-gaste"])
    ann_without_review.run("follow", "HEAD")
    assert "vlan-fur-gaste" in bob.run("follow").err, "it is only a note for others"

    hints = ann_without_review.run("follow", code=1).out
    bob.follow_hint(hints, "gitops-ctl review approve", "--yes")
    ann_without_review.follow_hint(hints, "git pull")
    assert ann_without_review.run("follow", "-o", "json").json["result"] == "Landed"


def test_a_change_is_proposed_shown_as_by_commit_and_approved_in_the_same_checkout(ann):
    before = ann.git("rev-parse", "main")
    proposed = ann.propose("users", "staff", "--enforce", "-m", "Rename a VLAN").out
    assert (ann.git("rev-parse", "HEAD"), ann.git("status", "-sb")) == (before, "## main")
    listed = json.loads(ann.run("review", "list", "-o", "json").out)["items"]
    assert [item["name"] for item in listed] == ["rename-a-vlan"]
    own = ann.refuse("review", "approve", "--yes").err
    assert ("GC1122" in own, "by bob" in own) == (True, True)
    shown = ann.follow_hint(proposed, "gitops-ctl review approve", "--key", usual_team()["bob"].path, "--yes").out
    assert proposed.partition("\nProposed ")[0] in shown
    assert "signed by ann" in shown
    assert not KUBERNETES_WORDS.findall(proposed + own + shown)
    assert "staff" in ann.read("site/sw2.yaml")
    assert (ann.git("log", "-1", "--format=%cn"), ann.git("config", "user.name")) == ("bob", "ann")
    assert (ann.git("branch", "--format=%(refname:short)"), ann.git("status", "-s")) == ("main", "")


def test_a_colleague_approves_and_proposes_in_a_clone_of_the_checkout(ann):
    bob = ann.clone(ann.checkout.root, "bob")
    ann.propose("users", "staff")
    ann.checkout.edit(DEVICES, "operator", "oncall")
    hint = bob.refuse("review", "approve", "--yes").err
    ann.git("stash")
    ann.follow_hint(hint, "git config")
    bob.run("review", "approve", "--yes")
    assert "staff" in (ann.checkout.root / GROUP).read_text()
    ann.follow_hint(bob.propose("staff", "guests").out, "gitops-ctl review approve", "--yes")
    assert "guests" in ann.read("site/sw1.yaml")


def test_with_a_remote_each_step_is_pushed_and_an_undo_and_turning_review_off_are_reviewed(remote, ann):
    bob = ann.clone(remote, "bob")
    proposed = ann.propose("users", "staff").out
    bob.follow_hint(bob.run("review", "show").out, "gitops-ctl review approve", "--yes")
    ann.follow_hint(proposed, "git pull")
    ann.git("revert", "-m", "1", "--no-commit", "HEAD")
    assert "staff -> users" in ann.run("commit", "--yes").out
    bob.run("review", "approve", "--yes")
    bob.run("review", "off", "--yes")
    assert json.loads(bob.run("trust", "show", "-o", "json").out)["requireReview"] is True
    assert "+requireReview: false" in ann.run("review", "approve", "--yes").out
    ann.propose("users", "guests", "--push")
    assert "guests" in ann.read("site/sw1.yaml")
    assert ann.git("ls-remote", "--heads").split() == [ann.git("rev-parse", "main"), "refs/heads/main"]


def test_review_cannot_be_turned_on_without_a_second_person(ann_without_review):
    assert "review on NAME --key FILE" in ann_without_review.refuse("review", "on", "--yes").err
    ann_without_review.refuse("review", "on", "ann", "--key", get_public_key("ann-laptop"), "--yes")
    assert "GC1111" in ann_without_review.refuse("review", "on", "bob", "--key", get_public_key("ann"), "--yes").err


def test_a_change_that_nobody_could_approve_is_refused_before_it_is_signed(ann_without_review):
    ann_without_review.run("trust", "add-rule", "--verb", "enforce", "--path", "site/*", "--kind", "AnyDeviceConfig", "--role", "lead", "--member", "ann", code=2)  # fmt: skip
    ann_without_review.run("commit", "--yes")
    ann_without_review.run("trust", "add-person", "bob", "--key", get_public_key("bob"), "--role", "policy-admin", "--role", "merger", "--role", "author", code=2)  # fmt: skip
    ann_without_review.run("review", "on", "--yes")
    assert "bob is not authorized for the verb enforce" in ann_without_review.refuse("commit", "--enforce", "--yes").err


@pytest.mark.parametrize(("path", "old"), [(GROUP, "users"), ("site/sw1.yaml", "name: users")], ids=["stale", "edited"])
def test_resolved_files_that_are_not_those_of_the_data_are_refused_and_the_hint_mends_them(ann, path, old):
    ann.checkout.edit(DEVICES, "operator", "oncall")
    ann.checkout.resolve()
    ann.checkout.edit(path, old, old.replace("users", "staff"))
    ann.propose_by_hand()
    hint = ann.refuse("review", "approve", "--key", usual_team()["bob"].path, "--yes").err
    assert "GC1044" in hint
    ann.follow_hint(hint, "gitops-ctl review propose", "--yes")
    ann.approve_as("bob")
    assert ("oncall" in ann.read("site/sw1.yaml"), "staff" in ann.read("site/sw1.yaml")) == (True, path == GROUP)


def test_the_reviewer_sees_what_the_message_and_the_diff_of_the_devices_leave_out(ann):
    ann.checkout.write({".gitattributes": "* -diff\n", "notes.txt": "a\x1b[2Jb\n"})
    ann.checkout.edit("site/sw2.yaml", "  annotations:\n", "  labels: {site: moved}\n  annotations:\n")
    ann.checkout.edit(POLICY_PATH, "requireReview: true", "requireReview: false")
    ann.propose_by_hand("Fix a typo\x1b[2J")
    shown = ann.run("review", "show").out
    assert ("+requireReview: false" in shown, "site: moved" in shown, "\x1b" in shown) == (True, True, False)


def test_the_name_of_a_branch_is_one_word_in_a_hint_and_cannot_pose_as_a_commit(ann):
    ann.checkout.edit(GROUP, "users", "staff")
    ann.propose_by_hand()
    ann.git("branch", "-m", "review/by-hand", "review/a;$b")
    assert "--again 'a;$b'" in ann.refuse("review", "show").err
    ann.git("branch", "-m", "review/a;$b", f"review/{'1' * 40}")
    assert "GC2006" in ann.refuse("review", "show", "1" * 40).err


def test_two_proposals_land_one_after_the_other_though_they_change_one_switch(ann):
    ann.propose("users", "staff", "-m", "first")
    ann.propose("operator", "oncall", "-m", "second", path=DEVICES)
    ann.checkout.write({"README.md": "text"})
    ann.git("add", "README.md")
    ann.run("commit", "--yes", "-m", "third")
    assert "first, second" in ann.refuse("review", "approve").err
    ann.approve_as("bob", "first")
    ann.approve_as("bob", "third")
    ann.approve_as("bob")
    assert all(text in ann.read("site/sw1.yaml") for text in ("staff", "oncall"))


def test_a_proposal_to_enforce_is_renewed_if_main_has_recorded_other_values_since(ann):
    ann.propose("users", "staff", "-m", "first")
    ann.propose("operator", "oncall", "--enforce", "sw1", "--deleted-values", "remove", "-m", "second", path=DEVICES)
    ann.approve_as("bob", "first")
    hint = ann.refuse("review", "approve", "--key", usual_team()["bob"].path, "--yes").err
    ann.follow_hint(hint, "gitops-ctl review propose", "--yes")
    ann.approve_as("bob")
    assert all(text in ann.read("site/sw1.yaml") for text in ("staff", "oncall", "driftPolicy: revert", "removals"))


def test_a_conflict_in_the_data_is_left_to_the_author(ann):
    ann.propose("users", "staff", "-m", "first")
    ann.propose("users", "guests", "-m", "second")
    ann.approve_as("bob", "first")
    hint = ann.refuse("review", "propose", "--again", "--yes").err
    withdrawn = ann.follow_hint(hint, "gitops-ctl review withdraw", "--yes").out
    assert ann.run("review", "list", "-o", "name").out == ""
    ann.follow_hint(withdrawn, "git branch")
    assert ann.run("review", "list", "-o", "name").out.split() == ["second"]


def test_a_commit_on_a_proposal_extends_it_and_voids_the_command_for_what_was_shown(remote, ann):
    bob = ann.clone(remote, "bob")
    ann.propose("users", "staff", "-m", "first")
    hint = bob.refuse("review", "approve").err
    ann.git("switch", "-q", "review/first")
    ann.propose("[20]", "[30]")
    bob.refuse(*shlex.split(re.search("`gitops-ctl ([^`]+)`", hint)[1]))
    bob.git("switch", "-q", "review/first")
    bob.checkout.edit(GROUP, "[30]", "[40]")
    assert "GC1122" in bob.refuse("commit", "--yes").err
    bob.git("restore", GROUP)
    bob.follow_hint(bob.refuse("review", "approve").err, "gitops-ctl review approve")
    assert ("id: 30" in bob.read("site/sw1.yaml"), bob.git("branch", "--show-current")) == (True, "main")


def test_what_changes_while_the_reviewer_reads_is_not_approved(remote, ann, monkeypatch):
    bob = ann.clone(remote, "bob")
    ann.propose("users", "staff", "-m", "first")
    ann.git("switch", "-q", "review/first")

    def push_more(*_arguments, **_options):
        ann.checkout.edit(GROUP, "staff", "unseen")
        ann.git("commit", "-qS", "-am", "more")
        ann.git("push", "-q")

    monkeypatch.setattr(approving, "confirm", push_more)
    bob.run("review", "approve")
    assert ("staff" in bob.read(GROUP), bob.run("review", "list", "-o", "name").out.split()) == (True, ["first"])


def test_nothing_is_approved_if_main_moves_while_the_reviewer_reads(remote, ann, monkeypatch):
    bob = ann.clone(remote, "bob")
    ann.propose("users", "staff")

    def move_main(*_arguments, **_options):
        ann.git("commit", "-qS", "--allow-empty", "-m", "direct")
        ann.git("push", "-q")

    monkeypatch.setattr(approving, "confirm", move_main)
    bob.refuse("review", "approve")
    assert "GC1122" in bob.refuse("review", "approve", "--yes").err, "the main branch is blocked"


def test_a_commit_from_before_review_was_turned_on_is_not_sent_onto_the_main_branch(remote, ann_without_review):
    late = ann_without_review.clone(remote, "ann-late")
    late.sign_as("ann")
    ann_without_review.run("review", "on", "bob", "--key", get_public_key("bob"), "--yes")
    late.checkout.edit(GROUP, "users", "staff")
    hint = late.run("commit", "--yes", "--push", code=1).err
    for start in ("git rebase", "git reset"):
        late.follow_hint(hint, start)
    late.follow_hint(hint, "gitops-ctl commit", "--yes")
    late.approve_as("bob")
    assert "staff" in late.read("site/sw1.yaml")


def test_a_branch_from_before_review_is_rebased_and_one_made_with_git_is_proposed(ann_without_review):
    ann_without_review.git("branch", "old")
    ann_without_review.run("review", "on", "bob", "--key", get_public_key("bob"), "--yes")
    ann_without_review.git("switch", "-qc", "review/old", "old")
    ann_without_review.checkout.edit(GROUP, "users", "staff")
    ann_without_review.follow_hint(ann_without_review.refuse("commit", "--yes").err, "git rebase")
    ann_without_review.run("commit", "--yes")
    ann_without_review.approve_as("bob")
    ann_without_review.refuse("review", "propose")
    ann_without_review.git("switch", "-qc", "endorse")
    ann_without_review.git("commit", "-qS", "--allow-empty", "-m", f"Endorse\n\nEndorse-Input: {GROUP}")
    ann_without_review.git("switch", "-q", "main")
    ann_without_review.run("review", "propose", "endorse")
    ann_without_review.run(
        "review", "propose", "--again", "--yes"
    )  # has no file to carry over, and must keep the proposal
    assert f"Endorse-Input: {GROUP}" in ann_without_review.approve_as("bob", "endorse").out
    assert "staff" in ann_without_review.read(GROUP)


@pytest.mark.parametrize("action", ["revert", "ratify"])
def test_a_direct_commit_is_reverted_alone_or_ratified_with_an_approval_of_the_whole_change(ann, action):
    ann.checkout.edit(GROUP, "users", "staff")
    ann.checkout.resolve()
    ann.git("commit", "-qS", "-am", "direct")
    assert "ReviewRequired" in ann.run("verify", "main", code=1).out
    done = ann.run("recover", action, "--yes")
    if action == "ratify":
        key = ("--key", usual_team()["bob"].path, "--yes")
        assert "name: users -> staff" in ann.follow_hint(done.out, "gitops-ctl review approve", *key).out
    assert ("staff" in ann.read("site/sw1.yaml")) == (action == "ratify")
    ann.propose("[20]", "[30]")
    ann.approve_as("bob")
    assert "id: 30" in ann.read("site/sw1.yaml")


@pytest.mark.parametrize(
    ("command", "path", "text"),
    [
        (("consent", "outside-window", "site/sw1.yaml"), "site/sw1.yaml", "outside-window"),
        (("trust", "add", "ann", "--email", "lead@example.net"), POLICY_PATH, "lead@example.net"),
    ],
)
def test_the_steps_that_a_command_prints_for_signing_lead_to_a_proposal(ann, command, path, text):
    add, commit = map(str.split, ann.run(*command, code=2).out.splitlines()[-2:])
    ann.git(*add[1:])
    ann.run(*commit[1:], "--yes")
    ann.approve_as("bob")
    assert text in ann.read(path)
