"""Takes a change from the working tree to a reviewed, signed commit, for every command that changes devices.

1. Resolve the data, and build a draft: an unsigned commit, made with a copy of the index.
2. Check the files of the draft, and show what it changes on each device. If values would stay on a device because Git
   does not own them, first ask whether to remove them, and then build the draft again with that choice.
   If it would cause an outage, offer to add the consent. If it resolves a colleague's earlier change, ask.
3. Try the draft against the trust policy, so that nobody is asked to sign what would be rejected.
4. Ask, sign the tree that was shown, and verify the signature.
5. Move HEAD and write the files. With review on, put the commit on a branch `review/NAME` instead, unless it is
   on a work branch for a pull request.

Only step 5 changes the checkout, so a refusal or an interruption before it leaves nothing to clean up. An edit that is
made while the question is open is not signed, and step 5 fails if another commit has moved HEAD in the meantime.
`gitops-ctl plan` stops after step 3.
"""

import asyncio
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.cli.commit.carried import ask_in_commit, note_resolved_head, show_carried
from gitops_ctl.cli.commit.checks import (
    TrustCheck,
    check_draft,
    hold_back_output,
    report_copies,
    report_data_warnings,
    require_no_rewrite,
    require_safe_edits,
    require_valid_data,
    warn_of_overrides,
)
from gitops_ctl.cli.commit.outages import ask_for_consents, write_consents
from gitops_ctl.cli.commit.policy_preview import show_policy_effects
from gitops_ctl.cli.commit.preview import list_job_plans, print_left_out, print_review
from gitops_ctl.cli.commit.proposing import check_proposal, hand_over, store_proposal
from gitops_ctl.cli.commit.publishing import describe_next_step, find_push_arguments, push_head, request_fetch
from gitops_ctl.cli.commit.removals import choose_removal, report_left
from gitops_ctl.cli.commit.work_branch import choose_trust_check
from gitops_ctl.cli.connection import ClusterTarget, connect, run_async
from gitops_ctl.cli.nac.options import show_problems
from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError, NotFound, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.core.repository.git_cli import SIGNING_HINT, read_git_config, require_git_identity
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, load_changed_specs
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.config.outages.files import NetworkFiles
from gitops_ctl.trust.approvers import list_approvers
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.committing import sign_tree
from gitops_ctl.trust.emergency.declaration import Emergency
from gitops_ctl.trust.review_branches import ReviewBranches, get_branch
from gitops_ctl.workflows.changes.cluster_view import (
    ClusterView,
    add_networks,
    fetch_cluster_view,
    find_branches,
    get_accepted_commit,
)
from gitops_ctl.workflows.changes.consequences import NetworkPreviewer
from gitops_ctl.workflows.changes.deleted_values import find_unanswered, is_unanswered, list_newly_enforced
from gitops_ctl.workflows.changes.device_files import plan_opt_ins
from gitops_ctl.workflows.changes.draft import (
    CommitDraft,
    amend_draft,
    build_draft,
    move_head,
    plan_resolved_files,
    require_no_lost_edits,
    require_plain_head,
)
from gitops_ctl.workflows.changes.forecast import (
    list_enforced,
    list_secret_keys,
)
from gitops_ctl.workflows.changes.new_values import list_new_values, require_no_new_value
from gitops_ctl.workflows.changes.preview import ChangePreview, build_preview, list_wanted
from gitops_ctl.workflows.changes.reverts import describe_revert, list_kept_enforced
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate
from gitops_ctl.workflows.projects.trees import (
    RepositoryTree,
    ResolvedFiles,
    apply_edits,
    find_resolved_files,
    open_work_tree,
)
from gitops_ctl.workflows.projects.unresolved import UnresolvedChange

if TYPE_CHECKING:
    from gitops_ctl.jobs.change import ObjectPlan

_CONFIRM_HINT: Final = "review the change above, then pass --yes"
_CLUSTER_TIMEOUT_S: Final = 20.0


@dataclass(frozen=True, slots=True)
class CommitRequest:
    """The options of a command that commits. Without a message, one is generated that names the change.

    With `device`, the command is about that one, and the warnings about the data of others are not shown.
    """

    message: str
    yes: bool
    push: bool
    policy_path: str
    target: ClusterTarget
    deleted_values: str | None = None
    device: str = ""
    allow_outage: bool = False


