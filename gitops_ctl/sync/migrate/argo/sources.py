"""Convert one source of an Argo CD Application: a chart, a kustomization or a directory of manifests."""

import posixpath
import re
from collections.abc import Mapping
from fnmatch import fnmatchcase
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.documents.files.selection import is_document_name
from gitops_ctl.sync.migrate.argo.plugin_source import convert_plugin
from gitops_ctl.sync.migrate.checkout import Location, RepositoryFiles, join_path, parse_text
from gitops_ctl.sync.migrate.context import ClusterContext
from gitops_ctl.sync.migrate.helm_values import build_inline_values, set_value
from gitops_ctl.sync.migrate.model import FindingSeverity, SyncDraft, drop_empty
from gitops_ctl.sync.migrate.source_object import SourceObject

_SECRET: Final = re.compile(r"""\bkind["']?\s*:\s*["']?Secret\b""")
_COPIED_FIELDS: Final = (
    "namespace",
    "namePrefix",
    "nameSuffix",
    "images",
    "replicas",
    "commonLabels",
    "commonAnnotations",
)


def convert_source(context: ClusterContext, source: SourceObject, at: str, *, spec: JsonObject) -> SyncDraft | None:
    """Convert the Application's source at the field path `at`, such as `sources.0`, into a draft Sync based on `spec`.

    Return None if the source only provides values files, or its repository or directory cannot be found.
    """
    url = source.take_text(f"{at}.repoURL")
    revision = source.take_text(f"{at}.targetRevision")
    chart = source.take_text(f"{at}.chart")
    path = source.take_text(f"{at}.path")
    is_only_values = source.take_text(f"{at}.ref") and not path and not chart
    label = source.take_text(f"{at}.name") or chart or posixpath.basename(path.rstrip("/"))
    name = f"{source.id.name}-{label}" if at != "source" else source.id.name
    if is_only_values:
        return None
    if url.startswith("oci://") and not chart:
        url, _, chart = url.rstrip("/").rpartition("/")
    if chart:
        draft = context.add_draft(source, name=name, spec=spec)
        repository = (url if "://" in url else f"oci://{url}").rstrip("/")
        pin = {"repository": repository, "name": chart, "version": revision or "*"}
        _get_helm(draft)["chart"] = pin
        _convert_helm(context, source, at, draft)
    else:
        files = _resolve_repository(context, source, at)
        location = None if files is None else context.resolve_directory(source, f"{at}.path", files, path)
        if location is None:
            source.take(at)
            return None
        draft = context.add_draft(source, name=name, spec={**location.build_spec(), **spec})
        _convert_directory(context, source, at, draft)
    source.report_unread(below=at, severity=FindingSeverity.BLOCKED)  # each of these fields changes the objects
    return draft


def _resolve_repository(context: ClusterContext, source: SourceObject, at: str) -> RepositoryFiles | None:
    url = source.take_text(f"{at}.repoURL")
    revision = source.take_text(f"{at}.targetRevision")
    return context.resolve_source(source, f"{at}.repoURL", url, revision)


