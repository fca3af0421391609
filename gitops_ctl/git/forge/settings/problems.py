"""Compare a forge's settings with the trust policy. No I/O."""

from collections.abc import Iterator
from dataclasses import dataclass

from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.git.forge.settings.model import BranchProtection, ForgeSettings, MergeMethod
from gitops_ctl.trust.policy.keys import OwnerKind
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.policy.public_keys import NamedKey, parse_key_entries
from gitops_ctl.trust.signatures.ssh_key import parse_key_line


@dataclass(frozen=True, slots=True)
class SettingProblem:
    """A setting with which a merge can stop the source. With `is_blocking`, no pull request can work at all."""

    setting: str
    message: str
    fix: str
    is_blocking: bool = False


def list_unlisted_keys(signing_key: str, policy: TrustPolicy) -> list[JsonObject]:
    """Return the entries for `merges.forgeKeys` that the policy lacks. Raises Refused if no key in the text is usable."""
    if not signing_key:
        return []

    # GitHub also publishes a key that has expired, which needs no warning.
    entries = parse_key_entries(signing_key, NamedKey("forge", "the forge's key"), warn=lambda _text: None)
    listed = {fingerprint.lower() for fingerprint in policy.fingerprints.get(OwnerKind.FORGE.value, ())}
    return [entry for entry in entries if get_fingerprint(entry).lower() not in listed]


def get_fingerprint(entry: JsonObject) -> str:
    """Return the fingerprint of an entry of `merges.forgeKeys`."""
    return get_str(entry, "openpgp", "fingerprint") or parse_key_line(get_str(entry, "ssh")).fingerprint


def find_problems(settings: ForgeSettings, policy: TrustPolicy | None, *, check: str) -> Iterator[SettingProblem]:
    """Yield each setting that would stop the source, or hide a result. Without `policy`, only what any policy rejects."""
    if not settings.may_push:
        fix = "give its account write access, or on GitLab the role Maintainer"
        yield SettingProblem("token", "it may not write to the project", fix, is_blocking=True)
    elif not settings.may_post_verdict:
        fix = "give its account the role Maintainer, or allow Developers to merge into the branch"
        yield SettingProblem("token", "it may not post a status on the protected branch", fix)

    yield from _check_signing(settings, policy)
    yield from _check_methods(settings, policy)
    yield from _check_protection(settings.protection, policy, check)
    if policy and policy.allows_emergencies:
        yield from _check_emergency(settings, policy, check)

    if policy and policy.merges and (unknown := [name for name, item in policy.people.items() if not item.accounts]):
        message = f"approvals by {', '.join(unknown)} do not count, because the trust policy lacks their accounts"
        yield SettingProblem("accounts", message, f"run `gitops-ctl forge connect --account {unknown[0]}=LOGIN`")


def _check_signing(settings: ForgeSettings, policy: TrustPolicy | None) -> Iterator[SettingProblem]:
    if settings.signs_merges is False:
        message = "the forge does not sign its merges, so its merge button stops the source"
        yield SettingProblem("signing", message, f"{settings.signing_fix}; then run `gitops-ctl forge connect`")
    elif settings.signs_merges is None:
        message = "nothing shows yet that the forge signs each merge, and an unsigned one stops the source"
        yield SettingProblem("signing", message, settings.signing_fix)

    if policy is None:
        return
    if unlisted := list_unlisted_keys(settings.signing_key, policy):
        message = f"the trust policy lacks the forge's key {get_fingerprint(unlisted[0])}, so its merges are rejected"
        yield SettingProblem("key", message, "run `gitops-ctl forge connect`", is_blocking=policy.has_forge)
    elif not policy.has_forge and settings.signs_merges is None:
        message = "the forge's key cannot be read, so its merges are rejected"
        yield SettingProblem("key", message, "download it, and run `gitops-ctl forge connect --forge-key FILE`")


def _check_methods(settings: ForgeSettings, policy: TrustPolicy | None) -> Iterator[SettingProblem]:
    if settings.methods is None:
        yield SettingProblem("merge methods", "the token may not read them", "see that only merge commits are allowed")
        return

    accepted = {MergeMethod.MERGE}
    if policy is None or (policy.merges and policy.merges.allow_squash):
        accepted.add(MergeMethod.SQUASH)
    for name, method in settings.methods.items():
        if method not in accepted:
            fix = "turn it off in the project's settings"
            if method is MergeMethod.SQUASH:
                fix += ", or run `gitops-ctl forge connect --allow-squash`"
            yield SettingProblem(method.value, f'"{name}" is on, and such a merge can stop the source', fix)

    if policy and policy.merges and accepted.isdisjoint(settings.methods.values()):
        fix = "allow merge commits, and do not require a linear history"
        yield SettingProblem("merge methods", "the trust policy accepts none that is on", fix, is_blocking=True)


def _check_emergency(settings: ForgeSettings, policy: TrustPolicy, check: str) -> Iterator[SettingProblem]:
    """Yield what would keep one person from merging an emergency revert."""
    approvals = settings.protection.approvals
    fix = f"require the status {check} and no approval, or let the people on call bypass that rule"
    if approvals is None:
        yield SettingProblem("emergency", "the required approvals cannot be read, and one would block a revert", fix)
    elif approvals:
        yield SettingProblem("emergency", "the branch requires an approval, which blocks the merge of a revert", fix)

    if policy.merges and policy.merges.allow_squash and MergeMethod.SQUASH in (settings.methods or {}).values():
        message = "a squash of a revert needs an approval, so its check stays pending while the forge offers one"
        yield SettingProblem("emergency", message, "turn squash merges off in the project's settings")


def _check_protection(protection: BranchProtection, policy: TrustPolicy | None, check: str) -> Iterator[SettingProblem]:
    if not protection.requires_check:
        fix = f'protect the branch, and require the status {check}; on GitLab, turn on "Pipelines must succeed"'
        yield SettingProblem("check", "a pull request whose check fails can be merged", fix)

    if policy and policy.allows_emergencies and protection.requires_check:
        return  # the check holds back each merge that lacks an approval

    needed = policy.merges.require_reviews if policy and policy.merges else 0
    fix = f"protect the branch, set its required approvals to {needed}, and dismiss them on a push"
    if protection.approvals is not None and protection.approvals < needed:
        message = f"the branch requires {protection.approvals}, and the trust policy {needed}"
        yield SettingProblem("approvals", message, fix)
    elif needed and protection.dismisses_approvals is False:
        yield SettingProblem("approvals", "the forge keeps them after a push, and the controller does not", fix)
