"""The routing rows of the table of verdicts: a worker, its managed neighbor and its pings, in front of real FRR.

The worker runs on virtual time. While it waits for the timers, the test lets those of FRR run out.
"""

import time

import pytest

from gitops_ctl.lab.simulators.iosxr.router import CONFIRMED_COMMIT
from tests.support.devices.config.verdicts.rows import NETWORKS, DataWriter, edit_data, select_rows
from tests.support.devices.config.verdicts.triangle import SERVICE, Triangle, enter, is_converged
from tests.support.devices.config.worker import run_with_worker
from tests.support.devices.nodes.harness import DEVICES
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.root]

HOLD_S = 3.5
"""Every protocol of the triangle gives up on a silent neighbor after three seconds."""
CORE = NETWORKS["core"]["data"]


@pytest.fixture(scope="module")
def triangle():
    with Triangle() as routers:
        yield routers


def wait_until_converged(triangle, *, has_bfd=True):
    """Prefixes follow their session, so the state must also stay the same for a moment."""
    seen = []

    def is_steady():
        time.sleep(0.3)
        seen.append(triangle.summarize())
        return is_converged(seen[-1], has_bfd=has_bfd) and seen[-3:] == seen[-1:] * 3

    try:
        block_until(is_steady)
    except AssertionError:
        pytest.fail(f"the routers did not converge: {seen[-1]}")
    return seen[-1]


async def add_core(rig):
    core = await rig.add_switch("core-1")
    await rig.admin.patch_merge(f"{DEVICES}/core-1", {"spec": {"driver": "XE"}})
    writer = DataWriter(core, "XE")
    writer.write(CORE)
    return writer


async def declare(rig, data, checks):
    await rig.declare(data, grant=False, checks=checks)
    plan = (await rig.wait_for_reason("GrantPending"))["plan"]
    await rig.grant(consents=[{"type": kind, "digest": plan["digest"]} for kind in plan.get("consentsNeeded", ())])


async def run_row(rig, triangle, row):
    options, core = row.options, await add_core(rig)
    checks = {"mode": "undo", "expect": [] if "without_ping" in options else [{"type": "Ping", "name": SERVICE}]}
    await declare(rig, row.before, {"mode": "skip"})
    await rig.wait_for_reason("InSync", within_s=120)
    triangle.reset(rig.switch, core.device)
    if "core_first" in options:
        enter(triangle.core, options["core_first"])
    before = wait_until_converged(triangle)

    await declare(rig, row.after, checks)
    await rig.wait_for_reason("Checking", within_s=120)
    for name in options.keys() & {"core", "provider"}:
        enter(getattr(triangle, name), options[name])
    if "set_core" in options:
        core.write(edit_data(CORE, options["set_core"]))
    time.sleep(HOLD_S)
    if "recovers" in options:
        wait_until_converged(triangle, has_bfd="without_bfd" not in options)
    else:
        assert triangle.summarize() != before
    status = await rig.wait_for(lambda status: status["phase"] in ("InSync", "Failed"), within_s=600)
    findings = status["networkCheck"].get("findings", [])
    expected = ("RolledBack", "NetworkDegraded") if findings else ("Applied", "Applied")
    assert (status["outcome"]["result"], status["outcome"]["reason"]) == expected, findings
    return findings


@pytest.mark.parametrize("row", select_rows("routing switch", "routing router"))
def test_the_check_gives_the_verdict_of_an_engineer(tmp_path, triangle, row):
    options = {"driver": "XR", "capabilities": CONFIRMED_COMMIT} if row.driver == "XR" else {}
    row.require_verdict(run_with_worker(tmp_path, lambda rig: run_row(rig, triangle, row), **options))
