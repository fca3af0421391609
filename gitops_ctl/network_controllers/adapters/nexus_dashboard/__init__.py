"""The adapter for Cisco Nexus Dashboard: VXLAN fabrics, and the inventory and adoption of switches.

In this package, *the collection* is Cisco's Ansible collection for the `vxlan` data model.
"""

from typing import TYPE_CHECKING, Final

from gitops_ctl.network_controllers.adapters.registry import Descriptor, Registration
from gitops_ctl.network_controllers.roles import ADOPTION_ROLE

if TYPE_CHECKING:
    from gitops_ctl.network_controllers.adapters.base import Adapter


def _create_adapter() -> Adapter:
    from gitops_ctl.network_controllers.adapters.nexus_dashboard.adapter import (  # noqa: PLC0415 - the manager never loads it
        NexusDashboardAdapter,
    )

    return NexusDashboardAdapter()


REGISTRATION: Final = Registration(
    Descriptor(
        type="nexus-dashboard",
        display_name="Nexus Dashboard",
        format="netascode-nexus-dashboard",
        stripe="vxlan",
        model_versions=("0.8.0",),
        sections=("fabric", "global", "underlay", "topology", "overlay", "overlay_extensions", "policy", "multisite"),
        apply_sections=("overlay",),
        capabilities=("health", "inventory", "device-adoption"),
        worker_role=ADOPTION_ROLE,
    ),
    _create_adapter,
)
