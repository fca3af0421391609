"""The worker installs a first certificate on the gNOI simulator, over real TLS."""

import hashlib
from contextlib import suppress
from datetime import timedelta
from types import SimpleNamespace

import pytest
from cryptography import x509

from gitops_ctl.api.names import ANNOTATION_ALLOW_CERTIFICATE
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import Conflict
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.system.ports import pick_ports
from gitops_ctl.devices.access.gnoi.certificates import open_certificate_session
from gitops_ctl.devices.access.gnoi.client import open_gnoi_session
from gitops_ctl.devices.worker.device_context import NetworkWorkerDependencies
from gitops_ctl.devices.worker.network.certificate import CertificateProvisioner
from gitops_ctl.lab.simulators.gnoi.server import GnoiServer
from gitops_ctl.lab.simulators.gnoi.tls_proxy import TlsSettings
from gitops_ctl.lab.simulators.iosxe.state import DeviceFile, new_device
from tests.doubles.apiserver.direct import direct_client
from tests.doubles.netconf import DirectNetconf, MemoryDevice
from tests.support.api.write_holds import MemorySync, build_owner_patch
from tests.support.devices.access.gnoi_peer import OLD
from tests.support.devices.access.provisioning import (
    PROVISIONING,
    SUBJECT,
    build_material,
    issue,
    key_pem,
    write_identity,
)
from tests.support.devices.access.workers import HOST_KEY, JOURNAL_ID, PASSWORD
from tests.support.devices.upgrades.admission_harness import DEVICES, AdmissionHarness
from tests.support.devices.upgrades.planning import NAMESPACE, NOW
from tests.support.kube.crash import Crash
from tests.support.logs import captured_logs
from tests.support.waiting import until

pytestmark = [pytest.mark.peers, pytest.mark.slow]

NAME, ADDRESS = "edge-1", "127.0.0.1"


class Site:
    """One CiscoDevice with its Secrets and its switch. Each `run` is a new worker process."""

    def __init__(self, server, port):
        self.server, self.cluster, self.material = server, AdmissionHarness(1), build_material()
        spec = self.cluster.get_object(DEVICES, NAME)["spec"] | {
            "address": ADDRESS,
            "credentialSecretRef": {"name": "login"},
            "gnoi": {"transportSecurity": "tls", "port": port},
            "xe": {"gnoi": {"certificateProvisioning": PROVISIONING}},
        }
        self.cluster.change(DEVICES, NAME, "spec", to=spec)
        self.netconf = DirectNetconf({NAME: MemoryDevice(new_device(spec["physicalIdentity"]))})
        self.on_request, self.output = lambda _call, _side: None, ""

    @property
    def status(self):
        return self.cluster.get_object(DEVICES, NAME)["status"].get("certificate", {})

    @property
    def installs(self):
        return len(self.server.file.read()["mutations"])

    def consent(self, *, given=True):
        digest = "sha256:" + hashlib.sha256(self.material["tls.crt"] + self.material["ca.crt"]).hexdigest()
        annotations = {ANNOTATION_ALLOW_CERTIFICATE: digest} if given else {}
        self.cluster.change(DEVICES, NAME, "metadata", "annotations", to=annotations)
        return digest

    def fault(self, kind, point, **members):
        with self.server.file.change() as device:
            device["faults"].append({"for": "gnoi", "kind": kind, "on": point, **members})

    async def read(self, name):
        login = {"username": "operator", "password": PASSWORD, "known_hosts": f"[{ADDRESS}]:830 {HOST_KEY}"}
        data = self.material if name == "identity" else {key: value.encode() for key, value in login.items()}
        return SimpleNamespace(version="1", data=data)

    async def run(self, *, after_s=0, read_only=False):
        self.cluster.clock.now_s += after_s
        await until(self._has_restarted, what="gNOI presents its identity", timeout_s=30)
        client = direct_client(self.cluster.api, component="worker", clock=self.cluster.clock, point=self.on_request)
        unused = dict.fromkeys(("identity", "gnoi", "journal", "spool", "sources"))
        names = {"namespace": NAMESPACE, "lease_namespace": NAMESPACE, "template_digest": ""}
        given = {"client": client, "secrets": self, "netconf": self.netconf, "new_id": lambda: JOURNAL_ID}
        deps = NetworkWorkerDependencies(**unused, **names, **given, read_only=read_only)
        key = NamespacedName(NAMESPACE, NAME)
        self.context = deps.create_context(key, get_cached=lambda: self.cluster.get_object(DEVICES, NAME))
        await self.context.reload_credentials()
        async with client:
            await CertificateProvisioner(
                deps, self.context, open_session=lambda target, _: open_certificate_session(target, SystemClock())
            ).run_once()
        self.output += repr((self.status, self.context.credentials))
        return self.status.get("phase"), self.installs

    async def _has_restarted(self):
        identity, proxy = self.server.file.read()["gnoi"]["identity"], self.server.tls_proxy
        return proxy.is_listening and identity in ("", str(proxy.tls.certificate))


