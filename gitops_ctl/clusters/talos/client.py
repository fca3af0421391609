"""Client for the API of one Talos machine.

The client connects to the machine's own address, unless an endpoint is given that forwards the calls. Calls run one at
a time, each has a deadline, and none is retried here. `ApplyConfiguration`, even as a dry run, is sent only to the
expected machine, over the connection on which its identity was verified. Machine configurations contain every secret of
a cluster, so they are returned to the caller and never written anywhere.
"""

import asyncio
from collections.abc import AsyncIterator, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from typing import Final, Literal

import grpc
from google.protobuf import empty_pb2, json_format
from google.protobuf.message import Message

from gitops_ctl.api.proto.cosi import state_pb2, state_pb2_grpc
from gitops_ctl.api.proto.talos.common import common_pb2
from gitops_ctl.api.proto.talos.machine import machine_pb2, machine_pb2_grpc
from gitops_ctl.api.proto.talos.resource.config import config_pb2
from gitops_ctl.api.proto.talos.resource.definitions.k8s import k8s_pb2
from gitops_ctl.api.proto.talos.resource.definitions.v1alpha1 import v1alpha1_pb2
from gitops_ctl.clusters.talos.errors import AnswerUnusable, ApplyUnknown, ConfigRefused, WrongMachine, sanitize_message
from gitops_ctl.clusters.talos.machine_config import secret_values
from gitops_ctl.clusters.talos.manifests import kube_proxy_objects, with_integers
from gitops_ctl.clusters.talos.model import (
    ApplyResult,
    ExpectedMachine,
    KubePrism,
    MachineIdentity,
    MachineType,
    ServiceState,
    StaticPod,
)
from gitops_ctl.clusters.talos.responses import (
    MAX_BYTES,
    decode_message,
    extract_kubeconfig,
    map_apply_error,
    map_read_error,
    single_reply,
)
from gitops_ctl.clusters.talos.static_pods import config_version
from gitops_ctl.clusters.talos.talosconfig import TalosConfig
from gitops_ctl.clusters.talos.tunnel import DEFAULT_PORT, Tunnel, split_address
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.errors import InternalError
from gitops_ctl.core.json_value import JsonObject

READ_TIMEOUT_S: Final = 30.0
APPLY_TIMEOUT_S: Final = 60.0
PULL_TIMEOUT_S: Final = 300.0
_MAX_MESSAGE_BYTES: Final = 32 * 2**20
_MAX_ITEMS: Final = 5000
_FIRST_VERSION: Final = "1"
_NO_CHANGES: Final = "No changes."
_KUBE_PROXY_MANIFEST: Final = "10-kube-proxy"
_MACHINE_TYPES: Final[Mapping[int, MachineType]] = {
    config_pb2.UNKNOWN: "unknown",
    config_pb2.INIT: "init",
    config_pb2.CONTROL_PLANE: "controlplane",
    config_pb2.WORKER: "worker",
}
# No keepalive pings: Talos keeps the default policy of grpc-go, which allows one in five minutes, and closes the
# connection of a silent call, such as an image pull, at the third that comes too early.
_OPTIONS: Final = (
    ("grpc.max_receive_message_length", _MAX_MESSAGE_BYTES),
    ("grpc.max_send_message_length", _MAX_MESSAGE_BYTES),
    ("grpc.enable_retries", 0),
    ("grpc.enable_http_proxy", 0),
    ("grpc.use_local_subchannel_pool", 1),
)


@dataclass(frozen=True, slots=True)
class ResourceKind[M: Message]:
    """A Talos resource type."""

    namespace: str
    name: str
    message: type[M]


