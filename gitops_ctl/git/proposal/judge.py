"""Ask the verifier whether a proposal could be merged, before anyone is asked to merge it.

The proposal's commit is made on the accepted revision, in a temporary repository, and verified with a merge that
everyone has approved. What is rejected even then needs a change of the trust policy.
"""

import asyncio
import tempfile
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, NotFound, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.commit_builder import create_alternate_repository
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.edit.editor import SpliceRefused
from gitops_ctl.git.forge.file_edits import ProposedChange, Resolve, digest_edits
from gitops_ctl.git.proposal.branch import Authorship, commit_edited, edit_tree
from gitops_ctl.trust.approvers import list_approvers, list_pull_approvers
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.provenance import AcceptedRevisions
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.trust.verify.completion_trailer import format_trailers

_KNOWN_RESULTS: Final = 200
_NO_FORGE_KEY: Final = "the trust policy has no key of the forge, so merge it on a workstation, with a signed commit"
_PROPOSER_CODES: Final = (ErrorCode.UNKNOWN_SIGNER, ErrorCode.REVOKED_SIGNER, ErrorCode.COMMITTER_MISMATCH)


@dataclass(frozen=True, slots=True)
class Judgement:
    """What the trust policy says about a proposal.

    Attributes:
        rejection: why the merge that a reviewer would make is rejected.
        may_open: some way to merge it is accepted. With a `rejection`, that is a merge on a workstation.
        warning: how to merge it, if the forge's button will not do.
        needs_rebuild: only a new commit would be accepted, and not the one that is pushed.
    """

    rejection: BlockedError | None = None
    may_open: bool = True
    warning: str = ""
    needs_rebuild: bool = False


@dataclass(frozen=True, slots=True)
class JudgedChange:
    """A proposed change. `parent` is that of its pushed commit, or empty."""

    edits: ProposedChange
    authorship: Authorship
    has_forge: bool
    parent: str


@dataclass(frozen=True, slots=True)
class ProposalJudge:
    """Judges proposals by the policy of their source's accepted revision."""

    revisions: AcceptedRevisions
    clones: CloneCache
    clock: Clock
    _passed: LruCache[tuple[object, ...], Judgement] = field(default_factory=lambda: LruCache(_KNOWN_RESULTS))

    async def judge(self, source: NamespacedName, change: JudgedChange) -> Judgement | None:
        """Return the judgement, or None until the source has accepted a revision to which the edits apply."""
        revision = self.revisions.get(source) if self.revisions.request_current(source) else None
        if revision is None or revision.provenance.request is None:
            return None

        signer = (change.authorship.author, change.authorship.key)
        key = (source, revision.commit, digest_edits(change.edits), signer, change.has_forge, change.parent)
        if known := self._passed.get(key):
            return known

        request = replace(
            revision.provenance.request, accepted=revision.commit, tip=revision.commit, tag=None, now=self.clock.wall()
        )
        with self.clones.lease_path(revision.store_path):
            result = await asyncio.to_thread(_judge_in_copy, revision.store_path, request, change)
        if result is not None and result.rejection is None:  # time alone can end a rejection
            self._passed.put(key, result)
        return result


def _judge_in_copy(clone: Path, request: RangeRequest, change: JudgedChange) -> Judgement | None:
    with tempfile.TemporaryDirectory(prefix="gitops-ctl-judge-") as directory:
        path = create_alternate_repository(Path(directory) / "objects.git", origin=clone)
        with ObjectStore.open(path) as store:
            return _judge_change(Checkout(path, store.repository, store), request, change)


def _judge_change(checkout: Checkout, request: RangeRequest, change: JudgedChange) -> Judgement | None:
    store = checkout.store
    head = _write_proposal(store, request.tip, change)
    if head is None:
        return None
    tree = store.links(head).tree
    result = _judge_merge(checkout, request, head, tree=tree, has_forge=change.has_forge)

    # A commit must also satisfy the policy of its parent, so a mended policy does not help one that is pushed.
    is_behind = change.parent not in ("", request.tip) and store.contains(change.parent)
    if result.rejection is None and is_behind and (pushed := _write_proposal(store, change.parent, change)):
        earlier = _judge_merge(checkout, request, pushed, tree=tree, has_forge=change.has_forge)
        return replace(result, needs_rebuild=earlier.rejection is not None)
    return result


def _write_proposal(store: ObjectStore, parent: str, change: JudgedChange) -> str | None:
    """Return the proposal's commit on `parent`, or None if the edits do not apply there or change nothing."""
    try:
        edited = edit_tree(store, store.links(parent).tree, change.edits)
    except SpliceRefused, NotFound:
        return None
    if not edited.changed:
        return None
    trailers = format_trailers(change.edits.commits) if isinstance(change.edits, Resolve) else ""
    return commit_edited(store, parent, edited, message=f"Proposal\n\n{trailers}", authorship=change.authorship)


def _judge_merge(checkout: Checkout, request: RangeRequest, head: str, *, tree: str, has_forge: bool) -> Judgement:
    policy = checkout.load_policy(request.tip, request.policy_path)
    at_forge = None
    if has_forge and policy.has_forge:
        try:
            list_pull_approvers(checkout, request, head, tree=tree, drafts={})
        except CommitRefused as error:
            at_forge = error
        else:
            return Judgement()

    try:
        list_approvers(checkout, request, head, tree=tree, drafts={})
    except Refused as error:
        if not _lacks_only_consents(error, policy):
            message = f"the trust policy would reject this change: {_describe(at_forge or error)}"
            return Judgement(BlockedError(message, code=ErrorCode.WOULD_BE_REJECTED), may_open=False)

    if at_forge is not None:
        message = (
            "do not use the forge's merge button; only a signed merge on a workstation would be accepted: "
            f"{_describe(at_forge)}"
        )
        return Judgement(BlockedError(message, code=ErrorCode.WOULD_BE_REJECTED))
    return Judgement(warning=_NO_FORGE_KEY if has_forge else "")


def _lacks_only_consents(error: Refused, policy: TrustPolicy) -> bool:
    """Return True if the deciding rule needs several people. The others add their Consents to the branch."""
    if not isinstance(error, CommitRefused) or error.details.verb == "merge":
        return False
    return any(str(rule) == error.details.rule and rule.threshold > 1 for rule in policy.rules)


def _describe(error: Refused) -> str:
    """Return the cause and its fix. The verifier's hints about reviews are for a pull request that exists."""
    if not isinstance(error, CommitRefused):
        return f"{error.message}; {error.hint}"
    if error.code in _PROPOSER_CODES:
        return f"{error.message}; list the key and the address of spec.proposer under `proposers`"
    if error.details.rule == "merges.requireReviews":
        return "too few people have a forge account in it; run `gitops-ctl forge connect --account PERSON=LOGIN`"

    cause = error.details.cause or error.message
    return cause if error.details.rule.startswith("rule ") else f"{cause}; {error.hint}"
