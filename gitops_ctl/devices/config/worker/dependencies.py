"""Clients and callbacks of the configuration worker."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Iterator
from dataclasses import dataclass, field
from datetime import datetime
from typing import Protocol

from gitops_ctl.api.cisco.device_operation import HistoryQuery
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.access.netconf.client import NetconfClient
from gitops_ctl.devices.access.netconf.device_sessions import DeviceSessions
from gitops_ctl.devices.config.history.hand_edits import HandHistory
from gitops_ctl.devices.config.history.model import HistoryAnswer, HistoryEntry, HistoryPack, PastWrite, StateOrigin
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.config.secret_origins import SecretOrigins
from gitops_ctl.devices.config.worker.baseline import BaselineFiles
from gitops_ctl.devices.config.worker.given_specs import GivenSpecFiles
from gitops_ctl.devices.config.worker.masking import KnownSecretFiles
from gitops_ctl.devices.config.worker.model import ConfigBlocked
from gitops_ctl.devices.config.worker.network_check.answers import NeighborAnswer
from gitops_ctl.devices.config.worker.network_check.live_writes import LiveWrites
from gitops_ctl.devices.config.worker.network_check.other_workers import OtherWorkers
from gitops_ctl.devices.config.worker.network_check.shared_reads import SharedReads
from gitops_ctl.devices.config.worker.network_check.site_maps import SiteMapBuilder
from gitops_ctl.devices.config.worker.step_records import StepFiles
from gitops_ctl.devices.config.worker.takeover import Takeovers
from gitops_ctl.devices.config.worker.transcript import TranscriptFiles
from gitops_ctl.devices.config.worker.undo import UndoFiles
from gitops_ctl.devices.model.neighbors import DeviceDirectory
from gitops_ctl.devices.worker.device_context import DeviceContext, NetworkWorkerDependencies
from gitops_ctl.devices.worker.network.other_devices import OtherDevices
from gitops_ctl.kube.runtime.events import EventRecorder

HistoryAnswerer = Callable[[HistoryQuery, Callable[[NamespacedName], bool]], HistoryAnswer]
"""`history.queries.answer_query` for the worker's repository."""


class DeviceRegistry(Protocol):
    """The CiscoDevices that the network worker serves."""

    @property
    def is_ready(self) -> bool:
        """True once all devices have been listed."""
        ...

    @property
    def deps(self) -> NetworkWorkerDependencies:
        """The network worker's clients and settings."""
        ...

    @property
    def directory(self) -> DeviceDirectory:
        """Finds the devices of the namespace by what they announce."""
        ...

    @property
    def others(self) -> OtherDevices:
        """The devices of the other network workers."""
        ...

    def list_served(self) -> list[tuple[str, JsonObject]]:
        """Return the name and the object of each CiscoDevice that the worker serves."""
        ...

    def find_context(self, key: NamespacedName) -> DeviceContext | None:
        """Return the credentials and the lock of a device, or None if it does not exist or is another worker's."""
        ...

    def find_any_context(self, key: NamespacedName) -> DeviceContext | None:
        """Like `find_context`, but also for the device of another worker, which may only be read."""
        ...


@dataclass(frozen=True, slots=True, kw_only=True)
class HistoryDependencies:
    """The callbacks that store the configuration history. They are injected, so that Git is loaded only if needed.

    Attributes:
        append: see `HistoryRepository.append`.
        purge: see `HistoryRepository.purge_replaced`.
        pack: see `HistoryRepository.pack`.
        list_outdated: see `HistoryRepository.list_outdated`.
        rename: see `HistoryRepository.rename`.
        import_pack: see `HistoryRepository.import_branches`.
        update_index: see `history.search.update_index`.
        list_changed_by_hand: see `history.hand_changes.list_changed_by_hand`.
        push: sends a device's entries to the remote, if there is one.
        netconf: a client for subscriptions to changes, so that they never take the sessions of reads and writes.
    """

    append: Callable[
        [NamespacedName, bytes, StateOrigin, datetime, Callable[[bytes], bytes], PastWrite | None], HistoryEntry | None
    ]
    push: Callable[[NamespacedName], Awaitable[None]] | None
    netconf: NetconfClient
    max_subscriptions: int
    purge: Callable[[], None] | None = None
    pack: Callable[[], Iterator[NamespacedName]] | None = None
    list_outdated: Callable[[], set[str]] = set
    rename: Callable[[NamespacedName, NamespacedName, datetime], None] | None = None
    import_pack: Callable[[HistoryPack], None] | None = None
    answer: HistoryAnswerer | None = None
    update_index: Callable[[NamespacedName], None] | None = None
    list_changed_by_hand: Callable[[NamespacedName], HandHistory] = lambda _device: HandHistory()


@dataclass(frozen=True, slots=True, kw_only=True)
class ConfigWorkerDependencies:
    """The dependencies of the configuration worker.

    Attributes:
        load_mask_key: returns the key for the fingerprints of secrets; raises OSError.
        fetch_origins: returns what a device, given its name, takes from Secrets; raises GitopsError or ConfigBlocked.
        copy_mask_key: is awaited before each use of the key, to keep it in a Secret.
        observe_write: is called with the trigger, the result and the seconds of each transaction.
        other_workers: None if the namespace has only this network worker, or if its workers only read.
    """

    devices: DeviceRegistry
    events: EventRecorder
    steps: StepFiles
    undo_files: UndoFiles
    baselines: BaselineFiles
    given_specs: GivenSpecFiles
    known_secrets: KnownSecretFiles
    transcripts: TranscriptFiles
    load_mask_key: Callable[[], Awaitable[bytes]]
    fetch_origins: Callable[[str], Awaitable[SecretOrigins]]
    observe_write: Callable[[str, str, float], None] = lambda _trigger, _result, _seconds: None
    copy_mask_key: Callable[[], Awaitable[None]] | None = None
    history: HistoryDependencies | None = None
    takeovers: Takeovers
    neighbor_reads: SharedReads[NeighborAnswer | None] = field(default_factory=SharedReads)
    writes: LiveWrites = field(default_factory=LiveWrites)
    other_workers: OtherWorkers | None = None
    site_maps: SiteMapBuilder = field(default_factory=SiteMapBuilder)

    @property
    def worker(self) -> NetworkWorkerDependencies:
        """The network worker's clients and settings."""
        return self.devices.deps

    @property
    def netconf(self) -> DeviceSessions:
        return self.worker.netconf

    async def fetch_mask_key(self) -> bytes:
        """Return the key for the fingerprints of secrets; raises ConfigBlocked."""
        try:
            if self.copy_mask_key is not None:
                await self.copy_mask_key()
            return await self.load_mask_key()
        except OSError as error:
            raise ConfigBlocked(
                ConfigReason.VOLUME_UNUSABLE, f"the worker cannot keep its key on its volume: {error}"
            ) from None

    async def remember_secrets(self, device: str, values: Iterable[str]) -> list[str]:
        """Note the values that a device takes from Secrets, and return them with its former ones; raises ConfigBlocked."""
        return await asyncio.to_thread(self.known_secrets.update, device, values, key=await self.fetch_mask_key())
