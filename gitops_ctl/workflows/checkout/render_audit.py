"""Run the manager's audits of who changed a Sync's inputs on a checkout, to predict which objects it would hold.

Uncommitted edits, unsigned commits and squashes by a forge have no known author here, so they cause no hold.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from datetime import datetime
from functools import partial
from pathlib import Path

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.revision_cache import DocumentCache, load_set
from gitops_ctl.sync.render.accepted import AcceptedRenderer
from gitops_ctl.sync.render.programs import Programs
from gitops_ctl.sync.render.renderer import SyncRenderer
from gitops_ctl.trust.attribution.input_history import InputHistoryCache, InputHistoryReader
from gitops_ctl.trust.authority.revision import open_audit
from gitops_ctl.trust.authority.screen import Authority
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.checkout import Checkout, open_checkout
from gitops_ctl.trust.provenance import AcceptedRevision, Provenance


class CheckoutAudit:
    """Audits who changed the inputs of Syncs, as if the manager had accepted the tip of a range of commits.

    Not to be used in an event loop.

    Raises:
        GitopsError: the checkout lacks the history since the root.
    """

    def __init__(self, checkout: Checkout, request: RangeRequest) -> None:
        self._directory = checkout.path
        self._cache = DocumentCache()
        self._history = InputHistoryCache(skips_unknown_authors=True)
        line = _list_first_parents(checkout.store, request)
        if request.authority_since not in (None, *line):  # the checkout is behind it
            request = replace(request, authority_since=request.tip)
        self._request = request
        tree = checkout.store.links(request.tip).tree
        provenance = Provenance(request=request, authority=self._audit_authority(checkout.store, tree))
        self.revision = AcceptedRevision(
            NamespacedName("", ""), "", request.url, request.ref, request.tip, tree, Path(), provenance, 0, True, True
        )
        self.auditor = AcceptedRenderer(
            SyncRenderer(Programs()),
            documents=self._cache,
            open_store=self._open_store,
            create_history=lambda: self._history,
        )

    def find_parent(self, step: int) -> str:
        """Return the commit that precedes the first-parent commit with the index `step` in the audited history."""
        with self._open_store(self.revision) as store:
            return self._open_history(store).get_step(step)[0]

    def find_earlier_sync(self, sync: Sync, commit: str) -> Sync | None:
        """Return the Sync with the same name and source as an earlier commit declares it, or None.

        Among several, one with the same path is preferred.
        """
        with self._open_store(self.revision) as store:
            earlier = replace(self.revision, commit=commit, tree=store.links(commit).tree)
        declared = (item.sync for item in self.auditor.list_syncs(earlier))
        name = (sync.metadata.name, sync.spec.source_ref)
        same = [item for item in declared if (item.metadata.name, item.spec.source_ref) == name]
        return next((item for item in same if item.spec.path == sync.spec.path), same[0] if same else None)

    def _audit_authority(self, store: ObjectStore, tree: str) -> Authority:
        if self._request.authority_since == self._request.tip:
            return Authority()
        documents = load_set(store, tree=tree, cache=self._cache)
        history = partial(self._open_history, store)
        path = self._request.policy_path
        return open_audit(store, documents, cache=self._cache, policy_path=path, open_history=history).audit()

    def _open_history(self, store: ObjectStore) -> InputHistoryReader:
        return self._history.open(store, request=self._request, commit=self._request.tip)

    @contextmanager
    def _open_store(self, _revision: AcceptedRevision) -> Iterator[ObjectStore]:
        with open_checkout(self._directory) as checkout:
            yield checkout.store


def open_source_audit(directory: Path, source: GitSource, *, tip: str, now: datetime) -> CheckoutAudit | None:
    """Return an audit of who changed the Syncs' inputs in a checkout, from a GitSource's trust root to `tip`.

    Returns None if the source has no `spec.trust`.
    """
    trust = source.spec.trust
    accepted = source.status.accepted
    if trust is None:
        return None
    with open_checkout(directory) as checkout:
        request = checkout.build_range_request(tip, root=trust.root.commit, policy_path=trust.policy_path, now=now)
        since = accepted.authority_since or accepted.revision if accepted else None
        return CheckoutAudit(checkout, replace(request, authority_since=since))


def _list_first_parents(store: ObjectStore, request: RangeRequest) -> list[str]:
    line = [request.tip]
    while line[-1] != request.root.commit:
        if not (parents := store.links(line[-1]).parents):
            raise NotFound(f"the history of this checkout does not begin at the trust root {request.root.commit[:12]}")
        line.append(parents[0])
    return line
