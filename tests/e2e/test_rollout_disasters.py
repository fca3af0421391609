"""A rollout of three switches while processes die, the API server is down, and etcd is restored.

It uses the environment of `gitops-ctl demo rollout`. What was sent is read from the switches' own records.
tests/simulation explores every order of these faults; this test adds real watches, Leases, admission policies and
files.
"""

import os
import shutil
import signal
from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path

import pytest

from gitops_ctl.app.sharding.leases import FLEET_LEASE, format_shard_lease, get_holder
from gitops_ctl.app.sharding.plan import get_shard
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.lab.demo.repository import NETWORK
from gitops_ctl.lab.demo.rollout.environment import build_rollout_manager
from gitops_ctl.lab.demo.rollout.repository import FIRST
from tests.support.cluster.shards import LEASES, set_lease_role
from tests.support.devices.upgrades.demo_site import BY_HAND, ONCE, Site, planned_site

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.soak, pytest.mark.sampled(3), pytest.mark.timeout(900)]

CANARY, SECOND, LAST = NAMES = ("access-a1", "access-b1", "access-c1")
RELEASE = replace(
    FIRST,
    plan={
        "canaries": [{"name": "c9300", "devices": [CANARY]}],
        "pauseAfterCanary": False,
        "budgets": {"maxConcurrentTransfers": 1, "maxUnavailable": 1},
    },
)
WORKER = "worker-network"
OUTAGE_S = 120
BLOCKED_S = 90
"""Longer than a Node heartbeat, which is all that a restored rollout waits for."""


@pytest.fixture
async def site(tmp_path: Path) -> AsyncIterator[Site]:
    async with planned_site(tmp_path, RELEASE, NAMES) as made:
        yield made


async def outrun_a_backup(site: Site) -> None:
    """The backup knows neither the commit of the canary nor anything of the second switch, which is about to reboot."""
    site.delay_reboot(CANARY)
    site.delay_reboot(SECOND)
    await site.approve()
    await site.until_sent(CANARY, "Activate")
    site.back_up()
    site.reboot(CANARY)
    await site.until_sent(SECOND, "Activate")


async def take_the_way_out(site: Site) -> None:
    """As in docs/reference/upgrade-reasons.md, "A lost journal"."""
    await site.attest(CANARY)
    await site.until_target(CANARY, phase="Failed", reason=BY_HAND)
    await site.until_recovered()
    await site.until_free(CANARY)
    assert "not touched" not in site.explain(), "the second switch was"
    await site.sign("cancel", "--reason", "the journal is lost", author=NETWORK)
    await site.until_target(SECOND, phase="Cancelled")
    await site.until_free(SECOND)


async def test_after_a_restore_the_journal_brings_the_claims_back_and_nothing_is_sent_twice(site: Site) -> None:
    await outrun_a_backup(site)
    await site.restore()
    await site.until_claimed(SECOND, "PrimaryActivation")
    site.reboot(SECOND)
    await site.assert_each_is_upgraded_once()


async def test_a_backup_from_before_the_approval_repeats_nothing_either(site: Site) -> None:
    site.back_up()
    site.delay_reboot(SECOND)
    await site.approve()
    await site.until_sent(SECOND, "Activate")
    await site.restore()
    await site.harness.push()
    await site.until_claimed(SECOND, "PrimaryActivation")
    site.reboot(SECOND)
    await site.assert_each_is_upgraded_once()


async def test_a_switch_that_has_booted_before_the_restored_rollout_goes_on_is_committed(site: Site) -> None:
    site.back_up()
    site.delay_reboot(SECOND)
    await site.approve()
    await site.until_sent(SECOND, "Activate")
    await site.keepers[WORKER].stop()
    await site.restore()
    site.reboot(SECOND)
    await site.keepers[WORKER].start()
    await site.harness.push()
    await site.assert_each_is_upgraded_once()


async def test_after_a_restore_without_the_journal_the_switch_is_blocked_and_nothing_is_sent(site: Site) -> None:
    await outrun_a_backup(site)
    await site.keepers[WORKER].stop(graceful=False)
    shutil.rmtree(site.stage.home / WORKER / "journal")
    await site.restore()
    await site.keepers[WORKER].start()
    await site.until_target(CANARY, phase="Blocked", reason="ClaimHistoryLost")
    await site.let_pass(BLOCKED_S)
    await site.until_target(CANARY, phase="Blocked", reason="ClaimHistoryLost")
    assert [await site.journal_state(name) for name in NAMES] == ["HistoryLost", "HistoryLost", "Ready"]
    assert [site.sent(name) for name in NAMES] == [ONCE, ["Install", "Activate"], []]
    assert "`gitops-ctl rollout recover`" in site.explain()
    await take_the_way_out(site)
    assert [site.sent(name) for name in NAMES] == [ONCE, ["Install", "Activate"], []]


