"""Read Argo CD's sync waves, for a Sync with `spec.syncWaves`. No I/O."""

import re
from collections.abc import Mapping
from typing import Final

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.sync.desired.order import NAMESPACE
from gitops_ctl.sync.model import DesiredManifest, DesiredState

ANNOTATION_WAVE: Final = "argocd.argoproj.io/sync-wave"


def parse_wave(obj: JsonObject) -> int:
    """Return the number in a document's Argo CD sync-wave annotation, or 0 if it has none.

    Raises:
        ValueError: the annotation is not an integer.
    """
    text = get_str(obj, "metadata", "annotations", ANNOTATION_WAVE).strip() or "0"
    if not re.fullmatch(r"[-+]?[0-9]{1,9}", text):
        raise ValueError(f'{ANNOTATION_WAVE} must be an integer in quotes, such as "-1"')
    return int(text)


def advance_dependencies(waves: Mapping[ObjectId, int], state: DesiredState) -> dict[ObjectId, int]:
    """Return the sync waves with each dependency moved up to the wave of the earliest object that needs it.

    Otherwise the object would wait for its dependency, and the dependency for the object's wave.
    """
    result = dict(waves)
    pending = sorted(state.objects, key=result.__getitem__, reverse=True)
    while pending:
        item = pending.pop()
        for other in (*list_implicit_dependencies(state.objects[item], state), *state.objects[item].depends_on):
            if other in state.objects and result[other] > result[item]:
                result[other] = result[item]
                pending.append(other)
    return result


def list_implicit_dependencies(desired: DesiredManifest, state: DesiredState) -> list[ObjectId]:
    """Return the IDs of an object's Namespace and, if this Sync declares it, its CRD."""
    dependencies = [ObjectId(NAMESPACE.group, NAMESPACE.kind, "", desired.id.namespace)] if desired.id.namespace else []
    crd = state.crds.get(desired.id.group_kind)
    return [*dependencies, crd] if crd is not None else dependencies
