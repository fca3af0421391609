"""Observe one machine periodically, and give an effect exclusive access to it.

Each machine has its own task, so one that hangs delays no other. Observations and effects on the same machine never
overlap.
"""

import asyncio
from collections.abc import Callable
from contextlib import AbstractAsyncContextManager

from gitops_ctl.clusters.kube_proxy.worker.credentials import MountedCredentials
from gitops_ctl.clusters.kube_proxy.worker.observe.machine import (
    Connect,
    MachineConnection,
    MachineSnapshot,
    MachineSpec,
    error_to_problem,
    observe_machine,
)
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.periodic import PeriodicTask


class MachineWatch:
    """The observer of one TalosMachine.

    Attributes:
        obj: the current TalosMachine.
        latest: the latest snapshot; None until the first observation has finished.
        lock: held while a connection to the machine is in use.
        task: the periodic observation; the owner runs it.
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
        """Return the supplied base configuration of this machine, if any.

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
        self.latest = await self.observe()
        self._on_observed()

    async def observe(self) -> MachineSnapshot:
        """Observe the machine once. A failure is recorded in the result, not raised."""
        async with self.lock:
            started_s = self._clock.boot_s()
            spec = self.spec
            try:
                base, connection = self.base(), self.connect()
            except GitopsError as error:
                return MachineSnapshot(spec, started_s, problem=error_to_problem(error))
            return await observe_machine(spec, connection, base=base, started_s=started_s)
