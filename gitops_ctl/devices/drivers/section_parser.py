"""Parses the reads of one device, and shares the sections that are the same in them. See `yang.sections`."""

from collections.abc import Collection
from typing import Protocol, runtime_checkable

from gitops_ctl.devices.drivers.base import ConfigDriver
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import NodeId, YangNode
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.sections import SectionDigests
from gitops_ctl.devices.yang.tree import ConfigNode


@runtime_checkable
class SectionedDriver(Protocol):
    """A driver that has sections which it parses, renders and plans without regard to the others."""

    def digest_sections(self, running: Payload, schema: YangNode) -> dict[NodeId, bytes]:
        """Return a digest of each large section of that kind."""

    def parse_without(
        self, running: Payload, mask: SecretMask, profile: DeviceProfile, skipped: Collection[NodeId], /
    ) -> ConfigNode:
        """Do what `ConfigDriver.parse` does, but leave the `skipped` sections empty."""


class SectionParser:
    """Returns the trees that the driver would. They share nodes and must not be changed. Keep it for one reconcile."""

    def __init__(self, driver: ConfigDriver, mask: SecretMask, digests: SectionDigests) -> None:
        self._driver = driver
        self._mask = mask
        self._digests = digests
        self._parsed: dict[tuple[DeviceProfile, bytes], ConfigNode] = {}

    def parse(self, running: Payload | None, profile: DeviceProfile) -> ConfigNode:
        driver = self._driver
        if running is None or not isinstance(driver, SectionedDriver):
            return driver.parse(running, self._mask, profile)

        digests = driver.digest_sections(running, profile.schema)
        known = {name: node for name, digest in digests.items() if (node := self._parsed.get((profile, digest)))}
        tree = driver.parse_without(running, self._mask, profile, known)
        tree.children |= known

        for name in digests.keys() & tree.children.keys():
            self._parsed[profile, digests[name]] = tree.children[name]
            self._digests.add(tree.children[name], digests[name])
        return tree


def parse_sections(
    driver: ConfigDriver, running: Payload, profile: DeviceProfile, wanted: Collection[NodeId]
) -> ConfigNode:
    """Return a tree in which the `wanted` sections are complete. The others may be empty."""
    if isinstance(driver, SectionedDriver):
        others = driver.digest_sections(running, profile.schema).keys() - wanted
        return driver.parse_without(running, SecretMask(b""), profile, others)
    return driver.parse(running, SecretMask(b""), profile)