@dataclass(frozen=True, slots=True)
class _PreviewedDraft:
    """An unsigned commit with its preview, which is not printed yet."""

    draft: CommitDraft
    updates: Sequence[DirectoryUpdate]
    changed: ChangedSpecs
    view: ClusterView
    preview: ChangePreview
    plans: Sequence[ObjectPlan]


@dataclass(frozen=True, slots=True)
class _ShownDraft:
    """An unsigned commit whose files are checked and shown, with what was read to show it."""

    draft: CommitDraft
    updates: Sequence[DirectoryUpdate]
    view: ClusterView
    branches: ReviewBranches
    default_message: str
    carried: Sequence[UnresolvedChange]


def commit_change(
    checkout: Checkout,
    request: CommitRequest,
    *,
    edits: Mapping[str, bytes | None],
    enforced: Collection[str] | None = None,
    unconfirmed: Collection[str] = (),
    tree: RepositoryTree | None = None,
) -> str:
    """Resolve, check and show a change, ask, and sign it. Return the commit, or "" if nothing changes.

    The uncommitted edits of the working tree are part of the change. With review on, the commit is only proposed: it is
    on another branch, and has no effect until a colleague approves it.

    Args:
        edits: the command's own edits, as new content by path. None deletes the file.
        enforced: the devices to write to from now on. Empty means all, and None means no further device.
        unconfirmed: the devices that from now on take writes which they cannot roll back.
        tree: the working tree, if the caller has read it already to plan its edits.
    """
    open_edited = partial(open_draft, checkout, enforced=enforced, unconfirmed=unconfirmed, tree=tree)
    choose = partial(choose_removal, choice=request.deleted_values, may_ask=not request.yes)
    with _open_previewed(checkout, open_edited, edits, request.target, choose, device=request.device) as previewed:
        return _commit_draft(checkout, previewed, request) if previewed else ""


def preview_change(  # noqa: PLR0913 - the options of `plan`
    checkout: Checkout,
    target: ClusterTarget,
    *,
    policy_path: str,
    enforced: Collection[str] | None,
    unconfirmed: Collection[str],
    edits: Mapping[str, bytes | None],
    deleted_values: str | None = None,
) -> ChangePreview | None:
    """Do what `commit_change` does before it asks. Return the preview, or None if there is nothing to commit."""
    open_edited = partial(open_draft, checkout, enforced=enforced, unconfirmed=unconfirmed, tree=None)
    choose = partial(choose_removal, choice=deleted_values or "leave", may_ask=False)
    with _open_previewed(checkout, open_edited, edits, target, choose) as previewed:
        if previewed is None:
            return None

        shown = _show_draft(checkout, previewed, policy_path=policy_path)
        if not _has_signing_key(checkout):
            echo("note: Git names no signing key, so this was not tried against the trust policy", err=True)
        elif _check_trust(shown, message=shown.default_message, policy_path=policy_path) is None:
            _check_proposal(shown, policy_path=policy_path)
            echo("Review is on: nothing is sent before a colleague approves the commit.")
        return previewed.preview


@contextmanager
def _open_previewed(
    checkout: Checkout,
    open_edited: Callable[..., AbstractContextManager[tuple[CommitDraft, list[DirectoryUpdate]]]],
    edits: Mapping[str, bytes | None],
    target: ClusterTarget,
    choose: Callable[[Sequence[DeviceDiff]], bool],
    *,
    device: str = "",
) -> Iterator[_PreviewedDraft | None]:
    """Yield the checked draft with its preview, or None if it changes nothing.

    `choose` says whether the commit is to remove the values that would stay because Git does not own them. With
    `device`, only the warnings about that one are shown, and the check of the files prints nothing unless it fails.
    """
    with open_edited(edits=edits) as (draft, updates):
        previewed = _check_and_preview(checkout, draft, updates, target, device)
        lists = _choose_removal_lists(previewed, target.namespace, choose) if previewed else {}
        left = _list_left(checkout, previewed, lists, target.namespace) if previewed else []
        if previewed is None or not (lists or left):
            yield previewed
            return

    from gitops_ctl.workflows.changes.removals import plan_leaving, plan_removals  # noqa: PLC0415 - few commits need the YAML editor

    files = apply_edits(open_work_tree(checkout.path), edits).files
    answers = plan_leaving(files, left, draft.parent, plan_removals(files, previewed.changed.after, lists))
    with open_edited(edits={**edits, **answers}) as (draft, updates):
        yield _check_and_preview(checkout, draft, updates, target, device)


