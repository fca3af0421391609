"""Decide whether everyone who changed the inputs of a render may change its objects (ADR 27). No I/O.

Any input can affect any object, so each change to an input is authorized again, as if it had been made to a document
of the object's kind in each file of the Sync's directory.
"""

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from functools import partial
from itertools import accumulate
from typing import Final

from gitops_ctl.core.ids import GroupKind
from gitops_ctl.trust.policy.model import ORDINARY_VERBS, PolicyRule, TrustPolicy

ENDORSE_TRAILER: Final = "Endorse-Input"


@dataclass(frozen=True, slots=True)
class Endorsement:
    """A person's signed statement that they take responsibility for the earlier changes under some paths."""

    commit: str
    person: str
    paths: frozenset[str]
    policy: TrustPolicy

    def covers(self, path: str) -> bool:
        return not self.paths.isdisjoint((".", *accumulate(path.split("/"), "{}/{}".format)))


@dataclass(frozen=True, slots=True)
class InputChange:
    """One commit's change to an input.

    Attributes:
        persons: its principals. Empty if the forge's evidence of them is no longer stored.
        consenters: the others who were counted for it.
        policy: the policy that allowed it.
        writers: the authors of its pull request, if reviewers adopted it.
        endorsements: those that cover it, oldest first.
    """

    commit: str
    persons: tuple[str, ...]
    consenters: tuple[str, ...]
    policy: TrustPolicy
    writers: tuple[str, ...] = ()
    endorsements: tuple[Endorsement, ...] = ()


@dataclass(frozen=True, slots=True)
class InputVersion:
    """What one first-parent commit did to an input. `before` and `after` identify its content."""

    before: str
    after: str
    changes: tuple[InputChange, ...]
    step: int = 0
    """The position of the commit on the first-parent line."""


@dataclass(frozen=True, slots=True)
class InputHistory:
    """The versions of one input file of a render since the root, oldest first.

    `is_list` is True for a file that decides which other files are read, such as a kustomization.
    """

    path: str
    is_list: bool
    versions: tuple[InputVersion, ...]


@dataclass
class InputAudit:
    """Decides from the histories of a render's inputs whether their authors may change the rendered objects.

    Attributes:
        homes: the files whose rules apply to the rendered objects.
        newest: the policy of the accepted commit. Granting a right also covers earlier changes.
    """

    inputs: Sequence[InputHistory]
    homes: Collection[str]
    newest: TrustPolicy
    _rules: dict[tuple[str, str, GroupKind | None], Collection[PolicyRule | None]] = field(default_factory=dict)
    _denials: dict[tuple[GroupKind, str, bool], str] = field(default_factory=dict)

    def find_denial(self, kind: GroupKind, verb: str, is_plain: bool) -> str:
        """Return why the authors of the inputs may not do `verb` to an object of this kind, or an empty string.

        `is_plain` means that the object is a document in Git, not the output of a template. Its content was verified
        with its commits, so only the inputs that select it count.
        """
        key = (kind, verb, is_plain)
        if key not in self._denials:
            relevant = (history for history in self.inputs if history.is_list or not is_plain)
            denials = (
                _format_denial(change, history.path, kind, verb)
                for history in relevant
                if (change := self._find_open_change(history, kind, verb))
            )
            self._denials[key] = next(denials, "")
        return self._denials[key]

    def find_first_denied_step(self, kind: GroupKind, verb: str, is_plain: bool) -> int | None:
        """Return the index of the oldest first-parent commit that makes `find_denial` deny, or None."""
        relevant = (history for history in self.inputs if history.is_list or not is_plain)
        found = ((history, self._find_open_change(history, kind, verb)) for history in relevant)
        steps = (version.step for history, change in found for version in history.versions if change in version.changes)
        return min(steps, default=None)

    def _find_open_change(self, history: InputHistory, kind: GroupKind, verb: str) -> InputChange | None:
        return find_open_change(history, lambda change: not self._is_allowed(change, history.path, kind, verb))

    def _is_allowed(self, change: InputChange, path: str, kind: GroupKind, verb: str) -> bool:
        list_rules = partial(self._list_rules, kind=kind, verb=verb)
        if is_change_allowed(change, verb, list_rules, newest=self.newest):
            return True
        return not change.persons and is_at_least_as_strict(change.policy, path, list_rules(change.policy))

    def _list_rules(self, policy: TrustPolicy, kind: GroupKind, verb: str) -> Collection[PolicyRule | None]:
        ruled = kind if kind.kind in policy.index.ordinary_kinds else None
        key = (policy.digest, verb, ruled)
        if key not in self._rules:
            rules = (policy.find_rule(path=home, verb=verb, kind=ruled) for home in self.homes)
            self._rules[key] = list({rule.number if rule else 0: rule for rule in rules}.values())
        return self._rules[key]


