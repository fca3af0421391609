"""`gitops-ctl schema`: print one JSON Schema of all kinds, or set up an editor with all schemas."""

import sys
from pathlib import Path

import click

from gitops_ctl.cli.output import echo
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.workflows.onboarding.editor import format_kinds_schema, plan_editor_setup, write_editor_files
from gitops_ctl.workflows.onboarding.repository import read_contents


@click.command()
@click.option("--write", is_flag=True, help="Write all schemas into this checkout, with settings for VS Code.")
def schema(*, write: bool) -> None:
    """Print one JSON Schema for all kinds of gitops-ctl, for completion and checks in an editor.

    It selects by apiVersion and kind, and accepts any other document. For raw Network as Code data, use `nac schema`.

    Use --write in a new clone and after an upgrade. Its files stay out of Git, and it changes no existing settings.
    """
    if not write:
        sys.stdout.write(format_kinds_schema())
        return

    checkout = Path(run_git("rev-parse", "--show-toplevel", directory=Path(), hint="run it in your checkout"))
    setup = plan_editor_setup(checkout, read_contents(checkout).roots, refresh=True)
    write_editor_files(checkout, setup)
    echo(*(f"wrote {name}" for name in setup.files))
    if setup.note:
        echo(f"note: {setup.note}", err=True)
