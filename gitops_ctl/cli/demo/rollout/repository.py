"""The repository of `gitops-ctl demo rollout`: the example's switches at the addresses of the stand-ins, and who may apply them."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

import yaml

from gitops_ctl.api.manifests import manifest
from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.cli.demo.repository import (
    DEVICE_NAMESPACE,
    FLEET_POLICY_RULE,
    Repository,
    Team,
    example_documents,
    may_apply,
)
from gitops_ctl.core.jsonvalue import JsonObject, object_at, text_at
from gitops_ctl.local.ports import LOOPBACK
from gitops_ctl.local.switches import Image, Ports, Served, Switch

NAMESPACE: Final = DEVICE_NAMESPACE
_FOLDER: Final = "clusters/campus"
TEAM: Final = Team(
    NAMESPACE,
    "campus",
    _FOLDER,
    rights={
        DEVICE_NAMESPACE: (
            may_apply("cisco.vk", "ciscodevices", also=("topology",)),
            may_apply("ops.cisco.vk", "iosxesoftwarerollouts", also=("approve", "activate", "control", "recover")),
        ),
        SYSTEM_NAMESPACE: (FLEET_POLICY_RULE,),
    },
    interval="60s",
)
_IMAGE_BYTES: Final = 4_000_000


@dataclass(frozen=True, slots=True)
class Release:
    """A version that is rolled out; `plan` has the members in which its plan differs from the example's."""

    version: str
    build: str
    plan: JsonObject

    @property
    def name(self) -> str:
        """Of its rollout."""
        return f"to-{self.version.replace('.', '-')}"

    @property
    def file(self) -> str:
        return f"{_FOLDER}/rollouts/{self.name}.yaml"

    @property
    def image(self) -> Image:
        return Image(f"cat9k_iosxe.{self.version}.SPA.bin", f"{self.version}.{self.build}", _IMAGE_BYTES)


FIRST: Final = Release("17.18.03", "0.5496.1776157760", {})
SECOND: Final = Release(
    "17.18.04",
    "0.6021.1786157760",
    {"pauseAfterCanary": False, "budgets": {"maxConcurrentTransfers": 1, "maxUnavailable": 1}},
)


def example_switches(failing: Mapping[str, tuple[str, ...]]) -> tuple[Switch, ...]:
    """The switches that the example declares, in its order.

    Args:
        failing: versions that a switch does not boot, by its name.
    """
    trees = {text_at(tree, "metadata", "name"): tree for file in _inventory() for tree in example_documents(file)}
    return tuple(
        Switch(name, text_at(tree, "spec", "physicalIdentity"), failing.get(name, ())) for name, tree in trees.items()
    )


def _inventory() -> list[str]:
    example = manifest("examples-repo")
    return sorted(str(file.relative_to(example)) for file in example.glob(f"{_FOLDER}/inventory/*.yaml"))


def write_fleet(repository: Repository, ports: Mapping[str, Ports]) -> None:
    """The fleet policy, and the switches that have a stand-in, at its address."""
    repository.copy(f"{_FOLDER}/policy")
    for file in _inventory():
        played = (tree for tree in example_documents(file) if text_at(tree, "metadata", "name") in ports)
        trees = [at_loopback(tree, ports) for tree in played]
        repository.write(file, yaml.safe_dump_all(trees, sort_keys=False))


def at_loopback(tree: JsonObject, ports: Mapping[str, Ports]) -> JsonObject:
    """The document of a switch with the address of its stand-in."""
    own, spec = ports[text_at(tree, "metadata", "name")], object_at(tree, "spec")
    gnoi = {**object_at(spec, "gnoi"), "port": own.gnoi}
    left = {name: value for name, value in spec.items() if name != "username"}
    return {**tree, "spec": {**left, "address": LOOPBACK, "netconfPort": own.netconf, "gnoi": gnoi}}


def rollout_document(release: Release, image: Served) -> str:
    """The example's rollout for an image of the stand-in; soaks are a second long, because the story is."""
    (example,) = example_documents(f"{_FOLDER}/rollouts/to-17-18.yaml")
    plan = object_at(example, "spec", "plan")
    source = {"name": "everywhere", "priority": 100, "url": image.url}
    wanted = {
        **plan,
        **release.plan,
        "image": {**object_at(plan, "image"), "sha256": image.sha256.removeprefix("sha256:"), "sources": [source]},
        "targetVersion": release.version,
        "health": {"canarySoakSeconds": 1, "waveSoakSeconds": 1},
    }
    metadata = {"name": release.name, "namespace": NAMESPACE}
    return yaml.safe_dump({**example, "metadata": metadata, "spec": {"plan": wanted}}, sort_keys=False)
