"""The registry of rules that need other files of a revision, such as the templates of raw data."""

from collections.abc import Callable, Collection, Iterable
from typing import Final, TypeAlias

from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.document_set import DocumentSet

TreeRule: TypeAlias = Callable[[DocumentSet, Collection[str], Callable[[str], bytes]], Iterable[Diagnostic]]
"""Takes the documents, the paths of all regular files and a function that reads one, and returns diagnostics."""

_RULES: Final[dict[str, TreeRule]] = {}


def register_tree_rule(name: str, rule: TreeRule) -> None:
    """Register a rule, replacing any rule with the same name."""
    _RULES[name] = rule


def check_tree(documents: DocumentSet, *, paths: Collection[str], read: Callable[[str], bytes]) -> list[Diagnostic]:
    """Run all registered rules that need a revision's other files, and return their diagnostics.

    `paths` lists the revision's regular files, and `read` returns the content of one.
    """
    return [problem for rule in _RULES.values() for problem in rule(documents, paths, read)]
