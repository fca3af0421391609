"""Builds the request for each operation on a profile or a feature."""

from collections.abc import Mapping

from gitops_ctl.network_controllers.adapters.api import ControllerApi, ControllerError, Request
from gitops_ctl.network_controllers.adapters.model import EntryOperation, Key, Observed
from gitops_ctl.network_controllers.adapters.sdwan.observer import read_release
from gitops_ctl.network_controllers.adapters.sdwan.profiles import model
from gitops_ctl.network_controllers.adapters.sdwan.profiles.payload import build_payload, list_newer_keys, parse_release
from gitops_ctl.network_controllers.adapters.sdwan.values import resolve_values


async def build_write(api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]) -> Request:
    """Return the request that creates, updates or deletes a feature profile or a feature.

    Raise ControllerError if the feature has a setting that needs a later release of SD-WAN Manager.
    """
    key = operation.key
    if operation.change == "Delete":
        return Request("DELETE", observed[key].raw)
    if key.kind in model.PROFILES:
        collection = model.PROFILES[key.kind].path
        body = operation.values
    else:
        release = parse_release(await read_release(api))
        sent = resolve_values(operation.values, {need: observed[need] for need in operation.needs})
        if newer := list_newer_keys(key.kind, sent, release):
            raise ControllerError("RequestRefused", f"{newer[0]} of {key} needs a later release of the Manager")
        collection = f"{observed[operation.needs[0]].raw}/{model.FEATURES[key.kind].path}"
        is_replaced = operation.change == "Update" and not model.FEATURES[key.kind].is_association
        held = (await api.get(observed[key].raw)).json_object()["payload"] if is_replaced else None
        body = build_payload(key.kind, sent, release, held)
    return Request("POST", collection, body) if operation.change == "Add" else Request("PUT", observed[key].raw, body)
