"""Warns of a stage of a Sync that has no device. It would be skipped, so a misspelt label would leave out the pilot."""

from collections.abc import Iterator, Sequence
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import get_object, get_objects, get_str
from gitops_ctl.core.label_selector import matches_selector
from gitops_ctl.documents.check.sync_paths import SYNC
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.rules.set_rules import SetRule
from gitops_ctl.documents.shape import ObjectDiagnostic
from gitops_ctl.trust.changes.kind_verbs import DEVICE

_HINT: Final = "give the label to a CiscoDevice that no earlier stage selects, or correct the selector"


def _check_stages(documents: Sequence[Document], _namespace: str) -> Iterator[Diagnostic]:
    labels = [get_object(item.tree, "metadata", "labels") for item in documents if item.id.group_kind == DEVICE]
    for sync in documents:
        if sync.id.group_kind != SYNC:
            continue
        left = labels
        for index, stage in enumerate(get_objects(sync.tree, "spec", "stages")):
            unselected = [own for own in left if not matches_selector(get_object(stage, "selector"), own)]
            if len(unselected) == len(left):
                message = f"the stage {get_str(stage, 'name')} has no device, so every change skips it"
                pointer = f"/spec/stages/{index}/selector"
                yield sync.to_diagnostic(ObjectDiagnostic(ErrorCode.RULE, message, pointer, _HINT, "warning"))
            left = unselected


EMPTY_STAGE_RULE: Final = SetRule(DEVICE, lambda _devices: frozenset(), _check_stages, holds=False)
