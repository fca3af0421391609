"""Pin the remote charts of a Sync. A pin that an earlier run wrote stays, so a second run changes nothing."""

import posixpath
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

import nodesemver

from gitops_ctl.api.base import parse
from gitops_ctl.api.gitops.render import PinnedChart
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str
from gitops_ctl.sync.migrate.checkout import Location, RepositoryFiles, join_path
from gitops_ctl.sync.migrate.model import SyncDraft
from gitops_ctl.sync.render.errors import build_fetch_error
from gitops_ctl.sync.render.pins import is_same_version, to_https
from gitops_ctl.sync.render.remotes import RemoteStore


def choose_version(versions: Sequence[str], constraint: str) -> str:
    """Return the highest version that satisfies a constraint of Helm, or an empty string."""
    if nodesemver.valid(constraint, loose=True):
        return next((version for version in versions if is_same_version(version, constraint)), "")
    # Unlike npm, Helm separates by commas too, and admits all prereleases once the constraint names one.
    spaced = constraint.replace(",", " ")
    has_prerelease = "-" in spaced.replace(" - ", " ")
    valid = [version for version in versions if nodesemver.valid(version, loose=True)]
    return str(nodesemver.max_satisfying(valid, spaced, loose=True, include_prerelease=has_prerelease) or "")


@dataclass
class ChartPinner:
    """Resolves remote Helm charts to an exact version and digest, looking up each once however many Syncs use it."""

    remotes: RemoteStore
    _results: dict[tuple[str, ...], JsonObject | GitopsError] = field(default_factory=dict)

    def pin(self, chart: JsonObject, *, earlier: Sequence[JsonObject]) -> JsonObject:
        """Return a chart reference with an exact version and a digest. A matching pin in `earlier` is reused.

        Raises:
            GitopsError: its repository cannot be reached, or lacks the version.
        """
        chart = {**chart, "repository": to_https(get_str(chart, "repository"))}
        key = tuple(get_str(chart, name) for name in ("repository", "name", "version", "digest"))
        for pin in earlier:
            is_same = all(get_str(pin, name) == get_str(chart, name) for name in ("repository", "name"))
            if is_same and pin.get("digest") and key[3] in ("", pin["digest"]):
                version = get_str(pin, "version")
                if version == key[2] or choose_version([version], key[2]):
                    return {**chart, "version": version, "digest": pin["digest"]}
        if key not in self._results:
            try:
                self._results[key] = self._look_up(chart)
            except GitopsError as error:
                self._results[key] = error
        if isinstance(result := self._results[key], GitopsError):
            raise result
        return {**chart, **result}

    def _look_up(self, chart: JsonObject) -> JsonObject:
        repository, name, version = (get_str(chart, key) for key in ("repository", "name", "version"))
        parse(PinnedChart, {**chart, "version": "0"})
        is_exact = bool(nodesemver.valid(version, loose=True))
        if chart.get("digest") and is_exact:
            return {}
        if chart.get("digest"):
            raise Refused("it has a digest, but no exact version")
        if self.remotes.is_offline:
            raise build_fetch_error("--offline is set")
        if not is_exact:
            versions = self.remotes.list_versions(repository, name)
            version = version if version in versions else choose_version(versions, version)
        if not version:
            raise build_fetch_error("no version matches")
        return {
            "version": version,
            "digest": self.remotes.resolve_chart(parse(PinnedChart, {**chart, "version": version})),
        }


def list_needed_charts(location: Location, draft: SyncDraft) -> list[JsonObject]:
    """Return the remote charts that a Sync's kustomizations and chart directories name."""
    render = get_object(draft.spec, "render")
    checkout, path = location
    found: list[JsonObject] = []
    if "helm" in render:
        found += () if get_object(render, "helm", "chart") else _list_dependencies(checkout, path, set())
    elif "kustomize" in render:
        files = (
            file for file in checkout.walk_inputs(path) if file == checkout.find_kustomization(posixpath.dirname(file))
        )
        found += (
            {
                "repository": get_str(item, "repo").rstrip("/"),
                "name": item.get("name"),
                "version": str(item.get("version", "*")),
            }
            for file in files
            for item in get_objects(checkout.read_mapping(file), "helmCharts")
            if item.get("repo")
        )
    return [chart for index, chart in enumerate(found) if chart not in found[:index]]


def _list_dependencies(checkout: RepositoryFiles, directory: str, seen: set[str]) -> Iterator[JsonObject]:
    """Yield the remote dependencies of a Helm chart that are not vendored, at the versions of its lock file, if any.

    Local `file://` dependencies are searched too. `seen` collects the visited directories.
    """
    seen.add(directory)

    def read(*names: str) -> list[JsonObject]:
        files = (checkout.read_mapping(posixpath.join(directory, name)) for name in names)
        return [item for content in files for item in get_objects(content, "dependencies")]

    locked = read("Chart.lock", "requirements.lock")
    for item in read("Chart.yaml", "requirements.yaml"):
        repository = get_str(item, "repository")
        name = get_str(item, "name")
        version = str(item.get("version", "*"))
        vendored = posixpath.join(directory, "charts", name)
        archive = re.compile(rf"{re.escape(vendored)}-[v0-9][^/]*\.tgz")
        if repository.startswith("file://"):
            target = join_path(directory, repository.removeprefix("file://"))
            if target is not None and target not in seen:
                yield from _list_dependencies(checkout, target, seen)
        elif (
            repository
            and not checkout.has_directory(vendored)
            and not any(map(archive.fullmatch, checkout.all_paths[1]))
        ):
            exact = choose_version([get_str(lock, "version") for lock in locked if lock.get("name") == name], version)
            yield {"repository": repository.rstrip("/"), "name": name, "version": exact or version}
