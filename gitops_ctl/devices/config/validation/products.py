"""Finds the driver, the module and the mapping tables for a top-level key of Network as Code data."""

from functools import cache
from typing import Final

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.driver import build_profile
from gitops_ctl.devices.drivers.registry import DriverCapability, load_capability, supports
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.leaf_types import TableModel
from gitops_ctl.documents.files.nac_data import KIND_BY_PRODUCT
from gitops_ctl.documents.nac.device import ProductModel
from gitops_ctl.documents.nac.module import DeviceModule

NAC: Final[DriverCapability[DeviceModule]] = DriverCapability("nac")
"""The rules of a driver's Network as Code module. Without it, its data follows the rules that all modules share."""


def get_product_driver(product: str) -> str:
    """Return the name of the driver for a top-level key of Network as Code data, such as `iosxe`."""
    return DRIVER_BY_CONFIG_KIND[KIND_BY_PRODUCT[product]]


def build_product_profile(product: str) -> DeviceProfile:
    """Return the profile that accepts the keys of every release, for a top-level key such as `iosxe`."""
    return build_profile(get_product_driver(product))


@cache
def load_product_model(product: str) -> ProductModel:
    """Load the module rules and the types from the mapping tables that resolving needs for a key such as `iosxe`."""
    driver = get_product_driver(product)
    module = load_capability(driver, NAC) if supports(driver, NAC.name) else DeviceModule(product)
    values = TableModel(build_profile(driver).dialect, module.key_rules)
    return ProductModel(module, values.find_type, values)


def find_module_defaults(product: str) -> JsonObject:
    """Return the default values of the newest Network as Code module for a product; empty for an unknown product."""
    return load_product_model(product).module.select_rules("").defaults if product in KIND_BY_PRODUCT else {}
