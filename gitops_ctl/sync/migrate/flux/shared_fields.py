"""Convert the fields that Kustomizations, HelmReleases and ResourceSets have in common."""

import posixpath
import re
from typing import Final, NamedTuple

from gitops_ctl.core.duration import format_duration, to_seconds
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_objects, get_str
from gitops_ctl.documents.files.ignore import parse_ignore
from gitops_ctl.documents.files.renderers import list_parents
from gitops_ctl.sync.migrate.checkout import Location, RepositoryFiles, join_path
from gitops_ctl.sync.migrate.context import ClusterContext
from gitops_ctl.sync.migrate.files import build_ignore_patterns
from gitops_ctl.sync.migrate.model import (
    ARTIFACT_GENERATOR,
    FLUX_NAMESPACE,
    FindingSeverity,
    FluxSourceReference,
    MigrationFinding,
    SyncDraft,
    drop_empty,
)
from gitops_ctl.sync.migrate.source_object import SourceObject

_CONTROLLER_ACCOUNTS: Final = ("", "kustomize-controller", "helm-controller", "flux-operator")
_DURATIONS: Final = {"interval": (30, 86400), "timeout": (1, 3600)}
_REVISIONS: Final = {
    "GitRepository": ("commit", "name", "semver", "tag", "branch"),
    "OCIRepository": ("digest", "semver", "tag"),
}
"""The fields of `ref`, in Flux's order of precedence."""
_OUTER_FIELDS: Final = ("components", "namePrefix", "nameSuffix")
_COPY: Final = re.compile(r"@([^/]+)/(?:([^*?]*)/)?(\*\*)?")


def get_base_name(item: ObjectId) -> str:
    """Return the name for the Sync that replaces a Flux object: `NAMESPACE-NAME`, because all Syncs share a namespace.

    The prefix is omitted if the namespace is `flux-system` or equals the name.
    """
    return item.name if item.namespace in (FLUX_NAMESPACE, item.name) else f"{item.namespace}-{item.name}"


def convert_common(context: ClusterContext, source: SourceObject, draft: SyncDraft) -> None:
    """Copy a Flux object's interval, timeout, suspension, dependencies, metadata, account and kubeconfig to a draft."""
    for name in _DURATIONS:
        if text := source.take_text(name):
            draft.spec[name] = convert_duration(source, name, text)
    if source.take("suspend"):
        draft.spec["suspend"] = True
    for item in source.list_items("dependsOn"):
        namespace = source.take_text(f"{item}.namespace") or source.id.namespace
        kind = source.id.group_kind
        if source.take(f"{item}.kind"):  # only a ResourceSet depends on other kinds
            reference = {name: source.take(f"{item}.{name}") for name in ("apiVersion", "kind")}
            kind = GroupVersionKind.from_object(reference).group_kind
            source.take(f"{item}.ready")  # a Sync always waits until its dependency is ready
        draft.needs.append(ObjectId(*kind, namespace, source.take_text(f"{item}.name")))
    metadata = {name: source.take(f"commonMetadata.{name}") for name in ("labels", "annotations")}
    draft.get_section("render").update(drop_empty(metadata))
    _convert_identity(context, source, draft)


def convert_duration(source: SourceObject, path: str, text: str) -> str:
    """Return an interval or timeout, clamped to the range that a Sync accepts. A change is reported."""
    low_s, high_s = _DURATIONS[name := path.rpartition(".")[2]]
    try:
        seconds = to_seconds(text)
    except ValueError:
        seconds = 0
    bounded = min(max(seconds, low_s), high_s)
    if bounded != seconds:
        source.report(
            FindingSeverity.DROPPED, path, f"the {name} {text} is out of range; it is {format_duration(bounded)}"
        )
    return format_duration(bounded)


def _convert_identity(context: ClusterContext, source: SourceObject, draft: SyncDraft) -> None:
    account = source.take_text("serviceAccountName")
    home = context.options.namespace
    if account not in _CONTROLLER_ACCOUNTS:
        # The common account would give this tenant the permissions of all others.
        name = draft.spec["serviceAccountName"] = f"{source.id.namespace}-{account}"
        text = f"create the ServiceAccount {home}/{name} with the permissions of {source.id.namespace}/{account}"
        source.report(FindingSeverity.TODO, "serviceAccountName", text)
    if secret := source.take_text("kubeConfig.secretRef.name"):
        name = f"{source.id.namespace}-{secret}"
        key = source.take_text("kubeConfig.secretRef.key") or "value"
        draft.spec["kubeConfigSecretRef"] = {"name": name, "key": key}
        text = (
            f"copy the Secret {source.id.namespace}/{secret} to {home}/{name}, and create the Sync's ServiceAccount in "
            "that cluster"
        )
        source.report(FindingSeverity.TODO, "kubeConfig", text)
    source.report_unread(below="kubeConfig", severity=FindingSeverity.BLOCKED)


