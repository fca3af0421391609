"""Checks that a commit's resolved files match its Network as Code data."""

from pathlib import Path

import msgspec

from gitops_ctl.api.gitops.git_source import MAX_STALE_CONFIGS
from gitops_ctl.core.conditions import LIST_LIMIT, MESSAGE_LIMIT, truncate
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.git.source.stale_request import MAX_CACHE_BYTES, StaleReport, StaleRequest
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache
from gitops_ctl.workflows.projects.stale import find_stale_in_tree
from gitops_ctl.workflows.projects.trees import open_commit_tree


def check_commit(request: StaleRequest) -> StaleReport:
    """Report the resolved files of a commit that no longer match the Network as Code data they are generated from.

    The report also carries the resolver's cache for the next request, unless that is too large.
    """
    cache = msgspec.json.decode(request.cache, type=ResolveCache) if request.cache else ResolveCache(validates=False)
    with ObjectStore.open(Path(request.repository)) as store:
        # These two requests are rare, and their modules would add a fifth to the check of each commit.
        if request.held_files:
            from gitops_ctl.devices.config.outages.data_commits import SuspectCommit  # noqa: PLC0415
            from gitops_ctl.workflows.changes.data_commits import find_data_commits  # noqa: PLC0415

            suspect = SuspectCommit(request.commit, request.held_files, request.held_interfaces)
            return StaleReport((), data_commits=find_data_commits(store, suspect, cache))
        if request.plans_resolve:
            from gitops_ctl.app.stale_files.resolve_plan import plan_resolve  # noqa: PLC0415

            return StaleReport((), resolve=plan_resolve(store, request.commit, cache))

        stale = find_stale_in_tree(open_commit_tree(store, request.commit), cache)
    messages = tuple(truncate(item.message, limit=MESSAGE_LIMIT) for item in stale[:LIST_LIMIT])
    configs = tuple(name for item in stale for name in item.configs)[:MAX_STALE_CONFIGS]
    encoded = msgspec.json.encode(cache)
    return StaleReport(messages, encoded.decode() if len(encoded) <= MAX_CACHE_BYTES else "", configs)
