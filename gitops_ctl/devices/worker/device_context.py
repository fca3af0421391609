"""The worker's state for one device, and the dependencies that all devices share.

Each device has its own tasks and lock, so a hanging device delays no other. Rotating a Secret aborts the read-only
sessions of its devices. A request that was already sent is never aborted; its outcome is observed with the new
credential.
"""

import asyncio
import math
from collections.abc import Callable, Coroutine
from dataclasses import dataclass, field
from typing import Any

from gitops_ctl.api.names import ANNOTATION_SSH_PORT, FIELD_MANAGER_DEVICE_WORKER
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, Unavailable
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_str
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.devices.access.accounts.guard import AccountGuard
from gitops_ctl.devices.access.credentials import SshEndpoint
from gitops_ctl.devices.access.gnoi.client import SoftwareSessionFactory
from gitops_ctl.devices.access.images.sources import ImageSources
from gitops_ctl.devices.access.images.spool import ImageSpool
from gitops_ctl.devices.access.journal.store import ClaimJournal
from gitops_ctl.devices.access.lab_clients import LabShell
from gitops_ctl.devices.access.netconf.device_sessions import DeviceSessions
from gitops_ctl.devices.access.shell import DeviceShell, ShellFactory
from gitops_ctl.devices.model.device import Device, decode_device
from gitops_ctl.devices.model.health import DEFAULT_OBSERVATION_AGE_S
from gitops_ctl.devices.model.identity import WorkerShare
from gitops_ctl.devices.model.jump_host import list_secret_names
from gitops_ctl.devices.model.routes import SiteNeeds
from gitops_ctl.devices.model.worker_revision import DeviceSecrets, worker_revision
from gitops_ctl.devices.worker.change_progress import ChangeProgress
from gitops_ctl.devices.worker.credentials import DeviceCredentials, build_credentials
from gitops_ctl.devices.worker.identity import WorkerIdentity
from gitops_ctl.devices.worker.sample_requests import SampleRequests
from gitops_ctl.devices.worker.sample_turns import SampleTurns
from gitops_ctl.devices.worker.secret_reader import ObservedSecret, SecretReader
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import DEVICE
from gitops_ctl.kube.runtime.status import Precondition, patch_status

_MAX_PROBLEM_LENGTH = 256


@dataclass(frozen=True, slots=True, kw_only=True)
class DeviceWorkerIntervals:
    """The intervals of a device worker, in seconds.

    Attributes:
        worker_poll_s: between polls of anything that is waiting, and before a retry.
        preflight_s: between repeats of a preflight.
        secrets_s: between reads of the Secrets, even without a sign of change.
        heartbeat_s: between the node worker's observations of each device.
        lease_s: between renewals of each Node's Lease.
        spread_s: the first observations are spread over this time, to avoid a burst at startup.
    """

    worker_poll_s: float = 15.0
    preflight_s: float = 3600.0
    secrets_s: float = 300.0
    heartbeat_s: float = 60.0
    lease_s: float = 10.0
    spread_s: float = 10.0


