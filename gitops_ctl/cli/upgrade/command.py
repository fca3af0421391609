"""`gitops-ctl upgrade`: its options, and the choice of the step."""

import sys
from contextlib import redirect_stdout
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import Final

import click

from gitops_ctl.cli.checkout_options import checkout_option, policy_path_option
from gitops_ctl.cli.commit.flow import CommitRequest
from gitops_ctl.cli.commit.publishing import fetch_or_warn
from gitops_ctl.cli.connection import ClusterTarget, cluster_options
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, write_result
from gitops_ctl.cli.review.command import sign_with
from gitops_ctl.cli.session import open_cluster_session
from gitops_ctl.cli.upgrade.controls import cancel_upgrade, continue_upgrade, show_upgrades
from gitops_ctl.cli.upgrade.options import UpgradeOptions, build_request
from gitops_ctl.cli.upgrade.planning import UpgradeRequest, start_upgrade
from gitops_ctl.cli.upgrade.reviewing import approve_waiting
from gitops_ctl.cli.upgrade.session import UpgradeSession
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.trust.checkout import open_checkout

_FILE: Final = click.Path(exists=True, dir_okay=False, path_type=Path)


@dataclass(frozen=True, slots=True)
class _StepOptions:
    """The options that choose the step of an upgrade, and say how it is signed."""

    approve: bool
    continues: bool
    cancel: bool
    name: str
    accept_restarts: bool
    key: Path | None


@click.command()
@click.argument("image", type=_FILE, required=False)
@click.argument("devices", nargs=-1, metavar="[DEVICE]...")
@click.option("--group", multiple=True, metavar="GROUP", help="Upgrade the switches of this group. Repeatable.")
@click.option("--exclude", multiple=True, metavar="DEVICE", help="Leave this switch out. Repeatable.")
@click.option("--canary", multiple=True, metavar="DEVICE", help="Goes first. Default: one of each model series.")
@click.option("--at", metavar="TIME", help="Send the image now, and reload from TIME on: 22:00 or '2030-01-31 22:00'.")
@click.option("--until", metavar="TIME", help="Start no reload after TIME. Default: six hours after --at.")
@click.option("--repeat", is_flag=True, default=None, help="Reload at these hours each night, until all are done.")
@click.option(
    "--pause/--no-pause", default=None, help="Wait for --continue after the canaries. Default: without --at and review."
)
@click.option("--soak", metavar="DURATION", help="How long a switch must stay healthy. Default: 5m, a canary 10m.")
@click.option(
    "--at-once", type=click.IntRange(1, 100), help="Switches at a time. Default: `devicesAtOnce` of the Sync."
)
@click.option(
    "--ignore", multiple=True, metavar="NAME", help="A neighbor, port or setting that may be lost. Repeatable."
)
@click.option("--checksum", metavar="HEX", help="The MD5 or SHA-512 that Cisco publishes for IMAGE.")
@click.option("--url", metavar="URL", help="HTTPS address from which the controller downloads IMAGE.")
@click.option("--plan-only", is_flag=True, default=None, help="Commit and show the plan, but do not approve it.")
@click.option("--approve", is_flag=True, help="Show and approve the plan or proposal that waits.")
@click.option("--continue", "continues", is_flag=True, help="Go on after the canaries.")
@click.option("--cancel", is_flag=True, help="End the upgrade for good.")
@click.option("--name", default="", metavar="NAME", help="The upgrade that is meant, if there are several.")
@click.option("--accept-restarts", is_flag=True, help="With --yes, accept that hosted applications restart.")
@click.option("--key", type=_FILE, help="Your SSH key, if Git is not set up to sign with it here.")
@click.option("--timeout", type=click.FloatRange(min=1), default=120.0, help="Seconds without progress. Default: 120.")
@click.option("-m", "--message", default="", help="Text for the body of each commit, such as a ticket.")
@click.option("-y", "--yes", is_flag=True, help="Do not ask for confirmation.")
@policy_path_option
@checkout_option
@cluster_options
@click.option("-o", "--output", type=click.Choice(["json", "yaml"]), help="Output format. Progress goes to stderr.")
@group_options("options", UpgradeOptions)
@group_options("step", _StepOptions)
def upgrade(  # noqa: PLR0913 - one parameter per option
    *,
    image: Path | None,
    options: UpgradeOptions,
    step: _StepOptions,
    timeout: float,
    message: str,
    yes: bool,
    policy_path: str,
    directory: Path,
    target: ClusterTarget,
    output: str | None,
) -> None:
    """Upgrade each DEVICE, or all switches that it fits, to the IOS-XE image in the file IMAGE.

    It checks the image and the switches, shows the plan, and asks. No switch changes before the plan is approved. Each
    step is a signed commit, which is pushed if the controller reads a remote. After an interruption or a failed check,
    run the same command again. Without arguments, it shows where each upgrade stands.

    Exit code: 0 if the step is done or waits for a colleague, 1 if it is refused or a check failed.
    """
    _require_one_step(image, options, step)
    request = build_request(image, options, now=SystemClock().wall()) if image else None
    commits = CommitRequest(message, yes, True, policy_path, target)

    with open_checkout(directory) as checkout, open_cluster_session(commits.target) as cluster:
        session = UpgradeSession(checkout, cluster, commits, timeout)
        try:
            with redirect_stdout(sys.stderr if output else sys.stdout):
                _run_step(session, request, step, options)
        except GitopsError as error:
            session.report.setdefault("result", "Refused")
            session.report["error"] = {"code": error.code.label, "message": error.message}
            raise
        finally:
            if output:
                write_result(CommandResult("Upgrade", session.report, Table((), ())), form=OutputFormat(output))


def _require_one_step(image: Path | None, options: UpgradeOptions, step: _StepOptions) -> None:
    if sum((bool(image), step.approve, step.continues, step.cancel)) > 1:
        raise click.UsageError("give only one of IMAGE, --approve, --continue and --cancel")
    if image and step.name:
        raise click.UsageError("--name chooses an existing upgrade, so it does not go with IMAGE")
    if step.accept_restarts and (options.plan_only or not (image or step.approve)):
        raise click.UsageError("--accept-restarts is part of an approval")
    for name, value in asdict(options).items():
        if image is None and value not in (None, ()):
            raise click.UsageError(f"--{name.replace('_', '-')} needs IMAGE; a plan cannot be changed afterwards")


def _run_step(
    session: UpgradeSession, request: UpgradeRequest | None, step: _StepOptions, options: UpgradeOptions
) -> None:
    name = step.name
    if request is None and not (step.approve or step.continues or step.cancel):
        fetch_or_warn(session.branches)
        show_upgrades(session, name)
        return

    session.catch_up()
    accepts_restarts = step.accept_restarts
    with sign_with(session.checkout, step.key, session.policy):
        session.require_key()
        if request is not None:
            # With review on, going on after the canaries takes a review of its own.
            if options.pause is None and session.policy.requires_review:
                request = replace(request, settings=replace(request.settings, pauses=False))
            start_upgrade(session, request, plan_only=bool(options.plan_only), accepts_restarts=accepts_restarts)
        elif step.approve:
            approve_waiting(session, name, accepts_restarts=accepts_restarts)
        elif step.continues:
            continue_upgrade(session, name)
        else:
            cancel_upgrade(session, name)
