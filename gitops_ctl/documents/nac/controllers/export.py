"""Builds the NetworkControllerConfig of a project, and compares it with the file of an earlier run. Writes nothing."""

import posixpath
from collections.abc import Callable, Collection
from dataclasses import dataclass
from typing import Any, Final

from gitops_ctl.api.names import CONFIG_API_VERSION
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_str
from gitops_ctl.documents.loader import LoadLimits
from gitops_ctl.documents.nac.conflicts import has_conflict
from gitops_ctl.documents.nac.controllers.resolve import ResolvedDocument
from gitops_ctl.documents.nac.export import (
    MAX_OBJECT_BYTES,
    SOURCE_ANNOTATION,
    ExportPlan,
    build_metadata,
    is_same_source,
    read_resolved_files,
    sort_keys,
)
from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.nac.model import NacError, Origin
from gitops_ctl.documents.nac.writer import format_yaml
from gitops_ctl.documents.pointer import format_pointer, parse_pointer

KIND: Final = "NetworkControllerConfig"
MAX_SECRET_REFS: Final = 128
_HEADER: Final = "# Written by `gitops-ctl nac resolve`. Change the raw data instead of source or secretRefs.\n"
_GENERATED_FIELDS: Final = (
    "controllerRef",
    "mode",
    "modelSource",
    "moduleArguments",
    "managedSections",
    "secretRefs",
    "source",
)
_SPLIT_HINT: Final = "split the project, and give each part's NetworkControllerConfig its own spec.scope"


@dataclass(frozen=True, slots=True)
class ControllerModel:
    """What the adapter for a network controller accepts: its type, and the format, version and sections of its data."""

    type: str
    format: str
    version: str
    sections: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class ExportTarget:
    """Where a NetworkControllerConfig is written, and its names. An empty name keeps the one in the existing file.

    Attributes:
        source: the path from `directory` to the project.
        has_moved: given the `source` that an existing file records, returns True if that project no longer exists. This
            project then takes over the file.
    """

    directory: str
    source: str
    namespace: str = ""
    controller: str = ""
    name: str = ""
    has_moved: Callable[[str], bool] = lambda _: False


def list_managed_sections(
    document: ResolvedDocument, model: ControllerModel, left_out: Collection[str] = ()
) -> list[str]:
    """Return the sorted names of the document's sections that `model` supports, without those in `left_out`."""
    return sorted(set(document.sections).intersection(model.sections).difference(left_out))


def list_left_out_sections(config: JsonObject, product: str) -> list[str]:
    """Return the sections in a NetworkControllerConfig's inline data that `spec.managedSections` does not list.

    If `managedSections` is empty, none is returned.
    """
    managed = get_list(config, "spec", "managedSections")
    return [name for name in get_object(config, "spec", "source", "inline", product) if managed and name not in managed]


def build_config(
    document: ResolvedDocument, model: ControllerModel, target: ExportTarget, existing: JsonObject
) -> dict[str, Any]:
    """Build the NetworkControllerConfig manifest for a resolved document.

    `existing` is the manifest of an earlier run, or empty. Its metadata, its mode and the spec fields that are not
    generated are kept, and the sections that it leaves unmanaged stay so. Raises NacError if no section is left to
    manage.
    """
    controller = target.controller or get_str(existing, "spec", "controllerRef", "name", default=model.type)
    name = target.name or get_str(existing, "metadata", "name", default=controller)
    managed = list_managed_sections(document, model, list_left_out_sections(existing, document.product))
    if not managed:
        hint = "add a section to managedSections in the resolved file, or delete that file"
        raise NacError("the data has only sections that managedSections leaves out", document.tree.origin, hint=hint)
    references = []
    for secret in sorted(document.secrets, key=lambda secret: secret.pointer):
        section, *path = parse_pointer(secret.pointer)
        if section in managed:
            references.append({"section": section, "path": format_pointer(path), "source": secret.key})
    spec = {
        "controllerRef": {"name": controller},
        "mode": get_str(existing, "spec", "mode", default="report"),
        # The roots that share a controller's sites manage the same sections, so each needs a scope of its own.
        **({"scope": name} if not existing and _is_one_of_several_roots(document) else {}),
        **{key: value for key, value in get_object(existing, "spec").items() if key not in _GENERATED_FIELDS},
        "modelSource": {
            "format": model.format,
            "modelVersion": model.version,
            "resolved": True,
            "exporter": "gitops-ctl",
        },
        **({"moduleArguments": document.argument_values} if document.arguments else {}),
        "managedSections": managed,
        **({"secretRefs": references} if references else {}),
        "source": {"inline": {document.product: sort_keys(document.sections)}},
    }
    metadata = build_metadata(name, namespace=target.namespace, source=target.source, existing=existing)
    return {"apiVersion": CONFIG_API_VERSION, "kind": KIND, "metadata": metadata, "spec": spec}


def _is_one_of_several_roots(document: ResolvedDocument) -> bool:
    return bool(document.argument_values.get("managed_sites"))


def plan_config_export(
    document: ResolvedDocument, model: ControllerModel, files: ProjectFiles, target: ExportTarget
) -> ExportPlan:
    """Plan whether the NetworkControllerConfig file of a document is created, changed or left as it is.

    `document` must have no errors. Nothing is written. A conflict or an exceeded size limit is in the plan's
    `problems`.
    """
    plan = ExportPlan()
    try:
        path, existing = _find_own_file(model, files, target, plan)
        config = build_config(document, model, target, existing)
        path = path or posixpath.join(target.directory, f"{config['metadata']['name'][:200]}-config.yaml")
        if existing and canonical_json(existing) == canonical_json(config) and not has_conflict(files.read_file(path)):
            plan.unchanged.append(path)
        elif not existing and (files.is_file(path) or files.is_directory(path)):
            hint = "choose another --name, or write to another directory"
            raise NacError("this file was not resolved from this project", Origin(path), hint=hint)  # noqa: TRY301
        else:
            (plan.changed if existing else plan.created)[path] = _format_config(config, document.tree.origin)
    except NacError as error:
        plan.problems.append(error.problem)
    return plan


def _find_own_file(
    model: ControllerModel, files: ProjectFiles, target: ExportTarget, plan: ExportPlan
) -> tuple[str, JsonObject]:
    candidates = [
        (path, obj, get_str(obj, "metadata", "annotations", SOURCE_ANNOTATION))
        for path, obj, _ in read_resolved_files(files, target.directory, plan.problems, kinds=(KIND,))
        if get_str(obj, "spec", "modelSource", "format") == model.format
    ]
    own = [(path, obj) for path, obj, source in candidates if is_same_source(source, target.source)]
    own = own or [(path, obj) for path, obj, source in candidates if target.has_moved(source)]
    if len(own) > 1:
        raise NacError(f"{own[0][0]} was resolved from this project too", Origin(own[1][0]), hint="delete one")
    return own[0] if own else ("", {})


def _format_config(config: dict[str, Any], origin: Origin) -> bytes:
    data = (_HEADER + format_yaml(config)).encode()
    measures = (
        ("bytes of JSON", len(canonical_json(config)), MAX_OBJECT_BYTES),
        ("bytes of YAML", len(data), LoadLimits().document_bytes),
        ("secret references", len(config["spec"].get("secretRefs", ())), MAX_SECRET_REFS),
    )
    for unit, count, limit in measures:
        if count > limit:
            message = f"the document has {count:,} {unit}; a {KIND} holds at most {limit:,}"
            raise NacError(message, origin, code=ErrorCode.NAC_LIMIT, hint=_SPLIT_HINT)
    return data
