"""A real Kubernetes control plane, run as processes. Only the API server can listen on more than loopback.

etcd accepts only certificates from its own CA, the API server rejects anonymous requests, and all processes die with
this one.

The control plane is ready when `/readyz` returns 200 and, if the controller-manager runs, the namespace `default` has
its ServiceAccount. Before that, a new namespace cannot run or terminate anything.
"""

import asyncio
import ssl
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from ipaddress import ip_address
from pathlib import Path
from typing import TYPE_CHECKING

import yaml

from gitops_ctl.core import tls
from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.system.ports import LOOPBACK, format_url, pick_ports
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.server.certificates import CertificateAuthority, ensure_service_account_key, write_kubeconfig
from gitops_ctl.server.cluster.damage import check_after_exit, check_before_start, note_started
from gitops_ctl.server.cluster.encryption import ensure_encryption_config
from gitops_ctl.server.cluster.kwok import Kwok, build_kwok_argv, build_node
from gitops_ctl.server.cluster.store import QUOTA_BYTES, SNAPSHOT_ENTRIES
from gitops_ctl.server.cluster.tuning import CACHE_SIZES, DEVICE_NODE_FLAGS, get_lasting_environment
from gitops_ctl.server.processes import (
    GO_GC_ENVIRONMENT,
    Probe,
    ProcessExit,
    ProcessGroup,
    ProcessSpec,
    ProcessStatus,
    cancel_task,
    get_timer_slack_environment,
    keep_task,
)
from gitops_ctl.server.programs.binaries import Binaries
from gitops_ctl.server.state import SystemDirectory

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


_START_ATTEMPTS = 5
_PROBE_INTERVAL_S = 0.1
_PORT_TAKEN = "address already in use"
_CONTROLLER_PROBE = Probe("https://127.0.0.1:{port}/healthz", "--secure-port={port}")


@dataclass(frozen=True, slots=True)
class ControlPlaneOptions:
    """Options of a control plane.

    Attributes:
        audit: log the metadata of each request to `logs/audit.log`.
        durable: the system is meant to last: etcd fsyncs, Secrets are encrypted, and memory is saved rather than CPU.
            Without it, a power failure may lose data, but a kill does not.
        controllers: run the controller-manager and the scheduler, for garbage collection and Pod placement.
        nodes: number of Nodes to simulate, with kwok if available, else with the simulated kubelet.
        node_names: names of the first Nodes; the others are `node-0` and so on.
        service_range: CIDR range of Services.
        event_ttl: how long Events are kept.
        start_timeout_s: time limit for the whole start.
        feature_gates: gates to enable in all components.
        api_versions: API versions to serve that are off by default.
        address: where the API server listens.
        port: its port; 0 for that of the last start, or else any free one.
        names: further names and addresses in its certificate.
    """

    audit: bool = False
    durable: bool = True
    controllers: bool = True
    nodes: int = 0
    node_names: tuple[str, ...] = ()
    service_range: str = "10.0.0.0/24"
    event_ttl: str = "1h"
    start_timeout_s: float = 90.0
    feature_gates: tuple[str, ...] = ()
    api_versions: tuple[str, ...] = ()
    address: str = LOOPBACK
    port: int = 0
    names: tuple[str, ...] = ()


