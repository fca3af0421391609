"""Keeps what the worker needs to mask secrets: the key for their fingerprints, and the values that it has seen.

Fingerprints are stored in status, where a plain hash would expose a weak password to guessing. So they are made with a
key, which is on the worker's volume. A Secret has a copy, for backups and for a new volume. If the key is lost, a new
one is created and every secret is sent once more.

The network workers of a namespace need the same key, because a device can pass from one to another. So only the first
creates a key and writes the Secret, and the others wait for it.
"""

import asyncio
import math
import secrets
import threading
from base64 import b64decode, b64encode
from collections.abc import Iterable
from pathlib import Path
from typing import Final

import msgspec
import structlog

from gitops_ctl.api.names import FIELD_MANAGER_DEVICE_WORKER, WORKER_KEY_SECRET
from gitops_ctl.core.errors import GitopsError, NotFound
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.system.private_file import replace_file, write_private
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.config.worker.model import CLUSTER_RETRY_S, ConfigBlocked
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import SECRET

KEY_FILE: Final = "secret-mask.key"
_KEY_BYTES: Final = 32
_COPY_INTERVAL_S: Final = 3600.0
MAX_FORMER_VALUES: Final = 256

log = structlog.get_logger(__name__)


class MaskKeyFile:
    """The file with the key for the fingerprints of secrets. It is read once, and `load` is thread-safe."""

    def __init__(self, directory: Path) -> None:
        self._path = directory / KEY_FILE
        self._lock = threading.Lock()
        self._key = b""

    def load(self) -> bytes:
        """Return the key, and create it first if it is missing or damaged.

        Raises:
            OSError: the key can neither be read nor stored.
        """
        return self.adopt(b"")

    async def fetch(self) -> bytes:
        """Like `load`, but for the event loop. Only the first read needs a thread."""
        return self._key or await asyncio.to_thread(self.load)

    def adopt(self, key: bytes) -> bytes:
        """Return the key in the file. If it has none, first store `key`, or a random one if that is not 32 bytes."""
        with self._lock:
            self._key = self._key or _read_or_create(self._path, key)
            return self._key

    def exists(self) -> bool:
        return bool(self._key) or (self._path.exists() and self._path.stat().st_size == _KEY_BYTES)


class MaskKeyCopy:
    """Keeps a copy of the key for the fingerprints of secrets in a Kubernetes Secret.

    The key on the worker's volume wins, so a change of the Secret is overwritten.
    """

    def __init__(self, file: MaskKeyFile, client: KubeClient, namespace: str) -> None:
        self._file = file
        self._client = client
        self._path = SECRET.path(namespace, WORKER_KEY_SECRET)
        self._lock = asyncio.Lock()
        self._due_s = -math.inf

    async def update(self) -> None:
        """Copy the key from the Secret to a volume that has none, or else from the volume to the Secret.

        Call it before `MaskKeyFile.load`. After a success, or if the Secret is missing, it does nothing
        for an hour.

        Raises:
            OSError: the key can neither be read nor stored.
            GitopsError: the volume has no key, and it is not known whether the Secret has one.
        """
        async with self._lock:
            if (now_s := self._client.clock.boot_s()) < self._due_s:
                return
            try:
                await self._exchange()
            except NotFound:
                pass  # `backup` reports that the key has no copy
            except GitopsError:
                if not self._file.exists():
                    raise
                return
            self._due_s = now_s + _COPY_INTERVAL_S

    async def _exchange(self) -> None:
        stored = b64decode(get_str(await self._client.get(self._path), "data", KEY_FILE))
        if (key := await asyncio.to_thread(self._file.adopt, stored)) != stored:
            patch = {"data": {KEY_FILE: b64encode(key).decode()}}
            await self._client.patch_merge(self._path, patch, manager=FIELD_MANAGER_DEVICE_WORKER)


async def fetch_shared_key(file: MaskKeyFile, client: KubeClient, namespace: str) -> None:
    """Copy the key for the fingerprints of secrets from its Secret into `file`, unless that has a key already.

    The first network worker writes that Secret. The others call this in place of `MaskKeyCopy.update`.

    Raises:
        ConfigBlocked: the Secret has no key yet.
        OSError, GitopsError: the key cannot be stored, or the Secret cannot be read.
    """
    if file.exists():
        return
    secret = await client.find(SECRET.path(namespace, WORKER_KEY_SECRET))
    if len(key := b64decode(get_str(secret or {}, "data", KEY_FILE))) != _KEY_BYTES:
        message = f"the first network worker has not stored its key in Secret {WORKER_KEY_SECRET} yet"
        raise ConfigBlocked(ConfigReason.VOLUME_UNUSABLE, f"{message}; check that it runs", retry_s=CLUSTER_RETRY_S)
    await asyncio.to_thread(file.adopt, key)


def _read_or_create(path: Path, offered: bytes) -> bytes:
    if path.exists() and len(key := path.read_bytes()) == _KEY_BYTES:
        # Mounting a volume with an fsGroup makes its files readable by the group.
        path.chmod(0o600)
        return key
    key = offered if len(offered) == _KEY_BYTES else secrets.token_bytes(_KEY_BYTES)
    write_private(path, key, durable=True)
    return key


class KnownSecretFiles:
    """Remembers the values that each device has taken from Secrets, so that a former value is still masked.

    A device keeps an old value until the new one is written, and for longer in its log or in a copy that was made by
    hand. Each device has one encrypted file on the worker's volume. `update` blocks, and is thread-safe.
    """

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self._lock = threading.Lock()

    def update(self, device: str, current: Iterable[str], *, key: bytes) -> list[str]:
        """Store a device's current secret values, and return them with its former ones. `key` encrypts the file.

        If the volume fails, that is logged, and only the former values are lost.
        """
        values = list(dict.fromkeys(current))
        mask = SecretMask(key)
        with self._lock:
            known = self._read(device, mask)
            if set(values) <= set(known):
                return known
            known = values + [value for value in known if value not in values][:MAX_FORMER_VALUES]
            try:
                self._directory.mkdir(mode=0o700, exist_ok=True)
                replace_file(self._directory / device, mask.seal(msgspec.json.encode(known).decode()).encode())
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
