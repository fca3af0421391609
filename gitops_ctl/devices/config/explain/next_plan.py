"""Predict the plan that the worker will make for a new spec, so that a consent can name it beforehand. No I/O.

A wrong prediction permits nothing: the worker then has a plan with another digest, and waits for a consent to that.
"""

from dataclasses import dataclass

from gitops_ctl.api.names import CONDITION_PACKED_STORAGE, PACKED_KEY
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff, compare_specs
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec, read_device_spec
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.devices.config.model import digest_write
from gitops_ctl.devices.yang.plan.model import digest_changes


@dataclass(frozen=True, slots=True)
class NextPlan:
    """A plan that the worker has not made yet."""

    digest: str
    diff: DeviceDiff


def predict_plan(live: JsonObject, new: DeclaredSpec) -> NextPlan | None:
    """Return the plan if `new` becomes the next spec of the object `live`; None if only the worker can know it."""
    status = LiveConfig(live).status
    generation = get_int(live, "metadata", "generation")
    if status.plan is None or status.plan.generation != generation or (status.drift and status.drift.total):
        return None
    if _needs_conversion(live):  # it may take the next generation, which the digest names
        return None

    old = read_device_spec(live)
    diff = compare_specs(old, new)
    if not diff.changes or old.cli != new.cli or any(block.state != "Sent" for block in status.cli):
        return None
    if any(removal not in old.removals for removal in new.removals):
        return None
    # The fingerprint of a secret needs the worker's key, and the device decides what has to move.
    if any(change.is_secret or change.operation == "move" for change in diff.changes):
        return None

    uid = get_str(live, "metadata", "uid")
    return NextPlan(digest_write(uid, generation + 1, digest_changes(diff.changes), blocks=[]), diff)


def _needs_conversion(live: JsonObject) -> bool:
    """Return True if the source is not stored in the form that the worker asks for: plain or packed."""
    # This is `kube.packed_config.get_stored`, without an import that would slow down every `plan`.
    stored = getattr(live, "stored", live)
    is_packed = PACKED_KEY in get_object(stored, "spec", "source", "inline")
    wants_packed = get_condition(get_object(live, "status"), CONDITION_PACKED_STORAGE) is not None
    return is_packed != wants_packed
