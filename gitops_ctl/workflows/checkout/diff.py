"""Compare the documents of a Sync in a checkout with the cluster, for `gitops-ctl diff` and the web view."""

import asyncio
import functools
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from gitops_ctl.api.gitops.kinds import parse_git_source, parse_sync
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Forbidden, GitopsError, NotFound, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.files.worktree import find_repository_root
from gitops_ctl.documents.revision_cache import DocumentCache, load_directory, load_set
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import GIT_SOURCE, SYNC
from gitops_ctl.sync.context import get_service_account_user
from gitops_ctl.sync.desired.index import DesiredStateIndex, DocumentLoader
from gitops_ctl.sync.desired.loader import CheckedLoader, DocumentValidator
from gitops_ctl.sync.desired.rendered import RenderedSet, RenderLoader, build_guard
from gitops_ctl.sync.desired.self_managed import find_outdated_field, is_authoritative
from gitops_ctl.sync.explain.cluster_uid import fetch_cluster_uid
from gitops_ctl.sync.explain.dry_run import DiffRequest, build_checkout_revision, compare
from gitops_ctl.sync.explain.model import (
    CheckoutComparison,
    LiveDiagnostic,
    merge_comparisons,
    with_declared_spec,
)
from gitops_ctl.sync.inventory.store import InventoryStore, OwningSync, load_recorded_ids
from gitops_ctl.sync.lister import SyncLister
from gitops_ctl.sync.live.cluster_pool import ClusterPool
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions
from gitops_ctl.workflows.checkout.topology import live_findings

if TYPE_CHECKING:
    from gitops_ctl.sync.render.checkout import CheckoutRenderer
    from gitops_ctl.workflows.checkout.render_audit import CheckoutAudit


@dataclass(frozen=True, slots=True)
class DiffOptions:
    """What to compare. An empty `sync` selects the namespace's only Sync, and an empty `revision` the work tree.

    `open_renderer` takes the root of the checkout. It is called only if a Sync renders its documents.
    """

    namespace: str
    sync: str
    directory: Path
    revision: str
    as_sync: bool
    open_renderer: Callable[[Path], CheckoutRenderer]
    options: SchedulingOptions = field(default_factory=SchedulingOptions)


async def compare_checkout(client: KubeClient, settings: DiffOptions) -> CheckoutComparison:
    """Compare one Sync's documents in a checkout with the cluster, by server-side dry runs.

    If the checkout also changes a Sync's own spec, the comparison takes that into account.

    Raises:
        GitopsError: the Sync, its Inventory or the documents cannot be read.
    """
    objects = (await client.list_all(SYNC.path(settings.namespace))).items
    syncs = _parse_syncs(objects)
    sync = _select_sync(syncs, settings)
    cluster_uid = await fetch_cluster_uid(client, syncs=syncs)
    source = NamespacedName(sync.metadata.namespace, sync.spec.source_ref.name)
    audit = await _open_audit(client, source, settings)
    revision = build_checkout_revision(source, audit.revision.provenance if audit else None)
    revisions = AcceptedRevisions()
    revisions.publish(revision)
    clusters = ClusterPool(client, on_change=lambda _owner, _item: None)
    build_index = partial(
        DesiredStateIndex,
        revisions=revisions,
        load=CheckedLoader(_build_document_loader(settings.directory, revision=settings.revision)),
        cluster_uid=cluster_uid,
        recorded=lambda other: load_recorded_ids(client, other, owner=index.get_owner(other)),
        are_in_one_cluster=clusters.are_same,
        render=_build_render_loader(settings, audit),
        system_namespace=await client.fetch_system_namespace(),
    )
    index: DesiredStateIndex = build_index(syncs=SyncLister.from_syncs(syncs))
    inventory_owner = OwningSync(sync.metadata.namespace, sync.metadata.name, sync.metadata.uid, index.get_owner(sync))
    record = await InventoryStore(client, inventory_owner).load()
    async with clusters:
        account = get_service_account_user(sync) if settings.as_sync else None
        request = DiffRequest(sync, await clusters.get(sync), index, revision, record.entries, account)
        declared = [await _apply_declared_spec(request, sync, objects=objects) for sync in syncs]
        if declared == syncs:
            comparison = await compare(request)
        else:
            own = await index.find_awaited_document(sync, discovery=await request.cluster.mapper.get_discovery())
            # An outdated Sync applies nothing, and its settings may not render the checkout at all.
            first = None if find_outdated_field(sync, own) else await compare(request)
            sync = _select_sync(declared, settings)
            index = build_index(syncs=SyncLister.from_syncs(declared))
            second = await compare(replace(request, sync=sync, index=index))
            comparison = second if first is None else merge_comparisons(first, second)
    documents = await asyncio.to_thread(index.load_documents, sync, revision=revision)
    return replace(comparison, findings=await _find_live_diagnostics(client, settings, sync, documents))


