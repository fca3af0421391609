"""Find the rights that the manager lacks for the check of a pull request, and the commands that give them."""

import shlex
from collections.abc import Iterator
from contextlib import contextmanager

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.core.json_value import get_str
from gitops_ctl.git.source.checks.model import FailedRead
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.resources import CONFIG_MAP, Resource
from gitops_ctl.kube.reviews import fetch_user_info


class DeniedReads:
    """Collects the reads that the server denies, so that one comment names all missing rights."""

    def __init__(self, client: KubeClient) -> None:
        self._client = client
        self._denied: list[tuple[Resource, str]] = []

    @contextmanager
    def record(self, resource: Resource, namespace: str = "") -> Iterator[None]:
        """End the block if its read is denied, or if the kind is not installed."""
        try:
            yield
        except NotFound:
            pass
        except Forbidden:
            self._denied.append((resource, namespace))

    async def describe(self) -> FailedRead | None:
        """Return the missing rights with their commands, or None if the check has seen all that exists."""
        if not self._denied:
            return None
        # The server also denies a kind that is not installed. That has no objects to miss.
        served = (await RestMapper(self._client).get_discovery()).preferred
        denied = [(resource, namespace) for resource, namespace in self._denied if resource.gvk.group_kind in served]
        if not denied:
            return None

        user = get_str(await fetch_user_info(self._client), "username")
        commands = (command for resource, namespace in denied for command in _list_grants(resource, namespace, user))
        names = format_list(sorted({resource.plural for resource, _ in denied}))
        return FailedRead(f"the manager may not read {names}", tuple(dict.fromkeys(commands)))


def _list_grants(resource: Resource, namespace: str, user: str) -> Iterator[str]:
    name = f"gitops-ctl-check-{resource.plural}"
    qualified = ".".join(filter(None, (resource.plural, resource.gvk.group)))
    yield shlex.join(("kubectl", "create", "clusterrole", name, "--verb=get,list", f"--resource={qualified}"))
    # The ConfigMaps of other namespaces are none of the manager's business.
    binding = ("rolebinding", "-n", namespace) if resource == CONFIG_MAP else ("clusterrolebinding",)
    yield shlex.join(("kubectl", "create", *binding, name, f"--clusterrole={name}", f"--user={user}"))
