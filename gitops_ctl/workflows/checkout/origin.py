"""Find where an object comes from in a checkout, for `gitops-ctl explain`: its file, last commit, signer and rule."""

from collections.abc import Callable, Collection
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, TypeAlias

from gitops_ctl.api.gitops.kinds import parse_sync
from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.errors import GitopsError, NotFound
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.documents.document_set import DocumentSet, is_rendered_file
from gitops_ctl.documents.revision_cache import DocumentCache, load_set
from gitops_ctl.git.source.restore import parse_evidence
from gitops_ctl.trust.attribution.build import find_last_change
from gitops_ctl.trust.attribution.declared import find_declared_document
from gitops_ctl.trust.chain import VerdictCache
from gitops_ctl.trust.checkout import Checkout, open_checkout
from gitops_ctl.trust.history_report import report_history
from gitops_ctl.trust.report import to_json
from gitops_ctl.trust.verify.merge_graph import MergeGraph
from gitops_ctl.workflows.status.ownership import EVIDENCE_KEY, RENDERING_SYNC_KEY

if TYPE_CHECKING:
    from gitops_ctl.sync.render.checkout import CheckoutRenderer

_OpenRenderer: TypeAlias = "Callable[[Path], CheckoutRenderer]"


def describe_origin(
    directory: Path, *, object_id: ObjectId, details: JsonObject, policy_path: str, open_renderer: _OpenRenderer
) -> dict[str, JsonValue]:
    """Return the file, commit, signer and rule of an object from the checkout, or why they are unavailable.

    `details` are the facts from the cluster, as `describe_ownership` returns them. `open_renderer` is called with the
    root of the checkout if the object's Sync renders its documents.
    """
    try:
        with open_checkout(directory) as checkout:
            return _describe_history(
                checkout, object_id=object_id, details=details, policy_path=policy_path, open_renderer=open_renderer
            )
    except GitopsError as error:
        return {"history": f"unavailable: {error.message}"}


def _load_documents(
    checkout: Checkout, commit: str, details: JsonObject, open_renderer: _OpenRenderer
) -> tuple[DocumentSet, Collection[str]]:
    """Return a Sync's documents at a commit, and the paths of the files that they were rendered from, if any."""
    if sync := get_object(details, RENDERING_SYNC_KEY):
        rendered = open_renderer(checkout.path).render_with_inputs(parse_sync(sync), commit=commit)
        return rendered.documents, rendered.inputs.files
    store = checkout.store
    path = get_str(details, "path").removeprefix("(root)")
    return load_set(store, tree=store.links(commit).tree, path=path, cache=DocumentCache(), decrypts=True), ()


def _describe_history(
    checkout: Checkout, *, object_id: ObjectId, details: JsonObject, policy_path: str, open_renderer: _OpenRenderer
) -> dict[str, JsonValue]:
    revision = get_str(details, "accepted") or "HEAD"
    root = get_str(details, "root")
    policy_path = policy_path or get_str(details, "policyPath") or POLICY_PATH
    request = checkout.build_range_request(revision, root=root, policy_path=policy_path)
    store = checkout.store
    document_set, inputs = _load_documents(checkout, request.tip, details, open_renderer)
    document = find_declared_document(document_set, object_id, target=get_str(details, "targetNamespace"))
    if document is None:
        raise NotFound(f"{object_id} is not declared in {request.tip}")
    if is_rendered_file(document.file):
        return {"file": document.file, "inputs": ", ".join(sorted(inputs))}
    if document.encrypted:  # the verifier has not seen it
        return {"file": document.file}
    cache = VerdictCache()
    touched = find_last_change(store, request=request, document=document, cache=cache)
    location: dict[str, JsonValue] = {"file": f"{document.file}:{document.line}"}
    if touched is None:
        return location | {"history": f"unchanged since the root {request.root.commit}"}
    reviews = parse_evidence(tuple(entry for entry in get_objects(details, EVIDENCE_KEY) if "inspection" in entry))
    # A commit that reviewers adopted is verified with the merge that they approved.
    merge = MergeGraph(store, root=request.root.commit, tip=request.tip).find_step(touched).tip if reviews else ""
    tip = merge if merge in reviews else touched
    if merge in reviews:
        location["pullRequest"] = reviews[merge].number
    commit_request = checkout.build_range_request(
        f"{store.links(tip).parents[0]}..{tip}", root=root, policy_path=policy_path
    )
    commit_request = replace(commit_request, reviews=reviews)
    report = next(
        (report for report in report_history(store, request=commit_request, cache=cache) if report.commit == touched),
        None,
    )
    return location | ({"commit": to_json(report)} if report is not None else {"commit": {"commit": touched}})
