"""The repository of `gitops-ctl demo rollout`: the example's switches at the simulators' addresses."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

import yaml

from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.api.schemas.manifests import find_manifest
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.lab.demo.repository import (
    DEVICE_NAMESPACE,
    FLEET_POLICY_RULE,
    DemoRepository,
    Team,
    build_apply_rule,
    load_example_documents,
)
from gitops_ctl.lab.demo.rollout.workload import ALLOW_DRAIN, DRAIN, HOSTING, HOSTS
from gitops_ctl.lab.simulators.switches import ImageSpec, ServedImage, SwitchPorts, SwitchSpec

NAMESPACE: Final = DEVICE_NAMESPACE
_DIRECTORY: Final = "clusters/campus"
TEAM: Final = Team(
    NAMESPACE,
    "campus",
    _DIRECTORY,
    rbac_rules={
        DEVICE_NAMESPACE: (
            build_apply_rule("cisco.vk", "ciscodevices", also=("topology",)),
            build_apply_rule(
                "ops.cisco.vk", "iosxesoftwarerollouts", also=("approve", "activate", "control", "recover")
            ),
        ),
        SYSTEM_NAMESPACE: (FLEET_POLICY_RULE,),
    },
    interval="60s",
)
_IMAGE_BYTES: Final = 4_000_000


@dataclass(frozen=True, slots=True)
class Release:
    """A software version that the demo rolls out.

    `plan` overrides fields of the example rollout's plan. If `device` is set, only that switch is upgraded.
    """

    version: str
    build: str
    plan: JsonObject
    device: str = ""

    @property
    def name(self) -> str:
        """Name of the rollout."""
        return f"{self.device}-to-{self.version.replace('.', '-')}".removeprefix("-")

    @property
    def file(self) -> str:
        return f"{_DIRECTORY}/rollouts/{self.name}.yaml"

    @property
    def image(self) -> ImageSpec:
        return ImageSpec(f"cat9k_iosxe.{self.version}.SPA.bin", f"{self.version}.{self.build}", _IMAGE_BYTES)


FIRST: Final = Release("17.18.03", "0.5496.1776157760", {})
SECOND: Final = Release(
    "17.18.04",
    "0.6021.1786157760",
    {"pauseAfterCanary": False, "budgets": {"maxConcurrentTransfers": 1, "maxUnavailable": 1}, "workloads": DRAIN},
)
SINGLE: Final = Release(SECOND.version, SECOND.build, {}, device="access-c3")


def list_example_switches(failing: Mapping[str, tuple[str, ...]]) -> tuple[SwitchSpec, ...]:
    """Return the switches that the example declares, in order.

    Args:
        failing: versions that fail to boot, by switch name.
    """
    objects = {
        get_str(obj, "metadata", "name"): obj
        for file in _list_inventory_files()
        for obj in load_example_documents(file)
    }
    return tuple(
        SwitchSpec(name, get_str(obj, "spec", "physicalIdentity"), failing.get(name, ()))
        for name, obj in objects.items()
    )


def _list_inventory_files() -> list[str]:
    example = find_manifest("examples-repo")
    return sorted(str(file.relative_to(example)) for file in example.glob(f"{_DIRECTORY}/inventory/*.yaml"))


def write_fleet(repository: DemoRepository, ports: Mapping[str, SwitchPorts], *, hosts_apps: bool = False) -> None:
    """Write the fleet policy, and the CiscoDevices of the switches in `ports` with their simulators' addresses.

    `hosts_apps` turns on app hosting on two switches, and allows drains in the policy.
    """
    repository.copy(f"{_DIRECTORY}/policy")
    if hosts_apps:
        repository.replace(f"{_DIRECTORY}/policy/fleet.yaml", ALLOW_DRAIN)
    for file in _list_inventory_files():
        simulated = (obj for obj in load_example_documents(file) if get_str(obj, "metadata", "name") in ports)
        objects = [point_to_simulator(_enable_hosting(obj) if hosts_apps else obj, ports) for obj in simulated]
        repository.write(file, yaml.safe_dump_all(objects, sort_keys=False))


def _enable_hosting(obj: JsonObject) -> JsonObject:
    if get_str(obj, "metadata", "name") not in HOSTS:
        return obj
    return {**obj, "spec": {**get_object(obj, "spec"), "appHosting": HOSTING}}


def point_to_simulator(obj: JsonObject, ports: Mapping[str, SwitchPorts]) -> JsonObject:
    """Return a CiscoDevice with the address and ports of its simulator."""
    own = ports[get_str(obj, "metadata", "name")]
    spec = get_object(obj, "spec")
    gnoi = {**get_object(spec, "gnoi"), "port": own.gnoi}
    left = {name: value for name, value in spec.items() if name != "username"}
    return {**obj, "spec": {**left, "address": own.address, "netconfPort": own.netconf, "gnoi": gnoi}}


def render_rollout(release: Release, image: ServedImage) -> str:
    """Return the YAML of the example's rollout for a simulated image, with soak times of one second.

    For a release that names one device, return an IOSXESoftwareUpgrade instead.
    """
    if release.device:
        return _render_upgrade(release, image)
    (example,) = load_example_documents(f"{_DIRECTORY}/rollouts/to-17-18.yaml")
    plan = get_object(example, "spec", "plan")
    source = {"name": "everywhere", "priority": 100, "url": image.url}
    desired = {
        **plan,
        **release.plan,
        "image": {**get_object(plan, "image"), "sha256": image.sha256.removeprefix("sha256:"), "sources": [source]},
        "targetVersion": release.version,
        "health": {"canarySoakSeconds": 1, "waveSoakSeconds": 1},
    }
    metadata = {"name": release.name, "namespace": NAMESPACE}
    return yaml.safe_dump({**example, "metadata": metadata, "spec": {"plan": desired}}, sort_keys=False)


def _render_upgrade(release: Release, image: ServedImage) -> str:
    spec = {
        "deviceRef": {"name": release.device},
        "imageSource": {"url": image.url, "sha256": image.sha256.removeprefix("sha256:")},
        "targetVersion": release.version,
        "health": {"canarySoakSeconds": 1},
    }
    head = {"apiVersion": "ops.cisco.vk/v1alpha1", "kind": "IOSXESoftwareUpgrade"}
    return yaml.safe_dump(
        {**head, "metadata": {"name": release.name, "namespace": NAMESPACE}, "spec": spec}, sort_keys=False
    )
