"""What a Node offers to Pods, apart from its labels: its allocatable resources, and the taints that keep Pods away."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from fractions import Fraction
from functools import lru_cache
from sys import intern
from typing import Final, NamedTuple, Self

from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str
from gitops_ctl.kube.quantity import parse_quantity

CPU: Final = "cpu"
NVIDIA_GPU: Final = "nvidia.com/gpu"


class Taint(NamedTuple):
    """A taint of a Node. As a toleration, an empty field matches anything."""

    key: str = ""
    value: str = ""
    effect: str = ""

    def __str__(self) -> str:
        return f"{self.key}={self.value}".removesuffix("=") + f":{self.effect}".removesuffix(":")

    @classmethod
    def from_json(cls, obj: JsonObject) -> Self:
        """Parse a taint or a toleration."""
        return cls(get_str(obj, "key"), get_str(obj, "value"), get_str(obj, "effect"))


@dataclass(frozen=True, slots=True)
class NodeResources:
    """The resources and taints of one Node.

    Attributes:
        allocatable: the amount of each resource that has one above zero.
        gpus: the capacity of NVIDIA GPUs. Unlike the allocatable amount, it includes unhealthy ones.
        taints: the taints that keep Pods away.
        is_out_of_service: it is cordoned or not ready, so Kueue places nothing on it, whatever a job tolerates.
    """

    allocatable: Mapping[str, Fraction] = field(default_factory=dict)
    gpus: int = 0
    taints: tuple[Taint, ...] = ()
    is_out_of_service: bool = False

    @classmethod
    def from_json(cls, node: JsonObject) -> Self:
        """Parse a Node."""
        allocatable = _parse_amounts(get_object(node, "status", "allocatable"))
        capacity = _parse_amounts(get_object(node, "status", "capacity"))
        gpus = int(capacity.get(NVIDIA_GPU) or allocatable.get(NVIDIA_GPU) or 0)
        taints = map(Taint.from_json, get_objects(node, "spec", "taints"))
        blocking = tuple(taint for taint in taints if taint.effect != "PreferNoSchedule")
        ready = get_condition(get_object(node, "status"), "Ready") or {}
        is_cordoned = get_object(node, "spec").get("unschedulable") is True
        return cls(allocatable, gpus, blocking, is_cordoned or get_str(ready, "status") in ("False", "Unknown"))


NO_RESOURCES: Final = NodeResources()


def parse_node_resources(nodes: Mapping[str, JsonObject]) -> Mapping[str, NodeResources]:
    """Return the resources of each Node, by name."""
    return {name: NodeResources.from_json(node) for name, node in nodes.items()}


def _parse_amounts(quantities: JsonObject) -> dict[str, Fraction]:
    return {intern(name): amount for name, text in quantities.items() if (amount := _parse_amount(str(text)))}


@lru_cache(maxsize=1024)  # Thousands of Nodes report the same few amounts.
def _parse_amount(text: str) -> Fraction | None:
    return parse_quantity(text)
