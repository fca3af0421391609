"""Plan a migration: find the clusters of a checkout, convert each, and compare the result with the files."""

from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.documents.files.renderers import list_parents
from gitops_ctl.sync.migrate.argo.plugins import add_plugins
from gitops_ctl.sync.migrate.checkout import MigrationCheckout, find_entries, name_flux_entries
from gitops_ctl.sync.migrate.context import ClusterContext, RenderFunction
from gitops_ctl.sync.migrate.files import FileChange, plan_files
from gitops_ctl.sync.migrate.model import (
    KUSTOMIZATION,
    ClusterEntry,
    ClusterMigration,
    MigrateOptions,
    MigrationFinding,
)
from gitops_ctl.sync.migrate.pins import ChartPinner
from gitops_ctl.sync.migrate.preview import PinFinder, Previewer
from gitops_ctl.sync.migrate.remote_files import RemoteOpener
from gitops_ctl.sync.migrate.walk import ClusterWalk, list_unreached
from gitops_ctl.sync.render.remotes import RemoteStore


@dataclass(frozen=True, slots=True)
class RenderTools:
    """What a migration uses to render a Sync, to find its unpinned charts and remotes, and to fetch them."""

    render: RenderFunction
    find_missing_pins: PinFinder
    remotes: RemoteStore


@dataclass(frozen=True, slots=True)
class Migration:
    """A planned migration: the Syncs of each cluster, the findings that belong to no cluster, and the file changes."""

    clusters: tuple[ClusterMigration, ...]
    findings: tuple[MigrationFinding, ...]
    files: tuple[FileChange, ...]


def plan_migration(
    root: Path, *, paths: Sequence[str], options: MigrateOptions, tools: RenderTools, force: bool = False
) -> Migration:
    """Plan the conversion of a checkout's Flux and Argo CD objects into Syncs, without writing to it.

    `paths` are the files or directories to start from; they are detected if it is empty. With `force`, files that a
    person wrote or edited are overwritten too.

    Raises:
        Refused: the checkout has no objects of Flux or Argo CD to start from.
    """
    checkout = MigrationCheckout(root, output=options.output)
    pinner = ChartPinner(tools.remotes)
    entries = _choose_entries(checkout, paths) if paths else find_entries(checkout) or _find_releases(checkout)
    if not entries:
        unreadable = next(iter(checkout.list_unreadable()), None)
        raise Refused(
            unreadable.message
            if unreadable
            else "no Flux Kustomization or HelmRelease and no Argo CD Application was found",
            code=unreadable.code if unreadable else ErrorCode.USAGE,
            subject=unreadable.place if unreadable else str(root),
            hint="" if unreadable else "pass the directory that Flux reads, or export the Applications into a file",
        )
    clusters = []
    reached = set[str]()
    options = add_plugins(options, checkout)
    with ExitStack() as stores:
        opener = RemoteOpener(tools.remotes, stores)
        for entry in entries:
            directory = f"{options.output}/{entry.name}"
            context = ClusterContext(
                entry.name, checkout, options, tools.render, opener, _read_remotes(checkout, directory)
            )
            walk = ClusterWalk(Previewer(context, pinner, tools.find_missing_pins, directory), entry)
            clusters.append(walk.run())
            reached |= walk.list_reached_files()
    findings = () if paths else tuple(list_unreached(checkout, reached))
    return Migration(tuple(clusters), findings, tuple(plan_files(checkout, clusters, options=options, force=force)))


def _read_remotes(checkout: MigrationCheckout, directory: str) -> list[JsonObject]:
    files = (f"{directory}/{path.name}" for path in sorted((checkout.root / directory).glob("*.yaml*")))
    texts = (file for file in files if b"remote:" in checkout.read(file))
    return [get_object(checkout.read_mapping(file), "spec", "render", "remote") for file in texts]


def _choose_entries(checkout: MigrationCheckout, paths: Sequence[str]) -> list[ClusterEntry]:
    """Return a cluster's starting point for each path that the user gave.

    It is the file itself, the Argo CD files of a directory without a Flux Kustomization, or else the directory.
    """
    documents = checkout.list_converted()
    entries = []
    for entry in name_flux_entries(list(dict.fromkeys(paths))):
        path = entry.directory or ""
        inside = [doc for doc in documents if path in list_parents(doc.file)]
        argo = sorted({doc.file for doc in inside if "fluxcd" not in doc.id.group})
        if checkout.has_file(path):
            entries.append(ClusterEntry(entry.name.partition(".")[0], files=(path,)))
        elif argo and all(doc.id.group_kind != KUSTOMIZATION for doc in inside):
            entries.append(ClusterEntry(entry.name, files=tuple(argo)))
        else:
            entries.append(entry)
    return entries


def _find_releases(checkout: MigrationCheckout) -> list[ClusterEntry]:
    """Return one starting point with all Flux and Argo CD files, for a checkout that has only HelmReleases or the like.

    The list is empty if nothing in the checkout can be converted.
    """
    return [ClusterEntry("cluster", files=tuple(checkout.tool_files))] if checkout.list_converted() else []
