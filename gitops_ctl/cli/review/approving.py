"""Show a proposal to its reviewer, and sign the merge that approves it.

The diffs are computed from the tree that the merge would have. The author's only description is the commit messages.
"""

import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

from pygit2.enums import DiffOption, MergeFlag

from gitops_ctl.api.cisco.iosxe_config import ANNOTATION_EARLIER_DATA
from gitops_ctl.cli.commit.checks import TrustCheck, check_draft, report_data_warnings, warn_of_held_documents
from gitops_ctl.cli.commit.flow import require_signing_key, resolve_data, show_change
from gitops_ctl.cli.commit.policy_preview import show_policy_effects
from gitops_ctl.cli.connection import ClusterTarget
from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.cli.prepare_change import print_file_lines
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.core.repository.history import list_commits_between
from gitops_ctl.core.repository.tree import PathChange
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, load_changed_specs
from gitops_ctl.documents.nac.export import SOURCE_ANNOTATION
from gitops_ctl.trust.approvers import list_approvers, verify_approval
from gitops_ctl.trust.chain import RangeRequest, build_verifier
from gitops_ctl.trust.changes.classify import BlobDocuments
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.committing import find_local_signer, sign_tree
from gitops_ctl.trust.policy.lockout import find_lockout
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.recovery.declaration import find_recovery
from gitops_ctl.trust.recovery.history import follow_recoveries
from gitops_ctl.trust.review_branches import ProposedChange, ReviewBranches
from gitops_ctl.trust.signatures.base import Signer
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.trust.verify.approval import format_approval_message
from gitops_ctl.trust.verify.merge_graph import MergeGraph
from gitops_ctl.workflows.changes.cluster_view import ClusterView
from gitops_ctl.workflows.changes.draft import STAND_IN_IDENTITY, CommitDraft, DraftIndex
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate
from gitops_ctl.workflows.projects.trees import find_resolved_files, open_commit_tree

_SHOWN_FIELDS: Final = frozenset({"source", "secretRefs", "cli", "modelSource", "driftPolicy", "deviceRef", "checks"})
"""The fields of a resolved file that the diff of its device accounts for."""
_RESOLVED_ANNOTATIONS: Final = (SOURCE_ANNOTATION, ANNOTATION_EARLIER_DATA)


@dataclass(frozen=True, slots=True)
class PlannedApproval:
    """The merge of a proposal into the main branch, checked but not signed.

    Attributes:
        request: its `tip` is the main branch. Its `accepted` is the same, or the base of a proposed recovery.
        draft: the unsigned merge. Its `parent` is `request.accepted`, with which it is compared.
    """

    proposal: ProposedChange
    request: RangeRequest
    draft: CommitDraft
    message: str
    approvers: Sequence[str]
    changed: ChangedSpecs
    updates: Sequence[DirectoryUpdate]


@contextmanager
def plan_approval(
    branches: ReviewBranches, proposal: ProposedChange, *, policy_path: str, accepted: str
) -> Iterator[PlannedApproval]:
    """Yield the unsigned merge of a proposal into the main branch. No branch or working file changes.

    Raises Refused if the merge conflicts, review is off, nobody may approve it, or its resolved files are stale.
    Invalid files end the command.

    Args:
        accepted: a commit of the main branch that is known to be good. The later ones are verified.
    """
    checkout = branches.checkout
    tip = branches.find_tip()
    again = f"its author runs `gitops-ctl review propose --again {proposal.argument}`"
    index = checkout.repository.merge_commits(tip, proposal.head, flags=MergeFlag(0))
    if index.conflicts is not None:
        paths = sorted({side.path for sides in index.conflicts for side in sides if side is not None})
        message = f"{branches.main} has changed the same lines since this was proposed, in {format_list(paths)}"
        raise Refused(message, code=ErrorCode.USAGE, hint=again)
    tree = str(index.write_tree(checkout.repository))
    subject = checkout.store.commit(list_commits_between(checkout.store, tip, proposal.head)[0]).subject
    message = format_approval_message(subject, head=proposal.head)
    arguments = ("commit-tree", "--no-gpg-sign", "-p", tip, "-p", proposal.head, "-m", message, tree)
    try:
        merge = run_git(*arguments, directory=checkout.path)
    except Refused:  # showing needs no identity, and `require_approver` asks for one; another cause fails again
        merge = run_git(*STAND_IN_IDENTITY, *arguments, directory=checkout.path)

    request = checkout.build_range_request(f"{tip}..{tip}", policy_path=policy_path)
    if recovery := find_recovery(checkout.store, merge, root=request.root.commit):
        request = replace(request, accepted=recovery.base)  # it takes on everything since then
    else:
        TrustCheck(checkout, request).require_accepted_history(accepted)
    base = request.accepted or tip
    require_review(checkout.load_policy(base, policy_path))
    approvers = list_approvers(checkout, request, proposal.head, tree=tree, drafts={})
    updates = _require_resolved(checkout, merge, hint=again)
    changed = load_changed_specs(checkout.store, base, merge, cache=checkout.documents)
    with tempfile.TemporaryDirectory(prefix="gitops-ctl-review-") as directory:
        files = DraftIndex(checkout.path, Path(directory, "index"))
        files.run("read-tree", tree)
        draft = CommitDraft(base, tree, merge, frozenset(file.path for file in changed.files), (), {}, files)
        check_draft(draft, updates, changed.files)
        yield PlannedApproval(proposal, request, draft, message, approvers, changed, updates)


