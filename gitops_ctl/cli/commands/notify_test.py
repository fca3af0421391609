"""`gitops-ctl notify-test`: send a test message to the endpoints of a server, or to those of a file."""

from pathlib import Path

import click

from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.cli.output import echo, report_error
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused, TransientError
from gitops_ctl.core.tasks import run_loop
from gitops_ctl.jobs.notices import Topic
from gitops_ctl.notify.options import load_settings
from gitops_ctl.notify.trial import send_trial
from gitops_ctl.server.monitoring.trial import request_trial
from gitops_ctl.server.service.installation import require_root
from gitops_ctl.server.state import SystemDirectory, find_system


@click.command("notify-test")
@click.argument("file", required=False, type=click.Path(dir_okay=False, path_type=Path))
@click.option("--endpoint", "names", multiple=True, help="Send only to the endpoint with this name. Repeatable.")
@click.option(
    "--directory",
    type=click.Path(file_okay=False, readable=False, path_type=Path),
    help="State directory. Default: that of the server, or else that of `up`.",
)
def notify_test(file: Path | None, names: tuple[str, ...], directory: Path | None) -> int:
    """Send a test message to each notification endpoint.

    Without FILE, the running server sends it to the endpoints that it keeps, with its own user and proxy. With FILE,
    this command validates that file and sends the message itself; no cluster is needed.

    The exit code is 1 if a message was not delivered.
    """
    if file is not None and directory is not None:
        raise click.UsageError("give either FILE or --directory")
    system = SystemDirectory(directory.absolute()) if directory else find_system()
    path = file or _find_endpoints(system)

    settings = load_settings(path)
    known = [endpoint.name for endpoint in settings.endpoints]
    if not known:
        raise Refused(
            "it lists no endpoint, so nothing was sent", code=ErrorCode.NOTIFICATIONS_INVALID, subject=str(path)
        )
    if unknown := [name for name in names if name not in known]:
        raise click.UsageError(f"{path} has no endpoint {unknown[0]!r}, only: {', '.join(known)}")

    trial = send_trial(settings, names, clock=SystemClock()) if file else request_trial(system, names)
    failures = run_loop(trial)
    for name, failure in failures.items():
        if failure:
            hint = "correct the endpoint, or make it reachable"
            if file is None:
                hint = f"make the endpoint reachable, or correct your file and run `{_format_update(system)}`"
            report_error(TransientError(failure, code=ErrorCode.NOTIFICATION_FAILED, subject=str(path), hint=hint))
        else:
            echo(f"{name}: delivered")

    # The test message passes every filter.
    if file is None and not any(endpoint.wants(Topic.TROUBLE, SYSTEM_NAMESPACE) for endpoint in settings.endpoints):
        hint = f"let one have the topic {Topic.TROUBLE} and the namespace {SYSTEM_NAMESPACE}"
        echo(f"warning: no endpoint would hear of the server's own trouble, such as a full disk; {hint}", err=True)
    return 1 if any(failures.values()) else 0


def _find_endpoints(system: SystemDirectory) -> Path:
    if system.is_server:
        require_root()
    if not system.endpoints.exists():
        hint = f"run `{_format_update(system)}`, or test a file with `gitops-ctl notify-test FILE`"
        raise Refused("no notification endpoints are kept", code=ErrorCode.USAGE, subject=str(system.path), hint=hint)
    return system.endpoints


def _format_update(system: SystemDirectory) -> str:
    """Return the command that replaces the system's copy of the endpoints."""
    command = "sudo gitops-ctl server install" if system.is_server else system.format_command("up")
    return f"{command} --notifications-file FILE"
