"""Reads Secrets of the worker's namespace by name, without caching them.

The worker may get exactly the Secrets that its devices and image sources refer to, and may neither list nor watch them.
"""

import base64
import binascii
from collections.abc import Mapping
from dataclasses import dataclass, field

from gitops_ctl.core.json_fields import get_str_map
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.kube.client import KubeClient


@dataclass(frozen=True, slots=True)
class ObservedSecret:
    """One Secret. Its repr omits the values."""

    name: str
    uid: str
    version: str
    labels: Mapping[str, str]
    data: Mapping[str, bytes] = field(repr=False)
    type: str = ""


class SecretReader:
    """Reads Secrets of one namespace."""

    def __init__(self, client: KubeClient, *, namespace: str) -> None:
        self._client = client
        self._path = f"/api/v1/namespaces/{namespace}/secrets"

    async def read(self, name: str) -> ObservedSecret | None:
        """Return the current Secret, or None if it does not exist.

        Raises:
            GitopsError: it cannot be read.
        """
        obj = await self._client.find(f"{self._path}/{name}")
        return None if obj is None else decode_observed_secret(obj)


def decode_observed_secret(obj: JsonObject) -> ObservedSecret:
    """Return a Secret of the API with its values decoded."""
    metadata = get_object(obj, "metadata")
    return ObservedSecret(
        name=get_str(metadata, "name"),
        uid=get_str(metadata, "uid"),
        version=get_str(metadata, "resourceVersion"),
        labels=get_str_map(metadata, "labels"),
        data={key: _decode_value(value) for key, value in get_str_map(obj, "data").items()},
        type=get_str(obj, "type"),
    )


def _decode_value(encoded: str) -> bytes:
    """Decode a Secret's value. Invalid base64 becomes an empty value, which its user then reports as missing."""
    try:
        return base64.b64decode(encoded, validate=True)
    except binascii.Error, ValueError:
        return b""
