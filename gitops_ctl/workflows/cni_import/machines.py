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
from gitops_ctl.clusters.talos.talosconfig import TalosConfig
from gitops_ctl.clusters.talos.tunnel import split_address
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import BlockedError, GitopsError
from gitops_ctl.core.json_value import JsonObject, get_objects, get_str

_PARALLEL: Final = 32


class MachineRoute(NamedTuple):
    """The address of a machine, and the control plane that forwards calls to it, if any."""

    address: str
    endpoint: str = ""

    def __str__(self) -> str:
        return f"{self.address} through {self.endpoint}" if self.endpoint else self.address


@dataclass(frozen=True, slots=True)
class FoundMachine:
    """What the machine on a route reports about itself."""

    route: MachineRoute
    node: str
    role: str
    version: str
    boot_id: str
    has_kube_proxy: bool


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
        """Return the machine of every Node, control planes first. A Node without one is an error."""
        await asyncio.gather(*(self._ask(MachineRoute(address)) for address in self._listed))
        found = await asyncio.gather(*map(self._find_machine, nodes))
        if missing := [node for node, machine in zip(nodes, found, strict=True) if machine is None]:
            raise BlockedError(
                f"no Talos machine answers for these Nodes: {format_list(list(map(self._describe_failure, missing)))}",
                code=ErrorCode.MACHINE_UNREACHABLE,
                subject=f"context {self._talosconfig.context}",
                hint="a migration needs every machine: start it, or delete a Node that is gone; "
                "with --kubeconfig, check that it is of the same cluster",
            )
        return sorted(filter(None, found), key=lambda machine: (machine.role, machine.node))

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
