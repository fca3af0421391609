"""Ask the manager or a worker to reconcile objects now, by setting the `requested-at` annotation."""

import asyncio
from collections.abc import Iterable
from contextlib import suppress
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT, CLI_MANAGER
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.timestamps import to_rfc3339

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_CONCURRENT_REQUESTS: Final = 8


def make_request_token(clock: Clock) -> str:
    """Return a new time-based value for the `requested-at` annotation. The status repeats it once it is handled."""
    return f"{to_rfc3339(clock.wall())}.{int(clock.boot_s() * 1000)}"


async def request_comparisons(client: KubeClient, paths: Iterable[str], token: str) -> None:
    """Request a reconcile of the object at each API path, by setting its `requested-at` annotation to `token`.

    Objects that no longer exist are skipped. An object's status repeats `token` once the request is handled.
    """
    body: JsonObject = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: token}}}
    pending = iter(paths)

    async def send() -> None:
        for path in pending:
            with suppress(NotFound):  # it was deleted since it was listed
                await client.patch_merge(path, body, manager=CLI_MANAGER)

    await asyncio.gather(*(send() for _ in range(_CONCURRENT_REQUESTS)))
