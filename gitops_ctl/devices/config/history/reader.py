"""Reads the configuration history of devices for a CLI command or the web view, from any machine.

It asks the network worker, through a DeviceOperation. Only the worker knows which devices it could not read, and only
it can reach its volume. If it does not answer, a configured directory or Git server is read instead, and the answer
says so.
"""

import asyncio
import itertools
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.cisco.device_operation import (
    HISTORY_KEEP_S,
    HISTORY_OFF,
    RUN_WITHIN_S,
    DeviceOperation,
    HistoryQuery,
)
from gitops_ctl.api.view import view_as
from gitops_ctl.core.conditions import format_list, get_ready_condition
from gitops_ctl.core.errors import BlockedError, GitopsError, NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.repository.git_cli import run_git_unattended
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.history.index_cache import link_cached_index
from gitops_ctl.devices.config.history.location import open_location
from gitops_ctl.devices.config.history.model import HistoryAnswer, HistoryGap
from gitops_ctl.devices.config.history.queries import (
    DEFAULT_CHANGES,
    DEFAULT_MATCHES,
    answer_query,
    require_search_text,
)
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.config.history.transfer import join_parts, parse_header
from gitops_ctl.devices.model.identity import WorkerShare
from gitops_ctl.kube.resources import DEVICE, DEVICE_OPERATION
from gitops_ctl.kube.reviews import fetch_user_info

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_POLL_S: Final = 0.1
_START_S: Final = 15.0
"""A worker that runs takes a request at once."""
_TURN_ON: Final = (
    "turn it on with `gitops-ctl down && gitops-ctl up --history local`, on a server with "
    "`sudo gitops-ctl server install --history local`, or with the chart value managedTopology.options.history=local"
)


class WorkerSilent(BlockedError):
    """The network worker did not answer in time."""


