"""The checks Source and Spool before an upgrade: the image is fetched once into the spool, for all devices that need it (rollouts.md, 9.4).

Devices that ask at the same time share one attempt, and an answer holds for some time, so that a hundred targets are not a hundred downloads.
"""

import asyncio
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, Refused, Unavailable
from gitops_ctl.device import imagechecks
from gitops_ctl.device.addresses import ImageEndpoint, image_endpoint
from gitops_ctl.device.imagecredentials import image_login
from gitops_ctl.device.imagedownload import MOST_BYTES, Download
from gitops_ctl.device.imagesources import ImageSources
from gitops_ctl.device.login import Endpoint
from gitops_ctl.device.pacing import Pacer
from gitops_ctl.device.preflightchecks import Check
from gitops_ctl.device.spool import Wanted
from gitops_ctl.device.waiting import within
from gitops_ctl.device.worker.campaigns import Order
from gitops_ctl.device.worker.place import Equipment

_FAILED_S: Final = 60.0
"""An attempt that failed is not repeated earlier, however many devices ask."""


@dataclass(frozen=True, slots=True)
class ImageAnswer:
    """Both checks, and the size of the image in bytes where it is known."""

    checks: tuple[Check, ...]
    size: int | None


@dataclass(slots=True)
class _Source:
    """One source during one check."""

    sources: ImageSources
    endpoint: ImageEndpoint
    login: Endpoint | None
    was_asked: bool = False

    def opening(self) -> AbstractAsyncContextManager[Download]:
        self.was_asked = True
        return self.sources.download(self.endpoint, self.login)

    async def require_offer(self, size: int) -> None:
        """An image in the spool says nothing of this source, which is needed when the spool is lost: it is opened, and not read."""
        if self.was_asked:
            return
        async with self.opening() as download:
            offered = download.size
        if offered not in (None, size):
            message = f"the server has {offered} bytes, the image of the plan has {size}"
            raise Refused(message, code=ErrorCode.IMAGE_DIGEST_MISMATCH)


class Images:
    """Answers of this worker, by where the image comes from and its digest."""

    def __init__(self, equipment: Equipment) -> None:
        self._equipment = equipment
        self._answers: dict[tuple[str, str, str], tuple[float, ImageAnswer]] = {}
        self._turns: dict[tuple[str, str, str], asyncio.Lock] = {}

    async def answer(self, order: Order) -> ImageAnswer:
        """Whether the image of an order is there; asked anew when the last answer is old, or the file is gone."""
        key = (order.url, order.sha256, order.secret_uid)
        async with self._turns.setdefault(key, asyncio.Lock()):
            at_s, known = self._answers.get(key, (0.0, None))
            now_s = self._equipment.clock.boot_s()
            if known is not None and now_s - at_s < self._holds_s(order, known):
                return known
            found = await self._ask(order)
            self._answers[key] = (self._equipment.clock.boot_s(), found)
            return found

    def forget(self, kept: frozenset[tuple[str, str, str]]) -> None:
        """Keep only the answers for these sources: URL, SHA-256 and UID of the Secret."""
        for key in [key for key, turn in self._turns.items() if key not in kept and not turn.locked()]:
            self._turns.pop(key)
            self._answers.pop(key, None)

    def _holds_s(self, order: Order, known: ImageAnswer) -> float:
        is_there = known.size is not None and not any(check.blocks for check in known.checks)
        if not is_there:
            return _FAILED_S
        return self._equipment.intervals.preflight_s / 2 if self._equipment.spool.holds(order.sha256) else 0.0

    async def _ask(self, order: Order) -> ImageAnswer:
        # A rate that makes the transfer longer than the timeout is a warning, and blocks nothing: its time comes on top.
        seconds = order.install_s + (MOST_BYTES / order.max_bytes_per_s if order.max_bytes_per_s else 0)
        try:
            return await within(self._fetched(order), seconds=seconds, clock=self._equipment.clock)
        except TimeoutError:
            why = f"the image was not in the spool within {seconds:.0f} s: mend the source, or raise installTimeoutSeconds"
            late = Unavailable(why, code=ErrorCode.IMAGE_SOURCE_UNREACHABLE)
            return ImageAnswer(imagechecks.source_and_spool(late, size=None), None)

    async def _fetched(self, order: Order) -> ImageAnswer:
        size: int | None = None
        problem: GitopsError | None = None
        try:
            source = _Source(self._equipment.sources, image_endpoint(order.url), await self._login(order))
            pacer = Pacer(order.max_bytes_per_s or None, clock=self._equipment.clock)
            async with self._equipment.spool.image(Wanted(order.sha256), source.opening, pacer=pacer) as image:
                size = image.size
            await source.require_offer(size)
        except GitopsError as error:
            problem = error
        return ImageAnswer(imagechecks.source_and_spool(problem, size=size), size)

    async def _login(self, order: Order) -> Endpoint | None:
        if not order.secret:
            return None
        secret = await self._equipment.secrets.read(order.secret)
        if secret is None or (order.secret_uid and secret.uid != order.secret_uid):
            why = "does not exist" if secret is None else "was made anew since the plan was frozen"
            raise Refused(f"Secret {order.secret} {why}", code=ErrorCode.IMAGE_CREDENTIAL_INVALID)
        return image_login(secret.data, labels=secret.labels, endpoint=image_endpoint(order.url))