@pytest.fixture
async def site(tmp_path):
    DeviceFile(tmp_path / "switch.json").create(new_device("FOC1", version=OLD) | {"provisioned": False})
    (port,), tls = pick_ports(1), TlsSettings(write_identity(tmp_path / "temporary"), None, None)
    server = GnoiServer(tmp_path / "switch.json", tls=tls, host=ADDRESS, port=port, login=("operator", PASSWORD))
    async with server:
        with captured_logs(may_be_empty=True) as logs:
            made = Site(server, port)
            yield made
    assert logs or not made.installs
    for secret in (PASSWORD, key_pem("CN=devices").decode().splitlines()[5]):
        assert secret not in made.output + repr(logs)


@pytest.mark.quick
async def test_only_the_consent_to_this_material_installs_and_gnoi_then_works_without_the_key(site):
    assert await site.run() == ("CertificateAwaitingConsent", 0)
    assert site.status["materialDigest"] == site.consent()
    site.material["ca.crt"] += b"\n"
    assert await site.run() == ("CertificateAwaitingConsent", 0)
    site.consent()
    assert await site.run() == ("CertificateInstalling", 1)
    del site.material["ca.key"], site.material["bootstrap.crt"]
    assert await site.run() == ("CertificateInstalled", 1)
    gnoi = site.server.file.read()["gnoi"]
    installed = x509.load_pem_x509_certificate(gnoi["certificates"]["gnoi"].encode())
    assert (installed.subject.rfc4514_string(), site.status["notAfter"]) == (SUBJECT, "2099-01-01T00:00:00Z")
    assert "".join(gnoi["bundle"]).encode() == build_material()["ca.crt"]
    async with open_gnoi_session(site.context.credentials.target, clock=SystemClock()) as session:
        assert (await session.verify()).version == OLD


def template(subject=SUBJECT, issuer="CN=devices", address=ADDRESS, **fields):
    return issue(subject, issuer, address=address, **fields)


BAD_MATERIAL = {
    "other address": ("tls.crt", lambda: template(address="192.0.2.9")),
    "client only": ("tls.crt", lambda: template(usage=x509.ExtendedKeyUsageOID.CLIENT_AUTH)),
    "expired": ("tls.crt", lambda: template(until=NOW - timedelta(days=1))),
    "about to expire": ("tls.crt", lambda: template(until=NOW + timedelta(days=2))),
    "sparse subject": ("tls.crt", lambda: template("CN=switch")),
    "from the root": ("tls.crt", lambda: template(issuer="CN=root")),
    "no root": ("ca.crt", lambda: issue("CN=devices", "CN=root")),
    "key in place of the CA": ("ca.crt", lambda: key_pem("CN=devices")),
    "other key": ("ca.key", lambda: key_pem("CN=root")),
    "no key": ("ca.key", bytes),
    "other pin": ("bootstrap.crt", lambda: issue("CN=root", "CN=root")),
    "no pin": ("bootstrap.crt", bytes),
}


