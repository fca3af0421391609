"""Answers the questions that commands and pages ask about the history, and says how current each answer is."""

import asyncio
from collections.abc import Awaitable, Callable, Collection
from dataclasses import replace
from typing import Final

from gitops_ctl.api.cisco.device_operation import HistoryQuery
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history.transfer import parse_header, split_answer
from gitops_ctl.devices.config.worker.dependencies import ConfigWorkerDependencies, HistoryAnswerer
from gitops_ctl.devices.config.worker.recorder import HistoryRecorder

_KEPT_ANSWERS: Final = 4
"""Answers of several parts that wait for the requests for the rest."""


class HistoryService:
    """Answers history queries from the worker's repository, one at a time, so that they do not slow the writes.

    `list_devices` returns the names of the worker's devices that have a configuration.
    """

    def __init__(
        self,
        deps: ConfigWorkerDependencies,
        recorder: HistoryRecorder,
        read: HistoryAnswerer,
        list_devices: Callable[[], Awaitable[Collection[str]]],
    ) -> None:
        self._worker = deps.worker
        self._recorder = recorder
        self._read = read
        self._list_devices = list_devices
        self._history = deps.history
        self._lock = asyncio.Lock()
        self._unsent: dict[str, list[str]] = {}

    async def answer(self, query: HistoryQuery) -> str:
        """Answer a history query, and return the first of the text parts that the answer is split into.

        A query of the type `Part` returns a later part of an earlier answer. Raises GitopsError.
        """
        if query.read == "Part":
            if query.part >= len(parts := self._unsent.get(query.answer or "", [])):
                raise NotFound("the network worker no longer has the rest of its answer")
            return parts[query.part]
        current = await self._list_devices()
        worker = self._worker
        names = sorted(name for name in current if name in (query.devices or [name]))
        if self._history and (outdated := self._history.list_outdated().intersection(names)):
            await self._recorder.catch_up(sorted(outdated), refresh=True)
        await self._recorder.catch_up(names, refresh=query.refresh and bool(query.devices))
        gaps, complete_until = self._recorder.describe_coverage(names)
        has_retired = query.read != "Search" or bool(query.devices)

        def includes(key: NamespacedName) -> bool:
            is_own = key.namespace == worker.namespace and worker.share.has(key.name)
            return is_own and (has_retired or key.name in current)

        def build_parts() -> list[str]:
            answer = self._read(query, includes)
            answer = replace(answer, gaps=(*answer.gaps, *gaps))
            return split_answer(replace(answer, complete_until=complete_until, workers=worker.share.total))

        async with self._lock:
            parts = await asyncio.to_thread(build_parts)
        if len(parts) > 1:
            self._unsent = dict([*self._unsent.items(), (parse_header(parts[0])[0], parts)][-_KEPT_ANSWERS:])
        return parts[0]