def convert_ignore_rules(source: SourceObject, path: str) -> list[JsonValue]:
    """Convert the Flux drift rules at a field path into rules for `spec.ignoreFields`.

    A rule whose target uses a pattern or a selector is left out and reported as a TODO.
    """
    rules: list[JsonValue] = []
    for item in source.list_items(path):
        target = dict(source.take_mapping(f"{item}.target"))
        paths = source.take_texts(f"{item}.paths")
        target.pop("version", None)
        is_literal = all(re.fullmatch(r"[A-Za-z0-9.:-]*", str(value)) for value in target.values())
        if is_literal and target.keys() <= {"group", "kind", "namespace", "name"} and paths and all(paths):
            rules.append({**drop_empty(target), "paths": list(paths)})
        else:
            text = "an ignore rule needs literal names and JSON pointers: add it to spec.ignoreFields of the Sync"
            source.report(FindingSeverity.TODO, item, text)
    return rules


def take_reference(source: SourceObject, path: str) -> FluxSourceReference:
    """Return the Flux source that the field at `path` names, and mark that field as converted.

    The namespace defaults to that of `source`, the referring object.
    """
    kind, namespace, name = (get_str(source.take_mapping(path), key) for key in FluxSourceReference._fields)
    return FluxSourceReference(kind, namespace or source.id.namespace, name)


def resolve_path(context: ClusterContext, source: SourceObject, *, reference: str, path: str) -> Location | None:
    """Return the directory `path` in the Flux source that the field `reference` names.

    If there is no such source or directory, report a finding and return None.
    """
    target = take_reference(source, reference)
    target, path, child = _resolve_artifact(context, target, path) or (target, path, "")
    kind, namespace, name = target
    repository = context.find(target)
    files: RepositoryFiles | None = context.checkout
    if repository is not None and kind in _REVISIONS:
        files = _open_repository(context, source, reference, repository)
    elif (kind, name) == ("OCIRepository", FLUX_NAMESPACE) and (root := context.checkout.artifact_root) is not None:
        path = f"{root}/{path}"
        text = f"the OCIRepository {name} is not in Git; make sure that it is pushed from ./{root}"
        context.findings.append(MigrationFinding(FindingSeverity.TODO, text, root or ".", 1, ""))
    elif kind != "GitRepository":
        problem = "is not in Git" if kind in _REVISIONS else "can be neither signed nor pinned"
        source.report(FindingSeverity.BLOCKED, reference, f"the {kind} {name} {problem}: commit it, or its manifests")
        return None
    elif name != FLUX_NAMESPACE:
        text = f"the GitRepository {namespace}/{name} is not in Git; make sure that it is this repository"
        source.report(FindingSeverity.TODO, reference, text)
    location = None if files is None else context.resolve_directory(source, reference, files, path)
    if location is not None and child and location.files.find_kustomization(location.directory):
        # Flux generates a kustomization that lists only the child. These fields would add to the child's own.
        inner = posixpath.join(location.directory, child)
        if location.files.find_kustomization(inner) and not any(map(source.peek, _OUTER_FIELDS)):
            return Location(location.files, inner)
        text = f"the artifact lacks the kustomization of {location.directory}: end its copy with /{child}/**"
        source.report(FindingSeverity.BLOCKED, reference, text)
    return location


def _open_repository(
    context: ClusterContext, source: SourceObject, reference: str, repository: SourceObject
) -> RepositoryFiles | None:
    url = repository.take_text("url")
    field = next(iter([name for name in _REVISIONS[repository.id.kind] if repository.take(f"ref.{name}")]), "")
    revision = repository.take_text(f"ref.{field}")
    try:
        if repository.peek("include") or repository.peek("recurseSubmodules"):
            raise Refused("it includes other repositories: commit their files")
        if repository.id[1:] == ("GitRepository", FLUX_NAMESPACE, FLUX_NAMESPACE):
            return _take_own(context, repository)
        if field == "semver" and repository.id.kind == "GitRepository":
            raise Refused("it follows a range of tags: set ref.tag to the one that is running")
        if field == "semver" and not context.is_this_repository(url):
            revision = context.opener.choose_tag(url, revision, earlier=context.earlier_remotes)
    except GitopsError as error:
        source.report(
            FindingSeverity.BLOCKED, reference, f"the {repository.id.kind} {repository.id.name}: {error.message}"
        )
        return None
    secret = get_str(repository.tree, "spec", "secretRef", "name")
    access: JsonObject = {"secretRef": {"name": secret}} if secret else {}
    files = context.resolve_source(source, reference, url, revision, access=access)
    if files is context.checkout:
        return _take_own(context, repository)
    for name in ("ignore", "layerSelector"):  # see `list_ignored`; an artifact must have one layer
        repository.take(name)
    convert_access(context, repository)
    return files


