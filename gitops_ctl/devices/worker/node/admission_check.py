"""Verifies that admission control confines the node worker to the status of its Nodes.

Permission on `nodes/status` also allows writing labels, and labels define a device's topology. The manager cannot test
this with a worker's token, so the worker does it with dry runs before its first write. Until the check passes, no
device becomes healthy through this worker.
"""

import asyncio
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.client import KubeClient

_POLICY: Final = "gitops-ctl-device-nodes"
_STATUS_PATCH: Final[JsonObject] = {"status": {"capacity": {"pods": "0"}}}
_LABEL_PATCH: Final[JsonObject] = {**_STATUS_PATCH, "metadata": {"labels": {"gitops-ctl.dev/admission-probe": "true"}}}


class NodeAdmissionCheck:
    """Proves once per process that this worker cannot write Node labels, using the first Node bound to it."""

    def __init__(self, client: KubeClient) -> None:
        self._client = client
        self._lock = asyncio.Lock()
        self._is_verified = False

    async def require(self, node_path: str) -> None:
        """Check with dry runs that this worker may write the Node's status, but is denied a write with a label.

        After one success, later calls do nothing.

        Raises:
            GitopsError: the check failed or could not be run.
        """
        async with self._lock:
            if not self._is_verified:
                await self._verify(node_path)
                self._is_verified = True

    async def _verify(self, node_path: str) -> None:
        await self._client.patch_merge(node_path, _STATUS_PATCH, dry_run=True, subresource="status")
        try:
            await self._client.patch_merge(node_path, _LABEL_PATCH, dry_run=True, subresource="status")
            outcome = "was admitted"
        except Refused as error:
            if _POLICY in error.message and "not labels" in error.message:
                return
            outcome = f"failed for another reason: {error.message}"
        raise BlockedError(
            f"a Node status write with a label must be denied for this worker, but it {outcome}",
            code=ErrorCode.ADMISSION_UNPROVEN,
            subject=f"ValidatingAdmissionPolicy/{_POLICY}",
        )
