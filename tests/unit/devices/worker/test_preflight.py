"""The network worker's preflight for a frozen rollout plan."""

from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.core.json_fields import decode_record
from gitops_ctl.devices.access.images.download import MAX_IMAGE_BYTES
from gitops_ctl.devices.access.journal.records import ClaimKey, JournalClaim
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.apps import get_app_name
from gitops_ctl.devices.model.device import Preflight
from gitops_ctl.devices.model.identity import reservation_id
from gitops_ctl.devices.model.network_gate import ExpectedProducer, NetworkRules, check_sample
from gitops_ctl.devices.worker.device_context import DeviceWorkerIntervals
from gitops_ctl.devices.worker.network.preflight import MAX_ENTRIES, merge_entry
from tests.support.api.rollouts import a_frozen_plan, a_plan, an_approval, an_upgrade
from tests.support.devices.access.workers import IMAGE, ROLLOUTS, SHA256, WorkerHarness, in_planes
from tests.support.devices.nodes.harness import UPGRADES

OWN_APP = get_app_name("a" * 32)
CHECKS = ["Netconf", "Gnoi", "Source", "Spool", "FlashSpace", "InstallMode", "Quiescent", "SavedConfiguration"]


async def until_preflight(
    planes: WorkerHarness, *, result: str, name: str = "access-1", timeout_s: float = 120.0
) -> Any:
    """The entry once it has this result."""

    async def has_it() -> bool:
        return (await planes.preflight(name)).get("result") == result

    await planes.harness.until(has_it, what=f"the preflight of {name} is {result}", timeout_s=timeout_s)
    return await planes.preflight(name)


def checks(entry: Any) -> dict[str, str]:
    return {check["name"]: check["status"] for check in entry["checks"]}


