"""A granted upgrade, its in-memory switch and the worker that executes it, on virtual time."""

import asyncio
import itertools
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Literal

from gitops_ctl.devices.access.gnoi.target import GnoiTarget
from gitops_ctl.devices.access.images.download import ImageDownload
from gitops_ctl.devices.access.images.spool import ImageSpool
from gitops_ctl.devices.access.journal.store import ClaimJournal
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.claim_gate import WorkerRuntime
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.model.worker_revision import DeviceSecrets
from gitops_ctl.devices.upgrades.worker.dependencies import UpgradeAccess, UpgradeDependencies
from gitops_ctl.devices.upgrades.worker.reconciler import UpgradeReconciler
from gitops_ctl.kube.request import ApiRequest
from gitops_ctl.lab.simulators.gnoi.package import write_package
from gitops_ctl.lab.simulators.iosxe.flash import put_file
from gitops_ctl.lab.simulators.iosxe.state import new_device
from tests.doubles.apiserver.direct import Side, direct_client
from tests.doubles.gnoi import DirectGnoi, MemorySwitch
from tests.doubles.netconf import DirectNetconf
from tests.support.clocks import GatedClock
from tests.support.devices.model.ledger_harness import Faults
from tests.support.devices.upgrades.admission_harness import NODES, UPGRADES, AdmissionHarness, granted
from tests.support.devices.upgrades.planning import NAMESPACE, REVISION
from tests.support.runner.hypothesis_profiles import is_full_size

OLD, NEW = "17.18.02.0.4112.1766116039", "17.18.03.0.5496.1776157760"
ODD = "17.15.01.0.1000.1700000000"
REBOOT_S = 300.0
POLL_S = 60.0
QUIET_S = 720.0
"""After so long without a write every wait of the worker for a device to stand still is over."""
LONGEST_PAUSE_S = 900.0
POD = "network-management-1"


class FreeMaintenance:
    """Acknowledges maintenance immediately, unless a test overrides it."""

    def __init__(self) -> None:
        self.acknowledged, self.held = True, ""

    async def request(self, upgrade: Upgrade) -> bool:
        self.held = upgrade.uid
        return self.acknowledged

    async def release(self, upgrade: Upgrade) -> None:
        if self.held == upgrade.uid:
            self.held = ""


