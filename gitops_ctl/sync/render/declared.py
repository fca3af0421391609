"""Find the Syncs that plain documents declare, wherever they are in a repository."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.gitops.kinds import parse_sync
from gitops_ctl.api.gitops.render import HelmOptions, KustomizeOptions, Render
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import get_object
from gitops_ctl.documents.check.sync_paths import SYNC
from gitops_ctl.documents.loader import Document
from gitops_ctl.sync.render.errors import build_render_error

SYNC_MARKER: Final = b"sourceRef"
"""Only files that contain this need to be parsed."""


@dataclass(frozen=True, slots=True)
class DeclaredSync:
    """A Sync and its document."""

    document: Document
    sync: Sync

    def describes(self, live: Sync) -> bool:
        """Return True if this Sync has the name, source and path of a live one. A render may change the namespace."""
        own = self.sync
        return (own.metadata.name, own.spec.source_ref, own.spec.path) == (
            live.metadata.name,
            live.spec.source_ref,
            live.spec.path,
        )

    def has_settings(self, settings: Render) -> bool:
        """Return True if the Sync's `spec.render` equals `settings`. They are compared as JSON, where 1 is not true."""
        own = self.sync.spec.render
        return own is not None and canonical_json(own.to_dict()) == canonical_json(settings.to_dict())


def require_no_nulls(document: Document) -> None:
    """Reject a null in the inline values. In Helm it deletes a default, but the API server would drop it."""
    for pointer in document.nulls:
        if pointer.startswith("/spec/render/helm/values/"):
            message = f"{document.file}: {pointer} is null, which a Sync cannot store"
            raise build_render_error(message, hint="move the values to valuesYaml or to a values file")


def list_declared_syncs(documents: Iterable[Document]) -> Iterator[DeclaredSync]:
    """Yield the valid Syncs among the documents."""
    for document in documents:
        if document.id.group_kind == SYNC:
            metadata = {"name": document.id.name, "namespace": document.id.namespace}
            obj = {**document.tree, "metadata": metadata, "spec": get_object(document.tree, "spec")}
            try:
                yield DeclaredSync(document, parse_sync(obj))
            except Refused:
                continue  # reported where the document is validated


def has_content(settings: Render) -> bool:
    """Return True unless the render settings are only an empty `helm` or `kustomize`, which adds nothing to Git."""
    return settings.to_dict() not in (
        Render(kustomize=KustomizeOptions()).to_dict(),
        Render(helm=HelmOptions()).to_dict(),
    )
