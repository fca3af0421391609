"""Ask the network worker to compare devices now."""

import asyncio
from collections.abc import Iterable
from contextlib import suppress
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT
from gitops_ctl.cli.kinds import CLI_MANAGER
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.json_value import JsonObject

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_CONCURRENT_REQUESTS: Final = 8


async def request_comparisons(client: "KubeClient", paths: Iterable[str], token: str) -> None:
    """Set the request on each configuration. The worker repeats `token` in the status when it has handled it."""
    body: JsonObject = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: token}}}
    pending = iter(paths)

    async def send() -> None:
        for path in pending:
            with suppress(NotFound):  # it was deleted since it was listed
                await client.patch_merge(path, body, manager=CLI_MANAGER)

    await asyncio.gather(*(send() for _ in range(_CONCURRENT_REQUESTS)))
