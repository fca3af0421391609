"""The `nac` command group."""

import importlib
from typing import Final

import click

from gitops_ctl.cli.help_options import prepare_help

SUBCOMMANDS: Final = (
    "adopt",
    "coverage",
    "diff",
    "explain",
    "history",
    "import",
    "mask-history",
    "remove-foreign",
    "render",
    "repair-history",
    "resolve",
    "restore",
    "schema",
)


class NacGroup(click.Group):
    """The `nac` command group. It imports subcommands on use, so offline ones do not load the NETCONF libraries."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        return list(SUBCOMMANDS)

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        if cmd_name not in SUBCOMMANDS:
            return None
        module = importlib.import_module(f"gitops_ctl.cli.nac.{cmd_name.replace('-', '_')}_command")
        command: click.Command = module.command
        prepare_help(command)
        return command


@click.group(cls=NacGroup)
def nac() -> None:
    """Resolve, inspect and import Network as Code data for IOS-XE and IOS-XR devices."""
