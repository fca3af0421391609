"""Verify the annotated tag object of a GitSource that follows a tag."""

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.policy.keys import OwnerKind
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.verdict import CommitRefused, to_commit_error
from gitops_ctl.trust.verify.authorize import PolicyView, authorize_merge
from gitops_ctl.trust.verify.scope import VerificationScope
from gitops_ctl.trust.verify.signers import VerificationTimes, verify_signer


def has_tag_name(store: ObjectStore, *, tag: str, ref: str) -> bool:
    """Return whether the tag object carries the name of the ref; False when the store lacks it."""
    return store.contains(tag) and store.tag(tag).name == ref.removeprefix("refs/tags/")


def verify_tag(
    store: ObjectStore, *, tag: str | None, ref: str, tip: str, policy: TrustPolicy, scope: VerificationScope
) -> None:
    """Require that an authorized person signed the tag, for this name and this commit.

    Until it is accepted, a tag object is verified at the current time. It can be recreated on an old commit, so the
    commit's first-seen time proves nothing about it.

    Args:
        store: the object store.
        tag: the tag object; None for a lightweight tag.
        ref: `refs/tags/<name>`.
        tip: the commit that the ref resolves to.
        policy: the policy at the last accepted commit.
        scope: provides the current time and the revocations.

    Raises:
        CommitRefused: its code is the verdict on the tag.
    """
    name = ref.removeprefix("refs/tags/")
    if tag is None:
        raise CommitRefused(
            f"{name} is a lightweight tag; an annotated, signed one is needed",
            code=ErrorCode.UNSIGNED,
            commit=tip,
            hint=f"git tag --force --sign {name} {tip}, and push it",
        )

    # Anyone who can push can publish a signed tag object under another name.
    try:
        raw = store.tag(tag)
    except GitopsError as error:
        raise to_commit_error(error, commit=tag) from error
    if raw.name != name or raw.target != tip or raw.target_kind != "commit":
        raise CommitRefused(
            f"the tag object names {raw.name!r} and the {raw.target_kind} {raw.target}, but the ref is {name!r} "
            f"and resolves to {tip}",
            code=ErrorCode.MALFORMED_OBJECT,
            commit=tag,
        )

    times = VerificationTimes(at=scope.now, now=scope.now)
    signer = verify_signer(store, raw, policy=policy, revoked=scope.revoked, times=times)
    if signer.key.owner.kind is not OwnerKind.PERSON:
        raise CommitRefused(
            f"the tag is signed by {signer.key.owner}; a person with the verb merge is needed",
            code=ErrorCode.PATH_NOT_AUTHORISED,
            commit=tag,
        )
    authorize_merge(view=PolicyView(policy, (signer.key.owner.name,)), commit=tag)
