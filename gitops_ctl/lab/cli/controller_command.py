"""`gitops-ctl lab controller`."""

import shlex
from pathlib import Path

import click

from gitops_ctl.cli.connection import run_async
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.lab.controllers.state import USERNAME, ControllerLab
from gitops_ctl.lab.devices.example import EXAMPLE_PASSWORD
from gitops_ctl.network_controllers.installed_adapters import ADAPTERS
from gitops_ctl.workflows.projects.on_disk import find_checkout, find_root


@click.command()
@click.argument("controller_type", type=click.Choice([item.descriptor.type for item in ADAPTERS]), required=False)
@click.option("--project", type=click.Path(exists=True, path_type=Path), help="The project, if there are several.")
@output_option
def controller(controller_type: str | None, project: Path | None, output: OutputFormat) -> None:
    """Start a simulated network controller to onboard, in place of the last one.

    Inside a Network as Code project, it has the project's type and devices, and nothing is configured on it yet.
    """
    controller_type, sections = _read_project(controller_type, project)
    lab = ControllerLab()
    url = run_async(lab.start(controller_type, dict(sections), password=EXAMPLE_PASSWORD, clock=SystemClock()))

    files = {"passwordFile": str(lab.password_file), "caFile": str(lab.ca)}
    data: JsonObject = {"lab": lab.kind, "type": controller_type, "url": url, "username": USERNAME, **files}
    table = Table(("CONTROLLER", "URL"), ((controller_type, url),))
    write_result(CommandResult("Lab", data, table, (controller_type,)), form=output)
    if output.is_table:
        chosen = ("--project", str(project)) if project else ()
        command = shlex.join(("gitops-ctl", "onboard", f"lab={url}", "--ca-file", str(lab.ca), *chosen))
        echo("", f"Login: {USERNAME}, password {EXAMPLE_PASSWORD}", "", "next, in a copy of your project:")
        echo(f"  {command}", "  gitops-ctl lab stop")


def _read_project(controller_type: str | None, project: Path | None) -> tuple[str, JsonObject]:
    """Return the type of the controller, and the data of the project here; empty if there is none."""
    from gitops_ctl.cli.nac.resolve_controller import load_project  # noqa: PLC0415 - other lab commands need no adapter
    from gitops_ctl.workflows.onboarding.controller_project import list_places  # noqa: PLC0415

    types = {item.descriptor.stripe: item.descriptor.type for item in ADAPTERS}
    checkout = find_checkout(project or Path())
    found = list_places(checkout, find_root(project) if project else None)
    places = [place for place in found if place.product in types and controller_type in (None, types[place.product])]
    if len(places) > 1:
        raise click.UsageError("there are several projects here; choose one with --project, or by its type")
    if places:
        ((root, product),) = places
        return types[product], load_project(checkout / root, product).document.sections
    if controller_type is None:
        raise click.UsageError(f"there is no project here that tells the type; give one of {', '.join(types.values())}")
    return controller_type, {}
