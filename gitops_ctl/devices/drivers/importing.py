"""Reads a whole device for `nac import` and `onboard`, and detects its driver from what it sends."""

import re
from collections.abc import Collection, Iterable
from typing import TYPE_CHECKING, Final, NamedTuple

from lxml import etree

from gitops_ctl.api import patterns
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.drivers.base import CONFIG
from gitops_ctl.devices.drivers.netconf import NetconfDriver
from gitops_ctl.devices.drivers.registry import (
    DEFAULT_DRIVER,
    DRIVERS,
    DriverCapability,
    find_driver,
    load_capability,
    supports,
)
from gitops_ctl.devices.yang.encoding.coverage import ImportCoverage, format_left_out, list_leaves
from gitops_ctl.devices.yang.encoding.tree import parse_tree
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

    def __init__(self, driver: NetconfDriver) -> None:
        self._driver = driver

    async def read(self, session: "NetconfSession") -> tuple[etree._Element | None, DeviceProfile]:
        """Return all of running that the tables describe. No lock is taken."""
        reader = self._driver.session_type(session, tuple)
        running = await reader.read("running", self._driver.select_all())
        return running, self.build_profile(await reader.read_release(running), reader.platform)

    def read_saved(self, document: etree._Element) -> tuple[etree._Element, DeviceProfile]:
        """Return the configuration and the profile from a saved reply. Raises ValueError with what the file lacks."""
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
        """Return the tree with its secrets."""
        return parse_tree(running, profile.schema, None)

    def measure_coverage(
        self, running: etree._Element | None, unmapped: Collection[str], profile: DeviceProfile
    ) -> ImportCoverage:
        """Compare what a device sent with the `unmapped` paths of its import."""
        if running is None:
            return ImportCoverage(0, 0, 0, ())
        leaves = dict(list_leaves(running, profile.schema, "", frozenset(unmapped), {}))
        missing = [leaf for leaf, is_imported in leaves.items() if not is_imported]
        return ImportCoverage(
            len(leaves), len(leaves) - len(missing), 0, format_left_out(running, profile.schema, missing)
        )

    def check_import(self, configuration: JsonObject) -> "Iterable[ObjectDiagnostic]":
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


async def read_whole_device(session: "NetconfSession") -> DeviceRead:
    """Read a device with the driver that its hello calls for."""
    driver = detect_driver(session.capabilities)
    return DeviceRead(driver, *await load_importer(driver).read(session))


def detect_driver(namespaces: Iterable[str]) -> str:
    """Return the first driver whose models are in a hello or a saved reply; the default driver if there is none."""
    found = set(namespaces)
    for name in DRIVERS:
        driver = find_driver(name)
        if driver and driver.yang_prefix and any(text.startswith(driver.yang_prefix) for text in found):
            return name
    return DEFAULT_DRIVER
