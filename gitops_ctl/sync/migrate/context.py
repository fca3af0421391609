"""The state that the Flux and Argo CD converters share while they migrate one cluster."""

import hashlib
import re
import tempfile
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from gitops_ctl.api.gitops.kinds import parse_sync
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import API_VERSION
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_str
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.sync.migrate.checkout import Location, MigrationCheckout, RepositoryFiles, join_path
from gitops_ctl.sync.migrate.model import (
    FindingSeverity,
    FluxSourceReference,
    MigrateOptions,
    MigrationFinding,
    SyncDraft,
    drop_empty,
)
from gitops_ctl.sync.migrate.remote_files import RemoteOpener, describe_remote
from gitops_ctl.sync.migrate.source_object import SourceObject
from gitops_ctl.sync.render.workspace import write_file

RenderFunction = Callable[[Path, Sync], DocumentSet]
"""Renders a Sync in a directory. Raises GitopsError."""

_DEFAULT_BRANCHES: Final = ("", "HEAD", "main", "master")
_MAX_NAME: Final = 57
"""Maximum length of a Sync's name. It leaves space for a suffix within the 63 characters of a label value."""


@dataclass(eq=False)
class ClusterContext:
    """The state of one cluster's migration.

    Attributes:
        earlier_remotes: the `render.remote` of each Sync that an earlier run wrote.
        known: every object seen so far, for references between objects.
        namespaces: those that the former tool creates without a manifest.
        unresolved: variables whose values are not readable in Git.
    """

    cluster: str
    checkout: MigrationCheckout
    options: MigrateOptions
    render: RenderFunction
    opener: RemoteOpener
    earlier_remotes: Sequence[JsonObject]
    findings: list[MigrationFinding] = field(default_factory=list)
    known: dict[ObjectId, SourceObject] = field(default_factory=dict)
    drafts: list[SyncDraft] = field(default_factory=list)
    namespaces: set[str] = field(default_factory=set)
    unresolved: set[str] = field(default_factory=set)

    def find(self, reference: FluxSourceReference) -> SourceObject | None:
        return self.known.get(ObjectId("source.toolkit.fluxcd.io", *reference))

    def list_known(self, kind: GroupKind) -> list[SourceObject]:
        return [obj for item, obj in self.known.items() if item.group_kind == kind]

    def add_namespace(self, source: SourceObject, path: str, name: str, *, is_local: bool) -> None:
        """Record that the setting at `path` creates the namespace `name`. For another cluster, report a TODO."""
        if is_local:
            self.namespaces.add(name)
        else:
            source.report(
                FindingSeverity.TODO, path, f"the Sync does not create the namespace {name} in the other cluster"
            )

    def add_draft(self, source: SourceObject, *, name: str, spec: JsonObject) -> SyncDraft:
        """Create, record and return the draft of the Sync that replaces `source`. `name` is made valid and unique."""
        base = re.sub(r"[^a-z0-9]+", "-", name.lower()).strip("-") or "sync"
        if len(base) > _MAX_NAME:
            base = f"{base[: _MAX_NAME - 9].rstrip('-')}-{hashlib.sha256(name.encode()).hexdigest()[:8]}"
        # `bootstrap` names the Sync that applies all others after the source.
        taken = {self.options.source, *(draft.name for draft in self.drafts)}
        unique = next(text for text in (base, *(f"{base}-{n}" for n in range(2, len(taken) + 3))) if text not in taken)
        common = self.options.build_common_spec()
        draft = SyncDraft(
            unique, source.id, *source.locate(), {**common, **drop_empty(spec)}, source.tree, source.parent
        )
        self.drafts.append(draft)
        return draft

    def render_files(self, files: Mapping[str, str], spec: JsonObject) -> DocumentSet:
        """Write `files`, given as text by path, to a temporary directory and render them with a Sync of this `spec`.

        Raises:
            GitopsError: the spec is invalid, or the render failed.
        """
        metadata = {"name": "scratch", "namespace": self.options.namespace}
        sync = parse_sync({"apiVersion": API_VERSION, "kind": "Sync", "metadata": metadata, "spec": spec})
        with tempfile.TemporaryDirectory() as root:
            for name, text in files.items():
                write_file(Path(root, name), text.encode())
            return self.render(Path(root), sync)

    def get_capabilities(self) -> dict[str, JsonValue]:
        """Return the Helm options `kubeVersion` and `apiVersions` as the user gave them, omitting empty ones."""
        return drop_empty({"kubeVersion": self.options.kube_version, "apiVersions": list(self.options.api_versions)})

    def is_this_repository(self, url: str) -> bool:
        """Return True if a URL names the checkout's repository. If its URLs are unknown, every Git URL counts."""
        urls = self.options.urls
        return normalize_url(url) in map(normalize_url, urls) if urls else not url.startswith("oci://")

    def open_source(self, url: str, revision: str, *, access: JsonObject = EMPTY) -> RepositoryFiles:
        """Return the files of a Git or OCI source: the checkout if the source is this repository's current branch.

        Any other source is pinned and fetched. `access` holds additional fields for its `render.remote`.

        Raises:
            GitopsError: it cannot be fetched.
        """
        is_current = revision.removeprefix("refs/heads/") in (*_DEFAULT_BRANCHES, self.options.branch)
        if self.is_this_repository(url) and (is_current or url.startswith("oci://")):
            return self.checkout
        return self.opener.open({**describe_remote(url, revision), **access}, earlier=self.earlier_remotes)

    def resolve_source(
        self, source: SourceObject, field_path: str, url: str, revision: str, *, access: JsonObject = EMPTY
    ) -> RepositoryFiles | None:
        """Return the files of the Git or OCI source that an object names at `field_path`, or None if that fails.

        A failure is reported as a BLOCKED finding. A branch or tag that had to be pinned is reported as a TODO.
        """
        name = f"{normalize_url(url)} {revision}".strip()
        other = "" if self.is_this_repository(url) else "; pass --url if it is this repository"
        try:
            files = self.open_source(url, revision, access=access)
        except GitopsError as error:
            text = f"{name} is not pinned ({error.message}): run migrate again where it is reachable{other}"
            source.report(FindingSeverity.BLOCKED, field_path, text)
            return None
        pin = get_str(files.remote, "commit") or get_str(files.remote, "digest")
        if pin not in ("", revision):
            text = f"{name} is pinned as {pin} and no longer followed: make sure that this is running{other}"
            source.report(FindingSeverity.TODO, field_path, text)
        return files

    def resolve_directory(
        self, source: SourceObject, field_path: str, files: RepositoryFiles, path: str
    ) -> Location | None:
        """Return the directory `path` in `files`. If it is missing, report `field_path` as BLOCKED and return None."""
        directory = join_path("", path)
        if directory is None or not files.has_directory(directory):
            owner = get_str(files.remote, "url") or "this checkout"
            source.report(FindingSeverity.BLOCKED, field_path, f"{owner} has no directory {path}")
            return None
        return Location(files, directory)

    def locate(self, draft: SyncDraft) -> Location:
        """Return the directory that a draft reads."""
        if remote := get_object(draft.spec, "render", "remote"):
            return Location(self.opener.open(remote), get_str(remote, "path"))
        return Location(self.checkout, get_str(draft.spec, "path"))


def normalize_url(url: str) -> str:
    """Reduce the HTTPS and SSH spellings of a repository to its host and path, without credentials."""
    rest = re.sub(r"^([a-z+]+://)?([^/]*@)?", "", url.strip().lower())
    return re.sub(r":([0-9]+/)?", "/", rest, count=1).rstrip("/").removesuffix(".git")
