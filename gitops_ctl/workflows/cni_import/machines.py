"""Find the Talos machine behind each Node, and an address at which it answers. Nothing is changed.

The endpoints of a talosconfig can be a shared address or a load balancer, which lead to another machine tomorrow. So a
machine gets the first of these routes on which it answers with its Node's name:

1. an address of its Node;
2. that address, through an endpoint;
3. an address of the talosconfig, such as a forwarded port.
"""

import asyncio
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from gitops_ctl.clusters.talos.client import TalosClient
from gitops_ctl.clusters.talos.errors import TalosconfigInvalid, WrongMachine
from gitops_ctl.clusters.talos.machine_config import parse_kube_proxy_settings
from gitops_ctl.clusters.talos.nodes import CONTROL_PLANE_LABEL, runs_other_system
from gitops_ctl.clusters.talos.talosconfig import TalosConfig
from gitops_ctl.clusters.talos.tunnel import split_address
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, get_ready_condition
from gitops_ctl.core.errors import BlockedError, GitopsError
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str

_PARALLEL: Final = 32


class MachineRoute(NamedTuple):
    """The address of a machine, and the control plane that forwards calls to it, if any."""

    address: str
    endpoint: str = ""

    def __str__(self) -> str:
        return f"{self.address} through {self.endpoint}" if self.endpoint else self.address


@dataclass(frozen=True, slots=True)
class FoundMachine:
    """What the machine on a route reports about itself. One that `is_off` has only what its Node says."""

    route: MachineRoute
    node: str
    role: str
    version: str
    boot_id: str
    has_kube_proxy: bool
    is_off: bool = False


