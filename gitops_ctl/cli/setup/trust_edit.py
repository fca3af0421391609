"""`gitops-ctl trust add-person`, `add-key`, `add-rule` and `add`: extend the trust policy of a checkout."""

import shlex
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import wraps
from pathlib import Path
from typing import Final, get_args

import click

from gitops_ctl.api.gitops.trust_policy import RuleVerb
from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.schemas.crd import get_custom_kind
from gitops_ctl.cli.checkout_options import directory_option, policy_path_option
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.prepare_change import EXIT_CHANGED, EXIT_UNCHANGED, print_change, print_signing_steps
from gitops_ctl.cli.setup.signing_key import read_keys
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.documents.edit.location import read_regular_file, replace_file
from gitops_ctl.trust.checkout import find_checkout_root, open_checkout
from gitops_ctl.trust.policy import editing
from gitops_ctl.trust.policy.lockout import HINT, apply_revocations, find_lockout
from gitops_ctl.trust.policy.model import ANY_DEVICE_CONFIG, POLICY_KIND, TrustPolicy
from gitops_ctl.trust.policy.new_root import format_repair_steps
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.policy.public_keys import NamedKey
from gitops_ctl.trust.policy.shadowed_rules import list_wider_rules
from gitops_ctl.workflows.checkout.files import normalize_repository_path
from gitops_ctl.workflows.upgrade.rule import describe_own_approvals

_EPILOG: Final = (
    "Only the new lines are written, and nothing is committed. The command says who has to sign the change.\n\n"
    "Exit code: 2 if the policy was changed, 0 if it already has all of this, 1 on error."
)
_keys = click.option(
    "--key", "keys", metavar="FILE", multiple=True, help="Public key, SSH or armored OpenPGP. Repeatable."
)
_roles = click.option(
    "--role", "roles", metavar="ROLE", multiple=True, help="A role of the policy to give. Repeatable."
)
_emails = click.option(
    "--email", "emails", metavar="ADDRESS", multiple=True, help="Committer email address. Repeatable."
)
_accounts = click.option(
    "--forge-account", "accounts", metavar="LOGIN", multiple=True, help="Account for reviews, as LOGIN or LOGIN#ID."
)


@dataclass(frozen=True, slots=True)
class _PolicyFile:
    """The trust policy in the working tree. `path` is relative to the checkout."""

    path: str
    text: bytes
    policy: TrustPolicy


def _edit_policy(edit: Callable[..., bytes]) -> Callable[..., int]:
    """Turn a function that returns the new text of the trust policy into the body of a command.

    The command validates that text, writes it to the working tree, and prints the diff and who must sign. It refuses an
    edit after which the policy could never be changed again.
    """

    @policy_path_option
    @directory_option
    @wraps(edit)
    def run(*, policy_path: str, directory: Path, **others: object) -> int:
        root = find_checkout_root(directory)
        policy_path = normalize_repository_path(policy_path)
        file = root / policy_path
        if not file.exists():
            hint = "create one with `gitops-ctl trust init`"
            raise Refused("there is no trust policy", code=ErrorCode.USAGE, subject=str(file), hint=hint)
        text = read_regular_file(file)
        before = load_policy(text, path=policy_path)
        changed = edit(_PolicyFile(policy_path, text, before), **others)
        if changed == text:
            echo("nothing to do: the policy already has this")
            return EXIT_UNCHANGED
        after = load_policy(changed, path=policy_path)
        now = SystemClock().wall()
        if (lockout := find_lockout(after, now=now)) and not find_lockout(before, now=now):
            raise Refused(f"the policy could never be changed again: {lockout}", code=ErrorCode.USAGE, hint=HINT)
        replace_file(file, changed, before=text)
        print_change(Path(policy_path), before=text, after=changed)
        committed = _load_committed_policy(directory, policy_path=policy_path)
        if committed and committed.requires_review and find_lockout(apply_revocations(committed, after), now=now):
            echo("", f"Nobody is left to approve this change, so {format_repair_steps(after, now=now)}")
            return EXIT_CHANGED

        meaning = (
            *_describe_overridden_rules(before, after),
            *describe_own_approvals(before, after),
            *_describe_signers(committed, policy_path=policy_path),
        )
        print_signing_steps(Path(policy_path), meaning="\n".join(meaning), root=None if root == Path() else root)
        return EXIT_CHANGED

    return run