def _convert_directory(context: ClusterContext, source: SourceObject, at: str, draft: SyncDraft) -> None:
    files, directory = location = context.locate(draft)
    has_chart = files.has_file(posixpath.join(directory, "Chart.yaml"))
    has_kustomization = bool(files.find_kustomization(directory))
    plugin = source.take_text(f"{at}.plugin.name")
    chart_plugin = context.options.chart_plugins.get(plugin)
    has_plugin = source.peek(f"{at}.plugin") is not None and chart_plugin is None
    if has_plugin and plugin in context.options.plain_plugins and has_chart and has_kustomization:
        text = "the plugin may run both Helm and Kustomize here: list the chart in the kustomization's helmCharts"
        source.report(FindingSeverity.BLOCKED, f"{at}.plugin", text)
    for name in (".argocd-source.yaml", f".argocd-source-{source.id.name}.yaml"):
        if files.has_file(file := posixpath.join(directory, name)):
            source.report(FindingSeverity.BLOCKED, f"{at}.path", f"move the overrides in {file} into the Application")
    # As in Argo CD, a kustomization wins over a chart unless the Application has options for Helm.
    is_plain = bool(source.peek(f"{at}.directory"))
    if has_plugin and plugin not in context.options.plain_plugins:
        items = source.list_items(f"{at}.plugin.env")
        env = {source.take_text(f"{item}.name"): _expand_variables(source, f"{item}.value") for item in items}
        convert_plugin(context, source, at, draft, env=env)
    elif chart_plugin is not None:
        _convert_helm(context, source, at, draft)
        _get_helm(draft).update(drop_empty({"skipCrds": not chart_plugin.has_crds}))
        draft.get_section("render")["kustomize"] = _copy_kustomization(source, at, location, chart_plugin.output)
    elif has_chart and not is_plain and (not has_kustomization or source.peek(f"{at}.helm") is not None):
        _convert_helm(context, source, at, draft)
    elif has_kustomization and not is_plain:
        draft.get_section("render")["kustomize"] = _convert_kustomize(source, f"{at}.kustomize")
    else:
        _convert_manifests(source, at, draft, location)


def _copy_kustomization(source: SourceObject, at: str, location: Location, output: str) -> dict[str, JsonValue]:
    """Return a Sync's Kustomize options, copied from a kustomization that edits the Helm output in the file `output`.

    A kustomization that does more than that, or patches a Secret, is reported as BLOCKED.
    """
    files, directory = location
    file = files.find_kustomization(directory)
    content = {key: value for key, value in files.read_mapping(file).items() if key not in ("apiVersion", "kind")}
    options: dict[str, JsonValue] = {key: content.pop(key) for key in _COPIED_FIELDS if key in content}
    merged = ({"patch" if "\n" in str(item) else "path": item} for item in get_list(content, "patchesStrategicMerge"))
    patches = [
        {
            "patch": get_str(item, "patch") or files.read(join_path(directory, get_str(item, "path")) or "").decode(),
            **{key: value for key, value in item.items() if key not in ("patch", "path")},
        }
        for item in (*merged, *get_objects(content, "patches"))
    ]
    if any(get_str(item, "target", "kind") == "Secret" or _SECRET.search(get_str(item, "patch")) for item in patches):
        text = f"{file} patches a Secret, and more people can read a Sync: list the chart in its helmCharts instead"
        source.report(FindingSeverity.BLOCKED, f"{at}.plugin", text)
        return {}
    options["patches"] = patches
    resources = [join_path("", str(name)) for name in get_list(content, "resources")]
    is_complete = len(get_objects(content, "patches")) == len(get_list(content, "patches"))
    if resources == [output] and is_complete and content.keys() <= {"resources", "patches", "patchesStrategicMerge"}:
        source.report(FindingSeverity.TODO, f"{at}.plugin", f"{file} is copied: edit it in the Sync from now on")
    else:
        text = f"the kustomization does more than edit {output}: list the chart in its helmCharts instead of the plugin"
        source.report(FindingSeverity.BLOCKED, f"{at}.plugin", text)
    return drop_empty(options)


