"""Let a domain refuse a merge for what it does to files that another tool deploys, such as Helm values."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final, TypeAlias

from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.git.source.checks.device_comparison import PullChange
from gitops_ctl.git.source.checks.model import PullCheckRequest


@dataclass(frozen=True, slots=True)
class MergeFindings:
    """What rules say of a merge, and the entries of `PullReport.wanted_objects` that they need for it."""

    problems: Sequence[Diagnostic] = ()
    wanted: Sequence[tuple[str, str, str]] = ()


MergeRule: TypeAlias = Callable[[PullChange, PullCheckRequest], MergeFindings]
DataRule: TypeAlias = Callable[[PullChange, PullCheckRequest], Sequence[Diagnostic]]

_RULES: Final[dict[str, MergeRule]] = {}
_DATA_RULES: Final[dict[str, DataRule]] = {}


def register_data_rule(name: str, rule: DataRule) -> None:
    """Register a rule for files that are no documents. It runs before the others, and its errors count for them."""
    _DATA_RULES[name] = rule


def apply_data_rules(change: PullChange, request: PullCheckRequest) -> list[Diagnostic]:
    """Run all registered data rules, and join their diagnostics."""
    return [problem for rule in _DATA_RULES.values() for problem in rule(change, request)]


def register_merge_rule(name: str, rule: MergeRule) -> None:
    """Register a rule, replacing any rule with the same name. It also runs for heads that are not trusted."""
    _RULES[name] = rule


def apply_merge_rules(change: PullChange, request: PullCheckRequest) -> MergeFindings:
    """Run all registered rules, and join their findings."""
    results = [rule(change, request) for rule in _RULES.values()]
    return MergeFindings(
        problems=[problem for result in results for problem in result.problems],
        wanted=[entry for result in results for entry in result.wanted],
    )
