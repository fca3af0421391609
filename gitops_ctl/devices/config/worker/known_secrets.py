"""Remembers the values that each device has taken from Secrets, so that a former value is still masked.

A device keeps an old value until the new one is written, and for longer in its log or in a copy that was made by hand.
"""

import threading
from collections.abc import Iterable
from pathlib import Path
from typing import Final

import msgspec
import structlog

from gitops_ctl.devices.yang.secret_mask import SecretMask

log = structlog.get_logger(__name__)

MAX_FORMER_VALUES: Final = 256


class KnownSecretFiles:
    """One encrypted file for each device, on the worker's volume. `update` blocks, and is thread-safe."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self._lock = threading.Lock()

    def update(self, device: str, current: Iterable[str], *, key: bytes) -> list[str]:
        """Add the current values, and return all that are known. A failure of the volume costs only former values."""
        values, mask = list(dict.fromkeys(current)), SecretMask(key)
        with self._lock:
            known = self._read(device, mask)
            if set(values) <= set(known):
                return known
            known = values + [value for value in known if value not in values][:MAX_FORMER_VALUES]
            try:
                self._directory.mkdir(mode=0o700, exist_ok=True)
                fresh = self._directory / ".new"
                fresh.write_text(mask.seal(msgspec.json.encode(known).decode()), encoding="ascii")
                fresh.replace(self._directory / device)
            except OSError as error:
                log.warning("values to mask not stored", device=device, error=str(error))
            return known

    def _read(self, device: str, mask: SecretMask) -> list[str]:
        try:
            return msgspec.json.decode(mask.unseal((self._directory / device).read_text("ascii")), type=list[str])
        except FileNotFoundError:
            return []
        except (OSError, ValueError, msgspec.DecodeError) as error:
            log.warning("former values to mask not read", device=device, error=type(error).__name__)
            return []
