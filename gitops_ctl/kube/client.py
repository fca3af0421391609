"""A Kubernetes API client that works on plain JSON objects.

Objects are passed as mappings or as encoded JSON, never through typed models, which would drop the fields of newer
servers. Every method raises the errors of `kube.errors`, observes the timeouts of `kube.request`, and can impersonate a
ServiceAccount: `account` is sent as a header on the same session. A packed device configuration is returned in the plain
form; see `kube.packed_config`.
"""

import asyncio
import random
from collections import Counter
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Final, Literal, Self

import msgspec

from gitops_ctl.api.names import MANAGER_ACCOUNT, PACKED_KEY, RBAC_GROUP, SYSTEM_NAMESPACE
from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.errors import Conflict, Forbidden, NotFound, Unavailable
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.kube.apply_body import escape_for_yaml
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.kube.errors import Gone, KindNotServed, ServerRefused, classify_response
from gitops_ctl.kube.packed_config import unpack_response
from gitops_ctl.kube.refused_status import StatusWriteGuard, is_own_status_write
from gitops_ctl.kube.request import (
    APPLY,
    CONCURRENCY,
    CONNECTION_ERRORS,
    JSON,
    JSON_PATCH,
    MERGE_PATCH,
    ApiRequest,
    HttpTransport,
    KubeClientLimits,
    build_query,
    build_write_query,
    translate_client_error,
)
from gitops_ctl.kube.watch_lines import LineSplitter, ProtocolFailed

if TYPE_CHECKING:
    import aiohttp

PAGE_SIZE: Final = 500
TABLE: Final = "application/json;as=Table;g=meta.k8s.io;v=v1"
METADATA_ONLY: Final = "application/json;as=PartialObjectMetadata{};g=meta.k8s.io;v=v1,application/json"
LIST_PAGE_S: Final = 60.0
LIST_LIMIT_BYTES: Final = 64 * 1024 * 1024
IDLE_S: Final = 75.0
"""The idle timeout of a watch. Bookmarks arrive every 60 s, so a watch that is silent for longer is half-open."""


EventType = Literal["ADDED", "MODIFIED", "DELETED", "BOOKMARK"]
Propagation = Literal["Background", "Foreground", "Orphan"]


@dataclass(frozen=True, slots=True)
class ObjectListPage:
    """One page of a list. All pages of a list share the resource version of its snapshot."""

    items: Sequence[JsonObject]
    resource_version: str


@dataclass(frozen=True, slots=True)
class ListResult[T]:
    """A complete list in the server's order, and the resource version to watch from."""

    items: Sequence[T]
    resource_version: str


@dataclass(frozen=True, slots=True)
class WatchEvent:
    """A watch event. The object of a BOOKMARK has only a resource version."""

    type: EventType
    object: JsonObject


class StreamSilent(Unavailable):
    """A watch was silent for longer than the idle timeout."""


class StreamBroken(Unavailable):
    """The connection of an established watch was lost."""


class _WatchLine(msgspec.Struct):
    # Any, because msgspec cannot build a decoder for the `JsonObject` alias.
    type: str
    object: dict[str, Any]


_LINE_DECODER: Final = msgspec.json.Decoder(_WatchLine)
_OBJECT_DECODER: Final = msgspec.json.Decoder(dict[str, Any])
_PACKED_MARKS: Final = (f'"{PACKED_KEY}"'.encode(), b'"earlierHistory"')
_encode: Final = msgspec.json.Encoder().encode


