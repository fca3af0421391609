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

_RULES: Final[dict[str, MergeRule]] = {}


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
