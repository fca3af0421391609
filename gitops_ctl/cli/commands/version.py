"""`gitops-ctl version`: print the versions of gitops-ctl and Python."""

import platform

import click

from gitops_ctl import __version__
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, output_option, write_result


@click.command()
@output_option
def version(output: OutputFormat) -> None:
    """Print the versions of gitops-ctl and Python."""
    table = Table(("GITOPS-CTL", "PYTHON"), ((__version__, platform.python_version()),))
    data = {"version": __version__, "python": platform.python_version()}
    write_result(CommandResult("Version", data, table, (__version__,)), form=output)
