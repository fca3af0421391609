"""Three people work by pull request on real Gitea, with random edits, reviews, branch updates and merge methods.

- No merge with a current green check is rejected or stale.
- No merge without a review is applied.
- No commit is green that a switch lacks.

`PULL_SEED` repeats the choices of the long test. `make soak` leaves out its larger size, with 42 more pull requests.
"""

import os
import random
import re
import time
from collections import Counter

import pytest
import yaml

from gitops_ctl.server.forge.gitea import BOT
from tests.support.git.forge.pull_referee import Pull, PullRequestInvariants
from tests.support.git.forge.pull_team import start_team

pytestmark = [pytest.mark.e2e, pytest.mark.slow]

SWITCHES = ("access-1", "dist-1")
PORTS = (
    *(("access-1", f"desk 1.{number}") for number in (1, 2, 3)),
    *(("dist-1", f"to access-{number}") for number in (2, 3, 4)),
)
SITE = "data/site.nac.yaml"
HOSTS = "data/hosts.nac.yaml"
ACCESS = "data/devices/access-1.nac.yaml"
MANAGEMENT = "- id: 99\n"
MANAGEMENT_DOWN = "- id: 99\n              shutdown: true\n"
HASTY_MERGES = 8
CHOICES = {
    "author": ("lead", "peer", "junior"),
    "edit": (*["port"] * 7, "VLAN", "unresolved"),  # for three batches, so that no batch has a conflict
    "review": (*["approval"] * 6, "late", "without the role", "withdrawn"),
    "update": (*["none"] * 3, "merge", "rebase", "button"),
    "method": ("merge", "squash"),
}


def format_group(name, devices, configuration):
    group = {"devices": list(devices), "name": name, "configuration": configuration}
    return yaml.safe_dump({"iosxe": {"device_groups": [group]}}, sort_keys=False)


def format_vlan(number, name, devices):
    return format_group(f"vlan-{number}", devices, {"vlan": {"vlans": [{"id": number, "name": name}]}})


