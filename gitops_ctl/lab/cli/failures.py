"""The `gitops-ctl lab` subcommands that disturb a simulated switch: a manual change, power off or on, a new chassis."""

from typing import Any

import click

from gitops_ctl.cli.output import echo
from gitops_ctl.cli.ticket_text import read_ticket_text
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.lab.cli.show import find_switch
from gitops_ctl.lab.devices.failures import send_request


@click.command()
@click.argument("name")
@click.argument("commands", nargs=-1)
@click.option("-u", "--user", default="operator", show_default=True, help="The user whom the switch reports.")
def configure(name: str, commands: tuple[str, ...], user: str) -> None:
    """Change the simulated switch NAME by hand, as an engineer on its console would.

    Each of COMMANDS is one line, as in `lab configure access-1 'vlan 10' 'name guests'`. Without any, the lines are read
    from stdin. It takes the commands that `gitops-ctl ticket` takes. Only a last line `write memory` saves to
    startup.
    """
    lines = [read_ticket_text(commands)]
    if not any(line.strip() for line in lines):
        raise click.UsageError("give at least one command, such as 'snmp-server location basement'")
    if not user or not user.isprintable():
        raise click.BadParameter("give a name of printable characters", param_hint="--user")
    notes = _send(name, "configure", lines=lines, user=user) or ()
    echo(f"{user} changed {name} by hand", *(f"note: {note}" for note in notes))


@click.command()
@click.argument("name")
def down(name: str) -> None:
    """Cut the power of the simulated switch NAME. Its neighbors lose their links to it."""
    was_up = _send(name, "set_power", is_on=False)
    echo(f"{name} {'is down' if was_up else 'was down already'}")


@click.command()
@click.argument("name")
def up(name: str) -> None:
    """Power the simulated switch NAME on again. It starts with its saved configuration."""
    was_down = _send(name, "set_power", is_on=True)
    echo(f"{name} {'is up' if was_down else 'was up already'}")


@click.command()
@click.argument("name")
def replace(name: str) -> None:
    """Put a blank chassis in the place of the simulated switch NAME.

    It has a new serial number and a new host key. Its configuration has only the address, the login and NETCONF.
    """
    chassis = _send(name, "replace")
    echo(
        f"{name} is a blank chassis now",
        f"  serial number: {chassis['serial']}",
        f"  host key: {chassis['hostKey']}",
    )


def _send(name: str, action: str, **arguments: object) -> Any:
    directory, _, switch = find_switch(name)
    if directory.kind == "recording":
        hint = "start the example switches with `gitops-ctl lab --example`"
        raise Refused("a recorded device can only be read here", code=ErrorCode.USAGE, subject=name, hint=hint)
    return send_request(directory, action, name=switch.name, **arguments)
