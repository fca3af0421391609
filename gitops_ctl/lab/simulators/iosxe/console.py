"""The configuration mode of a simulated switch's console. It takes the commands that a ticket takes."""

import re
from collections.abc import Sequence
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.drivers.iosxe.config.importer import IMPORTER
from gitops_ctl.devices.drivers.iosxe.config.native_xml import build_edit
from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES
from gitops_ctl.devices.drivers.iosxe.config.tickets.apply import apply_ticket, assign_lines, build_refusal, read_ticket
from gitops_ctl.devices.yang.data.tree import build_data_tree
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, render_configuration
from gitops_ctl.devices.yang.tables.importer import import_configuration
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure

_SAVE: Final = re.compile(r"\s*(?:do +)?(?:wr(?:ite)?(?: +mem\w*)?|copy +run\S* +start\S*)\s*", re.IGNORECASE)


def enter_commands(switch: SimulatedSwitch, lines: Sequence[str], *, user: str) -> list[str]:
    """Apply IOS configuration commands to a simulated switch's running configuration, as one change by `user`.

    Return the notes on lines that had no effect, or a further one. A last line `write memory` saves the switch.

    Raises:
        Refused: USAGE, a line cannot be applied or the switch rejects it. Nothing is changed.
    """
    text = "\n".join(lines)
    earlier, _, last = text.rstrip().rpartition("\n")
    if not _SAVE.fullmatch(last):
        return _configure(switch, text, user)

    notes = _configure(switch, earlier, user) if earlier.strip() else []
    switch.save()
    return notes


def _configure(switch: SimulatedSwitch, text: str, user: str) -> list[str]:
    profile = switch.profile
    observed = IMPORTER.parse(switch.read(), profile)
    before = import_configuration(observed, profile, keep_secrets=True).configuration
    own = assign_lines(read_ticket(text), {switch.name: (switch.name,)})[switch.name]
    result = apply_ticket(before, own, None, profile)
    try:
        desired = render_configuration(result.configuration, profile)
    except InvalidConfiguration as error:
        first = error.diagnostics[0]
        line = result.find_line(build_data_tree(TABLES, result.configuration).find_by_pointer(first.pointer).key)
        raise build_refusal([(line, first.message)], subject=switch.name) from None

    # A plan removes only what it owns, and at a console that is everything.
    owned = compute_plan(render_configuration(before, profile), observed, Ownership()).ownership
    try:
        switch.edit(build_edit(compute_plan(desired, observed, owned)), user=user, is_checked=True)
    except RpcFailure as failure:
        message = f"the switch rejected the commands: {failure}"
        raise Refused(message, code=ErrorCode.USAGE, subject=switch.name, hint="correct the value") from None
    return [f"line {number}: {note}" for number, note in result.notes]