def require_review(policy: TrustPolicy) -> None:
    """Raise Refused unless the trust policy requires that a second person approves each change."""
    if not policy.requires_review:
        raise Refused("review is off", code=ErrorCode.USAGE, hint=f"turn it on with `{format_turn_on(policy)}`")


def format_turn_on(policy: TrustPolicy) -> str:
    """Return the command line that turns review on. It also adds a colleague if nobody could approve otherwise."""
    is_alone = find_lockout(replace(policy, requires_review=True), now=SystemClock().wall())
    return "gitops-ctl review on NAME --key FILE" if is_alone else "gitops-ctl review on"


def _require_resolved(checkout: Checkout, commit: str, *, hint: str) -> list[DirectoryUpdate]:
    """Refuse a commit whose per-device files differ from what its Network as Code data resolves to.

    Those files, not the data, reach the devices. Returns the result of resolving each directory.
    """
    tree = open_commit_tree(checkout.store, commit)
    updates = resolve_data(checkout, tree, find_resolved_files(tree), enforced=None)
    report_data_warnings(checkout, updates, device="")
    if stale := [path for item in updates for path in (*item.plan.created, *item.plan.changed, *item.plan.removed)]:
        message = f"these files would not be what the data resolves to: {format_list(sorted(stale))}"
        raise Refused(message, code=ErrorCode.NAC_RESOLVED_STALE, hint=hint)
    return updates


def show_proposal(branches: ReviewBranches, planned: PlannedApproval, target: ClusterTarget) -> ClusterView:
    """Print a proposal: its commits with their verified signers, the changed lines, and each device's diff.

    Returns the state that was read from the cluster.
    """
    checkout = branches.checkout
    store = checkout.store
    request = planned.request
    draft = planned.draft
    echo(f"{planned.proposal.branch} at {planned.proposal.head[:12]}")
    cache = checkout.build_verdict_cache()
    view = follow_recoveries(store, root=request.root.commit, accepted=draft.commit, cache=cache.recoveries)
    graph = MergeGraph(view, root=request.root.commit, tip=draft.commit)
    verifier = build_verifier(view, request=replace(request, tip=draft.commit), cache=cache, graph=graph)
    step = graph.get_step(draft.commit, first_parent=draft.parent)
    for commit in step.merged:
        echo(f"  {commit[:12]}, signed by {verifier.get_principal(commit, step=step).owner}:")
        echo(*(f"    | {line}" for line in store.commit(commit).message.strip().splitlines()))
    if draft.parent != request.tip:
        echo(f"This is a recovery. It takes on all that has changed since the accepted commit {draft.parent[:12]}.")
    echo("")
    _print_changed_lines(checkout, planned)
    _, cluster = show_change(checkout, draft, planned.changed, planned.updates, target)
    show_policy_effects(branches, draft, cluster.sources, policy_path=request.policy_path)
    return cluster


