"""Convert a Flux Kustomization."""

import re
from typing import Final

from gitops_ctl.core.ids import GroupKind, GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import JsonValue, get_object, get_str
from gitops_ctl.documents.edit.values import to_token
from gitops_ctl.sync.migrate.checkout import Location, join_path
from gitops_ctl.sync.migrate.context import ClusterContext
from gitops_ctl.sync.migrate.flux.shared_fields import (
    convert_common,
    convert_ignore_rules,
    get_base_name,
    list_ignored,
    resolve_path,
)
from gitops_ctl.sync.migrate.model import FindingSeverity, SyncDraft, drop_empty, identify, is_tool_kind
from gitops_ctl.sync.migrate.source_object import SourceObject

_EXPRESSIONS: Final = ("inProgress", "failed", "current")
_CEL_TOKEN: Final = re.compile(r"""("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*')|(?<![\w.])(status|spec|metadata|data)\b""")
_VARIABLE: Final = re.compile(rb"(?<!\$)\$\{([A-Za-z_]\w*)")


def convert_kustomization(context: ClusterContext, source: SourceObject) -> list[SyncDraft]:
    """Convert a Flux Kustomization into a list of one draft Sync, or of none if its directory cannot be found."""
    location = resolve_path(context, source, reference="sourceRef", path=source.take_text("path"))
    if location is None:
        return []
    spec: dict[str, JsonValue] = {
        **location.build_spec(),
        "targetNamespace": source.take_text("targetNamespace"),
        "prune": {"enabled": True} if source.take("prune") else None,
        "wait": bool(source.take("wait")),
        "takeOverFrom": ["kustomize-controller"],
        "ignoreFields": [*convert_ignore_rules(source, "ignore"), *convert_ignore_rules(source, "driftIgnoreRules")],
    }
    draft = context.add_draft(source, name=get_base_name(source.id), spec=spec)
    convert_common(context, source, draft)
    draft.get_section("render")["kustomize"] = _convert_overlay(source, location)
    draft.get_section("render").update(drop_empty({"ignore": list(list_ignored(context, source, location))}))
    _convert_health(source, draft)
    _convert_substitution(context, source, draft)
    _convert_decryption(context, source, draft)
    if source.take_text("deletionPolicy") not in ("", "Orphan"):
        text = "deleting a Sync keeps its objects; set deletionPolicy: Delete once the switch is complete"
        source.report(FindingSeverity.DROPPED, "deletionPolicy", text)
    if source.take("force"):
        text = "an object whose immutable field changes is recreated only with a signed consent"
        source.report(FindingSeverity.DROPPED, "force", text)
    for name in ("patchesStrategicMerge", "patchesJson6902", "postBuild"):
        source.report_unread(below=name, severity=FindingSeverity.BLOCKED)
    source.report_unread()
    return [draft]


def _convert_overlay(source: SourceObject, location: Location) -> dict[str, JsonValue]:
    files, path = location
    components = source.take_texts("components")
    if source.take("ignoreMissingComponents"):
        components = [name for name in components if files.has_directory(join_path(path, name) or "?")]
    options = {name: source.take(name) for name in ("namePrefix", "nameSuffix", "patches", "images")}
    return drop_empty({"namespace": source.take_text("targetNamespace"), "components": list(components), **options})


def _convert_health(source: SourceObject, draft: SyncDraft) -> None:
    """Convert the health checks and health expressions of a Kustomization.

    A check of a Flux object becomes a dependency for the Syncs that depend on this one.
    """
    checks: list[JsonValue] = []
    awaited: set[ObjectId] = set()
    for path in source.list_items("healthChecks"):
        check = source.take_mapping(path)
        item = identify({**check, "metadata": check}, namespace=source.take_text("targetNamespace"))
        if is_tool_kind(item.group_kind):
            awaited.add(item._replace(namespace=item.namespace or source.id.namespace))
        else:
            namespace = get_str(check, "namespace")
            checks.append(
                drop_empty({"group": item.group, "kind": item.kind, "namespace": namespace, "name": item.name})
            )
    for path in source.list_items("healthCheckExprs"):
        check = source.take_mapping(path)
        group, kind = GroupVersionKind.from_object(check).group_kind
        rule = drop_empty({"group": group, "kind": kind})
        rule |= {name: _qualify_fields(get_str(check, name)) for name in _EXPRESSIONS if name in check}
        if is_tool_kind(GroupKind(group, kind)):
            source.report(
                FindingSeverity.DROPPED, path, f"the health expressions for {kind} have no object to apply to"
            )
        elif draft.spec.get("wait") or source.peek("healthChecks"):  # otherwise Flux does not evaluate them
            checks.append(rule)
    draft.awaits = None if draft.spec.get("wait") else awaited
    draft.spec.update(drop_empty({"healthChecks": checks}))


def _qualify_fields(expression: str) -> str:
    """Prefix `status`, `spec`, `metadata` and `data` in a CEL expression with `object.`. Flux has them as variables."""
    return _CEL_TOKEN.sub(lambda match: match[1] or f"object.{match[2]}", expression)


