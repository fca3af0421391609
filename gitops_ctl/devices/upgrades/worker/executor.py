"""The entry point of the upgrade worker: connects a device's credentials to the reconciler.

Secrets are read again for every action. The gate compares the loaded revision with the desired one, and the next
session uses a rotated credential.
"""

from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from typing import Final

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import get_object, get_str
from gitops_ctl.core.url_policy import parse_image_url
from gitops_ctl.devices.access.images.credentials import parse_image_login
from gitops_ctl.devices.access.images.spool import DownloadOpener
from gitops_ctl.devices.drivers.operations import (
    UPGRADE,
)
from gitops_ctl.devices.drivers.registry import list_drivers
from gitops_ctl.devices.model.claim_gate import WorkerRuntime
from gitops_ctl.devices.model.upgrade import Upgrade, is_stored_image
from gitops_ctl.devices.upgrades.worker.dependencies import UpgradeAccess, UpgradeDependencies
from gitops_ctl.devices.upgrades.worker.reconciler import UpgradeReconciler
from gitops_ctl.devices.worker.device_context import DeviceContext, NetworkWorkerDependencies
from gitops_ctl.devices.worker.network import maintenance

_OTHER_GENERATION: Final = "the worker has not loaded the device generation that the upgrade is bound to"
_STABLE_POLLS: Final = 40
"""Polls that must show the same state; ten minutes at the default interval."""


class UpgradeExecutor:
    """Executes the upgrades of one namespace. There is one per worker process."""

    def __init__(
        self, deps: NetworkWorkerDependencies, fetch_secrets: Callable[[str], Awaitable[Sequence[str]]]
    ) -> None:
        self._deps = deps
        self._reconciler = UpgradeReconciler(
            UpgradeDependencies(
                client=deps.client,
                clock=deps.clock,
                journal=deps.journal,
                gnoi=deps.gnoi,
                netconf=deps.netconf,
                spool=deps.spool,
                fetch_secrets=fetch_secrets,
                poll_s=deps.intervals.worker_poll_s,
                stable_s=_STABLE_POLLS * deps.intervals.worker_poll_s,
                block_on_unsaved=deps.block_on_unsaved,
            )
        )

    async def reconcile(self, context: DeviceContext, key: NamespacedName) -> float | None:
        """Advance an upgrade as far as possible. This can take as long as an install.

        Returns:
            The seconds until the next reconcile, or None to wait for a change of the upgrade, device or Secrets.

        Raises:
            GitopsError: the caller should retry.
        """
        if context.device is None and context.credentials is None:
            return None  # the upgrades of a retired switch stay until their rollout is removed

        access = partial(self._build_access, context)
        return await self._reconciler.reconcile(access, namespace=key.namespace, name=key.name)

    async def _build_access(self, context: DeviceContext, upgrade: Upgrade) -> UpgradeAccess:
        credentials, error = await context.reload_or_keep()
        open_download, source_problem = await self._resolve_source(upgrade)

        # The upgrade gets the device's address and login only if they are of the version that it is bound to.
        uid, generation = credentials.device_version
        is_bound = uid == upgrade.binding.device_uid and upgrade.accepts_generation(generation)
        identity = self._deps.identity
        return UpgradeAccess(
            runtime=WorkerRuntime(
                namespace=self._deps.namespace,
                username=identity.username,
                pod_name=identity.pod_name,
                pod_uid=identity.pod_uid,
                loaded_revision=credentials.revision,
                has_current_secrets=error is None,
                drivers=tuple(list_drivers(UPGRADE.name)),
                source_problem=source_problem,
            ),
            gnoi=credentials.target if is_bound else None,
            netconf=credentials.endpoint if is_bound else None,
            secret_versions=credentials.versions,
            chassis=upgrade.admission.physical_identity if upgrade.admission is not None else "",
            driver=credentials.driver,
            maintenance=_DeviceMaintenance(self._deps, context),
            open_download=open_download,
            problem=credentials.gnoi_problem if is_bound else _OTHER_GENERATION,
            lock=context.lock,
            uses_gnoi=credentials.uses_gnoi,
            shell=self._deps.open_device_shell(credentials) if is_bound else None,
        )

    async def _resolve_source(self, upgrade: Upgrade) -> tuple[DownloadOpener | None, str]:
        """Return (a function that starts the image's download, ""), or (None, why its URL or Secret is unusable).

        An upgrade whose image needs no download returns (None, "").
        """
        url = get_str(get_object(upgrade.spec, "imageSource"), "url")
        if not url or is_stored_image(url):
            return None, ""

        name = get_str(upgrade.spec, "imageSource", "urlSecretRef", "name")
        login = None
        try:
            endpoint = parse_image_url(url)
            if name:
                secret = await self._deps.secrets.read(name)
                if secret is None or secret.uid != upgrade.binding.source_secret_uid:
                    problem = "does not exist" if secret is None else "was recreated after the upgrade was bound"
                    return None, f"the Secret {name} of the image source {problem}"
                login = parse_image_login(secret.data, labels=secret.labels, endpoint=endpoint)
        except GitopsError as error:
            return None, error.message

        return partial(self._deps.sources.download, endpoint, login), ""


class _DeviceMaintenance:
    """Adapts the maintenance Lease of one device to `MaintenanceLease`."""

    def __init__(self, deps: NetworkWorkerDependencies, context: DeviceContext) -> None:
        self._deps = deps
        self._context = context

    async def request(self, upgrade: Upgrade) -> bool:
        return await maintenance.request_session(self._deps, self._context, upgrade) is not None

    async def release(self, upgrade: Upgrade) -> None:
        await maintenance.release_for_upgrade(self._deps, self._context, upgrade)
