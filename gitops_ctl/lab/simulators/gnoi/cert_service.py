"""Install and GetCertificates of gnoi.certificate.CertificateManagement, following cert/cert.proto of openconfig/gnoi.

What IOS-XE 17.18 adds is from internal/drivers/iosxe/gnoi/provisioning.go of cisco-open/cisco-virtual-kubelet: it
rejects sparse CSR parameters, leaves requested names out of its CSR, undoes an install whose stream is closed before the
response, and binds the first certificate to the service, which restarts and presents it without its chain.
"""

import asyncio
import time
from typing import Any

import grpc
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from gitops_ctl.api.proto.gnoi.cert import cert_pb2, cert_pb2_grpc
from gitops_ctl.lab.simulators.gnoi import switch
from gitops_ctl.lab.simulators.gnoi.faults import GnoiFaults
from gitops_ctl.lab.simulators.gnoi.guard import CallGuard
from gitops_ctl.lab.simulators.iosxe.state import DeviceFile

_REQUIRED = ("common_name", "country", "state", "organization", "organizational_unit", "ip_address")
_LOAD_S = 0.02


class CertificateService(cert_pb2_grpc.CertificateManagementServicer):
    """The gNOI certificate service of one simulated switch. It also answers before the switch is provisioned.

    Installing the first certificate provisions the switch.
    """

    def __init__(self, file: DeviceFile, *, faults: GnoiFaults, guard: CallGuard) -> None:
        self._file = file
        self._faults = faults
        self._guard = guard

    async def GetCertificates(self, request: Any, context: Any) -> cert_pb2.GetCertificatesResponse:
        await self._guard.enter("GetCertificates", context, needs_identity=False)
        await self._faults.inject("GetCertificates", context)
        response = cert_pb2.GetCertificatesResponse()
        for name, text in self._file.read()["gnoi"]["certificates"].items():
            certificate = cert_pb2.Certificate(type=cert_pb2.CT_X509, certificate=text.encode())
            response.certificate_info.add(certificate_id=name, certificate=certificate)
        return response

    async def Install(self, _: Any, context: Any) -> None:
        await self._guard.enter("InstallCertificate", context, needs_identity=False)
        request = (await context.read()).generate_csr
        name = request.certificate_id
        key = await self._make_key(request, context)
        subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, request.csr_params.common_name)])
        text = x509.CertificateSigningRequestBuilder(subject).sign(key, hashes.SHA256()).public_bytes(Encoding.PEM)
        fault = await self._faults.inject("InstallCertificate:csr", context)
        csr = cert_pb2.CSR(type=cert_pb2.CT_X509, csr=text if fault is None else b"")
        await context.write(cert_pb2.InstallCertificateResponse(generated_csr=cert_pb2.GenerateCSRResponse(csr=csr)))
        second = await context.read()
        if not isinstance(second, cert_pb2.InstallCertificateRequest):
            return
        await self._faults.inject("InstallCertificate:load", context)
        closed = asyncio.ensure_future(context.read())
        try:
            if (await asyncio.wait([closed], timeout=_LOAD_S))[0]:
                await context.abort(grpc.StatusCode.ABORTED, "the stream was closed")
            await self._load(name, key, second.load_certificate, context)
            await self._faults.inject("InstallCertificate:done", context)
            await context.write(
                cert_pb2.InstallCertificateResponse(load_certificate=cert_pb2.LoadCertificateResponse())
            )
            await closed
        finally:
            closed.cancel()

    async def _make_key(self, request: cert_pb2.GenerateCSRRequest, context: Any) -> rsa.RSAPrivateKey:
        with self._file.change() as device:
            switch.record(device, "InstallCertificate", {"id": request.certificate_id}, now=time.time())
        if request.certificate_id in device["gnoi"]["certificates"]:
            await context.abort(grpc.StatusCode.ALREADY_EXISTS, "the certificate ID exists")
        if not request.certificate_id or not all(getattr(request.csr_params, name) for name in _REQUIRED):
            await context.abort(grpc.StatusCode.INVALID_ARGUMENT, "the CSR parameters are incomplete")
        return rsa.generate_private_key(65537, request.csr_params.min_key_size)

    async def _load(
        self, name: str, key: rsa.RSAPrivateKey, request: cert_pb2.LoadCertificateRequest, context: Any
    ) -> None:
        text = request.certificate.certificate
        if x509.load_pem_x509_certificate(text).public_key() != key.public_key():
            await context.abort(grpc.StatusCode.INVALID_ARGUMENT, "the certificate is for another key")
        identity = self._file.path.with_suffix(".identity")
        identity.touch(mode=0o600)
        identity.write_bytes(text + key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
        self._guard.begin_reply(context)
        with self._file.change() as device:
            gnoi = device["gnoi"]
            gnoi["certificates"][name] = text.decode()
            gnoi["bundle"] = [item.certificate.decode() for item in request.ca_certificates] or gnoi["bundle"]
            if not device["provisioned"]:
                device["provisioned"] = True
                gnoi["identity"] = str(identity)
