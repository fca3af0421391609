"""Collect the inputs of a kustomization, and rewrite it so that Kustomize needs neither the network nor Helm."""

import posixpath
import stat
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from gitops_ctl.api.gitops.render import KustomizeOptions
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_list, get_object, get_objects, get_str
from gitops_ctl.core.sandbox.confinement import get_landlock_version
from gitops_ctl.documents.files.ignore import IGNORE_FILE, IgnoreRules, parse_ignore
from gitops_ctl.documents.files.renderers import find_path_candidates
from gitops_ctl.documents.files.selection import TreeFile, is_document_name
from gitops_ctl.documents.loader import split_texts
from gitops_ctl.documents.parsing.yaml_parser import ParseLimits, parse_yaml
from gitops_ctl.sync.render.errors import build_render_error
from gitops_ctl.sync.render.helm import ChartCollector, HelmTemplateRun, build_flags
from gitops_ctl.sync.render.hooks import name_hooks
from gitops_ctl.sync.render.jsonnet import JsonnetRun, add_evaluation
from gitops_ctl.sync.render.pins import PinResolver, is_remote
from gitops_ctl.sync.render.workspace import Mount, Workspace, join_path

NAMES: Final = ("kustomization.yaml", "kustomization.yml", "Kustomization")
HELM_OUTPUT: Final = ".helm-output.yaml"
_JSONNET_OUTPUT: Final = ".jsonnet-output.yaml"
_PLUGIN_FIELDS: Final = ("generators", "transformers", "validators")
_LIST_FIELDS: Final = ("resources", "bases", "components", *_PLUGIN_FIELDS)
_MAX_BASES: Final = 64
_MAX_CHARTS: Final = 32

# Kustomize marks the objects of `helmCharts` like this, and then keeps their namespaces.
_MARK_AS_HELM: Final[JsonObject] = {
    "apiVersion": "builtin",
    "kind": "AnnotationsTransformer",
    "metadata": {"name": "helm"},
    "annotations": {"internal.config.kubernetes.io/helm-generated": "true"},
    "fieldSpecs": [{"path": "metadata/annotations", "create": True}],
}


class _Scope(NamedTuple):
    """What an entry inherits: the namespace of the enclosing kustomization, and whether it configures a plugin."""

    namespace: str = ""
    is_plugin: bool = False


def build_arguments(directory: str) -> tuple[str, ...]:
    """Return the arguments of `kustomize build` for a directory.

    Kustomize's own restriction on loading outside files is turned off only if Landlock can confine it instead.
    """
    restrictor = "LoadRestrictionsNone" if get_landlock_version() else "LoadRestrictionsRootOnly"
    return ("build", f"--load-restrictor={restrictor}", f"./{directory}")