@dataclass(frozen=True, slots=True, kw_only=True)
class DeviceWorkerDependencies:
    """The dependencies that the node worker and the network worker share.

    Attributes:
        template_digest: the digest of this worker's Pod template.
        lease_namespace: the namespace of the mutation Leases.
        count_result: called after each task with its name and whether it succeeded.
        accounts: counts the failed logins of each account.
    """

    client: KubeClient
    namespace: str
    identity: WorkerIdentity
    template_digest: str
    secrets: SecretReader
    lease_namespace: str
    intervals: DeviceWorkerIntervals = field(default_factory=DeviceWorkerIntervals)
    count_result: Callable[[str, bool], None] = lambda _task, _succeeded: None
    accounts: AccountGuard | None = None

    @property
    def clock(self) -> Clock:
        return self.client.clock

    async def patch_device_status(self, device: Device, patch: JsonObject) -> None:
        """Patch a CiscoDevice's status even if it changed since it was read. Only for fields with no other writer."""
        path = DEVICE.path(device.namespace, device.name)
        read = Precondition(device.uid, None)
        await patch_status(self.client, path, read, patch, manager=FIELD_MANAGER_DEVICE_WORKER)

    def get_device_path(self, key: NamespacedName) -> str:
        """Return the API path of a CiscoDevice."""
        return DEVICE.path(*key)

    def create_context(self, key: NamespacedName, *, get_cached: Callable[[], JsonObject | None]) -> DeviceContext:
        """Create the context of a device. `get_cached` returns the device from the informer's cache."""
        return DeviceContext(
            key,
            get_cached=get_cached,
            secrets=self.secrets,
            template_digest=self.template_digest,
            accounts=self.accounts,
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class NetworkWorkerDependencies(DeviceWorkerDependencies):
    """The dependencies of the network worker.

    Attributes:
        share: the devices that it serves.
        changes: the configuration changes that are under way.
        read_only: never claim anything.
        block_on_unsaved: unsaved configuration blocks an upgrade instead of causing a warning.
        freshness_s: the fleet policy's maximum age of a sample, in seconds.
        allowed_networks: the private networks that image servers may be in, for the worker report.
        new_id: returns UUIDs for session tokens.
        open_shell: creates the client for SCP and commands. The default reaches no device.
    """

    netconf: DeviceSessions
    gnoi: SoftwareSessionFactory
    journal: ClaimJournal
    spool: ImageSpool
    sources: ImageSources
    new_id: Callable[[], str]
    open_shell: ShellFactory = LabShell
    share: WorkerShare = field(default_factory=WorkerShare)
    changes: ChangeProgress = field(default_factory=ChangeProgress)
    sample_turns: SampleTurns = field(default_factory=SampleTurns)
    site_needs: SiteNeeds = field(default_factory=SiteNeeds)
    read_only: bool = False
    block_on_unsaved: bool = True
    freshness_s: int = DEFAULT_OBSERVATION_AGE_S
    allowed_networks: tuple[str, ...] = ()

    def open_device_shell(self, credentials: DeviceCredentials) -> DeviceShell | None:
        """Return the shell of a device, or None if it has no usable one. It does not connect yet."""
        if credentials.shell is None:
            return None
        return self.open_shell(credentials.shell)


class DeviceContext:
    """The worker's state for one CiscoDevice.

    Attributes:
        lock: held during every session with the device, except for an install stream, the steps of applications, the
            subscription of the history, and the guests of `DeviceSessions`.
        credentials: the loaded credentials; None before the first load.
        write_lease: the mutation Lease as the last configuration write left it, which saves the next one a read.
        samples: the samples that are to be taken before their turn.
        written_until_s: when the last configuration write ended; infinite during one.
    """

    def __init__(
        self,
        key: NamespacedName,
        *,
        get_cached: Callable[[], JsonObject | None],
        secrets: SecretReader,
        template_digest: str,
        accounts: AccountGuard | None = None,
    ) -> None:
        """Create the state of one device. `get_cached` returns the device from the informer's cache."""
        self.key = key
        self.lock = asyncio.Lock()
        self.credentials: DeviceCredentials | None = None
        self.write_lease: JsonObject = EMPTY
        self.written_until_s = -math.inf
        self.samples = SampleRequests()
        self.on_reload: Callable[[], None] = lambda: None
        """Called when different credentials were loaded."""
        self.on_new_login: Callable[[], None] = lambda: None
        """Called when a changed Secret has replaced the NETCONF login."""
        self.login_changes = 0
        self._get_cached = get_cached
        self._secrets = secrets
        self._accounts = accounts
        self._login_request = ""
        self._template_digest = template_digest
        self._input_key: tuple[str, int, tuple[str, ...]] | None = None
        self._parsed: tuple[str, Device] | None = None
        self._outdated = asyncio.Event()

    @property
    def device(self) -> Device | None:
        """The cached device, or None if it does not exist."""
        obj = self._get_cached()
        if obj is None:
            return None
        version = get_str(obj, "metadata", "resourceVersion")
        if self._parsed is None or self._parsed[0] != version:
            self._parsed = version, decode_device(obj)
        return self._parsed[1]

    async def reload_credentials(self) -> DeviceCredentials:
        """Read the device's Secrets again. If they changed, open read-only sessions are aborted.

        Raises:
            GitopsError: a Secret cannot be read. If none was loaded before, `credentials` reports the problem.
        """
        device = self.device
        if device is None:
            raise Unavailable(f"CiscoDevice {self.key} does not exist")
        secrets: dict[str, ObservedSecret | None] = {}
        try:
            for name in list_secret_names(device.spec):
                secrets[name] = await self._secrets.read(name)
        except GitopsError as error:
            if self.credentials is None or self._input_key is None or self._input_key[0] != device.uid:
                self._set_credentials(_build_unreadable_credentials(error, self._template_digest), input_key=None)
            raise
        versions = tuple(map(_get_version, secrets.values()))
        # An annotation does not change the generation.
        input_key = (device.uid, device.generation, (*versions, device.annotations.get(ANNOTATION_SSH_PORT, "")))
        if self.credentials is None or self._input_key != input_key:
            return self._set_credentials(
                build_credentials(device, secrets, template_digest=self._template_digest, accounts=self._accounts),
                input_key=input_key,
            )
        return self.credentials

    async def reload_or_keep(self) -> tuple[DeviceCredentials, GitopsError | None]:
        """Reload the device's credentials, and return them with None, or the current ones with the error of the reload.

        The error is raised if there are no credentials to return.
        """
        try:
            return await self.reload_credentials(), None
        except GitopsError as error:
            if self.credentials is None:
                raise
            return self.credentials, error

    def allow_one_login(self, endpoint: SshEndpoint, request: str) -> None:
        """Allow one login with a rejected password, at the device and its jump host, once for each `request`."""
        if request == self._login_request:
            return
        self._login_request = request
        for server in (endpoint, endpoint.jump_host):
            if server is not None and server.login.turns is not None:
                server.login.turns.allow_one_try()

    async def run_until_rotated[T](self, coroutine: Coroutine[Any, Any, T]) -> T:
        """Await a read of the device, and abort it if new credentials are loaded. Never use it to change the device.

        Raises:
            Unavailable: the read was aborted.
        """
        task = asyncio.ensure_future(coroutine)
        outdated = asyncio.ensure_future(self._outdated.wait())
        try:
            await asyncio.wait({task, outdated}, return_when=asyncio.FIRST_COMPLETED)
            if not task.done():
                raise Unavailable("the session was aborted because the device's Secrets changed", subject=str(self.key))
            return task.result()
        finally:
            await cancel_tasks(task, outdated)

    def _set_credentials(
        self, credentials: DeviceCredentials, *, input_key: tuple[str, int, tuple[str, ...]] | None
    ) -> DeviceCredentials:
        old = self.credentials
        self.credentials = credentials
        self._input_key = input_key
        if (
            old
            and old.device_version == credentials.device_version
            and credentials.endpoint not in (None, old.endpoint)
        ):
            self.login_changes += 1
            self.on_new_login()
        self._outdated.set()
        self._outdated = asyncio.Event()
        self.on_reload()
        return credentials


def _build_unreadable_credentials(error: GitopsError, template_digest: str) -> DeviceCredentials:
    revision = worker_revision(template_digest=template_digest, credential="", tls="", provisioning="")
    problem = f"{error.code.label} {error.reason}: the device's Secrets cannot be read: {error.message}"
    return DeviceCredentials(revision, DeviceSecrets("", "", ""), None, None, problem[:_MAX_PROBLEM_LENGTH])


def _get_version(secret: ObservedSecret | None) -> str:
    return secret.version if secret is not None else ""


def require_endpoint(credentials: DeviceCredentials | None, *, subject: str) -> SshEndpoint:
    """Return the NETCONF endpoint.

    Raises:
        Unavailable: the credentials are unusable or not loaded yet.
    """
    if credentials is None or credentials.endpoint is None:
        problem = credentials.problem if credentials is not None else "the device's Secrets are not loaded yet"
        raise Unavailable(problem, code=ErrorCode.NETCONF_UNAVAILABLE, subject=subject)
    return credentials.endpoint