async def _open_audit(client: KubeClient, name: NamespacedName, settings: DiffOptions) -> CheckoutAudit | None:
    """Return the audit of who changed the Syncs' inputs in the checkout, under the GitSource `name`'s trust root.

    Returns None if that source is unreadable or has no trust root, or if the checkout lacks the history since the root.
    """
    from gitops_ctl.workflows.checkout.render_audit import open_source_audit  # noqa: PLC0415 - it loads the cryptography

    try:
        source = parse_git_source(await client.get(GIT_SOURCE.path(name.namespace, name.name)))
        tip = settings.revision or "HEAD"
        now = client.clock.wall()
        return await asyncio.to_thread(open_source_audit, settings.directory, source, tip=tip, now=now)
    except Forbidden, NotFound, Refused:
        return None


async def _apply_declared_spec(request: DiffRequest, sync: Sync, *, objects: Sequence[JsonObject]) -> Sync:
    """Return the Sync as its document in the checkout would update it, if that document would be applied."""
    document = await request.index.find_own_document(sync, discovery=await request.cluster.mapper.get_discovery())
    if document is None or not is_authoritative(document):
        return sync
    live = next(obj for obj in objects if get_str(obj, "metadata", "uid") == sync.metadata.uid)
    return next(iter(_parse_syncs([with_declared_spec(live, document.manifest)])), sync)


async def _find_live_diagnostics(
    client: KubeClient, settings: DiffOptions, sync: Sync, document_set: DocumentSet
) -> tuple[LiveDiagnostic, ...]:
    """Return what the scheduling controllers would report about the documents; nothing for a remote cluster."""
    if sync.spec.kube_config_secret_ref is not None:
        return ()
    namespace = sync.spec.target_namespace or ""
    now = client.clock.wall()
    return await live_findings(client, document_set.documents, options=settings.options, namespace=namespace, now=now)


def _parse_syncs(objects: Sequence[JsonObject]) -> list[Sync]:
    syncs = []
    for obj in objects:
        with suppress(GitopsError):  # the manager reports an invalid Sync
            syncs.append(parse_sync(obj))
    return syncs


def _select_sync(syncs: list[Sync], settings: DiffOptions) -> Sync:
    names = sorted(sync.metadata.name for sync in syncs)
    if not settings.sync and len(syncs) > 1:
        raise Refused(
            f"the namespace has several Syncs: {', '.join(names)}", code=ErrorCode.USAGE, hint="pass the name of one"
        )
    match = next((sync for sync in syncs if settings.sync in ("", sync.metadata.name)), None)
    if match is None:
        raise NotFound(
            f"the namespace has no Sync {settings.sync}".rstrip(),
            subject=settings.namespace,
            hint=f"available: {', '.join(names)}" if names else "create one with `gitops-ctl bootstrap`",
        )
    return match


def _build_document_loader(directory: Path, *, revision: str, decrypts: bool = False) -> DocumentLoader:
    """Return a loader for the documents in the work tree, or in `revision` if it is given.

    When the loader is called with a specific commit, such as the one last applied, it reads that commit instead.

    Raises:
        GitopsError: `directory` is not in a repository, or the commit does not exist.
    """
    cache = DocumentCache()

    def read_commit(commit: str, path: str) -> DocumentSet:
        with open_checkout(directory) as repository:
            tree = repository.store.links(repository.commit(commit)).tree
            return load_set(repository.store, tree=tree, path=path, cache=cache, decrypts=decrypts)

    if not revision:
        root = find_repository_root(directory)
        return lambda requested, path: (
            read_commit(requested.commit, path) if requested.commit else _load_work_tree(root, path, decrypts=decrypts)
        )
    with open_checkout(directory) as checkout:
        chosen = checkout.commit(revision)
    return lambda requested, path: read_commit(requested.commit or chosen, path)


def _build_render_loader(settings: DiffOptions, audit: CheckoutAudit | None) -> RenderLoader:
    """Return a loader that renders or decrypts a Sync's documents from the work tree or the chosen revision.

    The loader validates them. With `audit`, it also marks what would be held because of who changed an input.
    """
    directory = settings.directory
    revision = settings.revision
    validator = DocumentValidator()
    load_plain = _build_document_loader(directory, revision=revision, decrypts=True)
    open_renderer = functools.cache(lambda: settings.open_renderer(find_repository_root(directory)))

    def load(requested: AcceptedRevision, sync: Sync) -> RenderedSet:
        rendered = sync.spec.render and open_renderer().render_with_inputs(sync, commit=requested.commit or revision)
        documents = rendered.documents if rendered else load_plain(requested, sync.spec.path)
        if audit is not None and not requested.commit:
            with suppress(NotFound):  # a partial clone lacks old files
                if rendered:
                    result = audit.auditor.audit_output(sync, audit.revision, rendered)
                else:
                    result = audit.auditor.audit_secrets(sync, audit.revision, documents)
                return RenderedSet(validator.validate(result.documents), build_guard(sync, result))
        return RenderedSet(validator.validate(documents))

    return load


def _load_work_tree(root: Path, path: str, *, decrypts: bool) -> DocumentSet:
    if not (root / path.strip("/")).is_dir():
        raise NotFound(
            f"directory {path} does not exist",
            subject=str(root),
            hint="run the command in a checkout of the Sync's source",
        )
    return load_directory(root, path=path, decrypts=decrypts)