class KustomizationCollector:
    """Adds a kustomization and everything that it refers to to a workspace.

    `runs` collects the Helm and Jsonnet runs that must precede the build.
    """

    def __init__(self, workspace: Workspace, pins: PinResolver, charts: ChartCollector) -> None:
        self._workspace = workspace
        self._pins = pins
        self._charts = charts
        self._visited: set[str] = set()
        self._pending: list[tuple[Mount, str, _Scope]] = []
        self.runs: list[HelmTemplateRun | JsonnetRun] = []

    def add_root(self, mount: Mount, path: str, options: KustomizeOptions, *, after_helm: bool) -> str:
        """Add the Sync's top-level kustomization, edited by `options`, and return its directory in the workspace.

        One is generated if `path` has none. With `after_helm`, a generated one lists only Helm's output.
        """
        found = mount.find(path)
        settings = self._pins.settings
        if not after_helm and (found is None or not stat.S_ISDIR(found.mode)):
            hint = f"correct {'spec.render.remote' if settings.remote else 'spec'}.path"
            raise build_render_error(f"the directory {path} does not exist", hint=hint)
        directory = found.path if found else path
        file = None
        original: JsonObject
        if after_helm:
            # The kustomization goes next to the chart. Inside it, Helm would read it as one of the chart's files.
            components = [join_path(path, name) or name for name in options.components]
            options = options.model_copy(update={"components": tuple(components)})
            directory = ""
            original = {"resources": [HELM_OUTPUT]}
        elif (file := _find_kustomization(mount, directory)) is not None:
            original = mount.parse(file)
            if not original:
                raise build_render_error(f"{file.path} is empty", hint="write `resources: []` if that is intended")
        else:
            names = _list_resources(mount, directory, ignored=settings.ignore)
            original = {"resources": [f"./{name}" for name in names]}
        edited = _apply_options(original, options)
        if settings.jsonnet is not None:
            output = mount.locate(posixpath.join(directory, _JSONNET_OUTPUT))
            self.runs.append(add_evaluation(self._workspace, mount, settings.jsonnet, output=output))
            edited = {**edited, "resources": [*get_list(edited, "resources"), _JSONNET_OUTPUT]}
        self._add(mount, directory, file, original=original, edited=edited, scope=_Scope())
        while self._pending:
            self._add_directory(*self._pending.pop())
        return mount.locate(directory)

    def _add_directory(self, mount: Mount, directory: str, scope: _Scope) -> None:
        if mount.locate(directory) not in self._visited:
            file = _find_kustomization(mount, directory)
            if file is None:
                raise build_render_error(f"the directory {directory or '.'} is listed, but has no kustomization.yaml")
            content = mount.parse(file)
            self._add(mount, directory, file, original=content, edited=content, scope=scope)

    def _add(
        self,
        mount: Mount,
        directory: str,
        file: TreeFile | None,
        *,
        original: JsonObject,
        edited: JsonObject,
        scope: _Scope,
    ) -> None:
        self._visited.add(mount.locate(directory))
        source = file.path if file is not None else f"the kustomization of {directory or '.'}"
        # Kustomize ignores the case of field names.
        content = {key.lower() if key.lower() in _LIST_FIELDS else key: value for key, value in edited.items()}
        if len(content) != len(edited):
            raise build_render_error(f"{source} has a field twice, in different case")
        namespace = get_str(content, "namespace") or scope.namespace
        for field in _LIST_FIELDS:
            if not isinstance(content.get(field), list):
                continue
            inner = _Scope(namespace, scope.is_plugin or field in _PLUGIN_FIELDS)
            content[field] = [
                self._add_entry(mount, directory, item, source, inner) for item in get_list(content, field)
            ]
        if charts := get_objects(content, "helmCharts"):
            home = get_str(content, "helmGlobals", "chartHome") or "charts"
            added = [
                self._add_chart(mount, directory, {"namespace": namespace, **item}, source, home) for item in charts
            ]
            content["resources"] = [*get_list(content, "resources"), *added]
            content = {key: value for key, value in content.items() if key not in ("helmCharts", "helmGlobals")}
        _add_named_files(mount, directory, {key: value for key, value in content.items() if key not in _LIST_FIELDS})
        if file is None or content != original:
            # Kustomize rejects a kustomization without content, but accepts one with only metadata.
            place = mount.locate(file.path if file else posixpath.join(directory, NAMES[0]))
            self._workspace.generated[place] = canonical_json({"metadata": {"name": "sync"}, **content})

    def _add_entry(self, mount: Mount, directory: str, entry: JsonValue, source: str, scope: _Scope) -> JsonValue:
        """Add what one entry of a list such as `resources` names to the workspace, and return the entry to write.

        A remote URL is replaced with the local path of its pinned content.
        """
        if not isinstance(entry, str) or entry in (HELM_OUTPUT, _JSONNET_OUTPUT):
            return entry
        if "\n" in entry or entry.startswith("{"):
            _add_plugin_files(mount, directory, entry.encode())
            return entry
        if is_remote(entry):
            return self._add_remote(mount.locate(directory), entry, source, scope)
        path = join_path(directory, entry)
        found = None if path is None else mount.find(path)
        if found is None:
            problem = "is outside the repository" if path is None else "does not exist"
            raise build_render_error(f"{source} lists {entry}, which {problem}")
        if stat.S_ISDIR(found.mode):
            self._pending.append((mount, found.path, scope))
        else:
            mount.add(found)
            if scope.is_plugin:
                _add_plugin_files(mount, directory, mount.tree.read(found))
                return entry
            mount.resources.add(found.path)
            self._name_hooks(mount, found)
        return entry

    def _name_hooks(self, mount: Mount, file: TreeFile) -> None:
        if (settings := self._pins.settings).hooks != "Hold":
            data = mount.tree.read(file)
            if (named := name_hooks(data, settings=settings, place=file.path)) != data:
                self._workspace.generated[mount.locate(file.path)] = named

    def _add_remote(self, directory: str, url: str, source: str, scope: _Scope) -> str:
        workspace = self._workspace
        remote = self._pins.get_remote(url, source=source)
        if isinstance(remote, Path):
            workspace.fetched[f"{directory}/.{remote.name}.yaml"] = remote
            return f".{remote.name}.yaml"
        mount = workspace.bases.setdefault(remote.commit, Mount(f"remote-{remote.commit}", remote.tree))
        if len(workspace.bases) > _MAX_BASES:
            raise build_render_error(f"the kustomizations have more than {_MAX_BASES} remote bases")
        found = self._add_entry(mount, "", f"./{remote.path}", source, scope)
        return posixpath.relpath(posixpath.normpath(mount.locate(str(found))), directory)

    def _add_chart(self, mount: Mount, directory: str, chart: JsonObject, source: str, home: str) -> str:
        """Add one entry of `helmCharts`, and return the directory that stands for it in `resources`."""
        if len(self.runs) >= _MAX_CHARTS:
            raise build_render_error(f"the kustomizations have more than {_MAX_CHARTS} charts")
        name, version, repository = (get_str(chart, key) for key in ("name", "version", "repo"))
        if repository:
            place = self._charts.add_archive(self._pins.find_chart(repository, name, version, source=source))
        else:
            place = self._charts.add_directory(mount, _require_inside(directory, f"{home}/{name}", source))
        output = f"chart-output-{len(self.runs)}"
        kustomization: JsonObject = {
            "resources": [HELM_OUTPUT],
            "transformers": [canonical_json(_MARK_AS_HELM).decode()],
        }
        self._workspace.generated[f"{output}/{NAMES[0]}"] = canonical_json(kustomization)
        flags = build_flags(
            has_crds=get_bool(chart, "includeCRDs"),
            kube_version=get_str(chart, "kubeVersion"),
            api_versions=[str(item) for item in get_list(chart, "apiVersions")],
        )
        flags += ("--no-hooks",) if get_bool(chart, "skipHooks") else ()
        release = get_str(chart, "releaseName") or get_str(chart, "nameTemplate") or "release-name"
        values = tuple(self._add_chart_values(mount, directory, chart, source))
        namespace = get_str(chart, "namespace") or "default"
        self.runs.append(HelmTemplateRun(place, release, namespace, values, flags, f"{output}/{HELM_OUTPUT}"))
        return posixpath.relpath(output, mount.locate(directory))

    def _add_chart_values(self, mount: Mount, directory: str, chart: JsonObject, source: str) -> Iterator[str]:
        def add_file(name: JsonValue) -> str:
            return mount.locate(mount.require_file(_require_inside(directory, str(name), source)).path)

        files = [add_file(name)] if (name := get_str(chart, "valuesFile")) else []
        values = get_object(chart, "valuesInline")
        merge = get_str(chart, "valuesMerge")
        inline = [self._charts.add_values(canonical_json(values))] if values else []
        yield from {"merge": [*inline, *files], "replace": inline or files}.get(merge, [*files, *inline])
        yield from map(add_file, get_list(chart, "additionalValuesFiles"))


