"""`gitops-ctl trust`: create, change, show and test the trust policy of a checkout."""

import os
from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime
from pathlib import Path

import click

from gitops_ctl.cli.checkout_options import directory_option, policy_path_option
from gitops_ctl.cli.commands.trust_test import test
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.cli.setup.signing_key import read_keys
from gitops_ctl.cli.setup.trust_edit import add, add_key, add_person, add_rule
from gitops_ctl.cli.setup.trust_remove import remove_person, revoke_key
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.system.private_file import replace_file
from gitops_ctl.trust.checkout import find_checkout_root, open_checkout
from gitops_ctl.trust.policy import shadowed_rules, warnings
from gitops_ctl.trust.policy.lockout import HINT, find_lockout
from gitops_ctl.trust.policy.parser import TrustPolicy, load_policy
from gitops_ctl.trust.policy.public_keys import NamedKey, read_git_signing_key
from gitops_ctl.trust.policy.template import render_initial_policy
from gitops_ctl.workflows.checkout.files import normalize_repository_path


@click.group()
def trust() -> None:
    """Create, change, show and test a trust policy."""


@trust.command()
@click.option(
    "--key",
    "keys",
    metavar="NAME=FILE",
    multiple=True,
    help="A person and their public key (SSH or armored OpenPGP). Repeatable.",
)
@click.option(
    "--email", "emails", metavar="NAME=ADDRESS", multiple=True, help="Committer email address of a person. Repeatable."
)
@click.option("--force", is_flag=True, help="Overwrite an existing policy.")
@policy_path_option
@directory_option
def init(keys: Sequence[str], emails: Sequence[str], force: bool, policy_path: str, directory: Path) -> None:
    """Write an initial trust policy.

    The given people may edit, delete, consent, merge and change the policy. Verbs that act on devices are not granted;
    `trust add-rule` does that. Without --key, the person and key come from the git settings user.name,
    user.email and user.signingKey.
    """
    policy_path = normalize_repository_path(policy_path)
    target = find_checkout_root(directory) / policy_path
    if os.path.lexists(target) and not force:
        raise Refused(f"{target} already exists", code=ErrorCode.USAGE, hint="edit it, or pass --force")
    if keys:
        people = [NamedKey(*_parse_pair(text, "--key")) for text in keys]
    else:
        with open_checkout(directory) as checkout:
            people = [read_git_signing_key(checkout.path)]
    addresses = dict(_parse_pair(text, "--email") for text in emails)
    if unknown := sorted(addresses.keys() - {person.name for person in people}):
        raise click.UsageError(f"--email names a person without a key: {', '.join(unknown)}")
    people = [replace(person, email=addresses.get(person.name, person.email)) for person in people]
    text = render_initial_policy(
        [(person, key) for person in people for key in read_keys(person)], policy_path=policy_path
    )
    policy = load_policy(text.encode(), path=policy_path)
    try:
        target.parent.mkdir(parents=True, exist_ok=True)
        replace_file(target, text.encode())
    except OSError as error:
        hint = "choose another location with -C or --policy-path"
        raise Refused(f"cannot write {target}: {error.strerror}", code=ErrorCode.USAGE, hint=hint) from error
    echo(f"wrote {target} with {', '.join(policy.people)}")
    echo("sign and commit it, then pin that commit and the digest that `gitops-ctl trust show` prints")


@trust.command()
@click.option("--rev", "revision", metavar="COMMIT", help="Commit whose policy is shown. Default: HEAD.")
@policy_path_option
@directory_option
@output_option
def show(revision: str | None, policy_path: str, directory: Path, output: OutputFormat) -> None:
    """Show the commit and digest to pin, and the people, roles and key fingerprints."""
    with open_checkout(directory) as checkout:
        commit = checkout.commit(revision or "HEAD")
        policy = checkout.load_policy(commit, policy_path)
    if output.is_table:
        echo(
            f"commit:         {commit}",
            f"policy digest:  {policy.digest}",
            f"key set digest: {policy.key_set_digest}",
            *(["review:         on"] if policy.requires_review else []),
            *(f"revoked:        {entry}" for entry in policy.revoked),
            "",
        )
    now = SystemClock().wall()
    lockout_reason = find_lockout(policy, now=now)
    write_result(_build_result(policy, commit=commit, lockout=lockout_reason, now=now), form=output)
    if lockout_reason:
        echo(f"warning: the policy could never be changed again: {lockout_reason}; {HINT}", err=True)
    for warning in (*warnings.find_review_gaps(policy), *warnings.find_expiring_keys(policy, now=now)):
        echo(str(warning), err=True)
    for _, message, hint in shadowed_rules.find_ineffective_rules(policy):
        echo(f"warning: {message}; {hint}", err=True)


for _command in (add, add_key, add_person, add_rule, remove_person, revoke_key, test):
    trust.add_command(_command)


def _build_result(policy: TrustPolicy, *, commit: str, lockout: str, now: datetime) -> CommandResult:
    people: list[JsonObject] = [
        {
            "name": person.name,
            "kubernetesUser": person.kubernetes_user,
            "roles": list(policy.list_roles(person.name)),
            "fingerprints": list(policy.fingerprints.get(person.name, ())),
        }
        for person in policy.people.values()
    ]
    others: list[JsonObject] = [
        {"name": owner, "kubernetesUser": "", "roles": [], "fingerprints": list(fingerprints)}
        for owner, fingerprints in policy.fingerprints.items()
        if owner not in policy.people
    ]
    rows = tuple(
        (
            owner,
            ", ".join(policy.list_roles(owner)),
            ", ".join(_mark_revoked(policy, item, now=now) for item in fingerprints),
        )
        for owner, fingerprints in policy.fingerprints.items()
    )
    data: JsonObject = {
        "root": {"commit": commit, "policyDigest": policy.digest},
        "keySetDigest": policy.key_set_digest,
        "people": people,
        "otherKeys": others,
        "roles": {role: sorted(members) for role, members in policy.roles.items()},
        "rules": [str(rule) for rule in policy.rules],
        "lockout": lockout,
        "requireReview": policy.requires_review,
    }
    return CommandResult("TrustPolicyView", data, Table(("WHO", "ROLES", "FINGERPRINTS"), rows), tuple(policy.people))


def _mark_revoked(policy: TrustPolicy, shown: str, *, now: datetime) -> str:
    """Return an entry of `policy.fingerprints`, with a mark if that key can sign no more."""
    fingerprint = shown.split(maxsplit=1)[0].lower()  # an OpenPGP fingerprint is shown in upper case
    in_force = (entry for entry in policy.revoked if entry.time is None or entry.time <= now)
    is_revoked = any(entry.fingerprint.lower() == fingerprint for entry in in_force)
    return f"{shown} (revoked)" if is_revoked else shown


def _parse_pair(text: str, option: str) -> tuple[str, str]:
    name, equals, value = text.partition("=")
    if not equals or not name or not value:
        raise click.UsageError(f"{option} takes NAME=VALUE, not {text!r}")
    return name, value
