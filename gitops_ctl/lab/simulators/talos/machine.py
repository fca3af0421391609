"""The runtime state of a machine: its configurations and everything derived from the active one."""

import asyncio
import re
import time
import uuid
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from gitops_ctl.lab.simulators.talos.config import SimulatedConfig
from gitops_ctl.lab.simulators.talos.objects import MANIFEST, render_kube_proxy
from gitops_ctl.lab.simulators.talos.state import StateFile, sha256

SERVICES = {
    "controlplane": ("apid", "etcd", "kubelet", "machined", "trustd"),
    "worker": ("apid", "kubelet", "machined"),
}
STATIC_PODS = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
_TYPES = {"controlplane": 2, "worker": 3, "init": 1, "unknown": 0}


@dataclass
class Service:
    """Whether one system service of a simulated Talos machine is running and healthy."""

    running: bool = True
    healthy: bool = True


@dataclass
class MachineOverrides:
    """Settings with which tests change a simulated Talos machine's health and timing. They are not saved."""

    kubeprism_healthy: bool = True
    machine_type: str = ""
    unhealthy_services: set[str] = field(default_factory=set)
    static_pods_ready: bool = True
    manifests_late_s: float = 0.0
    restart_s: float = 0.2
    """How long the kubelet is down after an apply."""
    reboot_s: float = 0.5
    """How long the machine still answers after a reboot request, and then how long it is down."""


class SimulatedMachine:
    """The runtime state of a simulated Talos machine: its configurations, services, static Pods and manifests."""

    def __init__(self, state: StateFile) -> None:
        self.state = state
        self.staging = MachineOverrides()
        self.manifests_applied: tuple[str, ...] = ()
        self.applying = False
        self._changed = asyncio.Event()
        self._rollback: asyncio.Task[None] | None = None
        self._before_try: bytes = b""
        self.boot()

    def boot(self) -> None:
        """Boot with the saved configuration and a new boot ID. A configuration that was only being tried is lost."""
        self.cancel_rollback()
        self.state.boots += 1
        self.state.save()
        self.boot_id = str(uuid.uuid4())
        self.active = SimulatedConfig(self.state.persistent)
        # A configuration that was read from disk is not published as `persistent` (machined/pkg/controllers/config/acquire.go).
        # A resource has version 1 when it is created and the next one after each write
        # (SetConfig in machined/pkg/runtime/v1alpha2/v1alpha2_state.go).
        self.config_versions = {"v1alpha1": 1, "persistent": 0}
        self._rendered = self.active
        self._render_at = self._services_from = time.monotonic()

    def reset(self, config: bytes) -> None:
        """Reset the machine to a fresh installation with `config`."""
        self.staging = MachineOverrides()
        self.manifests_applied = ()
        self.state.persistent = config
        self.state.applies = []
        self.boot()
        self.notify_change()

    @property
    def machine_type(self) -> str:
        return self.staging.machine_type or self.state.machine_type

    @property
    def machine_type_number(self) -> int:
        return _TYPES[self.machine_type]

    @property
    def release(self) -> tuple[int, ...]:
        """Major and minor version of Talos."""
        return tuple(int(part) for part in re.findall(r"\d+", self.state.version)[:2])

    @property
    def is_trying(self) -> bool:
        return self._rollback is not None

    def apply_config(self, config: SimulatedConfig, *, mode: str, try_s: float = 60.0) -> None:
        """Save and activate a machine configuration.

        Mode `STAGED` only saves it. Mode `TRY` only activates it, and undoes that after `try_s` seconds.
        """
        if mode == "TRY":
            self._before_try = self._before_try if self.is_trying else self.active.text
            self.cancel_rollback()
            self._rollback = asyncio.create_task(self._roll_back(try_s))
        else:
            self.state.persistent = config.text
            self.config_versions["persistent"] += 1
        self.state.applies.append({"mode": mode, "sha256": sha256(config.text)})
        self.state.save()
        if mode == "STAGED":
            self.notify_change()
        else:
            self._activate(config)

    def cancel_rollback(self) -> None:
        """Cancel the timer that would undo a configuration applied in try mode, if one is running."""
        if self._rollback is not None:
            self._rollback.cancel()
            self._rollback = None

    def services(self) -> dict[str, Service]:
        """Return the running services by name. The kubelet is briefly missing after the configuration changes.

        A service that does not run has no resource (machined/pkg/controllers/v1alpha1/service.go).
        """
        names = list(SERVICES["worker" if self.machine_type == "worker" else "controlplane"])
        if time.monotonic() < self._services_from:
            names.remove("kubelet")
        return {name: Service(healthy=name not in self.staging.unhealthy_services) for name in names}

    def manifests(self) -> dict[str, list[dict[str, Any]]]:
        """Return the kube-proxy objects that this machine renders, by manifest name.

        The result is empty on a worker, or if kube-proxy is disabled.
        """
        if self.machine_type != "controlplane":
            return {}
        proxy = (self._rendered if time.monotonic() < self._render_at else self.active).proxy
        return {MANIFEST: render_kube_proxy(proxy)} if proxy.enabled else {}

    def static_pods(self) -> dict[str, bool]:
        """Return whether each static Pod of the control plane is ready, by `namespace/name`. A worker has none.

        Source: machined/pkg/controllers/k8s/kubelet_static_pod.go.
        """
        if self.machine_type != "controlplane":
            return {}
        return {f"kube-system/{name}-{self.state.nodename}": self.staging.static_pods_ready for name in STATIC_PODS}

    def notify_change(self) -> None:
        """Wake all tasks that wait for a change."""
        self._changed.set()
        self._changed.clear()

    async def wait_until(self, predicate: Callable[[], bool]) -> None:
        """Wait until the predicate holds, checking it after every change."""
        while not predicate():
            await self._changed.wait()

    def _activate(self, config: SimulatedConfig) -> None:
        now = time.monotonic()
        self._rendered = self.active
        self._render_at = now + self.staging.manifests_late_s
        if config.text != self.active.text:
            self._services_from = now + self.staging.restart_s
        self.active = config
        self.config_versions["v1alpha1"] += 1
        self.notify_change()
        # Also notify when the delayed changes become visible.
        for due in (self._render_at, self._services_from):
            asyncio.get_running_loop().call_at(due, self.notify_change)

    async def _roll_back(self, seconds: float) -> None:
        await asyncio.sleep(seconds)
        self._rollback = None
        self._activate(SimulatedConfig(self._before_try))
