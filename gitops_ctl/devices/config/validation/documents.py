"""The document rules for device configurations, which `check` and the Syncs apply.

The mapping engine is imported with the first such document, so that other repositories do not pay for it.
"""

from collections.abc import Iterable, Iterator, Sequence
from functools import partial

from gitops_ctl.api.names import CISCO_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.rules.references import Reference
from gitops_ctl.documents.rules.set_rules import SetRule
from gitops_ctl.documents.shape import ObjectDiagnostic
from gitops_ctl.trust.changes.config_verbs import DEVICE_CONFIG_KINDS


def check_config(document: Document) -> Iterable[ObjectDiagnostic]:
    """Validate an IOSXEConfig document."""
    from gitops_ctl.devices.config.validation.spec import check_spec  # noqa: PLC0415

    return check_spec(document)


def compare_specs(live: JsonObject, desired: JsonObject) -> Iterable[tuple[str, JsonValue, JsonValue]]:
    """Yield (path, old, new) for each difference in the data and CLI blocks of two configurations, without secrets."""
    from gitops_ctl.devices.config.explain.device_diff import list_spec_differences  # noqa: PLC0415

    return list_spec_differences(live, desired)


def find_device_reference(obj: JsonObject) -> Iterator[Reference]:
    """Yield the CiscoDevice that an IOSXEConfig refers to."""
    if name := get_str(obj, "spec", "deviceRef", "name"):
        device = ObjectId(CISCO_GROUP, "CiscoDevice", get_str(obj, "metadata", "namespace"), name)
        yield Reference(device, "/spec/deviceRef/name")


def _find_overlaps(kind: GroupKind, documents: Sequence[Document], namespace: str) -> Iterator[Diagnostic]:
    """Report each top-level key that two objects configure on the same device."""
    owners: dict[tuple[str, str, str], Document] = {}
    for document in sorted(documents, key=lambda item: get_str(item.tree, "spec", "driftPolicy") != "revert"):
        device = get_str(document.tree, "spec", "deviceRef", "name")
        if document.id.group_kind != kind or not device:
            continue
        for key in get_object(document.tree, "spec", "source", "inline"):
            owner = owners.setdefault((document.id.namespace or namespace, device, key), document)
            if owner.id != document.id:
                message = f"{owner.id} in {owner.file} also configures {key} of the device {device}"
                pointer = format_pointer(("spec", "source", "inline", key))
                yield document.to_diagnostic(
                    ObjectDiagnostic(ErrorCode.RULE, message, pointer, f"keep {key} in one of the two objects")
                )


def build_overlap_rule(kind: GroupKind) -> SetRule:
    """Return the rule that reports two configurations of this kind that set the same top-level key on one device.

    A violation does not keep a document from being applied. In a cluster the manager decides which object keeps the
    key; refusing one here would go by the order of the files.
    """
    return SetRule(kind, lambda _documents: frozenset(), partial(_find_overlaps, kind), holds=False)


def _list_namesakes(documents: Sequence[Document]) -> frozenset[ObjectId]:
    return frozenset(document.id._replace(kind=kind.kind) for document in documents for kind in DEVICE_CONFIG_KINDS)


def _find_shared_names(kind: GroupKind, documents: Sequence[Document], namespace: str) -> Iterator[Diagnostic]:
    """Report each configuration of `kind` with the namespace and name of one of a kind earlier in DEVICE_CONFIG_KINDS.

    Names must be unique across kinds, because groups and halts name a configuration without its kind.
    """
    earlier = DEVICE_CONFIG_KINDS[: DEVICE_CONFIG_KINDS.index(kind)]
    taken = {
        (item.id.namespace or namespace, item.id.name): item for item in documents if item.id.group_kind in earlier
    }
    for document in documents:
        if document.id.group_kind != kind:
            continue
        if other := taken.get((document.id.namespace or namespace, document.id.name)):
            message = f"{other.id} in {other.file} has the same name"
            yield document.to_diagnostic(
                ObjectDiagnostic(ErrorCode.RULE, message, "/metadata/name", "rename or remove one of the two")
            )


def build_name_rule(kind: GroupKind) -> SetRule:
    """Return the rule that a configuration of this kind must not share its name with one of another kind.

    It compares with the kinds earlier in DEVICE_CONFIG_KINDS, so that each clash is reported once.
    """
    return SetRule(kind, _list_namesakes, partial(_find_shared_names, kind))
