"""The page of one commit: who signed it, what it changed on which device, and how far it got."""

import re
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.jobs.state import CommitStage, Key
from gitops_ctl.kube import resources
from gitops_ctl.web.changes import group_changes
from gitops_ctl.web.commit_progress import CommitDevice, count_stages
from gitops_ctl.web.commits import CommitRow
from gitops_ctl.web.page_request import PAGE_SIZE, PageRequest, Values, select_page
from gitops_ctl.workflows.changes.cluster_view import get_accepted_commit

_COMMIT_ID: Final = re.compile(r"[0-9a-f]{7,64}")


async def build_commit(request: PageRequest) -> Values:
    """Return the values of a commit's page: its signer, its changes, and how far it got on each device.

    Raises NotFound if no source has the commit, and Forbidden if the user may not list sources.
    """
    key, row = await _find_commit(request)
    state = request.state
    item = request.get_summary(resources.GIT_SOURCE, key)
    content = await request.reader.read_commit_content(request.get_object(resources.GIT_SOURCE, key), row.commit)
    changes = content.changes
    devices = state.commits.list_devices(key, row, changes.specs if changes else None, content.later)
    named = [device for device in devices if device.device == request.query.get("q")]  # sw1, without sw10
    page = select_page(named or devices, request.query, lambda device: f"{device.device} {device.stage or ''}")
    specs = [device.spec for device in page.rows if device.spec is not None]
    shown = await request.reader.show_changes(changes, specs) if changes else []
    files = changes.specs.files if changes else ()
    tracked = state.commits.track(key, row)
    holders = [
        await request.reader.read_commit(request.get_object(resources.GIT_SOURCE, key), commit)
        or CommitRow(commit, "", "")
        for commit in tracked.held_by
    ]
    return {
        "item": item,
        "commit": replace(tracked, stages=count_stages(device.stage for device in devices)),
        "waits": state.list_waits(*_list_causes(request, key, row, devices), *tracked.undelivered),
        "holders": holders,
        "notice": content.notice,
        "page": page,
        "groups": group_changes(
            [(spec.device, change) for spec, change in zip(specs, shown, strict=True) if change.lines]
        ),
        "files": files[:PAGE_SIZE],
        "file_count": len(files),
    }


def _list_causes(
    request: PageRequest, source: Key, row: CommitRow, devices: Sequence[CommitDevice]
) -> list[JsonObject]:
    """Return the summaries of the objects that may explain why a commit has not reached its devices.

    That is its GitSource if the commit is rejected, waiting or stale; else the source's Syncs if a device is waiting.
    """
    item = request.get_summary(resources.GIT_SOURCE, source)
    if row.ready == "False" or row.verdict == "Waiting" or row.is_stale:
        return [item]
    is_waiting = any(device.stage is CommitStage.WAITING for device in devices)
    return request.list_syncs(source) if is_waiting else []


async def _find_commit(request: PageRequest) -> tuple[Key, CommitRow]:
    """Return the GitSource's key and the row of the commit that the page's path names; raises NotFound or Forbidden.

    Several sources may follow one repository. The one in the query is tried first, then those of the commit's devices.
    """
    snapshot = request.state.snapshot
    commit = request.key[1].lower()
    if resources.GIT_SOURCE in snapshot.forbidden:
        raise Forbidden("you may not list gitsources", hint="see the note above")
    sources = snapshot.get_objects(resources.GIT_SOURCE)
    owners = request.state.commits.find_sources(commit)
    keys = sorted(sources, key=lambda key: ("/".join(key) != request.query.get("source"), key not in owners))
    if _COMMIT_ID.fullmatch(commit):
        for key in keys:
            if (row := await request.reader.read_commit(sources[key], commit)) is not None:
                return key, row
            if key in owners:  # there is no checkout, but the manager grants only what it has accepted
                return key, CommitRow(
                    commit, "Accepted", "True", later=frozenset({get_accepted_commit(sources[key])} - {commit})
                )
    hint = "start `gitops-ctl ui` in a clone that has it, or pass one with `-C DIRECTORY`"
    raise NotFound(f"no source is known to have the commit {commit[:64]}", hint=hint)
