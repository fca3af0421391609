"""Give a command the short `--help` and the whole `--help-all`. Their texts are imported only when one is asked for."""

import sys
from typing import Final

import click

from gitops_ctl.cli.output import echo

_SHOWS_ALL: Final = f"{__name__}.shows_all"


class _HelpContext(click.Context):
    def get_help(self) -> str:
        from gitops_ctl.cli.help_page import render_help  # noqa: PLC0415 - keeps the start of each command fast

        return render_help(self, is_whole=is_all_asked(self))


def prepare_help(command: click.Command) -> None:
    """Set up the help of a command and its subcommands. A group that imports a subcommand late calls this for it."""
    if command.context_class is _HelpContext:
        return
    command.context_class = _HelpContext
    command.params.append(build_help_all_option("List every option and exit."))
    # Click would cut the summary off at the terminal's width, in the help of its group.
    command.short_help = command.get_short_help_str(limit=sys.maxsize)

    if isinstance(command, click.Group):
        for subcommand in command.commands.values():
            prepare_help(subcommand)


def build_help_all_option(description: str) -> click.Option:
    """Return the option `--help-all`."""
    return click.Option(
        ["--help-all"], is_flag=True, is_eager=True, expose_value=False, callback=_show_all, help=description
    )


def is_all_asked(context: click.Context) -> bool:
    """Return True if the help is written for `--help-all`."""
    return _SHOWS_ALL in context.meta


def _show_all(context: click.Context, _option: click.Parameter, is_given: bool) -> None:
    if is_given and not context.resilient_parsing:
        context.meta[_SHOWS_ALL] = True
        echo(*context.get_help().splitlines())
        context.exit()