class KubeClient:
    """A client for one cluster that can impersonate ServiceAccounts. Use as an async context manager."""

    def __init__(  # noqa: PLR0913  independent client options
        self,
        config: ClusterConfig,
        *,
        component: str,
        clock: Clock | None = None,
        concurrency: int = CONCURRENCY,
        limits: KubeClientLimits | None = None,
        random_fn: Callable[[], float] | None = None,
        require_leader: Callable[[], None] = lambda: None,
    ) -> None:
        """Create the client. `component` goes into the user agent. `require_leader` can veto each write attempt."""
        self.config = config
        self._status_guard = StatusWriteGuard()
        self._transport = HttpTransport(
            config,
            component=component,
            clock=clock or SystemClock(),
            random_fn=random_fn or random.SystemRandom().random,
            limits=limits or KubeClientLimits(concurrency=concurrency),
            require_leader=require_leader,
        )

    async def __aenter__(self) -> Self:
        await self._transport.__aenter__()
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self._transport.__aexit__(*exception)

    @property
    def calls(self) -> Counter[tuple[str, str]]:
        """The number of requests sent, by (verb, resource). Each attempt counts."""
        return self._transport.calls

    @property
    def clock(self) -> Clock:
        return self._transport.clock

    def observe_writes(self, callback: Callable[[], None]) -> None:
        """Call `callback` before each request that changes something. Dry runs and questions do not."""
        self._transport.on_write = callback

    def draw(self) -> float:
        """Return a random number in [0, 1), for jitter."""
        return self._transport.random()

    def create_dedicated(self, *, component: str, limits: KubeClientLimits) -> KubeClient:
        """Return a client for the same cluster with its own connections and no leader check. The caller enters it."""
        return KubeClient(
            self.config, component=component, clock=self.clock, limits=limits, random_fn=self._transport.random
        )

    async def get(self, path: str, *, account: str | None = None, accept: str = JSON) -> JsonObject:
        """Get the object at `path`. `account` is a ServiceAccount to impersonate.

        Raises:
            NotFound: the object does not exist.
            KindNotServed: the kind is not served.
        """
        limit = LIST_LIMIT_BYTES if accept != JSON else 4 * 1024 * 1024
        return self._decode(
            await self._transport.perform(
                ApiRequest("get", "GET", path, account=account, accept=accept, limit_bytes=limit)
            )
        )

    async def get_text(self, path: str, *, query: str = "") -> str:
        """Get a response that is plain text rather than JSON, such as the log of a Pod."""
        request = ApiRequest("get", "GET", path, query=query, accept="*/*", limit_bytes=LIST_LIMIT_BYTES)
        return (await self._transport.perform(request)).decode(errors="replace")

    async def find(self, path: str, *, account: str | None = None, metadata_only: bool = False) -> JsonObject | None:
        """Get the object at `path`, or None if it does not exist. A kind that is not served still raises.

        With `metadata_only`, the server returns only the object's metadata.
        """
        try:
            return await self.get(path, account=account, accept=METADATA_ONLY.format("") if metadata_only else JSON)
        except KindNotServed:
            raise
        except NotFound:
            return None

    async def fetch_system_namespace(self) -> str:
        """Return the manager's namespace, from the ClusterRoleBinding that every installation has.

        It is the default namespace if nothing is installed, or if the user may not read the binding.
        """
        try:
            binding = await self.find(f"/apis/{RBAC_GROUP}/v1/clusterrolebindings/{MANAGER_ACCOUNT}") or EMPTY
        except Forbidden, KindNotServed:
            return SYSTEM_NAMESPACE
        accounts = (item for item in get_objects(binding, "subjects") if get_str(item, "name") == MANAGER_ACCOUNT)
        return next((get_str(item, "namespace") for item in accounts), "") or SYSTEM_NAMESPACE

    async def list_pages(
        self,
        path: str,
        *,
        limit: int = PAGE_SIZE,
        label_selector: str | None = None,
        field_selector: str | None = None,
        account: str | None = None,
        accept: str = JSON,
    ) -> AsyncIterator[ObjectListPage]:
        """Yield the pages of one list; `limit=0` disables paging. Items have `apiVersion` and `kind` set.

        Raises:
            Gone: the snapshot expired partway through; all of its pages must be discarded.
        """
        token = ""
        while True:
            query = build_query(
                limit=str(limit) if limit else "",
                labelSelector=label_selector or "",
                fieldSelector=field_selector or "",
                **{"continue": token},
            )
            request = ApiRequest(
                "list",
                "GET",
                path,
                query,
                account=account,
                accept=accept,
                timeout_s=LIST_PAGE_S,
                limit_bytes=LIST_LIMIT_BYTES,
            )
            try:
                obj = self._decode(await self._transport.perform(request))
            except ServerRefused as error:
                if token:  # a malformed continue token returns 400, not 410
                    raise Gone(error.message, subject=error.subject) from error
                raise
            yield ObjectListPage(
                _get_rows(obj) if accept == TABLE else _get_typed_items(obj),
                get_str(obj, "metadata", "resourceVersion"),
            )
            token = get_str(obj, "metadata", "continue")
            if not token:
                return

    async def collect[T](  # noqa: PLR0913  each is a parameter of the request
        self,
        path: str,
        *,
        keep: Callable[[JsonObject], T],
        label_selector: str | None = None,
        field_selector: str | None = None,
        account: str | None = None,
        metadata_only: bool = False,
        as_table: bool = False,
        page_size: int = PAGE_SIZE,
    ) -> ListResult[T]:
        """List all objects at `path`, each mapped through `keep`. Restart if the server's list snapshot expires.

        The third attempt disables paging, because a busy store can compact every snapshot before its last page is read.
        With `metadata_only`, the server returns only metadata. With `as_table`, it adds the columns of `kubectl get`,
        which are in `cells` by their name.
        """
        accept = METADATA_ONLY.format("List") if metadata_only else JSON
        if as_table:
            accept = TABLE
        selectors = {"label_selector": label_selector, "field_selector": field_selector}
        for limit in (page_size, page_size, 0):
            items: list[T] = []
            version = ""
            try:
                async for page in self.list_pages(path, limit=limit, account=account, accept=accept, **selectors):
                    items.extend(map(keep, page.items))
                    version = page.resource_version
                return ListResult(items, version)
            except Gone:
                if limit == 0:
                    raise
        raise AssertionError("the last attempt returns or raises")

    async def list_all(
        self, path: str, *, label_selector: str | None = None, account: str | None = None
    ) -> ObjectListPage:
        """Return all pages of the list at `path` as one. `account` is a ServiceAccount to impersonate."""
        listed = await self.collect(path, keep=lambda obj: obj, label_selector=label_selector, account=account)
        return ObjectListPage(listed.items, listed.resource_version)

    async def watch(  # noqa: PLR0913  each is a parameter of the request
        self,
        path: str,
        *,
        resource_version: str,
        timeout_s: float,
        idle_s: float = IDLE_S,
        label_selector: str | None = None,
        field_selector: str | None = None,
        account: str | None = None,
        metadata_only: bool = False,
    ) -> AsyncGenerator[WatchEvent]:
        """Yield events after `resource_version` until the server ends the watch. Close with `aclosing`.

        Raises:
            Gone: the resource version is too old, reported either as a status or as an event.
            StreamSilent: no complete line arrived for `idle_s`, regardless of partial data.
            ProtocolFailed: a line is too long or is not JSON.
            StreamBroken: the connection was lost; resume from the last version.
            TransientError: the server is unreachable, overloaded or failing.
        """
        query = build_query(
            watch="true",
            allowWatchBookmarks="true",
            resourceVersion=resource_version,
            timeoutSeconds=str(int(timeout_s)),
            labelSelector=label_selector or "",
            fieldSelector=field_selector or "",
        )
        accept = METADATA_ONLY.format("") if metadata_only else JSON
        request = ApiRequest("watch", "GET", path, query, account=account, accept=accept)
        response = await self._transport.open_watch(request)
        try:
            async for line in self._read_lines(response, request, idle_s=idle_s):
                yield _parse_event(line, request)
        finally:
            response.close()

    async def _read_lines(
        self, response: aiohttp.ClientResponse, request: ApiRequest, *, idle_s: float
    ) -> AsyncIterator[bytes]:
        splitter = LineSplitter()
        last_s = self.clock.boot_s()
        while True:
            try:
                async with asyncio.timeout(max(0.0, last_s + idle_s - self.clock.boot_s())):
                    chunk = await response.content.readany()
            except TimeoutError as error:
                raise StreamSilent(f"silent for {idle_s:g} s", subject=request.subject) from error
            except CONNECTION_ERRORS as error:
                raise StreamBroken(translate_client_error(error, request).message, subject=request.subject) from error
            if not chunk:
                return
            for line in splitter.feed(chunk):
                yield line
                last_s = self.clock.boot_s()
            await asyncio.sleep(0)  # reading a full buffer never suspends, so yield to other tasks

    async def create(
        self,
        path: str,
        body: bytes | JsonObject,
        *,
        manager: str = "",
        dry_run: bool = False,
        account: str | None = None,
    ) -> JsonObject:
        """Create an object in the collection at `path`, and return it.

        It is not sent again if its outcome is unknown: after ReplyLost, read the object and compare.

        Raises:
            AlreadyExists: the name is taken.
            ReplyLost: the object may have been created.
        """
        verb = "dry-run" if dry_run else "create"
        query = build_write_query(manager, dry_run=dry_run)
        request = ApiRequest(verb, "POST", path, query, _encode_body(body), account=account, idempotent=dry_run)
        return self._decode(await self._transport.perform(request))

    async def apply(  # noqa: PLR0913  each is a parameter of the request
        self,
        path: str,
        body: bytes | JsonObject,
        *,
        manager: str,
        force: bool = False,
        dry_run: bool = False,
        account: str | None = None,
        subresource: str = "",
    ) -> JsonObject:
        """Server-side apply an object and return the result, also for a dry run. Idempotent.

        Raises:
            FieldConflict: other managers own some of the fields and `force` is False.
            ServerRefused: the content is invalid; see `fields` and `immutable_fields`.
        """
        # An apply always rejects unknown fields. Strict only parses the body again for duplicate keys; a mapping has none.
        query = build_write_query(manager, force=force, dry_run=dry_run, strict=isinstance(body, bytes))
        request = ApiRequest("apply", "PATCH", path, query, escape_for_yaml(_encode_body(body)), APPLY, account=account)
        return await self._write(request, manager, subresource, dry_run=dry_run)

    async def patch_json(
        self,
        path: str,
        ops: Sequence[JsonObject],
        *,
        manager: str = "",
        dry_run: bool = False,
        account: str | None = None,
        subresource: str = "",
    ) -> JsonObject:
        """Apply a JSON patch. Start `ops` with a `test` operation, so that it is safe to retry.

        Raises:
            Conflict: a `test` operation failed.
        """
        query = build_write_query(manager, dry_run=dry_run)
        request = ApiRequest("patch", "PATCH", path, query, _encode(ops), JSON_PATCH, account=account)
        try:
            return await self._write(request, manager, subresource, dry_run=dry_run)
        except ServerRefused as error:
            if error.status == 422 and not error.fields:  # a failed `test`; a validation error would name its field
                raise Conflict(error.message, subject=error.subject) from error
            raise

    async def patch_merge(  # noqa: PLR0913  each is a parameter of the request
        self,
        path: str,
        body: bytes | JsonObject,
        *,
        manager: str = "",
        dry_run: bool = False,
        account: str | None = None,
        subresource: str = "",
        metadata_only: bool = False,
    ) -> JsonObject:
        """Send a JSON merge patch and return the resulting object. Null removes a field, and lists are replaced.

        With `metadata_only`, the server returns only the object's metadata.
        """
        query = build_write_query(manager, dry_run=dry_run)
        request = ApiRequest("patch", "PATCH", path, query, _encode_body(body), MERGE_PATCH, account=account)
        if metadata_only:
            request.accept = METADATA_ONLY.format("")
        return await self._write(request, manager, subresource, dry_run=dry_run)

    async def replace(
        self,
        path: str,
        body: bytes | JsonObject,
        *,
        manager: str = "",
        dry_run: bool = False,
        account: str | None = None,
        subresource: str = "",
    ) -> JsonObject:
        """Replace an object, conditional on its `metadata.resourceVersion`.

        Raises:
            Conflict: the object changed since it was read.
        """
        query = build_write_query(manager, dry_run=dry_run)
        request = ApiRequest("update", "PUT", path, query, _encode_body(body), account=account)
        return await self._write(request, manager, subresource, dry_run=dry_run)

    async def _write(self, request: ApiRequest, manager: str, subresource: str, *, dry_run: bool) -> JsonObject:
        if subresource:
            request.path += f"/{subresource}"
        if dry_run:
            request.verb = "dry-run"
        if manager and is_own_status_write(request):
            return self._decode(await self._status_guard.perform(self._transport, request, manager=manager))
        return self._decode(await self._transport.perform(request))

    async def delete(  # noqa: PLR0913  each is a parameter of the request
        self,
        path: str,
        *,
        uid: str | None = None,
        resource_version: str | None = None,
        propagation: Propagation | None = None,
        grace_s: int | None = None,
        dry_run: bool = False,
        account: str | None = None,
    ) -> JsonObject | None:
        """Delete an object. Return None if it is gone, or the object if finalizers remain. Idempotent.

        Raises:
            Conflict: the UID or resource version precondition failed.
            KindNotServed: the kind is not served, so the state of the object is unknown.
        """
        preconditions = {
            key: value for key, value in (("uid", uid), ("resourceVersion", resource_version)) if value is not None
        }
        options: dict[str, JsonValue] = {"apiVersion": "v1", "kind": "DeleteOptions"}
        if preconditions:
            options["preconditions"] = preconditions
        if propagation:
            options["propagationPolicy"] = propagation
        if grace_s is not None:
            options["gracePeriodSeconds"] = grace_s
        if dry_run:
            options["dryRun"] = ["All"]
        request = ApiRequest("dry-run" if dry_run else "delete", "DELETE", path, "", _encode(options), account=account)
        try:
            response = self._decode(await self._transport.perform(request))
        except KindNotServed:
            raise
        except NotFound:
            return None
        return None if get_str(response, "kind") == "Status" else response

    def _decode(self, data: bytes) -> JsonObject:
        try:
            return _unpack(_OBJECT_DECODER.decode(data), data)
        except (msgspec.MsgspecError, RecursionError) as error:
            raise ProtocolFailed("the response is not a JSON object") from error


