"""`gitops-ctl forge connect`: move a followed repository to a forge."""

import os
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Final

import click

from gitops_ctl.cli.checkout_options import checkout_option
from gitops_ctl.cli.commit.flow import CommitRequest, commit_change
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, run_with_client
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.cli.prepare_change import print_change
from gitops_ctl.cli.upgrade_rule import print_rule_offer, upgrade_rule_option
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, Refused
from gitops_ctl.core.tls import build_client_context
from gitops_ctl.git.forge.address import parse_project_url
from gitops_ctl.git.forge.http import ForgeHttpClient
from gitops_ctl.git.forge.rest import validate_token
from gitops_ctl.git.forge.settings.problems import SettingProblem
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.trust.checkout import Checkout, open_checkout
from gitops_ctl.trust.committing import commit_files
from gitops_ctl.workflows.forge.preparation import (
    ConnectPlan,
    ConnectPreparation,
    ConnectRequest,
    fetch_followed_source,
)

TOKEN_VARIABLE: Final = "GITOPS_CTL_FORGE_TOKEN"  # noqa: S105 - the name of a variable
_FILE: Final = click.Path(exists=True, dir_okay=False, path_type=Path)
_MESSAGE: Final = "Connect the forge"


@dataclass(frozen=True, slots=True)
class _ForgeOptions:
    """The options of `forge connect` that describe the forge, before their files are read."""

    url: str
    accounts: tuple[str, ...]
    token_file: Path | None
    ca_file: Path | None
    forge_key: Path | None
    allow_squash: bool
    upgrade_rule: bool | None
    provider: str | None
    base_url: str


@click.group()
def forge() -> None:
    """Work by pull request on GitHub, GitLab, Gitea or Forgejo."""


@forge.command()
@click.argument("url", default="")
@click.option(
    "--account",
    "accounts",
    metavar="[PERSON=]LOGIN",
    multiple=True,
    help="Your login at the forge, or that of another person of the trust policy. Repeatable.",
)
@click.option("--token-file", type=_FILE, help=f"The controller's token. Default: {TOKEN_VARIABLE}, or a prompt.")
@click.option("--ca-file", type=_FILE, help="CA certificates of the forge, in PEM. Default: those of the system.")
@click.option("--forge-key", type=_FILE, help="Public key of the forge's merges. Default: the one that it publishes.")
@click.option("--allow-squash", is_flag=True, help="Also accept squash merges, which only their reviews authorize.")
@upgrade_rule_option
@click.option("--provider", type=click.Choice(("github", "gitlab", "gitea")), help="Default: the server is asked.")
@click.option("--base-url", default="", help="The forge's start page, for a GitLab that is installed below a path.")
@click.option("--timeout", type=click.FloatRange(1), default=60.0, show_default=True, help="Seconds to wait.")
@click.option("-y", "--yes", is_flag=True, help="Do not ask for confirmation.")
@checkout_option
@cluster_options
@group_options("options", _ForgeOptions)
def connect(*, directory: Path, target: ClusterTarget, yes: bool, timeout: float, options: _ForgeOptions) -> None:
    """Move this repository to the project at URL, and have the controller check its pull requests.

    It shows its plan, and asks. It then adds the forge's key and the accounts to the trust policy, pushes the branch,
    and gives the controller the token. The token's account gets the controller's public signing key. The trust root
    stays. It names each setting of the forge that would stop the source, and changes none.

    Run it again, also without URL, to complete a run, add an account, or renew the token or the forge's key.

    Exit code: 0 if the controller follows the forge, 1 otherwise.
    """
    request = _build_request(options)
    with open_checkout(directory) as checkout:
        plan = run_with_client(target, partial(_plan, checkout, request, target.namespace))
        _confirm_plan(plan, is_confirmed=yes)

        # The proposer's key is stored before the policy names it, so that an interrupted run does not lose it.
        run_with_client(target, plan.cluster.store_credentials)
        unregistered = run_with_client(target, partial(_register_proposer, plan))
        edits = {plan.policy_path: plan.policy_after}
        if plan.changes_policy and not plan.needs_review:
            commit_files(checkout.path, edits, message=_MESSAGE)

        # The source moves only once the forge has its history.
        plan.remote.push(plan.branch)
        head = checkout.commit("HEAD")
        run_with_client(target, partial(plan.cluster.apply, commit=head, timeout_s=timeout))
        echo(f"Connected: the controller has accepted {head[:12]} from {plan.cluster.url}.")

        if plan.changes_policy and plan.needs_review:
            commit_change(checkout, CommitRequest(_MESSAGE, yes, True, plan.policy_path, target), edits=edits)

    _print_problems([*plan.problems, *filter(None, [unregistered])])
    if not plan.needs_review:
        echo(
            "",
            "Review is off. Before you protect the branch, run `gitops-ctl review on NAME --key FILE --forge-account LOGIN`.",
        )


