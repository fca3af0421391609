"""Reads a whole device for `nac import` and `onboard`, and detects its driver from what it sends."""

import re
from collections.abc import Collection, Iterable, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from lxml import etree

from gitops_ctl.api import patterns
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.drivers.base import CONFIG
from gitops_ctl.devices.drivers.netconf import NetconfConfigSession, NetconfDriver
from gitops_ctl.devices.drivers.registry import (
    DEFAULT_DRIVER,
    DRIVERS,
    DriverCapability,
    find_driver,
    load_capability,
    supports,
)
from gitops_ctl.devices.yang.encoding.coverage import ImportCoverage, list_leaves, list_left_out
from gitops_ctl.devices.yang.encoding.tree import parse_tree
from gitops_ctl.devices.yang.listing import LinePath
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tree import ConfigNode

if TYPE_CHECKING:
    from gitops_ctl.devices.access.netconf.client import NetconfSession
    from gitops_ctl.documents.shape import ObjectDiagnostic


class DeviceRead(NamedTuple):
    """A whole configuration, with its driver and what it shows of release and platform."""

    driver: str
    running: etree._Element | None
    profile: DeviceProfile


class NetconfImporter:
    """Reads a whole device for an import. A driver whose devices depart from their models offers a subclass."""

    unread: tuple[str, ...] = (
        "private keys and certificates",
        "settings in other YANG models than those of the mapping tables; on an older release, that can include "
        "logins, SNMP, NTP, logging and route policies",
    )
    """What a device can have that `read` does not return, in words for the user."""

    reads_text = False
    """It has `list_text_only`."""

    def __init__(self, driver: NetconfDriver) -> None:
        self._driver = driver

    def wrap_session(self, session: NetconfSession) -> NetconfConfigSession:
        """Return the driver's view of a session that is open already."""
        return self._driver.session_type(session, tuple)

    async def read(self, session: NetconfSession) -> tuple[etree._Element | None, DeviceProfile]:
        """Read the running configuration in the driver's models, without a lock. Return it, or None, and the profile.

        The profile has the device's release and platform.
        """
        reader = self.wrap_session(session)
        running = await reader.read("running", self._driver.select_all())
        profile = self.build_profile(await reader.read_release(running), reader.platform)
        return running, profile.add_shown_nodes(running)

    def read_saved(self, document: etree._Element) -> tuple[etree._Element, DeviceProfile]:
        """Extract the configuration from a NETCONF reply that was saved to a file, and return it with a profile.

        That profile has no release or platform. Raises ValueError if the file has none of the driver's models.
        """
        profile = self.build_profile("", "")
        tags = profile.schema.names_by_tag
        first = next(document.iter(*tags), None)
        if first is None:
            raise ValueError(f"the file has none of the models of {profile.product} that can be imported")
        running = etree.Element(profile.schema.tag)
        running.extend([first, *first.itersiblings(*tags)])
        return running, profile

    def build_profile(self, release: str, platform: str) -> DeviceProfile:
        """Return the driver's profile. A release that is not valid in the data is left out."""
        release = release.strip()
        return self._driver.profile_type(release if re.fullmatch(patterns.RELEASE, release) else "", platform)

    def parse(self, running: etree._Element | None, profile: DeviceProfile) -> ConfigNode:
        """Parse a running configuration into a YANG tree, with its secrets unmasked."""
        return parse_tree(running, profile.schema, None)

    def measure_coverage(
        self, running: etree._Element | None, unmapped: Collection[str], profile: DeviceProfile
    ) -> ImportCoverage:
        """Count the leaves that a device sent and those that were imported, and list what was left out.

        `unmapped` has the paths that the import could not map.
        """
        if running is None:
            return ImportCoverage(0, 0, 0, ())
        leaves = dict(list_leaves(running, profile.schema, "", frozenset(unmapped), {}))
        missing = [leaf for leaf, is_imported in leaves.items() if not is_imported]
        return ImportCoverage(
            len(leaves), len(leaves) - len(missing), 0, list_left_out(running, profile.schema, missing)
        )

    def list_text_only(self, text: str, running: etree._Element, profile: DeviceProfile) -> list[LinePath]:
        """Return the lines of a device's `show running-config` that `running` does not show, without secrets."""
        raise NotImplementedError("the driver cannot read the text of a configuration")

    def read_facts(
        self, running: etree._Element, profile: DeviceProfile, imported: JsonObject, hidden: Sequence[LinePath] | None
    ) -> str:
        """Return the annotation with a device's facts, or "". `hidden` is the result of `list_text_only`, if any."""
        return ""

    def check_import(self, configuration: JsonObject) -> Iterable[ObjectDiagnostic]:
        """Return what `check` would report for imported data. A device's real configuration can have such problems."""
        profile = self.build_profile("", "")
        return profile.dialect.check_data(configuration, profile, ())


IMPORT: Final[DriverCapability[NetconfImporter]] = DriverCapability("import")


def load_importer(driver: str) -> NetconfImporter:
    """Return the driver's own importer, or the general one."""
    if supports(driver, IMPORT.name):
        return load_capability(driver, IMPORT)
    config = load_capability(driver, CONFIG)
    assert isinstance(config, NetconfDriver), "only such a driver has a yang_prefix and no importer"
    return NetconfImporter(config)


async def read_whole_device(session: NetconfSession) -> DeviceRead:
    """Read a device with the driver that its hello calls for."""
    driver = detect_driver(session.capabilities)
    return DeviceRead(driver, *await load_importer(driver).read(session))


def detect_driver(namespaces: Iterable[str]) -> str:
    """Return the name of the first built-in driver whose YANG modules are among `namespaces`, or else the default.

    They come from a device's hello or from a saved reply.
    """
    found = set(namespaces)
    for name in DRIVERS:
        driver = find_driver(name)
        if driver and driver.yang_prefix and any(text.startswith(driver.yang_prefix) for text in found):
            return name
    return DEFAULT_DRIVER