class MachineFinder:
    """Asks the machines of one talosconfig who they are, and keeps the answer of each route."""

    def __init__(self, talosconfig: TalosConfig, *, clock: Clock, warn: Callable[[str], None]) -> None:
        self._talosconfig = talosconfig
        self._listed = tuple(dict.fromkeys((*talosconfig.endpoints, *talosconfig.nodes)))
        self._clock = clock
        self._warn = warn
        self._slots = asyncio.Semaphore(_PARALLEL)
        self._answers: dict[MachineRoute, FoundMachine | GitopsError] = {}

    async def fetch_kubeconfig(self) -> bytes:
        """Return an administrator's kubeconfig from the first control plane of the talosconfig that answers."""
        hint = "name a control plane with --endpoint, or another context with --talos-context"
        subject = f"context {self._talosconfig.context}"
        if not self._listed:
            raise TalosconfigInvalid("the talosconfig lists no endpoint", subject=subject, hint=hint)

        errors = {}
        for address in self._listed:
            try:
                async with self._connect(MachineRoute(address)) as client:
                    return await client.kubeconfig()
            except GitopsError as error:
                errors[address] = error
        causes = format_list([f"{address} ({error.message})" for address, error in errors.items()])
        code = errors[self._listed[0]].code
        raise BlockedError(f"no control plane answers: {causes}", code=code, subject=subject, hint=hint)

    async def find_machines(self, nodes: Sequence[JsonObject]) -> list[FoundMachine]:
        """Return the machine of every Talos Node, control planes first.

        A worker that is off is returned with `is_off`, and a Node that runs another system is left out. Both are named
        in a warning. Any other Node without a machine is an error.
        """
        await asyncio.gather(*(self._ask(MachineRoute(address)) for address in self._listed))
        if others := [get_str(node, "metadata", "name") for node in nodes if runs_other_system(node)]:
            self._warn(f"left out, because they do not run Talos: {format_list(others)}; no operation changes them")

        talos_nodes = [node for node in nodes if not runs_other_system(node)]
        answers = await asyncio.gather(*map(self._find_machine, talos_nodes))
        found = [answer or self._find_stopped_worker(node) for node, answer in zip(talos_nodes, answers, strict=True)]
        if missing := [node for node, machine in zip(talos_nodes, found, strict=True) if machine is None]:
            raise BlockedError(
                f"no Talos machine answers for these Nodes: {format_list(list(map(self._describe_failure, missing)))}",
                code=ErrorCode.MACHINE_UNREACHABLE,
                subject=f"context {self._talosconfig.context}",
                hint="each control plane and each ready worker must answer: start it, or delete a Node that is gone; "
                "with --kubeconfig, check that it is of the same cluster",
            )
        return sorted(filter(None, found), key=lambda machine: (machine.role, machine.node))

    def _find_stopped_worker(self, node: JsonObject) -> FoundMachine | None:
        """Return the machine of a worker that is not ready and does not answer, as far as its Node describes it."""
        route = next(self._list_node_routes(node), None)
        is_control_plane = CONTROL_PLANE_LABEL in get_object(node, "metadata", "labels")
        is_down = get_str(get_ready_condition(node), "status") in ("False", "Unknown")
        if route is None or is_control_plane or not is_down:
            return None
        if not isinstance(self._answers[route], GitopsError):
            return None  # another machine has its address

        # Nobody knows yet whether it answers directly, so it gets an endpoint if another machine needs one.
        reached = (answer.route for answer in self._answers.values() if isinstance(answer, FoundMachine))
        route = route._replace(endpoint=next((other.endpoint for other in reached if other.endpoint), ""))
        self._warn(f"on hold, because it does not answer: {self._describe_failure(node)}")
        return FoundMachine(route, get_str(node, "metadata", "name"), "worker", "", "", True, is_off=True)

    async def _find_machine(self, node: JsonObject) -> FoundMachine | None:
        own = list(self._list_node_routes(node))
        for route in (*own, *map(MachineRoute, self._listed)):
            answer = await self._ask(route)
            if isinstance(answer, GitopsError) or not _is_machine_of(answer, node):
                continue
            if route not in own:
                self._warn(f"{answer.node} answers only at {route}; if machines share that address, correct its file")
            return answer
        return None

    def _list_node_routes(self, node: JsonObject) -> Iterator[MachineRoute]:
        internal = _list_addresses(node, "InternalIP")
        for host in (*internal, *_list_addresses(node, "ExternalIP")):
            # Only the talosconfig knows a port other than the default.
            listed = [item for item in self._listed if item != host and split_address(item)[0] == host]
            yield from map(MachineRoute, listed or [_format_host(host)])

        for endpoint in self._talosconfig.endpoints:
            if isinstance(self._answers[MachineRoute(endpoint)], FoundMachine):
                yield from (MachineRoute(_format_host(host), endpoint) for host in internal)

    def _describe_failure(self, node: JsonObject) -> str:
        name = get_str(node, "metadata", "name")
        route = next(self._list_node_routes(node), None)
        if route is None:
            return f"{name} (it has no address)"
        answer = self._answers[route]
        if isinstance(answer, GitopsError):
            return f"{name} ({route}: {answer.message})"
        return f"{name} ({route} is another machine, named {answer.node})"

    async def _ask(self, route: MachineRoute) -> FoundMachine | GitopsError:
        if route not in self._answers:
            try:
                async with self._slots:
                    self._answers[route] = await self._read_machine(route)
            except GitopsError as error:
                self._answers[route] = error
        return self._answers[route]

    async def _read_machine(self, route: MachineRoute) -> FoundMachine:
        async with self._connect(route) as client:
            identity = await client.identity()
            if identity.machine_type not in ("controlplane", "worker"):
                raise WrongMachine(f"its machine.type is {identity.machine_type}, not controlplane or worker")
            settings = parse_kube_proxy_settings(await client.machine_config("v1alpha1"))
            boot_id = await client.boot_id()
        return FoundMachine(
            route, identity.nodename, identity.machine_type, identity.version, boot_id, settings.enabled
        )

    def _connect(self, route: MachineRoute) -> TalosClient:
        return TalosClient.connect(
            route.address, endpoint=route.endpoint, talosconfig=self._talosconfig, clock=self._clock
        )


def _is_machine_of(machine: FoundMachine, node: JsonObject) -> bool:
    """Compare the boot id too, because two clusters often have the same Node names."""
    boot_id = get_str(node, "status", "nodeInfo", "bootID")
    return machine.node == get_str(node, "metadata", "name") and boot_id in ("", machine.boot_id)


def _list_addresses(node: JsonObject, kind: str) -> list[str]:
    entries = get_objects(node, "status", "addresses")
    return [get_str(entry, "address") for entry in entries if get_str(entry, "type") == kind]


def _format_host(host: str) -> str:
    return f"[{host}]" if ":" in host else host
