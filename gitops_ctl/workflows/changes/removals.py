"""Plan the edits with which a commit removes values that were deleted from the data while Git did not own them."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff
from gitops_ctl.documents.edit.editor import ABSENT, SpliceRefused, YamlEdit, read_value
from gitops_ctl.documents.edit.flow import splice_addition, splice_removal
from gitops_ctl.documents.edit.location import list_documents
from gitops_ctl.documents.nac.files import ProjectFiles

_POINTER: Final = "/spec/removals"


def plan_removals(files: ProjectFiles, changed: ChangedSpecs, diffs: Sequence[DeviceDiff]) -> Mapping[str, bytes]:
    """Return the new content of the `files` that get the `spec.removals` which the diffs offer; raises SpliceRefused."""
    offers = {(diff.namespace, diff.name): diff.removals for diff in diffs if diff.removable}
    edited: dict[str, bytes] = {}
    for spec in changed.after:
        if not (removals := offers.get((spec.namespace, spec.name))):
            continue

        text = edited.get(spec.file) or files.read_file(spec.file)
        documents = list_documents(Path(spec.file), text)
        index = next(item.index for item in documents if item.id == spec.id)
        try:
            if read_value(text, document=index, pointer=_POINTER) is not ABSENT:
                text = splice_removal(text, YamlEdit(index, _POINTER, "remove"))
            edited[spec.file] = splice_addition(text, YamlEdit(index, _POINTER, "add", after=list(removals)))
        except SpliceRefused as error:
            error.subject = spec.file
            raise
    return edited
