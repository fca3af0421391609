"""`gitops-ctl completion SHELL`: print a shell completion script."""

import click
from click.shell_completion import get_completion_class

from gitops_ctl.cli.main import PROGRAM, cli

_SHELLS = ("bash", "fish", "zsh")


@click.command()
@click.argument("shell", type=click.Choice(_SHELLS))
def completion(shell: str) -> None:
    """Print the completion script for SHELL.

    For bash, run `source <(gitops-ctl completion bash)`. `kubectl gitops-ctl` needs no script.
    """
    result = get_completion_class(shell)
    assert result is not None
    click.echo(result(cli, {}, PROGRAM, "_GITOPS_CTL_COMPLETE").source())  # noqa: TID251
