"""A team that onboards a campus and commits to it, and judges each outcome by the rules.

The team types only commands of the manual and those that the product prints. The verdicts come from the switches.
"""

import random
import re
import shlex
import subprocess
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from gitops_ctl.devices.config.outages.consent import CONSENT_COMMAND
from tests.support.devices.campus.choices import Answer, Manner
from tests.support.devices.campus.differences import (
    is_harmless_in_any_order,
    list_differences,
    list_newly_consented,
    list_without_vlan,
    narrows_a_path,
)
from tests.support.devices.campus.edits import (
    EVERYDAY_EDITS,
    FIRST_EDITS,
    HOST_EDITS,
    RESOLVED,
    RISKY_EDITS,
    UNRELATED_EDITS,
    DataEditor,
    Edit,
    read_consents,
    read_declared,
)
from tests.support.devices.campus.extra_values import ExtraValues
from tests.support.devices.campus.followed import is_held, is_unreachable, list_held
from tests.support.devices.campus.hand_lists import NOTICE_S, HandLists
from tests.support.devices.campus.hosts import (
    Campus,
    Host,
    has_new_next_hop,
    list_cut_hosts,
    list_doubtful_hosts,
    list_hosts,
    list_served,
    list_stranded_hosts,
    name_outage,
)
from tests.support.devices.campus.login_changes import LoginChanges
from tests.support.devices.campus.network import (
    ADDRESSES,
    SWITCHES,
    SwitchSettings,
    admits_station,
    list_reachable,
)
from tests.support.devices.campus.preview import list_staying, read_preview
from tests.support.devices.campus.rules import BrokenRule, Rule, require
from tests.support.devices.campus.system import CampusSystem, CommandResult
from tests.support.devices.campus.troubles import Troubles

_SETTLE_S = 1200.0
"""Longer than the interval between two comparisons, and than any wait before a retry."""
_ROLLBACK_WARNING = "rollback may lose an entry"
_MOST_ATTEMPTS = 5
_STILL_ON_ITS_WAY = 3
_HAS_CHANGES = 2
_YES_TO_ALL = "y\ny\n"
"""`commit` may ask for a consent before it asks for the signature."""
_REMOVE = "remove\n"
"""After a revert, `commit` may first ask what becomes of deleted values. Any other question rejects this and is asked again."""


@dataclass(frozen=True)
class _Before:
    """The campus before a change."""

    settings: dict[str, SwitchSettings]
    declared: dict[str, SwitchSettings]
    commit: str
    consents: dict[str, str]