def _list_left(
    checkout: Checkout, previewed: _PreviewedDraft, lists: Mapping[tuple[str, str], list[JsonObject]], namespace: str
) -> list[DeclaredSpec]:
    """Return the configurations for which the commit must record that deleted values stay, or the manager would ask.

    The user has chosen that, or was not asked because the device is known to lack the values.
    """
    unjudged = {diff.name for diff in previewed.preview.diffs if diff.error}
    specs = {spec.id: spec for spec in list_newly_enforced(previewed.changed) if spec.name not in unjudged}
    asked = {(diff.namespace, diff.name) for diff in previewed.preview.diffs if diff.removable}
    for key, spec in list_enforced(previewed.changed, namespace).items():
        # A held device also has earlier values, which this commit has not shown.
        if (spec.namespace, spec.name) in asked and not is_unanswered(previewed.view.configs.get(key, EMPTY)):
            specs[spec.id] = spec

    chosen = [
        replace(spec, removals=tuple(lists.get((spec.namespace, spec.name), spec.removals))) for spec in specs.values()
    ]
    return [specs[key] for key in find_unanswered(checkout.store, previewed.draft.commit, chosen)]


def _choose_removal_lists(
    previewed: _PreviewedDraft, namespace: str, choose: Callable[[Sequence[DeviceDiff]], bool]
) -> dict[tuple[str, str], list[JsonObject]]:
    """Return each `spec.removals` that the commit rewrites: without what is done, and with what the user chooses."""
    lists: dict[tuple[str, str], list[JsonObject]] = {}
    if any(spec.removals for spec in previewed.changed.before):
        from gitops_ctl.workflows.changes.removals import find_done_removals  # noqa: PLC0415 - few commits need it

        lists = find_done_removals(previewed.changed, previewed.view.configs, namespace)
    if lists:
        echo(f"Earlier removals are done on {format_list([name for _, name in lists])}, so they leave spec.removals.")

    diffs = previewed.preview.diffs
    if choose(diffs):
        lists |= {(diff.namespace, diff.name): list(diff.removals) for diff in diffs if diff.removable}
    return lists


@contextmanager
def open_draft(
    checkout: Checkout,
    *,
    edits: Mapping[str, bytes | None],
    enforced: Collection[str] | None,
    unconfirmed: Collection[str],
    tree: RepositoryTree | None,
) -> Iterator[tuple[CommitDraft, list[DirectoryUpdate]]]:
    """Resolve the data, and yield the unsigned commit with the updates of its resolved files."""
    parent = require_plain_head(checkout)
    note_resolved_head(checkout)
    tree = tree or open_work_tree(checkout.path)
    if unconfirmed:
        edits = {**edits, **plan_opt_ins(apply_edits(tree, edits), unconfirmed)}
    tree = apply_edits(tree, edits)
    resolved = find_resolved_files(tree)
    if (enforced is None or enforced) and (kept := list_kept_enforced(checkout, tree, resolved)):
        echo(f"note: enforcing stays on for {format_list(kept)}, so that the revert is written", err=True)
        enforced = [*(enforced or ()), *kept]
    updates = resolve_data(checkout, tree, resolved, enforced=enforced)
    paths = [path for update in updates for path in resolved.devices.get(update.target, ())]
    paths += (file.path for update in updates if update.is_for_controller for file in update.files)
    with build_draft(checkout, parent, updates, resolved=paths, rewritten=edits) as draft:
        require_no_lost_edits(tree.files, updates, draft)
        yield draft, updates


