"""The network controller adapters of this build. No other module outside an adapter's own package imports one."""

from importlib import import_module
from typing import Final

from gitops_ctl.api.names import PRODUCT_BY_ADAPTER
from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry

ADAPTERS: Final = AdapterRegistry(
    import_module(f"gitops_ctl.network_controllers.adapters.{package}").REGISTRATION for package in PRODUCT_BY_ADAPTER
)