class CampusTeam:
    """Runs one seeded story. `counts` says what it covered."""

    def __init__(self, system: CampusSystem, seed: int) -> None:
        self.counts: Counter[str] = Counter()
        self._system = system
        self._network = system.network
        self._draw = random.Random(seed)
        self.logins = LoginChanges(system, seed, self.counts)
        self._troubles = Troubles(system, self._draw)
        self.lists = HandLists(system, seed, self.counts)
        self._is_enforcing = False
        self._has_stacked_commits = False
        self._extra = ExtraValues(system.network)
        self._consents = dict.fromkeys(SWITCHES, "")
        self._excused: set[Host] = set()
        self._answers: list[Answer] = []

    def onboard(self) -> None:
        """Onboard the switches, choose a pace, make some commits under `report`, and enforce."""
        self.logins.configure_by_hand()
        listed = [f"{name}={address}" for name, address in ADDRESSES.items()]
        self._run_successfully("onboard", *listed, "--username", "automation", "--yes")
        self._system.wait(30)  # the first read of the cabling

        sync = self._system.checkout / "clusters/network/sync.yaml"
        pace = self._draw.choice((1, 2, 3, 6, 6))
        sync.write_text(re.sub("devicesAtOnce: .*", f"devicesAtOnce: {pace}", sync.read_text()))
        before = self._observe()
        for _ in range(self._draw.randint(0, 2)):
            self._commit_edits(self._draw.choices(FIRST_EDITS, k=2))
            self._system.run("follow")
        written = {name: list_differences(before.settings[name], self._network.read(name)) for name in SWITCHES}
        require(Rule.PREVIEW_IS_EXACT, not any(written.values()), written)

        if self.lists.draw.random() < 0.5:
            self.lists.edit_any()
            self._system.wait(NOTICE_S)
        self._enforce(self._observe())

    def _enforce(self, before: _Before) -> None:
        """Nothing is owned yet, so the team chooses whether the values that it has deleted leave the switches."""
        self._is_enforcing = True
        choice = self._draw.choice(("remove", "remove", "leave", "leave"))
        preview = self._commit_edits(self._draw.choices(FIRST_EDITS, k=2), "--enforce", "--deleted-values", choice)
        followed = self._system.run("follow")
        if is_held(followed):  # a first change can rely on a next hop that no switch has
            self._judge_hold(before)
            self._consent(followed)
            followed = self._follow_since(before)
        require(Rule.STEP_WORKS, followed.code == 0, followed.text)

        require(Rule.PREVIEW_IS_EXACT, choice != "remove" or not list_staying(preview.text), preview.text)
        self._judge_green(before, followed, is_healthy=True)
        self._judge_preview(before, preview)
        self.counts[f"deleted values: {choice}"] += 1

    def make_random_change(self) -> None:
        self.logins.change_sometimes()
        self._troubles.vary_speeds()
        if self._draw.random() < 0.1:
            self._troubles.add_vlan_by_hand()
        if self.lists.draw.random() < 0.25:
            self.lists.edit_any()
            self.recover()
        commits = [self._draw_edits() for _ in range(2 if self._draw.random() < 0.15 else 1)]
        (manner,) = self._draw.choices(list(Manner), weights=(4, 2, 1, 1))
        is_healthy = self._draw.random() < 0.7
        self.make_change(*commits, is_healthy=is_healthy, pause_s=self._draw.uniform(0, 20), manner=manner)

    def make_change(
        self,
        *commits: Sequence[Edit],
        is_healthy: bool = True,
        pause_s: float = 0.0,
        manner: Manner = Manner.COMMIT,
        answers: Sequence[Answer] = (),
    ) -> None:
        """Commit each list of edits, judge the verdict on them all, and bring the campus back to health.

        `answers` says what to do each time that the change is held. Further answers are drawn.
        """
        before = self._observe()
        self._excused.clear()
        self._answers = list(answers)
        self._has_stacked_commits |= len(commits) > 1
        if not is_healthy:
            self._troubles.start_one()
            if self.lists.draw.random() < 0.5:
                self._troubles.schedule(self.lists.draw.uniform(0, 10), self.lists.edit_any)

        previews = []
        for edits in commits:
            self._system.wait(pause_s if previews else 0)
            previews.append(self._commit_in_manner(edits, manner))

        if self._git("rev-parse", "HEAD") != before.commit:
            declared = self._read_declared()
            followed = self._follow_since(before)
            if len(previews) == 1:
                self._judge_guard(before, followed, manner)
            followed = self._answer_holds(before, followed, held=declared if len(previews) == 1 else None)

            self.counts["landed" if followed.code == 0 else "stopped"] += 1
            self._count_rollbacks(followed, is_consented=self._consents != before.consents)
            if followed.code == 0:
                self._judge_green(before, followed, is_healthy=is_healthy)
            elif is_healthy and self._system.run("status").code == 0:
                self._judge_green(before, followed, is_healthy=True)
            if is_healthy and len(previews) == 1 and self._read_declared() == declared:
                self._judge_single_commit(before, previews[0], followed)
            self._repair(before, followed, previews)
        self.recover()
        self._judge_hosts(before)

    def _count_rollbacks(self, followed: CommandResult, *, is_consented: bool) -> None:
        for reason in set(re.findall(r"^\S+: RolledBack \((\w+)\)", followed.text, re.MULTILINE)):
            self.counts[f"{reason}, with a consent" if is_consented else reason] += 1

    def _draw_edits(self) -> list[Edit]:
        everyday = self._draw.choices(EVERYDAY_EDITS, k=self._draw.randint(1, 3))
        campus = self._network.read_all()
        if list_served(campus) != list_hosts(campus).keys() and self._draw.random() < 0.6:
            return [*everyday, DataEditor.reconnect_hosts]
        risky = self._draw.choices(RISKY_EDITS, k=self._draw.choice((0, 0, 0, 0, 1, 1, 2)))
        return everyday + risky + self._draw.choices(HOST_EDITS, k=self._draw.choice((0, 0, 0, 1, 1, 2)))

    def _edit(self, edits: Sequence[Edit]) -> None:
        self._system.note(f"edits: {', '.join(edit.__name__ for edit in edits)}")
        editor = DataEditor(self._system.checkout, self._draw)
        for edit in edits:
            edit(editor)
        editor.save()

    def _commit_edits(self, edits: Sequence[Edit], *options: str) -> CommandResult:
        return self._commit_in_manner(edits, Manner.COMMIT, *options)

    def _commit_in_manner(self, edits: Sequence[Edit], manner: Manner, *options: str) -> CommandResult:
        """Return the preview."""
        self._edit(edits)
        head = self._git("rev-parse", "HEAD")
        match manner:
            case Manner.COMMIT:
                preview = self._run_successfully("commit", "--yes", *options)
            case Manner.ALLOW_OUTAGE:
                preview = self._run_successfully("commit", "--yes", "--allow-outage", *options)
            case Manner.AT_THE_PROMPT:
                preview = self._run_successfully("commit", *options, typed=_YES_TO_ALL)
            case Manner.PLAIN_GIT:
                preview = self._commit_with_git()

        self.counts["commits"] += self._git("rev-parse", "HEAD") != head
        self._extra.note_undefined(self._read_declared())
        if manner in (Manner.ALLOW_OUTAGE, Manner.AT_THE_PROMPT):
            self.counts["consents in the commit"] += self._note_consents()
        if self._is_enforcing:
            self._extra.note_staying(preview.text)
        return preview

    def _commit_with_git(self) -> CommandResult:
        preview = self._system.run("plan")
        require(Rule.STEP_WORKS, preview.code in (0, _HAS_CHANGES), preview.text)
        self._run_successfully("nac", "resolve", ".", "--write", RESOLVED)
        if self._git("status", "--porcelain"):
            self._git("commit", "--all", "--message", "Change the campus")
            self.counts["plain Git commits"] += 1
        return preview

    def _note_consents(self) -> bool:
        """Excuse the hosts that a new consent names. Return True if there is one."""
        consents = read_consents(self._system.checkout)
        names = list_newly_consented(self._consents, consents)
        self._consents = consents
        declared = self._read_declared()
        self._excused |= {host for host in list_hosts(declared) if name_outage(declared, host) in names}
        return bool(names)

    def _follow_since(self, before: _Before) -> CommandResult:
        return self._system.run("follow", f"{before.commit}..HEAD")

    # Judging

    def _judge_green(self, before: _Before, followed: CommandResult, *, is_healthy: bool) -> None:
        """A switch that is off is taken as it would come back."""
        declared = self._read_declared()
        for name in SWITCHES:
            changed = list_differences(before.declared[name], declared[name])
            missing = self._extra.compare_with_git(name, declared[name])
            missing -= self.lists.select_edited(name, missing)
            require(Rule.GREEN_HAS_GIT, not (missing if is_healthy else missing & changed), (name, missing))

        self._judge_hosts(before)
        self.logins.judge()
        if cut_off := self._list_cut_off():
            # Nobody can ask a switch that is away, but `follow` must say so.
            messages = " ".join(re.findall(r"^\S+: Applied: (.*)", followed.text, re.MULTILINE))
            is_named = any(name in messages for name in self._troubles.were_away)
            require(Rule.GREEN_IS_REACHABLE, is_named and cut_off <= self._troubles.were_away, cut_off)

    def _judge_hosts(self, before: _Before) -> None:
        cut = list_cut_hosts(before.settings, self._network.read_all())
        require(Rule.HOSTS_KEEP_GATEWAY, cut <= self._excused, cut - self._excused)

    def _judge_guard(self, before: _Before, followed: CommandResult, manner: Manner) -> None:
        """Judge the first verdict on a single commit: it is held, or has the consent, exactly if it cuts hosts off."""
        declared = self._read_declared()
        cut = list_cut_hosts(before.settings, self._predict_campus())
        if manner in (Manner.ALLOW_OUTAGE, Manner.AT_THE_PROMPT):
            require(Rule.STEP_WORKS, not is_held(followed), followed.text)
            self._judge_consent(before)
        elif is_unreachable(followed) and not is_held(followed):
            self._judge_hosts(before)  # a switch is held only once it has been read
        elif not is_held(followed):
            require(Rule.HOSTS_KEEP_GATEWAY, not cut, cut)

        if not cut and not is_held(followed) and narrows_a_path(before.declared, declared):
            self.counts["a path goes, and no host"] += 1

    def _judge_consent(self, before: _Before) -> None:
        declared = self._read_declared()
        cut = list_cut_hosts(before.settings, self._predict_campus())
        expected = {name_outage(declared, host) for host in cut}
        named = {name_outage(declared, host) for host in self._excused}
        # A management VLAN that leaves the data counts as deleted, also where it stays on the switch.
        others = list_without_vlan(before.declared, declared) | list_stranded_hosts(before.settings, declared)
        others |= list_doubtful_hosts(before.declared, declared)
        if self._relies_on_absent(before):
            others |= list_hosts(declared).keys()
        possible = {name_outage(declared, host) for host in others}
        require(Rule.CONSENT_IS_EXACT, expected <= named <= expected | possible, (expected, named))

    def _judge_unwritten(self, before: _Before, held: Campus) -> None:
        """No switch may have got a value that the held commit changes."""
        by_hand = {(name, ("port", port, "allowed")) for name, port in self._troubles.hand_cut}
        for name, now in self._network.read_all().items():
            written = list_differences(before.settings[name], now) - list_differences(now, held[name])
            written &= list_differences(before.declared[name], held[name])
            written -= self.lists.select_edited(name, written)
            require(Rule.HELD_IS_NOT_WRITTEN, {(name, key) for key in written} <= by_hand, (name, written))

    def _predict_campus(self) -> Campus:
        return self._extra.add_vlans(self._read_declared())

    def _list_cut_off(self) -> set[str]:
        """Return the switches that the configurations would keep unreachable if all were on."""
        return set(SWITCHES) - list_reachable(self._network.read_all())

    def _judge_single_commit(self, before: _Before, preview: CommandResult, followed: CommandResult) -> None:
        if is_harmless_in_any_order(before.settings, self._read_declared()):
            self.counts["harmless on a healthy campus"] += 1
            require(Rule.HARMLESS_LANDS, followed.code == 0, followed.text)
        if followed.code == 0:
            self._judge_preview(before, preview)

    def _judge_preview(self, before: _Before, preview: CommandResult) -> None:
        for name, signs in read_preview(preview.text).items():
            now = self._network.read(name)
            changed = list_differences(before.settings[name], now)
            had = before.settings[name].list_values()
            listed = {key for key, sign in signs.items() if sign != "?" or key in had}
            created = self._extra.list_created(name)
            require(Rule.PREVIEW_IS_EXACT, listed <= changed <= listed | created, (name, changed, signs))
            kept = [key for key in now.list_values().keys() - created if signs.get(key) in ("-", "?")]
            require(Rule.PREVIEW_IS_EXACT, not kept, (name, kept))

    # Answering a hold

    def _answer_holds(self, before: _Before, followed: CommandResult, *, held: Campus | None = None) -> CommandResult:
        """Go on until nothing is held, and return the verdict on the whole change.

        `held` is what Git declared after the held commit, if that was the only one. The others may have landed.
        """
        for attempt in range(_MOST_ATTEMPTS):
            if not is_held(followed):
                return followed
            self.counts["holds"] += 1
            self._judge_hold(before)
            if held:
                self._judge_unwritten(before, held)

            match self._choose_answer(before, is_first=attempt == 0):
                case Answer.CONSENT:
                    self._consent(followed)
                    if held:
                        self._judge_consent(before)
                    held = None
                case Answer.REVERT:
                    self._revert_held(before, followed)
                    if self._read_declared() != before.declared:
                        held = None  # the commit on top is written now, and may set the same values
                case Answer.COMMIT_ON_TOP:
                    self._commit_on_top(before)
            followed = self._follow_since(before)
            if held:
                self._judge_unwritten(before, held)
        require(Rule.STEP_WORKS, not is_held(followed), followed.text)
        return followed

    def _choose_answer(self, before: _Before, *, is_first: bool) -> Answer:
        if self._answers:
            return self._answers.pop(0)
        if self._read_declared() == before.declared:
            return Answer.CONSENT  # the revert itself is held
        return self._draw.choices(list(Answer), weights=(3, 1, 2 if is_first else 0))[0]

    def _judge_hold(self, before: _Before) -> None:
        declared = self._read_declared()
        states = (before.settings, self._network.read_all())
        cuts_hosts = any(list_cut_hosts(state, self._predict_campus()) for state in states)
        cuts_management = list_reachable(declared) != set(SWITCHES)
        is_harmful = cuts_hosts or cuts_management or list_without_vlan(before.declared, declared)
        is_doubtful = any(has_new_next_hop(state, declared) for state in states) or self._relies_on_absent(before)
        is_doubtful |= bool(list_doubtful_hosts(before.declared, declared))
        require(Rule.SOUND_IS_NOT_HELD, is_harmful or is_doubtful, "it cuts nobody off")

    def _relies_on_absent(self, before: _Before) -> bool:
        """Return True if a path goes while a switch was away, so that the path which remains may be in doubt."""
        return bool(self._troubles.were_away) and narrows_a_path(before.declared, self._read_declared())

    def _consent(self, followed: CommandResult) -> None:
        """Type the command that the hold names, and then the steps that it prints."""
        # A commit on top of the held one is not told the command. The author of that one was.
        told = followed.text + (f"`{CONSENT_COMMAND}`" if self._has_stacked_commits else "")
        hint = re.search(r"`gitops-ctl (consent [^`]+)`", told)
        require(Rule.STEP_WORKS, hint, followed.text)
        done = self._system.run(*shlex.split(hint[1]))
        require(Rule.STEP_WORKS, done.code == _HAS_CHANGES, done.text)

        (step,) = re.findall(r"^  gitops-ctl (commit.*)", done.text, re.MULTILINE)
        self._run_successfully(*shlex.split(step), "--yes")
        self.counts["consents afterwards"] += 1
        self.counts["commits"] += 1
        self._note_consents()

    def _revert_held(self, before: _Before, followed: CommandResult) -> None:
        hint = re.search("`(git revert [^`]+)`", followed.text)
        require(Rule.STEP_WORKS, hint, followed.text)
        self.counts["held, and reverted"] += 1
        self._revert(before, hint[1])

    def _commit_on_top(self, before: _Before) -> None:
        """Commit something else. It must not be held if it changes only switches that the change leaves alone."""
        self.counts["held, and committed on top"] += 1
        self._has_stacked_commits = True
        held = self._read_declared()
        waiting = {name for name in SWITCHES if held[name] != before.declared[name]}
        self._commit_in_manner(
            [self._draw.choice(UNRELATED_EDITS)], self._draw.choice((Manner.COMMIT, Manner.PLAIN_GIT))
        )
        followed = self._system.run("follow")

        declared = self._read_declared()
        changed = {name for name in SWITCHES if held[name] != declared[name]}
        if changed and changed.isdisjoint(waiting):
            self.counts["on top, beside the held switches"] += 1
            require(Rule.SOUND_IS_NOT_HELD, changed.isdisjoint(list_held(followed)), followed.text)

    # Following the printed steps

    def _repair(self, before: _Before, followed: CommandResult, previews: Sequence[CommandResult]) -> None:
        """End the troubles, and follow the printed steps until the verdict is green."""
        had_outage = bool(self._troubles.were_away)
        self._troubles.end_all()
        if had_outage and any(_ROLLBACK_WARNING in preview.text for preview in previews):
            self._reload_locked_out()
        if followed.code == 0 and self._list_cut_off():
            self.counts["cut off while away, and named"] += 1
            self._revert_all(before)
            followed = self._system.run("follow")
        for attempt in range(_MOST_ATTEMPTS):
            if followed.code == 0:
                return
            if not is_held(followed):
                followed = self._take_next_step(before, followed, is_first=attempt == 0)
            followed = self._answer_holds(before, followed)
            if followed.code == 0:
                self._judge_green(before, followed, is_healthy=False)
        require(Rule.STEP_WORKS, followed.code == 0, followed.text)

    def _reload_locked_out(self) -> None:
        """Do what the manual says if a rollback has lost the ACL entry that admits the station, as the preview warned."""
        for name, switch in self._network.switches.items():
            if not switch.has_pending_commit() and not admits_station(name, self._network.read(name)):
                self._system.note(f"somebody reloads {name}")
                self.counts["locked out, as the preview warned"] += 1
                switch.set_power(is_on=False)
                switch.set_power(is_on=True)

    def _take_next_step(self, before: _Before, followed: CommandResult, *, is_first: bool) -> CommandResult:
        """Revert a harmful change, and retry any other. Sometimes a harmful one is retried first."""
        steps = list(dict.fromkeys(re.findall(r"^  (?:next|or): .*`(.+)`$", followed.text, re.MULTILINE)))
        reverts = [step for step in steps if step.startswith("git revert")]
        retries = [step for step in steps if step.startswith("gitops-ctl reconcile")]
        for step in steps:
            if step not in reverts + retries:
                self._type(step)

        is_harmless = is_harmless_in_any_order(self._network.read_running(), self._read_declared())
        if retries and (is_harmless or not reverts or (is_first and self._draw.random() < 0.2)):
            self.counts["retries"] += 1
            for step in retries:
                self._type(step)
        elif reverts:
            self.counts["reverts"] += 1
            self._revert(before, reverts[0])
            # Devices that another commit stopped show only in the verdict on the whole change.
            if (reverted := self._system.run("follow")).code:
                return reverted
        else:
            require(Rule.STEP_WORKS, followed.code == _STILL_ON_ITS_WAY, followed.text)
        return self._follow_since(before)

    def _revert(self, before: _Before, line: str) -> None:
        """If a later commit has edited the same lines of the data, only a person can decide. Ours takes back both."""
        try:
            self._type(line)
        except BrokenRule:
            conflicts = self._git("diff", "--name-only", "--diff-filter=U").split()
            if not any(path.startswith("data/") for path in conflicts):
                raise
            self.counts["conflicts in the data"] += 1
            self._git("revert", "--abort")
            self._revert_all(before)

    def _revert_all(self, before: _Before) -> None:
        self._type(f"git revert --no-commit {before.commit}..HEAD && gitops-ctl commit")

    def _type(self, line: str) -> None:
        """A command may report a failure, but it must be able to run."""
        for command in line.split(" && "):
            program, *arguments = shlex.split(command)
            if program == "git":
                self._git(*arguments)
                continue
            self.counts["commits"] += arguments[0] == "commit"
            done = self._system.run(*arguments, typed=_REMOVE + _YES_TO_ALL)
            self._extra.note_staying(done.text)
            is_refused = done.code and (arguments[0] == "commit" or "error GC" in done.text)
            require(Rule.STEP_WORKS, not is_refused, done.text)
        self._note_consents()

    def recover(self) -> None:
        """Wait until the controller has repaired all drift, and `status` says so."""
        self._troubles.end_all()
        if self.lists.edited:
            self.lists.judge_status()
            self.lists.edited.clear()
        declared = self._read_declared()
        end_s = self._system.loop.time() + _SETTLE_S
        while True:
            differences = {name: self._extra.compare_with_git(name, declared[name]) for name in SWITCHES}
            is_settled = not any(switch.has_pending_commit() for switch in self._network.switches.values())
            if is_settled and not any(differences.values()) and self._system.run("status").code == 0:
                break
            require(Rule.CAMPUS_RECOVERS, self._system.loop.time() < end_s, differences)
            self._system.wait(30)

        require(Rule.CAMPUS_RECOVERS, self._network.list_reachable() == set(SWITCHES), self._network.list_reachable())
        lost = [(name, vlan) for name, vlan in self._troubles.hand_made if vlan not in self._network.read(name).vlans]
        require(Rule.HAND_MADE_STAYS, not lost, lost)
        require(Rule.NO_BUG, not self._system.errors, self._system.errors)

    def _observe(self) -> _Before:
        commit = self._git("rev-parse", "HEAD")
        return _Before(self._network.read_running(), self._read_declared(), commit, self._consents)

    def _read_declared(self) -> dict[str, SwitchSettings]:
        return read_declared(self._system.checkout)

    def _run_successfully(self, *arguments: str, typed: str = "") -> CommandResult:
        done = self._system.run(*arguments, typed=typed)
        require(Rule.STEP_WORKS, done.code == 0, done.text)
        return done

    def _git(self, *arguments: str) -> str:
        done = subprocess.run(
            ["git", *arguments], cwd=self._system.checkout, capture_output=True, text=True, check=False
        )
        if arguments[0] != "rev-parse":
            self._system.note(f"$ git {' '.join(arguments)}\n{done.stdout}{done.stderr}")
        require(Rule.STEP_WORKS, done.returncode == 0, done.stderr)
        return done.stdout.strip()
