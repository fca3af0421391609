"""The dependencies of the upgrade worker.

The worker process injects real clients. Tests inject an in-memory API server and switches, and a fake clock.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field
from typing import Protocol, TypeAlias

from gitops_ctl.core.clock import Clock
from gitops_ctl.devices.access.credentials import SshEndpoint
from gitops_ctl.devices.access.gnoi.client import SoftwareSessionFactory
from gitops_ctl.devices.access.gnoi.target import GnoiTarget
from gitops_ctl.devices.access.images.spool import DownloadOpener, ImageSpool
from gitops_ctl.devices.access.journal.store import ClaimJournal
from gitops_ctl.devices.access.netconf.client import NetconfSessionFactory
from gitops_ctl.devices.access.shell import DeviceShell
from gitops_ctl.devices.drivers.operations import (
    INSTALL,
    UPGRADE,
    InstallReader,
    UpgradeDriver,
    require_capability,
)
from gitops_ctl.devices.model.claim_gate import WorkerRuntime
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.model.worker_revision import DeviceSecrets
from gitops_ctl.kube.client import KubeClient


class MaintenanceLease(Protocol):
    """The Kubernetes Lease that a worker must hold, and the manager acknowledge, before it changes a device."""

    async def request(self, upgrade: Upgrade) -> bool:
        """Hold the Lease for the upgrade, and return True if the manager has acknowledged its session."""
        ...

    async def release(self, upgrade: Upgrade) -> None:
        """Release the device's maintenance Lease if this upgrade holds it."""
        ...


@dataclass(frozen=True, slots=True)
class UpgradeAccess:
    """Everything needed to reach one device for one action.

    Attributes:
        runtime: the worker's own identity and revision, for the gate.
        gnoi: None, like `netconf`, if its credentials are unusable; `problem` says why.
        open_download: starts a download of the image; None for an upgrade without one.
        chassis: the declared identity, in canonical form. A session with any other chassis is rejected.
        driver: the `spec.driver` that the credentials were loaded for.
        secret_versions: the resourceVersions of the device's Secrets.
        maintenance: the device's maintenance Lease.
        lock: held during sessions with the device, except for a transfer.
        uses_gnoi: False for a device without `spec.gnoi`, which gets its image through `shell`.
    """

    runtime: WorkerRuntime
    gnoi: GnoiTarget | None
    netconf: SshEndpoint | None
    secret_versions: DeviceSecrets
    chassis: str
    driver: str
    maintenance: MaintenanceLease
    open_download: DownloadOpener | None = None
    problem: str = ""
    lock: asyncio.Lock = field(default_factory=asyncio.Lock)
    uses_gnoi: bool = True
    shell: DeviceShell | None = None

    @property
    def state_reader(self) -> InstallReader:
        return require_capability(self.driver, INSTALL)

    @property
    def upgrade_driver(self) -> UpgradeDriver:
        return require_capability(self.driver, UPGRADE)


AccessProvider: TypeAlias = Callable[[Upgrade], Awaitable[UpgradeAccess]]
"""Returns the current access to an upgrade's device. It is called before every action."""


@dataclass(frozen=True, slots=True)
class UpgradeDependencies:
    """The clients and settings that all upgrades of a worker share.

    Attributes:
        poll_s: the longest time between two observations.
        stable_s: how long observations must stay the same before a missing effect counts as absent. A switch that
            accepted a request shows the effect later, and may not report an operation in between.
        block_on_unsaved: unsaved configuration blocks an upgrade instead of causing a warning.
        fetch_secrets: returns the values that a device, given its name, takes from Secrets; raises GitopsError.
    """

    client: KubeClient
    clock: Clock
    journal: ClaimJournal
    gnoi: SoftwareSessionFactory
    netconf: NetconfSessionFactory
    spool: ImageSpool
    fetch_secrets: Callable[[str], Awaitable[Sequence[str]]]
    poll_s: float = 15.0
    stable_s: float = 600.0
    block_on_unsaved: bool = True
