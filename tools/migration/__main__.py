"""Migrate copies of checkouts, and compare each Sync's objects with those of `kustomize build` and `helm template`.

    python -m tools.migration [--charts DIRECTORY]... [--repository CLONE]... [OPTIONS OF MIGRATE] CHECKOUT...

No server is contacted. A remote chart is packed from its source below a `--charts` directory, under the requested
version. Another repository or revision is read from the clone or checkout that has its URL as a remote. The objects of
the former tool, and hooks that no install or upgrade runs, are left out on both sides. Of an object that a chart renders
randomly only the name is compared. The exit code is 1 if an object differs.

A plugin is compared only if GITOPS_CTL_RENDER_PLUGINS names a directory that has it. Its bare commands then run in a
copy of the whole checkout with no restriction but that on sockets, so use only repositories and plugins that you trust.
"""

import argparse
import enum
import shutil
import sys
import tempfile
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import yaml

from gitops_ctl.api.gitops.kinds import parse_sync
from gitops_ctl.api.names import ANNOTATION_APPLY, ANNOTATION_DEPENDS_ON, ANNOTATION_HOOK
from gitops_ctl.app.registry import register_domains
from gitops_ctl.cli.migrate.command import build_tools, describe_repository, parse_variables
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.document_set import load_directory
from gitops_ctl.documents.rules.hooks import RUN_EVENTS, list_hook_events
from gitops_ctl.sync.drift.diff import diff_objects
from gitops_ctl.sync.migrate.files import write_files
from gitops_ctl.sync.migrate.model import (
    KUSTOMIZATION,
    ClusterMigration,
    FindingSeverity,
    MigrateOptions,
    SyncDraft,
    identify,
    is_tool_kind,
)
from gitops_ctl.sync.migrate.run import RenderTools, plan_migration
from gitops_ctl.sync.render.plugins import PluginMissing
from tools.migration.charts import UNREACHABLE, LocalChartStore, find_chart_sources, find_repositories
from tools.migration.reference import NoReferenceError, ReferenceBuilder, Tree


class Verdict(enum.StrEnum):
    """The result for one object of the former tool."""

    EQUAL = "equal"
    DIFFERENT = "different"
    BLOCKED = "blocked"
    """`migrate` did not carry it over."""
    UNREACHABLE = "unreachable"
    """It needs a remote input of which there is no local copy."""
    NO_REFERENCE = "no-reference"
    """The bare programs fail too."""
    NO_PLUGIN = "no-plugin"
    """It has a Sync, but its plugin is not installed, so nothing shows that it renders."""


Result = tuple[Verdict, str, str]


def compare_checkout(
    checkout: Path, *, sources: dict[str, Path], clones: Sequence[Path] = (), options: MigrateOptions | None = None
) -> list[Result]:
    """Return the verdict, the object and the detail for everything that `migrate` finds."""
    urls, branch = describe_repository(checkout)
    options = options or MigrateOptions()
    options = replace(options, urls=(*urls, *options.urls), branch=branch)
    with tempfile.TemporaryDirectory() as scratch:
        ours, theirs = (
            Path(shutil.copytree(checkout, Path(scratch, name), symlinks=True, ignore=shutil.ignore_patterns(".git")))
            for name in ("ours", "theirs")
        )
        charts = LocalChartStore(
            Path(scratch, "remotes"), sources=sources, repositories=find_repositories([*clones, checkout])
        )
        tools = build_tools(ours, charts)
        try:
            migration = plan_migration(ours, paths=(), options=options, tools=tools)
        except GitopsError as error:
            return [(Verdict.BLOCKED, "the repository", error.message)]
        write_files(ours, migration.files)
        tools = build_tools(ours, charts)  # it lists the files once, and some are new
        return [
            result
            for cluster in migration.clusters
            for result in _compare_cluster(
                cluster, ours, tools, ReferenceBuilder(theirs, charts, variables=options.variables)
            )
        ]


def _compare_cluster(
    cluster: ClusterMigration, root: Path, tools: RenderTools, reference: ReferenceBuilder
) -> Iterator[Result]:
    # The last message of an object counts, so a missing local copy hides no other cause.
    findings = sorted(cluster.findings, key=lambda item: UNREACHABLE not in item.message)
    blocked = {item.object: item.message for item in findings if item.severity is FindingSeverity.BLOCKED}
    for draft in cluster.drafts:
        if draft.is_blocked:
            continue
        sync = parse_sync(yaml.safe_load((root / cluster.directory / f"{draft.name}.yaml").read_text()))
        try:
            output = tools.render(root, sync) if sync.spec.render else load_directory(root, path=sync.spec.path)
        except PluginMissing as error:
            notes = (
                item.message for item in findings if item.object == str(draft.origin) and "network" in item.message
            )
            yield Verdict.NO_PLUGIN, str(draft.origin), "; ".join((error.message, *notes))
            continue
        has_chart = sync.spec.render is not None and sync.spec.render.random_values == "CreateOnce"
        try:
            differences = list(
                _list_differences(
                    [item.tree for item in output.documents],
                    reference.build(draft),
                    has_chart=has_chart,
                    has_hooks=draft.origin.group_kind != KUSTOMIZATION,
                )
            )
        except NoReferenceError as error:
            yield Verdict.NO_REFERENCE, str(draft.origin), str(error)
            continue
        detail = "; ".join(differences[:5]) or f"{len(output.documents)} objects"
        yield Verdict.DIFFERENT if differences else Verdict.EQUAL, str(draft.origin), detail
    drafts = {str(draft.origin): draft for draft in cluster.drafts}
    for name, message in blocked.items():
        yield _classify_blocked(message, drafts.get(name), reference), name, message