@click.command(epilog=_EPILOG)
@click.argument("name")
@_keys
@_roles
@_emails
@_accounts
@_edit_policy
def add(
    file: _PolicyFile,
    *,
    name: str,
    keys: Sequence[str],
    roles: Sequence[str],
    emails: Sequence[str],
    accounts: Sequence[str],
) -> bytes:
    """Give NAME more roles, keys or addresses, and add the person if they are new."""
    return _extend_person(file, name=name, keys=keys, roles=roles, emails=emails, accounts=accounts)


@click.command("add-person", epilog=_EPILOG)
@click.argument("name")
@_keys
@_roles
@_emails
@_accounts
@_edit_policy
def add_person(
    file: _PolicyFile,
    *,
    name: str,
    keys: Sequence[str],
    roles: Sequence[str],
    emails: Sequence[str],
    accounts: Sequence[str],
) -> bytes:
    """Add a new person, with a key and a role."""
    changed = _extend_person(file, name=name, keys=keys, roles=roles, emails=emails, accounts=accounts)
    if name in file.policy.people and changed != file.text:
        hint = f"choose another name, or use `gitops-ctl trust add-key {name} FILE` or `trust add {name} --role ROLE`"
        raise Refused(f"the policy already has a person {name}", code=ErrorCode.USAGE, hint=hint)
    return changed


@click.command("add-key", epilog=_EPILOG)
@click.argument("name")
@click.argument("key", metavar="FILE")
@_edit_policy
def add_key(file: _PolicyFile, *, name: str, key: str) -> bytes:
    """Give NAME another key, from the public key in FILE (SSH or armored OpenPGP)."""
    _require_person(file.policy, name)
    return _extend_person(file, name=name, keys=[key])


@click.command("add-rule", epilog=_EPILOG)
@click.option(
    "--verb",
    "verbs",
    type=click.Choice(get_args(RuleVerb)),
    metavar="VERB",
    multiple=True,
    required=True,
    help="What the rule allows, such as edit, enforce or topology. Repeatable.",
)
@click.option("--role", "roles", metavar="ROLE", multiple=True, required=True, help="Who may do it. Repeatable.")
@click.option("--member", "members", metavar="NAME", multiple=True, help="Give NAME the roles, creating new ones.")
@click.option("--path", "paths", metavar="GLOB", multiple=True, help="Where, such as 'sites/east/**'. Repeatable.")
@click.option(
    "--kind",
    "kinds",
    metavar="KIND",
    multiple=True,
    help="On what, such as CiscoDevice or AnyDeviceConfig. Repeatable.",
)
@click.option("--threshold", type=click.IntRange(1, 10), default=1, help="Number of people who must agree.")
@click.option("--distinct-from-author", is_flag=True, help="Require a person other than the author.")
@click.option("--passes-deny", is_flag=True, help="For the verb emergency: write also during a Deny window.")
@_edit_policy
def add_rule(  # noqa: PLR0913 - one parameter per option
    file: _PolicyFile,
    *,
    verbs: Sequence[str],
    roles: Sequence[str],
    members: Sequence[str],
    paths: Sequence[str],
    kinds: Sequence[str],
    threshold: int,
    distinct_from_author: bool,
    passes_deny: bool,
) -> bytes:
    """Add a rule. Without --path and --kind, it applies to the whole repository.

    The first rule that matches decides, so the new one is placed before wider rules for its verbs.
    """
    text = file.text
    for name in members:
        _require_person(file.policy, name)
        text = editing.add_person(text, name, roles=roles)
    if not members:
        _require_roles(file.policy, roles, advice="; --member NAME creates one")
    fields: dict[str, JsonValue] = {
        "paths": list(paths) or ([] if kinds else ["**"]),
        "kinds": [_qualify_kind(kind) for kind in kinds],
        "verbs": list(verbs),
        "roles": list(roles),
        "threshold": threshold if threshold > 1 else None,
        "distinctFromAuthor": distinct_from_author,
        "passesDeny": passes_deny,
    }
    rule: JsonObject = {name: value for name, value in fields.items() if value}
    return editing.add_rule(text, rule, policy_path=file.path)


