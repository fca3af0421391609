"""Installs the first gNOI certificate of a device, and reports on it in `status.certificate`.

The install is first recorded with a compare-and-swap on the version of the CiscoDevice that has the consent annotation.
After that, it is sent once, and only a new connection proves its outcome. NETCONF is only read, so the device stays
reachable through it.
"""

import uuid
from collections.abc import Callable
from contextlib import AbstractAsyncContextManager, AsyncExitStack
from dataclasses import dataclass, replace
from typing import Final, TypeAlias

import structlog

from gitops_ctl.api.names import ANNOTATION_ALLOW_CERTIFICATE, FIELD_MANAGER_DEVICE_WORKER
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.errors import GitopsError, Unavailable
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.access.chassis import require_chassis
from gitops_ctl.devices.access.gnoi.certificates import CertificateSession, open_certificate_session
from gitops_ctl.devices.access.gnoi.channel import GnoiTlsRefused
from gitops_ctl.devices.access.gnoi.errors import GnoiNotProvisioned, GnoiUnsupported
from gitops_ctl.devices.access.gnoi.provisioning import CertificateSigner, build_signer, get_bootstrap_name
from gitops_ctl.devices.access.gnoi.target import GnoiTarget, TlsMaterial
from gitops_ctl.devices.access.outcome import CallRejected
from gitops_ctl.devices.access.tls_probe import TlsReason
from gitops_ctl.devices.drivers.operations import STATE, require_capability
from gitops_ctl.devices.model.certificate import find_provisioning_problem
from gitops_ctl.devices.model.device import Device, decode_device
from gitops_ctl.devices.model.identity import canonical_identity
from gitops_ctl.devices.model.worker_revision import get_provisioning
from gitops_ctl.devices.worker.credentials import DeviceCredentials
from gitops_ctl.devices.worker.device_context import DeviceContext, NetworkWorkerDependencies, require_endpoint
from gitops_ctl.devices.worker.network.certificate_plan import (
    CertificateIntent,
    CertificateObservation,
    CertificatePhase,
    build_failure,
    plan_certificate,
)
from gitops_ctl.kube.runtime.status import Precondition, patch_status
from gitops_ctl.kube.write_holds import fetch_hold

log = structlog.get_logger(__name__)

SessionOpener: TypeAlias = Callable[[GnoiTarget, Clock], AbstractAsyncContextManager[CertificateSession]]
_FIELD: Final = "certificate"
_MAX_MESSAGE_LENGTH: Final = 1024
_OTHER_IDENTITY: Final = (
    "the device is provisioned with the certificate in bootstrap.crt, which is never replaced: "
    "use spec.gnoi.tls with its CA instead of certificateProvisioning"
)


@dataclass(frozen=True, slots=True)
class _ObservedSession:
    """The observed certificate state of a device, with an open gNOI session and a signer if an install is possible."""

    observed: CertificateObservation
    session: CertificateSession | None = None
    signer: CertificateSigner | None = None


def has_certificate_work(device: Device) -> bool:
    """Return True if the device asks for a certificate, or has a report on one."""
    return bool(get_provisioning(device.spec)) or _FIELD in device.status