@pytest.mark.parametrize("case", BAD_MATERIAL)
async def test_bad_material_is_named_sends_nothing_and_leaves_netconf_usable(site, case):
    key, build = BAD_MATERIAL[case]
    site.material[key] = build()
    site.consent()
    assert await site.run() == ("CertificateBlocked", 0)
    assert key in site.status["message"]
    assert site.context.credentials.endpoint is not None


@pytest.mark.quick
@pytest.mark.parametrize("case", ["no NETCONF", "other chassis", "ID in use", "provisioned", "read-only", "paused"])
async def test_nothing_is_installed_unless_the_switch_is_new_and_stays_reachable(site, case):
    site.consent()
    if case == "no NETCONF":
        site.netconf.away.add(NAME)
    if case == "paused":
        MemorySync(site.cluster.api, NAMESPACE).set("WritesPaused")
        for key, value in build_owner_patch(NAMESPACE)["metadata"]["annotations"].items():
            site.cluster.change(DEVICES, NAME, "metadata", "annotations", key, to=value)
    if case == "other chassis":
        site.netconf = DirectNetconf({NAME: MemoryDevice(new_device("OTHER"))})
    with site.server.file.change() as device:
        device["gnoi"]["certificates"] = {"gnoi": "other"} if case == "ID in use" else {}
        device["provisioned"] = case == "provisioned"
    assert await site.run(read_only=case == "read-only") == ("CertificateBlocked", 0)


@pytest.mark.parametrize(
    ("issuer", "phase"), [("CN=devices", "AlreadyProvisioned"), ("CN=collectors", "CertificateBlocked")]
)
async def test_a_working_identity_is_kept_and_only_the_chain_of_the_template_is_trusted(site, tmp_path, issuer, phase):
    site.consent()
    with site.server.file.change() as device:
        device["provisioned"] = True
        device["gnoi"]["identity"] = str(write_identity(tmp_path / "own", template(issuer=issuer)))
    assert await site.run() == (phase, 0)


@pytest.mark.parametrize(
    ("kind", "point", "members", "phase"),
    [
        ("drop", "csr", {}, "CertificateInstallFailed"),
        ("empty", "csr", {}, "CertificateInstallFailed"),
        ("error", "load", {"code": "INVALID_ARGUMENT", "message": PASSWORD}, "CertificateInstallFailed"),
        ("drop", "load", {}, "CertificateInstallFailed"),
        ("drop", "done", {}, "CertificateInstalled"),
    ],
)
async def test_a_broken_install_is_observed_and_only_a_new_consent_sends_another(site, kind, point, members, phase):
    site.consent()
    site.fault(kind, f"InstallCertificate:{point}", **members)
    await site.run()
    await site.run()
    assert await site.run(after_s=601) == await site.run(after_s=601) == (phase, 1)
    site.consent(given=False)
    await site.run()
    site.consent()
    await site.run()
    assert await site.run() == ("CertificateInstalled", 1 if phase == "CertificateInstalled" else 2)


@pytest.mark.parametrize("number", range(1, 9))
async def test_a_kill_before_or_after_any_request_sends_at_most_one_install(site, number):
    """Two runs read and write the CiscoDevice once each. The fourth point is between the claim and the install."""
    points = []

    def kill(call, side):
        points.append((call.verb, side))
        if len(points) == number:
            raise Crash

    site.consent()
    site.on_request = kill
    for after_s in (0, 0, 601):
        with suppress(Crash):
            await site.run(after_s=after_s)
    assert len(points) > number
    assert await site.run() == (("CertificateInstallFailed", 0) if number == 4 else ("CertificateInstalled", 1))


async def test_a_consent_that_is_withdrawn_just_before_the_claim_sends_nothing(site):
    site.consent()
    site.on_request = lambda call, side: (call.verb, side) == ("get", "after") and site.consent(given=False)
    with pytest.raises(Conflict):
        await site.run()
    assert (site.status, site.installs) == ({}, 0)
