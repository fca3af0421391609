"""The driver whose data an IOSXEConfig holds. It is loaded with the first such object."""

from collections.abc import Mapping

from gitops_ctl.devices.config.model import CONFIG_KIND
from gitops_ctl.devices.drivers.base import CONFIG, ConfigDriver
from gitops_ctl.devices.drivers.registry import find_kind_driver
from gitops_ctl.devices.yang.profile import DeviceProfile


def load_driver() -> ConfigDriver:
    """Return the driver. Its device must have the same one before it is contacted."""
    return find_kind_driver(CONFIG_KIND).load(CONFIG)


def build_profile(release: str = "", platform: str = "") -> DeviceProfile:
    """Return a profile of the driver, which leads to its dialect and its schema."""
    return load_driver().profile_type(release, platform)


def read_profile(declared: Mapping[str, object]) -> DeviceProfile:
    """Return the profile that `spec.yangProfile` declares."""
    return build_profile(str(declared.get("release") or ""), str(declared.get("platform") or ""))
