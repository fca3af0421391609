"""The read-only COSI state service, with resources derived from the active configuration.

Types and ids are those of pkg/machinery/resources/. They are the same from 1.11 to 1.14 except BootIDs, which 1.14 adds
and the migration does not read. Access errors follow internal/app/resources/access.go.
"""

import hashlib
from collections.abc import AsyncIterator, Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

import grpc
import yaml
from google.protobuf import json_format, struct_pb2
from google.protobuf.message import Message

from gitops_ctl.api.proto.cosi import state_pb2, state_pb2_grpc
from gitops_ctl.api.proto.talos.resource.config import config_pb2
from gitops_ctl.api.proto.talos.resource.definitions.k8s import k8s_pb2
from gitops_ctl.api.proto.talos.resource.definitions.runtime import runtime_pb2
from gitops_ctl.api.proto.talos.resource.definitions.v1alpha1 import v1alpha1_pb2
from gitops_ctl.lab.simulators.talos.authorization import ADMIN, SENSITIVE, authorize
from gitops_ctl.lab.simulators.talos.context import CallContext
from gitops_ctl.lab.simulators.talos.faults import TalosFaults
from gitops_ctl.lab.simulators.talos.machine import STATIC_PODS, SimulatedMachine
from gitops_ctl.lab.simulators.talos.objects import checksum
from gitops_ctl.lab.simulators.talos.tls_proxy import TalosTlsProxy

_K8S = "kubernetes.talos.dev"
NAMESPACES = {"config", "controlplane", "k8s", "runtime"}


@dataclass(frozen=True)
class CosiResource:
    """One resource of Talos's COSI API. `yaml_value` overrides its YAML form where that differs from `spec`."""

    spec: Message
    yaml_value: object = None
    version: int = 0

    @property
    def yaml(self) -> str:
        """The YAML form, computed on demand because watches only compare messages."""
        if isinstance(self.yaml_value, str):
            return self.yaml_value
        return yaml.dump(
            json_format.MessageToDict(self.spec) if self.yaml_value is None else self.yaml_value,
            Dumper=yaml.CSafeDumper,
        )


def _configs(machine: SimulatedMachine) -> dict[str, CosiResource]:
    texts = {"v1alpha1": machine.active.text, "persistent": machine.state.persistent}
    return {
        name: CosiResource(config_pb2.MachineConfigSpec(yaml_marshalled=texts[name]), texts[name].decode(), version)
        for name, version in machine.config_versions.items()
        if version
    }


def _services(machine: SimulatedMachine) -> dict[str, CosiResource]:
    return {
        name: CosiResource(v1alpha1_pb2.ServiceSpec(running=service.running, healthy=service.healthy))
        for name, service in machine.services().items()
    }


def _prism_configs(machine: SimulatedMachine) -> dict[str, CosiResource]:
    port = machine.active.kubeprism_port
    return (
        {"k8s-loadbalancer-config": CosiResource(k8s_pb2.KubePrismConfigSpec(host="127.0.0.1", port=port))}
        if port
        else {}
    )


def _prism_statuses(machine: SimulatedMachine) -> dict[str, CosiResource]:
    port = machine.active.kubeprism_port
    status = k8s_pb2.KubePrismStatusesSpec(host=f"127.0.0.1:{port}", healthy=machine.staging.kubeprism_healthy)
    return {"k8s-loadbalancer": CosiResource(status)} if port else {}


def _node_statuses(machine: SimulatedMachine) -> dict[str, CosiResource]:
    name = machine.state.nodename
    return {name: CosiResource(k8s_pb2.NodeStatusSpec(nodename=name, node_ready="kubelet" in machine.services()))}


def _static_pods(machine: SimulatedMachine) -> dict[str, CosiResource]:
    return {
        pod: CosiResource(k8s_pb2.StaticPodStatusSpec(pod_status=_build_struct({"conditions": [_ready(is_ready)]})))
        for pod, is_ready in machine.static_pods().items()
    }


def _static_pod_definitions(machine: SimulatedMachine) -> dict[str, CosiResource]:
    pod = k8s_pb2.StaticPodSpec(pod=_build_struct({"metadata": {"annotations": {"talos.dev/config-version": "1"}}}))
    return dict.fromkeys(STATIC_PODS, CosiResource(pod)) if machine.machine_type == "controlplane" else {}


