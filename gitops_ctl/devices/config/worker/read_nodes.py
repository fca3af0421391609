"""Digests the nodes of a device's whole reads. A section that an earlier read had too is not parsed again. No I/O."""

from collections.abc import Mapping

from gitops_ctl.devices.drivers.base import ConfigDriver
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.drivers.section_parser import SectionedDriver, SectionParser
from gitops_ctl.devices.yang.plan.ownership import NodePath
from gitops_ctl.devices.yang.plan.tree_digest import digest_nodes
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.sections import SectionDigests
from gitops_ctl.devices.yang.tree import ConfigNode

type DigestedRead = tuple[Payload | None, Mapping[NodePath, bytes]]
"""A whole read, and what `digest_nodes` gives for it."""


def digest_read(
    driver: ConfigDriver, profile: DeviceProfile, whole: Payload | None, earlier: DigestedRead, *, key: bytes
) -> tuple[ConfigNode, dict[NodePath, bytes]]:
    """Return the tree of a read, and its `digest_nodes`. Those of `earlier` must have the same profile and key."""
    digests = SectionDigests()
    tree = SectionParser(driver, SecretMask(b""), digests).parse(whole, profile)

    earlier_read, earlier_nodes = earlier
    same = {}
    if earlier_read is not None and isinstance(driver, SectionedDriver):
        for node_id, digest in driver.digest_sections(earlier_read, profile.schema).items():
            if node_id in tree.children and digests.find(tree.children[node_id]) == digest:
                same[node_id] = tree.children[node_id]

    kept = {path: value for path, value in earlier_nodes.items() if path[0] in same}
    return tree, kept | digest_nodes(tree, ConfigNode(profile.schema, children=same), key=key)
