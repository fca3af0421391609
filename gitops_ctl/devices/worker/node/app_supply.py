"""Gathers what an application step needs besides the Pod (variables, files and the package), and sends the step."""

import asyncio
import base64
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.names import ANNOTATION_SSH_PORT
from gitops_ctl.core.errors import Forbidden, GitopsError
from gitops_ctl.core.json_fields import get_str_map, get_strings
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.access.credentials import SshEndpoint, select_ssh_port
from gitops_ctl.devices.access.netconf.client import NetconfRefused, NetconfSession, UnusableResponse
from gitops_ctl.devices.access.netconf.kept_session import OpenSession
from gitops_ctl.devices.access.outcome import CallOutcome, CallRejected
from gitops_ctl.devices.access.shell import ShellFactory
from gitops_ctl.devices.access.suppression import log_and_suppress
from gitops_ctl.devices.apps.inputs import SECRET, InputSource, list_sources, resolve_inputs
from gitops_ctl.devices.apps.model import (
    CONFIG_ERROR,
    CONFIGURING,
    AppProblem,
    AppSpec,
    AppStep,
    AppWorkload,
    PackageSource,
    PodInputs,
    SaveResult,
)
from gitops_ctl.devices.drivers.base import CONFIG
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.drivers.operations import APPS, STATE, require_capability
from gitops_ctl.devices.drivers.rules import PODS
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.worker.device_context import DeviceWorkerDependencies
from gitops_ctl.devices.worker.node.app_packages import PackageDownloads
from gitops_ctl.devices.worker.secret_reader import SecretReader
from gitops_ctl.devices.worker.startup import read_flag, read_synced, save_if_ours
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CONFIG_MAP

_FLASH_RESERVE: Final = 512 * 2**20
"""A package must leave this much for the configuration, logs and crash dumps."""
_CHUNK_BYTES: Final = 2**18


@dataclass(frozen=True, slots=True)
class AppTransport:
    """The package downloads, and the shell factory with which packages and files are copied to a device."""

    packages: PackageDownloads
    open_shell: ShellFactory


