"""The failed logins that b8f181e3c counted still keep an account from being locked (see README.md).

The account is `ops`, and its password is `good`. That release sent `old`, except to the one odd switch.
"""

import asyncio
import json
from base64 import b64decode

import pytest

from gitops_ctl.devices.access.accounts.store import AccountStore
from gitops_ctl.kube.resources import SECRET
from tests.compatibility.releases import FIXTURES, assert_read_in_full, read_json
from tests.support.devices.access.accounts import SharedAccount
from tests.support.simulation.loop import LoopClock, run_virtually

STATE = FIXTURES / "b8f181e3c" / "state" / "logins"
RECORDED_S = 5
"""All recorded logins were sent before this time."""


def run_from(name, scenario):
    """Run a scenario in a namespace that has a recorded Secret."""
    stored = read_json(STATE / f"{name}.json")

    async def resume():
        async with SharedAccount(LoopClock()).install() as site:
            await asyncio.sleep(RECORDED_S)
            await site.client.patch_merge(SECRET.path("net", stored["metadata"]["name"]), {"data": stored["data"]})
            return await scenario(site)

    return run_virtually(resume())


@pytest.mark.parametrize("name", ["one-failure", "two-failures", "one-odd-switch", "login-under-way"])
def test_the_record_is_read_in_full(name):
    async def read_record(site):
        store = AccountStore(site.client, "net", "ops")
        await store.sync()
        return store.record

    (stored,) = read_json(STATE / f"{name}.json")["data"].values()
    assert_read_in_full(run_from(name, read_record), json.loads(b64decode(stored)))


@pytest.mark.parametrize(("name", "tries_left"), [("one-failure", 1), ("two-failures", 0)])
def test_a_rejected_password_gets_only_the_tries_that_are_left(name, tries_left):
    async def scenario(site):
        results = await site.log_in(site.start(range(4), "old"))
        assert sorted(results) == ["LoginHeld"] * (4 - tries_left) + ["LoginRejected"] * tries_left
        assert site.sent == ["old"] * tries_left

    run_from(name, scenario)


def test_a_new_password_ends_the_hold():
    async def scenario(site):
        guard = site.start_guard()
        endpoints = site.start(range(2), "old", guard=guard)
        assert await site.log_in(endpoints) == ["LoginHeld"] * 2
        assert await site.log_in(site.start(range(2), "good", guard=guard)) == ["ok"] * 2

    run_from("two-failures", scenario)


def test_a_login_waits_for_one_that_the_release_has_sent():
    async def scenario(site):
        waiting = asyncio.create_task(site.log_in(site.start([2], "old")))
        await asyncio.sleep(10)
        assert (waiting.done(), site.sent) == (False, [])
        await waiting

    run_from("login-under-way", scenario)
