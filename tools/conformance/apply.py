"""Drive the mapping engine against netconfd the way the worker does: read, plan, edit, read again."""

from typing import Any, Protocol

from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.native_xml import build_edit, build_filter, parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.encoding.edit import build_edit_xml, build_subtree_filter
from gitops_ctl.devices.yang.encoding.tree import parse_tree
from gitops_ctl.devices.yang.plan.diff import compute_plan, settle_ownership
from gitops_ctl.devices.yang.plan.model import ConfigPlan
from gitops_ctl.devices.yang.plan.ownership import encode_ownership
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tables.engine import render_configuration
from gitops_ctl.devices.yang.tree import ConfigNode
from tools.conformance.plan_result import is_applied

JUDGED_PROFILE = Profile("17.15")
"""What netconfd loads: every module and feature of this release, and no deviation."""


class ConfigServer(Protocol):
    """The running configuration of a judge, such as netconfd."""

    def read(self, subtree: etree._Element | None = None) -> etree._Element | None: ...

    def edit(self, native: etree._Element) -> None: ...

    def reset(self) -> None: ...


def parse_running(root: etree._Element | None, mask: SecretMask | None, profile: DeviceProfile) -> ConfigNode:
    """Read a configuration as the driver of the profile does."""
    return parse_native(root, mask, profile) if isinstance(profile, Profile) else parse_tree(root, profile.schema, mask)


class ManagedDevice:
    """A server, and what the engine owns on it."""

    def __init__(self, server: ConfigServer, profile: DeviceProfile = JUDGED_PROFILE) -> None:
        self._server = server
        self._profile = profile
        self._mask = SecretMask(b"conformance")
        self._ownership = ""

    def plan(self, configuration: dict[str, Any]) -> ConfigPlan:
        """Plan from one filtered read."""
        desired = render_configuration(configuration, self._profile, mask=self._mask)
        ownership = self._profile.dialect.read_ownership(self._ownership)
        select = build_filter if isinstance(self._profile, Profile) else build_subtree_filter
        observed = parse_running(self._server.read(select(desired, ownership)), self._mask, self._profile)
        return compute_plan(desired, observed, ownership)

    def apply(self, configuration: dict[str, Any]) -> bool:
        """Send the plan and return whether the device then shows it; raises NetconfRefused."""
        plan = self.plan(configuration)
        if plan.changes:
            self._server.edit(build_edit(plan) if isinstance(self._profile, Profile) else build_edit_xml(plan.edit))
        observed = parse_running(self._server.read(), self._mask, self._profile)
        self._ownership = encode_ownership(settle_ownership(plan, observed))
        return is_applied(plan, observed)
