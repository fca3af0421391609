"""Keep the Secrets of a local system encrypted in etcd.

The marker in etcd's directory says that no file there holds a Secret in plain text. A new system has it from its start;
data from releases up to 0.1.0 of 2026-12-28 gets it once it has been rewritten.
"""

import json
import secrets
from base64 import b64encode
from contextlib import suppress
from typing import TYPE_CHECKING, Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Conflict, NotFound, TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.kube.resources import SECRET
from gitops_ctl.server.cluster.store import EtcdStore
from gitops_ctl.server.state import SystemDirectory

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_PURGE_S: Final = 120.0
"""etcd looks for old log files every 30 seconds."""


def ensure_encryption_config(directory: SystemDirectory) -> None:
    """Create the API server's configuration and key for encrypting Secrets, if there is none.

    Call it before etcd starts. A system without data yet is also marked as fully encrypted.

    Raises:
        BlockedError: LOCAL_SYSTEM, the key of the stored Secrets is missing.
    """
    config = directory.encryption_config
    is_new = not (directory.etcd / "member").exists()
    if not config.exists():
        if directory.encryption_marker.exists() and not is_new:
            raise BlockedError(
                f"{config.name}, the key of the stored Secrets, is missing; put it back, or restore a backup",
                code=ErrorCode.LOCAL_SYSTEM,
                subject=str(config),
                hint="without this file the data cannot be opened; restore a backup into a new directory",
            )
        key = {"name": "1", "secret": b64encode(secrets.token_bytes(32)).decode()}
        # The first provider writes. The second reads what releases up to 0.1.0 of 2026-12-28 stored.
        providers = [{"secretbox": {"keys": [key]}}, {"identity": {}}]
        header = {"apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration"}
        document = {**header, "resources": [{"resources": ["secrets"], "providers": providers}]}
        write_private(config, json.dumps(document).encode(), durable=True)
    if is_new:
        write_private(directory.encryption_marker, b"", durable=True)


async def encrypt_stored_secrets(directory: SystemDirectory, client: KubeClient, store: EtcdStore) -> None:
    """Encrypt the Secrets that etcd holds in plain text, and mark the system as fully encrypted.

    Each Secret is rewritten, and the plain text is removed from etcd's history, free pages and write-ahead log. It can
    be interrupted and repeated.

    Raises:
        GitopsError: a step failed.
    """
    for secret in (await client.list_all(SECRET.path())).items:
        with suppress(Conflict, NotFound):  # then another client has rewritten or deleted it
            await client.replace(SECRET.path(*NamespacedName.from_object(secret)), secret)
    await store.shrink(drop_history=True)
    old_logs = list(directory.etcd.glob("member/wal/*.wal"))
    await store.roll_write_ahead_log()
    deadline_s = client.clock.boot_s() + _PURGE_S
    while any(log.exists() for log in old_logs):
        if client.clock.boot_s() > deadline_s:
            raise TransientError("etcd has not deleted its old write-ahead log", code=ErrorCode.LOCAL_SYSTEM)
        await client.clock.sleep(1.0)
    write_private(directory.encryption_marker, b"", durable=True)