def _bootstrap_configs(machine: SimulatedMachine) -> dict[str, CosiResource]:
    proxy = machine.active.proxy
    config = k8s_pb2.BootstrapManifestsConfigSpec(
        proxy_enabled=proxy.enabled,
        proxy_image=proxy.image,
        proxy_config=_build_struct(proxy.config) if proxy.config is not None else None,
        proxy_config_checksum=checksum(proxy),
    )
    return {"manifests": CosiResource(config)} if machine.machine_type == "controlplane" else {}


def _manifests(machine: SimulatedMachine) -> dict[str, CosiResource]:
    return {
        name: CosiResource(
            k8s_pb2.ManifestSpec(items=[k8s_pb2.SingleManifest(object=_build_struct(item)) for item in items]), items
        )
        for name, items in machine.manifests().items()
    }


def _manifest_statuses(machine: SimulatedMachine) -> dict[str, CosiResource]:
    status = k8s_pb2.ManifestStatusSpec(manifests_applied=machine.manifests_applied)
    return {"manifests": CosiResource(status)} if machine.machine_type == "controlplane" else {}


RESOURCES: dict[tuple[str, str], Callable[[SimulatedMachine], dict[str, CosiResource]]] = {
    ("config", "MachineConfigs.config.talos.dev"): _configs,
    ("config", "MachineTypes.config.talos.dev"): lambda machine: {
        "machine-type": CosiResource(
            config_pb2.MachineTypeSpec(machine_type=config_pb2.MachineType.Name(machine.machine_type_number))
        )
    },
    ("runtime", "Services.v1alpha1.talos.dev"): _services,
    ("runtime", "BootIDs.runtime.talos.dev"): lambda machine: {
        "boot-id": CosiResource(runtime_pb2.BootIDSpec(boot_id=machine.boot_id))
    },
    ("runtime", "MachineStatuses.runtime.talos.dev"): lambda _: {
        "machine": CosiResource(runtime_pb2.MachineStatusSpec(stage="MACHINE_STAGE_RUNNING"))
    },
    ("k8s", f"KubePrismConfigs.{_K8S}"): _prism_configs,
    ("k8s", f"KubePrismStatuses.{_K8S}"): _prism_statuses,
    ("k8s", f"Nodenames.{_K8S}"): lambda machine: {
        "nodename": CosiResource(k8s_pb2.NodenameSpec(nodename=machine.state.nodename))
    },
    ("k8s", f"NodeStatuses.{_K8S}"): _node_statuses,
    ("k8s", f"StaticPods.{_K8S}"): _static_pod_definitions,
    ("k8s", f"StaticPodStatuses.{_K8S}"): _static_pods,
    ("controlplane", f"BootstrapManifestsConfigs.{_K8S}"): _bootstrap_configs,
    ("controlplane", f"Manifests.{_K8S}"): _manifests,
    ("controlplane", f"ManifestStatuses.{_K8S}"): _manifest_statuses,
}
"""For each namespace and type, a function that returns a machine's resources by id."""


def _build_struct(obj: dict[str, Any]) -> struct_pb2.Struct:
    result = struct_pb2.Struct()
    result.update(obj)
    return result


def _ready(is_ready: bool) -> dict[str, str]:
    return {"type": "Ready", "status": "True" if is_ready else "False"}


