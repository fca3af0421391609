"""Give the check of a pull request the live state of the devices and objects that it changes.

The check has no access to the cluster. Its first run names them, the manager reads them, and a second run gets them as
data. For devices, the first run reads only the changed files. If the second run then names others, there is a third.

A head is checked again after each review and each merge, and then mostly names the same ones.
"""

from dataclasses import dataclass, field, replace
from typing import Final, NamedTuple

import msgspec
import structlog

from gitops_ctl.app.checks.access import DeniedReads
from gitops_ctl.app.checks.live_state import JobPlaces, LiveStateReader, list_scheduling_files
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.lru import LruCache
from gitops_ctl.git.source.checks.model import FailedRead, PullCheckRequest, PullReport
from gitops_ctl.git.source.checks.publisher import PullChecker
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.workflows.changes.missing_rights import is_any_applied

_KNOWN_HEADS: Final = 100
_FORK: Final = "a fork gets no live state; push the branch to this repository"
_NO_RIGHT: Final = "Nodes and queues are read only once the Sync has the rights for this change"
_NOT_ANSWERED: Final = "a read from the API server failed, and the manager's log has the cause"

log = structlog.get_logger(__name__)


class _Wanted(NamedTuple):
    """The `wanted` and the `wanted_objects` of a report, and the files of the racks and queues among those."""

    devices: tuple[tuple[str, str, str], ...] = ()
    objects: tuple[tuple[str, str, str], ...] = ()
    files: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class LiveStateChecker:
    """Runs `checker`, and runs it again with the live state if the plans of the pull request depend on that."""

    checker: PullChecker
    client: KubeClient
    places: JobPlaces = field(default_factory=JobPlaces)
    _wanted: LruCache[tuple[str, ...], _Wanted] = field(default_factory=lambda: LruCache(_KNOWN_HEADS))

    async def check(self, request: PullCheckRequest) -> PullReport:
        """Return the report. If the cluster cannot be read, it has `failed_read`."""
        key = (*request.source, str(request.number), request.head)
        known = self._wanted.get(key)
        expected = known or _Wanted()
        report = await self._run(replace(request, asks_first=known is None), expected)
        if report.only_asks:
            expected = _Wanted(report.wanted)
            report = await self._run(request, expected)

        wanted = _Wanted(report.wanted, report.wanted_objects, list_scheduling_files(report))
        self._wanted.put(key, wanted)
        # A head with errors gets no forecast, so the state of its devices was not used.
        needs_no_state = report.errors and not (any(wanted) or expected.objects or report.failed_read)
        if wanted == expected or needs_no_state:
            return report
        return await self._run(request, wanted)

    async def _run(self, request: PullCheckRequest, wanted: _Wanted) -> PullReport:
        if not any(wanted):
            return await self.checker.check(request)
        if request.is_fork:  # anyone may have written it
            return replace(await self.checker.check(request), failed_read=FailedRead(_FORK))

        source = NamespacedName(*request.source)
        denied = DeniedReads(self.client)
        try:
            state = await LiveStateReader(self.client, source, denied).read(wanted.devices, wanted.objects, self.places)
            failed = await denied.describe()
            lacks_nodes = wanted.files and self.places.snapshots and not state.scheduling
            if lacks_nodes and await is_any_applied(self.client, source, wanted.files):
                failed = failed or FailedRead(_NO_RIGHT)
        except GitopsError as error:
            log.warning("cluster not read for a pull request", source=str(source), error=error.message)
            # The server's words may name addresses and objects that are not the tenant's.
            is_own = error.code is ErrorCode.CHECK_ENDED
            failed = FailedRead(error.message if is_own else _NOT_ANSWERED)
        else:
            if failed is None:
                return await self.checker.check(replace(request, live_state=msgspec.json.encode(state).decode()))
        return replace(await self.checker.check(request), failed_read=failed)
