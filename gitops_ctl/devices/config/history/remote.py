"""Pushes the branches of the configuration history to a Git server. It never rewrites a branch there."""

import asyncio
import tempfile
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from gitops_ctl.api.names import HISTORY_SECRET
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.remote.push import PushRequest
from gitops_ctl.core.repository.remote.transport import ChildTransport, Credentials, FetchRequest, Ref
from gitops_ctl.core.repository.url import GitUrl
from gitops_ctl.devices.config.history.branches import FILE_NAME, LINES_FILE, format_branch
from gitops_ctl.devices.config.history.git_files import UNKNOWN_ID
from gitops_ctl.devices.config.history.packing import open_scratch
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.worker.secret_reader import SecretReader


class HistoryRemote:
    """Pushes the history to one Git server. Its Secret is read for each push, so a new credential needs no restart."""

    def __init__(self, repository: HistoryRepository, url: GitUrl, secrets: SecretReader) -> None:
        self._repository = repository
        self._url = url
        self._secrets = secrets
        self._transport = ChildTransport()

    async def push(self, device: NamespacedName) -> None:
        """Push a device's history branch to the Git server; raises GitopsError.

        If the server has entries that are missing here, they are fetched, and the local ones are rebased onto them
        first. That happens after the loss of a volume, or if another worker had the device. A damaged branch is
        not pushed, and raises HistoryDamaged.
        """
        repository = self._repository
        request = await self._build_request(device)
        tip = await asyncio.to_thread(repository.find_tip, device)
        theirs = (await self._transport.resolve(request)).commit
        if not tip or theirs == tip:
            return

        # From a copy, because libgit2 reads the tip of every branch that the server has, and one may be damaged.
        with open_scratch() as copy:
            if not await asyncio.to_thread(repository.copy_unpushed, device, tip, theirs, copy):
                theirs, tip = await self._continue_remote(device, request)
                await asyncio.to_thread(repository.copy_unpushed, device, tip, theirs, copy)
            if theirs != tip:
                protected = replace(request, repository=copy.path, ref=Ref("branch", "main"))
                refspec = f"{tip}:{request.ref.full}"
                await self._transport.push(PushRequest(protected, refspec, theirs, None, (FILE_NAME, LINES_FILE)))

    async def _continue_remote(self, device: NamespacedName, request: FetchRequest) -> tuple[str, str]:
        """Fetch a device's branch, put the local entries after it, and return the remote's tip and the new one."""
        with tempfile.TemporaryDirectory(prefix="gitops-ctl-history-") as clone:
            # The remote does not have `known`, so the fetch goes back to the first entry.
            fetched = await self._transport.fetch(replace(request, repository=Path(clone), known=UNKNOWN_ID))
            tip = await asyncio.to_thread(self._repository.continue_from, device, Path(clone), fetched.tip)
        return fetched.tip, tip

    async def _build_request(self, device: NamespacedName) -> FetchRequest:
        secret = await self._secrets.read(HISTORY_SECRET)
        data = secret.data if secret else {}
        return FetchRequest(
            self._url,
            self._repository.path,
            Ref("branch", format_branch(device)),
            credentials=_build_credentials(data),
            ca=data.get("ca.crt"),
            known_hosts=data.get("known_hosts"),
        )


def _build_credentials(data: Mapping[str, bytes]) -> Credentials | None:
    """Return the Git credentials in a Secret's data, or None. The keys are those of a GitSource's Secret."""
    username, password, token, identity = (
        data.get(key, b"").decode(errors="replace") for key in ("username", "password", "bearerToken", "identity")
    )
    if identity:
        return Credentials(ssh_private_key=identity, passphrase=password.strip())
    return Credentials(username.strip(), password.strip(), token.strip()) if password or token else None