def resolve_data(
    checkout: Checkout,
    tree: RepositoryTree,
    resolved: ResolvedFiles,
    *,
    enforced: Collection[str] | None,
) -> list[DirectoryUpdate]:
    """Resolve the data of devices and network controllers, print its errors, and return the updates of their files.

    Nothing is written. `enforced` names those to write to from now on: empty means all, and None no further one. The
    command ends if the data has an error, or a name in `enforced` is unknown.
    """
    updates = plan_resolved_files(checkout, tree, resolved, enforced=enforced)
    if resolved.controllers:
        from gitops_ctl.workflows.projects.controllers import plan_controller_updates  # noqa: PLC0415 - loads the adapters

        configs = None if enforced is None else [build_object_name(name) for name in enforced]
        updates += plan_controller_updates(tree.files, resolved.controllers, enforced=configs)
    report_copies(resolved)
    require_valid_data(checkout, updates)
    known = sorted({file.name for update in updates for file in update.files})
    if enforced is not None and not known:
        hint = "start with `gitops-ctl onboard`, or run `gitops-ctl nac resolve PATH --write DIR` once"
        raise NotFound("there is no device or network controller with a resolved file to enforce", hint=hint)
    names = {build_object_name(name): name for name in enforced or ()}
    if unknown := [given for name, given in names.items() if name not in known]:
        raise NotFound(f"the data has no device {format_list(unknown)}", hint=f"the devices are {format_list(known)}")
    return updates


def _commit_draft(checkout: Checkout, previewed: _PreviewedDraft, request: CommitRequest) -> str:
    """Show an unsigned commit, ask, sign it, and move HEAD to it. Push it if `request` says so.

    If the trust policy requires review, the commit is published as a proposal instead. Returns the signed commit.
    """
    if request.allow_outage:
        previewed = _add_outage_consents(checkout, previewed, request.target)
    shown = _show_draft(checkout, previewed, policy_path=request.policy_path)
    ask_in_commit(checkout, shown.carried, previewed.changed, previewed.preview.network, yes=request.yes)
    if not request.yes and (consents := ask_for_consents(checkout, previewed.preview.network)):
        amended, updates = amend_draft(checkout, shown.draft, shown.updates, consents)
        shown = replace(shown, draft=amended, updates=updates)
    draft = shown.draft

    request = replace(request, message=request.message.strip() or shown.default_message)
    trust = _check_trust(shown, message=request.message, policy_path=request.policy_path)
    if trust is None:
        return _propose(shown, request)

    view = shown.view
    push = find_push_arguments(checkout, view.sources) if request.push else ()
    if not request.yes:
        confirm("Sign and commit this?", hint=_CONFIRM_HINT)
    signed = sign_tree(checkout, draft.tree, parents=[draft.parent], message=request.message)
    trust.require_accepted(signed)

    move_head(checkout, signed, draft, shown.updates)
    echo("", f"Committed {signed[:12]}: {request.message.splitlines()[0]}")
    if push:
        push_head(checkout, push, policy_path=request.policy_path, sources=view.sources)
    if request.push:
        request_fetch(request.target, view.sources, get_branch(checkout))
    echo(describe_next_step(checkout, view.sources, is_pushed=bool(push)))
    return signed


def _add_outage_consents(checkout: Checkout, previewed: _PreviewedDraft, target: ClusterTarget) -> _PreviewedDraft:
    """Return a draft with the consent to its outages. It is previewed again, because its writes then have waves."""
    report = previewed.preview.network
    if report is None or not report.added:
        echo("note: --allow-outage has no effect, because no outage of this change lacks a consent", err=True)
        return previewed
    draft, updates = amend_draft(checkout, previewed.draft, previewed.updates, write_consents(checkout, report))
    changed = load_changed_specs(checkout.store, draft.parent, draft.commit, cache=checkout.documents)
    return _build_previewed(checkout, draft, changed, updates, target)


def _check_and_preview(
    checkout: Checkout, draft: CommitDraft, updates: Sequence[DirectoryUpdate], target: ClusterTarget, device: str
) -> _PreviewedDraft | None:
    """Check the files of an unsigned commit, and work out what it changes. Return None if it changes nothing."""
    changed = load_changed_specs(checkout.store, draft.parent, draft.commit, cache=checkout.documents)
    if not changed.files:
        report_data_warnings(checkout, updates, device=device)
        echo("Nothing to commit: the data and its resolved files are as in HEAD.")
        print_left_out(draft)
        return None

    errors = list_new_values(checkout.store, [draft.parent], draft.tree, updates=updates, cache=checkout.documents)
    show_problems(errors[1:], checkout.path)  # the refusal has the first
    require_no_new_value(errors)
    report_data_warnings(checkout, updates, device=device)

    # A consent brings no warning, and the check would list those of all the data.
    with hold_back_output() if device or _changes_only_metadata(changed) else nullcontext():
        check_draft(draft, updates, changed.files)
    require_safe_edits(changed)
    return _build_previewed(checkout, draft, changed, updates, target)


