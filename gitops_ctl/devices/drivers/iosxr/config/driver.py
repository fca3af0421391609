"""The `ConfigDriver` of IOS-XR."""

from collections.abc import AsyncIterator, Callable, Collection, Iterable
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING, Final

from lxml import etree

from gitops_ctl.core.clock import Clock
from gitops_ctl.devices.access.netconf.reply import NetconfRefused
from gitops_ctl.devices.access.operational.health import ChangeImpact
from gitops_ctl.devices.drivers.base import ConfigDriver
from gitops_ctl.devices.drivers.iosxr.config.facts import find_namespace
from gitops_ctl.devices.drivers.iosxr.config.impact import assess_impact
from gitops_ctl.devices.drivers.iosxr.config.lockouts import list_lockout_risks, may_lock_out
from gitops_ctl.devices.drivers.iosxr.config.management import (
    RouterManagementPath,
    find_management_path,
    is_login_change,
)
from gitops_ctl.devices.drivers.iosxr.config.profile import XrProfile
from gitops_ctl.devices.drivers.iosxr.session import IosXrSession
from gitops_ctl.devices.drivers.netconf import NetconfDriver
from gitops_ctl.devices.yang.encoding.sections import digest_sections
from gitops_ctl.devices.yang.encoding.tree import parse_tree
from gitops_ctl.devices.yang.plan.model import Change
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import NodeId
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode

if TYPE_CHECKING:
    from gitops_ctl.devices.access.netconf.client import NetconfSessionFactory, SshEndpoint

_BUSY_MESSAGES: Final = ("datastore locked", "commits have occurred from other configuration sessions")


class IosXrDriver(NetconfDriver):
    """The configuration driver for IOS-XR: the general NETCONF driver with the rules of this package.

    A router shows each setting in its native, its unified and often an OpenConfig model, so every read has a filter.
    """

    profile_type = XrProfile
    session_type = IosXrSession
    digest_sections = staticmethod(digest_sections)
    may_lock_out = staticmethod(may_lock_out)

    def __init__(self, clock: Clock | None = None) -> None:
        self._clock = clock

    @asynccontextmanager
    async def connect(
        self,
        client: NetconfSessionFactory,
        endpoint: SshEndpoint,
        list_secrets: Callable[[], Iterable[str]] = tuple,
    ) -> AsyncIterator[IosXrSession]:
        async with client.session(endpoint) as session:
            yield IosXrSession(session, list_secrets, self._clock)

    def is_busy_refusal(self, refusal: NetconfRefused) -> bool:
        is_taken = all(any(text in error.message.lower() for text in _BUSY_MESSAGES) for error in refusal.errors)
        return is_taken or super().is_busy_refusal(refusal)

    def build_filter(self, desired: ConfigNode, ownership: Ownership, profile: DeviceProfile) -> etree._Element:
        subtree = super().build_filter(desired, ownership, profile)
        # The hostname tells two chassis with the same configuration apart.
        _add_root(subtree, f"{{{find_namespace('hostname')}}}hostname")
        return subtree

    def parse_without(
        self, running: etree._Element, mask: SecretMask, profile: DeviceProfile, skipped: Collection[NodeId]
    ) -> ConfigNode:
        return parse_tree(running, profile.schema, mask, skipped)

    def select_all(self) -> etree._Element:
        """Return a NETCONF filter that selects all of each unified (`um`) model that the mapping tables use."""
        subtree = super().select_all()
        for root in self.profile_type().schema.children.values():
            _add_root(subtree, root.tag)
        return subtree

    def assess_impact(self, changes: Iterable[Change]) -> ChangeImpact:
        return assess_impact(changes)

    def is_login_change(self, change: Change) -> bool:
        return is_login_change(change)

    def list_lockout_risks(
        self, before: ConfigNode, after: ConfigNode, profile: DeviceProfile, address: str
    ) -> list[str]:
        return list_lockout_risks(before, after)

    def find_management_path(self, running: etree._Element | None, address: str, username: str) -> RouterManagementPath:
        return find_management_path(running, address, username)


def _add_root(subtree: etree._Element, tag: str) -> None:
    if subtree.find(tag) is None:
        etree.SubElement(subtree, tag, nsmap={None: etree.QName(tag).namespace})  # type: ignore[dict-item]


CONFIG_DRIVER: Final[ConfigDriver] = IosXrDriver()
