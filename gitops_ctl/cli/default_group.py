"""A click group with a default subcommand."""

import click
from click.shell_completion import CompletionItem


class DefaultGroup(click.Group):
    """A Click group that runs the subcommand named by the attribute `default` if the arguments name no subcommand."""

    default = ""
    runs_without_arguments = True

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        return super().get_command(ctx, cmd_name) or self.commands[self.default]

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        return super().resolve_command(ctx, args if args[0] in self.list_commands(ctx) else [self.default, *args])

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        if args:
            is_short = args[0].startswith("-") and args[0] not in ("-h", "--help", "--help-all")
        else:  # while the first word is completed, it may still become a subcommand
            is_short = self.runs_without_arguments and not ctx.resilient_parsing
        return super().parse_args(ctx, [self.default, *args] if is_short else args)

    def shell_complete(self, ctx: click.Context, incomplete: str) -> list[CompletionItem]:
        if incomplete.startswith("-") and (default := self.get_command(ctx, self.default)):
            return default.shell_complete(ctx, incomplete)
        return super().shell_complete(ctx, incomplete)
