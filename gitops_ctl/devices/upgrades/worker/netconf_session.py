"""The software session of a device without gNOI: the install requests over NETCONF, and files over SCP."""

import asyncio
import hashlib
from collections.abc import AsyncGenerator, Callable
from contextlib import aclosing
from typing import Final

from gitops_ctl.api.names import ANNOTATION_SSH_PORT
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import InternalError, Refused, Unavailable
from gitops_ctl.devices.access.gnoi.client import StandbyState, StandbySupervisor, VerifyResult
from gitops_ctl.devices.access.gnoi.install_stream import ImageContent, InstallParameters, InstallProgress
from gitops_ctl.devices.access.netconf.client import NetconfSession, UnusableResponse
from gitops_ctl.devices.access.operational.install import resolve_running
from gitops_ctl.devices.access.outcome import CallOutcome, CallRejected
from gitops_ctl.devices.access.rate_limiter import ByteRateLimiter
from gitops_ctl.devices.access.shell import DeviceShell
from gitops_ctl.devices.drivers.operations import INSTALL, UPGRADE, require_capability

_CHUNK_BYTES: Final = 2**20


class NetconfSoftwareSession:
    """A `SoftwareSession` on an open NETCONF session. Like the one of gNOI, it allows one mutating call."""

    def __init__(self, session: NetconfSession, shell: DeviceShell | None, *, driver: str) -> None:
        self._session = session
        self._shell = shell
        self._driver = driver
        self._runs_uncommitted = False
        self._listed_names: dict[str, str] = {}
        self._has_sent_mutation = False

    async def verify(self) -> VerifyResult:
        """Return the running version. One request reaches all supervisors, so the standby is not reported."""
        install = await require_capability(self._driver, INSTALL).read_install_state(self._session)
        version = resolve_running(install)
        if not version:
            message = f"the running version is unknown: {install.gap_summary or 'software-version names none'}"
            raise UnusableResponse(message, subject=self._session.name)

        self._runs_uncommitted = install.is_complete and not install.value.committed
        self._listed_names = {item.true_name: item.name for item in install.value.versions}
        return VerifyResult(version, "", StandbySupervisor(StandbyState.UNSUPPORTED), individual_installs=False)

    async def hash_file(self, path: str, *, limiter: ByteRateLimiter) -> str:
        """Read a file back with SCP, and return its SHA-256 in hex."""
        digest = hashlib.sha256()
        async with aclosing(require_shell(self._shell).read_file(path)) as chunks:
            async for chunk in chunks:
                digest.update(chunk)
                await limiter.acquire(len(chunk))
        return digest.hexdigest()

    async def activate(self, version: str, *, standby: bool, no_reboot: bool, operation_id: str = "") -> CallOutcome:
        """Reload the device into a version, once. Call `verify` first.

        From an uncommitted version, the only way is back to the committed one. That is an abort.
        """
        if self._has_sent_mutation or not operation_id:
            raise InternalError("a session may send only one activation, and that needs an operation ID")
        self._has_sent_mutation = True
        if standby or no_reboot:
            return CallRejected("NEEDS_GNOI", "without spec.gnoi, an activation always reloads the whole device")

        driver = require_capability(self._driver, UPGRADE)
        if self._runs_uncommitted:
            return await driver.send_abort(self._session, operation_id=operation_id)
        listed = self._listed_names.get(version, version)
        return await driver.send_activate(self._session, listed, operation_id=operation_id)


def require_shell(shell: DeviceShell | None) -> DeviceShell:
    """Return a device's shell. A device with a usable login lacks one only if its SSH port is invalid."""
    if shell is None:
        raise Unavailable(f"the annotation {ANNOTATION_SSH_PORT} of the CiscoDevice is not a port from 1 to 65535")
    return shell


async def iter_verified_chunks(
    parameters: InstallParameters,
    content: ImageContent,
    *,
    limiter: ByteRateLimiter,
    on_progress: Callable[[InstallProgress], None],
) -> AsyncGenerator[bytes]:
    """Yield an image for an upload, at the limiter's rate.

    The last chunk is held back unless the content has the expected digest, so a wrong file is never complete.

    Raises:
        Refused: IMAGE_DIGEST_MISMATCH.
    """
    mismatch = Refused("the image changed in the spool while it was sent", code=ErrorCode.IMAGE_DIGEST_MISMATCH)
    digest = hashlib.sha256()
    sent = 0
    async for chunk in content.chunks(_CHUNK_BYTES):
        await asyncio.to_thread(digest.update, chunk)
        sent += len(chunk)
        if sent >= parameters.size and digest.hexdigest() != parameters.sha256:
            raise mismatch

        await limiter.acquire(len(chunk))
        yield chunk
        on_progress(InstallProgress(sent))
    if sent != parameters.size:
        raise mismatch