class StateService(state_pb2_grpc.StateServicer):
    """The read-only COSI gRPC service of a simulated Talos machine: Get, List and Watch. Writes are denied."""

    def __init__(self, machine: SimulatedMachine, *, tls_proxy: TalosTlsProxy, faults: TalosFaults) -> None:
        self._machine = machine
        self._tls_proxy = tls_proxy
        self._faults = faults

    async def Get(self, request: state_pb2.GetRequest, context: CallContext) -> state_pb2.GetResponse:
        result = await self._read_resources("Get", request, context)
        if request.id not in result:
            text = f"resource {request.type}({request.namespace}/{request.id}@undefined) doesn't exist"
            await context.abort(grpc.StatusCode.NOT_FOUND, text)
        return state_pb2.GetResponse(resource=_build_resource(request, request.id, result[request.id]))

    async def List(self, request: state_pb2.ListRequest, context: CallContext) -> AsyncIterator[state_pb2.ListResponse]:
        for name, resource in (await self._read_resources("List", request, context)).items():
            yield state_pb2.ListResponse(resource=_build_resource(request, name, resource))

    async def Watch(
        self, request: state_pb2.WatchRequest, context: CallContext
    ) -> AsyncIterator[state_pb2.WatchResponse]:
        await self._read_resources("Watch", request, context)
        known: dict[str, bytes] = {}
        first = request.HasField("id") or request.options.bootstrap_contents
        while True:
            live = self._list_watched(request)
            events = [] if not (first or known) else _build_events(request, known, live)
            known = {name: resource.spec.SerializeToString(deterministic=True) for name, resource in live.items()}
            first = True
            if events:
                yield state_pb2.WatchResponse(event=events)
            await self._machine.wait_until(partial(self._has_changed, request, known))

    async def Create(self, request: Any, context: CallContext) -> Any:
        await self._deny_write(context)

    async def Update(self, request: Any, context: CallContext) -> Any:
        await self._deny_write(context)

    async def Destroy(self, request: Any, context: CallContext) -> Any:
        await self._deny_write(context)

    async def _deny_write(self, context: CallContext) -> None:
        await context.abort(grpc.StatusCode.PERMISSION_DENIED, "write access is not allowed")

    async def _read_resources(self, method: str, request: Any, context: CallContext) -> dict[str, CosiResource]:
        roles = await authorize(self._tls_proxy, method, context)
        if request.namespace not in NAMESPACES:
            text = f'namespace "{request.namespace}" is not supported'
            await context.abort(grpc.StatusCode.PERMISSION_DENIED, text)
        if (request.namespace, request.type) not in RESOURCES:
            text = f'resource type "{request.type}" is not supported'
            await context.abort(grpc.StatusCode.PERMISSION_DENIED, text)
        if request.type in SENSITIVE and ADMIN not in roles:
            await context.abort(grpc.StatusCode.PERMISSION_DENIED, "not authorized")
        result = RESOURCES[request.namespace, request.type](self._machine)
        await self._faults.before(method, context)
        await self._faults.after(method)
        return result

    def _list_watched(self, request: state_pb2.WatchRequest) -> dict[str, CosiResource]:
        result = RESOURCES[request.namespace, request.type](self._machine)
        return {name: resource for name, resource in result.items() if not request.HasField("id") or name == request.id}

    def _has_changed(self, request: state_pb2.WatchRequest, known: dict[str, bytes]) -> bool:
        live = self._list_watched(request)
        return known != {name: resource.spec.SerializeToString(deterministic=True) for name, resource in live.items()}


def _build_events(request: Any, known: dict[str, bytes], live: dict[str, CosiResource]) -> list[state_pb2.Event]:
    events = []
    for name, resource in live.items():
        data = resource.spec.SerializeToString(deterministic=True)
        if known.get(name) != data:
            kind = state_pb2.UPDATED if name in known else state_pb2.CREATED
            events.append(state_pb2.Event(resource=_build_resource(request, name, resource), event_type=kind))
    gone = [name for name in known if name not in live]
    metadata = [state_pb2.Metadata(namespace=request.namespace, type=request.type, id=name) for name in gone]
    resources_gone = [state_pb2.Resource(metadata=item) for item in metadata]
    return events + [state_pb2.Event(resource=item, event_type=state_pb2.DESTROYED) for item in resources_gone]


def _build_resource(request: Any, name: str, resource: CosiResource) -> state_pb2.Resource:
    data = resource.spec.SerializeToString(deterministic=True)
    version = str(resource.version or int.from_bytes(hashlib.sha256(data).digest()[:4]))
    metadata = state_pb2.Metadata(
        namespace=request.namespace, type=request.type, id=name, version=version, phase="running"
    )
    return state_pb2.Resource(metadata=metadata, spec=state_pb2.Spec(proto_spec=data, yaml_spec=resource.yaml))
