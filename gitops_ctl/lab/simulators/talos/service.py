"""The machine service: version, health, etcd's members, applying a configuration, rebooting, and the kubeconfig."""

import asyncio
import difflib
import gzip
import io
import tarfile
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import grpc

from gitops_ctl.api.proto.talos.common import common_pb2
from gitops_ctl.api.proto.talos.machine import machine_pb2, machine_pb2_grpc
from gitops_ctl.lab.simulators.talos.authorization import authorize
from gitops_ctl.lab.simulators.talos.config import InvalidError, ParseError, SimulatedConfig
from gitops_ctl.lab.simulators.talos.context import CallContext
from gitops_ctl.lab.simulators.talos.faults import TalosFaults
from gitops_ctl.lab.simulators.talos.machine import SimulatedMachine
from gitops_ctl.lab.simulators.talos.tls_proxy import TalosTlsProxy

_Modes = machine_pb2.ApplyConfigurationRequest.Mode
_APPLIED = "Applied configuration without a reboot"
_STAGED = "Staged configuration to be applied after the next reboot"


class MachineService(machine_pb2_grpc.MachineServiceServicer):
    """The gRPC MachineService of one simulated Talos machine. `calls` counts the authorized calls by method."""

    def __init__(
        self, machine: SimulatedMachine, *, tls_proxy: TalosTlsProxy, faults: TalosFaults, kubeconfig: Path | None
    ) -> None:
        self._machine = machine
        self._tls_proxy = tls_proxy
        self._faults = faults
        self._kubeconfig = kubeconfig
        self._reboot: asyncio.Task[None] | None = None
        self.calls: dict[str, int] = {}

    async def Version(self, request: Any, context: CallContext) -> machine_pb2.VersionResponse:
        await self._begin("Version", context)
        version = machine_pb2.VersionInfo(tag=self._machine.state.version, os="linux", arch="amd64")
        features = machine_pb2.FeaturesInfo(rbac=True)
        return machine_pb2.VersionResponse(messages=[machine_pb2.Version(version=version, features=features)])

    async def Hostname(self, request: Any, context: CallContext) -> machine_pb2.HostnameResponse:
        await self._begin("Hostname", context)
        return machine_pb2.HostnameResponse(messages=[machine_pb2.Hostname(hostname=self._machine.state.nodename)])

    async def ServiceList(self, request: Any, context: CallContext) -> machine_pb2.ServiceListResponse:
        await self._begin("ServiceList", context)
        services = [
            machine_pb2.ServiceInfo(id=name, state="Running", health=machine_pb2.ServiceHealth(healthy=service.healthy))
            for name, service in self._machine.services().items()
        ]
        return machine_pb2.ServiceListResponse(messages=[machine_pb2.ServiceList(services=services)])

    async def Read(self, request: machine_pb2.ReadRequest, context: CallContext) -> AsyncIterator[common_pb2.Data]:
        await self._begin("Read", context)
        if request.path != "/proc/sys/kernel/random/boot_id":
            await context.abort(grpc.StatusCode.NOT_FOUND, "no such file or directory")
        yield common_pb2.Data(bytes=f"{self._machine.boot_id}\n".encode())

    async def EtcdMemberList(self, request: Any, context: CallContext) -> machine_pb2.EtcdMemberListResponse:
        await self._begin("EtcdMemberList", context)
        if self._machine.machine_type == "worker":
            await context.abort(grpc.StatusCode.UNIMPLEMENTED, "member list is only available on control plane nodes")
        names = self._machine.state.etcd_members
        members = [machine_pb2.EtcdMember(id=number, hostname=name) for number, name in enumerate(names, 1)]
        return machine_pb2.EtcdMemberListResponse(messages=[machine_pb2.EtcdMembers(members=members)])

    async def ImagePull(self, request: Any, context: CallContext) -> machine_pb2.ImagePullResponse:
        await self._begin("ImagePull", context)
        return machine_pb2.ImagePullResponse(messages=[machine_pb2.ImagePull()])

    async def Reboot(self, request: Any, context: CallContext) -> machine_pb2.RebootResponse:
        """Start a reboot, and reply before it takes effect.

        A request during a reboot that has begun succeeds too, but starts no other.
        """
        await authorize(self._tls_proxy, "Reboot", context)
        self._count("Reboot")
        await self._faults.before("Reboot", context)
        if self._reboot is None or self._reboot.done():
            self._reboot = asyncio.create_task(self._run_reboot())
        await self._faults.after("Reboot")
        return machine_pb2.RebootResponse(messages=[machine_pb2.Reboot()])

    async def _run_reboot(self) -> None:
        await asyncio.sleep(self._machine.staging.reboot_s)
        await self._tls_proxy.set_listening(False)
        await asyncio.sleep(self._machine.staging.reboot_s)
        self._machine.boot()
        self._machine.notify_change()
        await self._tls_proxy.set_listening(True)

    async def ApplyConfiguration(
        self, request: machine_pb2.ApplyConfigurationRequest, context: CallContext
    ) -> machine_pb2.ApplyConfigurationResponse:
        await authorize(self._tls_proxy, "ApplyConfiguration", context)
        self._count("ApplyConfiguration")
        machine = self._machine
        if machine.applying:
            text = "another apply configuration is already in progress"
            await context.abort(grpc.StatusCode.FAILED_PRECONDITION, text)
        machine.applying = True
        try:
            await self._faults.before("ApplyConfiguration", context)
            response = await self._apply(request, context)
            await self._faults.after("ApplyConfiguration")
            return response
        finally:
            machine.applying = False

    async def Kubeconfig(self, request: Any, context: CallContext) -> AsyncIterator[common_pb2.Data]:
        await self._begin("Kubeconfig", context)
        if self._machine.machine_type == "unknown":
            text = "machine type is not set, cannot use kubeconfig API"
            await context.abort(grpc.StatusCode.UNIMPLEMENTED, text)
        if self._machine.machine_type == "worker":
            text = "kubeconfig is only available on control plane nodes"
            await context.abort(grpc.StatusCode.UNIMPLEMENTED, text)
        if self._kubeconfig is None:
            await context.abort(grpc.StatusCode.FAILED_PRECONDITION, "no API server CA in the configuration")
        archive = build_unterminated_archive(self._kubeconfig.read_bytes())
        for start in range(0, len(archive), 1000):
            yield common_pb2.Data(bytes=archive[start : start + 1000])

    async def _apply(
        self, request: machine_pb2.ApplyConfigurationRequest, context: CallContext
    ) -> machine_pb2.ApplyConfigurationResponse:
        # whole: keeps the order of ApplyConfiguration in machined/internal/server/v1alpha1/v1alpha1_server.go.
        machine = self._machine
        mode = request.mode
        if mode != _Modes.Value("TRY"):
            machine.cancel_rollback()
        try:
            config = SimulatedConfig(request.data)
        except ParseError as error:
            await context.abort(grpc.StatusCode.INVALID_ARGUMENT, str(error))
            raise
        if config.legacy is None:
            text = (
                "the applied machine configuration doesn't contain v1alpha1 config,"
                " did you mean to patch the machine config instead?"
            )
            await context.abort(grpc.StatusCode.INVALID_ARGUMENT, text)
        if mode == _Modes.Value("REBOOT"):
            text = "the REBOOT mode is not supported, please use AUTO or NO_REBOOT modes instead"
            await context.abort(grpc.StatusCode.UNIMPLEMENTED, text)
        try:
            warnings = config.validate(machine.machine_type)
        except InvalidError as error:
            await context.abort(grpc.StatusCode.INVALID_ARGUMENT, str(error))
            raise
        difference = _format_diff(machine.active.text, config.text)
        needs_reboot = machine.release < (1, 14) and config.boot_settings != machine.active.boot_settings
        if needs_reboot and mode != _Modes.Value("STAGED"):
            text = f"this config change can't be applied in immediate mode\ndiff:\n{difference}"
            await context.abort(grpc.StatusCode.INVALID_ARGUMENT, text)
        if mode == _Modes.Value("AUTO"):
            mode = machine_pb2.ApplyConfigurationRequest.NO_REBOOT
        details = _STAGED if mode == _Modes.Value("STAGED") else _APPLIED
        if request.dry_run:
            output = f"Dry run summary:\n{details} (skipped in dry-run).\nConfig diff:\n\n{difference or 'No changes.'}"
            response = machine_pb2.ApplyConfiguration(mode=mode, mode_details=output)
            return machine_pb2.ApplyConfigurationResponse(messages=[response])
        seconds = request.try_mode_timeout.ToSeconds() if request.HasField("try_mode_timeout") else 60
        if mode == _Modes.Value("TRY"):
            details += f"\nThe config is applied in 'try' mode and will be automatically reverted back in {seconds}s"
        machine.apply_config(config, mode=_Modes.Name(mode), try_s=seconds)
        response = machine_pb2.ApplyConfiguration(mode=mode, mode_details=details, warnings=warnings)
        return machine_pb2.ApplyConfigurationResponse(messages=[response])

    async def _begin(self, method: str, context: CallContext) -> None:
        await authorize(self._tls_proxy, method, context)
        self._count(method)
        await self._faults.before(method, context)
        await self._faults.after(method)

    def _count(self, method: str) -> None:
        self.calls[method] = self.calls.get(method, 0) + 1


def build_unterminated_archive(kubeconfig: bytes) -> bytes:
    """Return a kubeconfig as the gzipped tar archive that Talos sends, without padding or end-of-archive blocks."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w", format=tarfile.USTAR_FORMAT) as tar:
        member = tarfile.TarInfo("kubeconfig")
        member.size = len(kubeconfig)
        member.mode = 0o600
        tar.addfile(member, io.BytesIO(kubeconfig))
    return gzip.compress(packed.getvalue()[: tarfile.BLOCKSIZE + len(kubeconfig)])


def _format_diff(before: bytes, after: bytes) -> str:
    lines = difflib.unified_diff(before.decode().splitlines(), after.decode().splitlines(), lineterm="")
    return "\n".join(lines)
