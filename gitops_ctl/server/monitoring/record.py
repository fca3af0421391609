"""Store the supervisor's record of notifications in a file, which works without the database and on a full disk."""

import os
from pathlib import Path
from typing import Final

import msgspec

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TransientError
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.kube.telemetry.logs import get_logger
from gitops_ctl.notify.record import DeliveryRecord, encode_record

_RESERVED_BYTES: Final = 128 * 1024

log = get_logger(__name__)


class RecordFile:
    """Loads and saves a delivery record. The file is padded with spaces, so that a longer record needs no new block."""

    def __init__(self, path: Path) -> None:
        self._path = path

    async def load(self) -> DeliveryRecord:
        """Return the record, or an empty one if it is missing or unusable."""
        try:
            return msgspec.json.decode(self._path.read_bytes(), type=DeliveryRecord)
        except FileNotFoundError:
            return DeliveryRecord()
        except (OSError, ValueError, msgspec.MsgspecError) as error:
            log.warning("notification record unusable, so it starts anew", path=str(self._path), error=str(error))
            return DeliveryRecord()

    async def save(self, record: DeliveryRecord) -> None:
        """Replace the file, or overwrite it if the disk is full. Raises TransientError if neither works."""
        data = encode_record(record).encode().ljust(_RESERVED_BYTES)
        try:
            write_private(self._path, data, durable=True)
        except OSError:
            self._overwrite(data)

    def _overwrite(self, data: bytes) -> None:
        try:
            with self._path.open("r+b") as stream:
                stream.write(data)
                stream.truncate()
                os.fsync(stream.fileno())
        except OSError as error:
            raise TransientError(f"cannot write {self._path}: {error.strerror}", code=ErrorCode.LOCAL_SYSTEM) from error