class TeamWork:
    """The steps of the team. Each method `play_…` merges one or more pull requests."""

    def __init__(self, team, seed):
        print(f"PULL_SEED={seed}")
        self.team = team
        self.referee = PullRequestInvariants(team)
        self.random = random.Random(seed)
        self.counts = Counter()
        self.undrawn = {}

        hosts = [{"ip": f"198.51.100.{number}"} for number in range(1, 61)]
        team.set_up(
            {
                SITE: format_vlan(500, "cameras", ["access-1"]),
                HOSTS: format_group("hosts", ["dist-1"], {"logging": {"hosts": hosts}}),
            }
        )
        team.offer_methods("merge", "squash")
        team.turn_completion_off()  # this team repairs its resolved files itself, as after an upgrade
        self.tip = team.repo.tip()

    def draw(self, kind):
        """Choose at random without replacement, so that every choice occurs with every seed."""
        if not self.undrawn.get(kind):
            self.undrawn[kind] = self.random.sample(CHOICES[kind], len(CHOICES[kind]))
        choice = self.undrawn[kind].pop()
        self.counts[f"{kind}: {choice}"] += 1
        return choice

    def poll(self, *, code=0):
        """Have the manager look at the forge now. The command fails if the tip is rejected."""
        self.team.lead.enter("gitops-ctl reconcile gsrc/main --timeout 240", code=code)

    def start_branch(self, author=None):
        number = len(self.referee.pulls) + 1
        pull = Pull(author or getattr(self.team, self.draw("author")), f"change-{number}", f"mark{number:03}")
        self.referee.pulls.append(pull)
        pull.author.enter(f"git fetch -q origin main && git switch -q --no-track -c {pull.branch} origin/main")
        return pull

    def edit_port(self, port, author=None):
        switch, label = port
        pull = self.start_branch(author)
        pull.switches = (switch,)
        file = pull.author.checkout / f"data/devices/{switch}.nac.yaml"
        file.write_text(re.sub(rf"{label}( mark\d+)?", f"{label} {pull.marker}", file.read_text()))
        return pull

    def add_vlan(self):
        pull = self.start_branch()
        pull.switches = SWITCHES
        text = format_vlan(600 + len(self.referee.pulls), pull.marker, SWITCHES)
        (pull.author.checkout / f"data/vlan-{pull.marker}.nac.yaml").write_text(text)
        return pull

    def open_pull(self, pull, *options, resolves=True):
        if resolves:
            shown = pull.author.enter(" ".join(("gitops-ctl commit --push --yes", *options)))
        else:
            shown = pull.author.enter("git add data && git commit -qm 'Only the data' && git push -qu origin HEAD")
        pull.number = self.team.open_pull(pull.author, shown)
        self.record_head(pull)
        self.counts["pull requests"] += 1
        return pull

    def record_head(self, pull):
        """Gitea moves the ref of a pull request some time after the push."""
        repo = self.team.repo
        pull.heads.append(pull.author.enter(f"git rev-parse {pull.branch}").strip())
        command = (f"--git-dir={repo.on_disk}", "for-each-ref", f"refs/pull/{pull.number}/head")
        self.referee.wait_until(pull, lambda: pull.heads[-1] in repo.server.git(*command))

    def approve(self, pull):
        reviewer = self.random.choice([item for item in (self.team.lead, self.team.peer) if item is not pull.author])
        self.team.approve(reviewer, pull.number)
        pull.approved.add(pull.heads[-1])

    def wait_for_check(self, pull, *states):
        """Return the first of these states that the check has. A success counts only if it names the current base."""
        seen = []

        def has_state():
            state, text = self.team.get_status(pull.heads[-1], "check")
            seen.append(state)
            return state in states and (state != "success" or self.tip[:10] in text)

        self.referee.wait_until(pull, has_state)
        return seen[-1]

    def update_branch(self, pull, how):
        author = pull.author
        author.enter(f"git fetch -q origin main && git switch -q {pull.branch}")
        if how == "button":
            self.team.call(author, "POST", f"/pulls/{pull.number}/update")
            author.enter("git pull -q --ff-only")
        else:
            author.enter(f"git {how} -q origin/main && git push -qf")
        self.record_head(pull)
        self.poll()

    def repair(self, pull):
        """Do what the comment says. `check` must fail too, or the pull request was red without a cause."""
        author = pull.author
        author.enter(f"git fetch -q origin main && git switch -q {pull.branch}")
        merged = author.enter("git merge origin/main", code=None)
        hint = re.search("`gitops-ctl (nac resolve [^`]*)`", author.enter("gitops-ctl check", code=None))
        assert hint, self.referee.describe(pull)

        author.enter(f"gitops-ctl {hint[1]}")
        author.enter("git commit -qam 'Resolve again' && git push -q")
        self.record_head(pull)
        self.counts["conflict repaired" if "CONFLICT" in merged else "stale files repaired"] += 1

    def make_green(self, pull):
        if not pull.is_approved:
            self.approve(pull)
            self.poll()
        if self.wait_for_check(pull, "success", "failure") == "failure":
            self.repair(pull)
            self.make_green(pull)

    def merge(self, pull, method=None):
        self.make_green(pull)
        pull.merge = self.team.merge(pull.author, pull.number, method or self.draw("method"))
        self.tip = pull.merge
        self.referee.undelivered.append(pull)
        self.counts["green merges"] += 1
        self.poll()

    def withdraw_approval(self, pull):
        self.make_green(pull)
        reviews = self.team.call(self.team.lead, "GET", f"/pulls/{pull.number}/reviews")
        self.team.repo.review(pull.number, reviews[-1]["user"]["login"], "REQUEST_CHANGES")
        self.poll()
        self.wait_for_check(pull, "pending")
        self.approve(pull)
        self.poll()

    def wait_for_failure(self, pull, reason):
        self.referee.wait_until(pull, lambda: self.team.get_state(pull.merge, "verdict") == "failure")
        self.referee.wait_until(pull, lambda: reason in self.referee.find_comment(pull, "delivery")["body"])

    def prepare(self, *pulls):
        """Approve pull requests. They may overwrite earlier markers, so those must have been seen first."""
        for pull in pulls:
            self.approve(pull)
        self.poll()
        self.referee.wait_for_deliveries()

    def play_batch(self):
        batch = []
        for port in self.random.sample(PORTS, 3):
            edit = self.draw("edit")
            pull = self.add_vlan() if edit == "VLAN" else self.edit_port(port)
            batch.append((self.open_pull(pull, resolves=edit != "unresolved"), self.draw("review")))

        for pull, review in batch:
            if review == "without the role":
                login = BOT if pull.author is self.team.junior else self.team.junior.login
                assert self.team.repo.review(pull.number, login, "APPROVED").status == 200
        self.prepare(*(pull for pull, review in batch if review in ("approval", "withdrawn")))

        self.random.shuffle(batch)
        for position, (pull, review) in enumerate(batch):
            if position and (how := self.draw("update")) != "none":
                self.update_branch(pull, how)
            if not pull.is_approved:
                self.wait_for_check(pull, "pending", "failure")
            if review == "withdrawn":
                self.withdraw_approval(pull)
            self.merge(pull)

    def play_hasty_merges(self):
        """Nobody waits for a check, so commits overtake each other. One is stale until the next one resolves it."""
        stale = self.random.randrange(HASTY_MERGES - 1)
        for position in range(HASTY_MERGES):
            pull = self.open_pull(self.add_vlan(), resolves=position != stale)
            self.approve(pull)
            pull.merge = self.team.merge(pull.author, pull.number, self.draw("method"))
            self.tip = pull.merge
            self.counts["merges without a check"] += 1
            if position == stale:
                self.referee.lost.append(pull)
                self.counts["stale commit overtaken"] += 1
            else:
                self.referee.undelivered.append(pull)
        self.poll()

    def play_conflict(self):
        """Two new data files add a VLAN at one place of the resolved files."""
        pulls = [self.open_pull(self.add_vlan()) for _ in range(2)]
        self.prepare(*pulls)
        for pull in pulls:
            self.merge(pull)

    def play_stale_merge(self):
        """One pull request renames a group's VLAN, and another adds a switch to the group."""
        rename = self.start_branch()
        rename.switches = ("access-1",)
        rename.author.edit(SITE, "cameras", rename.marker)
        self.open_pull(rename)

        join = self.start_branch()
        join.switches = ("dist-1",)
        join.marker = rename.marker
        join.author.edit(SITE, "- access-1\n", "- access-1\n    - dist-1\n")
        self.open_pull(join)

        self.prepare(rename, join)
        self.wait_for_check(join, "success")
        self.merge(rename)
        self.merge(join)

    def play_forbidden_method(self):
        self.team.offer_methods("merge", self.random.choice(("rebase", "rebase-merge", "fast-forward-only")))
        pull = self.open_pull(self.edit_port(self.random.choice(PORTS)))
        self.prepare(pull)
        self.wait_for_check(pull, "failure")
        self.counts["forbidden method offered"] += 1

        self.team.offer_methods("merge", "squash")
        self.poll()
        self.wait_for_check(pull, "success")
        self.merge(pull)

    def play_consent(self):
        """The author has no access to the controller, and takes the command from the comment."""
        self.referee.wait_for_deliveries()
        self.team.offer_methods("merge")  # a squash would drop the signature of the consent
        pull = self.edit_port(PORTS[-1], self.team.peer)
        (pull.author.checkout / HOSTS).unlink()
        self.open_pull(pull)
        self.poll()
        self.referee.wait_until(pull, lambda: self.referee.find_comment(pull, "check")["body"])

        command = re.search("(?m)^gitops-ctl (consent mass-removal .*)$", self.referee.describe(pull))
        assert command, self.referee.describe(pull)
        pull.author.enter(f"gitops-ctl {command[1]}", code=2)
        pull.author.enter("gitops-ctl commit --push --yes")
        self.record_head(pull)

        self.merge(pull, "merge")
        self.referee.wait_for_deliveries()
        assert not self.referee.has_text("dist-1", "198.51.100.")
        self.team.offer_methods("merge", "squash")
        self.counts["consent in the pull request"] += 1

    def play_unreviewed_merge(self):
        pull = self.open_pull(self.edit_port(self.random.choice(PORTS), self.team.peer))
        if self.counts["unreviewed merge rejected"]:  # the first has no review at all
            self.team.approve(self.team.junior, pull.number)
        pull.merge = self.team.merge(pull.author, pull.number, self.draw("method"))
        self.referee.lost.append(pull)
        self.poll(code=1)
        self.referee.wait_until(pull, lambda: self.team.get_state(pull.merge, "verdict") == "failure")

        lead = self.team.lead
        lead.enter("git switch -q main && git pull -q")
        command = re.search("gitops-ctl (recover revert [^;]*)", self.team.get_status(pull.merge, "verdict")[1])
        lead.enter(f"gitops-ctl {command[1]} --yes")
        lead.enter("git push -q")
        self.tip = self.team.repo.tip()
        self.poll()
        self.counts["unreviewed merge rejected"] += 1

    def play_outage(self):
        pull = self.open_pull(self.add_vlan())
        self.prepare(pull)
        switch = self.random.choice(SWITCHES)
        self.team.lead.enter(f"gitops-ctl lab down {switch}")
        self.referee.unpowered.add(switch)
        self.merge(pull)
        self.wait_for_failure(pull, "Blocked")
        first = self.referee.find_comment(pull, "delivery")

        self.team.lead.enter(f"gitops-ctl lab up {switch}")
        self.referee.unpowered.clear()
        self.team.lead.enter(f"gitops-ctl reconcile {switch} --no-wait")
        self.referee.wait_for_deliveries()
        self.referee.wait_until(pull, lambda: "2 Applied" in self.referee.find_comment(pull, "delivery")["body"])
        assert self.referee.find_comment(pull, "delivery")["id"] == first["id"]
        self.counts["outage, with the comment edited"] += 1

    def play_rollback(self):
        """The author consents to the loss of the management, so the switch gets the change."""
        self.referee.wait_for_deliveries()
        self.team.offer_methods("merge")  # a squash would drop the signature of the consent
        pull = self.edit_port(PORTS[0], self.team.peer)
        pull.author.edit(ACCESS, MANAGEMENT, MANAGEMENT_DOWN)
        self.prepare(self.open_pull(pull, "--allow-outage"))
        self.merge(pull, "merge")
        self.wait_for_failure(pull, "RolledBack")
        self.team.offer_methods("merge", "squash")

        assert not self.referee.has_text("access-1", pull.marker)
        self.referee.undelivered.remove(pull)
        self.referee.lost.append(pull)
        self.counts["rollback"] += 1

    def play_rollback_and_fix(self):
        self.play_rollback()
        fix = self.edit_port(PORTS[0])
        fix.author.edit(ACCESS, MANAGEMENT_DOWN, MANAGEMENT)
        self.merge(self.open_pull(fix))

    def play(self, rounds):
        try:
            for play_round in rounds:
                print(f"{time.strftime('%X')} {play_round.__name__}")
                play_round()
            self.referee.wait_for_deliveries()
            self.referee.check_history()
        finally:
            print(*(f"{count:4} {event}" for event, count in sorted(self.counts.items())), sep="\n")


