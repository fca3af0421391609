"""Checks one NetworkController or NetworkControllerConfig document beyond its schema, as the worker would."""

from collections.abc import Iterator, Mapping
from typing import Final

from gitops_ctl.api.base import Model, parse_or_none
from gitops_ctl.api.cisco.network_controller import NetworkControllerSpec
from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfigSpec
from gitops_ctl.api.cisco.network_controller_config_status import ConfigReason
from gitops_ctl.api.names import ANNOTATION_NAC_SOURCE
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonValue, get_object
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.parsing.yaml_parser import MAX_PARSE_DIAGNOSTICS
from gitops_ctl.documents.shape import ObjectDiagnostic
from gitops_ctl.network_controllers.adapters.base import ConfigAdapter
from gitops_ctl.network_controllers.adapters.intent import describe_unused, parse_intent
from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry, Registration
from gitops_ctl.network_controllers.model import normalize_endpoint
from gitops_ctl.network_controllers.validation.project import UNSUPPORTED_HINT
from gitops_ctl.network_controllers.worker.gate import ConfigRefused, validate_config_spec

_INLINE: Final = "/spec/source/inline"
_FIELDS_BY_REASON: Final[Mapping[str, str]] = {
    ConfigReason.MODEL_VERSION_NOT_QUALIFIED: "modelSource/modelVersion",
    ConfigReason.SCHEMA_DIGEST_MISMATCH: "modelSource/schemaDigest",
    ConfigReason.SECTION_NOT_SUPPORTED: "managedSections",
    ConfigReason.MODULE_ARGUMENT_UNKNOWN: "moduleArguments",
}


def read_spec[M: Model](model: type[M], document: Document) -> M | None:
    """Return the spec, or None if it is invalid, which the schema check reports."""
    return parse_or_none(model, get_object(document.tree, "spec"))


def check_controller(document: Document, adapters: AdapterRegistry) -> Iterator[ObjectDiagnostic]:
    """Yield a NetworkController's problems: an invalid endpoint, and warnings for an unknown type or unverified TLS.

    An unknown type is only a warning, because another build may serve it.
    """
    spec = read_spec(NetworkControllerSpec, document)
    if spec is None:
        return
    if normalize_endpoint(spec.endpoint) is None:
        hint = "write it as https://controller.example.net or https://[2001:db8::1]:8443"
        yield ObjectDiagnostic(ErrorCode.RULE, "the host or the port is not valid", "/spec/endpoint", hint)
    if adapters.find(spec.type) is None:
        hint = f"the types are {', '.join(sorted(item.descriptor.type for item in adapters)) or 'none'}"
        yield ObjectDiagnostic(ErrorCode.RULE, f"no adapter has the type {spec.type}", "/spec/type", hint, "warning")
    if spec.tls is not None and spec.tls.insecure_skip_verify:
        message = "the certificate is not verified, so whoever intercepts the connection receives the credentials"
        pointer = "/spec/tls/insecureSkipVerify"
        hint = "name the controller's CA in tls.caConfigMapRef"
        yield ObjectDiagnostic(ErrorCode.RULE, message, pointer, hint, "warning")


def check_config(document: Document, adapters: AdapterRegistry) -> list[ObjectDiagnostic]:
    """Return the problems of a NetworkControllerConfig: what its adapter does not support, and in its inline document.

    A spec that violates the schema gives none, because the schema check reports it.
    """
    spec = read_spec(NetworkControllerConfigSpec, document)
    if spec is None:
        return []
    registration = adapters.find_by_format(spec.model_source.format)
    if registration is None:
        message = f"no adapter reads the format {spec.model_source.format}"
        hint = f"the formats are {', '.join(sorted(item.descriptor.format for item in adapters)) or 'none'}"
        return [ObjectDiagnostic(ErrorCode.RULE, message, "/spec/modelSource/format", hint, "warning")]
    try:
        validate_config_spec(spec, registration.descriptor, registration.factory())
    except ConfigRefused as refusal:
        return [ObjectDiagnostic(ErrorCode.RULE, str(refusal), _locate_refusal(refusal.condition.reason, spec))]
    if spec.source.inline is None:
        return []
    problems = check_intent(spec, registration, get_object(document.tree, "spec", "source", "inline"), prefix=_INLINE)
    # The warnings about a resolved file are reported at the raw data, where they can be fixed.
    is_resolved = ANNOTATION_NAC_SOURCE in get_object(document.tree, "metadata", "annotations")
    return [item for item in problems if item.severity == "error" or not is_resolved][:MAX_PARSE_DIAGNOSTICS]


def check_intent(
    spec: NetworkControllerConfigSpec, registration: Registration, intent: JsonValue, *, prefix: str
) -> Iterator[ObjectDiagnostic]:
    """Yield the errors and warnings that the adapter finds in a config's Network as Code document, `intent`.

    `prefix` is the JSON pointer of that document, with which the reported pointers start.
    """
    descriptor = registration.descriptor
    adapter = registration.factory()
    if not isinstance(adapter, ConfigAdapter):
        return  # `check_config` reports it
    secrets = {f"/{ref.section}{ref.path}": ref.source for ref in spec.secret_refs}
    parsed = parse_intent(
        adapter, descriptor.stripe, intent, spec.managed_sections, secrets, spec.module_arguments or {}
    )
    root = f"{prefix}/{descriptor.stripe}" if isinstance(intent, Mapping) and descriptor.stripe in intent else prefix
    for pointer, message in parsed.problems:
        yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, message, root + pointer)
    for pointer, message in (*parsed.warnings, *describe_unused(parsed.unused)):
        yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, message, root + pointer, severity="warning")
    for pointer in parsed.unsupported:
        message = f"the {descriptor.type} adapter does not support {pointer.rpartition('/')[2][:60]!r} here"
        yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, message, root + pointer, UNSUPPORTED_HINT, "warning")


def _locate_refusal(reason: str, spec: NetworkControllerConfigSpec) -> str:
    policy = "mode" if spec.mode == "apply" else "prunePolicy" if spec.prune_policy == "Delete" else "deletionPolicy"
    return f"/spec/{_FIELDS_BY_REASON.get(reason, policy)}"
