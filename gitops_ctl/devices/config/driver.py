"""Loads a device driver's configuration support by name at first use, and builds its `DeviceProfile` for a release."""

from collections.abc import Mapping
from typing import TYPE_CHECKING

from gitops_ctl.api.names import ENV_DRIVERS
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.drivers.base import CONFIG, ConfigDriver
from gitops_ctl.devices.drivers.registry import find_driver, load_capability
from gitops_ctl.devices.yang.profile import DeviceProfile

if TYPE_CHECKING:
    from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus


def describe_unusable_driver(driver: str, kind: str = "") -> str:
    """Return why a driver cannot be used for configuration, or "" if it can.

    It cannot if it is not enabled, has no configuration support, or takes another object kind than a given `kind`.
    """
    if (found := find_driver(driver)) is None or not found.config_kind:
        return f"the driver {driver or '(none)'} is not enabled; install its package, and name it in {ENV_DRIVERS}"
    return "" if kind in ("", found.config_kind) else f"the driver {driver} takes the kind {found.config_kind}"


def load_driver(driver: str) -> ConfigDriver:
    """Return the configuration part of a driver; raises Refused if that driver is not enabled."""
    if problem := describe_unusable_driver(driver):
        raise Refused(problem, code=ErrorCode.USAGE)
    return load_capability(driver, CONFIG)


def build_profile(driver: str, release: str = "", platform: str = "") -> DeviceProfile:
    """Return the driver's `DeviceProfile` for a release and platform, which selects its translation and YANG schema."""
    return load_driver(driver).profile_type(release, platform)


def read_profile(driver: str, declared: Mapping[str, object]) -> DeviceProfile:
    """Return the driver's `DeviceProfile` for the release and platform in `declared`, a `spec.yangProfile`."""
    profile = build_profile(driver, str(declared.get("release") or ""), str(declared.get("platform") or ""))
    nodes = declared.get("extraNodes")
    return profile.add_nodes(map(str, nodes)) if isinstance(nodes, list) else profile


def read_status_profile(driver: str, status: IOSXEConfigStatus) -> DeviceProfile:
    """Return the profile that the worker has found on the device. The stored ownership has its nodes."""
    profile = build_profile(driver, status.device_release or "", status.device_platform or "")
    return profile.add_nodes(status.device_extra_nodes or ())


def add_declared_nodes(shown: DeviceProfile, declared: DeviceProfile) -> DeviceProfile:
    """Return a device's profile with the extra nodes that its data declares, unless those are for another release."""
    if declared.model_release not in ("", shown.model_release):
        return shown
    return shown.add_nodes(node for node in declared.extra_nodes if node in shown.dialect.facts.optional_nodes)
