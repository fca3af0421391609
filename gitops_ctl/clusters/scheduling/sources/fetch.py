"""Fetch the inventory snapshot of a TopologySource from its ConfigMap or webhook, without caching.

A missing ConfigMap, a missing key or an unreadable Secret is a failure of the source. An unresponsive API server says
nothing about the snapshot, so its error is raised and the reconcile is retried.
"""

import asyncio
from base64 import b64decode
from collections.abc import Awaitable, Callable, Mapping
from typing import Final

from gitops_ctl.clusters.scheduling.sources.spec_rules import CREDENTIALS
from gitops_ctl.clusters.scheduling.sources.status import FailureReason, SnapshotFailure
from gitops_ctl.clusters.scheduling.sources.webhook import ClientCertificate, WebhookRequest
from gitops_ctl.core.duration import parse_nanoseconds
from gitops_ctl.core.errors import Forbidden, NotFound, Refused
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.kube.client import KubeClient

_SECOND: Final = 10**9
_UNREADABLE: Final = (NotFound, Forbidden, Refused)
"""Errors about the object itself, which an immediate retry does not fix."""

Get = Callable[[WebhookRequest], Awaitable[bytes | SnapshotFailure]]


class _FailedError(Exception):
    """The snapshot cannot be fetched. The detail never contains a value from a Secret."""

    def __init__(self, reason: FailureReason, detail: str) -> None:
        super().__init__(detail)
        self.failure = SnapshotFailure(reason, detail)


async def read_snapshot(source: JsonObject, *, client: KubeClient, get: Get) -> str | bytes | SnapshotFailure | None:
    """Return the snapshot's text or a failure; None for a source type that has no snapshot.

    Args:
        source: a valid TopologySource.
        client: reads ConfigMaps and Secrets.
        get: sends one webhook request.

    Raises:
        GitopsError: the API server returned no usable response.
    """
    spec = get_object(source, "spec")
    try:
        if spec.get("configMap") is not None:
            return await _read_config_map(get_object(spec, "configMap"), client)
        if spec.get("webhook") is not None:
            return await _read_webhook(get_object(spec, "webhook"), client, get)
    except _FailedError as error:
        return error.failure
    return None


async def _read_config_map(config: JsonObject, client: KubeClient) -> str:
    data = await _read_data(client, "ConfigMap", get_object(config, "configMapRef"), reason="ConfigMapReadFailed")
    key = get_str(config, "key")
    text = data.get(key)
    if not isinstance(text, str):
        raise _FailedError(
            "SnapshotKeyMissing", f"{_describe('ConfigMap', get_object(config, 'configMapRef'))} has no key {key}"
        )
    return text


async def _read_webhook(config: JsonObject, client: KubeClient, get: Get) -> bytes | SnapshotFailure:
    """Fetch from a webhook. One deadline covers reading the credentials, connecting and the whole response."""
    timeout = get_str(config, "timeout")
    try:
        async with asyncio.timeout(parse_nanoseconds(timeout) / _SECOND):
            return await get(await _build_request(config, client))
    except TimeoutError:
        return SnapshotFailure("WebhookReadFailed", f"no complete response within the timeout of {timeout}")


async def _build_request(config: JsonObject, client: KubeClient) -> WebhookRequest:
    given = [name for name in CREDENTIALS if config.get(name) is not None]
    if len(given) != 1:
        raise _FailedError("WebhookReadFailed", f"exactly one of {' and '.join(CREDENTIALS)} is required")
    ca = None
    if config.get("caBundleConfigMapRef") is not None:
        ca = await _read_ca_bundle(client, get_object(config, "caBundleConfigMapRef"))
    reference = get_object(config, given[0])
    secret = await _read_secret(client, reference)
    if given[0] == "bearerTokenSecretRef":
        return WebhookRequest(get_str(config, "url"), token=_get_token(secret, reference), ca=ca)
    chain, key = (_get_key(secret, reference, name) for name in ("tls.crt", "tls.key"))
    return WebhookRequest(get_str(config, "url"), certificate=ClientCertificate(chain, key), ca=ca)


async def _read_ca_bundle(client: KubeClient, reference: JsonObject) -> bytes:
    text = (await _read_data(client, "ConfigMap", reference)).get("ca.crt")
    if not isinstance(text, str) or not text.strip():
        raise _FailedError("WebhookReadFailed", f"{_describe('ConfigMap', reference)} has no ca.crt")
    return text.encode()


def _get_token(secret: Mapping[str, bytes], reference: JsonObject) -> str:
    try:
        token = secret.get("token", b"").decode().strip()
    except UnicodeDecodeError:
        raise _FailedError(
            "WebhookReadFailed", f"the token in {_describe('Secret', reference)} is not valid UTF-8"
        ) from None
    if not token:
        raise _FailedError("WebhookReadFailed", f"token missing in {_describe('Secret', reference)}")
    return token


def _get_key(secret: Mapping[str, bytes], reference: JsonObject, name: str) -> bytes:
    if not secret.get(name, b"").strip():
        raise _FailedError("WebhookReadFailed", f"{name} missing in {_describe('Secret', reference)}")
    return secret[name]


async def _read_secret(client: KubeClient, reference: JsonObject) -> Mapping[str, bytes]:
    data = await _read_data(client, "Secret", reference)
    try:
        return {key: b64decode(value, validate=True) for key, value in data.items() if isinstance(value, str)}
    except ValueError:
        raise _FailedError("WebhookReadFailed", f"{_describe('Secret', reference)} is not base64") from None


async def _read_data(
    client: KubeClient, kind: str, reference: JsonObject, *, reason: FailureReason = "WebhookReadFailed"
) -> JsonObject:
    plural = "secrets" if kind == "Secret" else "configmaps"
    namespace = get_str(reference, "namespace")
    name = get_str(reference, "name")
    try:
        obj = await client.get(f"/api/v1/namespaces/{namespace}/{plural}/{name}")
    except NotFound:
        raise _FailedError(reason, f"{_describe(kind, reference)} does not exist") from None
    except _UNREADABLE as error:
        raise _FailedError(reason, f"{_describe(kind, reference)} cannot be read: {error.reason}") from None
    return get_object(obj, "data")


def _describe(kind: str, reference: JsonObject) -> str:
    return f"{kind} {get_str(reference, 'namespace')}/{get_str(reference, 'name')}"
