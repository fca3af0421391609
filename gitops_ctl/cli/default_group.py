"""A click group with a default subcommand."""

import click


class DefaultGroup(click.Group):
    """A Click group that runs the subcommand named by the attribute `default` if the arguments name no subcommand."""

    default = ""
    runs_without_arguments = True

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        return super().get_command(ctx, cmd_name) or self.commands[self.default]

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        return super().resolve_command(ctx, args if args[0] in self.commands else [self.default, *args])

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        own = {"-h", "--help"}
        is_short = args[0][:1] == "-" and not own & set(args) if args else self.runs_without_arguments
        return super().parse_args(ctx, [self.default, *args] if is_short else args)
