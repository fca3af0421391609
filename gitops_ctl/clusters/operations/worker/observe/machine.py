"""Observe the identity, configuration and health of one Talos machine.

The identity is verified first, so that another machine's data is never attributed to this one. Configurations stay in
memory and never appear in a message. Each machine has its own task, so one that hangs delays no other. A lock keeps
observations and changes of the same machine from overlapping.
"""

import asyncio
from collections.abc import Callable, Mapping
from contextlib import AbstractAsyncContextManager, suppress
from dataclasses import dataclass, field, replace
from typing import Final, Literal, Protocol

from gitops_ctl.api.talos.fields import WorkerProblem
from gitops_ctl.api.talos.observed import DrainObservation
from gitops_ctl.clusters.operations.kube_proxy.machine_signs import find_machine_signs
from gitops_ctl.clusters.operations.worker.credentials import MountedCredentials
from gitops_ctl.clusters.operations.worker.observe.kube_proxy import index_manifests
from gitops_ctl.clusters.talos.errors import MachineUnreachable, WrongMachine
from gitops_ctl.clusters.talos.machine_config import KubeProxySettings, config_hash, parse_kube_proxy_settings
from gitops_ctl.clusters.talos.model import (
    ApplyResult,
    ExpectedMachine,
    KubePrism,
    MachineIdentity,
    MachineType,
    Role,
    ServiceState,
    StaticPod,
)
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.conditions import MESSAGE_LIMIT, truncate
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.periodic import PeriodicTask
from gitops_ctl.core.redact import redact_text

OBSERVE_TIMEOUT_S: Final = 45.0
"""An observation that takes longer is abandoned. Other machines do not wait for it."""

WORKER_SERVICES: Final = ("kubelet",)
CONTROL_PLANE_SERVICES: Final = ("kubelet", "etcd", "apid", "machined")


class MachineConnection(Protocol):
    """A connection to one machine; implemented by `clusters.talos.client.TalosClient`."""

    async def require_identity(self) -> MachineIdentity: ...
    async def machine_config(self, resource_id: Literal["v1alpha1", "persistent"]) -> bytes: ...
    async def apply_configuration(self, data: bytes, *, dry_run: bool, staged: bool = False) -> ApplyResult: ...
    async def reboot(self) -> None: ...
    async def pull_image(self, reference: str, *, system: bool) -> None: ...
    async def boot_id(self) -> str: ...
    async def etcd_voters(self) -> tuple[str, ...]: ...
    async def services(self) -> Mapping[str, ServiceState]: ...
    async def kube_prism(self) -> KubePrism | None: ...
    async def bootstrap_proxy_enabled(self) -> bool | None: ...
    async def kube_proxy_manifests(self) -> tuple[JsonObject, ...] | None: ...
    async def static_pods(self) -> tuple[StaticPod, ...]: ...
    async def static_pod_versions(self) -> Mapping[str, str]: ...
    async def kubeconfig(self) -> bytes: ...


Connect = Callable[["MachineSpec", bytes], AbstractAsyncContextManager[MachineConnection]]
"""Opens a connection to a machine, given the content of the talosconfig."""


@dataclass(frozen=True, slots=True)
class MachineSpec:
    """The spec of a TalosMachine."""

    name: str
    address: str
    node: str
    role: Role
    endpoint: str = ""

    @staticmethod
    def from_json(obj: JsonObject) -> MachineSpec:
        """Parse a TalosMachine. The Node name defaults to the machine's name."""
        name = get_str(obj, "metadata", "name")
        role: Role = "controlplane" if get_str(obj, "spec", "role") == "controlplane" else "worker"
        address, node, endpoint = (
            get_str(obj, "spec", field_name) for field_name in ("address", "nodeName", "endpoint")
        )
        return MachineSpec(name, address, node or name, role, endpoint)

    @property
    def is_control_plane(self) -> bool:
        return self.role == "controlplane"

    @property
    def expected(self) -> ExpectedMachine:
        """The identity that the machine must report."""
        return ExpectedMachine(self.node, self.role)


