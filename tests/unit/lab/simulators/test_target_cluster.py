"""The parts of a target cluster: valid objects, minimal RBAC rules, and the forwarder."""

import asyncio
from typing import Any

import kubernetes_validate
import pytest

from gitops_ctl.lab.simulators.target_cluster import (
    SERVICE_ADDRESS,
    SERVICE_RANGE,
    CiliumValues,
    Forwarder,
    build_cilium_objects,
    build_target_options,
    build_worker_rbac,
)
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions

CHECKSUM = "cilium.io/cilium-configmap-checksum"


def agents(values: CiliumValues) -> Any:
    return next(obj for obj in build_cilium_objects(values) if obj["kind"] == "DaemonSet")


@pytest.mark.ci
@pytest.mark.parametrize("values", [CiliumValues(), CiliumValues(True, True, host="localhost", port=7445)])
def test_the_objects_are_valid_and_the_configuration_comes_first(values: CiliumValues) -> None:
    objects: Any = build_cilium_objects(values)
    assert [obj["kind"] for obj in objects] == ["ConfigMap", "DaemonSet", "Deployment"]
    for obj in [*objects, *build_worker_rbac("worker")]:
        kubernetes_validate.validate(obj, "1.34", strict=True)


def test_the_template_changes_with_the_configuration_only_when_pods_are_to_be_rolled_out() -> None:
    before, after = agents(CiliumValues(False, True)), agents(CiliumValues(True, True))
    marks = [obj["spec"]["template"]["metadata"]["annotations"][CHECKSUM] for obj in (before, after)]
    assert marks[0] != marks[1]
    assert agents(CiliumValues(False)) == agents(CiliumValues(True))


def test_the_nodes_have_the_names_of_the_machines() -> None:
    options = build_target_options(("cp-1", "worker-1"))
    assert (options.nodes, options.node_names, options.service_range) == (2, ("cp-1", "worker-1"), SERVICE_RANGE)
    assert ControlPlaneOptions().node_names == ()


def test_the_narrow_rights_touch_nothing_but_kube_proxy_the_probe_and_the_cordon_of_a_node() -> None:
    rules = [rule for obj in build_worker_rbac("worker") for rule in obj.get("rules", ())]  # type: ignore[union-attr]
    assert "secrets" not in {resource for rule in rules for resource in rule["resources"]}  # type: ignore[index,call-overload]
    for rule in rules:
        verbs: Any = rule["verbs"]  # type: ignore[index,call-overload]
        changes = {"delete", "patch"} & set(verbs)
        if rule["resources"] == ["nodes"]:  # type: ignore[index,call-overload]
            assert "delete" not in verbs
        elif changes and rule["resources"] != ["configmaps"]:  # type: ignore[index,call-overload]
            assert rule["resourceNames"] in (["kube-proxy"], ["gitops-ctl-service-probe"])  # type: ignore[index,call-overload]


async def test_the_forwarder_answers_while_it_runs() -> None:
    async def echo(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(await reader.read(5))
        writer.close()

    server = await asyncio.start_server(echo, "127.0.0.1", 0)
    async with server:
        forwarder = Forwarder(f"127.0.0.1:{server.sockets[0].getsockname()[1]}")
        await forwarder.start()
        reader, writer = await asyncio.open_connection(SERVICE_ADDRESS, forwarder.port)
        writer.write(b"hello")
        assert await reader.read() == b"hello"
        writer.close()
        await forwarder.stop()
        with pytest.raises(ConnectionRefusedError):
            await asyncio.open_connection(SERVICE_ADDRESS, forwarder.port)
        await forwarder.start()
        reader, writer = await asyncio.open_connection(SERVICE_ADDRESS, forwarder.port)
        writer.close()
        await forwarder.stop()
