"""The transaction against kinds of devices and faults that only the simulator has."""

from dataclasses import replace
from datetime import timedelta

import pytest

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.access.netconf.client import NetconfRefused
from gitops_ctl.devices.access.netconf.reply import parse_reply
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.worker.transaction.model import (
    OutgoingCliBlock,
    PreparedChange,
    TransactionResult,
    TransactionStep,
    decode_attempt,
)
from gitops_ctl.devices.config.worker.transaction.run import read_running, run_transaction
from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.lab.simulators.iosxe.switch import Fault
from tests.support.devices.config.device import CISCO, NEW, OLD, SECRET, build_change, list_vlans, native, vlan, vlans
from tests.unit.devices.config.worker.transaction.test_transaction_contract import (
    Interruption,
    interrupt_everywhere,
    kill_at,
)

WRITABLE_MODES = [mode for mode in TransactionMode if mode is not TransactionMode.READ_ONLY]
WRITES = {"edit-config", "commit", "save-config", "config-ios-cli-rpc"}
BLOCKS = (OutgoingCliBlock("first", "banner motd ^a<b^"), OutgoingCliBlock("second", "ip scp server enable"))


def shutdown(attribute=""):
    return native(f"<interface><GigabitEthernet><name>0/0</name><shutdown {attribute}/></GigabitEthernet></interface>")


async def cut_management(device, **fields):
    change = PreparedChange(
        shutdown(), lambda tree: tree.find(".//{*}shutdown") is not None, lambda *_: shutdown('nc:operation="remove"')
    )
    return await device.apply(change, filter=native(), **fields)


@pytest.fixture
def device(make_device):
    device = make_device()
    device.reset()
    return device


@pytest.mark.ci
@pytest.mark.parametrize("mode", WRITABLE_MODES)
async def test_each_mode_applies_and_prepare_learns_it(make_device, mode):
    device, seen = make_device(mode), []
    device.reset()

    async def prepare(observation):
        seen.append((observation.mode, list_vlans(observation.payload)))
        return build_change()

    outcome = await run_transaction(device.build_context(), prepare)
    assert (outcome.result, outcome.mode, seen) == (TransactionResult.APPLIED, mode, [(mode, OLD)])
    assert (device.list_vlans(), "save-config" in device.server.requests) == (NEW, False)
    assert not device.server.has_pending_commit()


@pytest.mark.parametrize(
    ("mode", "reason"),
    [
        (TransactionMode.CANDIDATE_WITHOUT_TIMER, TransactionReason.NO_CONFIRMED_COMMIT),
        (TransactionMode.WRITABLE_RUNNING, TransactionReason.NO_CANDIDATE),
        (TransactionMode.READ_ONLY, TransactionReason.NOT_WRITABLE),
    ],
)
async def test_without_a_timer_and_without_the_opt_in_nothing_is_written(make_device, mode, reason):
    device = make_device(mode)
    outcome = await device.apply(options=replace(device.options, allow_without_timer=False))
    assert (outcome.result, outcome.reason, device.records) == (TransactionResult.BLOCKED, reason, [])
    assert not WRITES & set(device.server.requests)


async def test_prepare_can_stop_without_a_write(device):
    async def prepare(_observation):
        return None

    outcome = await run_transaction(device.build_context(), prepare)
    assert (outcome.result, list_vlans(outcome.running), device.records) == (TransactionResult.UNCHANGED, OLD, [])
    assert not WRITES & set(device.server.requests)


async def test_a_step_whose_record_fails_is_not_sent_and_the_error_is_the_callers(device):
    error = Unavailable("the API server is away")

    async def record(attempt):
        if attempt.step is TransactionStep.COMMITTING:
            raise error

    with pytest.raises(Unavailable) as raised:
        await device.apply(record=record)
    assert raised.value is error
    assert "commit" not in device.server.requests


@pytest.mark.ci
@pytest.mark.parametrize("mode", WRITABLE_MODES)
async def test_a_change_that_cuts_the_management_path_is_undone_through_the_first_session(make_device, mode):
    device = make_device(mode)
    outcome = await cut_management(device)
    assert (outcome.result, outcome.reason) == (TransactionResult.ROLLED_BACK, TransactionReason.MANAGEMENT_LOST)
    assert device.server.is_reachable()


async def test_a_change_that_also_cuts_off_the_store_of_the_records_is_undone(make_device):
    device = make_device(TransactionMode.WRITABLE_RUNNING)

    async def record(_attempt):
        if not device.server.is_reachable():
            raise Unavailable("the API server is away")

    assert (await cut_management(device, record=record)).result is TransactionResult.ROLLED_BACK
    assert device.server.is_reachable()