def _convert_manifests(source: SourceObject, at: str, draft: SyncDraft, location: Location) -> None:
    """Make a Sync read the same files of a directory as Argo CD."""
    files, directory = location
    recurses = source.take(f"{at}.directory.recurse")
    include, exclude = (source.take_text(f"{at}.directory.{name}") for name in ("include", "exclude"))
    prefix = f"{directory}/" if directory else ""
    patterns = dict[str, None]()
    programs = list[JsonValue]()
    for file in (path.removeprefix(prefix) for path in files.all_paths[1] if path.startswith(prefix)):
        is_wanted = (not include or match_braces(include, file)) and not match_braces(exclude, file)
        if "/" in file and not recurses:
            patterns |= {"/*/": None} if is_document_name(file) else {}
        elif file.endswith(".jsonnet") and is_wanted:
            programs.append(f"{prefix}{file}")
        elif is_document_name(file) and not is_wanted:
            patterns["/" + re.sub(r"([*?\[\\])", r"\\\1", file)] = None
    jsonnet = _convert_jsonnet(source, f"{at}.directory.jsonnet", directory)
    if programs or files.remote:
        options = drop_empty({"jsonnet": programs and {"files": programs, **jsonnet}, "ignore": list(patterns)})
        draft.get_section("render").update(options, kustomize={})
    else:
        draft.ignored = tuple(patterns)


def _convert_jsonnet(source: SourceObject, at: str, directory: str) -> dict[str, JsonValue]:
    libraries = [join_path("", path) for path in source.take_texts(f"{at}.libs")]
    options: dict[str, JsonValue] = {"libs": [directory, *libraries]}
    for name, code_name in (("extVars", "extCode"), ("tlas", "tlaCode")):
        items = source.list_items(f"{at}.{name}")
        for key, is_code in ((name, False), (code_name, True)):
            options[key] = {
                source.take_text(f"{item}.name"): _expand_variables(source, f"{item}.value")
                for item in items
                if bool(source.take(f"{item}.code")) is is_code
            }
    return drop_empty(options)


def match_braces(pattern: str, file: str) -> bool:
    """Match a file against the `include` or `exclude` of a directory source."""
    if match := re.fullmatch(r"(.*)\{([^{}]*)\}(.*)", pattern):
        return any(match_braces(f"{match[1]}{choice}{match[3]}", file) for choice in match[2].split(","))
    return fnmatchcase(file, pattern)


def _convert_kustomize(source: SourceObject, at: str) -> dict[str, JsonValue]:
    same = ("namespace", "namePrefix", "nameSuffix", "components", "patches", "commonLabels", "commonAnnotations")
    options = {name: source.take(f"{at}.{name}") for name in same}
    options["images"] = [_parse_image(text) for text in source.take_texts(f"{at}.images")]
    counts = {
        source.take_text(f"{item}.name"): source.take_text(f"{item}.count")
        for item in source.list_items(f"{at}.replicas")
    }
    options["replicas"] = [
        {"name": name, "count": int(text) if text.isdecimal() else text} for name, text in counts.items()
    ]
    for name in ("forceCommonLabels", "forceCommonAnnotations"):
        source.take(f"{at}.{name}")
    if source.take(f"{at}.version"):
        source.report(
            FindingSeverity.DROPPED, f"{at}.version", "a Sync uses the version of Kustomize that gitops-ctl pins"
        )
    return drop_empty(options)


def _parse_image(text: str) -> JsonObject:
    """Parse `[old=]name[:tag][@digest]`, as `kustomize edit set image` does."""
    old, _, new = text.rpartition("=")
    new, _, digest = new.partition("@")
    name, tag = new.rsplit(":", 1) if ":" in new.rpartition("/")[2] else (new, "")
    return drop_empty({"name": old or name, "newName": name if old else "", "newTag": tag, "digest": digest})


