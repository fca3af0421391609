"""Convert an Argo CD Application, with the windows of its project."""

import re
from fnmatch import fnmatchcase
from typing import Final

from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import JsonValue, get_object, get_str
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.sync.migrate.argo.sources import convert_source
from gitops_ctl.sync.migrate.context import ClusterContext
from gitops_ctl.sync.migrate.model import PROJECT, FindingSeverity, SyncDraft, drop_empty
from gitops_ctl.sync.migrate.source_object import SourceObject

_LOCAL: Final = ("", "in-cluster", "https://kubernetes.default.svc", "https://kubernetes.default.svc:443")
_USUAL_OPTIONS: Final = (
    "ServerSideApply=true",
    "ApplyOutOfSyncOnly=",
    "RespectIgnoreDifferences=true",
    "PruneLast=true",
    "SkipDryRunOnMissingResource=",
    "FailOnSharedResource=true",
    "CreateNamespace=",
)
"""Sync options that ask for what a Sync does anyway, or that are carried over."""

_COMPANIONS: Final = {
    "argocd-image-updater.argoproj.io/": "images change only with a commit",
    "notifications.argoproj.io/": "set up the notifications of gitops-ctl instead",
}
_CASCADE: Final = "resources-finalizer.argocd.argoproj.io"
_SKIP_RECONCILE: Final = "argocd.argoproj.io/skip-reconcile"

_JQ_STEP: Final = re.compile(
    r"""\s*(?:\|\s*)?(?:\.(?P<name>\w+)|\.?(?:\["(?P<key>[^"]+)"\]|\[(?P<index>\d*)\])|\."(?P<quoted>[^"]+)"
    |select\(\s*\.(?P<field>\w+)\s*==\s*"(?P<value>[^"]*)"\s*\))\??\s*""",
    re.VERBOSE,
)


def convert_application(context: ClusterContext, source: SourceObject) -> list[SyncDraft]:
    """Convert an Argo CD Application into one draft Sync for each of its sources that provides objects."""
    spec = _convert_policy(context, source) | _convert_destination(context, source)
    spec |= {
        "ignoreFields": _convert_ignored(source),
        "takeOverFrom": ["argocd-controller", "argocd-application-controller"],
    }
    paths = source.list_items("sources") or ["source"]
    drafts = [draft for path in paths if (draft := convert_source(context, source, path, spec=spec)) is not None]
    for unneeded in ("project", "revisionHistoryLimit", "info"):
        source.take(unneeded)
    if source.take("syncPolicy.retry"):
        source.report(
            FindingSeverity.DROPPED, "syncPolicy.retry", "a Sync retries without a limit, with its own backoff"
        )
    _report_metadata(source)
    source.report_unread()
    return drafts


def _report_metadata(source: SourceObject) -> None:
    """Report the annotations and the finalizer of an Application that have no effect on a Sync."""
    annotations = get_object(source.tree, "metadata", "annotations")
    for prefix, text in _COMPANIONS.items():
        if any(name.startswith(prefix) for name in annotations):
            source.report(FindingSeverity.DROPPED, "", f"the annotations {prefix}* have no effect: {text}")
    if any(name.startswith(_CASCADE) for name in get_strings(get_object(source.tree, "metadata"), "finalizers")):
        text = f"{_CASCADE} has no effect: deleting a Sync keeps its objects, unless it has deletionPolicy: Delete"
        source.report(FindingSeverity.DROPPED, "", text)


def _convert_policy(context: ClusterContext, source: SourceObject) -> dict[str, JsonValue]:
    is_automated = source.peek("syncPolicy.automated") is not None
    is_automated = source.take("syncPolicy.automated.enabled") is not False and is_automated
    if not is_automated:
        text = "the Application is synced manually, so its Sync is suspended: remove spec.suspend to apply every commit"
        source.report(FindingSeverity.TODO, "syncPolicy", text)
    elif get_str(source.tree, "metadata", "annotations", _SKIP_RECONCILE) == "true":
        is_automated = False
        source.report(FindingSeverity.TODO, "", f"the Application has {_SKIP_RECONCILE}, so its Sync is suspended")
    options = source.take_texts("syncPolicy.syncOptions")
    for index, option in enumerate(options):
        if not option.startswith(_USUAL_OPTIONS):
            source.report(
                FindingSeverity.DROPPED, f"syncPolicy.syncOptions.{index}", f"the option {option} has no equivalent"
            )
    namespace = source.take_text("destination.namespace")
    if "CreateNamespace=true" in options and namespace:
        context.add_namespace(source, "syncPolicy.syncOptions", namespace, is_local=_get_cluster(source) in _LOCAL)
    prunes = source.take("syncPolicy.automated.prune") and not {"Prune=false", "Prune=confirm"}.intersection(options)
    prune = drop_empty({"enabled": bool(prunes), "allowEmpty": source.take("syncPolicy.automated.allowEmpty")})
    drift = None if source.take("syncPolicy.automated.selfHeal") else "Report"
    return {"targetNamespace": namespace, "prune": prune, "drift": drift, "suspend": not is_automated}


