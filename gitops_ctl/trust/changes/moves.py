"""Detect moved documents, for verification and for tracing values.

A move needs only `edit` and keeps all introducers. It therefore counts as a move only if the policy has the same
requirements at both paths for every verb needed to delete and to create the document. Otherwise it is a deletion and a
new document.
"""

from collections.abc import Mapping
from typing import TypeAlias

from gitops_ctl.documents.loader import Document
from gitops_ctl.trust.changes.config_verbs import DIRECTORY_BOUND_VERBS
from gitops_ctl.trust.changes.model import get_ruled_kind
from gitops_ctl.trust.changes.verbs import find_verbs
from gitops_ctl.trust.policy.model import PolicyRule, TrustPolicy

Declarations: TypeAlias = Mapping[str, Document]
"""The first declaration of one identity in each changed file."""


def find_moves(old: Declarations, new: Declarations, *, policy: TrustPolicy | None) -> dict[str, str]:
    """Return the old path by new path for each move of a document, pairing identical ones first and the rest in order.

    A pair counts only if the policy has the same requirements at both paths. Without a policy, every pair counts.
    """
    removed = sorted(old.keys() - new.keys())
    added = sorted(new.keys() - old.keys())
    equal: dict[str, list[str]] = {}
    for path in reversed(removed):
        equal.setdefault(old[path].digest, []).append(path)
    pairs = {path: candidates.pop() for path in added if (candidates := equal.get(new[path].digest))}
    pairs.update(zip(sorted(set(added) - pairs.keys()), sorted(set(removed) - set(pairs.values())), strict=False))
    return {
        path: origin
        for path, origin in pairs.items()
        if policy is None or _has_same_requirements(policy, (origin, path), old=old[origin], new=new[path])
    }


def _has_same_requirements(policy: TrustPolicy, paths: tuple[str, str], *, old: Document, new: Document) -> bool:
    # Include the old version's verbs, or a field could be removed at a path with weaker rules.
    verbs = {*find_verbs(old.tree, None), *find_verbs(None, old.tree), *find_verbs(None, new.tree)} - {"edit"}
    if verbs & DIRECTORY_BOUND_VERBS and len({path.rpartition("/")[0] for path in paths}) > 1:
        return False
    kind = get_ruled_kind(old, new)
    return all(
        len({_get_requirements(policy.find_rule(path=path, verb=verb, kind=kind), verb) for path in paths}) == 1
        for verb in verbs
    )


def _get_requirements(rule: PolicyRule | None, verb: str) -> tuple[frozenset[str], int, bool] | None:
    return None if rule is None else (frozenset(rule.roles), rule.threshold, rule.is_distinct(verb))
