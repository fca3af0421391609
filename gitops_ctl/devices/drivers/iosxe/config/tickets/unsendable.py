"""Finds the lines of a ticket that would change a switch, although they change nothing that NETCONF could send."""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Final

from msgspec.structs import replace

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.consequences.facts import NO_FACTS, HiddenFacts, PassiveDefault, may_hide_default
from gitops_ctl.devices.consequences.switch import Switch
from gitops_ctl.devices.consequences.vlans import build_vlan_set
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import TypedLine
from gitops_ctl.devices.drivers.iosxe.config.summary.switch import read_switch
from gitops_ctl.devices.drivers.iosxe.config.text.hidden import identify_process
from gitops_ctl.devices.drivers.iosxe.config.tickets.apply import TicketResult
from gitops_ctl.devices.drivers.iosxe.config.tickets.ledger import Step
from gitops_ctl.devices.drivers.iosxe.config.tickets.unread import list_idle_steps, list_unread_removals

_DEFAULT: Final = "passive-interface default"
_NORMAL_VLANS: Final = build_vlan_set(range(2, 1002))
_BY_HAND: Final = "type it on the switch, and then run `gitops-ctl onboard` again"
_UNREAD: Final = f"the switch has this line, but the data has no key for it, so nothing would be sent; {_BY_HAND}"
_MAY_BE_DEFAULT: Final = (
    f"the data has no such passive interface, and NETCONF cannot send an exception to `{_DEFAULT}`; "
    "if the switch has that default, type it there, and otherwise take the line out"
)


@dataclass(slots=True)
class UnsendableEdit:
    """What such lines would do if a person typed them.

    Attributes:
        facts: of the switch afterwards.
        vlans: those that a VTP server would delete.
        problems: for each of the lines, why it cannot be sent and what to do.
    """

    facts: HiddenFacts | None
    vlans: list[int] = field(default_factory=list)
    problems: list[tuple[TypedLine, str]] = field(default_factory=list)


def find_unsendable(
    before: JsonObject, result: TicketResult, read_facts: Callable[[], HiddenFacts | None]
) -> UnsendableEdit | None:
    """Return what a ticket does beyond the data, if anything. `read_facts` is called only for a line that may."""
    vlans = [(step, int(found[1])) for step, found in _list_idle_removals(result, r"vlan ([0-9]+)")]
    exceptions = {
        id(step): found[1] for step, found in _list_idle_removals(result, r"passive-interface (?!default)(.+)")
    }
    passives = [step for step in result.steps if id(step) in exceptions or _DEFAULT in step.commands]
    if not passives and not list_idle_steps(result.steps):
        return None

    edit = UnsendableEdit(read_facts())
    unread = list_unread_removals(result.steps, edit.facts.unread_lines if edit.facts else ())
    edit.problems += ((step.line, _UNREAD) for step, _ in unread)
    after = read_switch(result.configuration)
    for step in passives:
        _apply_passive(edit, step, exceptions.get(id(step), ""), after)
    if vlans and _hides_vlans(read_switch(before)):
        edit.vlans = [vlan for _, vlan in vlans]
        problem = (
            "a VTP server keeps its VLANs outside its configuration, so the data has none to remove; "
            "type it on the switch, or commit that `vlan` first and then remove it"
        )
        edit.problems += ((step.line, problem) for step, _ in vlans)
    return edit if edit.problems else None


def _list_idle_removals(result: TicketResult, pattern: str) -> Iterator[tuple[Step, re.Match[str]]]:
    """Yield the `no` forms of a command that left the data as it was."""
    for step in result.steps:
        if step.search is None or step.changed or step.commands:
            continue
        matches = (re.fullmatch(pattern, removal.command) for removal in step.search.removals)
        if found := next(filter(None, matches), None):
            yield step, found


def _hides_vlans(switch: Switch) -> bool:
    """A router has no VTP mode in its data either, but no switch ports."""
    has_switch_ports = any(group.settings.is_configured for group in switch.groups)
    return has_switch_ports and switch.vlans.vtp_mode == "server" and not switch.vlans.listed & _NORMAL_VLANS


def _apply_passive(edit: UnsendableEdit, step: Step, interface: str, after: Switch) -> None:
    """Add a new exception for `interface`. Without one, the step repeats the default, which ends all exceptions."""
    key = identify_process(step.parents)
    process = next((item for item in after.forwarding.processes if (item.name, item.vrf) == key), None)
    if process is None:  # no facts are kept of IS-IS, or of the protocols for IPv6
        if interface:
            edit.problems.append((step.line, _MAY_BE_DEFAULT))
        return
    if any(member.is_declared_active for member in process.members):
        return

    if edit.facts is None and interface and may_hide_default(process):
        problem = (
            f"Git does not show whether the switch has `{_DEFAULT}`; run `gitops-ctl onboard` again, which adds that"
        )
        edit.problems.append((step.line, problem))
    facts = edit.facts or NO_FACTS
    default = facts.find_default(process.name, process.vrf)
    if default is None or (default.exempts(interface) if interface else default.exceptions == ()):
        return

    problem = f"the switch has `{_DEFAULT}`, and NETCONF cannot change its exceptions; {_BY_HAND}"
    edit.problems.append((step.line, problem))
    renewed = PassiveDefault(process.name, process.vrf, (*(default.exceptions or ()), interface) if interface else ())
    defaults = tuple(renewed if item is default else item for item in facts.passive_defaults)
    edit.facts = replace(facts, passive_defaults=defaults)
