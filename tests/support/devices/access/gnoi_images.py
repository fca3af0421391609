"""Builders for the arguments of an install: image content, request and limits."""

import asyncio
from collections.abc import AsyncIterator, Callable
from pathlib import Path

from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.devices.access.gnoi.install_stream import InstallLimits, InstallParameters, InstallProgress
from gitops_ctl.devices.access.rate_limiter import ByteRateLimiter
from gitops_ctl.lab.simulators.gnoi.package import Package


class FileContent:
    """The bytes of a file."""

    def __init__(self, path: Path) -> None:
        self._path = path

    async def chunks(self, size: int) -> AsyncIterator[bytes]:
        with self._path.open("rb") as file:
            while chunk := await asyncio.to_thread(file.read, size):
                yield chunk


def order_of(package: Package, *, version: str = "17.18.03", standby: bool = False) -> InstallParameters:
    """The order for a package; `version` is the one of the plan."""
    return InstallParameters(version, package.size, package.sha256, standby)


def terms(
    *,
    clock: Clock | None = None,
    rate: int | None = None,
    limit_s: float = 60.0,
    tell: Callable[[InstallProgress], None] | None = None,
) -> InstallLimits:
    """Terms of an install that may take `limit_s` from now on."""
    chosen = clock or SystemClock()
    return InstallLimits(chosen.boot_s() + limit_s, ByteRateLimiter(rate, clock=chosen), tell or (lambda _: None))
