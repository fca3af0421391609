"""Stores and reads the steps of a write outside its own status. `writer` decides which step goes where.

Each step is recorded before its request is sent. `status.attempt` is the main record, but a status write costs as much
as the whole object. So some steps go to a cheaper place. There they carry a digest of the record in status that they
follow, and count only while status still has that record.

- `Editing` and `Saving` go to the worker's volume. A recovery is safe without them: a device discards an edit of the
  candidate with its lock, and the end of the timer shows that a commit was confirmed. They only spare it that wait, and
  let it clean up after a device that kept the edit. So a file is not synced, and to lose one does no harm.
- `Confirming` goes to the device's mutation Lease, which is as durable as the status. Its write proves just as well
  that the change has not cut the worker off from the API server. The step stays there after the hold has ended. No
  other write can replace it, because the manager grants none while status has an attempt. The node worker can read the
  Lease, so the persist id stays in status.

The members of a group follow each other's steps in status, through `GroupReader`.
"""

from contextlib import suppress
from pathlib import Path

import msgspec
import structlog

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object
from gitops_ctl.devices.access.suppression import describe_cause, log_and_suppress
from gitops_ctl.devices.config.objects import fetch_config, view_config
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.worker.decision import find_failure, is_settled
from gitops_ctl.devices.config.worker.model import WriteRecord, decode_record
from gitops_ctl.devices.config.worker.transaction.model import (
    Attempt,
    GroupMember,
    TransactionStep,
    decode_attempt,
    encode_attempt,
)
from gitops_ctl.kube.client import KubeClient

log = structlog.get_logger(__name__)


class StepFiles:
    """Stores the latest step of each configuration's running write, in one file each on the worker's volume."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory

    def write(self, name: str, record: str, *, uid: str, after: str) -> bool:
        """Store the record of a write's latest step for the configuration `name`. Return False if the volume fails.

        It is valid only for this `uid`, and while `status.attempt` is `after`.
        """
        with log_and_suppress(OSError, action="store a step", device=name):
            self._directory.mkdir(mode=0o700, exist_ok=True)
            (self._directory / name).write_text(f"{digest([uid, after, record])}\n{record}", encoding="utf-8")
            return True
        return False

    def read(self, name: str, *, uid: str, after: str) -> str:
        """Return the step record that was stored for this `uid` and `after`, the value of `status.attempt`, or "".

        A file that is outdated or incomplete is removed.
        """
        with log_and_suppress(OSError, ValueError, action="read a step", device=name), suppress(FileNotFoundError):
            check, _, record = (self._directory / name).read_text(encoding="utf-8").partition("\n")
            if check == digest([uid, after, record]):
                return record
            self.remove(name)
        return ""

    def remove(self, name: str) -> None:
        with log_and_suppress(OSError, action="remove a step", device=name):
            (self._directory / name).unlink(missing_ok=True)


def encode_lease_step(attempt: Attempt, *, after: str) -> str:
    """Return the Lease annotation that stores a step of a write. It counts only while `status.attempt` is `after`.

    The persist ID and the detail are left out, because the node worker can read the Lease.
    """
    step = encode_attempt(msgspec.structs.replace(attempt, persist_id="", detail=""))
    return f"{digest([after, step])} {step}"


def find_last_step(stored: str, *, lease_uid: str, annotation: str) -> Attempt:
    """Return the step from which an interrupted write is recovered.

    That is the step in the Lease's `annotation` if it follows `stored`, the record in `status.attempt`, and otherwise
    that of `stored`. The latter is marked as unchecked if the Lease has been replaced, so that it is never confirmed.
    """
    record = decode_record(stored)
    attempt = decode_attempt(record.transaction)
    check, _, step = annotation.partition(" ")
    if check == digest([stored, step]):
        return msgspec.structs.replace(decode_attempt(step), persist_id=attempt.persist_id)
    if lease_uid != record.lease_uid:
        # A confirm may have been stored on the Lease that is gone. An unchecked change is never confirmed.
        return msgspec.structs.replace(attempt, unchecked=True)
    return attempt


class GroupReader:
    """Reads from their status how far the other members of a write's group are. See `transaction.group`."""

    def __init__(self, client: KubeClient, namespace: str, record: WriteRecord) -> None:
        self._client = client
        self._namespace = namespace
        self._record = record
        self._generations: dict[str, int] = {}
        """The generation that each member was seen to write. A member may get a newer spec before it has finished."""

    async def read(self) -> list[GroupMember]:
        """Return the progress of each other member of the write's group. One that cannot be read has only its name.

        It asks the API server, because a late watch could show a step that a member has given up.
        """
        members = []
        for name in self._record.other_members:
            try:
                obj = await fetch_config(self._client, NamespacedName(self._namespace, name))
                members.append(self._build_member(name, obj or EMPTY))
            except (GitopsError, ValueError) as error:
                cause = describe_cause(error) if isinstance(error, GitopsError) else "its status cannot be read"
                log.info("error suppressed", device=name, action="read a member of the group", cause=cause)
                members.append(GroupMember(name))
        return members

    def _build_member(self, name: str, obj: JsonObject) -> GroupMember:
        status = parse(IOSXEConfigStatus, get_object(obj, "status"))
        group = self._record.group
        if status.attempt and (record := decode_record(status.attempt)).group == group:
            attempt = decode_attempt(record.transaction)
            self._generations[name] = record.generation
            is_undone = attempt.step is TransactionStep.ROLLING_BACK
            return GroupMember(name, attempt, failure=f"{attempt.cause}: {attempt.detail}" if is_undone else "")
        config = view_config(obj)
        checks = config.spec.checks
        is_declared = checks is not None and checks.group is not None and checks.group.name == group
        generation = self._generations.get(name, config.metadata.generation if is_declared else 0)
        if is_settled(status, generation):
            return GroupMember(name, is_done=True)
        if (failure := find_failure(status, generation)) is None:
            return GroupMember(name, failure="it stopped")
        # CLI blocks are sent after the confirm of the edit, if there is one.
        latest = status.history[0] if status.history else None
        has_edit = latest is not None and latest.counts.total > latest.counts.cli
        is_confirmed = has_edit and failure.reason in (TransactionReason.CLI_REFUSED, TransactionReason.CLI_UNKNOWN)
        return GroupMember(name, is_done=is_confirmed, failure=f"{failure.reason}: {failure.message}")
