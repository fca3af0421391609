"""Discover whether Kueue and Node Feature Discovery are installed at supported versions.

A kind that is not served is not watched. Its API group is polled with one request at a time, and rarely while
scheduling is not in use.
"""

from typing import Any, Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, NotFound
from gitops_ctl.core.json_value import get_objects, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import KUEUE_GROUP, KUEUE_VERSION
from gitops_ctl.kube.runtime.informer import Informer, InformerState

UNKNOWN: Final = "not discovered yet"
NOT_INSTALLED: Final = "not installed"
FORBIDDEN: Final = "the manager may not read it"


class OptionalApi:
    """Tracks whether the cluster serves an optional API group, such as Kueue's, and holds the informers of its kinds.

    Attributes:
        state: why the group is unavailable; empty if it is available.
        problem: the error code of a state that waiting does not fix; otherwise None.
    """

    def __init__(self, client: KubeClient, informers: tuple[Informer[Any], ...]) -> None:
        self.informers = informers
        self.state = UNKNOWN
        self.problem: ErrorCode | None = None
        self._client = client
        self._group = informers[0].resource.gvk.group
        self._version = informers[0].resource.gvk.version

    @property
    def is_absent(self) -> bool:
        """True if the group is known to be missing, or served only at other versions, so that it has no objects."""
        return self.state not in ("", UNKNOWN, FORBIDDEN)

    async def discover(self) -> bool:
        """Ask the API server whether it serves every kind of the informers, update `state`, and return the answer.

        A request that fails, other than with "not found", returns False and leaves the state unchanged.
        """
        try:
            served = await self._client.get(f"/apis/{self._group}/{self._version}")
        except NotFound:
            await self._discover_other_versions()
            return False
        except GitopsError:
            return False
        plurals = {get_str(entry, "name") for entry in get_objects(served, "resources")}
        is_complete = {informer.resource.plural for informer in self.informers} <= plurals
        self.state = UNKNOWN if is_complete else NOT_INSTALLED
        self.problem = None
        return is_complete

    def refresh_state(self) -> None:
        """Mark the group as available once all its informers have synced, or as forbidden if one may not list."""
        states = {informer.health.state for informer in self.informers if not informer.synced.is_set()}
        if not states:
            self.state = ""
        elif InformerState.FORBIDDEN in states:
            self.state = FORBIDDEN

    def is_gone(self) -> bool:
        """Return True if a running informer found that its kind is no longer served."""
        return any(informer.health.state is InformerState.ABSENT for informer in self.informers)

    async def _discover_other_versions(self) -> None:
        """Mark the group as not installed or, for a Kueue that is served only at other versions, as unsupported."""
        self.state = NOT_INSTALLED
        self.problem = None
        if self._group != KUEUE_GROUP:
            return
        try:
            group = await self._client.get(f"/apis/{self._group}")
        except GitopsError:
            return
        others = ", ".join(get_str(version, "version") for version in get_objects(group, "versions"))
        if others:
            self.state = f"it serves {others} but not {KUEUE_VERSION}"
            self.problem = ErrorCode.KUEUE_VERSION_UNSUPPORTED
