"""The closed list of ClusterRoles that the manager may bind to a controller worker.

The chart's roles and the manager's `bind` rule must equal this table; `tests/unit/chart/test_network_rights.py`
compares them. No role may read Secrets, or write the spec, metadata or finalizers of a NetworkController or a
NetworkControllerConfig.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import CISCO_GROUP, CONFIG_GROUP, GROUP


@dataclass(frozen=True, slots=True)
class RoleRule:
    """The verbs that a role allows on one resource."""

    group: str
    resource: str
    verbs: tuple[str, ...]


REPORT_ROLE: Final = "cisco-virtual-kubelet-controller-worker"
ADOPTION_ROLE: Final = f"{REPORT_ROLE}-device-adoption"
"""Bound instead of the report role, while `spec.deviceAdoption.enabled` is set."""
PRUNING_ROLE: Final = f"{REPORT_ROLE}-device-pruning"
"""Bound instead of the adoption role, while `spec.deviceAdoption` prunes devices."""
MUTATION_ROLE: Final = f"{REPORT_ROLE}-mutation"
"""Bound in addition, while the adapter is qualified to write and a config is in apply mode."""

DESCRIPTOR_ROLES: Final = frozenset({REPORT_ROLE, ADOPTION_ROLE})
"""The roles that an adapter's descriptor may name."""

_READ: Final = ("get", "list", "watch")
_WRITE_STATUS: Final = ("get", "update", "patch")
_ADOPT: Final = (*_READ, "create", "update", "patch", "adopt")
"""`adopt` is a custom verb that `policies/device-topology.yaml` and `policies/controller-device-pruning.yaml` check."""
_REPORT_RULES: Final = (
    RoleRule(CISCO_GROUP, "networkcontrollers", _READ),
    RoleRule(CISCO_GROUP, "networkcontrollers/status", _WRITE_STATUS),
    RoleRule(CONFIG_GROUP, "networkcontrollerconfigs", _READ),
    RoleRule(CONFIG_GROUP, "networkcontrollerconfigs/status", _WRITE_STATUS),
    RoleRule("", "configmaps", _READ),
    RoleRule("events.k8s.io", "events", ("create", "patch")),
)

WORKER_ROLES: Final[Mapping[str, tuple[RoleRule, ...]]] = {
    REPORT_ROLE: _REPORT_RULES,
    ADOPTION_ROLE: (*_REPORT_RULES, RoleRule(CISCO_GROUP, "ciscodevices", _ADOPT)),
    PRUNING_ROLE: (*_REPORT_RULES, RoleRule(CISCO_GROUP, "ciscodevices", (*_ADOPT, "delete"))),
    MUTATION_ROLE: (
        RoleRule("coordination.k8s.io", "leases", ("get", "create", "update")),
        RoleRule(GROUP, "syncs", ("get",)),
    ),
}
