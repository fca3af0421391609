"""The ledger's compare-and-swap, with every fault between its requests."""

import dataclasses
from collections.abc import AsyncIterator

import pytest

from gitops_ctl.core.errors import Conflict, NotFound, Refused
from gitops_ctl.devices.model.ledger.codec import Ledger
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.ledger.budgets import reserve
from gitops_ctl.devices.upgrades.ledger.store import LedgerIdentity, LedgerUpdate
from gitops_ctl.devices.upgrades.ledger.transitions import bind_child, fence_unbound_acquisition, get_record_acquisition
from tests.support.devices.model.ledger import a_fleet, a_policy, a_record, a_request, refused
from tests.support.devices.model.ledger_harness import LEDGER, PATH, LedgerHarness, open_ledger_harness
from tests.support.kube.crash import Crash


@pytest.fixture
async def harness() -> AsyncIterator[LedgerHarness]:
    async with open_ledger_harness(lambda uid: Ledger(uid=uid)) as result:
        yield result


def reserving(record=None, *, rounds: list[Ledger] | None = None):
    """A callback that reserves, and notes each ledger that it saw."""

    async def callback(ledger: Ledger) -> Ledger | Blocker:
        if rounds is not None:
            rounds.append(ledger)
        return reserve(ledger, a_policy(), a_fleet(8), a_request(record or a_record()))

    return callback


async def test_an_update_writes_what_the_callback_says(harness: LedgerHarness) -> None:
    async with harness.client() as client:
        stored = await harness.store(client).update(reserving())

    assert isinstance(stored, LedgerUpdate)
    assert stored.written
    assert harness.ledger == stored.ledger
    assert harness.faults.writes == [f"patch {PATH}/{LEDGER}"]


async def test_an_update_that_changes_nothing_writes_nothing(harness: LedgerHarness) -> None:
    async with harness.client() as client:
        await harness.store(client).update(reserving())
        version = harness.tree()["metadata"]["resourceVersion"]
        stored = await harness.store(client).update(reserving())

    assert isinstance(stored, LedgerUpdate)
    assert not stored.written
    assert harness.tree()["metadata"]["resourceVersion"] == version


async def test_a_refusal_writes_nothing(harness: LedgerHarness) -> None:
    async with harness.client() as client:
        await harness.store(client).update(reserving())
        refused(
            await harness.store(client).update(reserving(a_record(rollout="winter"))),
            RolloutBlockReason.ALREADY_RESERVED,
        )

    assert len(harness.faults.writes) == 1


async def test_after_a_conflict_the_callback_runs_again_on_the_fresh_ledger(harness: LedgerHarness) -> None:
    other, rounds = a_record("edge-2", rollout="winter", zone="b"), []
    async with harness.client() as client, harness.client(faulty=False) as others:

        async def meanwhile(ledger: Ledger) -> Ledger | Blocker:
            rounds.append(ledger)
            if len(rounds) == 1:
                await harness.store(others).update(reserving(other))
            return reserve(ledger, a_policy(), a_fleet(8), a_request(a_record()))

        stored = await harness.store(client).update(meanwhile)

    assert isinstance(stored, LedgerUpdate)
    assert [len(ledger.reservations) for ledger in rounds] == [0, 1]
    assert {record.campaign_uid for record in harness.ledger.reservations} == {"uid-spring", "uid-winter"}


async def test_a_fence_that_comes_first_refuses_the_reserve_behind_it(harness: LedgerHarness) -> None:
    rounds = []
    async with harness.client() as client, harness.client(faulty=False) as others:

        async def fence(ledger: Ledger) -> Ledger | Blocker:
            return fence_unbound_acquisition(ledger, get_record_acquisition(a_record()))

        async def late(ledger: Ledger) -> Ledger | Blocker:
            rounds.append(ledger)
            if len(rounds) == 1:
                await harness.store(others).update(fence)
            return reserve(ledger, a_policy(), a_fleet(8), a_request(a_record()))

        refused(await harness.store(client).update(late), RolloutBlockReason.STALE)

    assert len(rounds) == 2
    assert harness.ledger.reservations == ()


async def test_four_conflicts_end_the_update_and_the_pauses_grow(harness: LedgerHarness) -> None:
    rounds: list[Ledger] = []
    harness.faults.at = dict.fromkeys(range(1, 9), "conflict")
    async with harness.client() as client:
        with pytest.raises(Conflict):
            await harness.store(client).update(reserving(rounds=rounds))

    assert len(rounds) == 4
    assert harness.clock.slept == pytest.approx([0.0105, 0.0525, 0.2625])


@pytest.mark.parametrize("fault", ["lost before", "lost after"])
async def test_a_lost_answer_ends_in_one_record(harness: LedgerHarness, fault: str) -> None:
    harness.faults.at = {1: fault}
    async with harness.client() as client:
        stored = await harness.store(client).update(reserving())

    assert isinstance(stored, LedgerUpdate)
    assert harness.ledger.reservations == (a_record(),)


