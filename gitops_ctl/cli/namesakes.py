"""Hints for a user who ran `diff`, `approve` or `restore`, and meant the command of that name in another group.

The other command is only named, never run: a guess must not approve or edit anything.
"""

import shlex
from collections.abc import Sequence
from pathlib import Path

import click

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, Refused


class NamesakeCommand(click.Command):
    """A command whose usage errors name another command, if the arguments were meant for that one."""

    def suggest_namesake(self, context: click.Context, arguments: list[str]) -> str:
        """Return the hint for arguments that this command refused, or "" if they are only mistyped."""
        raise NotImplementedError

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        try:
            return super().parse_args(ctx, list(args))  # click empties the list
        except click.UsageError as error:
            if hint := self.suggest_namesake(ctx, args):
                raise Refused(error.format_message(), code=ErrorCode.USAGE, hint=hint) from error
            raise


class DiffCommand(NamesakeCommand):
    """Points from `diff` to `nac diff`."""

    def suggest_namesake(self, context: click.Context, arguments: list[str]) -> str:
        # `nac diff` takes a device as an option, so try each word as its value.
        with_device = ([*arguments[:index], "--device", *arguments[index:]] for index in range(len(arguments)))
        for candidate in (arguments, *with_device):
            words = ["nac", "diff", *candidate]
            parsed = _parse_command(context, words)
            if parsed and (candidate is arguments or _names_device(parsed)):
                return f"`diff` compares Kubernetes objects; for switches, run `{format_command(words)}`"
        return ""


class RestoreCommand(NamesakeCommand):
    """Points from `restore` to `nac restore`."""

    def suggest_namesake(self, context: click.Context, arguments: list[str]) -> str:
        start = "`restore` takes a backup file; for an earlier configuration of a switch, run"
        if not arguments:
            return f"{start} `gitops-ctl nac restore DEVICE --to WHEN`"

        words = ["nac", "restore", *arguments]
        if _parse_command(context, words):
            return f"{start} `{format_command(words)}`"

        # Without --to, only the checkout can tell a device from a mistyped file.
        words += ["--to", "WHEN"]
        parsed = _parse_command(context, words)
        if parsed and _names_device(parsed):
            listing = ["history", parsed.params["device"], *_list_checkout_option(parsed.params["directory"])]
            return (
                f"{start} `{format_command(words)}`, with an age such as 2h or an id from `{format_command(listing)}`"
            )
        return ""


class ApproveCommand(NamesakeCommand):
    """Points from the approval of a rollout's file to `upgrade --approve`."""

    def suggest_namesake(self, context: click.Context, arguments: list[str]) -> str:
        words = ["review", "approve", *arguments]
        parsed = _parse_command(context, words)
        if parsed is None or Path(parsed.params["name"]).suffix in (".yaml", ".yml", ".json"):
            return ""

        upgrade = format_command(["upgrade", "--approve", *_list_checkout_option(parsed.params["directory"])])
        return f"this command takes the file of a rollout; for an upgrade that waits, run `{upgrade}`"


def format_command(words: Sequence[str]) -> str:
    """Return a command line of gitops-ctl that can be pasted into a shell."""
    return shlex.join(["gitops-ctl", *words])


def format_device_diff(directory: Path, device: str = "") -> str:
    """Return the `nac diff` command that shows the edits of a checkout, for one device or all."""
    words = ["nac", "diff", *_list_checkout_option(directory)]
    if device:
        words += ["--device", device]
    return format_command(words)


def has_device(directory: Path, name: str = "") -> bool:
    """Return True if the checkout that contains `directory` has a resolved file of this device, or else of any."""
    # Only a hint needs these, and they are slow to import.
    from gitops_ctl.trust.checkout import open_checkout  # noqa: PLC0415
    from gitops_ctl.workflows.projects.trees import find_resolved_files, open_work_tree  # noqa: PLC0415

    try:
        with open_checkout(directory) as checkout:
            resolved = find_resolved_files(open_work_tree(checkout.path))
    except GitopsError, OSError:  # the caller goes on without the hint
        return False

    known = {Path(path).stem for paths in resolved.devices.values() for path in paths}
    return build_object_name(name) in known if name else bool(known)


def _names_device(parsed: click.Context) -> bool:
    return has_device(parsed.params["directory"], parsed.params["device"])


def _list_checkout_option(directory: Path) -> list[str]:
    return [] if directory == Path() else ["-C", str(directory)]


def _parse_command(context: click.Context, words: Sequence[str]) -> click.Context | None:
    """Parse another command line without running it. Return None if its command would refuse the arguments."""
    command: click.Command | None = context.find_root().command
    arguments = list(words)
    while isinstance(command, click.Group):
        command = command.get_command(context, arguments.pop(0))
    if command is None or command is context.command:
        return None

    try:
        return command.make_context(command.name, arguments, help_option_names=[])
    except click.UsageError:
        return None