def _convert_helm(context: ClusterContext, source: SourceObject, at: str, draft: SyncDraft) -> None:
    helm = f"{at}.helm"
    options: dict[str, JsonValue] = {
        "releaseName": source.take_text(f"{helm}.releaseName") or source.id.name,
        "valuesFiles": _convert_value_files(context, source, helm, draft),
        **{name: source.take(f"{helm}.{name}") for name in ("skipCrds", "kubeVersion", "apiVersions")},
    }
    for unneeded in ("version", "skipTests"):
        source.take(f"{helm}.{unneeded}")
    if source.take(f"{helm}.passCredentials"):
        source.report(
            FindingSeverity.DROPPED, f"{helm}.passCredentials", "a credential goes only to the host in its Secret"
        )
    text = source.take_text(f"{helm}.values")
    values = source.take(f"{helm}.valuesObject")
    try:
        values = values or parse_text(text)
    except ValueError as error:
        source.report(FindingSeverity.BLOCKED, f"{helm}.values", f"the values cannot be read: {error}")
    merged = values if isinstance(values, Mapping) else {}
    for item in source.list_items(f"{helm}.parameters"):
        name = source.take_text(f"{item}.name")
        value = _expand_variables(source, f"{item}.value")
        if "[" in name:
            text = "a parameter with an index replaces the whole list of a values file: compare the output"
            source.report(FindingSeverity.TODO, item, text)
        merged = set_value(merged, name, value, as_string=bool(source.take(f"{item}.forceString")))
    _get_helm(draft).update(context.get_capabilities() | drop_empty(options) | build_inline_values(merged))


def _expand_variables(source: SourceObject, path: str) -> str:
    """Return the text at a field path with `$ARGOCD_APP_NAME` and `$ARGOCD_APP_NAMESPACE` replaced.

    Any other variable stays, and is reported as BLOCKED.
    """
    known = {"ARGOCD_APP_NAME": source.id.name, "ARGOCD_APP_NAMESPACE": source.take_text("destination.namespace")}

    def expand(match: re.Match[str]) -> str:
        name = match[1] or match[2]
        if name and name not in known:
            source.report(
                FindingSeverity.BLOCKED, path, f"a Sync has no build environment: replace ${name} with its value"
            )
        return known.get(name, match[0]) if name else "$"

    return re.sub(r"\$(?:\$|\{(\w+)\}|(\w+))", expand, source.take_text(path))


def _convert_value_files(context: ClusterContext, source: SourceObject, helm: str, draft: SyncDraft) -> list[JsonValue]:
    """Return the paths of an Application's Helm values files that are in the checkout.

    Those of a remote source are added to the draft's `render.remote`. Unusable ones are reported as BLOCKED.
    """
    may_be_missing = source.take(f"{helm}.ignoreMissingValueFiles")
    own: list[JsonValue] = []
    for index, item in enumerate(source.list_items(f"{helm}.valueFiles")):
        if not index and source.take_text(item) == "values.yaml":
            continue  # the chart's defaults
        files, file = _locate_value_file(context, source, item, draft)
        remote = get_object(draft.spec, "render", "remote")
        if files is None or file is None or not files.has_file(file):
            if files is not None and (file is None or not may_be_missing):
                source.report(FindingSeverity.BLOCKED, item, f"the values file {source.take_text(item)} is not in Git")
        elif not files.remote:
            own.append(file)
        elif own or (context.locate(draft).files.remote != files.remote if remote else "chart" not in _get_helm(draft)):
            text = "a Sync has one remote source, for its chart and its first values: copy this file into the checkout"
            source.report(FindingSeverity.BLOCKED, item, text)
        else:
            added = [*get_list(remote, "valuesFiles"), file]
            draft.get_section("render", "remote").update(files.remote, valuesFiles=added)
    return own


def _locate_value_file(
    context: ClusterContext, source: SourceObject, item: str, draft: SyncDraft
) -> tuple[RepositoryFiles | None, str | None]:
    """Return the repository of a Helm values file and its path there. Either is None if it is out of reach.

    A path that starts with `$name/` is relative to the root of another source.
    """
    reference, _, rest = source.take_text(item).partition("/")
    for other in source.list_items("sources"):
        if reference == f"${source.peek(f'{other}.ref')}":
            return _resolve_repository(context, source, other), join_path("", rest)
    name = _expand_variables(source, item)
    files, directory = context.locate(draft)
    return files, None if "chart" in _get_helm(draft) or "://" in name else join_path(directory, name)


def _get_helm(draft: SyncDraft) -> dict[str, JsonValue]:
    return draft.get_section("render", "helm")
