"""Render the help of each command."""

import itertools
from collections.abc import Iterator

import click

from gitops_ctl.cli.help_page import render_help
from gitops_ctl.cli.main import COMMANDS, SECTIONS, cli


def render_commands() -> dict[str, str]:
    """Return one page for each command with its subcommands, and an index in the order of `--help-all`."""
    pages = {}
    index = [
        "# Command line",
        "",
        "`gitops-ctl --help` lists the everyday commands, and `gitops-ctl --help-all` all of these.",
        "A command's `--help` has its everyday options. Its `--help-all` has every option, as these pages do.",
        "",
        "Exit codes: 0 for success or no differences, 1 for an error, 2 for differences.",
        "",
    ]
    for title, names in SECTIONS.items():
        index += [f"## {title}", "", "| Command | Purpose |", "|---|---|"]
        index += [*(f"| [`{name}`](cli/{name}.md) | {COMMANDS[name][1]} |" for name in names), ""]

    for name in itertools.chain(*SECTIONS.values()):
        pages[f"cli/{name}.md"] = "\n".join(_help(cli.get_command(click.Context(cli), name), f"gitops-ctl {name}"))
    return {"cli.md": "\n".join(index), **pages}


def _help(command: click.Command, path: str) -> Iterator[str]:
    context = click.Context(command, info_name=path, terminal_width=100)
    text = render_help(context, is_whole=True)
    yield from (f"{'#' * path.count(' ')} {path}", "", "```text", text, "```", "")
    if isinstance(command, click.Group):
        for name in command.list_commands(context):
            subcommand = command.get_command(context, name)
            yield from _help(subcommand, f"{path} {name}")
