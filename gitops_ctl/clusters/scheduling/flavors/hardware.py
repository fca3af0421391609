"""Derive a Node's flavors from its hardware labels."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import Final

from gitops_ctl.clusters.scheduling.names import (
    ACCELERATABLE,
    ACCELERATOR,
    ARCH,
    CPU_ONLY,
    DETECTED,
    GENERAL,
    MANAGED,
    MAX_LABEL_LENGTH,
    OS,
    PROFILE,
)
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.topologies.plan import topology_name
from gitops_ctl.core.name_formats import is_subdomain

MANUFACTURERS: Final = frozenset(
    {"amd", "ascend", "cambricon", "hygon", "iluvatar", "metax", "mthreads", "nvidia", "thead"}
)
COUNT: Final = ".count"
CAPACITY: Final = ".capacity"
_FLAVOR_LABELS: Final = (OS, ARCH, PROFILE, ACCELERATABLE, GENERAL, ACCELERATOR)
_COUNT: Final = re.compile(r"[1-9][0-9]{0,8}")


@dataclass(frozen=True, slots=True)
class FlavorIdentity:
    """What defines one ResourceFlavor: a kind of hardware and a topology profile, so that hierarchies are never mixed.

    Attributes:
        general: the CPU's label key, without its prefix.
        accelerator: the same for the accelerator; empty for the CPU flavor.
        count: the cores or devices per Node.
        cpu_only: whether the flavor selects only Nodes without an accelerator.
    """

    general: str
    accelerator: str
    os: str
    arch: str
    count: int
    profile: str
    cpu_only: bool = False

    @property
    def key(self) -> str:
        """The Node label key of the flavor's accelerator, or of its CPU if it has none."""
        return f"{ACCELERATOR}{self.accelerator}" if self.accelerator else f"{GENERAL}{self.general}"

    @property
    def is_accelerated(self) -> bool:
        return bool(self.accelerator)

    @property
    def manufacturer(self) -> str:
        """The manufacturer of the flavor's accelerator or else CPU: the part of its key before the first dash."""
        return (self.accelerator or self.general).partition("-")[0]

    @property
    def base(self) -> str:
        """The name without the profile."""
        middle = f"--{self.accelerator}" if self.accelerator else ""
        unit = "d" if self.accelerator else "c"
        return f"gpustack--{self.general}{middle}-{self.os}-{self.arch}-{self.count}{unit}"

    @property
    def name(self) -> str:
        """The name of the flavor."""
        return f"{self.base}-{self.profile}"

    @property
    def topology(self) -> str:
        """The name of its Topology."""
        return topology_name(self.profile)

    @property
    def node_labels(self) -> Labels:
        """The flavor's Node selector. It has six or seven entries; Kueue allows eight."""
        labels = {MANAGED: "true", OS: self.os, ARCH: self.arch, f"{GENERAL}{self.general}": "true"}
        labels |= {self.key: "true", f"{self.key}{COUNT}": str(self.count), PROFILE: self.profile}
        return {**labels, CPU_ONLY: "true"} if self.cpu_only else labels


@dataclass(frozen=True, slots=True)
class NodeFlavors:
    """The flavors that a Node contributes to.

    Attributes:
        warnings: why it contributes to no others, one sentence each, for a Warning Event.
    """

    flavors: tuple[FlavorIdentity, ...] = ()
    warnings: tuple[str, ...] = ()


def compute_node_flavors(labels: Labels, *, options: SchedulingOptions) -> NodeFlavors:
    """Return the ResourceFlavors that a Node with these labels belongs to: one for its CPU and each accelerator.

    Without `mixed_on_node`, a Node with accelerators has no CPU flavor. An unmanaged Node, or one without a profile,
    has none at all. Unusable hardware labels give warnings.
    """
    if labels.get(MANAGED) != "true" or not labels.get(PROFILE):
        return NodeFlavors()
    hardware = tuple(item for item in labels.items() if item[0].startswith(_FLAVOR_LABELS))
    return _compute_hardware_flavors(hardware, options)


@lru_cache(maxsize=1024)  # Thousands of Nodes have the same few kinds of hardware.
def _compute_hardware_flavors(hardware: tuple[tuple[str, str], ...], options: SchedulingOptions) -> NodeFlavors:
    labels = dict(hardware)
    warnings: list[str] = []
    general = _general_key(labels, warnings)
    if general is None or not labels.get(OS) or not labels.get(ARCH):
        return NodeFlavors((), tuple(warnings))
    flavors = tuple(
        identity for identity in _identities(labels, general, options, warnings) if _is_usable(identity, warnings)
    )
    return NodeFlavors(flavors, tuple(warnings))


def shares_cpus(labels: Labels, *, options: SchedulingOptions) -> bool:
    """Return True if a Node is in a CPU flavor even if it has accelerators. With detected hardware, it never is."""
    return options.mixed_on_node and DETECTED not in labels


def get_count(labels: Labels, key: str) -> int | None:
    """Return the number in the label `<key>.count`, or None if it is missing or not a plain positive integer."""
    text = labels.get(f"{key}{COUNT}", "")
    return int(text) if _COUNT.fullmatch(text) else None


def feature_keys(labels: Labels, prefix: str) -> list[str]:
    """Return the sorted keys that start with `prefix` and have the value `true`."""
    return sorted(key for key, value in labels.items() if key.startswith(prefix) and value == "true")


def _general_key(labels: Labels, warnings: list[str]) -> str | None:
    """Return the key of a Node's CPU label, without its prefix. Only labels with a valid count are considered.

    Unless there is exactly one, append a message to `warnings` and return None.
    """
    keys = [key for key in feature_keys(labels, GENERAL) if get_count(labels, key) is not None]
    if len(keys) == 1:
        return keys[0].removeprefix(GENERAL)
    names = ", ".join(keys) if keys else f"no label {GENERAL}<key>=true with a count"
    warnings.append(
        f"the Node contributes to no flavor: exactly one general key with a count is needed, found: {names}"
    )
    return None


def _identities(
    labels: Labels, general: str, options: SchedulingOptions, warnings: list[str]
) -> Iterator[FlavorIdentity]:
    cores = get_count(labels, f"{GENERAL}{general}") or 0
    is_mixed = shares_cpus(labels, options=options)
    base = FlavorIdentity(general, "", labels[OS], labels[ARCH], cores, labels[PROFILE], not is_mixed)
    if is_mixed or labels.get(ACCELERATABLE) != "true":
        yield base
    for key in feature_keys(labels, ACCELERATOR):
        accelerator = key.removeprefix(ACCELERATOR)
        manufacturer, dash, _ = accelerator.partition("-")
        if manufacturer not in MANUFACTURERS or not dash:
            continue
        devices = get_count(labels, key)
        if devices is None:
            warnings.append(
                f"the Node contributes to no flavor of {key}: its count is missing or not a canonical number"
            )
            continue
        yield replace(base, accelerator=accelerator, count=devices, cpu_only=False)


def _is_usable(identity: FlavorIdentity, warnings: list[str]) -> bool:
    """Return True if the flavor's name and label keys are valid in Kubernetes. If not, append to `warnings`."""
    longest = max(len(key.rpartition("/")[2]) for key in (f"{identity.key}{CAPACITY}", f"{identity.key}{COUNT}"))
    if is_subdomain(identity.name) and longest <= MAX_LABEL_LENGTH:
        return True
    warnings.append(f"the Node contributes to no flavor of {identity.key}: {identity.name} is not a usable name")
    return False
