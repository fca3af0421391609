"""The registry of set rules, which validate documents against each other.

Each domain registers its own. They run in `gitops-ctl check` and on the documents under a Sync's path.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import Final, TypeAlias

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document

SetValidator: TypeAlias = Callable[[Sequence[Document], str], Iterable[Diagnostic]]
"""Takes the documents and the default namespace, and returns diagnostics."""


@dataclass(frozen=True, slots=True)
class SetRule:
    """A validation rule that spans several documents.

    Attributes:
        kind: the kind that triggers the rule. It is skipped for a set without that kind.
        find_related: given the documents of that kind, returns the other objects that the rule needs.
        validate: the rule itself. It may receive more documents than it needs.
        holds: a Sync runs the rule, and does not apply the objects that fail. False if a controller decides among them
            instead.
    """

    kind: GroupKind
    find_related: Callable[[Sequence[Document]], frozenset[ObjectId]]
    validate: SetValidator
    holds: bool = True


_RULES: Final[dict[str, SetRule]] = {}


def register_set_rule(name: str, rule: SetRule) -> None:
    """Register a rule, replacing any rule with the same name, which may have had other options."""
    _RULES[name] = rule


def list_set_rules() -> tuple[SetRule, ...]:
    """Return all registered rules."""
    return tuple(_RULES.values())


def validate_set(documents: Sequence[Document], *, namespace: str = "", for_sync: bool = False) -> list[Diagnostic]:
    """Run the registered rules whose kind is among the documents, and return their diagnostics.

    `namespace` is the default for documents without one. With `for_sync`, only the rules that have `holds` set are run.
    """
    kinds = {document.id.group_kind for document in documents}
    rules = (rule for rule in _RULES.values() if rule.kind in kinds and (rule.holds or not for_sync))
    return [problem for rule in rules for problem in rule.validate(documents, namespace)]


def drop_redundant(problems: Iterable[Diagnostic], set_problems: Sequence[Diagnostic]) -> list[Diagnostic]:
    """Drop the schema errors in `problems` for fields that a set rule already reports more specifically."""
    locations = {(problem.file, problem.document, problem.object, problem.pointer) for problem in set_problems}

    def is_echo(problem: Diagnostic) -> bool:
        missing = problem.hint.removeprefix("add ") if problem.hint.startswith("add ") else ""
        pointers = (problem.pointer, f"{problem.pointer}/{missing}")
        schema = problem.code in (ErrorCode.SCHEMA, ErrorCode.NOT_A_STRING)
        return schema and any((problem.file, problem.document, problem.object, item) in locations for item in pointers)

    return [problem for problem in problems if not is_echo(problem)]