@pytest.mark.ci
async def test_if_the_first_session_is_cut_too_the_caller_is_told_when_the_timer_has_ended(device):
    device.server.cuts_open_sessions = True
    started = device.clock.wall()
    outcome = await cut_management(device)
    assert (outcome.result, outcome.reason) == (TransactionResult.PENDING, TransactionReason.MANAGEMENT_LOST)
    assert (outcome.check_at - started, device.server.has_pending_commit()) == (timedelta(seconds=150), True)
    await device.advance(outcome.check_at)
    outcome = await device.recover(filter=native())
    assert (outcome.result, outcome.reason, outcome.attempt) == (
        TransactionResult.ROLLED_BACK,
        TransactionReason.MANAGEMENT_LOST,
        None,
    )


async def test_a_device_without_a_timer_that_stays_cut_off_has_failed_and_is_settled_when_it_is_back(make_device):
    device = make_device(TransactionMode.WRITABLE_RUNNING)
    device.server.cuts_open_sessions = True
    assert (await cut_management(device)).result is TransactionResult.PENDING
    await device.advance(device.clock.wall() + timedelta(seconds=270))
    outcome = await device.recover(filter=native())
    assert (outcome.result, outcome.reason) == (TransactionResult.FAILED, TransactionReason.MANAGEMENT_LOST)
    device.server.edit(shutdown('nc:operation="remove"'))
    assert (await device.recover(filter=native())).attempt is None


async def test_a_rollback_that_does_not_happen_is_a_failure(make_device):
    device = make_device(TransactionMode.WRITABLE_RUNNING)
    device.reset()
    device.server.inject(Fault("ignore", on="edit-config", skip=1, times=-1))
    outcome = await device.apply(build_change(is_applied=lambda _tree: False))
    assert (outcome.result, outcome.reason, outcome.attempt) == (
        TransactionResult.FAILED,
        TransactionReason.ROLLBACK_FAILED,
        None,
    )


async def test_a_cancel_that_does_nothing_is_left_to_the_timer(device):
    device.server.inject(Fault("ignore", on="cancel-commit", times=-1))
    outcome = await device.apply(client=Interruption(device, refuses_probe=True))
    assert (outcome.result, device.list_vlans()) == (TransactionResult.PENDING, NEW)
    await device.advance(outcome.check_at)
    assert ((await device.recover()).result, device.list_vlans()) == (TransactionResult.ROLLED_BACK, OLD)


@pytest.mark.parametrize(
    ("fault", "result", "reason"),
    [
        (Fault("ignore", on="edit-config"), TransactionResult.REJECTED, TransactionReason.VERIFICATION_FAILED),
        (Fault("ignore", on="commit"), TransactionResult.ROLLED_BACK, TransactionReason.VERIFICATION_FAILED),
        (Fault("refuse", on="commit"), TransactionResult.REJECTED, TransactionReason.COMMIT_REFUSED),
        (Fault("refuse", on="commit", tag="in-use"), TransactionResult.BLOCKED, TransactionReason.LOCK_HELD),
        (Fault("refuse", on="commit", skip=1), TransactionResult.ROLLED_BACK, TransactionReason.NOT_CONFIRMED),
        (Fault("refuse", on="get-config"), TransactionResult.BLOCKED, TransactionReason.READ_FAILED),
        (Fault("drop-before", on="hello"), TransactionResult.BLOCKED, TransactionReason.UNREACHABLE),
    ],
)
async def test_D17_a_device_that_refuses_or_only_says_ok_ends_as_before_with_a_clean_candidate(
    device, fault, result, reason
):
    device.server.inject(replace(fault))
    outcome = await device.apply()
    assert (outcome.result, outcome.reason, outcome.attempt) == (result, reason, None)
    assert device.list_vlans() == list_vlans(device.server.read(source="candidate")) == OLD
    assert not device.server.has_pending_commit()


async def test_a_verification_that_ends_too_close_to_the_timer_is_not_confirmed(device):
    async def record(attempt):
        await device.record(attempt)
        await device.clock.sleep(91 if attempt.step is TransactionStep.COMMITTING else 0)

    outcome = await device.apply(record=record)
    assert (outcome.result, outcome.reason, device.list_vlans()) == (
        TransactionResult.ROLLED_BACK,
        TransactionReason.NOT_CONFIRMED,
        OLD,
    )


async def test_a_syncing_device_is_left_alone(device):
    device.server.is_syncing = True
    outcome = await device.apply()
    assert (outcome.result, outcome.reason) == (TransactionResult.BLOCKED, TransactionReason.SYNCING)
    assert "lock" not in device.server.requests


