"""The network controller adapters of this build. No other module outside an adapter's own package imports one."""

from typing import Final

from gitops_ctl.network_controllers.adapters import catalyst_center, nexus_dashboard, sdwan
from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry

ADAPTERS: Final = AdapterRegistry(
    [
        catalyst_center.REGISTRATION,
        nexus_dashboard.REGISTRATION,
        sdwan.REGISTRATION,
    ]
)
