"""Transaction tests that run here against the simulator, and in tests/conformance against netconfd."""

from contextlib import asynccontextmanager
from dataclasses import dataclass, field

import pytest
from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, ReplyLost
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.worker.transaction.model import TransactionResult, TransactionStep
from gitops_ctl.devices.config.worker.transaction.run import read_running
from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.drivers.model import TransactionMode
from tests.support.devices.config.device import NEW, OLD, build_change, list_vlans, native, vlan, vlans
from tests.support.logs import captured_logs

pytestmark = pytest.mark.ci


class Killed(BaseException):
    """The process died; no handler for errors sees it."""


@dataclass
class Interruption:
    """A client and a recorder that number every point before and after their I/O, and fail at one of them."""

    device: object
    at: int = -1
    kind: str = "kill"
    refuses_probe: bool = False
    points: list = field(default_factory=list)
    sent: list = field(default_factory=list)
    sessions: int = 0

    def ensure_commits(self, point):
        self.points.append(point)
        if len(self.points) - 1 == self.at:
            raise Killed if self.kind == "kill" else ReplyLost("lost")

    async def record(self, attempt):
        self.ensure_commits(f"before record {attempt.step}")
        await self.device.record(attempt)
        self.ensure_commits(f"after record {attempt.step}")

    @asynccontextmanager
    async def session(self, endpoint):
        self.sessions += 1
        if self.refuses_probe and self.sessions == 2:
            raise BlockedError("rejected", code=ErrorCode.DEVICE_CREDENTIAL_REFUSED)
        self.ensure_commits("before connect")
        async with self.device.client.session(endpoint) as session:
            send = session.call

            async def call(request, **options):
                name = describe_request(request)
                try:
                    self.ensure_commits(f"before {name}")
                    self.sent.append(name)
                    reply = await send(request, **options)
                    self.ensure_commits(f"after {name}")
                except ReplyLost:
                    session._session.abort()
                    raise
                return reply

            session.call = call
            yield session


def describe_request(request):
    name = etree.QName(request).localname
    return "commit confirmed" if request.find("{*}confirmed") is not None else name


async def run_interrupted(device, interruption):
    """Run the transaction, recover from the stored record alone until it has ended, and return all outcomes."""
    try:
        outcomes = [await device.apply(client=interruption, record=interruption.record)]
    except Killed:
        outcomes = []
    interruption.at, interruption.refuses_probe = -1, False
    await device.wait_until_idle()
    while device.stored:
        assert len(outcomes) < 5
        outcomes.append(await device.recover(client=interruption))
        if device.stored:
            await device.advance(outcomes[-1].check_at)
    return outcomes


async def check_interruption(device, mode, interruption):
    device.reset()
    with captured_logs(may_be_empty=True) as logs:
        outcomes = await run_interrupted(device, interruption)
    await device.advance(device.clock.wall() if not device.records else device.records[-1].deadline)
    result = device.list_vlans()
    assert result in (OLD, NEW)
    assert device.server.read().findtext("{*}hostname") == "unowned"
    if not outcomes:
        assert result == OLD
    elif outcomes[-1].reason is not TransactionReason.INTERRUPTED or mode is not TransactionMode.WRITABLE_RUNNING:
        assert outcomes[-1].result in (
            [TransactionResult.APPLIED] if result == NEW else [TransactionResult.BLOCKED, TransactionResult.ROLLED_BACK]
        )
        assert "save-config" not in interruption.sent
    if mode.has_rollback_timer:
        assert all(interruption.sent.count(name) <= 1 for name in ("edit-config", "commit confirmed", "commit"))
    assert logs or result == OLD
    hidden = ["lantern", *(record.persist_id for record in device.records if record.persist_id)]
    assert not [value for value in hidden if value in repr((outcomes, logs))]
    assert "lantern" not in repr([(record.detail, record.before_digest) for record in device.records])
    if mode.has_candidate:
        async with device.connect() as editor:
            await editor.lock("candidate")
            assert list_vlans(await editor.read("candidate", vlans())) == result
    return result


