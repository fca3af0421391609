"""Reads the network controllers that a commit starts to enforce, so that its plan has their present values.

Status has no values, and lists only the first differences. The login is the stored one, read with the user's rights.
"""

import asyncio
from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import Final

from gitops_ctl.api.cisco.network_controller import NetworkController
from gitops_ctl.api.view import view_as
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.onboarding.cluster_objects import decode_secret
from gitops_ctl.jobs.change import DeclaredChange
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CONFIG_MAP, NETWORK_CONTROLLER, NETWORK_CONTROLLER_CONFIG, SECRET
from gitops_ctl.network_controllers.adapters.model import Key, Observed, ObserveScope
from gitops_ctl.network_controllers.direct import ControllerAccess, open_client
from gitops_ctl.network_controllers.explain.config_plan import parse_revision
from gitops_ctl.network_controllers.explain.declared import DeclaredConfig
from gitops_ctl.network_controllers.installed_adapters import ADAPTERS
from gitops_ctl.network_controllers.worker.client import translate_adapter_errors

_LIMIT_S: Final = 60.0


async def add_controller_values(
    client: KubeClient, change: DeclaredChange, *, warn: Callable[[str], None]
) -> DeclaredChange:
    """Return `change` with the objects of each controller that it starts to enforce. A failure is only a warning."""
    observed: dict[ObjectId, object] = {}
    for name, old, new in change.list_changed(NETWORK_CONTROLLER_CONFIG):
        if get_str(old, "spec", "mode") == "apply" or get_str(new, "spec", "mode") != "apply":
            continue
        try:
            config = parse_revision(name, new, change.read_after, ADAPTERS)
            assert config is not None
            async with asyncio.timeout(_LIMIT_S):
                observed[name] = await _read_objects(client, name.namespace or change.namespace, config)
        except GitopsError as error:
            warn(f"note: the plan of {name.name} lacks the controller's own values: {error.message}")
        except TimeoutError:
            warn(f"note: the plan of {name.name} lacks the controller's own values: reading takes over {_LIMIT_S:g} s")
    return replace(change, observed=observed)


async def _read_objects(client: KubeClient, namespace: str, config: DeclaredConfig) -> Mapping[Key, Observed]:
    controller = await client.get(NETWORK_CONTROLLER.path(namespace, config.spec.controller_ref.name))
    access = await _fetch_access(client, namespace, controller)
    kinds = {key.kind for entry in config.entries.values() for key in (entry.key, *entry.needs)}
    async with open_client(access, config.adapter) as api:
        with translate_adapter_errors("read the objects"):
            return await config.adapter.observe(
                api, ObserveScope(frozenset(kinds & config.kinds.keys()), config.entries)
            )


async def _fetch_access(client: KubeClient, namespace: str, obj: JsonObject) -> ControllerAccess:
    controller = view_as(NetworkController, obj)
    spec = controller.spec
    # A paused controller gets no request, and a login that fails could lock the account.
    if spec.paused or controller.status.phase != "Ready":
        raise Refused("the controller is not Ready")

    ca = ""
    if spec.ca_ref is not None:
        ca = get_str(await client.get(CONFIG_MAP.path(namespace, spec.ca_ref.name)), "data", spec.ca_ref.key)
    login = decode_secret(await client.get(SECRET.path(namespace, spec.credential_secret_ref.name)))
    settings = {key: value for key, value in get_object(obj, "spec").items() if key in ("connection", "tls")}
    return ControllerAccess(spec.endpoint, ca.encode(), login, settings)