def find_open_change(history: InputHistory, is_denied: Callable[[InputChange], object]) -> InputChange | None:
    """Return the oldest denied change of an input that is still in effect, or None.

    A change is no longer in effect once the input has been restored to what it was before.
    """
    result = None
    clean = history.versions[0].before if history.versions else ""
    for version in history.versions:
        result = result or next(filter(is_denied, version.changes), None)
        if result is None or version.after == clean:
            result = None
            clean = version.after
    return result


def is_change_allowed(
    change: InputChange,
    verb: str,
    list_rules: Callable[[TrustPolicy], Collection[PolicyRule | None]],
    *,
    newest: TrustPolicy,
) -> bool:
    """Return True if the authors and endorsers of a change satisfy every rule that `list_rules` returns for a policy.

    It is enough that they do under the policy of the change, of an endorsement, or the `newest`. An endorsement counts
    only from its own policy on: an earlier one may list a role that was withdrawn.
    """
    seconds = set(change.consenters)

    def is_allowed_by(policy: TrustPolicy) -> bool:
        return all(_is_satisfied(rule, policy, verb, change=change, seconds=seconds) for rule in list_rules(policy))

    if is_allowed_by(change.policy):
        return True
    for item in change.endorsements:
        seconds.add(item.person)
        if is_allowed_by(item.policy):
            return True
    return is_allowed_by(newest)


def _is_satisfied(
    rule: PolicyRule | None, policy: TrustPolicy, verb: str, *, change: InputChange, seconds: set[str]
) -> bool:
    if rule is None:
        return False
    counted = seconds.union(change.persons)
    needed = rule.threshold
    if rule.is_distinct(verb):
        counted.difference_update(change.persons, change.writers)
        needed += not change.persons  # any one of them may be the author who is no longer on record
    return sum(policy.has_role(person, rule.roles) for person in counted) >= needed


def is_at_least_as_strict(policy: TrustPolicy, path: str, required: Collection[PolicyRule | None]) -> bool:
    """Return True if anyone whom the policy lets change `path` also satisfies the `required` rules.

    It then does not matter who made a change.
    """
    kinds = {None, *(kind for rule in policy.rules for kind in rule.kinds or ())}
    possible = (policy.find_rule(path=path, verb=verb, kind=kind) for verb in ORDINARY_VERBS for kind in kinds)
    return all(
        needed is not None
        and rule.threshold >= needed.threshold
        and (rule.distinct or not needed.distinct)
        and all(policy.has_role(person, needed.roles) for role in rule.roles for person in policy.roles.get(role, ()))
        for rule in possible
        if rule is not None
        for needed in required
    )


def _format_denial(change: InputChange, path: str, kind: GroupKind, verb: str) -> str:
    who = ", ".join(change.persons) or "reviewers who are no longer on record"
    return (
        f"{who} changed {path} in {change.commit[:12]}, which does not satisfy the rules to {verb} a {kind.kind} here; "
        f"restore the file, or have an authorized person commit the trailer `{ENDORSE_TRAILER}: {path}`"
    )
