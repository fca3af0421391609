"""A first gNOI certificate, from a signed commit to a simulated switch, with real processes and admission policies."""

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_ALLOW_CERTIFICATE
from gitops_ctl.cli.prepare_change import EXIT_CHANGED
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import get_object
from gitops_ctl.kube.resources import DEVICE
from gitops_ctl.lab.demo.repository import PLATFORM
from gitops_ctl.lab.demo.rollout.repository import FIRST, NAMESPACE
from tests.support.devices.access.provisioning import PROVISIONING, build_material, write_identity
from tests.support.devices.upgrades.demo_site import running_site

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.soak, pytest.mark.timeout(600)]

NAME, FILE = "access-a1", "clusters/campus/inventory/zone-a.yaml"
PATH = DEVICE.path(NAMESPACE, NAME)


async def until_phase(site, phase):
    status = {}

    async def is_reached():
        status.update(get_object(await site.harness.client.get(PATH), "status", "certificate"))
        return status.get("phase") == phase

    await site.harness.wait_until(f"the certificate is {phase}", is_reached)
    return status


async def test_only_a_signed_consent_installs_the_certificate(tmp_path):
    async with running_site(tmp_path, FIRST, [NAME]) as site:
        harness = site.harness
        with site.switches[NAME].change() as switch:
            switch["provisioned"], switch["gnoi"]["identity"] = False, str(write_identity(tmp_path / "temporary"))
        device = yaml.safe_load((harness.repository.git.checkout / FILE).read_text())
        data = {key: value.decode() for key, value in build_material(device["spec"]["address"]).items()}
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "identity"}, "stringData": data}
        await harness.client.create(f"/api/v1/namespaces/{NAMESPACE}/secrets", secret)
        del device["spec"]["gnoi"]["tls"]
        device["spec"]["xe"] = {"gnoi": {"certificateProvisioning": PROVISIONING}}
        harness.repository.write(FILE, yaml.safe_dump(device))
        await harness.commit("Declare the certificate", author=PLATFORM)
        digest = (await until_phase(site, "CertificateAwaitingConsent"))["materialDigest"]

        with pytest.raises(GitopsError, match="authorising-annotations"):
            await harness.client.patch_merge(
                PATH, {"metadata": {"annotations": {ANNOTATION_ALLOW_CERTIFICATE: digest}}}
            )
        assert site.sent(NAME) == []

        assert harness.git.run_cli("consent", "certificate", digest, FILE, "--no-check")[0] == EXIT_CHANGED
        await harness.commit("Install the certificate", author=PLATFORM)
        await until_phase(site, "CertificateInstalled")
        assert site.sent(NAME) == ["InstallCertificate"]
        assert await site.list_leaks() == []
