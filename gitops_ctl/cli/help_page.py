"""Lay out the help of a command: its purpose, examples, the details, and then its options."""

import inspect
from collections.abc import Sequence
from typing import Final

import click

from gitops_ctl.cli.default_group import DefaultGroup
from gitops_ctl.cli.help_tables import EVERYDAY_OPTIONS, EXAMPLES

_MAX_EXAMPLES: Final = 2
_CLUSTER_FLAGS: Final = frozenset({"--kubeconfig", "--context", "--namespace"})


def render_help(context: click.Context, *, is_whole: bool) -> str:
    """Return the text of `--help`, or with `is_whole` that of `--help-all`, which describes every option."""
    command = context.command
    name = context.command_path.partition(" ")[2]
    purpose, _, details = inspect.cleandoc(command.help or "").partition("\n\n")

    formatter = context.make_formatter()
    command.format_usage(context, formatter)
    _write_text(formatter, purpose)
    _write_examples(formatter, name)
    _write_text(formatter, details)
    command.format_arguments(context, formatter)
    _write_options(formatter, context, name, is_whole=is_whole)
    if isinstance(command, click.Group):
        command.format_commands(context, formatter)
    command.format_epilog(context, formatter)
    return formatter.getvalue().rstrip("\n")


def _write_text(formatter: click.HelpFormatter, text: str) -> None:
    if text:
        formatter.write_paragraph()
        with formatter.indentation():
            formatter.write_text(text)


def _write_examples(formatter: click.HelpFormatter, name: str) -> None:
    examples: list[tuple[str, str]] = []
    for command, rows in EXAMPLES.items():
        if command == name or command.startswith(f"{name} "):
            examples += rows.items()
    if not examples:
        return

    formatter.write_paragraph()
    for line, purpose in examples[:_MAX_EXAMPLES]:
        # Not wrapped, so that it can be pasted.
        formatter.write(f"    # {purpose}\n    gitops-ctl {line}\n")


def _write_options(formatter: click.HelpFormatter, context: click.Context, name: str, *, is_whole: bool) -> None:
    command = context.command
    if isinstance(command, DefaultGroup):  # `plan` takes the options of `plan commit`
        name = f"{name} {command.default}"
        command = command.get_command(context, command.default) or command

    options = [item for item in command.get_params(context) if isinstance(item, click.Option) and not item.hidden]
    cluster = [option for option in options if _CLUSTER_FLAGS.intersection(option.opts)]
    if is_whole or len(cluster) == 1:  # a namespace alone chooses no cluster, as in `init`
        cluster = []
    options = [option for option in options if option not in cluster]

    if not is_whole and name in EVERYDAY_OPTIONS:
        everyday = {*EVERYDAY_OPTIONS[name].split(), "--help", "--help-all"}
        options = [option for option in options if everyday.intersection(option.opts)]

    with formatter.section("Options"):
        formatter.write_dl([record for option in options if (record := option.get_help_record(context))])
        if cluster:
            formatter.write(f"  {_describe_cluster_options(cluster)}\n")


def _describe_cluster_options(options: Sequence[click.Option]) -> str:
    flags = ", ".join("/".join(option.opts) for option in options)
    required = [option.opts[0] for option in options if option.required]
    note = f"{', '.join(required)} is required" if required else "see --help-all"
    return f"{flags}  Cluster to use; {note}."
