"""Checks NetworkControllerConfigs against the controllers and ConfigMaps that the same documents declare."""

import posixpath
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import islice

from gitops_ctl.api.cisco.network_controller import NetworkControllerSpec
from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfigSpec
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import get_object
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.parsing.yaml_parser import MAX_PARSE_DIAGNOSTICS
from gitops_ctl.documents.shape import ObjectDiagnostic
from gitops_ctl.network_controllers.adapters.intent import parse_source_text
from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry
from gitops_ctl.network_controllers.validation.documents import NETWORK_CONTROLLER, NETWORK_CONTROLLER_CONFIG
from gitops_ctl.network_controllers.validation.spec import check_intent, read_spec

_Index = Mapping[ObjectId, Sequence[Document]]


def check_config_set(documents: Sequence[Document], namespace: str, adapters: AdapterRegistry) -> Iterator[Diagnostic]:
    """Yield the problems of each NetworkControllerConfig with the controller and ConfigMap that it refers to.

    Also warn if two configs manage the same section. `namespace` is the default for documents without one.
    """
    index: dict[ObjectId, list[Document]] = {}
    for document in documents:
        index.setdefault(document.id._replace(namespace=document.id.namespace or namespace), []).append(document)
    owners: dict[tuple[str, ...], Document] = {}
    for document in documents:
        is_config = document.id.group_kind == NETWORK_CONTROLLER_CONFIG
        if not is_config or (spec := read_spec(NetworkControllerConfigSpec, document)) is None:
            continue
        place = document.id.namespace or namespace
        controller = _find_nearest(index, ObjectId(*NETWORK_CONTROLLER, place, spec.controller_ref.name), document)
        problems = [*_check_controller(spec, controller, adapters)] if controller else []
        if (source := spec.source.config_map_ref) is not None:
            config_map = _find_nearest(index, ObjectId("", "ConfigMap", place, source.name), document)
            problems += _check_config_map(spec, config_map, source.key, adapters) if config_map else ()
        for position, section in enumerate(spec.managed_sections):
            target = (controller.file if controller else "", place, spec.controller_ref.name, spec.scope, section)
            if (owner := owners.setdefault(target, document)).id != document.id:
                message = (
                    f"{owner.id} in {owner.file} also manages {section} in this scope, and only the older one will"
                )
                pointer = f"/spec/managedSections/{position}"
                hint = "keep it in one object, or use different scopes"
                problems.append(ObjectDiagnostic(ErrorCode.RULE, message, pointer, hint, "warning"))
        yield from map(document.to_diagnostic, problems)


def _find_nearest(index: _Index, target: ObjectId, origin: Document) -> Document | None:
    """Return the document that declares `target` in the directory nearest to `origin`, or None.

    A repository may declare one name for several clusters, and the nearest directory is that of the same Sync.
    """
    candidates = index.get(target) or index.get(target._replace(namespace="")) or ()
    return max(candidates, key=lambda other: len(posixpath.commonpath((other.file, origin.file))), default=None)


def _check_controller(
    spec: NetworkControllerConfigSpec, controller: Document, adapters: AdapterRegistry
) -> Iterator[ObjectDiagnostic]:
    endpoint = read_spec(NetworkControllerSpec, controller)
    if endpoint is None:
        return
    registration = adapters.find(endpoint.type)
    if registration is not None and registration.descriptor.format != spec.model_source.format:
        message = f"{controller.id} in {controller.file} has the type {endpoint.type}, which reads another format"
        hint = f"use {registration.descriptor.format}, or refer to another NetworkController"
        yield ObjectDiagnostic(ErrorCode.RULE, message, "/spec/modelSource/format", hint)
    aliases = {source.alias for source in endpoint.intent_secret_sources}
    for position, ref in enumerate(spec.secret_refs):
        if ref.source not in aliases:
            message = f"{controller.id} in {controller.file} has no alias {ref.source}"
            hint = "add it to spec.intentSecretSources there, which needs the verb endpoint"
            yield ObjectDiagnostic(ErrorCode.REFERENCE, message, f"/spec/secretRefs/{position}/source", hint)


def _check_config_map(
    spec: NetworkControllerConfigSpec, config_map: Document, key: str, adapters: AdapterRegistry
) -> Iterator[ObjectDiagnostic]:
    """Yield the problems of the document in the ConfigMap key that a config uses as its source.

    They are reported at the config's reference, because the ConfigMap may be valid for its other users.
    """
    pointer = "/spec/source/configMapRef/key"
    where = f"{key} of {config_map.id} in {config_map.file}"
    text = get_object(config_map.tree, "data").get(key)
    if not isinstance(text, str):
        yield ObjectDiagnostic(ErrorCode.REFERENCE, f"{config_map.id} in {config_map.file} has no key {key}", pointer)
        return
    try:
        intent = parse_source_text(text)
    except Refused as refusal:
        yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, f"{where}: {refusal}", pointer)
        return
    if registration := adapters.find_by_format(spec.model_source.format):
        for problem in islice(check_intent(spec, registration, intent, prefix=""), MAX_PARSE_DIAGNOSTICS):
            yield replace(problem, message=f"{where}, at {problem.pointer or '/'}: {problem.message}", pointer=pointer)
