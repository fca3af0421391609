"""Client for the gNOI Certificate Management service. It lists and installs, and never rotates or revokes."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from typing import TypeAlias

from cryptography.hazmat.primitives.serialization import Encoding

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.access.gnoi.channel import GnoiUnavailable, open_gnoi_channel
from gitops_ctl.devices.access.gnoi.client import READ_TIMEOUT_S, RESPONSE_TIMEOUT_S, GnoiSession
from gitops_ctl.devices.access.gnoi.errors import build_read_error, classify_rpc_error, sanitize_text
from gitops_ctl.devices.access.gnoi.libraries import cert_pb2, cert_pb2_grpc, grpc
from gitops_ctl.devices.access.gnoi.provisioning import KEY_BITS, CertificateSigner
from gitops_ctl.devices.access.gnoi.target import GnoiTarget
from gitops_ctl.devices.access.outcome import CallAccepted, CallOutcome, CallRejected, CallUnknown
from gitops_ctl.devices.access.timeouts import run_with_timeout

_Stream: TypeAlias = (
    "grpc.aio.StreamStreamCall[cert_pb2.InstallCertificateRequest, cert_pb2.InstallCertificateResponse]"
)


class CertificateSession(GnoiSession):
    """A gNOI session that also lists and installs certificates. That works before the device is provisioned."""

    async def list_certificates(self) -> dict[str, bytes]:
        """Return the device's certificates in PEM, by ID. Raises the same as `verify`."""
        stub = cert_pb2_grpc.CertificateManagementStub(self._channel)
        subject = str(self._target)
        try:
            response = await self._read(stub.GetCertificates, cert_pb2.GetCertificatesRequest())
        except TimeoutError:
            raise GnoiUnavailable("GetCertificates: the device did not respond", subject=subject) from None
        except grpc.aio.AioRpcError as error:
            secrets = self._target.secrets
            raise build_read_error(error, method="GetCertificates", subject=subject, secrets=secrets) from None
        return {info.certificate_id: info.certificate.certificate for info in response.certificate_info}

    async def install_certificate(self, name: str, signer: CertificateSigner, *, serial: int) -> CallOutcome:
        """Have the device generate a key and a CSR, sign that with `signer`, and load the result and the CA bundle.

        `name` is the certificate's ID on the device, and `serial` its serial number. A failure is returned, not
        retried.
        """
        self._require_first_mutation("Install")
        stream = cert_pb2_grpc.CertificateManagementStub(self._channel).Install(metadata=self._target.metadata)
        try:
            certificate = signer.sign(await self._request_csr(stream, name, signer), serial=serial)
        except (TimeoutError, grpc.aio.AioRpcError, Refused) as error:
            stream.cancel()
            if isinstance(error, grpc.aio.AioRpcError):
                await self._count_if_rejected(error.code().name)
            return CallRejected("NO_CSR", f"no certificate was sent: {self._describe(error)}")
        return await self._load(stream, certificate, signer)

    async def _request_csr(self, stream: _Stream, name: str, signer: CertificateSigner) -> bytes:
        parameters = cert_pb2.CSRParams(
            type=cert_pb2.CT_X509, min_key_size=KEY_BITS, key_type=cert_pb2.KT_RSA, **signer.parameters
        )
        request = cert_pb2.GenerateCSRRequest(csr_params=parameters, certificate_id=name)
        response = await self._exchange(stream, cert_pb2.InstallCertificateRequest(generate_csr=request))
        return response.generated_csr.csr.csr

    async def _load(self, stream: _Stream, certificate: bytes, signer: CertificateSigner) -> CallOutcome:
        texts = (certificate, *(item.public_bytes(Encoding.PEM) for item in signer.material.bundle))
        leaf, *bundle = (cert_pb2.Certificate(type=cert_pb2.CT_X509, certificate=text) for text in texts)
        request = cert_pb2.LoadCertificateRequest(certificate=leaf, ca_certificates=bundle)
        try:
            response = await self._exchange(stream, cert_pb2.InstallCertificateRequest(load_certificate=request))
        except TimeoutError:
            return CallUnknown(f"the device did not confirm the certificate within {RESPONSE_TIMEOUT_S:g} s")
        except grpc.aio.AioRpcError as error:
            return classify_rpc_error(error, method="Install", secrets=self._target.secrets)
        if not response.HasField("load_certificate"):
            return CallUnknown("the device did not confirm the certificate")
        # IOS-XE undoes the install if the stream is closed before its response, and gNOI if it is cancelled.
        with suppress(TimeoutError, grpc.aio.AioRpcError):
            await stream.done_writing()
            await run_with_timeout(stream.code(), seconds=READ_TIMEOUT_S, clock=self._clock)
        return CallAccepted()

    async def _exchange(
        self, stream: _Stream, request: cert_pb2.InstallCertificateRequest
    ) -> cert_pb2.InstallCertificateResponse:
        """Send a message and return the response; an empty one if the stream has ended without an error."""

        async def exchange() -> object:
            # A write to a stream that has ended fails without its status, which the read then has.
            with suppress(asyncio.InvalidStateError):
                await stream.write(request)
            return await stream.read()

        response = await run_with_timeout(exchange(), seconds=RESPONSE_TIMEOUT_S, clock=self._clock)
        return (
            response
            if isinstance(response, cert_pb2.InstallCertificateResponse)
            else cert_pb2.InstallCertificateResponse()
        )

    def _describe(self, error: Exception) -> str:
        if isinstance(error, grpc.aio.AioRpcError):
            details = sanitize_text(error.details() or "", secrets=self._target.secrets)
            return f"the request for a CSR ended with {error.code().name}: {details}"
        return error.message if isinstance(error, Refused) else "the device sent no CSR in time"


@asynccontextmanager
async def open_certificate_session(target: GnoiTarget, clock: Clock) -> AsyncIterator[CertificateSession]:
    """Yield a connected session. Raises the same as `open_gnoi_session`."""
    async with open_gnoi_channel(target, clock=clock) as channel:
        yield CertificateSession(channel, target, clock=clock)
