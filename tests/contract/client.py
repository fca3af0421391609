"""A raw HTTP client for the contract tests: no product code, and nothing that hides what the server said."""

import asyncio
import io
import json
import secrets
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass
from typing import Any

import aiohttp
import pytest

from tests.doubles.apiserver import FakeApiServer
from tests.support.waiting import until

APPLY = "application/apply-patch+yaml"
MERGE = "application/merge-patch+json"
JSON_PATCH = "application/json-patch+json"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


@dataclass(frozen=True)
class Reply:
    """One answer.  `body` is the JSON tree, or the text of a plain answer."""

    status: int
    body: Any
    media_type: str

    @property
    def causes(self) -> list[tuple[str, str, str]]:
        """Reason, field and message of each cause, sorted: a server keeps no order between fields."""
        result = self.body["details"].get("causes", ())
        return sorted((item.get("reason", ""), item.get("field", ""), item["message"]) for item in result)

    @property
    def metadata(self) -> dict[str, Any]:
        result: dict[str, Any] = self.body["metadata"]
        return result

    @property
    def version(self) -> str:
        return str(self.metadata["resourceVersion"])

    def managers(self) -> dict[tuple[str, str, str], Any]:
        """`fieldsV1` by manager, operation and subresource."""
        return {
            (entry["manager"], entry["operation"], entry.get("subresource", "")): entry["fieldsV1"]
            for entry in self.metadata.get("managedFields", ())
        }


class Stream:
    """An open watch."""

    def __init__(self, response: aiohttp.ClientResponse) -> None:
        self.status = response.status
        self._lines = response.content

    async def next(self, *, seconds: float = 20.0) -> dict[str, Any] | None:
        """The next event, None at the end of the stream."""
        line = await asyncio.wait_for(self._lines.readline(), seconds)
        if not line:
            return None
        event: dict[str, Any] = json.loads(line)
        return event

    async def take(self, number: int) -> list[tuple[str, str]]:
        """Type and name of the next object events; bookmarks are left out."""
        result: list[tuple[str, str]] = []
        while len(result) < number:
            event = await self.next()
            assert event is not None, result
            if event["type"] != "BOOKMARK":
                result.append((event["type"], event["object"]["metadata"]["name"]))
        return result


class Api:
    """One server, real or not."""

    def __init__(
        self,
        session: aiohttp.ClientSession,
        url: str,
        *,
        tls: ssl.SSLContext | None = None,
        fake: FakeApiServer | None = None,
        forget: Callable[[], Awaitable[None]] | None = None,
    ) -> None:
        self._session = session
        self._url = url
        self._tls: Any = tls if tls is not None else True
        self._fake = fake
        self._forget = forget

    async def call(
        self,
        method: str,
        path: str,
        body: Any = None,
        *,
        media_type: str = "application/json",
        headers: Any = None,
        **query: str,
    ) -> Reply:
        """One request; a body that is no bytes is sent as JSON."""
        data = None
        if body is not None:
            data = io.BytesIO(body if isinstance(body, bytes) else json.dumps(body).encode())
        sent = {"Content-Type": media_type, **(headers or {})} if data is not None else dict(headers or {})
        async with self._session.request(
            method, self._url + path, data=data, headers=sent, params=query, ssl=self._tls
        ) as response:
            text = await response.text()
            plain = response.content_type != "application/json"
            return Reply(response.status, text if plain else json.loads(text), response.content_type)

    async def get(self, path: str, **query: str) -> Reply:
        return await self.call("GET", path, **query)

    async def create(self, path: str, body: Any, **query: str) -> Reply:
        return await self.call("POST", path, body, **query)

    async def replace(self, path: str, body: Any, **query: str) -> Reply:
        return await self.call("PUT", path, body, **query)

    async def merge(self, path: str, body: Any, **query: str) -> Reply:
        return await self.call("PATCH", path, body, media_type=MERGE, **query)

    async def json_patch(self, path: str, body: Any, **query: str) -> Reply:
        return await self.call("PATCH", path, body, media_type=JSON_PATCH, **query)

    async def apply(self, path: str, body: Any, manager: str, **query: str) -> Reply:
        return await self.call("PATCH", path, body, media_type=APPLY, fieldManager=manager, **query)

    async def delete(self, path: str, body: Any = None, **query: str) -> Reply:
        return await self.call("DELETE", path, body, **query)

    @asynccontextmanager
    async def watch(self, path: str, **query: str) -> AsyncIterator[Stream]:
        """Open a watch; the stream ends with the block."""
        params = {"watch": "1", "timeoutSeconds": "60", **query}
        async with self._session.get(self._url + path, params=params, ssl=self._tls) as response:
            yield Stream(response)

    async def compact(self) -> None:
        """Let the server forget its first versions."""
        if self._fake is not None:
            self._fake.api.store.compact()
        elif self._forget is not None:
            await self._forget()

    async def until(self, what: Callable[[], Awaitable[bool]], *, seconds: float = 40.0) -> None:
        """Wait until `what` holds.  Controllers of a real cluster work by themselves; the double is told to."""

        async def holds() -> bool:
            if self._fake is not None:
                self._fake.api.collect()
            return await what()

        await until(holds, what=repr(what), timeout_s=seconds)

    async def is_gone(self, path: str) -> bool:
        return (await self.get(path)).status == 404


def config_map(name: str, data: Mapping[str, str] | None = None, **metadata: Any) -> dict[str, Any]:
    """A ConfigMap as a person would write it."""
    obj: dict[str, Any] = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, **metadata}}
    return obj if data is None else {**obj, "data": dict(data)}


def random_name(prefix: str) -> str:
    return f"{prefix}-{secrets.token_hex(4)}"


WITH_NEWEST = pytest.mark.parametrize(
    "real_server",
    ["fake", pytest.param("real", marks=[pytest.mark.cluster, pytest.mark.slow, pytest.mark.needs("newest")])],
    indirect=True,
)
"""For what the packaged Kubernetes words differently, or cannot do with its etcd."""
