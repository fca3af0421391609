"""The `ConfigDriver` of IOS-XE."""

from collections.abc import Iterable
from typing import Final

from lxml import etree

from gitops_ctl.api.cisco.iosxe_config_status import ResendCause
from gitops_ctl.devices.access.netconf.reply import NetconfRefused
from gitops_ctl.devices.access.operational.health import ChangeImpact
from gitops_ctl.devices.drivers.base import ConfigDriver
from gitops_ctl.devices.drivers.iosxe.config.facts import NATIVE_TAG
from gitops_ctl.devices.drivers.iosxe.config.impact import assess_impact
from gitops_ctl.devices.drivers.iosxe.config.listing.builder import build_listing, digest_listing_rules
from gitops_ctl.devices.drivers.iosxe.config.listing.defaults import list_implied
from gitops_ctl.devices.drivers.iosxe.config.lockouts.rules import list_lockout_risks, may_lock_out
from gitops_ctl.devices.drivers.iosxe.config.management import (
    NativeManagementPath,
    find_management_path,
    is_login_change,
)
from gitops_ctl.devices.drivers.iosxe.config.native_xml import (
    build_edit,
    build_filter,
    digest_separate_sections,
    parse_native,
)
from gitops_ctl.devices.drivers.iosxe.config.older_nodes import list_older_edits
from gitops_ctl.devices.drivers.iosxe.config.partial_trunks import list_unknown_edits
from gitops_ctl.devices.drivers.iosxe.config.port_channels.trees import list_suspensions
from gitops_ctl.devices.drivers.iosxe.config.port_security import drop_learned_addresses
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxe.config.sequenced.stages import SequencedStages
from gitops_ctl.devices.drivers.iosxe.config.stored_forms import StoredFormResends
from gitops_ctl.devices.drivers.iosxe.session import IosXeSession, is_sync_refusal
from gitops_ctl.devices.drivers.netconf import NetconfDriver
from gitops_ctl.devices.yang.plan.model import Change, ConfigPlan, EditNode, EditStages
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode


class IosXeDriver(NetconfDriver):
    """The configuration driver for IOS-XE: the general NETCONF driver with the rules of this package."""

    profile_type = Profile
    session_type = IosXeSession

    def is_sync_refusal(self, refusal: NetconfRefused) -> bool:
        return is_sync_refusal(refusal)

    def build_filter(self, desired: ConfigNode, ownership: Ownership, profile: DeviceProfile) -> etree._Element:
        subtree = build_filter(desired, ownership)
        if profile.is_older:
            # The older nodes lie beside those of the tables, and the device may lack either.
            for section in subtree:
                section[:] = []
        # The release chooses the facts, and the hostname tells two chassis with the same configuration apart.
        for name in ("version", "hostname"):
            if subtree.find(f"{{*}}{name}") is None:
                etree.SubElement(subtree, f"{{{desired.schema.namespace}}}{name}")
        return subtree

    def select_all(self) -> etree._Element:
        return etree.Element(NATIVE_TAG)

    def parse(self, running: etree._Element | None, mask: SecretMask, profile: DeviceProfile) -> ConfigNode:
        return parse_native(running, mask, profile)

    def build_edit(self, edit: EditNode) -> etree._Element:
        return build_edit(edit)

    @staticmethod
    def compute_digest(payload: etree._Element | None, key: bytes) -> str:
        # An address that the switch learns during a write must not look like a change by somebody else.
        return NetconfDriver.compute_digest(None if payload is None else drop_learned_addresses(payload), key)

    digest_sections = staticmethod(digest_separate_sections)
    parse_without = staticmethod(parse_native)
    build_listing = staticmethod(build_listing)
    digest_listing_rules = staticmethod(digest_listing_rules)
    list_implied = staticmethod(list_implied)
    may_lock_out = staticmethod(may_lock_out)
    list_lockout_risks = staticmethod(list_lockout_risks)

    def split_edit(self, edit: EditNode) -> EditStages:
        return SequencedStages(edit)

    def list_resends(self, plan: ConfigPlan) -> list[tuple[ResendCause, Change]]:
        return StoredFormResends(plan).list_resends()

    def list_unwritable(self, edit: EditNode, profile: DeviceProfile) -> Iterable[str]:
        if profile.is_older:
            yield from list_older_edits(edit, profile.release)
        yield from list_unknown_edits(edit)
        yield from list_suspensions(edit)

    def assess_impact(self, changes: Iterable[Change]) -> ChangeImpact:
        return assess_impact(changes)

    def is_login_change(self, change: Change) -> bool:
        return is_login_change(change)

    def find_management_path(self, running: etree._Element | None, address: str, username: str) -> NativeManagementPath:
        return find_management_path(running, address, username)


CONFIG_DRIVER: Final[ConfigDriver] = IosXeDriver()