@pytest.mark.ci
def test_a_target_of_a_frozen_plan_is_checked_before_anybody_approves(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.network()
        made: Any = await planes.rollout()
        entry = await until_preflight(planes, result="Passed")
        assert entry["rolloutUID"] == made["metadata"]["uid"]
        assert entry["imageSize"] == len(IMAGE)
        assert entry["runningVersion"].startswith("17.18.02")
        assert [check["name"] for check in entry["checks"]] == CHECKS
        assert set(checks(entry).values()) == {"Pass"}
        assert entry["workerPodUID"] == (await planes.status("workerReport"))["podUID"]

    in_planes(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("stage", "is_own", "is_reported"),
    [("PrimaryActivation", True, True), ("PrimaryActivation", False, False), ("PrimaryInstall", True, False)],
)
def test_a_reload_that_only_the_journal_knows_is_reported_to_its_rollout(tmp_path: Path, stage, is_own, is_reported):
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.network()
        made: Any = await planes.rollout()
        seen: Any = await planes.harness.seen("access-1")
        device = seen["metadata"]["uid"]
        reservation = reservation_id(made["metadata"]["uid"] if is_own else "another", device)
        key = ClaimKey(device, a_frozen_plan()["hash"], reservation, stage)
        assert planes.journal is not None
        planes.journal.record_intent(JournalClaim(key, "serial", "upgrade", "2026-01-01T00:00:00Z", 1, 0))
        planes.journal.record_claim(key)

        entry = await until_preflight(planes, result="Passed")
        assert decode_record(Preflight, entry).reload_sent == is_reported

    in_planes(tmp_path, scenario)


@pytest.mark.ci
def test_targets_share_one_download_of_the_image(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.switch("access-2", number=2)
        await planes.network()
        await planes.rollout(devices=("access-1", "access-2"))
        await until_preflight(planes, result="Passed")
        await until_preflight(planes, result="Passed", name="access-2")
        assert planes.images.asked == 1

    in_planes(tmp_path, scenario)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("away", "content", "said"),
    [
        (False, IMAGE, f"{len(IMAGE)} bytes"),
        (True, IMAGE, "SourceUnreachable: "),
        (False, b"another image", "SourceDigestMismatch: "),
    ],
    ids=["the same", "away", "another size"],
)
def test_the_source_of_an_image_that_is_in_the_spool_is_asked_once_for_all_targets(
    tmp_path: Path, away: bool, content: bytes, said: str
) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.switch("access-2", number=2)
        await planes.network()
        (planes.directory / "spool" / SHA256).write_bytes(IMAGE)
        planes.images.away, planes.images.content = away, content
        await planes.rollout(devices=("access-1", "access-2"))
        for name in ("access-1", "access-2"):
            entry = await until_preflight(planes, result="Failed" if said.startswith("Source") else "Passed", name=name)
            assert entry["checks"][CHECKS.index("Source")]["message"].startswith(said)
            assert checks(entry)["Spool"] == checks(entry)["FlashSpace"] == "Pass"
        assert planes.images.asked == 1

    in_planes(tmp_path, scenario)


@pytest.mark.ci
def test_a_check_that_fails_names_its_reason_and_is_made_again_soon(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        switch = await planes.switch()
        planes.images.away = True
        with switch.change() as state:
            state["mode"] = "bundle"
        await planes.network()
        await planes.rollout()
        entry = await until_preflight(planes, result="Failed")
        output = {check["name"]: check.get("message", "") for check in entry["checks"] if check["status"] != "Pass"}
        assert output["Source"].startswith("SourceUnreachable: ")
        assert output["InstallMode"].startswith("NotInstallMode: ")
        assert checks(entry)["FlashSpace"] == "Unknown"
        planes.images.away = False
        with switch.change() as state:
            state["mode"] = "install"
        await until_preflight(planes, result="Passed", timeout_s=300)

    in_planes(tmp_path, scenario)


def test_a_download_that_does_not_end_fails_the_check_and_blocks_no_later_one(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        planes.images.hangs = True
        await planes.network()
        await planes.rollout(plan=a_plan(installTimeoutSeconds=60), rate=MAX_IMAGE_BYTES // 40)
        entry = await until_preflight(planes, result="Failed")
        assert "not in the spool within 100 s" in entry["checks"][CHECKS.index("Source")]["message"]
        planes.images.hangs = False
        await until_preflight(planes, result="Passed")

    in_planes(tmp_path, scenario)


def test_a_call_that_a_version_does_not_have_shows_before_anybody_approves_and_is_asked_again_after_an_upgrade(
    tmp_path: Path,
) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        switch = await planes.switch()
        await planes.network()
        device: Any = await planes.harness.seen()
        obj = an_upgrade(name="leaf-1", namespace="campus", deviceRef={"name": "access-1"})
        obj["metadata"]["annotations"] = {names.DEVICE_UID: device["metadata"]["uid"]}
        await planes.harness.admin.create(UPGRADES, obj)
        status = {
            "phase": "Failed",
            "failureReason": "InstallUnsupported",
            "completionTime": "2026-02-01T00:00:00Z",
            "previousVersion": switch.read()["running"],
        }
        await planes.harness.admin.patch_merge(f"{UPGRADES}/leaf-1", {"status": status}, subresource="status")
        await planes.rollout()
        entry = await until_preflight(planes, result="Failed")
        output = {check["name"]: check.get("message", "") for check in entry["checks"] if check["status"] != "Pass"}
        running = switch.read()["running"]
        assert output == {
            "Gnoi": f"GnoiUnavailable: {running} does not support OS.Install: upgrade leaf-1 failed with InstallUnsupported"
        }
        with switch.change() as state:
            state["running"] = state["committed"] = state["packages"][0]["version"] = "17.19.01.0.1"
        await until_preflight(planes, result="Passed", timeout_s=300)

    in_planes(tmp_path, scenario)


@pytest.mark.slow
@pytest.mark.parametrize(("strategy", "result"), [("PrepareOnly", "Failed"), ("Reload", "Passed")])
def test_a_device_that_runs_the_target_fails_a_preparation_only_and_says_how_to_leave_it_out(
    tmp_path: Path, strategy: str, result: str
) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        switch = await planes.switch()
        with switch.change() as state:
            state["running"] = state["committed"] = state["packages"][0]["version"] = "17.18.03.0.1"
        await planes.network()
        await planes.rollout(plan=a_plan(strategy=strategy))
        entry = await until_preflight(planes, result=result)
        output = [check["message"] for check in entry["checks"] if check["status"] != "Pass"]
        assert all(item.startswith("TargetAlreadyRuns: ") and item.endswith("excludes this device") for item in output)

    in_planes(tmp_path, scenario)


def test_a_device_that_does_not_answer_fails_every_check_of_it(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        planes.netconf.away.add("access-1")
        await planes.network()
        await planes.rollout()
        entry = await until_preflight(planes, result="Failed")
        blocked = {name for name, status in checks(entry).items() if status in ("Fail", "Unknown")}
        assert blocked == {"Netconf", "FlashSpace", "InstallMode", "Quiescent", "SavedConfiguration"}

    in_planes(tmp_path, scenario)


def test_an_unsaved_configuration_blocks_or_warns_as_the_option_says(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        switch = await planes.switch()
        with switch.change() as state:
            state["startupConfig"] = ""
        await planes.network(block_on_unsaved=False)
        await planes.rollout()
        entry = await until_preflight(planes, result="Warned")
        assert checks(entry)["SavedConfiguration"] == "Warn"

    in_planes(tmp_path, scenario)


@pytest.mark.slow
def test_it_is_made_again_when_the_device_or_a_secret_changes_and_after_the_interval(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        planes.intervals = DeviceWorkerIntervals(preflight_s=400)
        await planes.switch()
        await planes.network()
        await planes.rollout()
        first = await until_preflight(planes, result="Passed")
        await planes.harness.clock.sleep(200)
        assert await planes.preflight() == first, "nothing changed"
        await planes.secret("access-1-login", address="192.0.2.1", password="another-password")

        async def is_other(member: str, before: Any) -> bool:
            return (await planes.preflight())[member] != before[member]

        await planes.harness.until(lambda: is_other("workerRevision", first), what="it is made with the new Secret")
        second = await planes.preflight()
        await planes.harness.until(lambda: is_other("observedAt", second), what="it is made again", timeout_s=420)

    in_planes(tmp_path, scenario)


def test_read_only_the_worker_checks_and_samples_and_starts_no_upgrade(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.node()
        await planes.network(read_only=True)
        await planes.harness.ready()
        await planes.rollout()
        await until_preflight(planes, result="Passed")
        assert (await planes.sample())["complete"]
        assert planes.executor.steps == []

    in_planes(tmp_path, scenario)


def test_of_too_many_entries_the_oldest_of_an_ended_rollout_goes_first() -> None:
    stored = [{"rolloutUID": f"r{number}", "observedAt": f"2026-01-0{number}T00:00:00Z"} for number in range(1, 9)]
    fresh = {"rolloutUID": "new", "observedAt": "2026-02-01T00:00:00Z"}
    kept = merge_entry(stored, fresh, ended=frozenset({"r5", "r7"}))
    assert len(kept) == MAX_ENTRIES
    assert {item["rolloutUID"] for item in kept} == {"r1", "r2", "r3", "r4", "r6", "r7", "r8", "new"}
    again = merge_entry(kept, {**fresh, "result": "Passed"}, ended=frozenset())
    assert [item for item in again if item["rolloutUID"] == "new"] == [{**fresh, "result": "Passed"}]


@pytest.mark.parametrize(("adjacency", "reason"), [("full", ""), ("init", "NeighborUnhealthy")])
def test_a_plan_that_needs_full_neighbors_gets_them_in_the_sample(tmp_path: Path, adjacency: str, reason: str) -> None:
    rules: Any = {"enabled": True, "requireNeighborsFull": True}
    ospf = {"id": "10.255.0.1", "address": "10.0.0.1", "interface": "Vlan10", "holdS": 40, "state": adjacency}

    async def scenario(planes: WorkerHarness) -> None:
        async def list_ospf() -> list[str]:
            neighbors = (await planes.sample()).get("neighbors", ())
            return [item["identity"] for item in neighbors if item["source"] == "ospf"]

        with (await planes.switch()).change() as state:
            state["ospf"] = [ospf]
        await planes.node()
        await planes.network()
        await planes.harness.until(planes.sample, what="there is a sample")
        assert await list_ospf() == []
        await planes.rollout(plan=a_plan(health={"network": rules}))
        await planes.harness.until(list_ospf, what="the sample has the neighbor")
        assert await list_ospf() == ["ospf|10.255.0.1|Vlan10|"]
        sample = await planes.sample()
        producer = ExpectedProducer(sample["producerRevision"], sample["workerPodUID"], sample["deviceIdentityHash"])
        gate, now = NetworkRules.from_json(rules), planes.harness.clock.wall()
        assert check_sample(sample, rules=gate, expected=producer, now=now, freshness_s=300) == reason

    in_planes(tmp_path, scenario)


def test_a_foreign_application_is_named_until_the_approval_accepts_its_restart(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        with (await planes.switch()).change() as state:
            state["apps"] = [{"name": name, "configured": True, "state": "RUNNING"} for name in ("agent", OWN_APP)]
        await planes.network()
        await planes.rollout()
        entry = decode_record(Preflight, await until_preflight(planes, result="Failed"))
        assert (entry.hosted_apps, entry.is_approvable) == (("agent",), True)

        approval = an_approval(acceptedRestarts=[{"device": "access-1", "application": "agent"}])
        await planes.harness.admin.patch_merge(f"{ROLLOUTS}/to-17-18", {"spec": {"approval": approval}})
        await until_preflight(planes, result="Warned", timeout_s=30)

    in_planes(tmp_path, scenario)
