"""Wait until a restored installation has compared everything with Git, and report what is not Ready."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.core.conditions import get_condition, is_true
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_int, get_object, get_str
from gitops_ctl.devices.config.explain.progress import assess_progress
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.workflows.backup.installation import list_objects
from gitops_ctl.workflows.backup.model import OWN_RESOURCES, format_name

_KINDS: Final = ("GitSource", "Sync", *DRIVER_BY_CONFIG_KIND, "NetworkControllerConfig")
_POLL_S: Final = 1.0
_PASSING: Final = ("Progressing", "TaskRunning", "DependencyNotReady", "SourceNotAccepted", "VerificationInProgress")


@dataclass(frozen=True, slots=True)
class OpenItem:
    """An object that is not Ready after a restore. With `needs_person`, waiting longer would not help."""

    name: str
    reason: str
    message: str
    needs_person: bool


async def wait_until_compared(client: KubeClient, *, timeout_s: float) -> Sequence[OpenItem]:
    """Poll a restored installation, and return the sources, Syncs and configurations that are not Ready.

    It returns when there are none, or at the timeout. It also returns when two polls agree, and a GitSource or every
    remaining object needs a person.
    """
    deadline_s = client.clock.boot_s() + timeout_s
    before: list[OpenItem] | None = None
    while True:
        objects = [obj for kind in _KINDS for obj in await list_objects(client, OWN_RESOURCES[kind]) or ()]
        items = list(find_open_items(objects))
        is_stuck = any(item.needs_person and item.name.startswith("GitSource ") for item in items)
        # The controllers start together, so one may briefly complain about what another has not done yet.
        is_final = (is_stuck or all(item.needs_person for item in items)) and (not items or items == before)
        if is_final or client.clock.boot_s() >= deadline_s:
            return items
        before = items
        await client.clock.sleep(_POLL_S)


def find_open_items(objects: Sequence[JsonObject]) -> Iterator[OpenItem]:
    """Yield an item for each object that is not Ready for its current spec.

    A device configuration is yielded instead if its progress is a failure or is not final.
    """
    for obj in objects:
        status = get_object(obj, "status")
        is_current = get_int(status, "observedGeneration") == get_int(obj, "metadata", "generation")
        ready = (get_condition(status, "Ready") or EMPTY) if is_current else EMPTY
        reason = get_str(ready, "reason", default="Pending")
        message = get_str(ready, "message")
        if obj["kind"] in DRIVER_BY_CONFIG_KIND:
            progress = assess_progress(obj, commits=(), keeps_spec=True)
            if progress.stage.is_failure or not progress.stage.is_final:
                reason = progress.reason or reason
                message = progress.message or message
                yield OpenItem(format_name(obj), reason, message, progress.stage.is_failure)
        elif not (is_current and is_true(status, "Ready")):
            is_stalled = bool(ready) and reason not in _PASSING and not is_true(status, "Reconciling")
            yield OpenItem(format_name(obj), reason, message, is_stalled or get_bool(obj, "spec", "suspend"))
