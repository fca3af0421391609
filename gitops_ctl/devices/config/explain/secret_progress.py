"""Decide from the status of a device configuration whether the device has the value that `secret` stored. No I/O."""

from gitops_ctl.api.names import REQUEST_FOR_SECRET
from gitops_ctl.api.predicates import get_reconcile_request
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_objects, get_str

SECRET_PENDING = "SecretPending"  # noqa: S105 - a reason


def has_secret_request(config: JsonObject) -> bool:
    """Return True if the last request to the worker came from `gitops-ctl secret`. The metadata is enough."""
    return get_reconcile_request(config).startswith(REQUEST_FOR_SECRET)


def has_uncompared_secret(config: JsonObject) -> bool:
    """Return True until the worker has compared the device with the new value."""
    handled = get_str(config, "status", "lastHandledReconcileAt")
    return has_secret_request(config) and get_reconcile_request(config) != handled


def lacks_secret(config: JsonObject) -> bool:
    """Return True while an enforced device may not have the stored value."""
    status = get_object(config, "status")
    if get_str(config, "spec", "driftPolicy") != "revert" or not has_secret_request(config):
        return False
    differs = any(get_bool(entry, "secret") for entry in get_objects(status, "drift", "entries"))
    return has_uncompared_secret(config) or (differs and not is_true(status, "Ready"))


def has_unsent_secret(config: JsonObject) -> bool:
    """Return True if it lacks the value, and no commit that is on its way will bring it."""
    is_same_spec = get_int(config, "status", "outcome", "generation") == get_int(config, "metadata", "generation")
    return lacks_secret(config) and (is_same_spec or has_uncompared_secret(config))