@pytest.mark.ci
@pytest.mark.parametrize("mode", [TransactionMode.CONFIRMED_COMMIT, TransactionMode.WRITABLE_RUNNING])
async def test_a_device_that_never_grants_the_lock_on_running_is_written_and_the_outcome_says_so(make_device, mode):
    device = make_device(mode)
    device.reset()
    device.server.refuses_running_lock = True
    outcome = await device.apply()
    assert (outcome.result, outcome.running_locked, device.list_vlans()) == (TransactionResult.APPLIED, False, NEW)


async def test_a_dirty_candidate_is_found_also_if_the_device_grants_its_lock(device):
    async with device.connect() as other:
        await other.edit("candidate", native("<hostname>draft</hostname>"))
    device.server.inject(Fault("ignore", on="lock", skip=1))
    assert (await device.apply()).reason is TransactionReason.CANDIDATE_DIRTY


async def test_recovery_discards_our_edit_that_the_device_kept_in_the_candidate(device):
    device.server.inject(Fault("ignore", on="lock", skip=1))
    await kill_at(device, "after edit-config")
    assert list_vlans(device.server.read(source="candidate")) == NEW
    assert (await device.recover()).reason is TransactionReason.INTERRUPTED
    assert list_vlans(device.server.read(source="candidate")) == OLD


async def test_D03_recovery_waits_while_the_lost_session_still_holds_its_locks(device):
    device.server.inject(Fault("drop-after", on="commit", keeps_session=True))
    outcome = await device.apply()
    assert (outcome.result, outcome.reason) == (TransactionResult.PENDING, TransactionReason.LOCK_HELD)
    device.server.end_sessions()
    assert ((await device.recover()).result, device.list_vlans()) == (TransactionResult.APPLIED, NEW)


@pytest.mark.parametrize("request_name", ["edit-config", "commit"])
@pytest.mark.parametrize("holder", ["ours", "another user", "a later login"])
async def test_D03_after_the_timer_recovery_ends_the_lost_session_only_if_it_is_ours(device, request_name, holder):
    device.server.inject(Fault("drop-after", on=request_name, keeps_session=True))
    lost = (await device.apply()).attempt.session_id
    assert "kill-session" not in device.server.requests

    # A device numbers its sessions anew after a reload.
    user, time = device.server.session_logins[lost]
    logins = {"another user": ("night-shift", time), "a later login": (user, time + timedelta(minutes=5))}
    device.server.session_logins[lost] = logins.get(holder, (user, time))
    is_ours = holder == "ours"

    await device.clock.sleep(3600)
    assert ((await device.recover()).attempt, device.list_vlans()) == (None, OLD)
    assert (await device.apply()).reason is (TransactionReason.APPLIED if is_ours else TransactionReason.LOCK_HELD)


async def test_a_commit_that_expired_while_the_worker_was_away_is_reported_and_not_sent_again(device):
    await kill_at(device, "after commit confirmed")
    await device.advance(device.clock.wall() + timedelta(hours=1))
    outcome = await device.recover()
    assert (outcome.result, outcome.reason, device.list_vlans()) == (
        TransactionResult.ROLLED_BACK,
        TransactionReason.NOT_CONFIRMED,
        OLD,
    )
    assert list(device.server.requests).count("commit") == 1


async def test_D01_recovery_with_another_filter_cancels_and_ends_after_the_timer(device):
    await kill_at(device, "after commit confirmed")
    outcome = await device.recover(filter=native())
    assert (outcome.result, device.list_vlans()) == (TransactionResult.PENDING, OLD)
    await device.advance(outcome.check_at)
    outcome = await device.recover(filter=native())
    assert (outcome.result, outcome.reason, outcome.attempt) == (
        TransactionResult.BLOCKED,
        TransactionReason.INTERRUPTED,
        None,
    )


async def test_a_rotated_secret_that_was_never_committed_is_not_taken_for_applied(device):
    rotation = PreparedChange(vlans(vlan(20, SECRET)), lambda _tree: True)
    await kill_at(device, "before commit confirmed", rotation)
    assert (await device.recover(rotation.is_applied)).result is TransactionResult.BLOCKED


async def test_recovery_without_a_candidate_recognizes_the_edit_by_the_check(make_device):
    device = make_device(TransactionMode.WRITABLE_RUNNING)
    await kill_at(device, "after edit-config")
    outcome = await device.recover(build_change().is_applied)
    assert outcome.result is TransactionResult.APPLIED


