"""What the model needs of a switch, and its data cannot have. `onboard` reads these facts, and nothing writes them.

They are JSON in an annotation of the CiscoDevice. They hold only names of interfaces, processes and VRFs, and the layer 2
settings of ports, so no secret.
"""

from collections.abc import Iterator, Sequence
from typing import Any, Final

import msgspec
from msgspec.structs import replace

from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.consequences.change import NetworkChange, select_deleted
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.routing.summary import Member, Process
from gitops_ctl.devices.consequences.switch import Switch
from gitops_ctl.devices.model.interfaces import is_same_interface, shorten_interface

_WEAKER_ROUTING: Final = (Effect.ROUTED_LINK_LOST, Effect.NEIGHBOR_LOST, Effect.ROUTE_LOST)


class PassiveDefault(msgspec.Struct, frozen=True, omit_defaults=True, forbid_unknown_fields=True):
    """A process whose interfaces are passive by default. Cisco's model lacks the exceptions, so the import leaves it out.

    Attributes:
        process: such as `OSPF 1`.
        exceptions: the interfaces that are not passive; None if the text of the configuration did not show them.
    """

    process: str
    vrf: str = ""
    exceptions: tuple[str, ...] | None = None

    def exempts(self, interface: str) -> bool:
        return any(is_same_interface(name, interface) for name in self.exceptions or ())


class HiddenFacts(msgspec.Struct, frozen=True, omit_defaults=True, forbid_unknown_fields=True, rename="camel"):
    """The facts of one switch.

    Attributes:
        ports: by name, the data of the ports whose type has no layer 2 settings in Cisco's model, as on IOL.
        unread_ports: those with a `switchport mode` that no key stands for.
        unread_lines: all lines that the data lacks, after their parent lines. They have an annotation of their own.
    """

    passive_defaults: tuple[PassiveDefault, ...] = ()
    ports: dict[str, dict[str, Any]] = msgspec.field(default_factory=dict)
    unread_ports: tuple[str, ...] = ()
    unread_lines: tuple[tuple[str, ...], ...] = ()

    def find_default(self, process: str, vrf: str) -> PassiveDefault | None:
        return next((item for item in self.passive_defaults if (item.process, item.vrf) == (process, vrf)), None)


NO_FACTS: Final = HiddenFacts()
"""Those of a switch that hides nothing. None stands for facts that are missing."""


def format_facts(facts: HiddenFacts) -> str:
    """Return the annotation. It has one value on a line, so that a review shows which one changes."""
    return msgspec.json.format(msgspec.json.encode(facts), indent=1).decode()


def parse_facts(text: str) -> HiddenFacts | None:
    """Return the facts in an annotation; None if it is empty or damaged."""
    try:
        return msgspec.json.decode(text, type=HiddenFacts)
    except msgspec.DecodeError, RecursionError:
        return None


def add_facts(switch: Switch, facts: HiddenFacts | None) -> Switch:
    """Return a switch with its facts. Its summary must be of data that has their `ports` already."""
    if facts is None:
        return replace(switch, lacks_facts=True)
    if not facts.passive_defaults and not facts.unread_ports:
        return switch
    processes = tuple(_add_default(item, facts) for item in switch.forwarding.processes)
    return replace(switch, forwarding=replace(switch.forwarding, processes=processes), unread_ports=facts.unread_ports)


def _add_default(process: Process, facts: HiddenFacts) -> Process:
    default = facts.find_default(process.name, process.vrf)
    if default is None:
        return process
    pointer = f"{process.pointer}/passive_interface_default"

    def complete(member: Member) -> Member:
        # What the data says of an interface is written, so it counts first.
        if member.is_declared_active or member.passive_pointer not in ("", pointer):
            return replace(member, is_tuned=True)
        return replace(member, is_tuned=True, passive_pointer="" if default.exempts(member.interface) else pointer)

    return replace(process, members=tuple(map(complete, process.members)), hides_exceptions=default.exceptions is None)


def may_hide_default(process: Process) -> bool:
    """Return True if a process may be passive by default: the import of such a process has no passive setting."""
    return not any(member.passive_pointer or member.is_declared_active for member in process.members)


def list_fact_gaps(change: NetworkChange, found: Sequence[Consequence]) -> Iterator[Consequence]:
    """Yield an unknown for each gap in the facts that bears on a change, of which the model has `found` this much."""
    for device, switch in change.edited.items():
        if ports := _list_edited_unread(change.before.switches[device], switch):
            causes = (
                Cause(Fault.OTHER, device, pointer="/interfaces/ethernets", detail="changes these ports, or a VLAN"),
            )
            detail = f"not judged: {format_list(ports)}, whose `switchport` lines are not read"
            yield Consequence(Level.UNKNOWN, Effect.NOT_MODELLED, device, causes=causes, detail=detail)

    concerns_routing = _concerns_routing(change, found)
    for device, switch in change.before.switches.items():
        if switch.lacks_facts and (gap := _describe_gap(switch, concerns_routing=concerns_routing)):
            detail = f"Git does not show {gap}; run `gitops-ctl onboard` again, which adds that"
            yield Consequence(Level.UNKNOWN, Effect.NOT_MODELLED, device, detail=detail)


def _describe_gap(switch: Switch, *, concerns_routing: bool) -> str:
    """Say what the missing facts of a switch may have; "" if nothing that matters."""
    if concerns_routing and any(map(may_hide_default, switch.forwarding.processes)):
        return "whether OSPF or EIGRP has `passive-interface default`, so a passive link may look like a second way"
    if any(name.startswith("Ethernet") and port.mode != "routed" for name, port in switch.list_ports()):
        return "the `switchport` lines of the `Ethernet` ports"
    return ""


def _list_edited_unread(before: Switch, after: Switch) -> list[str]:
    """Return the unread ports whose settings change. Each of them may be in a VLAN that is deleted."""
    if not before.unread_ports:
        return []
    old = dict(before.list_ports())
    new = dict(after.list_ports())
    deletes_vlan = bool(select_deleted(before, after))
    return [shorten_interface(name) for name in before.unread_ports if deletes_vlan or old.get(name) != new.get(name)]


def _concerns_routing(change: NetworkChange, found: Sequence[Consequence]) -> bool:
    for device, switch in change.edited.items():
        old = change.before.switches[device].forwarding
        if (old.processes, old.static_routes) != (switch.forwarding.processes, switch.forwarding.static_routes):
            return True
    return any(item.effect in _WEAKER_ROUTING for item in found)