class CertificateProvisioner:
    """Installs the first gNOI certificate of one device after consent, and keeps its `status.certificate` current."""

    def __init__(
        self,
        deps: NetworkWorkerDependencies,
        context: DeviceContext,
        *,
        open_session: SessionOpener = open_certificate_session,
    ) -> None:
        self._deps = deps
        self._context = context
        self._open_session = open_session
        self._inputs: tuple[object, ...] = ()
        self._due_s = 0.0

    async def run_once(self) -> float | None:
        """If due, check the device's gNOI certificate, update `status.certificate`, and install one if permitted.

        Return the seconds until the next run, or None if the device asks for no certificate, is gone or retired, or has
        no credentials loaded. A status that is no longer needed is removed.

        Raises:
            GitopsError: the status was not written, or may have been.
        """
        device = self._context.device
        credentials = self._context.credentials
        clock = self._deps.clock
        if device is None or credentials is None or device.deleting or device.retired is not None:
            return None
        if not get_provisioning(device.spec):
            if _FIELD in device.status:
                await self._deps.patch_device_status(device, {_FIELD: None})
            return None
        if credentials.device_version != (device.uid, device.generation):
            return self._deps.intervals.worker_poll_s
        inputs = (
            credentials.device_version,
            credentials.revision,
            device.annotations.get(ANNOTATION_ALLOW_CERTIFICATE),
        )
        if inputs != self._inputs or clock.boot_s() >= self._due_s:
            async with self._context.lock, AsyncExitStack() as stack:
                phase = await self._advance(credentials, await self._visit(device, credentials, stack))
            self._inputs = inputs
            self._due_s = clock.boot_s() + self._get_interval_s(phase)
        return self._due_s - clock.boot_s()

    def _get_interval_s(self, phase: str) -> float:
        intervals = self._deps.intervals
        if phase in (CertificatePhase.INSTALLED, CertificatePhase.ALREADY_PROVISIONED):
            return intervals.preflight_s
        return intervals.worker_poll_s if phase == CertificatePhase.INSTALLING else intervals.secrets_s

    async def _advance(self, credentials: DeviceCredentials, visit: _ObservedSession) -> str:
        """Plan and write `status.certificate`, then install the certificate if the plan says so.

        Return the planned phase. A rejected install is written to the status as a failure.

        Raises:
            Unavailable: the CiscoDevice changed since the device was observed.
        """
        device = decode_device(await self._deps.client.get(self._deps.get_device_path(self._context.key)))
        if (device.uid, device.generation) != credentials.device_version or device.deleting or device.retired:
            raise Unavailable("the CiscoDevice changed while it was observed", subject=device.name)
        name = get_str(get_provisioning(device.spec), "certificateID")
        stored = get_object(device.status, _FIELD)
        intent = CertificateIntent(
            name, device.annotations.get(ANNOTATION_ALLOW_CERTIFICATE, ""), credentials.provisioning
        )
        plan = plan_certificate(intent, stored, visit.observed, now=self._deps.clock.wall())
        await self._write(device, plan.status)
        if plan.installs:
            assert visit.session is not None
            assert visit.signer is not None
            log.info("installing a gNOI certificate", about=str(self._context.key), trustpoint=name)
            serial = uuid.UUID(self._deps.new_id()).int
            outcome = await visit.session.install_certificate(name, visit.signer, serial=serial)
            if isinstance(outcome, CallRejected):
                await self._deps.patch_device_status(device, {_FIELD: build_failure(outcome.message)})
        return get_str(plan.status, "phase")

    async def _write(self, device: Device, status: JsonObject) -> None:
        stored = get_object(device.status, _FIELD)
        if message := get_str(status, "message"):
            status = {**status, "message": truncate(message, limit=_MAX_MESSAGE_LENGTH)}
        if status != stored:
            path = self._deps.get_device_path(self._context.key)
            read = Precondition(device.uid, device.resource_version)
            patch: JsonObject = {_FIELD: {**dict.fromkeys(stored), **status}}
            await patch_status(self._deps.client, path, read, patch, manager=FIELD_MANAGER_DEVICE_WORKER)

    async def _visit(self, device: Device, credentials: DeviceCredentials, stack: AsyncExitStack) -> _ObservedSession:
        material = credentials.provisioning
        target = credentials.target
        problem = find_provisioning_problem(device.spec) or credentials.gnoi_problem
        if problem or material is None or target is None:
            return _ObservedSession(CertificateObservation(problem))
        try:
            session, is_pinned = await self._connect(credentials, stack)
            observed = await _observe(session, get_str(get_provisioning(device.spec), "certificateID"))
        except GnoiUnsupported as error:
            return _ObservedSession(CertificateObservation(f"{error.message}: configure `gnxi enable-gnoi`"))
        except GitopsError as error:
            return _ObservedSession(CertificateObservation(error.message))
        if observed.is_provisioned:
            return _ObservedSession(CertificateObservation(_OTHER_IDENTITY) if is_pinned else observed)
        try:
            signer = build_signer(material, address=target.address, now=self._deps.clock.wall())
            await self._require_writable(device, credentials)
        except GitopsError as error:
            return _ObservedSession(replace(observed, obstacle=error.message))
        return _ObservedSession(observed, session, signer)

    async def _connect(self, credentials: DeviceCredentials, stack: AsyncExitStack) -> tuple[CertificateSession, bool]:
        """Open a gNOI session, and return it with whether it relies on the pinned bootstrap certificate.

        The Secret's CA is tried first, and `bootstrap.crt` only if that CA did not sign the device's certificate. No
        other code trusts `bootstrap.crt`, so no upgrade relies on it.
        """
        material = credentials.provisioning
        target = credentials.target
        assert material is not None
        assert target is not None
        try:
            return await stack.enter_async_context(self._open_session(target, self._deps.clock)), False
        except GnoiTlsRefused as error:
            if error.tls_reason is not TlsReason.WRONG_AUTHORITY:
                raise
        try:
            if material.bootstrap:
                pinned = replace(target, tls=TlsMaterial(material.bootstrap), server_name=get_bootstrap_name(material))
                return await stack.enter_async_context(self._open_session(pinned, self._deps.clock)), True
        except GnoiTlsRefused as error:
            if error.tls_reason is not TlsReason.WRONG_AUTHORITY:
                raise
        message = "the device's certificate is not from the CA of tls.crt: if it is the temporary one, put it into bootstrap.crt"
        raise GnoiTlsRefused(message, tls_reason=TlsReason.WRONG_AUTHORITY, subject=str(target))

    async def _require_writable(self, device: Device, credentials: DeviceCredentials) -> None:
        """Raise unless writes to the device are allowed, and NETCONF reaches the declared chassis.

        NETCONF must work, because it is the way in if the new certificate does not.
        """
        if self._deps.read_only:
            raise Unavailable("the network worker is read-only")
        if hold := await fetch_hold(self._deps.client, self._context.key, device.owning_sync):
            raise Unavailable(hold.message)
        if not device.physical_identity:
            raise Unavailable("the chassis cannot be verified: set spec.physicalIdentity")
        endpoint = require_endpoint(credentials, subject=device.name)
        declared = canonical_identity(device.physical_identity)
        async with self._deps.netconf.session(endpoint) as session:
            serial = await require_capability(credentials.driver, STATE).read_chassis_serial(session, declared)
        require_chassis(serial, expected=declared, subject=device.name)


async def _observe(session: CertificateSession, name: str) -> CertificateObservation:
    try:
        await session.verify()
    except GnoiNotProvisioned:
        return CertificateObservation(listed=(await session.list_certificates()).get(name))
    try:
        return CertificateObservation(is_provisioned=True, listed=(await session.list_certificates()).get(name))
    except GnoiUnsupported:
        return CertificateObservation(is_provisioned=True)
