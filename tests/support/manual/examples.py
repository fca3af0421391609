"""The examples of the manual that a user commits, with the job and the site of each."""

import re
import textwrap
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from tests.support.cli.installed import ROOT


@dataclass(frozen=True)
class Example:
    """One code block of the manual.

    Attributes:
        job: the package of the job, as in `gitops_ctl/jobs/registry.py`.
        marker: a text that only this block of the page has.
        file: where it is saved. A part of a document is merged into that file. Empty for a command.
        replaced: the names that the site has in place of the manual's.
        changes_nothing: it only reads, or waits for an approval that the test does not give.
    """

    name: str
    job: str
    site: str
    page: str
    marker: str
    file: str = ""
    replaced: Mapping[str, str] = field(default_factory=dict)
    changes_nothing: bool = False

    def read(self) -> str:
        (text,) = (block for block in list_blocks(self.page) if self.marker in block)
        for example, real in self.replaced.items():
            text = text.replace(example, real)
        return text


def list_blocks(page: str) -> Iterator[str]:
    """Yield the code blocks of a page below `docs`."""
    for block in re.findall(r"(?ms)^ *```\w+[^\n]*\n(.*?)^ *```", (ROOT / "docs" / page).read_text()):
        yield textwrap.dedent(block)


_SWITCHES = {"campus": "network", "access-a1, access-b1": "access-1", "access-a1": "access-1"}
_ROLLOUTS = "reference/rollout-documents.md"
_CONTROLLERS = "howto/network-controllers.md"
_SCHEDULING = "howto/topology.md"

EXAMPLES = (
    Example("vlan", "devices.config", "switches", "howto/configure-devices.md", "'vlan 30'"),
    Example(
        "counters",
        "devices.telemetry",
        "switches",
        "howto/monitoring.md",
        "kind: IOSXETelemetry",
        "clusters/network/telemetry.yaml",
        changes_nothing=True,
    ),
    Example(
        "rollout",
        "devices.upgrades",
        "switches",
        _ROLLOUTS,
        "kind: IOSXESoftwareRollout",
        "clusters/network/to-17-18.yaml",
        _SWITCHES,
        changes_nothing=True,
    ),
    Example(
        "upgrade from flash",
        "devices.upgrades",
        "switches",
        _ROLLOUTS,
        "localPathSHA256:",
        "clusters/network/from-flash.yaml",
        _SWITCHES,
    ),
    Example("VPN", "network_controllers", "sdwan", _CONTROLLERS, "lan_vpns", "data/guests.nac.yaml"),
    Example(
        "leaf",
        "network_controllers",
        "nexus-dashboard",
        _CONTROLLERS,
        "vrf_attach_groups",
        "host_vars/east/leaf-2.nac.yaml",
    ),
    Example("building", "network_controllers", "catalyst-center", _CONTROLLERS, "ntp_servers", "data/bergen.nac.yaml"),
    Example(
        "patches",
        "clusters.operations",
        "talos",
        "howto/maintain-talos.md",
        "vm.swappiness",
        "clusters/north/cluster.yaml",
    ),
    Example(
        "patch document",
        "clusters.operations",
        "talos",
        "howto/maintain-talos.md",
        "kind: TalosConfigPatch",
        "clusters/north/inotify.yaml",
        {"namespace: network": "namespace: talos"},
    ),
    Example(
        "queue", "clusters.scheduling", "racks", "howto/topology.md", "name: research", "topology/queue-research.yaml"
    ),
    Example("model server", "clusters.scheduling", "racks", _SCHEDULING, "kind: ModelDeployment", "topology/chat.yaml"),
    Example("service", "sync", "racks", _SCHEDULING, "kind: Service", "topology/chat-service.yaml"),
)

_IMPORTED = "an import writes it"
NOT_COMMITTED = {
    ("howto/cilium.md", "kind: TalosCluster"): _IMPORTED,
    ("howto/cilium.md", "kind: TalosMachine"): _IMPORTED,
    ("howto/install.md", "kind: CiscoDevice"): _IMPORTED,
    ("howto/topology.md", "depends-on: ConfigMap/gpustack-system/racks"): _IMPORTED,
    ("howto/topology.md", "tolerate-taints"): _IMPORTED,
    (
        "howto/topology.md",
        "metadata: {name: inventory}",
    ): "it replaces the import's source, and needs an inventory service",
    (_ROLLOUTS, "    url: https://"): "it needs an image server, and differs from the upgrade from flash only in that",
    ("reference/rack-lists.md", "kind: TopologySource"): "it replaces the import's source",
    ("howto/cilium.md", "handover: helmJob"): "it takes Cilium over from another tool, and needs that tool's values",
}
"""The other blocks with a document of a job, by page and marker, each with the reason."""
