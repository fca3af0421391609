"""Plan the edits of `spec.removals`: the values that a commit chooses to remove, and the items that are done."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

import structlog

from gitops_ctl.api.cisco.iosxe_config import ANNOTATION_EARLIER_DATA
from gitops_ctl.api.names import ANNOTATION_LEAVE_DELETED
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_str
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.config.removals import list_due
from gitops_ctl.documents.edit.editor import ABSENT, SpliceRefused, YamlEdit, read_value
from gitops_ctl.documents.edit.flow import splice_addition, splice_removal
from gitops_ctl.documents.edit.location import list_documents
from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.workflows.changes.annotations import ConfigAnnotation, annotate_configs

_POINTER: Final = "/spec/removals"
_RECORD_POINTER: Final = format_pointer(("metadata", "annotations", ANNOTATION_EARLIER_DATA))

log = structlog.get_logger(__name__)


def plan_removals(
    files: ProjectFiles, specs: Sequence[DeclaredSpec], lists: Mapping[tuple[str, str], Sequence[JsonObject]]
) -> Mapping[str, bytes]:
    """Return the new content of the `files` that get another `spec.removals`; raises SpliceRefused.

    Args:
        lists: the new items, by the namespace and name of the configuration. Without any, the field is deleted.
    """
    edited: dict[str, bytes] = {}
    for spec in specs:
        if (removals := lists.get((spec.namespace, spec.name))) is None:
            continue

        text = edited.get(spec.file) or files.read_file(spec.file)
        documents = list_documents(Path(spec.file), text)
        index = next(item.index for item in documents if item.id == spec.id)
        try:
            if read_value(text, document=index, pointer=_POINTER) is not ABSENT:
                text = splice_removal(text, YamlEdit(index, _POINTER, "remove"))
            if removals:
                text = splice_addition(text, YamlEdit(index, _POINTER, "add", after=list(removals)))
            is_answer = any(removal.get("inline") and removal not in spec.removals for removal in removals)
            edited[spec.file] = _drop_record(text, spec) if is_answer else text
        except SpliceRefused as error:
            error.subject = spec.file
            raise
    return edited


def plan_leaving(
    files: ProjectFiles, specs: Sequence[DeclaredSpec], parent: str, edited: Mapping[str, bytes]
) -> dict[str, bytes]:
    """Return the `edited` files, and those of `specs` with the answer that their deleted values stay."""
    answers = (ConfigAnnotation(spec.file, spec.name, ANNOTATION_LEAVE_DELETED, parent) for spec in specs)
    contents = {**edited, **annotate_configs(answers, lambda path: edited.get(path) or files.read_file(path))}
    for spec in specs:
        contents[spec.file] = _drop_record(contents.get(spec.file) or files.read_file(spec.file), spec)
    return contents


def _drop_record(text: bytes, spec: DeclaredSpec) -> bytes:
    """Return a file without the record of deleted values of `spec`, whose question has an answer now."""
    index = next(item.index for item in list_documents(Path(spec.file), text) if item.id == spec.id)
    if read_value(text, document=index, pointer=_RECORD_POINTER) is ABSENT:
        return text
    return splice_removal(text, YamlEdit(index, _RECORD_POINTER, "remove"))


def find_done_removals(
    changed: ChangedSpecs, live: Mapping[NamespacedName, JsonObject], namespace: str
) -> dict[tuple[str, str], list[JsonObject]]:
    """Return the items that remain, for each configuration whose device has had one of them.

    A controller that loses its records would repeat the others. Only configurations whose content changes anyway
    count. Another would join the commit's waves, and lose its consents.
    """
    before = {spec.id: spec.content_digest for spec in changed.before if spec.removals}
    remaining = {}
    for spec in changed.after:
        if spec.id not in before or before[spec.id] == spec.content_digest:
            continue

        due = _list_due(spec, live.get(NamespacedName(spec.namespace or namespace, spec.name), EMPTY))
        if len(due) < len(spec.removals):
            remaining[spec.namespace, spec.name] = due
    return remaining


def _list_due(spec: DeclaredSpec, live: JsonObject) -> list[JsonObject]:
    try:
        return list_due(spec.removals, spec.profile.dialect.read_ownership(get_str(live, "status", "ownership")))
    except Refused as error:
        log.info("cannot read the ownership record", config=spec.name, error=error.message)
        return list(spec.removals)
