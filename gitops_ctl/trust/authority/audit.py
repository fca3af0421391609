"""Decide whether the authors of a document may cause the writes to devices that it controls (ADR 47).

For example, whoever changes the address of an enforced device needs authority over that device's configuration. The
manager, `verify`, `check` and `commit` all use this one audit.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cached_property, partial
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document, DocumentKey
from gitops_ctl.documents.rules.stages import list_selected_labels
from gitops_ctl.documents.shape import ObjectDiagnostic
from gitops_ctl.trust.attribution.input_audit import (
    ENDORSE_TRAILER,
    InputChange,
    InputHistory,
    find_open_change,
    is_change_allowed,
)
from gitops_ctl.trust.attribution.input_history import InputHistoryReader
from gitops_ctl.trust.authority.needs import (
    PAUSED,
    AuthorityNeed,
    Fields,
    WriteIndex,
    build_stage_need,
    list_deciding_fields,
    read_label,
)
from gitops_ctl.trust.authority.screen import Authority
from gitops_ctl.trust.changes.config_verbs import DEVICE_CONFIG_KINDS
from gitops_ctl.trust.changes.controller_verbs import NETWORK_CONTROLLER_CONFIG
from gitops_ctl.trust.changes.kind_verbs import DEVICE, NETWORK_CONTROLLER
from gitops_ctl.trust.policy.model import POLICY_KIND, PolicyRule, TrustPolicy

_ANY_FILE: Final = "any.yaml"
_DEVICE_VERBS: Final = frozenset({"enforce", "topology"})

_Step = tuple[int, str, Document | None, Document | None]
"""The index of a first-parent commit, a file that it changed, and a document of it before and after."""


class AuthorityAudit:
    """Checks that whoever changed a document that controls writes to a device was allowed to cause those writes.

    It covers the documents of one commit. The history is opened only if there is such a document.
    """

    def __init__(self, writes: WriteIndex, open_history: Callable[[], InputHistoryReader]) -> None:
        self._writes = writes
        self._open_history = open_history
        self._rules: dict[tuple[str, str, GroupKind | None, str], Sequence[PolicyRule | None]] = {}
        self._in_force_since: dict[AuthorityNeed, int | None] = {}

    @cached_property
    def _history(self) -> InputHistoryReader:
        return self._open_history()

    def audit(self) -> Authority:
        """Return which documents of the commit are held because an author lacks authority, and which are confirmed.

        Raises:
            NotFound: history is missing.
            CommitRefused: pending, if the evidence of an adopted commit must be read first.
        """
        held: dict[DocumentKey, Diagnostic] = {}
        confirmed = {document.place for document in self._writes.list_enforced()}
        for document in self._writes.list_candidates():
            if needs := self._writes.list_needs(document):
                if message := self._find_denial(document, needs) or self._find_label_denial(document):
                    held[document.place] = document.to_diagnostic(
                        ObjectDiagnostic(ErrorCode.AUTHORITY_MISSING, message)
                    )
                else:
                    confirmed.add(document.place)
        return Authority(held, frozenset(confirmed), self._writes)

    def find_rendered_denial(self, document: Document, inputs: Iterable[InputHistory], *, namespace: str) -> str:
        """Return why a rendered document is held for its authors' lack of authority, or an empty string.

        Any input file can have produced it, so the authors of every input must have the authority that the document
        needs.
        """
        needs = self._writes.list_needs(document, namespace=namespace)
        if not needs:
            return ""
        for history in inputs:
            steps = {change.commit: version.step for version in history.versions for change in version.changes}
            explain = partial(self._explain_input, needs, history.path, steps)
            if change := find_open_change(history, explain):
                return explain(change)
        return ""

    def _explain_input(
        self, needs: Sequence[AuthorityNeed], path: str, steps: dict[str, int], change: InputChange
    ) -> str:
        step = steps[change.commit]
        return "" if step <= self._history.baseline else self._explain(change, step, path, needs)

    def _find_label_denial(self, document: Document) -> str:
        """Return why a CiscoDevice is held for a label that decides its stage, or an empty string."""
        if document.id.group_kind != DEVICE:
            return ""
        for label, sync, is_held in self._stage_labels:
            need = build_stage_need(document, label, sync, is_held=is_held)
            if message := self._find_denial(document, [need], partial(read_label, label)):
                return message
        return ""

    @cached_property
    def _stage_labels(self) -> Sequence[tuple[str, Document, bool]]:
        """Each label that the stages of a Sync select, with that Sync and whether it is held."""
        labels = []
        for sync in self._writes.list_syncs():
            is_held = bool(self._find_denial(sync, self._writes.list_needs(sync)))
            # The cluster keeps an earlier version of a held Sync, so the stages of those count.
            versions = [before for _, _, before, _ in self._trace(sync) if before] if is_held else [sync]
            keys = {key for version in versions for key in list_selected_labels(version.tree)}
            labels += [(key, sync, is_held) for key in sorted(keys)]
        return labels

    def _find_denial(
        self,
        document: Document,
        needs: Sequence[AuthorityNeed],
        list_fields: Callable[[Document], Fields] = list_deciding_fields,
    ) -> str:
        """Return why a document is held, or an empty string.

        It is held if a value that affects writes to a device was last changed by someone without the verbs in `needs`.
        Undoing such a change needs no authority.
        """
        history = self._history
        changes = (
            (step, change)
            for step, _ in history.list_new(document.file)
            for change in (
                *history.list_authors(step, document.file),
                *history.list_possible_reviews(step, document.file),
            )
        )
        if not any(self._explain(change, step, document.file, needs) for step, change in changes):
            return ""  # no earlier version has to be parsed
        current = list_fields(document)
        settled = set[tuple[str, ...]]()
        denials: dict[tuple[str, ...], str] = {}
        for step, path, *versions in self._trace(document):
            before, after = (list_fields(item) if item else {} for item in versions)
            changed = _list_differences(before, after) - settled
            # Pausing stops writes, and the verifier has required the verb for a new device.
            kind = document.id.group_kind
            is_free = PAUSED in after if kind == NETWORK_CONTROLLER else versions[0] is None and kind == DEVICE
            denial = self._explain_step(step, path, needs) if changed and not is_free else ""
            for field in changed:
                if not denial:
                    settled.add(field)
                elif before.get(field) == current.get(field):
                    denials.pop(field, None)
                else:
                    denials.setdefault(field, denial)
        return next(iter(denials.values()), "")

    def _trace(self, document: Document) -> Iterator[_Step]:
        """Yield the audited changes of a document, newest first, following it through moves.

        Each is the index of a first-parent commit, the file, and the document before and after.
        """
        path = document.file
        pending = list(self._history.list_new(document.file))
        while pending:
            step, change = pending.pop()
            if (edit := self._history.list_edits(step, change).get(document.id)) is None:
                continue
            before, after = edit
            origin = self._history.list_removed(step).get(document.id) if before is None else None
            yield step, path, origin or before, after
            if origin is not None:
                path = origin.file
                pending = [item for item in self._history.list_new(path) if item[0] < step]

    def _explain_step(self, step: int, path: str, needs: Sequence[AuthorityNeed]) -> str:
        for change in self._history.list_authors(step, path):
            if denial := self._explain(change, step, path, needs):
                self._history.require_evidence(change)
                return denial

        # The reviews are needed only if the result depends on who gave them.
        if not any(self._explain(item, step, path, needs) for item in self._history.list_possible_reviews(step, path)):
            return ""
        review = self._history.find_review(step, path)
        return self._explain(review, step, path, needs, action="approved") if review else ""

    def _explain(
        self, change: InputChange, step: int, path: str, needs: Sequence[AuthorityNeed], *, action: str = "changed"
    ) -> str:
        """Return a message that names the first verb which the authors of a change lack; empty if they lack none."""
        if self._has_trust(change):
            return ""
        unmet = (need for need in needs if not self._has(change, need) and self._is_binding(need, step))
        if (need := next(unmet, None)) is None:
            return ""
        who = ", ".join(change.persons) or "reviewers who are no longer on record"
        return (
            f"{who} {action} {path} in {change.commit[:12]} without the verb {need.verb} on {need.path or 'every path'}, "
            f"and {need.reason}; undo the change, or have an authorized person commit the trailer "
            f"`{ENDORSE_TRAILER}: {path}`"
        )

    def _has_trust(self, change: InputChange) -> bool:
        """Return True if the authors of a change may change the trust policy, and so could take any verb."""
        return self._has(change, AuthorityNeed("trust", POLICY_KIND, change.policy.path, ""))

    def _has(self, change: InputChange, need: AuthorityNeed) -> bool:
        return is_change_allowed(change, need.verb, partial(self._list_rules, need), newest=self._history.policy)

    def _list_rules(self, need: AuthorityNeed, policy: TrustPolicy) -> Sequence[PolicyRule | None]:
        key = (policy.digest, need.verb, need.kind, need.path)
        if key not in self._rules:
            if need.kind is None:
                self._rules[key] = _list_rules_below(policy, need.verb, need.path) or _list_device_holders(policy)
            else:
                self._rules[key] = [policy.find_rule(path=need.path, verb=need.verb, kind=need.kind)]
        return self._rules[key]

    def _is_binding(self, need: AuthorityNeed, step: int) -> bool:
        if need not in self._in_force_since:
            self._in_force_since[need] = self._find_start(need)
        start = self._in_force_since[need]
        return start is not None and start <= step

    def _find_start(self, need: AuthorityNeed) -> int | None:
        """Return the index of the first-parent commit since which a required verb applies to a document's authors.

        That is the last commit in which an authorized person caused the requirement, as by referring to a Secret. The
        result is -1 if it has always applied, and None if only someone without the verb caused it. It then does not
        count, because anyone could otherwise have a Secret held by referring to it.
        """
        if need.write is None:  # no document caused it, so it has always applied
            return -1
        was_in_force = True
        for step, path, before, after in self._trace(need.write):
            was_in_force = before is not None and need.is_in_force(before.tree)
            if not was_in_force and after is not None and need.is_in_force(after.tree):
                authors = self._history.list_authors(step, path)
                if any(not item.persons or self._has(item, need) or self._has_trust(item) for item in authors):
                    return step
        return -1 if was_in_force else None


def _list_differences(before: Fields, after: Fields) -> set[tuple[str, ...]]:
    return {field for field in before.keys() | after.keys() if before.get(field) != after.get(field)}


def _list_rules_below(policy: TrustPolicy, verb: str, prefix: str) -> list[PolicyRule | None]:
    """Return the policy rules that govern a verb on device or controller configs anywhere below a path prefix.

    They are found with sample paths from the rules' patterns, so the existing files do not matter.
    """
    globs = [glob for rule in policy.rules if verb in rule.verbs for glob in rule.paths or ()]
    samples = {glob.text.replace("**", _ANY_FILE).replace("*", "x").replace("?", "x") for glob in globs}
    rules = (
        policy.find_rule(path=path, verb=verb, kind=kind)
        for path in sorted({prefix + _ANY_FILE, *(sample for sample in samples if sample.startswith(prefix))})
        for kind in (*DEVICE_CONFIG_KINDS, NETWORK_CONTROLLER_CONFIG)
    )
    return list({rule.number: rule for rule in rules if rule is not None}.values())


def _list_device_holders(policy: TrustPolicy) -> list[PolicyRule | None]:
    """Return one synthetic rule with every role that has `enforce` or `topology`; an empty list if none may enforce.

    Any Sync needs such a role, because it can take the name, and so the place, of one that an administrator made by
    hand.
    """
    if not any("enforce" in rule.verbs for rule in policy.rules):
        return []
    roles = {role for rule in policy.rules if rule.verbs & _DEVICE_VERBS for role in rule.roles}
    return [PolicyRule(0, None, None, _DEVICE_VERBS, tuple(sorted(roles)))]
