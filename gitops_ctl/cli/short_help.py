"""A command whose `--help` lists only its everyday options."""

from collections.abc import Collection
from typing import Any, Final

import click

from gitops_ctl.cli.output import echo

_HELP_OPTIONS: Final = ("--help", "--help-all")


class ShortHelpCommand(click.Command):
    """Lists the options in `everyday` for `--help`, and all of them for `--help-all` and the reference."""

    def __init__(self, *arguments: Any, everyday: Collection[str], **settings: Any) -> None:
        super().__init__(*arguments, **settings)
        self.everyday = everyday
        self.params.append(
            click.Option(
                ["--help-all"],
                is_flag=True,
                is_eager=True,
                expose_value=False,
                callback=_show_all,
                help="List every option and exit.",
            )
        )

    def get_help_option(self, ctx: click.Context) -> click.Option | None:
        option = super().get_help_option(ctx)
        if option is not None:
            option.callback = _show_everyday
        return option

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        if not ctx.meta.get(__name__):
            super().format_options(ctx, formatter)
            return
        shown = {*self.everyday, *_HELP_OPTIONS}
        records = (option.get_help_record(ctx) for option in self.get_params(ctx) if shown.intersection(option.opts))
        with formatter.section("Options"):
            formatter.write_dl([record for record in records if record])


def _show_all(context: click.Context, _option: click.Parameter, is_given: bool) -> None:
    if is_given and not context.resilient_parsing:
        echo(*context.get_help().splitlines())
        context.exit()


def _show_everyday(context: click.Context, option: click.Parameter, is_given: bool) -> None:
    context.meta[__name__] = is_given
    _show_all(context, option, is_given)