@dataclass(frozen=True, slots=True)
class MachineConfigs:
    """A Talos machine's active configuration and its hashes. `active` and `base` contain secrets.

    Attributes:
        base: what a change of the kube-proxy mode starts from: the supplied configuration, or else the active one.
        supplied: whether the base was rendered externally rather than read from the machine.
        signs: its settings that Cilium's replacement can break, by the name of the conflict.
    """

    active: bytes = field(repr=False)
    base: bytes = field(repr=False)
    supplied: bool
    hash_active: str
    hash_persistent: str
    kube_proxy: KubeProxySettings
    signs: Mapping[str, str] = field(default_factory=dict)

    @property
    def is_settled(self) -> bool:
        """True if the active and the persistent configuration are equal, so no staged or tried change is pending."""
        return self.hash_active == self.hash_persistent


@dataclass(frozen=True, slots=True)
class MachineSnapshot:
    """The state of one machine at one point in time.

    Attributes:
        started_s: when the observation began, on the boot clock.
        reachable: the Talos API responded.
        problem: why the remaining fields are unknown.
        proxy_enabled: whether this control plane renders kube-proxy; None if undecided, and on workers.
        rendered: the kube-proxy manifests that this control plane renders, by object; None on workers.
        failing: the services that are not running and healthy.
        static_pods, static_versions: the kubelet's static pods, and the config versions that Talos defines.
        boot_id, etcd_voters: read only for maintenance. The voters are empty if this machine's etcd does not answer.
        drain: what the drain of its Node waits for, if one runs.
    """

    spec: MachineSpec
    started_s: float
    reachable: bool = False
    problem: WorkerProblem | None = None
    identity: MachineIdentity | None = None
    configuration: MachineConfigs | None = None
    prism: KubePrism | None = None
    proxy_enabled: bool | None = None
    rendered: Mapping[ObjectId, JsonObject] | None = None
    failing: tuple[str, ...] = ()
    static_pods: tuple[StaticPod, ...] = ()
    static_versions: Mapping[str, str] = field(default_factory=dict)
    boot_id: str = ""
    etcd_voters: tuple[str, ...] = ()
    drain: DrainObservation | None = None

    @property
    def type(self) -> MachineType | Literal[""]:
        return self.identity.machine_type if self.identity is not None else ""


async def observe_machine(
    spec: MachineSpec,
    connection: AbstractAsyncContextManager[MachineConnection],
    *,
    base: bytes | None,
    started_s: float,
    for_maintenance: bool = False,
) -> MachineSnapshot:
    """Read the identity, configuration and health of one Talos machine. A failure is put in the result, not raised.

    `base` is the externally supplied configuration, if any. `for_maintenance` also reads the boot ID and etcd's voters.
    """
    snapshot = MachineSnapshot(spec, started_s)
    try:
        async with asyncio.timeout(OBSERVE_TIMEOUT_S), connection as machine:
            try:
                identity = await machine.require_identity()
                snapshot = replace(snapshot, reachable=True, identity=identity)
                snapshot = replace(snapshot, configuration=await read_configuration(machine, base=base))
                if for_maintenance:
                    snapshot = await _observe_for_maintenance(machine, snapshot)
                return await _observe_health(machine, snapshot)
            except GitopsError as error:
                responded = snapshot.reachable or isinstance(error, WrongMachine)
                return replace(snapshot, reachable=responded, problem=error_to_problem(error))
    except TimeoutError:
        timeout = MachineUnreachable(f"{spec.address} did not complete all responses within {OBSERVE_TIMEOUT_S:g} s")
        return replace(snapshot, reachable=False, problem=error_to_problem(timeout))
    except GitopsError as error:
        return replace(snapshot, reachable=False, problem=error_to_problem(error))


async def read_configuration(machine: MachineConnection, *, base: bytes | None) -> MachineConfigs:
    """Read a Talos machine's active and persistent configuration, and return the active one with both hashes.

    `base` is the externally supplied configuration. If it is None, the active one is the base of edits.

    Raises:
        GitopsError: they cannot be read.
    """
    active = await machine.machine_config("v1alpha1")
    persistent = await machine.machine_config("persistent")
    return MachineConfigs(
        active=active,
        base=active if base is None else base,
        supplied=base is not None,
        hash_active=config_hash(active),
        hash_persistent=config_hash(persistent),
        kube_proxy=parse_kube_proxy_settings(active),
        signs=find_machine_signs(active),
    )


