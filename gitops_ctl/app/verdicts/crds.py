"""Find out whether the cluster's CRD of a kind is ours, so that its objects get a stored verdict."""

import asyncio
import enum
import math
from typing import Final

import structlog

from gitops_ctl.api.names import OUR_GROUPS
from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CRDS_PATH, Resource, is_own_crd

CRD_RETRY_S: Final = 300.0

log = structlog.get_logger(__name__)


class CrdState(enum.Enum):
    """What the manager may do with the objects of a kind."""

    CURRENT = enum.auto()
    WITHOUT_VERDICT = enum.auto()
    """They are judged for metrics and notifications only. The CRD cannot be read, or is Kueue's."""
    FOREIGN = enum.auto()
    """They are left alone. Another program, such as GPUStack, has its CRD under the name of ours."""


class CrdStates:
    """Reads each CRD once, and again now and then unless it is current."""

    def __init__(self, client: KubeClient) -> None:
        self._client = client
        self._known: dict[Resource, tuple[CrdState, float]] = {}
        self._reading = asyncio.Lock()

    async def fetch(self, resource: Resource) -> CrdState:
        if resource.gvk.group not in OUR_GROUPS:
            return CrdState.WITHOUT_VERDICT
        async with self._reading:
            now_s = self._client.clock.boot_s()
            state, read_s = self._known.get(resource, (CrdState.WITHOUT_VERDICT, -math.inf))
            if state is not CrdState.CURRENT and now_s - read_s >= CRD_RETRY_S:
                state = await self._read(f"{resource.plural}.{resource.gvk.group}")
                self._known[resource] = (state, now_s)
        return state

    async def _read(self, name: str) -> CrdState:
        try:
            crd = await self._client.get(f"{CRDS_PATH}/{name}")
        except (Forbidden, NotFound) as error:
            log.warning("verdicts are not stored", crd=name, error=error.message)
            return CrdState.WITHOUT_VERDICT
        return CrdState.CURRENT if is_own_crd(crd) else CrdState.FOREIGN