def _get_cluster(source: SourceObject) -> str:
    server = source.take_text("destination.server")
    name = source.take_text("destination.name")
    return name or server.rstrip("/")


def _convert_destination(context: ClusterContext, source: SourceObject) -> dict[str, JsonValue]:
    cluster = _get_cluster(source)
    if cluster in _LOCAL:
        return {}
    name = re.sub(r"[^a-z0-9]+", "-", cluster.lower().removeprefix("https://")).strip("-")
    text = (
        f"put a kubeconfig for {cluster} into the Secret {context.options.namespace}/{name}, and create the Sync's "
        "ServiceAccount in that cluster"
    )
    source.report(FindingSeverity.TODO, "destination", text)
    return {"kubeConfigSecretRef": {"name": name}}


def _convert_ignored(source: SourceObject) -> list[JsonValue]:
    rules: list[JsonValue] = []
    for item in source.list_items("ignoreDifferences"):
        paths = source.take_texts(f"{item}.jsonPointers")
        for index, expression in enumerate(source.take_texts(f"{item}.jqPathExpressions")):
            if pointer := convert_jq_path(expression):
                paths.append(pointer)
            else:
                text = "the jq expression is more than a path: add JSON pointers to spec.ignoreFields of the Sync"
                source.report(FindingSeverity.TODO, f"{item}.jqPathExpressions.{index}", text)
        target = {name: source.take_text(f"{item}.{name}") for name in ("group", "kind", "namespace", "name")}
        fields = drop_empty({"paths": list(paths), "managers": source.take(f"{item}.managedFieldsManagers")})
        if fields:  # an empty group is the core group
            rules.append(
                {name: text for name, text in target.items() if text != "*" and (text or name == "group")} | fields
            )
    return rules


def convert_jq_path(expression: str) -> str:
    """Convert a jq path to a pointer for `spec.ignoreFields`, or return an empty string if it is more than a path.

    `[]` becomes `*`, and `[] | select(.name == "x")` becomes `name=x`.
    """
    steps: list[str] = []
    position = 0
    while position < len(expression):
        match = _JQ_STEP.match(expression, position)
        if match is None or (match["field"] and steps[-1:] != ["*"]):
            return ""
        if match["field"]:
            steps[-1] = f"{match['field']}={match['value']}"
        else:
            steps.append(match["name"] or match["key"] or match["quoted"] or match["index"] or "*")
        position = match.end()
    return format_pointer(steps)


def apply_project(context: ClusterContext, source: SourceObject, draft: SyncDraft) -> None:
    """Copy to the draft the sync windows of the AppProject that select this Application.

    Projects may be found late in the walk, so this runs last.
    """
    name = source.take_text("project") or "default"
    project = next((item for item in context.list_known(PROJECT) if item.id.name == name), None)
    if project is None:
        if name != "default":
            text = f"the AppProject {name} is not in Git, so its windows and restrictions are unknown"
            source.report(FindingSeverity.TODO, "project", text)
        return
    windows: list[JsonValue] = []
    for item in project.list_items("syncWindows"):
        window = project.take_mapping(item)
        if _is_selected(project, item, source):
            fields = {"schedule": get_str(window, "schedule").replace("?", "*"), "duration": window.get("duration")}
            kind = get_str(window, "kind").capitalize()
            windows.append(drop_empty({"kind": kind, **fields, "timeZone": window.get("timeZone")}))
            if window.get("manualSync"):
                project.report(FindingSeverity.DROPPED, f"{item}.manualSync", "only a commit opens a closed window")
    draft.spec.update(drop_empty({"windows": windows}))
    text = "the restrictions and roles of an AppProject become the trust policy and the RBAC of the Sync's account"
    project.report(FindingSeverity.TODO, "", text)


def _is_selected(project: SourceObject, window: str, application: SourceObject) -> bool:
    values = {
        "applications": [application.id.name],
        "namespaces": [application.take_text("destination.namespace")],
        "clusters": list(filter(None, (application.take_text(f"destination.{name}") for name in ("name", "server")))),
    }
    matches = [
        any(fnmatchcase(value, pattern) for value in values[name] for pattern in patterns)
        for name in values
        if (patterns := project.take_texts(f"{window}.{name}"))
    ]
    return bool(matches) and (all(matches) if project.take(f"{window}.andOperator") else any(matches))
