"""`gitops-ctl plan` without a subcommand: show what `commit` would send, and change nothing."""

import shlex
import sys
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext, redirect_stdout
from pathlib import Path

import click

from gitops_ctl.cli.checkout_options import checkout_option, policy_path_option
from gitops_ctl.cli.commit.checks import hold_back_output
from gitops_ctl.cli.commit.command import enforce_option, unconfirmed_option
from gitops_ctl.cli.commit.flow import preview_change
from gitops_ctl.cli.commit.late_answer import plan_late_answer
from gitops_ctl.cli.commit.removals import deleted_values_option
from gitops_ctl.cli.connection import ClusterTarget, cluster_options
from gitops_ctl.cli.nac.diff_output import encode_diff
from gitops_ctl.cli.namesakes import format_command, format_device_diff, has_device
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.devices.config.explain.text import name_devices
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.changes.preview import ChangePreview

_EXIT_CHANGES = 2


class _PlanCommitCommand(click.Command):
    """Keeps its arguments, so that it can name the `commit` command that does what it has shown."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        ctx.obj = format_command(["commit", *_drop_output_option(args)])
        return super().parse_args(ctx, args)


def _drop_output_option(args: list[str]) -> list[str]:
    """Return the arguments without `-o`, which `commit` does not have."""
    names = ("-o", "--output")
    pairs = zip(["", *args], args, strict=False)
    return [word for earlier, word in pairs if earlier not in names and not word.startswith(names)]


@click.command(
    "commit", cls=_PlanCommitCommand, short_help="Show what `commit` would send to each device (the default)."
)
@click.argument("devices", nargs=-1, metavar="[DEVICE]...")
@enforce_option
@unconfirmed_option
@deleted_values_option
@output_option
@policy_path_option
@checkout_option
@cluster_options
def plan_commit(  # noqa: PLR0913 - one for each option
    *,
    devices: tuple[str, ...],
    enforce: bool,
    unconfirmed: tuple[str, ...],
    deleted_values: str | None,
    output: OutputFormat,
    policy_path: str,
    directory: Path,
    target: ClusterTarget,
) -> int:
    """Show what `gitops-ctl commit` would send to each device, if it were given the same options.

    It starts with who would lose the network, and shows each edit as data and as IOS commands. The data is resolved
    and checked, but no file, branch or device changes. If Git names a signing key, the change is also tried against the trust policy.

    Exit code: 2 if there is something to commit, 0 if there is nothing, 1 if it would be refused.
    """
    if devices and not enforce:
        raise _build_argument_error(devices[0], directory)

    enforced = devices if enforce else None
    with open_checkout(directory) as checkout, pause_gc():
        with nullcontext() if output.is_table else _hide_text():
            preview = preview_change(
                checkout,
                target,
                policy_path=policy_path,
                enforced=enforced,
                unconfirmed=unconfirmed,
                edits=plan_late_answer(checkout, devices, deleted_values, target),
                deleted_values=deleted_values,
            )
        if not output.is_table:
            _write_plan(preview or ChangePreview([], [], []), output)

    if preview is None:
        return 0
    if output.is_table:
        echo("", f"Nothing was changed. To sign this, run `{click.get_current_context().obj}`.")
    return _EXIT_CHANGES


@contextmanager
def _hide_text() -> Iterator[None]:
    """Keep the text of the preview from a script's stdout. If the change is refused, it goes to stderr."""
    with redirect_stdout(sys.stderr), hold_back_output():
        yield


def _write_plan(preview: ChangePreview, form: OutputFormat) -> None:
    network = preview.network
    data: dict[str, JsonValue] = {
        "consequences": network.to_json() if network else [],
        "accessLists": network.encode_list_edits() if network else [],
        "held": bool(network and network.is_held),
        "waits": network.encode_waits() if network else [],
        "devices": [encode_diff(diff) for diff in preview.diffs],
        "notes": [line for line in (*preview.caveats, *preview.schedule) if line],
    }
    write_result(CommandResult("Plan", data, Table((), ()), tuple(name_devices(preview.diffs))), form=form)


def _build_argument_error(word: str, directory: Path) -> Refused:
    """Return the error for a word that is no subcommand and comes without --enforce."""
    if has_device(directory, word):
        message = "DEVICE needs --enforce; the plan always has the edits of all devices"
        hint = f"to see those of one, run `{format_device_diff(directory, word)}`"
    else:
        message = f"{shlex.quote(word)} is neither a command of `plan` nor a device of this checkout"
        hint = "run `gitops-ctl plan` alone, `gitops-ctl plan rollout FILE` or `gitops-ctl plan topology`"
    return Refused(message, code=ErrorCode.USAGE, hint=hint)
