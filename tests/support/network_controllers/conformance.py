"""The tests that every adapter passes on the engine.

Subclass `AdapterConformance`, or `ApplyConformance` if the adapter applies, set `case`, and import `start_engine` into
the module. The harness also fails a test if a write arrives without a held Lease or before its journal entry.
"""

import asyncio
import json
from contextlib import suppress
from typing import Any, ClassVar

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.kube.packed_field import unpack_record
from gitops_ctl.lab.simulators.controllers.server import Fault, LoggedRequest
from gitops_ctl.server.certificates import CertificateAuthority
from tests.support.logs import captured_logs
from tests.support.network_controllers.engine import AdapterCase, EngineHarness, StartEngine, find_condition, summarize

READ_FAULTS = {
    Fault.UNAUTHORIZED: ("Error", "AuthenticationFailed"),
    Fault.FORBIDDEN: ("Degraded", "Forbidden"),
    Fault.RATE_LIMITED: ("Degraded", "RateLimited"),
    Fault.SERVER_ERROR: ("Degraded", "Unreachable"),
    Fault.LOST_REQUEST: ("Degraded", "Unreachable"),
    Fault.BROKEN_PAGE: ("Degraded", "ReplyInvalid"),
    Fault.ENDLESS_REPLY: ("Degraded", "ReplyTooLarge"),
}


def is_mutation(request: LoggedRequest) -> bool:
    return request.is_mutation


async def reconcile_until_killed(engine: EngineHarness) -> bool:
    """Kill the process when its first write reaches the controller, and start another. False if none was sent."""
    task = asyncio.create_task(engine.reconcile())

    async def kill(_: LoggedRequest) -> None:
        task.cancel()

    engine.on_mutation = kill
    with suppress(asyncio.CancelledError):
        await task
    engine.on_mutation = None
    if task.cancelled():
        await engine.restart()
    return task.cancelled()


class AdapterConformance:
    """Sessions, TLS and health."""

    case: ClassVar[AdapterCase]

    @pytest.fixture
    async def engine(self, start_engine: StartEngine) -> EngineHarness:
        return await start_engine(self.case)

    async def test_each_fault_gives_one_reason_and_clears(self, engine: EngineHarness) -> None:
        status = await engine.check_health()
        assert summarize(status) == ("Ready", "Connected")
        assert {"health", "inventory"} <= {item["name"] for item in status["capabilities"] if item["supported"]}
        for fault, expected in READ_FAULTS.items():
            engine.simulator.inject(fault, times=None)
            assert summarize(await engine.check_health()) == expected, fault
            engine.simulator.clear_faults()
            assert summarize(await engine.check_health()) == ("Ready", "Connected"), fault

    async def test_a_redirect_is_not_followed(self, engine: EngineHarness) -> None:
        engine.simulator.inject(Fault.REDIRECT, times=None)
        assert summarize(await engine.check_health())[1] in ("RedirectRefused", "AuthenticationFailed")
        assert "/redirected" not in [request.path for request in engine.simulator.requests]

    async def test_an_expired_session_is_renewed(self, engine: EngineHarness) -> None:
        await engine.check_health()
        engine.simulator.expire_sessions()
        assert summarize(await engine.check_health()) == ("Ready", "Connected")

    async def test_a_wrong_password_is_not_repeated_and_a_rotated_one_is_used(self, engine: EngineHarness) -> None:
        engine.mount_credentials("wrong-password")
        status = await engine.check_health()
        assert summarize(status) == ("Error", "AuthenticationFailed")
        assert find_condition(status, "Authenticated")["status"] == "False"
        sent = len(engine.simulator.requests)
        await engine.check_health()
        assert len(engine.simulator.requests) == sent
        engine.mount_credentials()
        engine.deps.client.rotate()
        assert summarize(await engine.check_health()) == ("Ready", "Connected")

    async def test_a_wrong_certificate_gets_no_request(self, engine: EngineHarness, tmp_path: Any) -> None:
        other = CertificateAuthority(tmp_path / "other", "other", clock=SystemClock())
        engine.mount(engine.paths.ca, {"ca.crt": other.certificate_path.read_text()})
        assert summarize(await engine.check_health()) == ("Error", "CertificateRefused")
        assert engine.simulator.requests == []


class ApplyConformance(AdapterConformance):
    """Report, apply, recovery and redaction."""

    has_equal_pushes = False
    """Each push to a device has the same body, so the two documents are judged separately."""

    async def test_report_apply_change_and_prune_leak_nothing(self, engine: EngineHarness) -> None:
        simulator, statuses = engine.simulator, []
        with captured_logs() as logs:
            await engine.put_config()
            statuses.append(await engine.reconcile())
            assert (summarize(statuses[-1]), simulator.mutations) == (("Drifted", "Drifted"), [])
            await engine.put_config(mode="apply")
            simulator.inject(Fault.BAD_REQUEST, is_mutation, times=None)
            statuses.append(await engine.reconcile())
            assert summarize(statuses[-1]) == ("Failed", "ApplyFailed")
            simulator.clear_faults()
            statuses.append(await engine.converge(most=3))
            await engine.put_config(self.case.changed_sections, prunePolicy="Delete")
            statuses.append(await engine.reconcile())
            assert {"Update", "Delete"} <= {item["change"] for item in statuses[-1]["drift"]}
            await engine.put_config(self.case.changed_sections, prunePolicy="Delete", mode="apply")
            statuses.append(await engine.converge(most=1))
            sent = len(simulator.mutations)
            await engine.restart()
            assert (await engine.reconcile(), len(simulator.mutations)) == (statuses[-1], sent)
        journals = [unpack_record(status["journal"], dict) for status in statuses if "journal" in status]
        output = json.dumps([statuses, journals, await engine.list_events(), logs], default=str)
        private = (*self.case.private_values, *self.case.secrets.values(), simulator.password, "intent-values")
        assert [value for value in private if value in output] == []
        assert all(
            any(value.encode() in item.body for item in simulator.mutations) for value in self.case.secrets.values()
        )

    async def test_a_failed_read_is_not_drift_and_sends_no_write(self, engine: EngineHarness) -> None:
        await engine.put_config(mode="apply")
        for fault, (_, reason) in READ_FAULTS.items():
            engine.simulator.inject(fault, times=None)
            status = await engine.reconcile()
            assert summarize(status) == ("Failed", reason if reason == "Unreachable" else "ObserveFailed"), fault
            assert "drift" not in status
            engine.simulator.clear_faults()
        assert engine.simulator.mutations == []

    async def test_no_write_is_repeated_if_every_reply_is_lost(self, engine: EngineHarness) -> None:
        engine.simulator.inject(Fault.LOST_REPLY, is_mutation, times=None)
        await engine.put_config(mode="apply")
        await engine.converge()
        if self.has_equal_pushes:
            assert engine.list_repeated_mutations() == []
            engine.simulator.requests.clear()
        await engine.put_config(self.case.changed_sections, mode="apply", prunePolicy="Delete")
        await engine.converge()
        assert engine.list_repeated_mutations() == []
        assert "DELETE" in {request.method for request in engine.simulator.mutations}

    async def test_no_write_is_repeated_if_the_worker_is_killed_at_every_one(self, engine: EngineHarness) -> None:
        await engine.put_config(mode="apply")
        for _ in range(500):
            if not await reconcile_until_killed(engine) and (await engine.read_status())["phase"] == "InSync":
                break
            engine.clock.now_s += 3600
        assert summarize(await engine.read_status()) == ("InSync", "InSync")
        assert engine.list_repeated_mutations() == []