def _extend_person(
    file: _PolicyFile,
    *,
    name: str,
    keys: Sequence[str],
    roles: Sequence[str] = (),
    emails: Sequence[str] = (),
    accounts: Sequence[str] = (),
) -> bytes:
    _require_roles(file.policy, roles)
    if name not in file.policy.people and not (keys and roles):
        raise Refused(f"{name} is new, and needs --key and --role", code=ErrorCode.USAGE, hint=_list_roles(file.policy))
    entries = [entry for source in keys for entry in read_keys(NamedKey(name, source))]
    return editing.add_person(file.text, name, keys=entries, roles=roles, emails=emails, accounts=accounts)


def _require_person(policy: TrustPolicy, name: str) -> None:
    if name not in policy.people:
        hint = f"it has {', '.join(policy.people)}; `gitops-ctl trust add-person` adds someone"
        raise Refused(f"{name} is not a person in the policy", code=ErrorCode.USAGE, hint=hint)


def _require_roles(policy: TrustPolicy, roles: Sequence[str], *, advice: str = "") -> None:
    if unknown := [role for role in roles if role not in policy.roles]:
        raise Refused(f"there is no role {unknown[0]}", code=ErrorCode.USAGE, hint=_list_roles(policy) + advice)


def _list_roles(policy: TrustPolicy) -> str:
    return f"the policy has the roles {', '.join(policy.roles)}"


def _qualify_kind(text: str) -> str:
    """Return one of the custom kinds of gitops-ctl as `Kind.group`, ignoring case. Return other text unchanged.

    Without its group, a trust rule would name a core kind and never match.
    """
    if text.lower() == ANY_DEVICE_CONFIG.kind.lower():
        return str(ANY_DEVICE_CONFIG)
    kinds = map(get_custom_kind, ALL_KINDS)
    return next((f"{kind.kind}.{kind.group}" for kind in kinds if kind.singular == text.lower()), text)


def _describe_overridden_rules(before: TrustPolicy, after: TrustPolicy) -> Iterator[str]:
    """Yield sentences that name the people who lose a permission because a new trust rule overrides a wider one."""
    if len(after.rules) == len(before.rules):
        return
    pairs = zip(after.rules, before.rules, strict=False)
    added = next((new for new, old in pairs if new != old), after.rules[-1])
    for rule in list_wider_rules(added, after.rules[added.number :]):
        losers = [name for name in after.people if after.has_role(name, rule.roles) > after.has_role(name, added.roles)]
        if losers:
            verbs = ", ".join(sorted(rule.verbs & added.verbs))
            yield f"Where the new rule applies, it takes {verbs} from {', '.join(losers)}."


def _load_committed_policy(directory: Path, *, policy_path: str) -> TrustPolicy | None:
    with suppress(GitopsError), open_checkout(directory) as checkout:
        return checkout.load_policy(checkout.commit("HEAD"), policy_path)
    return None


def _describe_signers(policy: TrustPolicy | None, *, policy_path: str) -> Iterator[str]:
    """Yield lines that say who must sign a change of the trust policy. `policy`, the one at HEAD, decides that."""
    if policy is None:
        yield "No policy is committed yet: pin the commit with this one as the root."
        return
    yield "This applies only to commits after the one that changes the policy, so commit it on its own."
    rule = policy.find_rule(path=policy_path, verb="trust", kind=POLICY_KIND)
    members = sorted({person for role in rule.roles for person in policy.roles.get(role, ())}) if rule else []
    if rule is None or len(members) < rule.threshold:
        yield "Too few people have the verb trust, so the change needs a new root."
    elif policy.requires_review and rule.threshold <= 2:
        yield f"One of {', '.join(members)} proposes it, and another approves it."
    elif rule.threshold == 1:
        yield f"It needs the signature of {' or '.join(members)}."
    else:
        yield f"It needs {rule.threshold} of {', '.join(members)}. Send the changed file to {rule.threshold - 1} of them."
        yield "Before you commit, each signs and pushes the result of:"
        yield f"  gitops-ctl consent change --verb trust --path {shlex.quote(policy_path)} --result FILE"