async def test_a_leader_that_stands_still_and_one_that_is_killed_are_taken_over_from(site: Site) -> None:
    first, home = build_rollout_manager(site.harness.cluster), site.stage.home
    argv = (*first.argv, f"--cache-dir={home / 'standby'}")
    await site.run(replace(first, name="standby", argv=argv, log=home / "logs/standby.log"))
    site.delay_reboot(CANARY)
    site.delay_reboot(SECOND)
    await site.approve()
    await site.until_sent(CANARY, "Activate")
    deposed = site.pids["manager"]
    os.kill(deposed, signal.SIGSTOP)
    site.reboot(CANARY)
    await site.until_sent(SECOND, "Activate")
    os.kill(deposed, signal.SIGCONT)
    await site.until("the former leader has ended by itself", lambda: site.pids["manager"] != deposed)
    os.kill(site.pids["standby"], signal.SIGKILL)
    site.reboot(SECOND)
    await site.assert_each_is_upgraded_once()


async def test_a_rollout_continues_when_its_source_is_in_the_shard_of_another_replica(site: Site) -> None:
    client, tenant, home = site.harness.client, site.harness.repository.tenant, site.stage.home
    shard = get_shard(NamespacedName(tenant.namespace, tenant.source), count=2)
    assert shard == 1, "an idle replica gives up its highest shard"

    async def read_holders(*leases: str) -> set[str]:
        return {get_holder(await client.find(f"{LEASES}/{lease}") or {}) for lease in leases}

    async def is_split() -> bool:
        return len(await read_holders(FLEET_LEASE, format_shard_lease(shard))) == 2

    async def until_shared(replicas: int) -> None:
        async def is_balanced() -> bool:
            holders = await read_holders(FLEET_LEASE, format_shard_lease(0), format_shard_lease(1))
            return "" not in holders and len(holders) == replicas

        await site.harness.wait_until(f"{replicas} replicas hold the Leases", is_balanced)

    async def start(name: str, *, replicas: int) -> None:
        single = build_rollout_manager(site.harness.cluster)
        argv = (*single.argv, f"--cache-dir={home / name}", "--shards=2")
        await site.run(replace(single, name=name, argv=argv, log=home / f"logs/{name}.log"))
        await until_shared(replicas)

    await set_lease_role(client, 2)
    await site.keepers["manager"].stop()
    await start("fleet", replicas=1)
    await start("source", replicas=2)
    while not await is_split():  # the first replica keeps a shard in which it is busy
        await site.keepers["source"].stop()
        await until_shared(1)
        await start("source", replicas=2)
    site.delay_reboot(SECOND)
    await site.approve()
    await site.until_sent(SECOND, "Activate")
    assert await is_split()
    os.kill(site.pids["fleet"], signal.SIGKILL)
    site.reboot(SECOND)
    await site.assert_each_is_upgraded_once()


async def test_while_the_api_server_is_away_for_minutes_nothing_is_sent_and_then_it_continues(site: Site) -> None:
    site.delay_reboot(CANARY)
    await site.approve()
    await site.until_sent(CANARY, "Activate")
    async with site.outage():
        site.reboot(CANARY)
        await site.let_pass(OUTAGE_S)
        assert [site.sent(name) for name in NAMES] == [["Install", "Activate"], [], []]
    await site.assert_each_is_upgraded_once()


async def test_the_install_of_a_worker_that_is_killed_mid_stream_is_not_repeated(site: Site) -> None:
    with site.switches[CANARY].change() as device:
        device["faults"].append({"for": "gnoi", "on": "Install:content", "kind": "stall", "seconds": 3600})
    await site.approve()
    await site.until("the stream has begun", lambda: not site.switches[CANARY].read()["faults"])
    os.kill(site.pids[WORKER], signal.SIGKILL)
    await site.until_target(
        CANARY, reason="TransferInterrupted", message=f"the device does not list {RELEASE.version} as installed"
    )
    assert [site.sent(name) for name in NAMES] == [["Install"], [], []]
