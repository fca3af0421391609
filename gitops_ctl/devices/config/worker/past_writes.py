"""Finds the worker's last write in the status, where it outlives a restart and a full volume. No I/O."""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from datetime import datetime

from gitops_ctl.api.view import get_json
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.history.model import PastWrite
from gitops_ctl.devices.config.objects import view_config
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.config.worker.model import WriteRecord, decode_record


def describe_write(record: WriteRecord, at: datetime) -> PastWrite:
    """Return what the history needs to know of a write that it has not recorded."""
    return PastWrite(at, record.trigger, record.commit or "", record.signer, is_open=True)


def find_last_write(configs: Iterable[JsonObject], *, unfinished_at: datetime | None) -> PastWrite | None:
    """Return the newest write that changed a device. With `unfinished_at`, an interrupted one counts, at that time."""
    writes = (write for config in configs for write in _list_writes(config, unfinished_at))
    return max(writes, key=lambda write: write.at, default=None)


def _list_writes(config: JsonObject, unfinished_at: datetime | None) -> Iterator[PastWrite]:
    status = view_config(config).status
    if status.attempt and unfinished_at:
        with suppress(ValueError):  # the recovery reports a record that it cannot read
            yield describe_write(decode_record(status.attempt), unfinished_at)

    for item in status.history:
        is_applied = item.result == "Applied" or item.reason == ConfigReason.UNDONE
        if is_applied and any(get_json(item.counts).values()):
            yield PastWrite(from_rfc3339(item.at), item.trigger, item.commit or "", item.signer)