def _require_inside(directory: str, relative: str, source: str) -> str:
    path = None if is_remote(relative) else join_path(directory, relative)
    if path is None:
        raise build_render_error(f"{source} names {relative}, which is outside the repository")
    return path


def _find_kustomization(mount: Mount, directory: str) -> TreeFile | None:
    paths = [posixpath.join(directory, name) for name in NAMES]
    mount.lists.update(paths)
    files = [mount.require_file(path) for path in paths if mount.find(path) is not None]
    if len(files) > 1 or (files and files[0].path not in paths):
        raise build_render_error(f"{directory or '.'} has several kustomization files, or one that is a symlink")
    return files[0] if files else None


def _add_named_files(mount: Mount, directory: str, content: JsonValue) -> None:
    """Add to the inputs every existing file whose path appears as a string in `content`.

    A reference that this misses fails in Kustomize as a missing file.
    """
    for text in find_path_candidates(content):
        if "\n" in text:
            continue
        for relative in {text, text.partition("=")[2]} - {""}:
            path = join_path(directory, relative)
            if path and (found := mount.find(path)) is not None and stat.S_ISREG(found.mode):
                mount.add(found)


def _add_plugin_files(mount: Mount, directory: str, data: bytes) -> None:
    for text in split_texts(data):
        _add_named_files(mount, directory, parse_yaml(text, limits=ParseLimits(size=2**22), relaxed=True).value)