class UpgradeHarness(AdmissionHarness):
    """One rollout over `count` switches. The worker serves `edge-1` unless a device is named.

    Attributes:
        worker_faults: of the worker's writes.
        calls: every gNOI call that was made, as `serial method`.
        on_call: hears of each call and may raise.
        downloads: attempts to fetch the image.
        chassis: declared ones by device; its name when left out, as the switches have it.
        strategy: of the upgrades, for one that no plan may have; that of the plan when empty.
    """

    def __init__(
        self, directory: Path, count: int = 1, *, filler: int = 1000, plan: Any = None, **settings: Any
    ) -> None:
        self.package = write_package(directory / "image.bin", NEW, filler=filler)
        image = {
            "sha256": self.package.sha256,
            "imageFamily": "cat9k",
            "sources": [{"name": "north", "priority": 10, "url": f"https://images.example.net/cat9k.{NEW[:8]}.bin"}],
        }
        super().__init__(count, **{"image": image, **(plan or {})})
        self.clock: GatedClock = GatedClock(self.clock, poll_s=POLL_S, look=asyncio.Event())
        self.directory = directory
        self.switches: dict[str, MemorySwitch] = {}
        for number in range(1, count + 1):
            name = f"edge-{number}"
            self.bind_pod(name)
            supervisors = 1 if settings.get("layout", "single") == "single" else 2
            device = new_device(name, version=OLD, supervisors=supervisors)
            self.switches[name] = MemorySwitch(device, now=self.seconds, **{"rebootS": REBOOT_S, **settings})
        self.gnoi = DirectGnoi({f"{name}:9339": item for name, item in self.switches.items()}, point=self._called)
        self.netconf = DirectNetconf(self.switches)
        self.worker_faults, self.calls, self.downloads = Faults(), list[str](), 0
        self.on_call: Any = None
        self.on_download: Any = None
        self.maintenance = FreeMaintenance()
        self.chassis = dict[str, str]()
        self.strategy = ""
        self.runtime: dict[str, Any] = {}
        self._tokens = itertools.count(1)
        self._turns: dict[str, asyncio.Lock] = {}
        self.journal = self._open_journal()
        self.spool = ImageSpool(directory / "spool")
        self.lifecycle = self._lifecycle()

    def seconds(self) -> float:
        return self.clock.wall().timestamp()

    def bind_pod(self, name: str) -> None:
        """The manager bound the worker's Pod to the Node."""
        for key, value in ((names.NETWORK_WORKER_POD_NAME, POD), (names.NETWORK_WORKER_POD_UID, "pod-uid")):
            self.change(NODES, name, "metadata", "annotations", key, to=value, namespace="")

    async def grant(self, name: str = "edge-1") -> None:
        await granted(self, name)
        if self.strategy:
            self.set_upgrade("spec", "strategy", to=self.strategy, name=name)

    def use_flash(self, *, name: str = "cat9k.bin") -> None:
        """The image of the granted upgrade is a file on the switch, which takes 200 s to add it."""
        with self.switch.change() as device:
            put_file(device, name, self.package.path.read_bytes(), now=0)
            device["addSeconds"] = 200
        source = {"localPath": f"flash:{name}", "localPathSHA256": self.package.sha256}
        self.set_upgrade("spec", "imageSource", to=source)

    # ---- the worker ----

    def _open_journal(self) -> ClaimJournal:
        return ClaimJournal.open(self.directory / "journal", new_id="journal-id")

    async def fetch_secrets(self, _device):
        return ()

    def _lifecycle(self) -> UpgradeReconciler:
        client = direct_client(self.api, component="worker", clock=self.clock, point=self._written)
        ports: Any = UpgradeDependencies(
            client=client,
            clock=self.clock,
            journal=self.journal,
            gnoi=self.gnoi,
            netconf=self.netconf,  # type: ignore[arg-type]  the double has the methods
            spool=self.spool,
            fetch_secrets=self.fetch_secrets,
            poll_s=POLL_S,
        )
        self._client = client
        return UpgradeReconciler(ports)

    def _written(self, call: ApiRequest, side: Side) -> None:
        self.worker_faults.point(call, side)

    async def _called(self, serial: str, method: str, when: Literal["before", "after"]) -> None:
        if self.worker_faults.dead:
            self.worker_faults.point(SimpleNamespace(verb="get", path=""), when)  # type: ignore[arg-type]
        if when == "before":
            self.calls.append(f"{serial} {method}")
        if self.on_call is not None:
            await self.on_call(method, when)

    def access(self, name: str = "edge-1") -> UpgradeAccess:
        runtime = {
            "namespace": NAMESPACE,
            "username": f"system:serviceaccount:{NAMESPACE}:network-management",
            "pod_name": POD,
            "pod_uid": "pod-uid",
            "loaded_revision": REVISION,
            "has_current_secrets": True,
            "drivers": ("XE",),
            **self.runtime,
        }
        endpoint: Any = SimpleNamespace(name=name)
        return UpgradeAccess(
            runtime=WorkerRuntime(**runtime),
            gnoi=GnoiTarget(name, 9339),
            netconf=endpoint,
            secret_versions=DeviceSecrets("11", "12", ""),
            chassis=self.chassis.get(name, name),
            driver="XE",
            maintenance=self.maintenance,
            open_download=self._download,
            lock=self._turns.setdefault(name, asyncio.Lock()),
        )

    @asynccontextmanager
    async def _download(self) -> AsyncIterator[ImageDownload]:
        self.downloads += 1
        if self.on_download is not None:
            await self.on_download("download", "before")
        data = self.package.path.read_bytes()

        async def chunks() -> AsyncIterator[bytes]:
            yield data

        yield ImageDownload(len(data), chunks())

    async def step(self, name: str = "edge-1", upgrade: str = "") -> float | None:
        """One call of the worker's entry."""

        async def access(_leaf: Upgrade) -> UpgradeAccess:
            return self.access(name)

        async with self._client:
            return await self.lifecycle.reconcile(
                access, namespace=NAMESPACE, name=upgrade or self.target(name).child_name
            )

    async def run(self, name: str = "edge-1", *, upgrade: str = "", hours: float = 4.0) -> None:
        """Step until the worker has nothing left to do, or the hours are over.

        Every day, a worker whose looks have changed nothing for long looks less and less often, and once more just before the end;
        in `make soak` it keeps its own pace.
        """
        until_s = self.clock.now_s + hours * 3600
        version, written_s = self.api.store.version, self.clock.now_s
        while self.clock.now_s < until_s:
            wait_s = await self.step(name, upgrade)
            if wait_s is None:
                return
            if version != self.api.store.version:
                version, written_s = self.api.store.version, self.clock.now_s
            idle_s = 0.0 if is_full_size() else self.clock.now_s - written_s - QUIET_S
            self.clock.now_s += max(wait_s, min(2 * idle_s, LONGEST_PAUSE_S, until_s - wait_s - self.clock.now_s))

    def restart(self) -> None:
        """The process is gone; another one takes over its journal and its spool."""
        self.journal.close()
        self.worker_faults, self.on_call = Faults(), None
        self.journal = self._open_journal()
        self.spool = ImageSpool(self.directory / "spool")
        self.lifecycle = self._lifecycle()

    # ---- what is there ----

    @property
    def switch(self) -> MemorySwitch:
        return self.switches["edge-1"]

    @property
    def status(self) -> Any:
        return self.upgrade()["status"]

    def condition(self, kind: str, name: str = "edge-1") -> Any:
        result = [item for item in self.upgrade(name)["status"].get("conditions", []) if item["type"] == kind]
        return result[0] if result else None

    @property
    def stages(self) -> list[str]:
        return [item["stage"] for item in self.status.get("managedMutationClaims", [])]

    def mutations(self, name: str = "edge-1") -> list[str]:
        """Changing calls that the switch saw, installs and activations, then commits."""
        device = self.switches[name].read()
        return [item["method"] for item in device["mutations"]] + ["Commit"] * len(device["commits"])

    def violations(self) -> list[Any]:
        return [item for switch in self.switches.values() for item in switch.read()["gnoi"]["violations"]]

    def set_upgrade(self, *path: str, to: Any, name: str = "edge-1") -> None:
        """Write the upgrade as another client."""
        self.change(UPGRADES, self.target(name).child_name, *path, to=to)
