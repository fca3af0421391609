"""`gitops-ctl commit`: show what the edited Network as Code data changes on each device, and sign a commit of it."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import click

from gitops_ctl.cli.checkout_options import checkout_option, policy_path_option
from gitops_ctl.cli.commit.flow import CommitRequest, commit_change
from gitops_ctl.cli.commit.late_answer import plan_late_answer
from gitops_ctl.cli.commit.outages import allow_outage_option
from gitops_ctl.cli.commit.removals import deleted_values_option
from gitops_ctl.cli.connection import cluster_options
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.trust.checkout import open_checkout

enforce_option = click.option(
    "--enforce", is_flag=True, help="From now on, write to each DEVICE or controller. Default: all that are not paused."
)
unconfirmed_option = click.option(
    "--allow-unconfirmed",
    "unconfirmed",
    metavar="DEVICE",
    multiple=True,
    help="From now on, write to DEVICE even though it cannot roll back. Repeatable.",
)


def commit_options(function: Callable[..., Any]) -> Callable[..., Any]:
    """Add `-C`, and the options that make up a `CommitRequest`, which the command receives as `request`."""
    message = click.option("-m", "--message", default="", help="Commit message. Default: one that names the change.")
    yes = click.option("-y", "--yes", is_flag=True, help="Do not ask for confirmation.")
    push = click.option("--push", is_flag=True, help="Push the branch afterwards, if the controller reads a remote.")
    function = group_options("request", CommitRequest)(function)
    return message(yes(deleted_values_option(push(policy_path_option(checkout_option(cluster_options(function)))))))


@click.command()
@click.argument("devices", nargs=-1, metavar="[DEVICE]...")
@enforce_option
@unconfirmed_option
@allow_outage_option
@click.option("--emergency", metavar="REASON", help="Sign the uncommitted revert of a recent change without a review.")
@commit_options
def commit(
    devices: tuple[str, ...],
    enforce: bool,
    unconfirmed: tuple[str, ...],
    emergency: str | None,
    directory: Path,
    request: CommitRequest,
) -> None:
    """Resolve and check the edited data, show what changes on each device, and sign a commit.

    The commit has every edit of a tracked file, new data files, and the resolved files. Before you are asked, it is
    tried against the trust policy. Until it is made, no file and nothing in the index changes. Git hooks do not run.

    The preview starts with who would lose the network. The controller holds an outage until a signed consent names it,
    and this command offers to add that.

    If review is on, the commit goes to a branch review/NAME, which is pushed, and waits for `gitops-ctl review approve`.
    With a forge, a commit on a work branch stays there, for a pull request.

    With --emergency, a person who has that verb commits `git revert -m 1 --no-commit COMMIT` without a review.

    Exit code: 0 if it is committed or proposed, or there is nothing to commit, 1 if it is refused.
    """
    if devices and not enforce:
        raise click.UsageError("DEVICE needs --enforce; the commit always has the edits of all devices")
    if emergency is not None and (enforce or unconfirmed or request.allow_outage or request.deleted_values):
        raise click.UsageError("--emergency only reverts: it cannot enforce, consent to anything, or remove values")
    with open_checkout(directory) as checkout, pause_gc():
        if emergency is not None:
            from gitops_ctl.cli.commit.emergency import commit_emergency  # noqa: PLC0415 - it loads the GitSource's code

            commit_emergency(checkout, request, emergency)
            return
        enforced = devices if enforce else None
        edits = plan_late_answer(checkout, devices, request.deleted_values, request.target)
        commit_change(checkout, request, edits=edits, enforced=enforced, unconfirmed=unconfirmed)
