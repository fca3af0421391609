"""The repository of `gitops-ctl demo cni`, with the example's Talos cluster."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.lab.demo.repository import (
    DEVICE_NAMESPACE,
    DemoRepository,
    Team,
    build_apply_rule,
    load_example_documents,
)
from gitops_ctl.lab.simulators.talos_machines import Role

NAMESPACE: Final = "network"
CLUSTER: Final = "north"
DIRECTORY: Final = "clusters/north"
CLUSTER_FILE: Final = f"{DIRECTORY}/cluster.yaml"
VALUES_FILE: Final = "values/north/cilium.yaml"
TEAM: Final = Team(
    NAMESPACE,
    "network",
    DIRECTORY,
    rbac_rules={
        NAMESPACE: (build_apply_rule("ichor.maesh.dev", "talosclusters", "talosmachines", "talosconfigpatches"),)
    },
    interval="60s",
)
_MACHINES_FILE: Final = f"{DIRECTORY}/machines.yaml"


@dataclass(frozen=True, slots=True)
class ExampleMachine:
    """A Talos machine of the example repository. The demo replaces `address` with that of a simulator."""

    name: str
    role: Role
    address: str


def list_example_machines() -> tuple[ExampleMachine, ...]:
    """Return the Talos machines that the example repository declares, in order."""
    return tuple(map(_parse_machine, load_example_documents(_MACHINES_FILE)))


def _parse_machine(obj: JsonObject) -> ExampleMachine:
    role: Role = "controlplane" if get_str(obj, "spec", "role") == "controlplane" else "worker"
    return ExampleMachine(get_str(obj, "metadata", "name"), role, get_str(obj, "spec", "address"))


def write_cluster(repository: DemoRepository, addresses: Mapping[str, str]) -> None:
    """Copy the example's Talos cluster and Cilium values into the checkout. `addresses` replaces each machine's."""
    repository.copy(DIRECTORY, "values")
    for file in (CLUSTER_FILE, _MACHINES_FILE):
        repository.replace(file, {f"namespace: {DEVICE_NAMESPACE}\n": f"namespace: {repository.team.namespace}\n"})
    moved = {
        f"address: {machine.address}\n": f"address: {addresses[machine.name]}\n" for machine in list_example_machines()
    }
    repository.replace(_MACHINES_FILE, moved)