@pytest.mark.timeout(900)
def test_both_green_marks_hold_in_a_short_sample(gitea, tmp_path):
    with start_team(gitea, tmp_path, switches=SWITCHES) as team:
        work = TeamWork(team, seed=1)
        work.play([work.play_stale_merge, work.play_unreviewed_merge, work.play_rollback])

    assert work.counts["green merges"] == 3
    assert work.counts.keys() >= {"stale files repaired", "method: merge", "method: squash"}


@pytest.mark.soak
@pytest.mark.starts_first
@pytest.mark.timeout(3600)
@pytest.mark.parametrize(("batches", "green_merges"), [(3, 18), pytest.param(17, 60, marks=pytest.mark.sampled(0))])
def test_both_green_marks_hold_for_sixty_pull_requests(gitea, tmp_path, batches, green_merges):
    with start_team(gitea, tmp_path, switches=SWITCHES) as team:
        work = TeamWork(team, seed=int(os.environ.get("PULL_SEED") or random.randrange(2**32)))
        rounds = [
            *[work.play_batch] * batches,
            *[work.play_hasty_merges] * 5,
            *[work.play_unreviewed_merge] * 2,
            work.play_forbidden_method,
            work.play_stale_merge,
            work.play_outage,
            work.play_conflict,
            work.play_consent,
            work.play_rollback_and_fix,
        ]
        work.random.shuffle(rounds)
        work.play(rounds)

    assert work.counts["pull requests"] >= 60
    assert work.counts["green merges"] >= green_merges
    assert work.counts.keys() >= {
        *(f"{kind}: {choice}" for kind, choices in CHOICES.items() for choice in choices),
        "forbidden method offered",
        "stale commit overtaken",
        "conflict repaired",
        "stale files repaired",
        "consent in the pull request",
        "unreviewed merge rejected",
        "outage, with the comment edited",
        "rollback",
    }