def _changes_only_metadata(changed: ChangedSpecs) -> bool:
    """Return True if a commit changes nothing but the metadata of device configurations, as a consent does."""
    has_only_configs = {file.path for file in changed.files} == {spec.file for spec in changed.after}
    return has_only_configs and all(spec.id in changed.kept for spec in (*changed.before, *changed.after))


def _show_draft(checkout: Checkout, previewed: _PreviewedDraft, *, policy_path: str) -> _ShownDraft:
    """Print what an unsigned commit changes on the devices and in the trust policy."""
    draft = previewed.draft
    view = previewed.view
    diffs = previewed.preview.diffs
    _print_change(checkout, previewed)
    report_left(diffs)
    carried = show_carried(checkout, [draft.parent], draft.tree)

    branches = find_branches(checkout, view.sources)
    show_policy_effects(branches, draft, view.sources, policy_path=policy_path)
    message = describe_revert(checkout) or _build_message(previewed.changed, diffs)
    return _ShownDraft(draft, previewed.updates, view, branches, message, carried)


def _check_trust(shown: _ShownDraft, *, message: str, policy_path: str) -> TrustCheck | None:
    """Refuse a draft that the trust policy would reject, and return the check for the signed commit.

    Returns None, with nothing checked, if the commit must become a proposal.
    """
    checkout = shown.branches.checkout
    trust = choose_trust_check(shown.branches, shown.draft.parent, policy_path=policy_path)
    if trust is None:
        return None

    trust.require_accepted_history(_find_accepted(checkout, shown.view))
    require_signing_key(checkout)
    trust.require_accepted_draft(shown.draft, message)
    trust.check_authority(shown.draft, shown.updates)
    return trust


def _check_proposal(shown: _ShownDraft, *, policy_path: str) -> RangeRequest:
    """Refuse a draft that nobody could approve, and return the history that it builds on."""
    checkout = shown.branches.checkout
    accepted = _find_accepted(checkout, shown.view)
    require_signing_key(checkout)
    return check_proposal(shown.branches, shown.draft, shown.updates, policy_path=policy_path, accepted=accepted)


def _propose(shown: _ShownDraft, request: CommitRequest) -> str:
    """Check an unsigned commit, ask, sign it, and publish it on a branch for review. Return the signed commit.

    The main branch does not move.
    """
    draft = shown.draft
    branches = shown.branches
    checkout = branches.checkout
    history = _check_proposal(shown, policy_path=request.policy_path)

    if not request.yes:
        confirm("Sign this, and propose it for review?", hint=_CONFIRM_HINT)
    signed = sign_tree(checkout, draft.tree, parents=[draft.parent], message=request.message)
    approvers = list_approvers(checkout, history, signed, tree=draft.tree, drafts={})
    proposal = store_proposal(branches, signed, draft, shown.updates)
    hand_over(branches, proposal, approvers, by_pull_request=branches.uses_pull_requests(request.policy_path))
    return signed


def show_change(
    checkout: Checkout,
    draft: CommitDraft,
    changed: ChangedSpecs,
    updates: Sequence[DirectoryUpdate],
    target: ClusterTarget,
    *,
    emergency: Emergency | None = None,
) -> tuple[list[DeviceDiff], ClusterView]:
    """Print what an unsigned commit changes on each device, and in which order the devices would be written.

    Returns the diff of each device, and the state that was read from the cluster. Raises Refused if the branch has lost
    the commit that the controller last accepted.
    """
    previewed = _build_previewed(checkout, draft, changed, updates, target, emergency=emergency)
    _print_change(checkout, previewed)
    return previewed.preview.diffs, previewed.view