@pytest.mark.parametrize("fault", ["crash before", "crash after"])
@pytest.mark.parametrize("write", [1, 2], ids=["reserve", "bind"])
async def test_the_next_process_does_the_same_again_after_a_crash_at_any_write(
    harness: LedgerHarness, fault: str, write: int
) -> None:
    async def work(client) -> None:
        await harness.store(client).update(reserving())

        async def bind(ledger: Ledger) -> Ledger | Blocker:
            return bind_child(ledger, get_record_acquisition(a_record()), child_uid="leaf-1")

        await harness.store(client).update(bind)

    harness.faults.at = {write: fault}
    async with harness.client() as client:
        with pytest.raises(Crash):
            await work(client)
    async with harness.reborn() as client:
        await work(client)

    assert [record.child_uid for record in harness.ledger.reservations] == ["leaf-1"]


async def test_another_object_under_the_name_is_never_written(harness: LedgerHarness) -> None:
    async with harness.client() as client:
        await client.delete(f"{PATH}/{LEDGER}")
        body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": LEDGER}, "data": {"ledger.json": "{}"}}
        await client.create(PATH, body)
        with pytest.raises(LedgerIdentity, match="the bound ledger has") as result:
            await harness.store(client).update(reserving())

    assert result.value.code.label == "GC2140"
    assert result.value.subject == f"ConfigMap topology-system/{LEDGER}"
    assert harness.text == "{}"


async def test_a_ledger_that_is_replaced_between_read_and_write_is_found_out(harness: LedgerHarness) -> None:
    async with harness.client() as client, harness.client(faulty=False) as others:

        async def replaced(ledger: Ledger) -> Ledger | Blocker:
            if harness.tree()["metadata"]["uid"] == harness.uid:
                body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": LEDGER}}
                await others.delete(f"{PATH}/{LEDGER}")
                await others.create(PATH, body)
            return reserve(ledger, a_policy(), a_fleet(8), a_request(a_record()))

        with pytest.raises(LedgerIdentity):
            await harness.store(client).update(replaced)

    assert harness.text == ""


@pytest.mark.parametrize("text", ["", "  \n", "{", '{"version":"v1"}', "[]"], ids=repr)
async def test_a_ledger_that_cannot_be_read_stops_everything(harness: LedgerHarness, text: str) -> None:
    async with harness.client() as client:
        await client.patch_merge(f"{PATH}/{LEDGER}", {"data": {"ledger.json": text}})
        with pytest.raises(Refused):
            await harness.store(client).update(reserving())

    assert harness.text == text


async def test_a_missing_ledger_is_named(harness: LedgerHarness) -> None:
    async with harness.client() as client:
        await client.delete(f"{PATH}/{LEDGER}")
        with pytest.raises(NotFound, match=LEDGER):
            await harness.store(client).read()


async def test_a_result_that_breaks_a_rule_of_the_document_is_not_written(harness: LedgerHarness) -> None:
    before = harness.text
    async with harness.client() as client:

        async def broken(ledger: Ledger) -> Ledger | Blocker:
            twins = (a_record(), a_record("edge-2", physical_id="chassis-edge-1"))
            return dataclasses.replace(ledger, reservations=tuple(sorted(twins, key=lambda item: item.id)))

        with pytest.raises(Refused, match="physicalID"):
            await harness.store(client).update(broken)

    assert harness.text == before


@pytest.mark.parametrize("count", [257, 256], ids=["too many", "too large"])
async def test_the_absolute_limits_hold_for_everybody(harness: LedgerHarness, count: int) -> None:
    """256 records, and 262144 bytes; the long names make the smaller number too large."""
    domains = tuple((f"example.net/{number:02}-{'k' * 60}", "v" * 63) for number in range(16 if count == 256 else 1))
    records = [
        a_record(f"edge-{n}", physical_id=f"c-{n}", node_uid=f"n-{n}", domains=domains, child_name=f"leaf-{n}")
        for n in range(count)
    ]
    before = harness.text
    async with harness.client() as client:

        async def fill(ledger: Ledger) -> Ledger | Blocker:
            return dataclasses.replace(ledger, reservations=tuple(sorted(records, key=lambda item: item.id)))

        with pytest.raises(Refused, match="the limit is 256" if count == 257 else "the limit is 262144"):
            await harness.store(client).update(fill)

    assert harness.text == before


async def test_a_tightened_size_limit_of_the_policy_never_stops_a_release(harness: LedgerHarness) -> None:
    """The policy's size limit applies only to new reservations. A removal needs only the absolute limit."""
    policy = a_policy(max_ledger_bytes=4096, max_reservations=1)
    many = [
        a_record(f"edge-{n}", rollout=f"campaign-{n}", node_uid=f"node-{n}", physical_id=f"chassis-{n}")
        for n in range(12)
    ]
    async with harness.client() as client:

        async def fill(ledger: Ledger) -> Ledger | Blocker:
            return dataclasses.replace(ledger, reservations=tuple(sorted(many, key=lambda item: item.id)))

        await harness.store(client).update(fill)
        assert len(harness.text) > policy.max_ledger_bytes

        async def leave(ledger: Ledger) -> Ledger | Blocker:
            return fence_unbound_acquisition(ledger, get_record_acquisition(many[0]))

        assert isinstance(await harness.store(client).update(leave), LedgerUpdate)

    assert len(harness.ledger.reservations) == 11
