"""`gitops-ctl version`: print the versions of gitops-ctl and Python."""

import platform

import click

from gitops_ctl import __version__
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.libraries import list_missing_libraries


@click.command()
@output_option
def version(output: OutputFormat) -> None:
    """Print the versions of gitops-ctl and Python."""
    table = Table(("GITOPS-CTL", "PYTHON"), ((__version__, platform.python_version()),))
    missing = list_missing_libraries()
    packages = [library.package for library in missing]
    data: JsonObject = {"version": __version__, "python": platform.python_version(), "missingLibraries": packages}
    write_result(CommandResult("Version", data, table, (__version__,)), form=output)

    if output.is_table:
        for library in missing:
            echo(f"note: {library.package} is not installed, so these do not run: {library.features}", err=True)
