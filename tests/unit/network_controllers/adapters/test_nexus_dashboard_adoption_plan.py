"""Which switches of an inventory become which CiscoDevices."""

from typing import Any

import pytest

from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.lab.simulators.controllers.nexus_dashboard.server import build_switch
from gitops_ctl.network_controllers.adapters.nexus_dashboard.plan import OWNER_LABEL, build_device_name, plan_adoption

CONTROLLER: dict[str, Any] = {
    "metadata": {"uid": "ours"},
    "spec": {
        "deviceAdoption": {
            "enabled": True,
            "defaults": {"username": "reader", "credentialSecretRef": {"name": "all"}, "tls": {"enabled": True}},
            "scopeOverrides": [{"scope": "west", "credentialSecretRef": {"name": "west"}}],
        }
    },
}


def a_switch(serial: str = "FDO1", hostname: str = "leaf-1", **members: Any) -> dict[str, Any]:
    return build_switch(serial, hostname, "192.0.2.1", **{"fabricName": "east", **members})


def adopt(*switches: dict[str, Any], devices: tuple[dict[str, Any], ...] = ()) -> list[Any]:
    return [write.body for write in plan_adoption(CONTROLLER, switches, devices)[0]]


def test_a_switch_becomes_a_device_with_the_access_of_its_fabric() -> None:
    (device,) = adopt(a_switch(fabricName="west"))
    labels = {"nd.cisco.vk/fabric": "west", "nd.cisco.vk/role": "leaf", "nd.cisco.vk/model": "N9K-C93180YC-FX3"}
    assert device["metadata"] == {"name": "nd-fdo1", "labels": {**labels, OWNER_LABEL: "ours"}}
    assert device["spec"] == {
        "driver": "NXOS",
        "physicalIdentity": "FDO1",
        "nodeName": "leaf-1",
        "address": "192.0.2.1",
        "labels": labels,
        "username": "reader",
        "credentialSecretRef": {"name": "west"},
        "tls": {"enabled": True},
    }
    assert CiscoDevice.model_validate(device).spec.driver == "NXOS"


@pytest.mark.parametrize(
    ("members", "counts"),
    [
        ({"model": "C9300-48P"}, {}),
        ({"additionalData": {"usage": "aci"}}, {}),
        ({"additionalData": {"discoveryStatus": "timeout"}}, {"unreachable": 1}),
        ({"fabricManagementIp": ""}, {"invalid": 1}),
        ({"switchId": "two words"}, {"invalid": 1}),
    ],
)
def test_a_switch_that_cannot_be_adopted_is_left_out(members: dict[str, Any], counts: dict[str, int]) -> None:
    assert plan_adoption(CONTROLLER, [a_switch(**members)], []) == ([], counts)


@pytest.mark.parametrize(
    ("name", "labels", "spec"),
    [
        ("nd-fdo1", {}, {}),
        ("nd-fdo1", {OWNER_LABEL: "another"}, {}),
        ("nd-fdo1", {OWNER_LABEL: "ours"}, {"driver": "XE"}),
        ("declared-in-git", {}, {}),
    ],
)
def test_a_device_of_someone_else_is_a_conflict(name: str, labels: dict[str, str], spec: dict[str, str]) -> None:
    device = {
        "metadata": {"name": name, "labels": labels},
        "spec": {"driver": "NXOS", "physicalIdentity": "FDO1", **spec},
    }
    assert plan_adoption(CONTROLLER, [a_switch()], [device]) == ([], {"conflicts": 1})


def test_serial_numbers_that_give_the_same_name_are_conflicts() -> None:
    assert plan_adoption(CONTROLLER, [a_switch("A.1"), a_switch("A:1")], []) == ([], {"conflicts": 2})


def test_long_serial_numbers_give_distinct_names_that_fit_a_node() -> None:
    names = {build_device_name("A" * 100 + suffix) for suffix in "12"}
    assert [len(name) for name in names] == [63, 63]


def test_a_host_name_that_is_invalid_repeated_or_taken_names_no_node() -> None:
    hostnames = ("Leaf_1", "twin", "twin", "taken", "free")
    switches = [a_switch(f"FDO{number}", hostname) for number, hostname in enumerate(hostnames)]
    devices = adopt(*switches, devices=({"metadata": {"name": "taken"}},))
    assert [device["spec"].get("nodeName") for device in devices] == [None, None, None, None, "free"]


def test_an_update_patches_only_what_changed_and_removes_a_label_without_a_valid_value() -> None:
    (device,) = adopt(a_switch())
    device["metadata"]["resourceVersion"] = "7"
    (patch,) = adopt(a_switch(fabricName="east side", fabricManagementIp="192.0.2.2"), devices=(device,))
    assert patch == {
        "metadata": {"labels": {"nd.cisco.vk/fabric": None}, "resourceVersion": "7"},
        "spec": {"address": "192.0.2.2", "labels": {"nd.cisco.vk/fabric": None}},
    }
