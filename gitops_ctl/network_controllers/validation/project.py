"""Resolves a Network as Code project's data for one controller product, and validates it with the adapter.

Problems are reported at their positions in the project's source files.
"""

from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.secret_names import is_secret_name
from gitops_ctl.documents.diagnostic import Diagnostic, Severity, sort_diagnostics
from gitops_ctl.documents.nac.controllers.export import ControllerModel, list_managed_sections
from gitops_ctl.documents.nac.controllers.resolve import (
    MODULE_DEFAULTS,
    ResolvedDocument,
    list_origins,
    resolve_document,
)
from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.nac.model import build_problem
from gitops_ctl.network_controllers.adapters.base import ConfigAdapter
from gitops_ctl.network_controllers.adapters.intent import describe_unknown_arguments, describe_unused, parse_intent
from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry, Descriptor
from gitops_ctl.network_controllers.worker.gate import UNKNOWN_ARGUMENT_HINT

_NOT_SECRET: Final = (
    "credential",
    "credentials",
    "authorization",
    "send_community",
    "extended_community",
    "propagate_community",
    "bgp_community",
    "/actions/community",
)
_SECRET_HINT: Final = "write `!env NAME` instead, and give the NetworkController an alias for it"  # noqa: S105
UNSUPPORTED_HINT: Final = "check its spelling; it is never compared, and an object that has it is not written"


@dataclass(frozen=True, slots=True)
class ControllerProject:
    """A resolved document with all its diagnostics. `model` is None if no adapter manages the product."""

    document: ResolvedDocument
    model: ControllerModel | None = None


def load_controller_project(
    files: ProjectFiles, root: str, product: str, adapters: AdapterRegistry, left_out: Collection[str] = ()
) -> ControllerProject:
    """Resolve and validate one product of the project at `root`. The sections in `left_out` are not validated."""
    registration = next((item for item in adapters if item.descriptor.stripe == product), None)
    adapter = registration.factory() if registration else None
    if registration is None or not isinstance(adapter, ConfigAdapter):
        return ControllerProject(resolve_document(files, root, product))
    document = resolve_document(files, root, product, defaults=adapter.defaults, arguments=adapter.module_arguments)
    model = _choose_model(registration.descriptor, document.module_version)
    if document.has_errors:
        return ControllerProject(document, model)
    problems = [
        *document.problems,
        *_check_version(document, model),
        *_check_arguments(document, adapter),
        *_check_sections(document, model, adapter, left_out),
        *find_literal_secrets(document),
    ]
    return ControllerProject(replace(document, problems=sort_diagnostics(problems)), model)


def _choose_model(descriptor: Descriptor, pinned: str) -> ControllerModel:
    version = pinned if pinned in descriptor.model_versions else descriptor.model_versions[-1]
    return ControllerModel(descriptor.type, descriptor.format, version, descriptor.sections)


def _report(
    document: ResolvedDocument, pointer: str, message: str, hint: str = "", severity: Severity = "error"
) -> Diagnostic:
    return build_problem(
        message,
        document.find_origin(pointer),
        code=ErrorCode.CONFIGURATION_INVALID,
        hint=hint,
        severity=severity,
        pointer=f"/{document.product}{pointer}",
    )


def _check_version(document: ResolvedDocument, model: ControllerModel) -> Iterator[Diagnostic]:
    if document.module_version not in ("", model.version):
        message = f"the project uses module {document.module_version}, and is resolved as model {model.version}"
        yield _report(document, "", message, "review the drift report before you set mode: apply", "warning")
    elif document.is_unpinned:
        message = f"the project pins no release of its module, and is resolved as model {model.version}"
        hint = f"pin {model.version} in the module block; later code may give objects other names and defaults"
        yield _report(document, "", message, hint, "warning")


def _check_arguments(document: ResolvedDocument, adapter: ConfigAdapter) -> Iterator[Diagnostic]:
    for name, node in document.arguments.items():
        if message := describe_unknown_arguments(adapter, [name]):
            code = ErrorCode.CONFIGURATION_INVALID
            yield build_problem(message, node.origin, code=code, hint=UNKNOWN_ARGUMENT_HINT, severity="warning")


def _check_sections(
    document: ResolvedDocument, model: ControllerModel, adapter: ConfigAdapter, left_out: Collection[str]
) -> Iterator[Diagnostic]:
    managed = list_managed_sections(document, model)
    for name in document.sections.keys() - managed:
        message = f"the {model.type} adapter has no section {name[:60]!r}, so it is not managed"
        hint = f"the sections are {', '.join(sorted(model.sections))}"
        yield _report(document, f"/{name}", message, hint, "warning" if managed else "error")
    managed = list_managed_sections(document, model, left_out)
    secrets = {secret.pointer: secret.key for secret in document.secrets}
    data = {document.product: document.sections}
    intent = parse_intent(adapter, document.product, data, managed, secrets, document.argument_values)
    for pointer, message in intent.problems:
        yield _report(document, pointer, message)
    # Nobody can remove a default of the module from the data.
    defaults = {pointer for pointer, origin in list_origins(document.tree) if origin == MODULE_DEFAULTS}
    written = (item for item in intent.unused if item.pointer not in defaults)
    for pointer, message in (*intent.warnings, *describe_unused(written)):
        yield _report(document, pointer, message, severity="warning")
    for pointer in intent.unsupported:
        parent, key = pointer.split("/")[-2:]
        what = f"this item of {parent[:60]!r}" if key.isdecimal() else f"{key[:60]!r} here"
        message = f"the {model.type} adapter does not support {what}"
        yield _report(document, pointer, message, UNSUPPORTED_HINT, "warning")


def is_secret_pointer(pointer: str) -> bool:
    """Return True if the value at a pointer into the data of a controller is a secret."""
    key = pointer.rpartition("/")[2]
    # Upstream uses `*_credentials` for the name of a credential, `authorization` for an access level, and
    # `community` for BGP too.
    is_secret = is_secret_name(key) and not pointer.endswith(_NOT_SECRET)
    is_enable_password = key == "enable" and "/cli_credentials/" in pointer
    return is_secret or is_enable_password


def find_literal_secrets(document: ResolvedDocument) -> Iterator[Diagnostic]:
    """Yield a warning for each secret that is written out. It does not quote the value."""
    references = {secret.pointer for secret in document.secrets}
    for pointer, _ in list_origins(document.tree):
        if pointer not in references and is_secret_pointer(pointer):
            key = pointer.rpartition("/")[2]
            problem = _report(document, pointer, f"{key} is a secret, and its value is in Git", _SECRET_HINT, "warning")
            yield replace(problem, code=ErrorCode.PLAIN_SECRET)
