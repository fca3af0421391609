"""Decrypts a Secret right before it is sent. No cache holds the result, and the keys live for one reconcile."""

import asyncio
import base64
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import ANNOTATION_DECRYPTED
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.json_value import get_object
from gitops_ctl.documents.sops.encrypted_file import DecryptionError
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import SECRET
from gitops_ctl.sync.model import DesiredManifest


@dataclass(repr=False)
class SecretDecryptor:
    """Decrypts with the keys that `spec.decryption` names. `client` is that of the manager's cluster."""

    client: KubeClient
    sync: Sync
    account: str
    _identities: Sequence[Any] = field(default=(), init=False)
    _lock: asyncio.Lock = field(default_factory=asyncio.Lock, init=False)

    async def decrypt(self, desired: DesiredManifest) -> DesiredManifest:
        """Return the object with its plain values.

        Raises:
            DecryptionError: the keys are missing or do not fit, or a MAC does not match.
            TransientError: the keys cannot be read at the moment.
        """
        async with self._lock:
            self._identities = self._identities or await self._read_identities()
        return await asyncio.to_thread(_decrypt_manifest, desired, self._identities)

    async def _read_identities(self) -> Sequence[Any]:
        from gitops_ctl.documents.sops.decryption import parse_identities  # noqa: PLC0415 - keeps the manager small

        assert self.sync.spec.decryption is not None
        namespace = self.sync.metadata.namespace
        name = self.sync.spec.decryption.secret_ref.name
        try:
            # Read as the Sync's account: whoever may write a Sync must not gain the keys of every other one.
            secret = await self.client.get(SECRET.path(namespace, name), account=self.account)
        except BlockedError as error:
            raise DecryptionError(f"the age keys cannot be read: {error.message}") from None
        if identities := parse_identities(base64.b64decode(str(text)) for text in get_object(secret, "data").values()):
            return identities
        raise DecryptionError(f"Secret {namespace}/{name} has no value with a valid AGE-SECRET-KEY-1 line")


def _decrypt_manifest(desired: DesiredManifest, identities: Sequence[Any]) -> DesiredManifest:
    from gitops_ctl.documents.sops.decryption import decrypt_file  # noqa: PLC0415

    sources = dict.fromkeys(value.source for value in desired.encrypted)
    files = {source: decrypt_file(source, identities) for source in sources if source is not None}
    data = dict(get_object(desired.manifest, "data"))
    for value in desired.encrypted:
        assert value.source is not None
        file = files[value.source]
        plain = file.format() if value.holds == "file" else file.values.get(value.ciphertext, b"")
        data[value.key] = base64.b64encode(_decode(plain, value.key) if value.holds == "base64" else plain).decode()
    # The Inventory has a digest of the applied fields. Without a salt among them, it would confirm a guessed password.
    salt = {ANNOTATION_DECRYPTED: next(iter(files.values())).salt[:16].hex()}
    metadata = get_object(desired.manifest, "metadata")
    metadata = {**metadata, "annotations": {**get_object(metadata, "annotations"), **salt}}
    return replace(desired, manifest={**desired.manifest, "metadata": metadata, "data": data}, encrypted=())


def _decode(text: bytes, key: str) -> bytes:
    """Decode the decrypted base64 value of `data.<key>`. Raise DecryptionError if it is not base64.

    The API server would refuse it too, but its message could quote the value.
    """
    try:
        return base64.b64decode(b"".join(text.split()), validate=True)
    except ValueError:
        raise DecryptionError(f"the decrypted value of data.{key} is not base64; move it to stringData") from None
