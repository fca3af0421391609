"""An IOSXESoftwareUpgrade with `localPath`, from a signed commit to a simulated switch, with real processes."""

from dataclasses import replace

import pytest
import yaml

from gitops_ctl.devices.upgrades.proposals.desired import APPROVAL
from gitops_ctl.lab.demo.repository import NETWORK
from gitops_ctl.lab.demo.rollout.repository import FIRST, NAMESPACE
from gitops_ctl.lab.simulators.gnoi.package import write_package
from gitops_ctl.lab.simulators.iosxe.flash import put_file
from tests.support.devices.upgrades.demo_site import running_site

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.soak, pytest.mark.timeout(600)]

NAME = "access-a1"
RELEASE = replace(FIRST, device=NAME)


async def test_a_file_on_the_switch_is_installed_after_its_approval(tmp_path):
    package = write_package(tmp_path / RELEASE.image.name, RELEASE.image.version)
    spec = {
        "deviceRef": {"name": NAME},
        "targetVersion": RELEASE.version,
        "strategy": "Reload",
        "rollbackOnFailure": True,
        "imageSource": {"localPath": f"flash:{package.path.name}", "localPathSHA256": package.sha256},
        "rebootTimeoutSeconds": 1800,
        "health": {"canarySoakSeconds": 1},
    }
    head = {"apiVersion": "ops.cisco.vk/v1alpha1", "kind": "IOSXESoftwareUpgrade"}
    document = {**head, "metadata": {"name": RELEASE.name, "namespace": NAMESPACE}, "spec": spec}
    async with running_site(tmp_path, RELEASE, [NAME]) as site:
        with site.switches[NAME].change() as device:
            put_file(device, package.path.name, package.path.read_bytes(), now=0)
        site.harness.repository.write(RELEASE.file, yaml.safe_dump(document))
        await site.harness.commit("Install the image on flash", author=NETWORK)
        await site.harness.wait_for_pull_request(site.purpose(APPROVAL))
        await site.until_target(NAME, reason="PreflightPassed")
        assert site.sent(NAME) == []
        await site.approve()
        await site.until_phases("Succeeded", ["Succeeded"])
        assert site.sent(NAME) == ["Add", "Activate", "Commit"]
        assert site.switches[NAME].read()["committed"] == package.version
        assert await site.list_leaks() == []
