"""Trim live objects for the manager's informers."""

from dataclasses import astuple

from gitops_ctl.api.base import digest_spec, parse
from gitops_ctl.api.cisco.network_controller_config import IntentSecretRef, NetworkControllerConfigSpec
from gitops_ctl.api.cisco.network_controller_config_status import ConfigCondition
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.network_controllers.model import ConfigState
from gitops_ctl.network_controllers.names import ANNOTATION_CONTROLLER_NAME
from gitops_ctl.trust.attribution.declared import parse_owner


def trim_config(obj: JsonObject, previous: ConfigState | None = None) -> ConfigState:
    """Reduce a NetworkControllerConfig to the fields that the manager caches.

    `previous` is its last cache entry, whose spec digest is reused if the UID and generation are unchanged.
    """
    uid = get_str(obj, "metadata", "uid")
    generation = get_int(obj, "metadata", "generation")
    known = previous.spec_digest if previous and (previous.uid, previous.generation) == (uid, generation) else ""
    applies = get_str(obj, "spec", "mode") == "apply"
    cleanup = get_condition(get_object(obj, "status"), ConfigCondition.REMOTE_CLEANUP) or EMPTY
    is_current = get_int(cleanup, "observedGeneration") == generation
    return ConfigState(
        name=get_str(obj, "metadata", "name"),
        controller=get_str(obj, "spec", "controllerRef", "name"),
        secret_refs=_parse_secret_refs(obj),
        finalizers=tuple(map(str, get_list(obj, "metadata", "finalizers"))),
        applies=applies,
        wants_cleanup=applies and get_str(obj, "spec", "deletionPolicy") == "Delete",
        is_deleting=is_terminating(obj),
        is_cleaned_up=is_current and get_str(cleanup, "status") == "True",
        uid=uid,
        owner=astuple(owner) if (owner := parse_owner(obj)) else (),
        spec_digest=known or digest_spec(NetworkControllerConfigSpec, obj) if applies else "",
        generation=generation,
    )


def get_worker_owner(obj: JsonObject) -> str:
    """Return the NetworkController name in the annotation of a worker's Deployment or other object; "" if absent."""
    return get_str(obj, "metadata", "annotations", ANNOTATION_CONTROLLER_NAME)


def _parse_secret_refs(obj: JsonObject) -> tuple[IntentSecretRef, ...]:
    try:
        return tuple(parse(IntentSecretRef, ref) for ref in get_objects(obj, "spec", "secretRefs"))
    except Refused:
        return ()  # stored under another CRD; the worker reports it as invalid, and other configs are not affected