def _list_resources(mount: Mount, root: str, *, ignored: Sequence[str]) -> Iterator[str]:
    """Yield the resources for a directory without a kustomization: manifests, and subdirectories that have one.

    Other subdirectories are searched. Hidden and ignored files are skipped, and a Helm chart is an error.
    """
    pending: list[tuple[str, Sequence[IgnoreRules]]] = [(root, [_parse_rules("\n".join(ignored).encode(), root)])]
    mount.scanned.add(root)
    while pending:
        directory, ignores = pending.pop()
        mount.lists.add(ignore_path := posixpath.join(directory, IGNORE_FILE))
        if mount.find(ignore_path) is not None:
            ignores = [*ignores, _parse_rules(mount.tree.read(mount.require_file(ignore_path)), directory)]
        for child in mount.list_children(directory):
            name = posixpath.basename(child.path)
            is_directory = stat.S_ISDIR(child.mode)
            if name.startswith(".") or any(
                rules.is_ignored(child.path, is_directory=is_directory) for rules in ignores
            ):
                continue
            if name == "Chart.yaml":
                hint = f"give the chart a Sync of its own, and list its directory in {IGNORE_FILE}"
                raise build_render_error(f"{directory or '.'} is a Helm chart, not a directory of manifests", hint=hint)
            if is_directory and _find_kustomization(mount, child.path) is None:
                pending.append((child.path, ignores))
            elif is_directory or is_document_name(name) or not stat.S_ISREG(child.mode):
                yield posixpath.relpath(child.path, root or ".")


def _parse_rules(data: bytes, directory: str) -> IgnoreRules:
    rules = parse_ignore(data, directory=directory)
    if rules.problems:
        problem = rules.problems[0]
        raise build_render_error(f"{problem.place}: {problem.message}")
    return rules


def _apply_options(kustomization: JsonObject, options: KustomizeOptions) -> JsonObject:
    """Edit a kustomization as Flux and `kustomize edit` do: replace scalars and named entries, and append the rest."""
    result = dict(kustomization)
    for key, value in options.to_dict(minimal=True).items():
        if isinstance(value, dict):
            result[key] = {**get_object(result, key), **value}
        elif isinstance(value, list):
            names = {get_str(item, "name") for item in value if isinstance(item, dict)} - {""}
            kept = [
                item
                for item in get_list(result, key)
                if not isinstance(item, dict) or get_str(item, "name") not in names
            ]
            result[key] = [*kept, *value]
        else:
            result[key] = value
    return result