def _build_previewed(
    checkout: Checkout,
    draft: CommitDraft,
    changed: ChangedSpecs,
    updates: Sequence[DirectoryUpdate],
    target: ClusterTarget,
    *,
    emergency: Emergency | None = None,
) -> _PreviewedDraft:
    namespace = target.namespace
    wanted = list_wanted(changed, namespace)
    enforced = list_enforced(changed, namespace)
    secrets = {secret for key, spec in enforced.items() for secret, _ in list_secret_keys(key.namespace, spec)}
    change = NetworkPreviewer(
        files=NetworkFiles(checkout.store, checkout.documents),
        changed=changed,
        commit=draft.commit,
        history=draft.parent,
        namespace=namespace,
        updates=updates,
        checkout=checkout.path,
        emergency=emergency,
    )
    view = read_cluster(target, checkout, wanted.items(), secrets, list_cabled=change.list_namespaces)
    require_no_rewrite(checkout, draft.parent, view.sources)

    preview = build_preview(change, view)
    if preview.released:  # only now is it known that their waiting writes are needed too
        wanted |= preview.released
        view = read_cluster(target, checkout, wanted.items(), secrets, list_cabled=change.list_namespaces)
        preview = build_preview(change, view)

    plans = list_job_plans(checkout, draft, changed, target, view)
    return _PreviewedDraft(draft, updates, changed, view, preview, plans)


def _print_change(checkout: Checkout, previewed: _PreviewedDraft) -> None:
    draft = previewed.draft
    changed = previewed.changed
    warn_of_overrides(checkout, draft, previewed.updates)
    print_review(draft, changed, previewed.preview, previewed.plans)


def read_cluster(
    target: ClusterTarget,
    checkout: Checkout,
    wanted: Collection[tuple[NamespacedName, str]],
    secrets: Collection[NamespacedName],
    *,
    list_cabled: Callable[[Mapping[NamespacedName, JsonObject]], Sequence[str]] = lambda _configs: (),
) -> ClusterView:
    """Read from the cluster what the preview of a commit needs. On failure, return a view with only `error` set.

    A commit needs no cluster. `wanted` pairs each configuration to read with the name of its device, and `secrets`
    names the Secrets that the configurations use. Given those configurations, `list_cabled` returns the namespaces whose
    cabling is needed too.
    """

    async def read() -> ClusterView:
        async with connect(target) as client:
            warn = partial(echo, err=True)
            view = await fetch_cluster_view(client, checkout, wanted, secrets, namespace=target.namespace, warn=warn)
            await add_networks(client, view, () if view.error else list_cabled(view.configs), warn)
            return view

    try:
        return run_async(asyncio.wait_for(read(), _CLUSTER_TIMEOUT_S + len(wanted) / 20))
    except GitopsError as error:
        return ClusterView(error=f"the controller cannot be asked; `gitops-ctl status` explains {error.code.label}")
    except TimeoutError:
        return ClusterView(error="the controller did not answer in time")


def _find_accepted(checkout: Checkout, view: ClusterView) -> str:
    """Return the commit that the controller last accepted, if `view` has exactly one GitSource.

    Otherwise return the tip of the upstream branch. The result is "" if the commit is unknown.
    """
    if len(view.sources) == 1:
        return get_accepted_commit(view.sources[0])
    with suppress(NotFound):
        return checkout.commit("@{upstream}")
    return ""


def require_signing_key(checkout: Checkout) -> None:
    """Refuse if Git's settings name no signing key or no user. A draft then cannot be tried against the trust policy."""
    if not _has_signing_key(checkout):
        raise Refused("Git names no key to sign the commit with", code=ErrorCode.USAGE, hint=SIGNING_HINT)
    require_git_identity(directory=checkout.path)


def _has_signing_key(checkout: Checkout) -> bool:
    settings = ("user.signingkey", "gpg.ssh.defaultKeyCommand")
    return any(read_git_config(name, directory=checkout.path) for name in settings)


def _build_message(changed: ChangedSpecs, diffs: Sequence[DeviceDiff]) -> str:
    if not diffs:
        return f"Change {format_list([file.path for file in changed.files], limit=3)}"
    if changed.is_only_consent:
        return f"Consent to the change of {format_list([diff.name for diff in diffs], limit=3)}"
    verb = "Enforce" if all(diff.enforced for diff in diffs) else "Change"
    return f"{verb} the configuration of {format_list([diff.name for diff in diffs], limit=3)}"