def _build_request(options: _ForgeOptions) -> ConnectRequest:
    token = read_token(options.token_file)
    if options.ca_file:
        require_certificates(options.ca_file)

    accounts = {}
    for text in options.accounts:
        person, _, login = text.rpartition("=")
        if not login or login in accounts:
            raise click.UsageError(f"--account {text}: name each login once, as LOGIN or PERSON=LOGIN")
        accounts[login] = person

    return ConnectRequest(
        url=parse_project_url(options.url) if options.url else "",
        provider=options.provider or "",
        base_url=options.base_url,
        token=token,
        ask_token=ask_token,
        ca_file=options.ca_file,
        forge_key=options.forge_key.read_text(errors="replace") if options.forge_key else "",
        accounts=accounts,
        allow_squash=options.allow_squash,
        upgrade_rule=options.upgrade_rule,
    )


def read_token(file: Path | None) -> str:
    """Return the token of `--token-file`, else that of the environment, else ""."""
    return validate_token(file.read_text(errors="replace")) if file else os.environ.get(TOKEN_VARIABLE, "")


def require_certificates(file: Path) -> None:
    """Refuse a `--ca-file` that has a private key, or no certificate."""
    data = file.read_bytes()
    if b"PRIVATE KEY" in data:
        raise click.UsageError(f"--ca-file {file} has a private key; pass only the certificates")
    try:
        build_client_context(data)
    except (OSError, ValueError) as error:
        raise click.UsageError(f"--ca-file {file} has no certificate in PEM") from error


def ask_token() -> str:
    """Prompt for the token. Without a terminal, that is a usage error."""
    if not sys.stdin.isatty():
        raise click.UsageError(f"the controller needs a token: pass --token-file, or set {TOKEN_VARIABLE}")
    return str(click.prompt("Token of the controller's account", hide_input=True, err=True))


async def _plan(checkout: Checkout, request: ConnectRequest, namespace: str, client: KubeClient) -> ConnectPlan:
    source = await fetch_followed_source(client, checkout, namespace=namespace)
    async with ForgeHttpClient(clock=client.clock) as http:
        try:
            return await ConnectPreparation(client, http, checkout, source, request).plan()
        except GitopsError as error:
            if error.code not in (ErrorCode.FORGE_UNAVAILABLE, ErrorCode.CERTIFICATE_REFUSED):
                raise
            hint = "check the URL; if the forge has a CA of its own, pass --ca-file"
            raise BlockedError(error.message, code=error.code, hint=hint) from error


async def _register_proposer(plan: ConnectPlan, client: KubeClient) -> SettingProblem | None:
    if plan.cluster.proposer is None:
        return None
    async with ForgeHttpClient(clock=client.clock) as http:
        return await plan.cluster.proposer.register(plan.cluster.access, http)


def _confirm_plan(plan: ConnectPlan, *, is_confirmed: bool) -> None:
    if blocking := [problem for problem in plan.problems if problem.is_blocking]:
        _print_problems([problem for problem in plan.problems if problem is not blocking[0]])
        raise Refused(blocking[0].message, code=ErrorCode.USAGE, subject=blocking[0].setting, hint=blocking[0].fix)

    print_rule_offer(plan.upgrade_steps)
    if plan.changes_policy:
        print_change(Path(plan.policy_path), before=plan.policy_before, after=plan.policy_after)
    if steps := list(plan.describe()):
        echo("", "This will:", *(f"  - {step}" for step in steps), "")
        if not is_confirmed:
            confirm("Go on?", hint="in a script, pass --yes")


def _print_problems(problems: Sequence[SettingProblem]) -> None:
    for fix in dict.fromkeys(problem.fix for problem in problems):
        lines = [f"warning: {problem.setting}: {problem.message}" for problem in problems if problem.fix == fix]
        echo("", *lines, *f"  fix: {fix}".split("\n"), err=True)  # a key to paste has lines of its own