MACHINE_CONFIGS = ResourceKind("config", "MachineConfigs.config.talos.dev", config_pb2.MachineConfigSpec)
MACHINE_TYPES = ResourceKind("config", "MachineTypes.config.talos.dev", config_pb2.MachineTypeSpec)
BOOTSTRAP_MANIFESTS = ResourceKind(
    "controlplane", "BootstrapManifestsConfigs.kubernetes.talos.dev", k8s_pb2.BootstrapManifestsConfigSpec
)
MANIFESTS = ResourceKind("controlplane", "Manifests.kubernetes.talos.dev", k8s_pb2.ManifestSpec)
KUBEPRISM_CONFIGS = ResourceKind("k8s", "KubePrismConfigs.kubernetes.talos.dev", k8s_pb2.KubePrismConfigSpec)
KUBEPRISM_STATUSES = ResourceKind("k8s", "KubePrismStatuses.kubernetes.talos.dev", k8s_pb2.KubePrismStatusesSpec)
NODENAMES = ResourceKind("k8s", "Nodenames.kubernetes.talos.dev", k8s_pb2.NodenameSpec)
STATIC_PODS = ResourceKind("k8s", "StaticPods.kubernetes.talos.dev", k8s_pb2.StaticPodSpec)
STATIC_POD_STATUSES = ResourceKind("k8s", "StaticPodStatuses.kubernetes.talos.dev", k8s_pb2.StaticPodStatusSpec)
SERVICES = ResourceKind("runtime", "Services.v1alpha1.talos.dev", v1alpha1_pb2.ServiceSpec)


