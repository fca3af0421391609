"""`gitops-ctl plan`: preview a commit, a software rollout or a scheduling change."""

from pkgutil import resolve_name
from typing import Final

import click

from gitops_ctl.cli.default_group import DefaultGroup
from gitops_ctl.cli.help_options import prepare_help
from gitops_ctl.core.system.gc_pause import pause_gc

_COMMANDS: Final = {
    "commit": "gitops_ctl.cli.commit.plan_command:plan_commit",
    "rollout": "gitops_ctl.cli.rollout.plan_command:rollout",
    "topology": "gitops_ctl.cli.scheduling.plan_command:topology",
}


class _PlanGroup(DefaultGroup):
    """Imports only the subcommand that is used, since each needs another domain."""

    default = "commit"

    def list_commands(self, ctx: click.Context) -> list[str]:
        return list(_COMMANDS)

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        with pause_gc():
            command: click.Command = resolve_name(_COMMANDS.get(cmd_name, _COMMANDS[self.default]))
        prepare_help(command)
        return command


@click.group(cls=_PlanGroup, subcommand_metavar="[COMMAND] [ARGS]...")
def plan() -> None:
    """Show what a commit would do before you make it.

    Without a command, this is `plan commit`: it shows what `gitops-ctl commit` would send to each device, and changes
    nothing. The options below are those of `plan commit`, whose help has the exit codes.
    """
