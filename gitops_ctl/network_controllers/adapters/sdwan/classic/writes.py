"""Builds the request for each operation on a classic object."""

from collections.abc import Mapping

from gitops_ctl.network_controllers.adapters.api import ControllerApi, Request, join_path
from gitops_ctl.network_controllers.adapters.definitions.codec import encode_body
from gitops_ctl.network_controllers.adapters.model import EntryOperation, Key, Observed
from gitops_ctl.network_controllers.adapters.sdwan.classic import model, pushes
from gitops_ctl.network_controllers.adapters.sdwan.classic.observe import keep_other_settings, read_body
from gitops_ctl.network_controllers.adapters.sdwan.values import resolve_values


async def build_write(api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]) -> Request:
    """Return the request that adds, updates or deletes a classic template, policy, attachment or activation."""
    kind = operation.key.kind
    if kind == model.ATTACHMENT:
        return await pushes.build_attachment(api, operation, observed)
    if kind == model.ACTIVATION.kind:
        return pushes.build_activation(operation, observed)
    if operation.change == "Delete":
        return Request("DELETE", join_path(model.get_path(kind), observed[operation.key].id))
    sent = resolve_values(operation.values, {need: observed[need] for need in operation.needs})
    body = encode_body(model.RESOURCES[kind], sent)
    if operation.change == "Add":
        return Request("POST", model.get_path(kind, "post_rest_endpoint"), body)
    current = observed[operation.key]
    keep_other_settings(kind, body, await read_body(api, kind, current))
    # The Manager edits a security policy that routers use only through this path.
    staging = "/staging" if kind == "security_policy" and current.is_on_devices else ""
    return Request("PUT", join_path(model.get_path(kind) + staging, current.id), body)
