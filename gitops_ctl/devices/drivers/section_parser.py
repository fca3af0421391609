"""Parses the reads of one device, and shares the sections that are the same in them. See `yang.sections`."""

from collections.abc import Collection
from functools import partial
from typing import Final, Protocol, runtime_checkable

from gitops_ctl.devices.drivers.base import ConfigDriver
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import NodeId, YangNode
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.sections import SectionCache, SectionDigests
from gitops_ctl.devices.yang.tree import ConfigNode, defer_section, has_secret

_WITHOUT_SECRETS: Final = SectionCache[bool](6 * 2**20)
"""The sections that were parsed before and hold no secret. They are parsed again only if something looks into them."""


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
        known = {}
        for node_id, digest in digests.items():
            if (profile, digest) in self._parsed:
                known[node_id] = self._parsed[profile, digest]
            elif _WITHOUT_SECRETS.find((profile, digest)):
                head = ConfigNode(profile.schema.children[node_id[0]], node_id)
                load = partial(_parse_section, driver, running, profile, node_id, digests.keys())
                known[node_id] = defer_section(head, load)

        tree = driver.parse_without(running, self._mask, profile, known)
        tree.children |= known

        for node_id in digests.keys() & tree.children.keys():
            section = tree.children[node_id]
            self._parsed[profile, digests[node_id]] = section
            self._digests.add(section, digests[node_id])
            if node_id not in known and not has_secret(section):
                _WITHOUT_SECRETS.keep((profile, digests[node_id]), True)
        return tree


def _parse_section(
    driver: SectionedDriver, running: Payload, profile: DeviceProfile, node_id: NodeId, large: Collection[NodeId]
) -> ConfigNode:
    """Return one of the `large` sections of a read."""
    others = set(large) - {node_id}
    return driver.parse_without(running, SecretMask(b""), profile, others).children[node_id]


def parse_sections(
    driver: ConfigDriver, running: Payload, profile: DeviceProfile, wanted: Collection[NodeId]
) -> ConfigNode:
    """Return a tree in which the `wanted` sections are complete. The others may be empty."""
    if isinstance(driver, SectionedDriver):
        others = driver.digest_sections(running, profile.schema).keys() - wanted
        return driver.parse_without(running, SecretMask(b""), profile, others)
    return driver.parse(running, SecretMask(b""), profile)
