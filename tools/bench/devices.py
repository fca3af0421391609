"""A fleet of CiscoDevices in namespaces, with its policy, for the benchmarks with a manager."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.devices.model import names
from tests.support.devices.nodes.objects import APP_ACCOUNT, NETWORK_ACCOUNT, POLICY, policy_objects
from tests.support.devices.upgrades.harness import COHORT, FAMILY, document
from tools.render_install import chart_objects

Tree = dict[str, Any]
POLICY_NAME = "gitops-ctl-topology-policy"
MARK = {"example.net/campaign": "spring"}
"""What the targets of the rollout have in common."""
FRESHNESS_S = 300
HEARTBEAT_S = 60
LEASE_S = 10
"""The evidence limit of the policy, and the workers' default heartbeat and Lease intervals."""
_ZONES = 40


@dataclass(frozen=True)
class Site:
    """So many devices in each of so many namespaces; the targets are the first ones of the first namespace.

    Attributes:
        ports: where the switches of the first namespace answer NETCONF, if they are there.
        login: what their Secret holds.
    """

    namespaces: int
    each: int
    targets: int = 0
    ports: Sequence[int] = ()
    login: Mapping[str, str] = field(default_factory=lambda: {"username": "operator"})

    @property
    def count(self) -> int:
        return self.namespaces * self.each

    @property
    def spaces(self) -> list[str]:
        return [f"campus-{number:02d}" for number in range(self.namespaces)]

    def policy(self) -> tuple[Tree, Tree]:
        """The ConfigMaps of the policy and of its ledger."""
        limits = {"globalMaxConcurrentTransfers": 100, "globalMaxUnavailable": 100}
        domains = {"domainMaxConcurrentTransfers": {names.REGION: 100}, "domainMaxUnavailable": {names.ZONE: 100}}
        wide = {**limits, **domains, "healthFreshnessSeconds": FRESHNESS_S}
        return policy_objects(SYSTEM_NAMESPACE, name=POLICY_NAME, **{**POLICY, **wide})

    def chart(self) -> list[Tree]:
        """Return the RBAC rules and admission policies for these namespaces."""
        accounts = {"appHosting": APP_ACCOUNT, "networkManagement": NETWORK_ACCOUNT}
        topology = {"enabled": True, "namespaces": self.spaces, "workerAccounts": accounts}
        values = {"managedTopology": {**topology, "fleetPolicy": POLICY_NAME, "ledger": POLICY["ledgerName"]}}
        return [tree for tree in chart_objects(values) if tree["kind"] != "Deployment"]

    def secret(self, namespace: str) -> Tree:
        metadata = {"name": "login", "namespace": namespace}
        return {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {**self.login}}

    def devices(self) -> Iterator[Tree]:
        for space, namespace in enumerate(self.spaces):
            for number in range(self.each):
                yield self._device(namespace, f"edge-{space:02d}-{number:04d}", number, is_first=not space)

    def _device(self, namespace: str, name: str, number: int, *, is_first: bool) -> Tree:
        labels = {names.MANAGED: "true", names.REGION: "north", names.ZONE: f"hall-{number % _ZONES}"}
        labels |= {COHORT: "c9300", FAMILY: "cat9k"}
        labels |= MARK if is_first and number < self.targets else {}
        there: Tree = {"address": "192.0.2.1"}
        if is_first and self.ports:
            there = {"address": "127.0.0.1", "netconfPort": self.ports[number]}
        spec = {
            **there,
            "driver": "XE",
            "physicalIdentity": serial(name),
            "credentialSecretRef": {"name": "login"},
        }
        metadata = {"name": name, "namespace": namespace, "labels": labels}
        return {"apiVersion": "cisco.vk/v1alpha1", "kind": "CiscoDevice", "metadata": metadata, "spec": spec}

    def rollout(self) -> Tree:
        """A rollout over all targets."""
        first = f"edge-00-{0:04d}"
        tree: Tree = document(canaries=(first,), targets={"selector": {"matchLabels": MARK}})
        tree["metadata"]["namespace"] = self.spaces[0]
        # As the Sync fills it in.
        tree["spec"]["plan"] |= {"requestedBy": "network-author", "requestedAt": "2026-01-01T00:00:00Z"}
        return tree


def serial(name: str) -> str:
    """Return the chassis serial number of a device."""
    return f"FOC-{name}"


def collection(tree: Tree) -> str:
    """Return the API path of the object's collection."""
    plural = {
        "CiscoDevice": "ciscodevices",
        "IOSXESoftwareRollout": "iosxesoftwarerollouts",
        "ValidatingAdmissionPolicy": "validatingadmissionpolicies",
    }
    version = tree["apiVersion"]
    namespace = tree["metadata"].get("namespace", "")
    root = f"/apis/{version}" if "/" in version else f"/api/{version}"
    scope = f"/namespaces/{namespace}" if namespace else ""
    return f"{root}{scope}/{plural.get(tree['kind'], tree['kind'].lower() + 's')}"


def is_ready(device: Tree) -> bool:
    """Return True if all conditions of a device are good, including its evidence."""
    status = device.get("status", {})
    good = {item["type"] for item in status.get("conditions", ()) if item["status"] == "True"}
    told = {item["type"] for item in status.get("healthObservation", {}).get("conditionObservations", ())}
    return set(names.REQUIRED_CONDITIONS) <= good & told and names.MAINTENANCE_READY in good
