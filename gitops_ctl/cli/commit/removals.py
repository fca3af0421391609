"""Ask whether a commit removes or leaves the values that were deleted from the data while Git did not own them."""

import sys
from collections.abc import Sequence
from typing import Final

import click

from gitops_ctl.cli.output import echo, format_device_heading
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff
from gitops_ctl.devices.config.explain.text import fold_diffs

CHOICES: Final = ("remove", "leave")

deleted_values_option = click.option(
    "--deleted-values",
    type=click.Choice(CHOICES),
    help="What to do with values deleted from the data while Git did not own them. Default: ask. --yes gives no answer.",
)


def choose_removal(diffs: Sequence[DeviceDiff], choice: str | None, *, may_ask: bool) -> bool:
    """Return True if the commit is to remove such values. Without a `choice`, it lists them and asks.

    Raises:
        Refused: USAGE, there are such values, no choice, and nobody to ask.
    """
    affected = [diff for diff in diffs if diff.removable]
    if not affected or choice == "leave":
        return False

    echo("These values were deleted from the data while Git did not own them, so the devices may still have them:", "")
    lists = [DeviceDiff(diff.namespace, diff.name, diff.device, staying=diff.removable) for diff in affected]
    for devices, lines in fold_diffs(lists):
        # Each line starts with the sign for a value that stays, which is not decided yet.
        echo(*format_device_heading(devices), *(f"  {line.replace('=', '?', 1)}" for line in lines), "")

    if choice is None and not (may_ask and sys.stdin.isatty()):
        raise Refused(
            "nothing says whether the devices lose or keep the values above, so nothing was committed",
            code=ErrorCode.USAGE,
            hint="pass `--deleted-values remove` or `--deleted-values leave`; --yes gives no answer. "
            "If this command has no such option, commit your edits first with `gitops-ctl commit`",
        )
    if choice is None:
        question = "Remove them from the devices, or leave them there and stop managing them?"
        choice = click.prompt(question, type=click.Choice(CHOICES))
        echo("")
    return choice == "remove"


def report_left(diffs: Sequence[DeviceDiff]) -> None:
    """Say that such values stay, if there are any, and how to remove them."""
    if any(diff.removable for diff in diffs):
        echo(
            "The values that Git does not own stay on the devices, and are no longer managed. "
            "That is what `--deleted-values leave` commits; `--deleted-values remove` removes them instead. "
            "To remove one later, put a value back into the data, commit, and delete it again."
        )
