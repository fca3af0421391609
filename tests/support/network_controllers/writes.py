"""Checks that a write changes only what its plan shows, with an adapter and its simulator but no API server."""

import copy
from collections.abc import AsyncIterator, Callable, Container, Iterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.network_controller import NetworkControllerSpec
from gitops_ctl.network_controllers.adapters.intent import parse_intent
from gitops_ctl.network_controllers.adapters.model import Entry, EntryOperation, Key
from gitops_ctl.network_controllers.worker.client import ControllerClient
from gitops_ctl.network_controllers.worker.material import MaterialPaths
from gitops_ctl.network_controllers.worker.plan.journal import Journal
from gitops_ctl.network_controllers.worker.plan.model import ControllerPlan, DesiredState, Difference, PlanPolicy
from gitops_ctl.network_controllers.worker.plan.operations import build_scope, compute_plan
from gitops_ctl.server.workers.volumes import write_volume
from tests.support.clocks import JumpingClock
from tests.support.network_controllers.engine import AdapterCase

Member = tuple[str | int, ...]


def list_members(node: Any, path: Member = ()) -> Iterator[tuple[Member, Any]]:
    """Yield each value of a record that is not a mapping."""
    if isinstance(node, dict):
        for name, child in node.items():
            yield from list_members(child, (*path, name))
    else:
        yield path, node


def get_parent(node: Any, member: Member) -> Any:
    for step in member[:-1]:
        node = node[step]
    return node


async def _allow() -> None:
    return


class WriteHarness:
    """Plans a document against a simulator, and sends single operations."""

    def __init__(self, case: AdapterCase, simulator: Any, client: ControllerClient) -> None:
        self.simulator = simulator
        self._client, self._descriptor = client, case.registration.descriptor
        self._adapter: Any = case.registration.factory()
        self._desired = DesiredState()

    def declare(self, sections: Mapping[str, Any]) -> None:
        stripe = self._descriptor.stripe
        intent = parse_intent(self._adapter, stripe, {stripe: sections}, list(sections), {})
        assert (intent.problems, intent.unsupported) == ([], [])
        self._desired = DesiredState({entry.key: entry for entry in intent.entries})

    def fork(self, sections: Mapping[str, Any]) -> WriteHarness:
        """Return a harness for another team's document on the same controller."""
        other = copy.copy(self)
        other.declare(sections)
        return other

    async def delete_all(self, kept: Container[Key]) -> AsyncIterator[str]:
        """Own the declared objects, drop all but `kept` from the document, and delete them. Yield each kind in turn."""
        policy = replace(self._build_policy(), applies=True, prunes=True, owns_declared=True)
        plan = await self._plan(Journal(), policy)
        self._desired = DesiredState({key: entry for key, entry in self._desired.entries.items() if key in kept})
        for _ in range(200):
            plan = await self._plan(plan.journal, policy)
            deletes = [item for item in plan.ready if item.change == "Delete"]
            if not deletes:
                break
            for difference in deletes:
                if difference.key.kind == deletes[0].key.kind:
                    await self.send(plan, difference)
            yield deletes[0].key.kind
        assert plan.differences == [], plan.differences

    def list_keys(self) -> list[Key]:
        return list(self._desired.entries)

    async def plan(self, *, sends_uncompared: bool = False) -> ControllerPlan:
        return await self._plan(Journal(), replace(self._build_policy(), sends_uncompared=sends_uncompared))

    def _build_policy(self) -> PlanPolicy:
        every = frozenset(self._descriptor.apply_sections)
        kinds = {kind.name: kind for kind in self._adapter.kinds}
        return PlanPolicy(
            kinds=kinds, managed=every, owned=every, writable=every, applies=False, prunes=False, task_timeout_s=60
        )

    async def _plan(self, journal: Journal, policy: PlanPolicy) -> ControllerPlan:
        observed = await self._adapter.observe(self._client, build_scope(self._desired, journal, policy))
        return compute_plan(self._desired, observed, journal, policy, 0)

    async def send(self, plan: ControllerPlan, difference: Difference) -> None:
        entry = self._desired.entries.get(difference.key) or Entry(difference.key, "", {})
        operation = EntryOperation(difference.change, entry.key, entry.values, entry.needs)
        request = await self._adapter.build_request(self._client, operation, plan.observed)
        reply = await self._client.submit(request, _allow)
        task_id = self._adapter.read_task_id(operation, reply)
        while task_id and (await self._adapter.poll_task(self._client, task_id)).phase == "Running":
            pass

    async def converge(self) -> None:
        for _ in range(20):
            plan = await self.plan()
            if not plan.ready:
                break
            for difference in plan.ready:
                await self.send(plan, difference)
        assert plan.differences == [], plan.differences

    async def check_update(
        self, key: Key, read: Callable[[], Any], store: Callable[[Any], None], changes: Mapping[Member, Any]
    ) -> None:
        """Change each member on the controller in turn. The pending update of `key` must keep it or show it.

        `read` and `store` access the simulator's record. The document differs from it in exactly one value.
        """
        original = copy.deepcopy(read())
        for member, value in {(): None, **changes}.items():
            before = copy.deepcopy(original)
            if member:
                get_parent(before, member)[member[-1]] = value
            store(copy.deepcopy(before))
            plan = await self.plan()
            (difference,) = (item for item in plan.differences if item.key == key)
            assert (difference in plan.ready, len(difference.paths)) == (True, 1) or member
            if difference in plan.ready:
                await self.send(plan, difference)
                old, new = dict(list_members(before)), dict(list_members(read()))
                changed = [path for path in old | new if not _is_same(old.get(path), new.get(path))]
                assert 1 <= len(changed) <= len(difference.paths), (member, changed, difference.paths)
        store(original)


def _is_same(old: Any, new: Any) -> bool:
    """A length is converted to another unit and back."""
    if isinstance(old, float) and isinstance(new, float):
        return abs(old - new) < 0.001
    return type(old) is type(new) and bool(old == new)


@asynccontextmanager
async def start_harness(case: AdapterCase, directory: Path) -> AsyncIterator[WriteHarness]:
    """Start the simulator, and apply the case's sections to it."""
    async with case.make_simulator(directory / "simulator") as simulator:
        paths = MaterialPaths(directory / "credentials", directory / "ca", directory / "intent")
        write_volume(paths.credentials, {"username": b"admin", "password": simulator.password.encode()})
        write_volume(directory / "ca", {"ca.crt": simulator.ca_path.read_bytes()})
        spec = {"type": "any", "endpoint": simulator.url, "credentialSecretRef": {"name": "credentials"}}
        client = ControllerClient(
            parse(NetworkControllerSpec, spec), case.registration.factory(), paths, clock=JumpingClock()
        )
        try:
            harness = WriteHarness(case, simulator, client)
            harness.declare(case.sections)
            await harness.converge()
            yield harness
        finally:
            await client.close()