class HistoryReader:
    """Lists, searches and fetches the configuration history of the devices in `namespace`, or in all if it is empty.

    It asks the network workers through `client`, and falls back to `locations`, which are directories or Git URLs.
    Without a `client`, only those are read.
    """

    def __init__(
        self,
        client: KubeClient | None,
        namespace: str,
        *,
        locations: Sequence[str] = (),
        git: Callable[..., str] = run_git_unattended,
    ) -> None:
        self._client = client
        self._namespace = namespace
        self._locations = locations
        self._git = git

    async def list_changes(
        self, names: Sequence[str] = (), *, since: datetime | None = None, limit: int = DEFAULT_CHANGES
    ) -> HistoryAnswer:
        """Return the history entries of the devices `names`, or of all, the newest first; raises GitopsError."""
        start = to_rfc3339(since) if since else None
        return await self._answer(HistoryQuery(read="Changes", devices=tuple(names), since=start, limit=limit))

    async def search(self, text: str, names: Sequence[str] = (), *, limit: int = DEFAULT_MATCHES) -> HistoryAnswer:
        """Search the latest configurations of these devices, or of all that are not retired; raises GitopsError."""
        require_search_text(text)
        return await self._answer(HistoryQuery(read="Search", devices=tuple(names), text=text, limit=limit))

    async def open_device(self, name: str, scratch: Path) -> HistoryRepository:
        """Return a repository with a device's history: from the first of the locations, or else from the worker.

        `scratch` is an empty directory for what is fetched. The repository may have no entry for the device.
        """
        if self._locations:
            device = NamespacedName(self._namespace or "*", name)
            return await asyncio.to_thread(open_location, self._locations[0], device, scratch, self._git)
        return (await self.fetch_device(name, scratch))[0]

    async def fetch_device(
        self, name: str, scratch: Path, *, refresh: bool = False
    ) -> tuple[HistoryRepository, tuple[HistoryGap, ...]]:
        """Copy a device's history from the worker into a repository in `scratch`.

        Returns it, and the reasons why it may be incomplete. With `refresh`, the worker first reads the device.
        """
        query = HistoryQuery(read="Branch", devices=(name,), refresh=refresh)
        answers = [await self.ask_worker(namespace, name, query) for namespace in await self._list_namespaces()]
        repository = HistoryRepository(scratch)
        await asyncio.to_thread(repository.import_branches, *(answer.pack for answer in answers if answer.pack))
        return repository, tuple(gap for answer in answers for gap in answer.gaps)

    async def _answer(self, query: HistoryQuery) -> HistoryAnswer:
        try:
            answers = await self._ask_workers(query)
        except GitopsError as error:
            if not self._locations:
                raise
            gap = HistoryGap(
                None, "WorkerNotAsked", f"this is a stored copy, which may be out of date: {error.message}"
            )
            answers = [HistoryAnswer(gaps=(gap,)), *await asyncio.to_thread(self._read_locations, query)]
        answer = _merge(answers, limit=query.limit)
        known = {device.name for device in (*answer.searched, *(gap.device for gap in answer.gaps)) if device}
        if unknown := [name for name in query.devices if name not in known]:
            hint = "`gitops-ctl status` lists the devices; a renamed device has its history under the new name"
            raise NotFound(f"the history has no device {format_list(unknown)}", hint=hint)
        return answer

    def _read_locations(self, query: HistoryQuery) -> list[HistoryAnswer]:
        answers = []
        namespace = self._namespace
        for location in self._locations:
            with tempfile.TemporaryDirectory(prefix="gitops-ctl-history-") as scratch:
                repository = open_location(location, NamespacedName("*", ""), Path(scratch), self._git)
                if query.read == "Search" and repository.path == Path(scratch):
                    link_cached_index(repository, location)
                answers.append(answer_query(repository, query, lambda key: namespace in ("", key.namespace)))
        return answers

    async def _ask_workers(self, query: HistoryQuery) -> list[HistoryAnswer]:
        """Send a query to every network worker of each namespace, and return their answers.

        A request goes to the worker of the device that it names, so each worker is reached by a made-up device name
        that is assigned to it. The first answer tells how many workers there are.
        """
        answers = []
        for namespace in await self._list_namespaces():
            answers.append(first := await self.ask_worker(namespace, "history", query))
            for share in (WorkerShare(number + 1, first.workers) for number in range(first.workers)):
                if not share.has("history"):
                    name = next(filter(share.has, map("history-{}".format, itertools.count())))
                    answers.append(await self.ask_worker(namespace, name, query))
        return answers

    async def _list_namespaces(self) -> list[str]:
        if self._namespace:
            return [self._namespace]
        listed = await self._require_client().collect(
            DEVICE.path(""), keep=lambda obj: get_str(obj, "metadata", "namespace"), metadata_only=True
        )
        if not listed.items:
            raise NotFound("there is no device yet", hint="start with `gitops-ctl onboard`")
        return sorted(set(listed.items))

    async def ask_worker(self, namespace: str, device: str, query: HistoryQuery) -> HistoryAnswer:
        """Send a query to the network worker that has the device of this name, and return its whole answer."""
        user = get_str(await fetch_user_info(self._require_client()), "username")
        outputs = [await self._run_operation(NamespacedName(namespace, device), user, query)]
        digest, count = parse_header(outputs[0])
        for part in range(1, count):
            rest = HistoryQuery(read="Part", answer=digest, part=part)
            outputs.append(await self._run_operation(NamespacedName(namespace, device), user, rest))
        return join_parts(outputs)

    async def _run_operation(self, device: NamespacedName, user: str, query: HistoryQuery) -> str:
        client = self._require_client()
        gvk = DEVICE_OPERATION.gvk
        spec: JsonObject = {
            "deviceRef": {"name": device.name},
            "operation": {"kind": "History", "commands": ["history"], "history": query.to_dict()},
            "requestedBy": user,
            "ttlSecondsAfterFinished": HISTORY_KEEP_S,
        }
        body: JsonObject = {
            "apiVersion": gvk.api_version,
            "kind": gvk.kind,
            "metadata": {"generateName": "history-"},
            "spec": spec,
        }
        operation = await client.create(DEVICE_OPERATION.path(device.namespace), body)
        started_s = client.clock.boot_s()
        while not (status := view_as(DeviceOperation, operation).status).completion_time:
            limit_s = RUN_WITHIN_S if status.phase else _START_S
            if client.clock.boot_s() - started_s >= limit_s:
                raise WorkerSilent(
                    f"the network worker did not answer in {limit_s:g} s", hint="see `gitops-ctl doctor`"
                )
            await client.clock.sleep(_POLL_S)
            operation = await client.get(DEVICE_OPERATION.path(*NamespacedName.from_object(operation)))
        if status.phase != "Succeeded":
            is_off = get_str(get_ready_condition(operation), "reason") == HISTORY_OFF
            hint = _TURN_ON if is_off else "run the command again, or see `gitops-ctl doctor`"
            raise BlockedError(status.message, hint=hint)
        return "".join(item.output for item in status.outputs)

    def _require_client(self) -> KubeClient:
        if self._client is None:
            raise BlockedError("the network worker was not asked")
        return self._client


def _merge(answers: Sequence[HistoryAnswer], *, limit: int) -> HistoryAnswer:
    """Join the answers of several workers or locations, each about its own devices, into one."""
    changes = [change for answer in answers for change in answer.changes]
    changes.sort(key=lambda change: change.entry.at, reverse=True)
    matches = sorted((match for answer in answers for match in answer.matches), key=lambda match: match.device)
    return replace(
        answers[0],
        searched=tuple(sorted(device for answer in answers for device in answer.searched)),
        changes=tuple(changes[:limit]),
        matches=tuple(matches[:limit]),
        match_count=sum(answer.match_count for answer in answers),
        matching_devices=sum(answer.matching_devices for answer in answers),
        merged_count=sum(answer.merged_count for answer in answers),
        line_count=sum(answer.line_count for answer in answers),
        without_command=sum(answer.without_command for answer in answers),
        # Answers that each fit the limit can exceed it together.
        is_cut=any(answer.is_cut for answer in answers) or max(len(changes), len(matches)) > limit,
        gaps=tuple(gap for answer in answers for gap in answer.gaps),
        # The whole is complete only as far as its oldest part.
        complete_until=min(filter(None, (answer.complete_until for answer in answers)), default=None),
    )
