"""Reads a list that a controller serves in pages, completely or not at all."""

from collections.abc import Awaitable, Callable
from typing import Final

from gitops_ctl.controllers.adapters.api import ControllerError, Paging, Params, Reply
from gitops_ctl.core.json_value import JsonObject, get_int
from gitops_ctl.core.tasks import map_bounded

MAX_LIST_BYTES: Final = 64 << 20
_WALKS: Final = 3
_READERS: Final = 4


async def read_pages(get: Callable[[Params], Awaitable[Reply]], paging: Paging, path: str) -> list[JsonObject]:
    """Return all items. A repeated id means that items moved between pages and hid another, so the list is read again."""
    for _ in range(_WALKS):
        if (items := await _walk(get, paging, path)) is not None:
            return items
    raise ControllerError("ReplyInvalid", f"the pages of {path} repeat an item")


async def _walk(get: Callable[[Params], Awaitable[Reply]], paging: Paging, path: str) -> list[JsonObject] | None:
    items: list[JsonObject] = []
    ids: set[object] = set()
    bodies: dict[int, JsonObject] = {}
    size = 0

    async def fetch(offset: int) -> None:
        nonlocal size
        reply = await get({paging.limit_param: paging.size, paging.offset_param: paging.first_offset + offset})
        size += len(reply.body)
        if size > MAX_LIST_BYTES:
            raise ControllerError("ReplyTooLarge", f"the pages of {path} exceed {MAX_LIST_BYTES >> 20} MiB")
        bodies[offset] = reply.json_object()

    await map_bounded(fetch, range(0, paging.expected, paging.size)[: paging.max_pages], width=_READERS)
    for number in range(1, paging.max_pages + 1):
        if len(items) not in bodies:
            await fetch(len(items))
        body = bodies.pop(len(items))
        page = paging.unwrap(body.get(paging.items))
        if not isinstance(page, list) or len(page) > paging.size:
            raise ControllerError("ReplyInvalid", f"page {number} of {path} is not a list of up to {paging.size} items")
        page_ids = [item.get(paging.id) if type(item) is dict else None for item in page]
        if "" in page_ids or not set(map(type, page_ids)) <= {str, int}:
            raise ControllerError("ReplyInvalid", f"page {number} of {path} has an item without {paging.id}")
        ids.update(page_ids)
        items += page
        if len(ids) < len(items):
            return None
        remaining = get_int(body, *paging.remaining, default=-1) if paging.remaining else -1
        if remaining > 0 and not page:
            raise ControllerError("ReplyInvalid", f"page {number} of {path} is empty although items remain")
        if remaining == 0 or (remaining < 0 and len(page) < paging.size):
            return items
    raise ControllerError("ReplyTooLarge", f"{path} has more than {paging.max_pages} pages")
