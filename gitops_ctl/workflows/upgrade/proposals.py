"""Tells the proposals of `upgrade` from others. Anyone can choose a commit's subject, so its content decides."""

import re
from collections.abc import Iterable
from pathlib import Path
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange
from gitops_ctl.devices.model.names import DEVICE_KIND, ROLLOUT_KIND, UPGRADE_KIND
from gitops_ctl.documents.edit.location import DocumentLocation, list_documents
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.workflows.upgrade.labels import drop_upgrade_labels
from gitops_ctl.workflows.upgrade.rule import add_upgrade_rule, build_missing_rule

_SUBJECT: Final = re.compile(r"Upgrade (\S+): (?:(?:request|approve|end) the plan|continue|cancel|say who may upgrade)")
_KINDS: Final = (ROLLOUT_KIND, UPGRADE_KIND)


def parse_subject(subject: str) -> str:
    """Return the name in the subject of a commit of `upgrade`, or "" for another subject."""
    found = _SUBJECT.match(subject)
    return found[1] if found else ""


def list_proposed_rollouts(store: ObjectStore, changes: Iterable[PathChange]) -> list[DocumentLocation]:
    """Return the rollouts in the added and changed files."""
    return [
        document
        for change in changes
        if change.new is not None and change.path.endswith((".yaml", ".yml"))
        for document in list_documents(Path(change.path), store.blob(change.new.id))
        if document.obj.get("kind") in _KINDS
    ]


def is_upgrade_edit(path: str, old: bytes, new: bytes, *, policy_path: str) -> bool:
    """Return True if an edit changes only rollouts, the two labels of a device, or adds the rule for upgrades."""
    if path == policy_path:
        policy = load_policy(old, path=path)
        rule = build_missing_rule(policy, path="upgrades/any.yaml")
        return rule is not None and new == add_upgrade_rule(old, policy, rule)

    sides = []
    for text in (old, new):
        objects = [document.obj for document in list_documents(Path(path), text)]
        if text and not objects:
            return False
        sides.append([drop_upgrade_labels(obj) for obj in objects if not _is_plain_rollout(obj)])
    return sides[0] == sides[1] and all(obj.get("kind") == DEVICE_KIND for obj in sides[0])


def _is_plain_rollout(obj: JsonObject) -> bool:
    return obj.get("kind") == ROLLOUT_KIND and get_object(obj, "spec").keys() <= {"plan", "approval", "control"}
