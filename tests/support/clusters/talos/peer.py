"""Start simulated Talos machines, each in a separate process, and inject faults into them."""

import base64
import json
import os
import signal
import urllib.request
from pathlib import Path
from types import TracebackType
from typing import Any

from gitops_ctl.core.system.ports import pick_ports
from tests.support.clusters.talos.pki import TalosPki
from tests.support.runner.forks import Forked
from tests.support.waiting import block_until
from tools.peers.talos.__main__ import main

ROOT = Path(__file__).parents[4]


class TalosPeer:
    """One machine. Each method returns after it has taken effect."""

    def __init__(
        self, *, directory: Path, name: str, role: str, arguments: list[str], address: str, admin: str
    ) -> None:
        self.name = name
        self.role = role
        self.address = address
        """Of the Talos API, `127.0.0.1:PORT`; it stays over restarts."""
        self.state_file = directory / f"{name}.json"
        self._arguments = arguments
        self.admin_address = admin
        self._log = directory / f"{name}.log"
        self._process: Forked | None = None

    def __enter__(self) -> TalosPeer:
        self.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stop()

    def start(self) -> None:
        """Boot; what was saved is what it boots with."""
        assert self._process is None
        self._log.write_bytes(b"")
        process = self._process = Forked(main, self._arguments, log=self._log)

        def is_ready() -> bool:
            return "ready" in self._log.read_text().splitlines()

        block_until(lambda: is_ready() or process.poll() is not None, timeout_s=60, what=f"{self.name} boots")
        assert is_ready(), self._log.read_text()

    @property
    def pid(self) -> int:
        """Of its process, while it runs."""
        assert self._process is not None
        return self._process.pid

    def stop(self) -> None:
        """End the process in order."""
        self._end(kill=False)

    def kill(self) -> None:
        """End the process as loss of power would."""
        self._end(kill=True)

    def state(self) -> dict[str, Any]:
        """nodename, type, active and persistent (hashes), applies, boots, boot_id, trying, proxy_enabled, manifests_applied, calls."""
        return self._request("GET", "/state")

    @property
    def applies(self) -> list[dict[str, Any]]:
        """Configurations that were really taken, the oldest first: mode and sha256."""
        result: list[dict[str, Any]] = self.state()["applies"]
        return result

    def fault(self, kind: str, **members: Any) -> None:
        """delay (seconds), drop-before, drop-after, error (code, message), unavailable (seconds); all: method, times."""
        self._request("POST", "/faults", {"kind": kind, **members})

    def clear_faults(self) -> None:
        self._request("DELETE", "/faults")

    def stage(self, **members: Any) -> None:
        """kubeprism_healthy, machine_type, unhealthy_services, static_pods_ready, manifests_late_s, restart_s."""
        self._request("POST", "/staging", members)

    def reboot(self) -> None:
        """As after a loss of power, without ending the process: connections end, a tried configuration is gone."""
        self._order("restart")

    def reset(self, config: bytes) -> None:
        """As a machine that has just been installed with `config`: no faults, no history."""
        self._order("reset", config=base64.b64encode(config).decode())

    def offer_alpn(self, on: bool) -> None:
        self._order("alpn", on=on)

    def listen(self, on: bool) -> None:
        """False: connections are refused."""
        self._order("listen", on=on)

    def forward(self, node: str, *, to: TalosPeer, talosconfig: bytes) -> None:
        """Calls that name `node` go on to another machine."""
        self._order("forward", node=node, address=to.address, talosconfig=talosconfig.decode())

    def configure(self, config: bytes) -> None:
        """Apply a configuration as another client."""
        self._order("configure", config=base64.b64encode(config).decode())

    def stage_config(self, config: bytes) -> None:
        """Stage a configuration as another client: it is saved but not active."""
        self._order("stage", config=base64.b64encode(config).decode())

    def _order(self, order: str, **members: Any) -> None:
        self._request("POST", "/machine", {"order": order, **members})

    def _end(self, *, kill: bool) -> None:
        process, self._process = self._process, None
        if process is not None and process.poll() is None:
            os.kill(process.pid, signal.SIGKILL if kill else signal.SIGTERM)
            block_until(lambda: process.poll() is not None, timeout_s=10, what=f"{self.name} ends")

    def _request(self, method: str, path: str, body: object = None) -> dict[str, Any]:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"http://{self.admin_address}{path}", data=data, method=method)
        with urllib.request.urlopen(request, timeout=10) as reply:
            result: dict[str, Any] = json.load(reply)
            return result


def start_machine(
    directory: Path,
    *,
    name: str,
    role: str,
    pki: TalosPki,
    config: bytes,
    kubeconfig: Path | None = None,
    version: str = "v1.14.0",
    host: str = "",
) -> TalosPeer:
    """A machine, not yet started (`with`, or `start()`).

    Args:
        directory: for its state file and log.
        name: its name in Kubernetes.
        role: `controlplane` or `worker`.
        pki: signs its certificate and its callers'.
        config: its configuration.
        kubeconfig: administrator of the target cluster, for its manifest controller and its Kubeconfig call.
        version: of Talos.
        host: a loopback address of its own, where it has the default port. Its certificate then names localhost too.
    """
    directory.mkdir(parents=True, exist_ok=True)
    state = {"nodename": name, "type": role, "version": version, "persistent": base64.b64encode(config).decode()}
    (directory / f"{name}.json").write_text(json.dumps(state))
    certificate, key = pki.server(name)
    address, admin = (f"127.0.0.1:{port}" for port in pick_ports(2))
    if host:
        certificate, key = pki.server(name, host=host, aliases=("localhost",))
        address = f"{host}:50000"
    arguments = [f"--state={directory / f'{name}.json'}"]
    arguments += [f"--listen={address}", f"--admin={admin}", f"--ca={pki.ca_path}"]
    arguments += [f"--certificate={certificate}", f"--key={key}"]
    if kubeconfig is not None:
        arguments.append(f"--kubeconfig={kubeconfig}")
    return TalosPeer(directory=directory, name=name, role=role, arguments=arguments, address=address, admin=admin)
