"""Say which write each consent of a change permits, and how to give a needed consent together with the change."""

import shlex
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from gitops_ctl.api.cisco.iosxe_config import CONSENT_ANNOTATION_BY_TYPE
from gitops_ctl.api.names import ANNOTATION_ALLOW_HALTED_CHANGE
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.explain.forecast import PlannedWrite, WriteObstacle
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.devices.config.explain.next_plan import predict_plan
from gitops_ctl.jobs.change import DueAnnotation

_ANNOTATIONS: Final = {str(kind): annotation for kind, annotation in CONSENT_ANNOTATION_BY_TYPE.items()}
_RISKS: Final = {
    _ANNOTATIONS["ManagementChange"]: "changes a login, removes a secret, or risks management access",
    _ANNOTATIONS["MassRemoval"]: "removes much of the configuration",
    ANNOTATION_ALLOW_HALTED_CHANGE: "was halted, or held after a restore",
}


def apply_consents(write: PlannedWrite, obstacles: Sequence[WriteObstacle]) -> tuple[PlannedWrite, list[WriteObstacle]]:
    """Return the write with a note for each consent that the change gives, and the obstacles that remain."""
    before = write.old.settings if write.old else {}
    given = {name: value for name, value in write.new.settings.items() if name in _RISKS and value != before.get(name)}
    if not given or not write.config:
        return write, list(obstacles)

    diff = write.diff
    predicted = predict_plan(write.config, write.new)
    for annotation, digest in given.items():
        consent = f"the consent {_get_command(annotation)}"
        if predicted and digest == predicted.digest:
            note = f"{consent} is for exactly the write listed here, which {_RISKS[annotation]}"
            obstacles = [item for item in obstacles if _ANNOTATIONS.get(item.reason) != annotation]
            if not diff.changes:  # they are in an earlier commit of the branch
                diff = replace(diff, pending=predicted.diff)
        elif digest in _list_waiting_digests(write):
            note = f"{consent} is for the write that is waiting, which {_RISKS[annotation]}"
            # Each device has its own digest, so that note would take a block for each.
            diff = replace(diff, notes=tuple(item for item in diff.notes if not item.startswith(f"{annotation}: ")))
        else:
            note = f"{consent} matches neither a write that is waiting nor the one that this change is expected to make"
        diff = replace(diff, notes=(*diff.notes, note))
    return replace(write, diff=diff), list(obstacles)


def list_due_consents(write: PlannedWrite) -> Iterator[DueAnnotation]:
    """Yield each consent among the obstacles, if the plan is known beforehand."""
    reasons = {item.reason for item in write.obstacles}
    needed = [annotation for kind, annotation in CONSENT_ANNOTATION_BY_TYPE.items() if kind in reasons]
    if needed and (predicted := predict_plan(write.config, write.new)):
        yield from (DueAnnotation(write.new.id, annotation, predicted.digest, write.new.file) for annotation in needed)


def format_command(due: DueAnnotation) -> str:
    """Return the command that writes a consent."""
    return f"gitops-ctl consent {shlex.join((_get_command(due.key), due.value, due.file, '--name', due.object.name))}"


def _get_command(annotation: str) -> str:
    return annotation.rpartition("/allow-")[2]


def _list_waiting_digests(write: PlannedWrite) -> list[str]:
    """Return the digests of the device's plan and halt. Other data ends both."""
    if read_device_spec(write.config).content_digest != write.new.content_digest:
        return []
    live = LiveConfig(write.config)
    halt = live.last_grant.halt
    return [live.plan.digest, halt.digest] if halt else [live.plan.digest]
