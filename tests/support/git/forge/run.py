"""Run a controller with a forge HTTP client that is closed when it stops."""

from collections.abc import Awaitable

from gitops_ctl.git.forge.http import ForgeHttpClient


async def run_with(http: ForgeHttpClient, work: Awaitable[None]) -> None:
    """`work`, and then no connection is left, however it ended."""
    async with http:
        await work
