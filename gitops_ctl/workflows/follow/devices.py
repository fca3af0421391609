"""Judge whether the manager has taken over what a commit changes in a CiscoDevice.

A new spec has a generation, which the conditions repeat. New labels have none. Those that go to the Node are proven by
the hash in the status. For the others, a good status counts once it has lasted a few seconds.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.core.ids import NamespacedName, ObjectId, is_terminating
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_list, get_object, get_str
from gitops_ctl.core.next_step import NextStep
from gitops_ctl.devices.config.job import DeviceDescription
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.handoff import get_handoff_phase
from gitops_ctl.devices.model.projection import may_project_to
from gitops_ctl.devices.nodes.reasons import DeviceReason
from gitops_ctl.jobs.change import DueAnnotation
from gitops_ctl.jobs.description import NO_STATUS, NOT_OBSERVED, SIGN, build_explain_step
from gitops_ctl.jobs.state import CommitStage, LiveObjects, Progress
from gitops_ctl.kube.resources import DEVICE
from gitops_ctl.trust.attribution.declared import SyncOwner, parse_owner
from gitops_ctl.workflows.follow.objects import DeviceEdit, describe_missing
from gitops_ctl.workflows.follow.steps import FollowStep, build_step, get_target_namespace

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_MAX_SINGLE_READS: Final = 20
_NO_OTHERS: Final = LiveObjects(datetime.fromtimestamp(0, UTC))
_DONE: Final = Progress(CommitStage.APPLIED)
_NOT_SEEN: Final = Progress(CommitStage.WAITING, NOT_OBSERVED, "the manager has not seen this change yet")
_NOT_ENROLLED: Final = Progress(
    CommitStage.WAITING,
    NO_STATUS,
    "the manager has not enrolled it yet; the fleet policy's fleetSelector must match it",
)
_UNREADABLE: Final = Progress(CommitStage.NOT_ASSESSED, message="its status cannot be read, for lack of a permission")


@dataclass(frozen=True, slots=True)
class WatchedDevice:
    """What the manager keeps of a live CiscoDevice. New health evidence leaves it equal."""

    owner: SyncOwner | None
    sync: NamespacedName | None
    version: int
    progress: Progress
    due: tuple[DueAnnotation, ...] = ()


def trim_device(device: JsonObject) -> WatchedDevice:
    """Reduce a live CiscoDevice to its cache entry."""
    progress = assess_device(device)
    due = tuple(_list_due(device, progress))
    return WatchedDevice(parse_owner(device), get_owning_sync(device), hash_version(device), progress, due)


def _list_due(device: JsonObject, progress: Progress) -> Iterator[DueAnnotation]:
    """Yield the hash that a refused move needs, and the consent to a certificate."""
    name = ObjectId(*DEVICE.gvk.group_kind, *NamespacedName.from_object(device))
    if progress.reason == DeviceReason.RECLASSIFICATION and not get_object(device, "status", "topologyLock"):
        recorded = get_str(device, "status", "topologyProjection", "effectiveLabelHash")
        yield DueAnnotation(name, names.APPROVE_RECLASSIFICATION, recorded)
    for consent in DeviceDescription(DEVICE).list_consents(device, _NO_OTHERS):
        yield DueAnnotation(name, consent.annotation, consent.value)


def hash_version(device: JsonObject) -> int:
    """Return a number that changes with what Git declares of a device. It needs only the metadata."""
    metadata = get_object(device, "metadata")
    marks = (frozenset(get_object(metadata, part).items()) for part in ("labels", "annotations"))
    return hash((get_str(metadata, "uid"), get_int(metadata, "generation"), *marks))


def assess_device(device: JsonObject) -> Progress:
    """Return how far a live CiscoDevice got. Nothing here waits for a worker, or for a Node that is not needed."""
    if is_terminating(device):
        return Progress(CommitStage.WAITING, message="it is being deleted")
    if get_handoff_phase(device).is_released:
        return _DONE  # its status is no longer written
    if names.DEVICE_FINALIZER not in get_list(device, "metadata", "finalizers"):
        return _NOT_ENROLLED if get_str(device, "metadata", "labels", names.MANAGED) == "true" else _DONE
    return _assess_enrolled(device)


def _assess_enrolled(device: JsonObject) -> Progress:
    status = get_object(device, "status")
    ready = get_condition(status, names.TOPOLOGY_READY) or EMPTY
    if get_int(ready, "observedGeneration") != get_int(device, "metadata", "generation"):
        return _NOT_SEEN
    if get_str(status, "phase") == "Error":
        return _assess_error(device)
    if get_str(status, "phase") == "Pending":
        return Progress(CommitStage.WAITING, DeviceReason.NODE_PENDING.value, "its Node is not bound yet")

    recorded = get_str(status, "topologyProjection", "effectiveLabelHash")
    return _NOT_SEEN if recorded and not may_project_to(device, recorded) else _DONE


def _assess_error(device: JsonObject) -> Progress:
    status = get_object(device, "status")
    kinds = (names.TOPOLOGY_CONFLICT, names.TOPOLOGY_INCOMPLETE)
    problems = (get_condition(status, kind) or EMPTY for kind in kinds)
    identity = get_condition(status, names.NODE_IDENTITY_READY) or EMPTY
    cause = next((problem for problem in problems if get_str(problem, "status") == "True"), identity)
    reason = get_str(cause, "reason")

    row = {**get_object(device, "metadata"), "kind": DEVICE.gvk.kind}
    step = build_explain_step(row, "Correct the cause. To see the details:")
    if reason == DeviceReason.RECLASSIFICATION and not get_object(status, "topologyLock"):
        recorded = get_str(status, "topologyProjection", "effectiveLabelHash")
        if get_str(device, "metadata", "annotations", names.APPROVE_RECLASSIFICATION) == recorded:
            return _NOT_SEEN
        step = NextStep(f"Give the CiscoDevice the annotation {names.APPROVE_RECLASSIFICATION}: {recorded}, {SIGN}.")
    return Progress(CommitStage.BLOCKED, reason, get_str(cause, "message"), (step,))


def assess_devices(
    edits: Mapping[ObjectId, DeviceEdit], live: Mapping[ObjectId, Progress], *, is_applied: bool
) -> Iterator[FollowStep]:
    """Yield the steps of these CiscoDevices. One that is done has a step only if it got other labels."""
    if not is_applied:
        return  # the step of the Sync says why
    for name, edit in sorted(edits.items()):
        progress = live.get(name)
        if progress is None:
            if edit is not DeviceEdit.REMOVED:
                yield describe_missing(name, is_read=True)
        elif progress != _DONE or edit is DeviceEdit.RELABELLED:
            step = build_step(*name[1:], progress)
            yield replace(step, is_object=True, has_unproven_input=edit is DeviceEdit.RELABELLED)


async def fetch_rendered_devices(
    client: KubeClient, syncs: Iterable[Sync], rendering: Collection[NamespacedName]
) -> list[ObjectId]:
    """Return the CiscoDevices that the `rendering` ones of these Syncs have applied in their target namespaces."""

    def keep(device: JsonObject) -> ObjectId | None:
        name = ObjectId(*DEVICE.gvk.group_kind, *NamespacedName.from_object(device))
        return name if get_owning_sync(device) in rendering else None

    found: list[ObjectId] = []
    own = (sync for sync in syncs if (sync.metadata.namespace, sync.metadata.name) in rendering)
    for namespace in sorted(set(map(get_target_namespace, own))):
        with suppress(Forbidden, NotFound):  # most Syncs that render have no devices
            found += filter(None, (await client.collect(DEVICE.path(namespace), keep=keep, metadata_only=True)).items)
    return found


async def fetch_device_progress(client: KubeClient, wanted: Collection[ObjectId]) -> dict[ObjectId, Progress]:
    """Return how far each of these CiscoDevices got. One that does not exist is left out."""

    def keep(device: JsonObject) -> tuple[ObjectId, Progress] | None:
        name = ObjectId.from_object(device)
        return (name, assess_device(device)) if name in wanted else None

    found: list[tuple[ObjectId, Progress] | None] = []
    try:
        if len(wanted) <= _MAX_SINGLE_READS:
            devices = [await client.find(DEVICE.path(name.namespace, name.name)) for name in wanted]
            found += map(keep, filter(None, devices))
        else:
            for namespace in sorted({name.namespace for name in wanted}):
                found += (await client.collect(DEVICE.path(namespace), keep=keep, page_size=100)).items
    except Forbidden:
        return dict.fromkeys(wanted, _UNREADABLE)
    except NotFound:
        return {}
    return dict(filter(None, found))
