"""Device Secrets are read by name, rotated without a restart, and reported when they are unusable."""

from pathlib import Path
from typing import Any

import pytest

from tests.support.devices.access.workers import PASSWORD, WorkerHarness, in_planes
from tests.support.devices.nodes.harness import DEVICES, SECRETS

pytestmark = pytest.mark.ci


def test_a_rotated_secret_is_loaded_immediately_and_proved_by_both_workers(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.node()
        await planes.network()
        await planes.harness.ready()
        before: Any = await planes.status("workerReport")
        began_s = planes.harness.clock.boot_s()
        await planes.secret("access-1-login", address="192.0.2.1", password="another-password")

        async def is_proved() -> bool:
            report = await planes.status("workerReport")
            sample, revision = await planes.sample(), report["observedRevision"]
            return revision != before["observedRevision"] and sample["producerRevision"] == revision

        await planes.harness.until(is_proved, what="the new version is loaded")
        assert planes.harness.clock.boot_s() - began_s < 30
        await planes.harness.ready()
        app: Any = await planes.status("workerRevision")
        assert app["desiredRevision"] == app["observedRevision"]

    in_planes(tmp_path, scenario)


def test_secrets_are_read_by_name_and_only_those_that_devices_name(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.switch("access-2", number=2)
        await planes.secret("of-somebody-else", address="192.0.2.9")
        await planes.node()
        await planes.network()
        await planes.harness.ready()
        assert set(planes.secret_reads) == {"access-1-login", "access-2-login"}

    in_planes(tmp_path, scenario)


def test_a_device_that_the_manager_has_not_reached_causes_few_requests(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.network()
        await planes.harness.stop()
        await planes.switch("access-2", number=2)
        await planes.harness.clock.sleep(30)
        reads, calls = planes.secret_reads.count("access-2-login"), planes.equipment.client.calls
        leases = {key: count for key, count in calls.items() if "leases" in str(key)}
        await planes.harness.admin.patch_merge(f"{DEVICES}/access-2", {"metadata": {"annotations": {"rack": "7"}}})
        await planes.harness.clock.sleep(90)
        assert planes.secret_reads.count("access-2-login") == reads + 1
        assert {key: count for key, count in calls.items() if "leases" in str(key)} == leases
        await planes.harness.start()
        await planes.harness.until(lambda: planes.status("networkWorkerRevision", "access-2"), what="it is reached")

    in_planes(tmp_path, scenario)


def test_a_secret_that_cannot_be_read_is_reported_and_read_again(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        planes.refused = "/secrets/access-1-login"
        await planes.network()

        async def is_told() -> bool:
            report = await planes.status("workerReport")
            return bool(report) and not report["materialValid"]

        await planes.harness.until(is_told, what="it is told")
        assert "Secrets cannot be read" in (await planes.status("workerReport"))["message"]
        planes.refused = ""

        async def is_loaded() -> bool:
            return bool((await planes.status("workerReport"))["materialValid"])

        await planes.harness.until(is_loaded, what="it is loaded", timeout_s=40)
        assert "message" not in await planes.status("workerReport")

    in_planes(tmp_path, scenario)


@pytest.mark.slow
def test_what_is_loaded_stays_in_use_while_the_server_does_not_give_the_secret(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.node()
        await planes.network()
        await planes.harness.ready()
        before: Any = await planes.status("workerReport")
        planes.refused = "/secrets/access-1-login"
        first = await planes.sample()
        await planes.harness.clock.sleep(700)
        assert await planes.status("workerReport") == before
        last = await planes.sample()
        assert last["complete"]
        assert last["sampleSequence"] >= first["sampleSequence"] + 6

    in_planes(tmp_path, scenario)


def test_a_missing_secret_is_named(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch(credentialSecretRef={"name": "nobody-made-it"})
        await planes.network()

        async def is_told() -> bool:
            return bool(await planes.status("workerReport"))

        await planes.harness.until(is_told, what="it is told")
        report: Any = await planes.status("workerReport")
        assert not report["materialValid"]
        assert report["message"] == "Secret nobody-made-it does not exist"

    in_planes(tmp_path, scenario)


def test_a_secret_without_a_host_key_opens_no_session_and_says_so_without_a_value(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.secret("access-1-login", address="192.0.2.1", known_hosts="")
        await planes.network()
        await planes.harness.clock.sleep(120)
        report: Any = await planes.status("workerReport")
        assert not report["materialValid"]
        assert report["message"].startswith("HostKeysInvalid: ")
        assert PASSWORD not in str(await planes.harness.seen())

    in_planes(tmp_path, scenario)


@pytest.mark.slow
def test_a_device_that_goes_takes_its_periodic_tasks_with_it(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.switch("access-2", number=2)
        network, node = await planes.network(), await planes.node()
        await planes.harness.ready()
        await planes.harness.ready("access-2")
        await planes.harness.admin.delete("/apis/cisco.vk/v1alpha1/namespaces/campus/ciscodevices/access-2")

        async def is_gone() -> bool:
            return {place.key.name for controller in (network, node) for place in controller.contexts} == {"access-1"}

        await planes.harness.until(is_gone, what="nobody works for it")
        planes.writes.clear()
        planes.secret_reads.clear()
        await planes.harness.clock.sleep(400)
        assert not [path for _, path in planes.writes if "access-2" in path]
        assert set(planes.secret_reads) == {"access-1-login"}
        assert await planes.harness.get(f"{SECRETS}/access-2-login")

    in_planes(tmp_path, scenario)
