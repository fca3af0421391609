"""Convert a ResourceSet of the Flux Operator whose inputs are all in Git. Its templates are evaluated once.

The semantics are those of internal/builder/resourceset.go in https://github.com/controlplaneio-fluxcd/flux-operator.
"""

import re
from collections.abc import Iterator, Mapping
from functools import reduce
from typing import Final

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_str
from gitops_ctl.core.label_selector import matches_selector
from gitops_ctl.documents.loader import split_texts
from gitops_ctl.sync.migrate.checkout import parse_text
from gitops_ctl.sync.migrate.context import ClusterContext
from gitops_ctl.sync.migrate.flux.shared_fields import convert_common, convert_duration, get_base_name
from gitops_ctl.sync.migrate.go_templates import evaluate_templates
from gitops_ctl.sync.migrate.model import INPUT_PROVIDER, RESOURCE_SET, FindingSeverity, SyncDraft, identify
from gitops_ctl.sync.migrate.source_object import SourceObject

_READS_CLUSTER: Final = ("copyFrom", "convertKubeConfigFrom", "checksumFrom")
"""Annotations with which the operator fills an object from others in the cluster."""
_STRING: Final = r'"(?:\\.|[^"\\])*"|`[^`]*`'
_ACTION_OR_BRACE: Final = re.compile(rf'<<((?:{_STRING}|[^"`])*?)>>|\{{')
_OWN_FUNCTION: Final = re.compile(rf"{_STRING}|(?<![\w.$])(?:inputs\b((?:\.\w+)*)|(slugify|toYaml|mustToYaml)\b)")
_DEFINITIONS: Final = r"""
{{- define "toYaml" }}{{ toYaml . }}{{ "\n" }}{{ end }}
{{- define "mustToYaml" }}{{ include "toYaml" . }}{{ end }}
{{- define "slugify" }}{{ $slug := regexReplaceAll "[^a-z0-9_]+" (lower .) "-" | trimAll "-_" }}
{{- if or (regexMatch "[^ -~]|[&@\"']" .) (gt (len $slug) 63) }}{{ fail "slugify needs short, plain text" }}{{ end }}
{{- $slug }}{{ end }}
"""
"""The functions that Helm lacks, or defines differently."""


def convert_resource_set(context: ClusterContext, source: SourceObject) -> list[SyncDraft]:
    """Convert a Flux ResourceSet into a list of one draft Sync for the objects that it generates now.

    The list is empty, and a finding says why, if the set cannot be evaluated from Git alone.
    """
    try:
        objects = _generate(context, source)
    except ValueError as error:
        source.report(FindingSeverity.BLOCKED, "", f"the set cannot be evaluated from Git: {error}")
        return []
    spec: dict[str, JsonValue] = {
        "prune": {"enabled": True},
        "wait": bool(source.take("wait")),
        "suspend": _is_disabled(source.tree),
        "takeOverFrom": ["flux-operator"],
        "render": {"kustomize": {}},
    }
    draft = context.add_draft(source, name=f"{get_base_name(source.id)}-set", spec=spec)
    draft.spec["path"] = f"{context.options.output}/_objects/{context.cluster}/{draft.name}"
    draft.generated = objects
    draft.awaits = None if spec["wait"] else set()
    convert_common(context, source, draft)
    for name, annotation in (("interval", "reconcileEvery"), ("timeout", "reconcileTimeout")):
        if text := _get_annotation(source.tree, annotation):
            draft.spec[name] = convert_duration(source, name, text)
    for obj in (source.tree, *objects):
        for name in (*_READS_CLUSTER, "force", "recreateOnFailure"):
            if _get_annotation(obj, name):
                severity = FindingSeverity.BLOCKED if name in _READS_CLUSTER else FindingSeverity.DROPPED
                source.report(severity, "", f"{RESOURCE_SET.group}/{name} on {identify(obj)} has no equivalent")
    source.report(FindingSeverity.TODO, "", "the set is evaluated once: edit the written objects and Syncs from now on")
    source.report_unread()
    return [draft]


def _get_annotation(obj: JsonObject, name: str) -> str:
    return get_str(obj, "metadata", "annotations", f"{RESOURCE_SET.group}/{name}")


def _is_disabled(obj: JsonObject) -> bool:
    return _get_annotation(obj, "reconcile") == "disabled"