def _unpack(response: JsonObject, data: bytes) -> JsonObject:
    """Return a response, which was decoded from `data`, with its device configurations in the plain form."""
    if not any(mark in data for mark in _PACKED_MARKS):
        return response

    return unpack_response(response)


def _encode_body(body: bytes | JsonObject) -> bytes:
    return body if isinstance(body, bytes) else _encode(body)


def _get_rows(table: JsonObject) -> list[JsonObject]:
    names = [get_str(column, "name") for column in get_objects(table, "columnDefinitions")]
    return [
        {**get_object(row, "object"), "cells": dict(zip(names, get_list(row, "cells"), strict=False))}
        for row in get_objects(table, "rows")
    ]


def _get_typed_items(obj: JsonObject) -> Sequence[JsonObject]:
    """Return the items of a list, adding the `apiVersion` and `kind` that built-in kinds omit."""
    type_meta = {"apiVersion": get_str(obj, "apiVersion"), "kind": get_str(obj, "kind").removesuffix("List")}
    return [item if "kind" in item else {**type_meta, **item} for item in get_objects(obj, "items")]


def _parse_event(line: bytes, request: ApiRequest) -> WatchEvent:
    try:
        event = _LINE_DECODER.decode(line)
    except (msgspec.MsgspecError, RecursionError) as error:
        raise ProtocolFailed("a watch line is not a valid event", subject=request.subject) from error
    match event.type:
        case "ADDED" | "MODIFIED" | "DELETED" | "BOOKMARK" as kind:
            return WatchEvent(kind, _unpack(event.object, line))
        case "ERROR":
            raise classify_response(get_int(event.object, "code"), _encode(event.object), subject=request.subject)
        case _:
            raise ProtocolFailed(f"unknown event type {event.type[:40]!r}", subject=request.subject)
