"""Waits until a new practice site is as its repository says, so that the user's first look shows no trouble."""

from typing import Final

from gitops_ctl.api.names import VERDICT_FIELD
from gitops_ctl.core.json_value import get_object, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import GIT_SOURCE, IOSXE_CONFIG, SYNC, TALOS_CLUSTER
from gitops_ctl.lab.demo.driver import poll_until, require
from gitops_ctl.lab.demo.repository import DEVICE_NAMESPACE

_KINDS: Final = (GIT_SOURCE, SYNC, IOSXE_CONFIG, TALOS_CLUSTER)


async def wait_until_ready(client: KubeClient) -> None:
    """Return once the repository is applied, and the switches and the Talos cluster are Ready.

    Raises:
        TerminalError: LOCAL_SYSTEM, on a timeout. The message says what is not ready, and why.
    """

    async def is_ready() -> bool:
        return not await _list_problems(client)

    if not await poll_until(is_ready, clock=client.clock):
        problems = await _list_problems(client)
        require(not problems, "; ".join(problems))


async def _list_problems(client: KubeClient) -> list[str]:
    problems = []
    for kind in _KINDS:
        objects = (await client.list_all(kind.path(DEVICE_NAMESPACE))).items
        if not objects:
            problems.append(f"there is no {kind.gvk.kind}")
        for obj in objects:
            verdict = get_object(obj, "status", VERDICT_FIELD)
            if get_str(verdict, "ready") != "True":
                name = get_str(obj, "metadata", "name")
                problems.append(f"{kind.gvk.kind} {name} is not ready: {get_str(verdict, 'message')}")
    return problems
