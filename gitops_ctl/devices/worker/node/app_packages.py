"""Downloads the application packages that Pods name by digest, in the background, so that no other Pod waits."""

import asyncio
from collections.abc import Callable
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass
from functools import cache, partial
from typing import Final

from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.core.url_policy import parse_image_url
from gitops_ctl.devices.access.images.sources import ImageSources
from gitops_ctl.devices.access.images.spool import ImageSpec, ImageSpool, SpooledImage
from gitops_ctl.devices.access.rate_limiter import ByteRateLimiter
from gitops_ctl.devices.apps.model import AppProblem, PackageSource

_PULL_FAILED: Final = "ErrImagePull"
_FIRST_BACKOFF_S: Final = 30
_MAX_BACKOFF_S: Final = 900


@dataclass(slots=True)
class _PackageState:
    """The state of one package's download. `size` is set once its digest is verified; `problem` is the last error."""

    task: asyncio.Task[None] | None = None
    size: int | None = None
    problem: AppProblem | None = None
    failures: int = 0
    retry_at_s: float = 0.0


class PackageDownloads:
    """Downloads application packages in the background for all devices of a worker, and retries with backoff.

    The spool that stores them is created at first use.
    """

    def __init__(self, create_spool: Callable[[], ImageSpool], sources: ImageSources, *, clock: Clock) -> None:
        self._get_spool = cache(create_spool)
        self._sources = sources
        self._clock = clock
        self._states: dict[PackageSource, _PackageState] = {}

    def request(self, source: PackageSource) -> int | AppProblem:
        """Return the size of a verified package. Otherwise start its download if due, and return why it is missing."""
        state = self._states.setdefault(source, _PackageState())
        if state.size is not None and self._get_spool().has_image(source.sha256):
            return state.size
        if (state.task is None or state.task.done()) and self._clock.boot_s() >= state.retry_at_s:
            state.task = asyncio.create_task(self._download(source, state), name=f"package {source.sha256}")
        return state.problem or AppProblem("PullingImage", f"downloading {source.url}")

    def open_package(self, source: PackageSource) -> AbstractAsyncContextManager[SpooledImage]:
        """Open a downloaded package, and verify its digest again."""
        limiter = ByteRateLimiter(None, clock=self._clock)
        return self._get_spool().open_image(ImageSpec(source.sha256), None, limiter=limiter)

    async def cancel(self) -> None:
        await cancel_tasks(*(state.task for state in self._states.values() if state.task))

    async def _download(self, source: PackageSource, state: _PackageState) -> None:
        limiter = ByteRateLimiter(None, clock=self._clock)
        try:
            download = partial(self._sources.download, parse_image_url(source.url), None)
            async with self._get_spool().open_image(ImageSpec(source.sha256), download, limiter=limiter) as image:
                state.size = image.size
                state.problem = None
                state.failures = 0
        except (GitopsError, OSError) as error:
            detail = error.message if isinstance(error, GitopsError) else f"the spool is unusable: {error}"
            state.problem = AppProblem(_PULL_FAILED, f"{source.url}: {detail}")
            state.failures = state.failures + 1
            backoff_s = compute_backoff_s(state.failures, first_s=_FIRST_BACKOFF_S, cap_s=_MAX_BACKOFF_S)
            state.retry_at_s = self._clock.boot_s() + backoff_s
