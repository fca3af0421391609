"""Give the check of a pull request the live state of the devices that it changes.

The check has no access to the cluster. Its first run names the devices, the manager reads them, and a second run gets
them as data. A head is checked again after each review and each merge, and then mostly names the same devices.
"""

from dataclasses import dataclass, field, replace
from typing import Final, TypeAlias

import msgspec
import structlog

from gitops_ctl.app.checks.live_state import LiveStateReader
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.lru import LruCache
from gitops_ctl.git.source.checks.model import PullCheckRequest, PullReport
from gitops_ctl.git.source.checks.publisher import PullChecker
from gitops_ctl.kube.client import KubeClient

_KNOWN_HEADS: Final = 100
_Wanted: TypeAlias = tuple[tuple[str, str, str], ...]

log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class LiveStateChecker:
    """Runs `checker`, and runs it again with the live state if the pull request would write to a device."""

    checker: PullChecker
    client: KubeClient
    _wanted: LruCache[tuple[str, ...], _Wanted] = field(default_factory=lambda: LruCache(_KNOWN_HEADS))

    async def check(self, request: PullCheckRequest) -> PullReport:
        """Return the report. If the cluster cannot be read, it says what is not known."""
        key = (*request.source, str(request.number), request.head)
        expected = self._wanted.get(key) or ()
        report = await self._run(request, expected)
        self._wanted.put(key, report.wanted)
        if report.wanted == expected:
            return report
        return await self._run(request, report.wanted)

    async def _run(self, request: PullCheckRequest, wanted: _Wanted) -> PullReport:
        if not wanted:
            return await self.checker.check(request)

        source = NamespacedName(*request.source)
        try:
            state = await LiveStateReader(self.client, source).read(wanted)
        except GitopsError as error:
            log.warning("devices not read for a pull request", source=str(source), error=error.message)
            return await self.checker.check(request)
        return await self.checker.check(replace(request, live_state=msgspec.json.encode(state).decode()))