async def interrupt_everywhere(device, mode, kind, *, refuses_probe=False):
    """Interrupt at every point of an undisturbed run; returns the states in which the device ended."""
    device.server.edit(native("<hostname>unowned</hostname>"))
    undisturbed = Interruption(device, refuses_probe=refuses_probe)
    await check_interruption(device, mode, undisturbed)
    first = undisturbed.points.index("before record RollingBack") if refuses_probe else 0
    states = []
    for at, point in list(enumerate(undisturbed.points))[first:]:
        if kind == "kill" or "record" not in point:
            try:
                states.append(await check_interruption(device, mode, Interruption(device, at, kind, refuses_probe)))
            except AssertionError as error:
                error.add_note(f"{kind} at point {at}: {point}")
                raise
    return states


class TestTransaction:
    async def test_a_change_is_one_edit_and_one_commit_that_a_new_session_proves(self, make_device):
        device = make_device(TransactionMode.CONFIRMED_COMMIT)
        device.reset()
        trace = Interruption(device)
        outcome = await device.apply(client=trace, record=trace.record)
        assert (outcome.result, outcome.reason, outcome.mode) == (
            TransactionResult.APPLIED,
            TransactionReason.APPLIED,
            TransactionMode.CONFIRMED_COMMIT,
        )
        assert outcome.attempt is None
        assert list_vlans(outcome.running) == device.list_vlans() == NEW
        steps = [point.removeprefix("before ") for point in trace.points if point.startswith("before ")]
        assert [step for step in steps if step != "get-config"] == [
            "connect",
            "is-syncing",
            "lock",
            "lock",
            "is-syncing",
            "record Editing",
            "edit-config",
            "record Committing",
            "commit confirmed",
            "connect",
            "record Confirming",
            "commit",
            "record Saving",
            "unlock",
            "unlock",
            "is-syncing",
        ]

    @pytest.mark.parametrize("mode", [TransactionMode.CONFIRMED_COMMIT, TransactionMode.WRITABLE_RUNNING])
    async def test_a_change_after_which_the_login_is_rejected_is_rolled_back_at_once(self, make_device, mode):
        device = make_device(mode)
        device.reset()
        trace = Interruption(device, refuses_probe=True)
        outcome = await device.apply(client=trace)
        assert (outcome.result, outcome.reason, outcome.attempt) == (
            TransactionResult.ROLLED_BACK,
            TransactionReason.MANAGEMENT_LOST,
            None,
        )
        assert device.list_vlans() == OLD

    async def test_a_first_change_to_an_empty_subtree_is_rolled_back_too(self, make_device):
        device = make_device(TransactionMode.CONFIRMED_COMMIT)
        change = build_change(edit=vlans(vlan(30)))
        outcome = await device.apply(change, client=Interruption(device, refuses_probe=True))
        assert (outcome.result, device.list_vlans()) == (TransactionResult.ROLLED_BACK, {})

    @pytest.mark.parametrize("mode", [TransactionMode.CONFIRMED_COMMIT, TransactionMode.WRITABLE_RUNNING])
    async def test_a_refused_edit_writes_nothing_and_names_its_place(self, make_device, mode):
        device = make_device(mode)
        device.reset()
        outcome = await device.apply(build_change(edit=vlans(vlan(30, "fine"), vlan(5000))), secrets=["5000"])
        assert (outcome.result, outcome.reason, outcome.attempt) == (
            TransactionResult.REJECTED,
            TransactionReason.EDIT_REFUSED,
            None,
        )
        assert "invalid-value" in outcome.message
        assert "vlan-list" in outcome.error_paths[0]
        assert "5000" not in repr(outcome)
        assert device.list_vlans() == OLD
        assert (await device.apply()).result is TransactionResult.APPLIED

    @pytest.mark.parametrize("datastore", ["running", "candidate"])
    async def test_D03_a_lock_of_another_session_blocks_and_names_the_holder(self, make_device, datastore):
        device = make_device(TransactionMode.CONFIRMED_COMMIT)
        async with device.connect() as other:
            await other.lock(datastore)
            outcome = await device.apply()
        assert (outcome.result, outcome.reason, device.records) == (
            TransactionResult.BLOCKED,
            TransactionReason.LOCK_HELD,
            [],
        )
        assert f"session {other.session.id} " in outcome.message
        assert outcome.check_at > device.clock.wall()

    async def test_D18_uncommitted_changes_of_others_are_neither_committed_nor_discarded(self, make_device):
        device = make_device(TransactionMode.CONFIRMED_COMMIT)
        device.reset()
        async with device.connect() as other:
            await other.edit("candidate", native("<hostname>draft</hostname>"))
            outcome = await device.apply()
            assert (await other.read("candidate", native())).findtext("{*}hostname") == "draft"
        assert (outcome.result, outcome.reason, device.records) == (
            TransactionResult.BLOCKED,
            TransactionReason.CANDIDATE_DIRTY,
            [],
        )
        assert "/hostname" in outcome.message
        assert device.list_vlans() == OLD

    async def test_D19_a_pending_commit_of_someone_else_is_neither_confirmed_nor_cancelled(self, make_device):
        device = make_device(TransactionMode.CONFIRMED_COMMIT)
        device.reset()
        async with device.connect() as other:
            await other.edit("candidate", vlans(vlan(40, "theirs")))
            await other.commit_confirmed(600, persist_id="theirs")
            outcome = await device.apply()
            assert outcome.result in (TransactionResult.BLOCKED, TransactionResult.REJECTED)
            assert device.list_vlans() == {**OLD, 40: "theirs"}
            await other.cancel_commit(persist_id="theirs")
        assert device.list_vlans() == OLD

    async def test_recovery_does_not_confirm_what_someone_else_put_into_the_candidate(self, make_device):
        device = make_device(TransactionMode.CONFIRMED_COMMIT)
        await kill_at(device, "after commit confirmed")
        async with device.connect() as other:
            await other.edit("candidate", native("<hostname>draft</hostname>"))
            outcome = await device.recover()
        assert (outcome.result, outcome.reason) == (TransactionResult.ROLLED_BACK, TransactionReason.NOT_CONFIRMED)
        assert device.list_vlans() == OLD
        assert device.server.read().findtext("{*}hostname") != "draft"

    async def test_recovery_confirms_a_verified_commit(self, make_device):
        device = make_device(TransactionMode.CONFIRMED_COMMIT)
        await kill_at(device, "after commit confirmed")
        outcome = await device.recover()
        assert outcome.result is TransactionResult.APPLIED
        assert [record.step for record in device.records[-2:]] == [
            TransactionStep.CONFIRMING,
            TransactionStep.CONFIRMED,
        ]

    async def test_a_read_reports_the_mode_and_only_the_filtered_tree(self, make_device):
        device = make_device(TransactionMode.WRITABLE_RUNNING)
        device.reset()
        device.server.edit(native("<hostname>unowned</hostname>"))
        observation = await read_running(CONFIG_DRIVER, device.client, device.endpoint, vlans())
        assert (observation.mode, list_vlans(observation.payload)) == (TransactionMode.WRITABLE_RUNNING, OLD)
        assert observation.payload.find("{*}hostname") is None

    @pytest.mark.timeout(900)  # netconfd takes minutes for all steps
    @pytest.mark.parametrize("kind", ["kill", "lost reply"])
    @pytest.mark.parametrize("mode", [TransactionMode.CONFIRMED_COMMIT, TransactionMode.WRITABLE_RUNNING])
    async def test_an_interruption_at_any_step_leaves_the_old_or_the_new_configuration(self, make_device, mode, kind):
        states = await interrupt_everywhere(make_device(mode), mode, kind)
        assert (states[0], states[-1]) == (OLD, NEW)

    @pytest.mark.timeout(900)
    @pytest.mark.parametrize("kind", ["kill", "lost reply"])
    async def test_D01_an_interruption_at_any_step_of_a_rollback_leaves_no_pending_commit(self, make_device, kind):
        mode = TransactionMode.CONFIRMED_COMMIT
        states = await interrupt_everywhere(make_device(mode), mode, kind, refuses_probe=True)
        # Killed before the failed probe is recorded, the recovery makes a new one, which succeeds.
        assert all(state == OLD for state in states[kind == "kill" :])


async def kill_at(device, point, change=None):
    """Run a transaction from the old configuration up to the first occurrence of `point`."""

    class KillAtPoint(Interruption):
        def ensure_commits(self, reached):
            if reached == point:
                raise Killed

    device.reset()
    interruption = KillAtPoint(device)
    with pytest.raises(Killed):
        await device.apply(change, client=interruption, record=interruption.record)
    await device.wait_until_idle()