def _print_changed_lines(checkout: Checkout, planned: PlannedApproval) -> None:
    """Print the text diff of each file that a proposal changes.

    A generated per-device file is skipped if its whole change appears in the device's configuration diff.
    """
    resolved = {file.path for update in planned.updates for file in update.files}
    documents = BlobDocuments(checkout.store, cache=checkout.documents, policy_path=planned.request.policy_path)
    changes = (change for change in planned.changed.files if change.path in resolved)
    covered = {change.path for change in changes if not _changes_other_fields(documents, change)}
    # As text, so that a proposed .gitattributes cannot hide a change.
    diff = checkout.repository.diff(planned.draft.parent, planned.draft.commit, flags=DiffOption.FORCE_TEXT)
    for number, delta in enumerate(diff.deltas):
        if delta.new_file.path not in covered and (patch := diff[number]) is not None:
            print_file_lines(patch.data.decode(errors="replace").split("\n"))


def _changes_other_fields(documents: BlobDocuments, change: PathChange) -> bool:
    def list_others(obj: JsonObject) -> list[object]:
        metadata = {key: value for key, value in get_object(obj, "metadata").items() if key != "annotations"}
        annotations = {**get_object(obj, "metadata", "annotations"), **dict.fromkeys(_RESOLVED_ANNOTATIONS, "")}
        spec = {key: value for key, value in get_object(obj, "spec").items() if key not in _SHOWN_FIELDS}
        return [metadata, annotations, spec]

    sides = (documents.get_documents(change.path, entry) for entry in (change.old, change.new))
    before, after = ([list_others(document.tree) for document in side] for side in sides)
    return before != after


def require_approver(checkout: Checkout, planned: PlannedApproval) -> None:
    """Refuse if Git has no signing key, or if the key's owner may not approve the proposal.

    It also warns of documents that would be held back. If the owner cannot be told before signing, only the key's
    presence is checked.
    """
    require_signing_key(checkout)
    request = planned.request
    merge = planned.draft.commit
    signer = find_local_signer(checkout, checkout.load_policy(planned.draft.parent, request.policy_path))
    if signer is not None:
        _verify(checkout, planned, merge, drafts={merge: signer})
        warn_of_held_documents(checkout, replace(request, tip=merge), drafts={merge: signer})


def sign_approval(branches: ReviewBranches, planned: PlannedApproval, *, is_confirmed: bool) -> str:
    """Sign the merge that approves a proposal, move the main branch to it, and return its commit ID.

    It asks first, unless `is_confirmed`. The merge is pushed if there is a remote, and the proposal's branch is
    deleted.
    """
    checkout = branches.checkout
    proposal = planned.proposal
    if not is_confirmed:
        # The whole ID, since an author can make two commits whose IDs start alike.
        hint = f"review the change above, then run `gitops-ctl review approve {proposal.head} --yes`"
        confirm(f"Approve this change, and merge it into {branches.main}?", hint=hint)
    parents = (planned.request.tip, proposal.head)
    merge = sign_tree(checkout, planned.draft.tree, parents=parents, message=planned.message)
    _verify(checkout, planned, merge, drafts={})
    if problem := branches.land(merge):
        echo(f"warning: the approval is pushed, but this checkout is behind: {problem}", err=True)
    try:
        branches.delete(proposal)
    except Refused as error:
        echo(f"note: the branch {proposal.branch} is kept: {error.message}", err=True)
    return merge


def _verify(checkout: Checkout, planned: PlannedApproval, merge: str, *, drafts: Mapping[str, Signer]) -> None:
    try:
        verify_approval(checkout, planned.request, merge, drafts=drafts)
    except CommitRefused as error:
        hint = f"it can be approved by {format_list(planned.approvers)}; in a shared checkout, they add `--key FILE`"
        if error.code is ErrorCode.REVOKED_SIGNER:
            has_forge = checkout.load_policy(planned.draft.parent, planned.request.policy_path).has_forge
            means = "at the forge, or with another key" if has_forge else "with another key"
            hint = f"it can be approved by {format_list(planned.approvers)}, {means}; `--key FILE` names one"
        raise Refused(f"nothing is approved: {error.message}", code=error.code, hint=hint) from error
