"""Finds the pull request with which the manager asks for a rollout's approval."""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.resources import PROPOSAL
from gitops_ctl.workflows.status.objects import list_visible_objects

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


async def add_pull_requests(client: "KubeClient", summaries: Sequence[JsonObject]) -> list[JsonObject]:
    """Return the summaries of rollouts, with `pullRequest` where an open one would approve the plan."""
    urls = {}
    for namespace in {get_str(item, "namespace") for item in summaries if item["phase"] == "AwaitingApproval"}:
        for proposal in await list_visible_objects(client, PROPOSAL.path(namespace)):
            if get_str(proposal, "status", "phase") == "Open":
                urls[get_str(proposal, "spec", "reason")] = get_str(proposal, "status", "url")

    found = ((item, urls.get(f"rollout-approval/{item['namespace']}/{item['name']}")) for item in summaries)
    return [{**item, "pullRequest": url} if url else item for item, url in found]