def _generate(context: ClusterContext, source: SourceObject) -> list[JsonObject]:
    """Return the objects that a ResourceSet generates. Of two with one ID, the first wins.

    Raises:
        ValueError: the set cannot be evaluated from Git alone.
    """
    if source.peek("steps") or source.take_text("inputStrategy.name") not in ("", "Flatten"):
        raise ValueError("it has steps or permutes its inputs: split it into sets with plain inputs")
    # The operator fills the YAML text of a resource, so how that text is quoted decides the type of a value.
    resources = [source.take_mapping(item) for item in source.list_items("resources")]
    texts = [row[0] for row in evaluate_templates(context, ["{{ toYaml . }}\n"], resources)] if resources else []
    texts = [_translate(text) for text in (*texts, source.take_text("resourcesTemplate"))]
    # The `id` of a provider comes from its UID, so the result has to be the same for any.
    first, second = (_list_inputs(context, source, provider_id=text) for text in ("1", "2"))
    rows = [{"inputs": row} for row in first + second]
    results = evaluate_templates(context, texts, rows, definitions=_DEFINITIONS, integers=True)
    if results[: len(first)] != results[len(first) :]:
        raise ValueError(
            "it uses a random value or the id of an input provider: replace it with its value in the cluster"
        )
    objects: dict[ObjectId, JsonObject] = {}
    for text in (row[index] for index in range(len(texts)) for row in results[: len(first)]):
        for obj in _parse_objects(text):
            if not _is_disabled(obj):
                objects.setdefault(identify(obj), obj)
    return list(objects.values())


def _parse_objects(text: str) -> Iterator[JsonObject]:
    for obj in filter(None, map(parse_text, split_texts(text.encode()))):
        if not isinstance(obj, Mapping) or not get_str(obj, "kind") or not get_str(obj, "metadata", "name"):
            raise ValueError("it generates a document without a kind or a name")
        yield obj


def find_providers(context: ClusterContext, source: SourceObject, reference: JsonObject) -> list[SourceObject]:
    """Return the input providers seen so far that an item of `inputsFrom` selects."""
    name = get_str(reference, "name")
    selector = get_object(reference, "selector")

    def is_selected(provider: SourceObject) -> bool:
        labels = {key: str(value) for key, value in get_object(provider.tree, "metadata", "labels").items()}
        return provider.id.name == name if name else matches_selector(selector, labels)

    providers = context.list_known(INPUT_PROVIDER)
    return [item for item in providers if item.id.namespace == source.id.namespace and is_selected(item)]


def _list_inputs(context: ClusterContext, source: SourceObject, *, provider_id: str) -> list[JsonObject]:
    rows = [_add_provider(source.take_mapping(item), source) for item in source.list_items("inputs")]
    providers: dict[str, SourceObject] = {}
    for item in source.list_items("inputsFrom"):
        if not (found := find_providers(context, source, source.take_mapping(item))):
            raise ValueError("one of its input providers is not in Git: commit it")
        providers |= {provider.id.name: provider for provider in found}
    for name, provider in sorted(providers.items()):
        if (kind := provider.take_text("type")) != "Static":
            raise ValueError(f"the inputs of {name} have the type {kind}: write the present ones into spec.inputs")
        rows.append(_add_provider({**provider.take_mapping("defaultValues"), "id": provider_id}, provider))
    return rows or [EMPTY]


def _add_provider(row: JsonObject, provider: SourceObject) -> JsonObject:
    names = {"kind": provider.id.kind, "name": provider.id.name, "namespace": provider.id.namespace}
    return {**row, "provider": {"apiVersion": provider.tree.get("apiVersion"), **names}}


def _translate(template: str) -> str:
    """Convert a ResourceSet template, delimited by `<<` and `>>`, to a Helm template. Braces stay plain text."""

    def translate_function(match: re.Match[str]) -> str:
        if match[2]:
            return f'include "{match[2]}"'
        if match[1] is None:
            return match[0]
        # A missing input is an error for the operator, while Helm would print nothing.
        keys = match[1].split(".")[1:]
        return reduce(lambda parent, key: f'(index (pluck "{key}" {parent}) 0)', keys, "$.inputs")

    return _ACTION_OR_BRACE.sub(
        lambda match: "{{" + ('"{"' if match[1] is None else _OWN_FUNCTION.sub(translate_function, match[1])) + "}}",
        template,
    )
