"""Data model of the fleet policy. Lists keep the order in which they were written."""

from collections.abc import Mapping
from dataclasses import dataclass

from gitops_ctl.devices.model.selector import Selector


@dataclass(frozen=True, slots=True)
class WorkloadDrain:
    """Limits for workload drains. Absent unless the policy enables them."""

    allowed_namespaces: tuple[str, ...]
    max_timeout_s: int
    max_pods: int
    max_grace_s: int


@dataclass(frozen=True, slots=True)
class Protection:
    """A set of devices that no rollout may touch."""

    name: str
    reason: str
    selector: Selector


@dataclass(frozen=True, slots=True)
class RiskGroup:
    """Devices that share limits. Groups may overlap. `max_bytes_per_s` is the total rate, or 0 for none."""

    name: str
    selector: Selector
    max_concurrent_transfers: int
    max_unavailable: int
    max_bytes_per_s: int = 0

    @property
    def bytes_per_transfer(self) -> int:
        """Bytes per second for one transfer, or 0 if the group has no rate limit."""
        return self.max_bytes_per_s // self.max_concurrent_transfers


@dataclass(frozen=True, slots=True)
class FleetPolicy:
    """The administrator's rules for the fleet: which devices belong to it, and how many may be disrupted at once.

    The `domain_*` fields map a topology label key to the limit for each of its values.
    """

    version: str
    app_hosting_account: str
    network_management_account: str
    config_lease_namespace: str
    fleet_selector: Selector
    required_keys: tuple[str, ...]
    projected_keys: tuple[str, ...]
    max_concurrent_transfers: int
    max_unavailable: int
    domain_transfers: Mapping[str, int]
    domain_unavailable: Mapping[str, int]
    health_freshness_s: int
    max_campaign_targets: int
    max_active_reservations: int
    max_ledger_bytes: int
    ledger_name: str
    drain: WorkloadDrain | None = None
    protections: tuple[Protection, ...] = ()
    risk_groups: tuple[RiskGroup, ...] = ()

    @property
    def domain_keys(self) -> tuple[str, ...]:
        """The sorted topology keys that have any limit."""
        return tuple(sorted(self.domain_transfers.keys() | self.domain_unavailable.keys()))