def _classify_blocked(message: str, draft: SyncDraft | None, reference: ReferenceBuilder) -> Verdict:
    if UNREACHABLE in message:
        return Verdict.UNREACHABLE
    # Only Helm is tried again: bare Kustomize would fetch what a failed render left unpinned.
    render: Any = draft.spec.get("render", {}) if draft is not None else {}
    if draft is not None and "helm" in render and "cannot be rendered" in message:
        try:
            reference.build(draft)
        except NoReferenceError:
            return Verdict.NO_REFERENCE
    return Verdict.BLOCKED


def _list_differences(
    ours: Iterable[Any], theirs: Iterable[Tree], *, has_chart: bool, has_hooks: bool
) -> Iterator[str]:
    actual = {identify(obj): obj for obj in ours}
    applied = (obj for obj in map(_drop_nulls, theirs) if _is_applied(obj, has_hooks=has_hooks))
    # An ordinary object stands for a hook of its name.
    ordered = sorted(applied, key=lambda obj: not list_hook_events(obj))
    expected = dict[ObjectId, Tree]()
    for obj in ordered:
        if prefix := obj["metadata"].pop("generateName", "") if list_hook_events(obj) else "":
            names = (item.name for item in actual if item not in expected and item.kind == obj["kind"])
            obj["metadata"].setdefault("name", next((name for name in names if name[:-5] == prefix), prefix))
        expected[identify(obj)] = obj
    yield from (f"{item} is only on one side" for item in sorted(actual.keys() ^ expected.keys()))
    for item in sorted(actual.keys() & expected.keys()):
        obj = _drop_nulls(actual[item])
        annotations = obj["metadata"].get("annotations", {})
        mark = annotations.pop(ANNOTATION_HOOK, "")
        if has_hooks and bool(mark) != bool(list_hook_events(expected[item])):
            yield f"{item} is a hook only on one side"
        if mark == "Random":
            continue
        if mark:
            annotations.pop(ANNOTATION_DEPENDS_ON, None)
        # `migrate` adds an apply mode to objects with random values, and where Flux had one.
        if annotations.pop(ANNOTATION_APPLY, "") and has_chart:
            continue
        for side in (obj, expected[item]):  # Kustomize drops an empty mapping here, as the API server does
            side["metadata"] = {"annotations": {}, "labels": {}, **side["metadata"]}
        if pointers := [change.pointer for change in diff_objects(obj, expected[item])]:
            yield f"{item}: {', '.join(pointers[:3])}"


def _is_applied(obj: Tree, *, has_hooks: bool) -> bool:
    labels = obj["metadata"].get("labels", {})
    events = list_hook_events(obj) if has_hooks else frozenset()
    is_flux = (labels.get("app.kubernetes.io/part-of"), labels.get("app.kubernetes.io/instance")) == (
        "flux",
        "flux-system",
    )
    return not (is_flux or is_tool_kind(identify(obj).group_kind) or (events and not events & RUN_EVENTS))


def _drop_nulls(value: Any) -> Any:
    if isinstance(value, dict):
        return {str(name): _drop_nulls(child) for name, child in value.items() if child is not None}
    return [_drop_nulls(item) for item in value] if isinstance(value, list) else value


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("checkouts", nargs="+", type=Path)
    parser.add_argument("--charts", action="append", type=Path, default=[])
    parser.add_argument("--repository", action="append", type=Path, default=[])
    for name in ("--url", "--plain-plugin", "--variable"):
        parser.add_argument(name, action="append", default=[])
    arguments = parser.parse_args()
    register_domains()
    sources = find_chart_sources(arguments.charts)
    total = Counter[Verdict]()
    options = MigrateOptions(
        urls=tuple(arguments.url),
        plain_plugins=tuple(arguments.plain_plugin),
        variables=parse_variables(arguments.variable),
    )
    for checkout in arguments.checkouts:
        results = compare_checkout(checkout, sources=sources, clones=arguments.repository, options=options)
        counts = Counter(verdict for verdict, _, _ in results)
        total += counts
        print(f"{checkout.name}: {', '.join(f'{count} {verdict}' for verdict, count in sorted(counts.items()))}")
        for verdict, name, detail in sorted(results):
            if verdict not in (Verdict.EQUAL, Verdict.UNREACHABLE):
                print(f"  {verdict} {name}: {detail}", flush=True)
    print(f"total: {', '.join(f'{count} {verdict}' for verdict, count in sorted(total.items()))}")
    return int(Verdict.DIFFERENT in total)


if __name__ == "__main__":
    sys.exit(main())
