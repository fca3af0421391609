"""`gitops-ctl notify-test`: validate a file of notification endpoints, and send a test message to each."""

import asyncio
from pathlib import Path

import click

from gitops_ctl.api.names import API_VERSION
from gitops_ctl.app.notify.model import Notification, NotificationSubject, NotifiedProblem, Topic
from gitops_ctl.app.notify.options import load_settings
from gitops_ctl.app.notify.sender import ChildSender
from gitops_ctl.cli.output import echo, report_error
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import TransientError
from gitops_ctl.core.ids import NamespacedName


@click.command("notify-test")
@click.argument("file", type=click.Path(dir_okay=False, path_type=Path))
@click.option("--endpoint", "names", multiple=True, help="Send only to the endpoint with this name. Repeatable.")
def notify_test(file: Path, names: tuple[str, ...]) -> int:
    """Validate a file of notification endpoints, and send a test message to each.

    No cluster is needed. The exit code is 1 if a message was not delivered.
    """
    settings, clock = load_settings(file), SystemClock()
    known = [endpoint.name for endpoint in settings.endpoints]
    if unknown := [name for name in names if name not in known]:
        raise click.UsageError(f"{file} has no endpoint {unknown[0]!r}, only: {', '.join(known)}")
    subject = NotificationSubject(API_VERSION, "Sync", NamespacedName("example", "example"), "")
    problem = NotifiedProblem(Topic.TEST, "Test", "notifications reach this endpoint")
    code = 0
    for endpoint in settings.endpoints:
        if names and endpoint.name not in names:
            continue
        try:
            asyncio.run(ChildSender(clock)(endpoint, [Notification(subject, problem, clock.wall())], settings.cluster))
            echo(f"{endpoint.name}: delivered")
        except TransientError as error:
            error.subject, error.hint, code = str(file), "correct the endpoint, or make it reachable", 1
            report_error(error)
    return code
