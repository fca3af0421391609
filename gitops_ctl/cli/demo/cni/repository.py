"""The repository of `gitops-ctl demo cni`: the example's cluster of Talos machines, on the demo's forge."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.cli.demo.repository import Repository, Team, example_documents, may_apply
from gitops_ctl.core.jsonvalue import JsonObject, text_at
from gitops_ctl.local.talosmachines import Role

NAMESPACE: Final = "network"
CLUSTER: Final = "north"
FOLDER: Final = "clusters/north"
CLUSTER_FILE: Final = f"{FOLDER}/cluster.yaml"
VALUES_FILE: Final = "values/north/cilium.yaml"
TEAM: Final = Team(
    NAMESPACE,
    "network",
    FOLDER,
    rights={NAMESPACE: (may_apply("ichor.maesh.dev", "talosclusters", "talosmachines"),)},
    interval="60s",
)
_MACHINES_FILE: Final = f"{FOLDER}/machines.yaml"


@dataclass(frozen=True, slots=True)
class ExampleMachine:
    """A machine of the example: name, role, and the address that the demo replaces."""

    name: str
    role: Role
    address: str


def example_machines() -> tuple[ExampleMachine, ...]:
    """The machines that the example declares, in its order."""
    return tuple(map(_machine, example_documents(_MACHINES_FILE)))


def _machine(tree: JsonObject) -> ExampleMachine:
    role: Role = "controlplane" if text_at(tree, "spec", "role") == "controlplane" else "worker"
    return ExampleMachine(text_at(tree, "metadata", "name"), role, text_at(tree, "spec", "address"))


def write_cluster(repository: Repository, addresses: Mapping[str, str]) -> None:
    """The cluster with the addresses of its stand-ins, and the values of its Cilium."""
    repository.copy(FOLDER, "values")
    moved = {f"address: {one.address}\n": f"address: {addresses[one.name]}\n" for one in example_machines()}
    repository.replace(_MACHINES_FILE, moved)
