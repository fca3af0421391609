"""The dependencies that the manager injects into the IOSXEConfig controller."""

from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple, Protocol, TypeAlias

from gitops_ctl.api.cisco.iosxe_config_status import CommitResult
from gitops_ctl.api.cisco.network_checks import ExpectedRoute
from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.model import ChangesSinceRecord, ConfigState, DeclaredConfig, DeviceState, OutageHold
from gitops_ctl.devices.config.outages.versions import ConfigVersion
from gitops_ctl.devices.config.plan.records import RecordGap
from gitops_ctl.devices.config.plan.state import FleetState
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.documents.loader import Document
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.events import Emit
from gitops_ctl.trust.attribution.declared import OwnedObject, ReadDocuments
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions


class Enforcement(NamedTuple):
    """An enforced configuration in Git, with the `ConfigState` fields that say how far its live object has got."""

    document: Document
    applied_commit: str
    created: str


ListDeletedValues: TypeAlias = Callable[[AcceptedRevision, Sequence[Enforcement]], Mapping[ObjectId, tuple[str, ...]]]
"""Returns `DeclaredConfig.deleted_values` by the ID of each document that has some."""
ListEarlierCommits: TypeAlias = Callable[[AcceptedRevision, Sequence[RecordGap]], Sequence[Mapping[str, CommitResult]]]
"""Returns `EarlierCommits.judge` of each gap."""
AddVerdict: TypeAlias = Callable[[str, NamespacedName, str, JsonObject], JsonObject]
"""Given an object's kind, key and resource version, returns a patch of its status with the verdict after that patch."""

ReadOutageHolds: TypeAlias = Callable[[FleetState, str], Awaitable[Mapping[NamespacedName, OutageHold]]]
"""`OutageGuard.read_holds`. It reads data with the drivers, which a controller does not import."""


class EarlierObjectReader(Protocol):
    """`earlier_objects.EarlierObjects`, which reads data with the drivers too."""

    def find_version(self, revision: AcceptedRevision, like: ConfigVersion, earlier: str) -> ConfigVersion | None: ...

    def may_have_existed(self, revision: AcceptedRevision, config: ConfigState, declared: DeclaredConfig) -> bool: ...

    def was_enforced(self, revision: AcceptedRevision, config: ConfigState, declared: DeclaredConfig) -> bool: ...

    def list_changes(
        self, revision: AcceptedRevision, config: ConfigState, declared: DeclaredConfig
    ) -> ChangesSinceRecord: ...


class DeviceInventory(Protocol):
    """The CiscoDevices and the fleet policy, from caches that another controller maintains."""

    @property
    def is_synced(self) -> bool: ...

    def get_policy(self) -> FleetPolicy | None: ...

    def has_default_policy(self) -> bool: ...

    def get_graph(self) -> str:
        """Return the text of the links that the fleet policy declares, or ""."""

    def list_devices(self) -> Mapping[NamespacedName, DeviceState]: ...

    def get_ownership(self, device: NamespacedName) -> OwnedObject: ...

    def subscribe(self, callback: Callable[[], None]) -> None:
        """Call `callback` whenever a result of the methods above may have changed."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ConfigDependencies:
    """Clients and callbacks of the controller.

    Attributes:
        read: loads the documents of an accepted revision.
        list_unproposable: returns the files of a commit that a proposer may not change. It is called in a thread.
        list_earlier_commits, find_network_edit, list_deleted_values: are called in a thread too.
        get_expected_routes: `OutageGuard.get_expected_routes`.
        read_stage_history: `StageHistory.complete`. It is called only if a Sync has stages.
        read_emergencies: `EmergencyWrites.complete`.
        require_crd: raises unless the cluster's CRD of a kind has every field of this release.
        namespace: only objects of this namespace are reconciled; empty for all.
        system_namespace: the manager's own, which has the records of the devices.
    """

    client: KubeClient
    revisions: AcceptedRevisions
    read: ReadDocuments
    list_unproposable: Callable[[AcceptedRevision, str, str], list[str]]
    list_earlier_commits: ListEarlierCommits
    find_network_edit: Callable[[AcceptedRevision, str, Collection[str]], str]
    list_deleted_values: ListDeletedValues
    read_outage_holds: ReadOutageHolds
    read_stage_history: Callable[[FleetState], Awaitable[FleetState]]
    read_emergencies: Callable[[FleetState], Awaitable[FleetState]]
    earlier_objects: EarlierObjectReader
    inventory: DeviceInventory
    emit: Emit
    require_crd: Callable[[str], Awaitable[None]]
    get_expected_routes: Callable[[], Mapping[NamespacedName, tuple[ExpectedRoute, ...]]] = dict
    namespace: str = ""
    system_namespace: str = SYSTEM_NAMESPACE