class TalosClient:
    """Async context manager that holds one gRPC channel to one machine.

    Every method may raise MachineUnreachable, TlsRefused, NotAuthorised or AnswerUnusable. Other errors are documented
    on the method.
    """

    def __init__(self, tunnel: Tunnel, *, address: str, expect: ExpectedMachine | None, node: str = "") -> None:
        self._metadata = (("node", node),) if node else ()
        self._tunnel = tunnel
        self._address = address
        self._expect = expect
        self._call_lock = asyncio.Lock()
        self._stack = AsyncExitStack()
        self._machine: machine_pb2_grpc.MachineServiceStub | None = None
        self._state: state_pb2_grpc.StateStub | None = None

    @classmethod
    def connect(
        cls,
        address: str,
        *,
        talosconfig: TalosConfig,
        clock: Clock,
        expect: ExpectedMachine | None = None,
        endpoint: str = "",
    ) -> TalosClient:
        """Create a client for the machine at `address`. Nothing is sent before the first call.

        If `endpoint` is given, calls are forwarded through that control plane.

        Raises:
            ConfigRefused: `address` or `endpoint` is invalid, or calls cannot be forwarded to that port.
        """
        try:
            tunnel = Tunnel(endpoint or address, talosconfig=talosconfig, clock=clock)
            if not endpoint:
                return cls(tunnel, address=address, expect=expect)
            return cls(tunnel, address=f"{address} through {endpoint}", expect=expect, node=_forwarding_target(address))
        except ValueError as error:
            raise ConfigRefused(str(error)) from None

    async def __aenter__(self) -> TalosClient:
        await self._stack.enter_async_context(self._tunnel)
        channel = grpc.aio.insecure_channel(self._tunnel.target, options=_OPTIONS)
        await self._stack.enter_async_context(channel)
        self._machine = machine_pb2_grpc.MachineServiceStub(channel)
        self._state = state_pb2_grpc.StateStub(channel)
        return self

    async def __aexit__(self, *_: object) -> None:
        await self._stack.aclose()

    async def version(self) -> str:
        """Return the Talos version, for example `v1.14.0`."""
        reply = await self._unary("Version", empty_pb2.Empty(), reply=machine_pb2.VersionResponse)
        return single_reply(reply.messages, method="Version", subject=self._address).version.tag

    async def machine_type(self) -> MachineType:
        """Return the type that the machine reports, or `unknown` if it has not determined it yet."""
        spec = await self._get(MACHINE_TYPES, "machine-type")
        return "unknown" if spec is None else _MACHINE_TYPES.get(spec.machine_type, "unknown")

    async def nodename(self) -> str:
        """Return the machine's Kubernetes node name, or an empty string if it has none yet."""
        spec = await self._get(NODENAMES, "nodename")
        return "" if spec is None else spec.nodename

    async def boot_id(self) -> str:
        """Return the kernel's boot id, which a Node reports too. Talos has a resource for it only from 1.14."""
        request = machine_pb2.ReadRequest(path="/proc/sys/kernel/random/boot_id")
        return (await self._read_stream("Read", request)).decode(errors="replace").strip()

    async def etcd_voters(self) -> tuple[str, ...]:
        """Return the host names of etcd's voting members. This fails on a worker, and while etcd has no leader."""
        request = machine_pb2.EtcdMemberListRequest(query_local=True)
        reply = await self._unary("EtcdMemberList", request, reply=machine_pb2.EtcdMemberListResponse)
        members = single_reply(reply.messages, method="EtcdMemberList", subject=self._address).members
        return tuple(sorted(member.hostname or f"{member.id:x}" for member in members if not member.is_learner))

    async def pull_image(self, reference: str, *, system: bool) -> None:
        """Pull an image for a Pod or, with `system`, for the kubelet. Do nothing if Talos lacks `ImagePull`."""
        assert self._machine is not None
        namespace = common_pb2.NS_SYSTEM if system else common_pb2.NS_CRI
        request = machine_pb2.ImagePullRequest(namespace=namespace, reference=reference)
        async with self._call(f"ImagePull {reference}"):
            try:
                await self._machine.ImagePull(request, timeout=PULL_TIMEOUT_S, metadata=self._metadata)
            except grpc.aio.AioRpcError as error:
                if error.code() is not grpc.StatusCode.UNIMPLEMENTED:
                    raise

    async def reboot(self) -> None:
        """Verify the machine's identity, then start a graceful reboot.

        The request is sent once; after an error it is unknown whether it arrived.
        """
        await self.version()
        async with self._pin_connection():
            await self.require_identity()
            await self._unary("Reboot", machine_pb2.RebootRequest(), reply=machine_pb2.RebootResponse)

    async def identity(self) -> MachineIdentity:
        """Return the machine's version, node name and type."""
        return MachineIdentity(await self.version(), await self.nodename(), await self.machine_type())

    async def require_identity(self) -> MachineIdentity:
        """Return the machine's identity after verifying that it has the expected node name and type.

        Raises:
            WrongMachine: a different machine responded.
            InternalError: the client was created without an expected identity.
        """
        expect = self._expect
        if expect is None:
            raise InternalError("cannot change a machine without an expected identity")
        identity = await self.identity()
        if (identity.nodename, identity.machine_type) != (expect.nodename, expect.machine_type):
            raise WrongMachine(
                f"{self._address} is the {identity.machine_type} {identity.nodename or 'without a name'},"
                f" not the {expect.machine_type} {expect.nodename}",
                subject=self._address,
            )
        return identity

    async def machine_config(self, resource_id: Literal["v1alpha1", "persistent"]) -> bytes:
        """Return the active (`v1alpha1`) or the persistent configuration, exactly as it was submitted.

        After a boot from disk, Talos publishes no `persistent` resource until a configuration is saved. The persistent
        configuration then equals the active one, unless that was written since the boot, which only `try` mode does. In
        that case it is unknown and the result is empty.

        Raises:
            AnswerUnusable: the machine has no configuration.
        """
        kind = MACHINE_CONFIGS
        resource = await self._get_resource(kind, resource_id)
        if resource is None and resource_id == "persistent":
            resource = await self._get_resource(kind, "v1alpha1")
            if resource is not None and resource.metadata.version != _FIRST_VERSION:
                return b""
        if resource is None:
            raise AnswerUnusable("the machine has no configuration", subject=self._address)
        return bytes(self._decode(kind, resource).yaml_marshalled)

    async def apply_configuration(self, data: bytes, *, dry_run: bool, staged: bool = False) -> ApplyResult:
        """Apply a complete configuration without a reboot or, if `staged`, only save it for the next boot.

        The request is sent once. Even a dry run ends a `TRY` that another client has in progress.

        Raises:
            WrongMachine: a different machine is at the address; nothing was sent.
            MachineBusy: another apply is in progress; nothing was changed.
            ApplyRefused: the machine rejected the configuration; nothing was changed.
            ApplyUnknown: the request was sent but no reply arrived (never raised for a dry run).
        """
        request = machine_pb2.ApplyConfigurationRequest(
            data=data, mode="STAGED" if staged else "NO_REBOOT", dry_run=dry_run
        )
        await self.version()
        async with self._pin_connection():
            await self.require_identity()
            reply = await self._apply(request)
        applied = single_reply(reply.messages, method="ApplyConfiguration", subject=self._address)
        known = secret_values(data)
        summary, _, difference = applied.mode_details.partition("Config diff:")
        return ApplyResult(
            mode=machine_pb2.ApplyConfigurationRequest.Mode.Name(applied.mode),
            mode_details=sanitize_message(summary, known=known),
            warnings=tuple(sanitize_message(text, known=known) for text in applied.warnings),
            changed=difference.strip() not in ("", _NO_CHANGES) if dry_run else None,
        )

    async def services(self) -> Mapping[str, ServiceState]:
        """Return the services by name. A service that is restarting is missing for a few seconds."""
        specs = await self._list(SERVICES)
        return {name: ServiceState(spec.running, spec.healthy, spec.unknown) for name, spec in specs.items()}

    async def kube_prism(self) -> KubePrism | None:
        """Return the machine's API server load balancer, or None if it has none."""
        config = await self._get(KUBEPRISM_CONFIGS, "k8s-loadbalancer-config")
        if config is None:
            return None
        status = await self._get(KUBEPRISM_STATUSES, "k8s-loadbalancer")
        return KubePrism(config.host, config.port, healthy=status is not None and status.healthy)

    async def bootstrap_proxy_enabled(self) -> bool | None:
        """Return whether kube-proxy is among this control plane's bootstrap manifests.

        Return None on a worker, and until Talos has determined it.
        """
        spec = await self._get(BOOTSTRAP_MANIFESTS, "manifests")
        return None if spec is None else spec.proxy_enabled

    async def kube_proxy_manifests(self) -> tuple[JsonObject, ...] | None:
        """Return the kube-proxy objects in this machine's bootstrap manifests, in the order in which to create them.

        Return None if it has no kube-proxy manifest.
        """
        spec = await self._get(MANIFESTS, _KUBE_PROXY_MANIFEST)
        if spec is None:
            return None
        return kube_proxy_objects(with_integers(json_format.MessageToDict(item.object)) for item in spec.items)

    async def static_pods(self) -> tuple[StaticPod, ...]:
        """Return the machine's static pods and their readiness, sorted by name."""
        specs = await self._list(STATIC_POD_STATUSES)
        statuses = {name: json_format.MessageToDict(spec.pod_status) for name, spec in specs.items()}
        return tuple(StaticPod(name, ready=is_true(status, "Ready")) for name, status in sorted(statuses.items()))

    async def static_pod_versions(self) -> Mapping[str, str]:
        """Return the config version of each desired static pod, by name. Whole definitions may contain secrets."""
        specs = await self._list(STATIC_PODS)
        return {name: config_version(json_format.MessageToDict(spec.pod)) for name, spec in specs.items()}

    async def kubeconfig(self) -> bytes:
        """Return an admin kubeconfig for the cluster. Keep it in memory only.

        Raises:
            AnswerUnusable: the machine is not a control plane, or the response is not a kubeconfig.
        """
        archive = await self._read_stream("Kubeconfig", empty_pb2.Empty())
        try:
            return extract_kubeconfig(archive)
        except ValueError as error:
            raise AnswerUnusable(f"Kubeconfig: {error}", subject=self._address) from None

    async def _read_stream(self, method: str, request: Message) -> bytes:
        received = bytearray()
        async with self._call(method):
            async for part in getattr(self._machine, method)(request, timeout=READ_TIMEOUT_S, metadata=self._metadata):
                received += part.bytes
                if len(received) > MAX_BYTES:
                    raise AnswerUnusable(f"{method}: the response exceeds the size limit", subject=self._address)
        return bytes(received)

    async def _apply(self, request: machine_pb2.ApplyConfigurationRequest) -> machine_pb2.ApplyConfigurationResponse:
        assert self._machine is not None
        async with self._call_lock:
            try:
                reply: machine_pb2.ApplyConfigurationResponse
                reply = await self._machine.ApplyConfiguration(
                    request, timeout=APPLY_TIMEOUT_S, metadata=self._metadata
                )
            except grpc.aio.AioRpcError as error:
                failure = self._tunnel.failure
                known = secret_values(request.data)
                mapped = map_apply_error(error, subject=self._address, failure=failure, known=known)
                if request.dry_run and isinstance(mapped, ApplyUnknown):
                    # A dry run changes nothing, whatever its outcome.
                    method = "ApplyConfiguration (dry run)"
                    mapped = map_read_error(error, method=method, subject=self._address, failure=failure)
                raise mapped from None
        return reply

    @asynccontextmanager
    async def _pin_connection(self) -> AsyncIterator[None]:
        """Forbid new connections, so that calls use the one that is already open."""
        self._tunnel.pinned = True
        try:
            yield
        finally:
            self._tunnel.pinned = False

    @asynccontextmanager
    async def _call(self, method: str) -> AsyncIterator[None]:
        """Hold the lock that lets one call run at a time, and turn the call's gRPC error into a GitopsError."""
        async with self._call_lock:
            try:
                yield
            except grpc.aio.AioRpcError as error:
                raise map_read_error(
                    error, method=method, subject=self._address, failure=self._tunnel.failure
                ) from None

    async def _unary[M: Message](self, method: str, request: Message, *, reply: type[M]) -> M:
        async with self._call(method):
            response = await getattr(self._machine, method)(request, timeout=READ_TIMEOUT_S, metadata=self._metadata)
        assert isinstance(response, reply)
        return response

    async def _get[M: Message](self, kind: ResourceKind[M], name: str) -> M | None:
        """Return the spec of one resource, or None if it does not exist."""
        resource = await self._get_resource(kind, name)
        return None if resource is None else self._decode(kind, resource)

    def _decode[M: Message](self, kind: ResourceKind[M], resource: state_pb2.Resource) -> M:
        return decode_message(kind.message, resource.spec.proto_spec, name=kind.name, subject=self._address)

    async def _get_resource[M: Message](self, kind: ResourceKind[M], name: str) -> state_pb2.Resource | None:
        assert self._state is not None
        async with self._call(f"Get {kind.name}/{name}"):
            try:
                request = state_pb2.GetRequest(namespace=kind.namespace, type=kind.name, id=name)
                response: state_pb2.GetResponse = await self._state.Get(
                    request, timeout=READ_TIMEOUT_S, metadata=self._metadata
                )
            except grpc.aio.AioRpcError as error:
                if error.code() is grpc.StatusCode.NOT_FOUND:
                    return None
                raise
        return response.resource

    async def _list[M: Message](self, kind: ResourceKind[M]) -> Mapping[str, M]:
        """Return the specs of all resources of one kind, by name."""
        assert self._state is not None
        specs: dict[str, M] = {}
        async with self._call(f"List {kind.name}"):
            request = state_pb2.ListRequest(namespace=kind.namespace, type=kind.name)
            async for response in self._state.List(request, timeout=READ_TIMEOUT_S, metadata=self._metadata):
                resource: state_pb2.Resource = response.resource
                specs[resource.metadata.id] = self._decode(kind, resource)
                if len(specs) > _MAX_ITEMS:
                    raise AnswerUnusable(f"List {kind.name}: the response has too many items", subject=self._address)
        return specs


def _forwarding_target(address: str) -> str:
    """Return the host of `address`, to which an endpoint forwards calls. Raise ValueError for a non-default port."""
    host, port = split_address(address)
    if port != DEFAULT_PORT:
        raise ValueError(
            f"{address}: an endpoint forwards calls only to port {DEFAULT_PORT}; omit the port or the endpoint"
        )
    return host
