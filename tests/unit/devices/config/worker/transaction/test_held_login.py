"""A transaction whose account runs out of tries."""

from contextlib import asynccontextmanager

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.devices.access.accounts.record import Rejection
from gitops_ctl.devices.config.worker.transaction.model import TransactionResult
from gitops_ctl.devices.config.worker.transaction.run import run_transaction
from tests.support.devices.access.accounts import SharedAccount
from tests.support.devices.config.device import OLD, build_change


@asynccontextmanager
async def count_logins(device):
    device.reset()
    async with SharedAccount(SystemClock()).install() as site:
        device.endpoint = site.start_guard().protect(device.endpoint)
        yield


def use_up_tries(device, rejecting):
    member = device.endpoint.login.turns
    now = max(SystemClock().wall(), device.clock.wall()).timestamp()
    first, second = (Rejection(rejecting, member.password, now + delay_s) for delay_s in (1, 2))
    member.account.store.change(lambda record: record.add_rejection(first).add_rejection(second))


async def test_no_change_is_sent_that_a_new_login_could_not_prove(make_device):
    device = make_device()

    async def prepare(_running):
        use_up_tries(device, "other")
        return build_change()

    async with count_logins(device):
        outcome = await run_transaction(device.build_context(), prepare)
    assert outcome.result is TransactionResult.BLOCKED
    assert "edit-config" not in device.server.requests


@pytest.mark.ci
@pytest.mark.parametrize(
    ("rejecting", "cuts_access", "result", "following"),
    [
        ("other", False, TransactionResult.BLOCKED, TransactionResult.BLOCKED),
        ("other", True, TransactionResult.ROLLED_BACK, TransactionResult.BLOCKED),
        ("access-1", False, TransactionResult.ROLLED_BACK, TransactionResult.BLOCKED),
        ("access-1", True, TransactionResult.ROLLED_BACK, TransactionResult.APPLIED),
    ],
)
async def test_only_a_suspect_change_fails_and_undoing_one_of_access_frees_the_account(
    make_device, rejecting, cuts_access, result, following
):
    device = make_device()

    async def record(attempt):
        if not device.records:
            use_up_tries(device, rejecting)
        await device.record(attempt)

    async with count_logins(device):
        outcome = await device.apply(build_change(may_cut_access=lambda _: cuts_access), record=record)
        assert (outcome.result, device.list_vlans()) == (result, OLD)
        assert (await device.apply()).result is following
