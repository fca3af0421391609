"""Validates the policy and ledger ConfigMaps, for `gitops-ctl check` and for Syncs.

An invalid policy is held, so the live one stays in effect and nothing is planned from an unreadable one.
"""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.graph import GRAPH_KEY, parse_graph
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.shape import ObjectDiagnostic

CONFIG_MAP: Final = GroupKind("", "ConfigMap")


def validate_policy(document: Document) -> Iterator[ObjectDiagnostic]:
    """Report an invalid fleet policy ConfigMap, and a ledger ConfigMap whose data is in Git.

    ConfigMaps that are not marked as either are ignored, even if they have the same keys.
    """
    data = get_object(document.tree, "data")
    if names.LEDGER_KEY in data and _is_marked(document.tree, names.MANAGED_LEDGER, names.COMPONENT_LEDGER):
        message = "only the manager writes the ledger; applying it from Git would restore old reservations"
        hint = f"remove data.{names.LEDGER_KEY}"
        yield ObjectDiagnostic(ErrorCode.LEDGER_INVALID, message, f"/data/{names.LEDGER_KEY}", hint)
    if not is_fleet_policy(document):
        return
    yield from _check_graph(data)
    # This import loads the Kubernetes client, so it waits until there is a policy to check.
    from gitops_ctl.devices.upgrades.ledger.bootstrap import parse_policy_record  # noqa: PLC0415

    try:
        parse_policy_record(document.tree)
    except Refused as error:
        if not error.subject.startswith(names.POLICY_KEY):
            yield ObjectDiagnostic(error.code, error.message, "/metadata")
            return
        pointer = f"/data/{names.POLICY_KEY}" if names.POLICY_KEY in data else ""
        yield ObjectDiagnostic(error.code, f"{error.subject}: {error.message}", pointer)


def _check_graph(data: JsonObject) -> Iterator[ObjectDiagnostic]:
    try:
        if GRAPH_KEY in data:
            parse_graph(get_str(data, GRAPH_KEY))
    except Refused as error:
        yield ObjectDiagnostic(error.code, f"{error.subject}: {error.message}", f"/data/{GRAPH_KEY}", error.hint)


def is_fleet_policy(document: Document) -> bool:
    """Return True if the document is a ConfigMap that is marked as a fleet policy."""
    return document.id.group_kind == CONFIG_MAP and _is_marked(
        document.tree, names.MANAGED_POLICY, names.COMPONENT_POLICY
    )


def _is_marked(obj: JsonObject, annotation: str, component: str) -> bool:
    is_component = get_str(obj, "metadata", "labels", names.COMPONENT) == component
    return is_component or annotation in get_object(obj, "metadata", "annotations")