class ControlPlane:
    """Runs etcd, kube-apiserver, kube-controller-manager and kube-scheduler.

    Attributes:
        directory: holds data, certificates, kubeconfigs and logs.
        url: URL of the API server; set by `start`.
        version: version of the API server; set by `start`.
    """

    def __init__(
        self,
        binaries: Binaries,
        directory: Path,
        *,
        options: ControlPlaneOptions | None = None,
        kwok: Kwok | None = None,
        clock: Clock | None = None,
    ) -> None:
        self.directory = SystemDirectory(directory)
        self.url = ""
        self.version = ""
        self._binaries = binaries
        self._options = options or ControlPlaneOptions()
        self._kwok = kwok
        self._clock = clock or SystemClock()
        self._processes = ProcessGroup()
        self._scheduler = ProcessGroup()
        self._scheduler_spec: ProcessSpec | None = None
        self._kubelet: asyncio.Task[None] | None = None

    @property
    def pids(self) -> Mapping[str, int]:
        """Process ids by component name."""
        return {**self._processes.pids, **self._scheduler.pids}

    @property
    def statuses(self) -> Mapping[str, ProcessStatus]:
        return {**self._processes.statuses, **self._scheduler.statuses}

    async def start(self) -> Path:
        """Start all components, wait until they are ready, and return the administrator's kubeconfig.

        Raises:
            TerminalError: LOCAL_SYSTEM, the database is damaged, or a component exited or timed out. Nothing is left
                running.
        """
        self.directory.create()
        try:
            async with asyncio.timeout(self._options.start_timeout_s):
                await self._start_store_and_server()
                self.version = await self._read_version()
                if self._options.controllers:
                    await self._start_controllers()
                if self._options.nodes:
                    await self._start_nodes()
        except TimeoutError:
            await self.stop()
            raise _build_error(
                f"the control plane was not ready within {self._options.start_timeout_s:g} s", self.directory.logs
            ) from None
        except BaseException:
            await self.stop()
            raise
        return self.directory.admin_kubeconfig

    async def keep_running(self, on_restart: Callable[[ProcessExit], None], *, scheduler_on_demand: bool) -> None:
        """Restart each component that exits, on the same ports, and call `on_restart`, until cancelled.

        With `scheduler_on_demand`, kube-scheduler runs only while Pods wait for a Node.
        """
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(self._processes.keep_running(clock=self._clock, on_restart=on_restart))
            if scheduler_on_demand and self._scheduler_spec:
                run = partial(self._run_scheduler_on_demand, self._scheduler_spec, on_restart)
                await keep_task(run, clock=self._clock)
            else:
                await self._scheduler.keep_running(clock=self._clock, on_restart=on_restart)

    async def stop(self, *, graceful: bool = True) -> None:
        """Stop all components, the API server before etcd. If `graceful`, each gets a grace period before SIGKILL."""
        await cancel_task(self._kubelet)
        await self._scheduler.stop(graceful=graceful)
        await self._processes.stop(graceful=graceful)

    def kubeconfig_for(self, name: str, *, user: str, groups: tuple[str, ...] = ()) -> Path:
        """Write `NAME.kubeconfig` with a new client certificate for `user` in `groups`, and return its path."""
        return issue_kubeconfig(self.directory, name, server=self.url, user=user, groups=groups, clock=self._clock)

    async def _start_store_and_server(self) -> None:
        if self._options.durable:
            check_before_start(self.directory)
            ensure_encryption_config(self.directory)
        ports = self.directory.ports()
        for _ in range(_START_ATTEMPTS):
            ports = pick_ports(4, preferred=ports)
            ports = (*ports[:2], self._options.port or ports[2], ports[3])
            self.url = format_url(self._get_own_address(), ports[2])
            admin = self.kubeconfig_for("admin", user="gitops-ctl:admin", groups=("system:masters",))
            etcd = self._build_etcd(ports)
            await self._processes.spawn(etcd)
            await self._processes.spawn(self._build_apiserver(ports))
            ended = await self._wait_ready_or_exit("/readyz", admin)
            if ended is None:
                self.directory.remember_ports(ports)
                note_started(self.directory)
                return
            await self._processes.stop()
            if _PORT_TAKEN not in ended.tail or (self._options.port and ended.name != "etcd"):
                if ended.name == "etcd" and ports == self.directory.ports():
                    await check_after_exit(self.directory, etcd, clock=self._clock)
                raise _build_error(f"{ended.name} {ended.cause}: {ended.tail}", ended.log)
            ports = ()
        raise _build_error("every start attempt found a port already in use", self.directory.logs)

    def _get_own_address(self) -> str:
        return LOOPBACK if ip_address(self._options.address).is_unspecified else self._options.address

    async def _start_controllers(self) -> None:
        await self._processes.spawn(self._build_controller_manager())
        self._scheduler_spec = self._build_scheduler()
        await self._scheduler.spawn(self._scheduler_spec)
        path = "/api/v1/namespaces/default/serviceaccounts/default"
        ended = await self._wait_ready_or_exit(path, self.directory.admin_kubeconfig)
        if ended is not None:
            raise _build_error(f"{ended.name} {ended.cause}: {ended.tail}", ended.log)

    async def _start_nodes(self) -> None:
        # Full access: it acts as the kubelet of every Node and is not under test.
        kubeconfig = self.kubeconfig_for("nodes", user="gitops-ctl:kwok", groups=("system:masters",))
        if self._kwok is None:
            self._kubelet = asyncio.create_task(keep_task(partial(self._run_kubelet, kubeconfig), clock=self._clock))
        else:
            argv = build_kwok_argv(self._kwok, kubeconfig=kubeconfig, config=self.directory.path / "kwok-stages.yaml")
            await self._processes.spawn(ProcessSpec("kwok", argv, self.directory.logs / "kwok.log"))
        names = (*self._options.node_names, *(f"node-{number}" for number in range(self._options.nodes)))
        for name in names[: self._options.nodes]:
            await self._create("/api/v1/nodes", build_node(name))

    async def _run_kubelet(self, kubeconfig: Path) -> None:
        from gitops_ctl.server.cluster.kubelet import SimulatedKubelet  # noqa: PLC0415 - keeps --help fast

        async with self._connect(kubeconfig, "simulated-kubelet") as client:
            await SimulatedKubelet(client).run()

    async def _run_scheduler_on_demand(self, spec: ProcessSpec, on_restart: Callable[[ProcessExit], None]) -> None:
        from gitops_ctl.server.cluster.scheduler import run_on_demand  # noqa: PLC0415 - keeps --help fast

        async with self._connect(self.directory.admin_kubeconfig, "up") as client:
            await run_on_demand(client, self._scheduler, spec=spec, on_restart=on_restart)

    def _connect(self, kubeconfig: Path, component: str) -> KubeClient:
        return build_client(self.directory, kubeconfig, url=self.url, clock=self._clock, component=component)

    async def _read_version(self) -> str:
        import aiohttp  # noqa: PLC0415 - keeps --help fast

        context = build_client_context(self.directory, self.directory.admin_kubeconfig)
        async with aiohttp.ClientSession() as session, session.get(f"{self.url}/version", ssl=context) as reply:
            return get_str(await reply.json(), "gitVersion")

    async def _create(self, path: str, obj: JsonObject) -> None:
        """Create an object as the administrator, unless it already exists."""
        import aiohttp  # noqa: PLC0415 - keeps --help fast

        context = build_client_context(self.directory, self.directory.admin_kubeconfig)
        async with aiohttp.ClientSession() as session, session.post(self.url + path, json=obj, ssl=context) as reply:
            if reply.status not in {201, 409}:
                raise _build_error(f"POST {path}: {reply.status} {await reply.text()}", self.directory.logs)

    async def _wait_ready_or_exit(self, path: str, kubeconfig: Path) -> ProcessExit | None:
        """Return None once `path` responds with 200, or else the first component that exits."""
        probe = asyncio.create_task(self._wait_for_ok(path, build_client_context(self.directory, kubeconfig)))
        exits = [asyncio.create_task(group.first_exit()) for group in (self._processes, self._scheduler) if group.pids]
        try:
            await asyncio.wait([probe, *exits], return_when=asyncio.FIRST_COMPLETED)
            return next((task.result() for task in exits if task.done()), None)
        finally:
            await cancel_tasks(probe, *exits)

    async def _wait_for_ok(self, path: str, context: ssl.SSLContext) -> None:
        import aiohttp  # noqa: PLC0415 - keeps --help fast

        async with aiohttp.ClientSession() as session:
            while True:
                with suppress(aiohttp.ClientError, OSError):
                    async with session.get(self.url + path, ssl=context) as reply:
                        if reply.status == 200:
                            return
                await self._clock.sleep(_PROBE_INTERVAL_S)

    def _build_etcd(self, ports: tuple[int, ...]) -> ProcessSpec:
        ca = CertificateAuthority(self.directory.certs, "etcd-ca", clock=self._clock)
        certificate, key = ca.issue_server("etcd")
        client, peer, _, http = (f"https://{LOOPBACK}:{port}" for port in ports)
        flags = {
            "name": "local",
            "data-dir": self.directory.etcd,
            "listen-client-urls": client,
            # On a port shared with HTTP, every gRPC call would pass through Go's web server.
            "listen-client-http-urls": http,
            "advertise-client-urls": client,
            "listen-peer-urls": peer,
            "initial-advertise-peer-urls": peer,
            "initial-cluster": f"local={peer}",
            "cert-file": certificate,
            "key-file": key,
            "trusted-ca-file": ca.certificate_path,
            "client-cert-auth": "true",
            "peer-cert-file": certificate,
            "peer-key-file": key,
            "peer-trusted-ca-file": ca.certificate_path,
            "peer-client-cert-auth": "true",
            "quota-backend-bytes": QUOTA_BYTES,
            "auto-compaction-retention": "10m",
            "log-level": "warn",
        }
        if self._options.durable:
            # By default 100,000 writes stay in memory, and five write-ahead logs of 64 MB on disk.
            flags |= {"snapshot-count": SNAPSHOT_ENTRIES, "max-wals": 1}
        else:
            flags["unsafe-no-fsync"] = "true"
        self.directory.etcd.mkdir(exist_ok=True, mode=0o700)
        if self._binaries.has_old_etcd:
            del flags["listen-client-http-urls"]
            flags["logger"] = "zap"
            if not (self.directory.etcd / "member").exists():
                write_private(self.directory.old_etcd_marker, b"", durable=True)
        # Not `/health`, which fails on an alarm or a slow disk. A restart mends neither.
        probe = Probe(f"{client if self._binaries.has_old_etcd else http}/version")
        return self._build_spec("etcd", self._binaries.etcd, flags, probe)

    def _build_apiserver(self, ports: tuple[int, ...]) -> ProcessSpec:  # whole: one list of flags
        ca = _open_ca(self.directory, self._clock)
        certificate, key = ca.issue_server("kube-apiserver", hosts=(self._get_own_address(), *self._options.names))
        etcd_ca = CertificateAuthority(self.directory.certs, "etcd-ca", clock=self._clock)
        etcd_certificate, etcd_key = etcd_ca.issue_client("etcd-client", user="kube-apiserver")
        signing_key, public_key = ensure_service_account_key(self.directory.certs)
        flags = {
            "etcd-servers": f"https://{LOOPBACK}:{ports[0]}",
            "etcd-cafile": etcd_ca.certificate_path,
            "etcd-certfile": etcd_certificate,
            "etcd-keyfile": etcd_key,
            "bind-address": self._options.address,
            # Without it, the server does not start on a machine that has no default route.
            "advertise-address": LOOPBACK,
            "secure-port": ports[2],
            "cert-dir": self.directory.certs,
            "client-ca-file": ca.certificate_path,
            "tls-cert-file": certificate,
            "tls-private-key-file": key,
            # The issuer is not the server URL, so that tokens stay valid if the next start uses another port.
            "service-account-issuer": "https://kubernetes.default.svc",
            "service-account-key-file": public_key,
            "service-account-signing-key-file": signing_key,
            "authorization-mode": "Node,RBAC",
            "enable-admission-plugins": "NodeRestriction",
            "anonymous-auth": "false",
            "profiling": "false",
            "allow-privileged": "true",
            "service-cluster-ip-range": self._options.service_range,
            "endpoint-reconciler-type": "none",
            "event-ttl": self._options.event_ttl,
        }
        if self._binaries.has_old_etcd:
            # These features depend on progress notifications that this etcd does not send.
            scans = ("SizeBasedListCostEstimate", "DetectCacheInconsistency") if self._binaries.scans_caches else ()
            flags["feature-gates"] = ",".join(f"{gate}=false" for gate in ("WatchList", *scans))
        if self._options.durable:
            flags |= {"encryption-provider-config": self.directory.encryption_config, "watch-cache-sizes": CACHE_SIZES}
        if self._options.api_versions:
            flags["runtime-config"] = ",".join(f"{version}=true" for version in self._options.api_versions)
        probe = Probe(f"{self.url}/livez/etcd")
        return self._build_spec("kube-apiserver", self._binaries.kube_apiserver, flags | self._configure_audit(), probe)

    def _configure_audit(self) -> dict[str, object]:
        if not self._options.audit:
            return {}
        policy = self.directory.path / "audit-policy.yaml"
        rules = {
            "apiVersion": "audit.k8s.io/v1",
            "kind": "Policy",
            "omitStages": ["RequestReceived"],
            "rules": [{"level": "Metadata"}],
        }
        write_private(policy, yaml.safe_dump(rules).encode())
        self.directory.logs.mkdir(exist_ok=True)
        # The size is in megabytes. Tests resume reading from an offset, which a rotation would invalidate.
        return {
            "audit-policy-file": policy,
            "audit-log-path": self.directory.logs / "audit.log",
            "audit-log-maxsize": 100 if self._options.durable else 2048,
            "audit-log-maxbackup": 5,
        }

    def _build_controller_manager(self) -> ProcessSpec:
        signing_key, _ = ensure_service_account_key(self.directory.certs)
        user = "system:kube-controller-manager"
        flags = {
            "kubeconfig": self.kubeconfig_for("kube-controller-manager", user=user),
            "use-service-account-credentials": "true",
            "service-account-private-key-file": signing_key,
            "root-ca-file": self.directory.certs / "ca.crt",
            # Simulated Nodes attach no volume, and that controller would look for one ten times a second.
            # Only a real kubelet reads what `ttl` writes into every Node.
            "controllers": "*,bootstrapsigner,tokencleaner,-attachdetach,-ttl",
            "leader-elect": "false",
            **self._configure_health_port("kube-controller-manager"),
        }
        if self._options.durable:
            flags |= DEVICE_NODE_FLAGS
        return self._build_spec(
            "kube-controller-manager", self._binaries.kube_controller_manager, flags, _CONTROLLER_PROBE
        )

    def _build_scheduler(self) -> ProcessSpec:
        user = "system:kube-scheduler"
        flags = {
            "kubeconfig": self.kubeconfig_for("kube-scheduler", user=user),
            "leader-elect": "false",
            **self._configure_health_port("kube-scheduler"),
        }
        return self._build_spec("kube-scheduler", self._binaries.kube_scheduler, flags, _CONTROLLER_PROBE)

    def _configure_health_port(self, name: str) -> dict[str, object]:
        """Return the flags of a port that serves only the health checks, since it authorizes nobody."""
        certificate, key = _open_ca(self.directory, self._clock).issue_server(f"{name}-health")
        return {
            "bind-address": LOOPBACK,
            "tls-cert-file": certificate,
            "tls-private-key-file": key,
            "profiling": "false",
        }

    def _build_spec(self, name: str, program: Path, flags: Mapping[str, object], probe: Probe) -> ProcessSpec:
        gates = (f"--feature-gates={gate}=true" for gate in self._options.feature_gates if name.startswith("kube-"))
        argv = (str(program), *(f"--{flag}={value}" for flag, value in flags.items()), *gates)
        tuning = get_lasting_environment(name) if self._options.durable else GO_GC_ENVIRONMENT
        environment = {**tuning, **get_timer_slack_environment()}
        return ProcessSpec(name, argv, self.directory.logs / f"{name}.log", environment=environment, probe=probe)


