"""Resolve the target cluster of a Sync: the manager's own, or the one in its kubeconfig Secret.

A remote kubeconfig may not use exec plugins, auth providers or files. Syncs that share a Secret share one connection,
which is closed with the last of them or when the kubeconfig changes.
"""

import asyncio
import base64
import binascii
from collections.abc import Callable
from contextlib import AsyncExitStack, suppress
from dataclasses import dataclass, field
from types import TracebackType
from typing import NamedTuple, Self

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, NotFound
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig, load_remote_cluster
from gitops_ctl.kube.runtime.informer import InformerTiming
from gitops_ctl.sync.live.cluster import LiveCluster
from gitops_ctl.sync.model import OwnerId

OnChange = Callable[[OwnerId, ObjectId], None]
OnLost = Callable[[NamespacedName], None]


class SecretKey(NamedTuple):
    """The location of a kubeconfig in a Secret."""

    namespace: str
    name: str
    key: str


def get_kubeconfig_secret(sync: Sync) -> SecretKey | None:
    """Return a Sync's kubeconfig Secret, or None if it targets the manager's cluster."""
    reference = sync.spec.kube_config_secret_ref
    return None if reference is None else SecretKey(sync.metadata.namespace, reference.name, reference.key)


@dataclass(frozen=True, slots=True)
class _RemoteCluster:
    data: str = field(repr=False)
    cluster: LiveCluster
    stack: AsyncExitStack


class ClusterPool:
    """Provides the target cluster of each Sync, sharing one connection per kubeconfig Secret.

    Use as an async context manager; the connections are closed on exit.
    """

    def __init__(
        self,
        client: KubeClient,
        *,
        on_change: OnChange,
        on_lost: OnLost = lambda _: None,
        timing: InformerTiming | None = None,
        require_leader: Callable[[], None] = lambda: None,
    ) -> None:
        """Create the pool. The clients of remote clusters call `require_leader`, which raises to veto a write."""
        self._require_leader = require_leader
        self._client = client
        self._on_change = on_change
        self._on_lost = on_lost
        self._timing = timing
        self._remotes: dict[SecretKey, _RemoteCluster] = {}
        self._used: dict[NamespacedName, SecretKey | None] = {}
        self._servers: dict[SecretKey, tuple[str, ...] | None] = {}
        self._open_lock = asyncio.Lock()
        self.local = LiveCluster(client, on_change=on_change, on_lost=on_lost, timing=timing)

    async def __aenter__(self) -> Self:
        await self.local.__aenter__()
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        for remote in self._remotes.values():
            await remote.stack.aclose()
        self._remotes.clear()
        await self.local.__aexit__(kind, error, trace)

    async def get(self, sync: Sync) -> LiveCluster:
        """Return the target cluster of a Sync.

        Raises:
            NotFound: the Secret or its key does not exist.
            BlockedError: the kubeconfig is not allowed.
            TransientError: the Secret cannot be read at the moment.
        """
        sync_key = NamespacedName(sync.metadata.namespace, sync.metadata.name)
        secret = get_kubeconfig_secret(sync)
        if self._used.get(sync_key, secret) != secret:
            await self.forget(sync_key)
        self._used[sync_key] = secret
        if secret is None:
            return self.local
        data = await self._read_secret(secret)
        async with self._open_lock:
            known = self._remotes.get(secret)
            if known is None or known.data != data:
                self._remotes[secret] = await self._open(secret, data)
                if known is not None:
                    await known.stack.aclose()
                    # Their informers stopped with the old connection, so they would miss drift until their next
                    # interval.
                    for other in [other for other, used in self._used.items() if used == secret and other != sync_key]:
                        self._on_lost(other)
            return self._remotes[secret].cluster

    async def are_same(self, sync: Sync, other: Sync) -> bool:
        """Return True if two Syncs target the same cluster.

        That is so if both are local, use the same kubeconfig Secret, or have kubeconfigs with the same URL, TLS server
        name and CA. What a server reports about its own identity is ignored, because any server could claim it.

        Raises:
            TransientError: a Secret cannot be read at the moment.
        """
        first = get_kubeconfig_secret(sync)
        second = get_kubeconfig_secret(other)
        if first is None or second is None or first == second:
            return first == second
        server = await self._get_server(first)
        return server is not None and server == await self._get_server(second)

    async def forget(self, key: NamespacedName) -> None:
        """Unregister a Sync that was deleted or retargeted, and close the watches or connection that only it used."""
        if key not in self._used:
            return
        secret = self._used.pop(key)
        if secret is None:
            await self.local.forget(key)
        elif secret not in self._used.values():
            self._servers.pop(secret, None)
            if (unused := self._remotes.pop(secret, None)) is not None:
                await unused.stack.aclose()
        elif secret in self._remotes:
            await self._remotes[secret].cluster.forget(key)

    async def _get_server(self, secret: SecretKey) -> tuple[str, ...] | None:
        """Return the URL, TLS server name and CA digest of a kubeconfig, or None if it is missing or not allowed.

        The result is cached. The reconciles of the Syncs that use the Secret refresh it.
        """
        if secret not in self._servers:
            with suppress(NotFound, BlockedError):
                await self._load_config(secret, await self._read_secret(secret))
        return self._servers.setdefault(secret, None)

    async def _read_secret(self, secret: SecretKey) -> str:
        obj = await self._client.find(f"/api/v1/namespaces/{secret.namespace}/secrets/{secret.name}")
        if obj is None:
            raise NotFound(f"Secret {secret.name} does not exist", code=ErrorCode.CLUSTER_UNREACHABLE)
        if not (data := get_str(obj, "data", secret.key)):
            raise NotFound(f"Secret {'/'.join(secret)} has no such key", code=ErrorCode.CLUSTER_UNREACHABLE)
        return data

    async def _load_config(self, secret: SecretKey, data: str) -> ClusterConfig:
        name = "/".join(secret)
        try:
            config = await load_remote_cluster(base64.b64decode(data, validate=True))
        except binascii.Error:
            raise BlockedError(f"Secret {name} is not base64", code=ErrorCode.CLUSTER_UNREACHABLE) from None
        except GitopsError as error:
            raise BlockedError(error.message, code=ErrorCode.CLUSTER_UNREACHABLE, subject=name) from error
        self._servers[secret] = (config.host, config.server_name or "", config.ca_digest)
        return config

    async def _open(self, secret: SecretKey, data: str) -> _RemoteCluster:
        config = await self._load_config(secret, data)
        stack = AsyncExitStack()
        client = await stack.enter_async_context(
            KubeClient(config, component="sync", clock=self._client.clock, require_leader=self._require_leader)
        )
        cluster = LiveCluster(client, on_change=self._on_change, on_lost=self._on_lost, timing=self._timing)
        await stack.enter_async_context(cluster)
        return _RemoteCluster(data, cluster, stack)
