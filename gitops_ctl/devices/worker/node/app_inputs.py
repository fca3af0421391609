"""Reads the Secrets and ConfigMaps of a Pod just before a step needs them, and keeps nothing.

The manager grants no access to them. The owner of the Pod's namespace allows `get` on each by name.
"""

import base64
from collections.abc import Mapping

from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.json_fields import get_str_map
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.apps.inputs import SECRET, InputSource, list_sources, resolve_inputs
from gitops_ctl.devices.apps.model import CONFIG_ERROR, AppProblem, PodInputs
from gitops_ctl.devices.worker.secret_reader import SecretReader
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CONFIG_MAP


async def fetch_inputs(client: KubeClient, pod: JsonObject, *, username: str) -> PodInputs | AppProblem:
    """Return the Pod's variables and files, or why they cannot be had. `username` is the worker's."""
    namespace = get_str(pod, "metadata", "namespace")
    data: dict[InputSource, Mapping[str, bytes] | None] = {}
    for source in list_sources(pod):
        try:
            data[source] = await _fetch_source(client, namespace, source)
        except Forbidden:
            fix = f"give {username} a Role in {namespace} with get on it"
            return AppProblem(CONFIG_ERROR, f"the node worker may not read {source.kind} {source.name}: {fix}")
    return resolve_inputs(pod, data)


async def _fetch_source(client: KubeClient, namespace: str, source: InputSource) -> Mapping[str, bytes] | None:
    if source.kind == SECRET:
        secret = await SecretReader(client, namespace=namespace).read(source.name)
        return secret.data if secret else None
    obj = await client.find(CONFIG_MAP.path(namespace, source.name))
    if obj is None:
        return None
    binary = {key: base64.b64decode(text) for key, text in get_str_map(obj, "binaryData").items()}
    return binary | {key: text.encode() for key, text in get_str_map(obj, "data").items()}