def error_to_problem(error: GitopsError) -> WorkerProblem:
    """Convert an error to a redacted, truncated problem for a status."""
    return WorkerProblem(reason=error.reason, message=truncate(redact_text(error.message), limit=MESSAGE_LIMIT))


async def _observe_for_maintenance(machine: MachineConnection, snapshot: MachineSnapshot) -> MachineSnapshot:
    snapshot = replace(snapshot, boot_id=await machine.boot_id())
    # A member that is down must not make its machine unobservable: the next change may be the repair.
    if snapshot.spec.is_control_plane and _is_healthy((await machine.services()).get("etcd")):
        with suppress(GitopsError):
            return replace(snapshot, etcd_voters=await machine.etcd_voters())
    return snapshot


async def _observe_health(machine: MachineConnection, snapshot: MachineSnapshot) -> MachineSnapshot:
    services = await machine.services()
    needed = CONTROL_PLANE_SERVICES if snapshot.spec.is_control_plane else WORKER_SERVICES
    snapshot = replace(
        snapshot,
        prism=await machine.kube_prism(),
        failing=tuple(name for name in needed if not _is_healthy(services.get(name))),
    )
    if not snapshot.spec.is_control_plane:
        return snapshot
    return replace(
        snapshot,
        proxy_enabled=await machine.bootstrap_proxy_enabled(),
        rendered=index_manifests(await machine.kube_proxy_manifests() or ()),
        static_pods=await machine.static_pods(),
        static_versions=await machine.static_pod_versions(),
    )


def _is_healthy(state: ServiceState | None) -> bool:
    """Return True if the service is running and either healthy or without a health check."""
    return state is not None and state.running and (state.healthy or state.unknown)


class MachineWatch:
    """The observer of one TalosMachine.

    Attributes:
        obj: the current TalosMachine.
        latest: the latest snapshot; None until the first observation has finished.
        lock: held while a connection to the machine is in use.
        task: the periodic observation; the owner runs it.
        for_maintenance: set by the owner while observations must include what only maintenance needs.
        drain: set by a drain of the machine's Node while it waits.
    """

    def __init__(
        self,
        obj: JsonObject,
        *,
        cluster: Callable[[], JsonObject],
        credentials: MountedCredentials,
        connect: Connect,
        clock: Clock,
        on_observed: Callable[[], None],
    ) -> None:
        """Create the watch. `cluster` returns the TalosCluster; `on_observed` is called after each observation."""
        self.obj = obj
        self.latest: MachineSnapshot | None = None
        self.lock = asyncio.Lock()
        self.for_maintenance = False
        self.drain: DrainObservation | None = None
        self._cluster = cluster
        self._credentials = credentials
        self._connect = connect
        self._clock = clock
        self._on_observed = on_observed
        self.task = PeriodicTask("machine", self._refresh, clock=clock, subject=self.spec.name)

    @property
    def spec(self) -> MachineSpec:
        return MachineSpec.from_json(self.obj)

    def base(self) -> bytes | None:
        """Return the externally rendered configuration in the machine's `configSecretRef`, or None if it has none.

        Raises:
            CredentialNotMounted: the machine names a Secret that is not mounted.
        """
        return self._credentials.base(self.obj)

    def connect(self) -> AbstractAsyncContextManager[MachineConnection]:
        """Return a new connection. Enter it only while holding `lock`.

        Raises:
            GitopsError: the talosconfig is missing.
        """
        return self._connect(self.spec, self._credentials.talosconfig(self._cluster()))

    async def _refresh(self) -> None:
        self.latest = replace(await self.observe(), drain=self.drain)
        self._on_observed()

    async def observe(self) -> MachineSnapshot:
        """Observe the machine once. A failure is recorded in the result, not raised."""
        async with self.lock:
            started_s = self._clock.boot_s()
            spec = self.spec
            try:
                base = self.base()
                connection = self.connect()
            except GitopsError as error:
                return MachineSnapshot(spec, started_s, problem=error_to_problem(error))
            return await observe_machine(
                spec, connection, base=base, started_s=started_s, for_maintenance=self.for_maintenance
            )
