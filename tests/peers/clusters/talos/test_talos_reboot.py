"""Staging and rebooting through the Talos API."""

import pytest

from gitops_ctl.core.errors import TransientError
from tests.support.clusters.talos.harness import control_plane_machine, one_control_plane
from tests.support.waiting import until

pytestmark = pytest.mark.slow

__all__ = ["control_plane_machine", "one_control_plane"]


async def test_a_staged_configuration_becomes_active_with_a_reboot(control_plane_machine):
    harness = control_plane_machine
    desired = harness.config.replace(b"debug: false", b"debug: true")
    async with harness.client() as client:
        assert await client.etcd_voters() == ("north-cp-1",)
        boot_id = await client.boot_id()
        await client.apply_configuration(desired, dry_run=False, staged=True)
        assert await client.machine_config("v1alpha1") == harness.config
        assert await client.machine_config("persistent") == desired
        await client.reboot()

    async def read_after_the_reboot():
        try:
            async with harness.client() as client:
                return await client.boot_id() != boot_id and await client.machine_config("v1alpha1")
        except TransientError:
            return None

    assert await until(read_after_the_reboot, timeout_s=60) == desired