def list_variable_sources(source: SourceObject) -> list[ObjectId]:
    """Return the ConfigMaps and Secrets from which a Kustomization takes variables."""
    return [
        ObjectId("", source.take_text(f"{item}.kind"), source.id.namespace, source.take_text(f"{item}.name"))
        for item in source.list_items("postBuild.substituteFrom")
    ]


def _convert_substitution(context: ClusterContext, source: SourceObject, draft: SyncDraft) -> None:
    inline = {
        name: to_token(value)
        for name, value in source.take_mapping("postBuild.substitute").items()
        if isinstance(value, (str, int, float))
    }
    copied: dict[str, JsonValue] = {}
    files: list[JsonValue] = []
    defined = set(inline)
    missing = set[str]()
    used = _list_used_variables(context, source, draft) if source.peek("postBuild.substituteFrom") else set()
    for path, item in zip(source.list_items("postBuild.substituteFrom"), list_variable_sources(source), strict=True):
        is_optional = source.take(f"{path}.optional")
        provider = context.known.get(item)
        data = {**get_object(provider.tree, "data"), **get_object(provider.tree, "stringData")} if provider else {}
        file = _find_variable_file(context, provider) if provider is not None else ""
        encrypted = context.checkout.encrypted_keys.get((item.kind, item.name), set())
        defined |= data.keys() | encrypted
        if encrypted and not file:
            missing |= used & encrypted
        elif file:
            files.append(file)
            copied = {name: value for name, value in copied.items() if name not in data}
        elif provider is not None and item.kind == "ConfigMap":
            copied |= data
            source.report(
                FindingSeverity.TODO, path, f"the variables of {item} are copied: edit them in the Sync from now on"
            )
        elif provider is None and is_optional:
            source.report(
                FindingSeverity.TODO, path, f"the optional {item} is not in Git; make sure that it does not exist"
            )
        else:
            missing |= used & data.keys() if data else used - defined
    variables = {**copied, **_fill_missing(context, source, missing - inline.keys()), **inline}
    if settings := drop_empty({"variables": variables, "files": files}):
        draft.get_section("render")["substitute"] = {**settings, "undefined": "Empty"}


def _fill_missing(context: ClusterContext, source: SourceObject, names: set[str]) -> dict[str, str]:
    """Return values for the variables that Git does not define: the user's, or else the placeholder `${NAME}`.

    The placeholders stay in the output, so that the objects that use them can be found.
    """
    given = context.options.variables
    context.unresolved |= names - given.keys()
    if filled := ", ".join(sorted(names & given.keys())):
        text = f"the given values of {filled} are written in clear text: edit them in the Syncs from now on"
        source.report(FindingSeverity.TODO, "postBuild.substituteFrom", text)
    return {name: given.get(name, f"${{{name}}}") for name in sorted(names)}


def _list_used_variables(context: ClusterContext, source: SourceObject, draft: SyncDraft) -> set[str]:
    checkout, path = context.locate(draft)
    directories = [path, *filter(None, (join_path(path, name) for name in source.take_texts("components")))]
    inputs = {file for directory in directories for file in checkout.walk_inputs(directory)}
    # Generators and patches read further files, which lie beside their kustomization.
    homes = tuple(f"{file.rpartition('/')[0]}/" for file in inputs if file.lower().endswith("kustomization.yaml"))
    inputs.update(file for file in checkout.all_paths[1] if file.startswith(homes))
    texts = [str(source.peek("patches")).encode(), *map(checkout.read, inputs)]
    return {name.decode() for text in texts for name in _VARIABLE.findall(text)}


def _find_variable_file(context: ClusterContext, provider: SourceObject) -> str:
    """Return the unencrypted file that declares only this ConfigMap or Secret, or an empty string.

    The Sync then reads its variables from that file, which stays the place to edit them.
    """
    if provider.parent is None or "remote" in get_object(provider.parent.spec, "render"):
        return ""
    for file in context.checkout.walk_inputs(get_str(provider.parent.spec, "path")):
        documents = (
            context.checkout.load(file).documents if provider.id.name.encode() in context.checkout.read(file) else ()
        )
        if len(documents) == 1 and (documents[0].id.kind, documents[0].id.name) == (provider.id.kind, provider.id.name):
            is_same = all(documents[0].tree.get(name) == provider.tree.get(name) for name in ("data", "stringData"))
            return file if is_same else ""
    return ""


def _convert_decryption(context: ClusterContext, source: SourceObject, draft: SyncDraft) -> None:
    if not source.take_text("decryption.provider"):
        return
    name = source.take_text("decryption.secretRef.name") or "sops-age"
    draft.spec["decryption"] = {"secretRef": {"name": name}}
    text = f"put the age key into the Secret {context.options.namespace}/{name}; other kinds of SOPS keys do not work"
    source.report(FindingSeverity.TODO, "decryption", text)