def issue_kubeconfig(
    directory: SystemDirectory, name: str, *, server: str, user: str, groups: tuple[str, ...] = (), clock: Clock
) -> Path:
    """Write `NAME.kubeconfig` with a new client certificate for `user` in `groups`, and return its path.

    The local system's CA in `directory` signs it, so this also works for a system that another process runs.
    """
    ca = _open_ca(directory, clock)
    certificate, key = ca.issue_client(name, user=user, groups=groups)
    path = directory.path / f"{name}.kubeconfig"
    write_kubeconfig(path, server=server, ca=ca.certificate_path, certificate=certificate, key=key)
    return path


def build_client(
    directory: SystemDirectory, kubeconfig: Path, *, url: str, clock: Clock, component: str = "up"
) -> KubeClient:
    """Return a client for the API server at `url`, with the certificate of a kubeconfig from `issue_kubeconfig`."""
    from gitops_ctl.kube.client import KubeClient  # noqa: PLC0415 - keeps --help fast
    from gitops_ctl.kube.config import ClusterConfig  # noqa: PLC0415

    # Bypass the kubeconfig loader: the official client takes half a second to import.
    config = ClusterConfig(url, tls=build_client_context(directory, kubeconfig))
    return KubeClient(config, component=component, clock=clock)


def build_client_context(directory: SystemDirectory, kubeconfig: Path) -> ssl.SSLContext:
    """Return a TLS context with a local system's CA, and the client certificate that has `kubeconfig`'s name."""
    context = tls.build_client_context(directory.certs / "ca.crt", flags=tls.PYTHON_FLAGS)
    pair = directory.certs / f"{kubeconfig.stem}.crt", directory.certs / f"{kubeconfig.stem}.key"
    context.load_cert_chain(*pair)
    return context


def _open_ca(directory: SystemDirectory, clock: Clock) -> CertificateAuthority:
    # The API server verifies the client certificate on every request, not once per connection.
    return CertificateAuthority(directory.certs, "ca", clock=clock, fast_verify=True)


def _build_error(message: str, log: Path) -> TerminalError:
    return TerminalError(message, code=ErrorCode.LOCAL_SYSTEM, subject=str(log))