class AppSupply:
    """Prepares and sends application steps in one NETCONF session, whose chassis is verified."""

    def __init__(
        self,
        deps: DeviceWorkerDependencies,
        transport: AppTransport,
        *,
        device: Device,
        endpoint: SshEndpoint,
        session: NetconfSession,
    ) -> None:
        self._deps = deps
        self._packages = transport.packages
        self.driver = device.driver
        self.session = session
        self._hosting = get_object(device.spec, "appHosting")
        self._endpoint = endpoint
        self._port = select_ssh_port(device.annotations, endpoint)
        # No server has port 0, so an invalid annotation sends nothing to a port that nobody named.
        self._shell = transport.open_shell(replace(endpoint, port=self._port or 0))

    async def complete(self, workload: AppWorkload, step: AppStep) -> AppWorkload | AppProblem:
        """Return the workload with the variables and files that `step` needs, or the problem that makes it wait.

        It also starts the package's download. The first step waits for all inputs and the package, so that no
        half-configured application is left.
        """
        spec = workload.spec
        if not isinstance(spec, AppSpec):
            return workload
        if (spec.source or spec.has_files) and step in CONFIGURING and self._port is None:
            return AppProblem(
                "DeviceUnavailable", f"{ANNOTATION_SSH_PORT} of the CiscoDevice is not a port from 1 to 65535"
            )
        if spec.source and step in (*CONFIGURING, AppStep.TRANSFER) and (problem := await self._stage(spec.source)):
            return problem
        if step not in (*CONFIGURING, AppStep.COPY_FILES):
            return workload
        inputs = await fetch_inputs(self._deps.client, workload.pod, username=self._deps.identity.username)
        if isinstance(inputs, AppProblem):
            return inputs
        spec = require_capability(self.driver, PODS).translate_pod(workload.pod, self._hosting, inputs)
        return spec if isinstance(spec, AppProblem) else replace(workload, spec=spec)

    async def send(self, step: AppStep, workload: AppWorkload) -> CallOutcome:
        """Send one step of an application to the device, once, and return its outcome.

        An upload of the package or files that fails or times out counts as rejected, because no state shows its effect.

        Raises:
            Unavailable: the step had no effect, and may be sent again.
        """
        host = require_capability(self.driver, APPS)
        spec = workload.spec
        if step not in (AppStep.TRANSFER, AppStep.COPY_FILES) or not isinstance(spec, AppSpec):
            return await host.send_step(self.session, step, workload)
        try:
            async with asyncio.timeout(workload.timeout_s):
                if step is AppStep.COPY_FILES or spec.source is None:
                    return await host.send_files(self.session, self._shell, workload.name, spec)
                async with self._packages.open_package(spec.source) as image:
                    return await host.send_package(self._shell, spec, image.size, image.chunks(_CHUNK_BYTES))
        except TimeoutError:
            return CallRejected("timeout", f"not finished within {workload.timeout_s} s")
        except GitopsError as error:
            return CallRejected(error.reason, error.message)

    async def digest_saved(self) -> str:
        """Return the digest of the device's configuration apart from its applications, or "" unless that is saved."""
        driver = require_capability(self.driver, CONFIG)
        async with driver.connect(OpenSession(self.session), self._endpoint) as session:
            whole = await session.read("running", driver.select_all())
            return self._digest(whole) if (await read_flag(session)).value.saved else ""

    async def save(self, saved_digest: str) -> SaveResult:
        """Save, unless the configuration has changed since `digest_saved`, and read it again.

        A save that the device refuses is only logged: its flag then asks for another.
        """
        driver = require_capability(self.driver, CONFIG)
        name = self._endpoint.name

        async def is_unchanged(whole: Payload | None) -> bool:
            return self._digest(whole) == saved_digest

        with log_and_suppress(NetconfRefused, UnusableResponse, action="save to startup", device=name):
            async with driver.connect(OpenSession(self.session), self._endpoint) as session:
                if not await save_if_ours(session, await read_synced(session, driver, device=name), is_unchanged):
                    return SaveResult.HELD
                if not await is_unchanged(await session.read("running", driver.select_all())):
                    return SaveResult.WITH_FOREIGN_CHANGE
        return SaveResult.SENT

    def _digest(self, whole: Payload | None) -> str:
        # It is stored on the Pod. The key keeps the Pod's readers from trying out a weak secret in the configuration.
        key = "".join(self._endpoint.login.secrets).encode()
        return require_capability(self.driver, CONFIG).compute_digest(whole, key)

    async def _stage(self, source: PackageSource) -> AppProblem | None:
        if not source.url.startswith(get_strings(self._hosting, "packageSources")):
            message = f"no entry of spec.appHosting.packageSources of the CiscoDevice covers {source.url}"
            return AppProblem("PackageSourceNotAllowed", message)
        size = self._packages.request(source)
        if isinstance(size, AppProblem):
            return size
        platform = await require_capability(self.driver, STATE).read_platform_info(self.session)
        if not platform.is_complete or not platform.value.flash:
            return AppProblem("DeviceUnavailable", f"the free space on flash is unknown: {platform.gap_summary}")
        if (free := min(flash.free for flash in platform.value.flash)) < size + _FLASH_RESERVE:
            needs = f"the package has {size} bytes and must leave {_FLASH_RESERVE // 2**20} MiB"
            return AppProblem("FlashSpaceInsufficient", f"{needs}, but {free} bytes are free: delete files from flash")
        return None


async def fetch_inputs(client: KubeClient, pod: JsonObject, *, username: str) -> PodInputs | AppProblem:
    """Read the Pod's Secrets and ConfigMaps, and return its variables and files, or why they cannot be read.

    Nothing is cached. The manager grants no access to them: the owner of the Pod's namespace allows `get` on each by
    name. `username` is the worker's, for the message.
    """
    namespace = get_str(pod, "metadata", "namespace")
    data: dict[InputSource, Mapping[str, bytes] | None] = {}
    for source in list_sources(pod):
        try:
            data[source] = await _fetch_source(client, namespace, source)
        except Forbidden:
            fix = f"give {username} a Role in {namespace} with get on it"
            return AppProblem(CONFIG_ERROR, f"the node worker may not read {source.kind} {source.name}: {fix}")
    return resolve_inputs(pod, data)


async def _fetch_source(client: KubeClient, namespace: str, source: InputSource) -> Mapping[str, bytes] | None:
    if source.kind == SECRET:
        secret = await SecretReader(client, namespace=namespace).read(source.name)
        return secret.data if secret else None
    obj = await client.find(CONFIG_MAP.path(namespace, source.name))
    if obj is None:
        return None
    binary = {key: base64.b64decode(text) for key, text in get_str_map(obj, "binaryData").items()}
    return binary | {key: text.encode() for key, text in get_str_map(obj, "data").items()}