@pytest.mark.ci
@pytest.mark.parametrize("kind", ["kill", "lost reply"])
@pytest.mark.parametrize("mode", [TransactionMode.SESSION_BOUND_COMMIT, TransactionMode.CANDIDATE_WITHOUT_TIMER])
async def test_an_interruption_at_any_step_leaves_the_old_or_the_new_configuration(make_device, mode, kind):
    states = await interrupt_everywhere(make_device(mode), mode, kind)
    assert (states[0], states[-1]) == (OLD, NEW)


@pytest.mark.ci
async def test_cli_blocks_go_out_in_order_after_the_confirm(device):
    outcome = await device.apply(build_change(cli=BLOCKS))
    assert (outcome.reason, outcome.cli_sent, outcome.cli_failed) == (
        TransactionReason.APPLIED,
        ("first", "second"),
        "",
    )
    assert device.server.cli_blocks == [block.content for block in BLOCKS]
    writes = [request for request in device.server.requests if request in WRITES]
    assert writes == ["edit-config", "commit", "commit", "config-ios-cli-rpc", "config-ios-cli-rpc"]


@pytest.mark.parametrize(
    ("kind", "reason"), [("refuse", TransactionReason.CLI_REFUSED), ("drop-after", TransactionReason.CLI_UNKNOWN)]
)
async def test_a_cli_block_that_fails_is_named_not_repeated_and_stops_the_rest(device, kind, reason):
    device.server.inject(Fault(kind, on="config-ios-cli-rpc"))
    outcome = await device.apply(build_change(edit=None, cli=BLOCKS))
    assert (outcome.result, outcome.reason) == (TransactionResult.APPLIED, reason)
    assert (outcome.cli_sent, outcome.cli_failed) == ((), "first")
    assert list(device.server.requests).count("config-ios-cli-rpc") == 1


async def test_cli_blocks_after_which_no_login_works_do_not_count_as_applied(device):
    device.server.inject(Fault("drop-before", on="hello", skip=1, times=-1))
    outcome = await device.apply(build_change(edit=None, cli=BLOCKS))
    assert (outcome.result, outcome.reason) == (TransactionResult.PENDING, TransactionReason.MANAGEMENT_LOST)


async def test_a_refusal_carries_the_bad_command_and_the_parser_response_without_secrets(device):
    command = f"key 7 {SECRET} amber&lt;&amp;&gt;lantern in campus-west"
    device.server.inject(Fault("refuse", on="commit", bad_command=command, parser_response="% Invalid input"))
    outcome = await device.apply(secrets=(SECRET, "7"))
    assert "% Invalid input" in outcome.message
    assert "key [redacted]" in outcome.message
    assert not [text for text in ("lantern", "7", "campus-west") if text in outcome.message + device.records[-1].detail]


def test_a_secret_neither_survives_the_length_limit_nor_garbles_the_error_tag():
    error = f"<error-tag>in-use</error-tag><error-message>{'x ' * 245}{SECRET[:5]}lantern</error-message>"
    reply = f'<rpc-reply xmlns="urn:ietf:params:xml:ns:netconf:base:1.0"><rpc-error>{error}</rpc-error></rpc-reply>'
    with pytest.raises(NetconfRefused) as raised:
        parse_reply(reply, secrets=("amberlantern", "use"), verbatim=True)
    assert raised.value.errors[0].tag == "in-use"
    assert "amber" not in raised.value.message


async def test_configuration_that_contains_the_login_password_is_read_verbatim(device):
    device.server.edit("<hostname>campus-west-1</hostname>")
    observation = await read_running(CONFIG_DRIVER, device.client, device.endpoint, native("<hostname/>"))
    assert device.endpoint.login.password in observation.payload.findtext("{*}hostname")


@pytest.mark.ci
async def test_eight_thousand_entries_are_one_edit_and_one_confirmed_commit(device):
    rule = (
        "<access-list-seq-rule><sequence>{}</sequence><permit><std-ace><any/></std-ace></permit></access-list-seq-rule>"
    )
    rules = "".join(rule.format(number) for number in range(1, 8001))
    edit = native(f'<ip><access-list><standard xmlns="{CISCO}acl"><name>A</name>{rules}</standard></access-list></ip>')
    change = PreparedChange(edit, lambda tree: len(tree.findall(".//{*}sequence")) == 8000)
    assert (await device.apply(change, filter=native())).result is TransactionResult.APPLIED
    assert [request for request in device.server.requests if request in WRITES] == [
        "edit-config",
        "commit",
        "commit",
    ]


def test_a_damaged_record_is_a_value_error():
    with pytest.raises(ValueError, match="step"):
        decode_attempt('{"mode": "ConfirmedCommit"}')