def _take_own(context: ClusterContext, repository: SourceObject) -> RepositoryFiles:
    for name in ("interval", "timeout", "secretRef", "ignore"):  # see `list_ignored`; `bootstrap` takes the others
        repository.take(name)
    repository.report_unread()
    return context.checkout


def convert_access(context: ClusterContext, repository: SourceObject) -> dict[str, JsonValue]:
    """Return the `secretRef` that a pin needs to read a Flux source, if any, and report the source's unread fields."""
    for unneeded in ("interval", "timeout"):
        repository.take(unneeded)
    if repository.peek("provider") == "generic":
        repository.take("provider")
    name = repository.take_text("secretRef.name")
    if name:
        text = f"create the Secret {context.options.namespace}/{name} with the keys host, username and password"
        repository.report(FindingSeverity.TODO, "secretRef", text)
    repository.report_unread()
    return {"secretRef": {"name": name}} if name else {}


def list_ignored(context: ClusterContext, source: SourceObject, location: Location) -> list[str]:
    """Return ignore patterns for the documents that Flux leaves out of a directory, as by `.sourceignore`.

    The list is empty if the directory has a kustomization, which names its files itself.
    """
    files, directory = location
    reference = take_reference(source, "sourceRef")
    below = {file.removeprefix(f"{directory}/"): file for file in files.list_below(directory)}
    if (copy := _resolve_artifact(context, reference, source.take_text("path"))) and copy.child:
        if files.find_kustomization(directory):
            return []
        return build_ignore_patterns((name for name in below if not name.startswith(f"{copy.child}/")), visible=())
    repository = context.find(reference)
    if files.find_kustomization(directory):
        return []
    texts = [(path, files.read(posixpath.join(path, ".sourceignore"))) for path in list_parents(f"{directory}/")]
    lines = [
        (path, line)
        for path, text in [*texts, ("", repository.take_text("ignore").encode() if repository else b"")]
        for line in text.splitlines()
    ]
    rules = [
        (line.startswith(b"!"), parse_ignore(line.removeprefix(b"!"), directory=path)) for path, line in lines[::-1]
    ]
    kept = [
        name for name, file in below.items() if next((keeps for keeps, rule in rules if rule.is_ignored(file)), True)
    ]
    return build_ignore_patterns(below, visible={*kept, *(path for name in kept for path in list_parents(name))})


class _ArtifactCopy(NamedTuple):
    """Where a directory of a generated artifact comes from. If `child` is set, the directory holds only that."""

    source: FluxSourceReference
    path: str
    child: str = ""


def _resolve_artifact(context: ClusterContext, artifact: FluxSourceReference, path: str) -> _ArtifactCopy | None:
    """Return the source directory from which an ArtifactGenerator copies `path`, or None if it is no plain copy.

    As with `cp -r`, `a/` is copied into its target.
    """
    if artifact.kind != "ExternalArtifact":
        return None
    wanted = f"{join_path('', path)}/".lstrip("/")
    for generator in context.list_known(ARTIFACT_GENERATOR):
        aliases = {get_str(item, "alias"): item for item in get_objects(generator.tree, "spec", "sources")}
        artifacts = (
            get_objects(generator.tree, "spec", "artifacts") if generator.id.namespace == artifact.namespace else ()
        )
        copies = [copy for item in artifacts if item.get("name") == artifact.name for copy in get_objects(item, "copy")]
        if any(copy.keys() != {"from", "to"} for copy in copies):
            return None  # excludes and merges change the content
        for copy in reversed(copies):
            match = _COPY.fullmatch(get_str(copy, "from"))
            target = get_str(copy, "to").removeprefix("@artifact/")
            if not match or match[1] not in aliases or not wanted.startswith(target):
                continue
            kind, namespace, name = (get_str(aliases[match[1]], key) for key in FluxSourceReference._fields)
            origin = FluxSourceReference(kind, namespace or artifact.namespace, name)
            rest = wanted.removeprefix(target)
            parent, child = posixpath.split(match[2] or "") if not match[3] else (match[2] or "", "")
            if not child or rest.startswith(f"{child}/"):
                return _ArtifactCopy(origin, posixpath.join(parent, rest.strip("/")))
            if not rest and len(copies) == 1:
                return _ArtifactCopy(origin, parent, child)
    return None
