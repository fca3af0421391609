"""Taking over an SD-WAN Manager that is in use, with the engine on the API server double."""

import copy
import json
from dataclasses import replace

import pytest

from gitops_ctl.lab.simulators.controllers.server import Fault
from tests.support.logs import captured_logs
from tests.support.network_controllers.conformance import is_mutation
from tests.support.network_controllers.engine import start_on_double, summarize
from tests.support.network_controllers.sdwan import EXAMPLE, NORTH, TEMPLATES

pytestmark = pytest.mark.slow
IN_SYNC = ("InSync", "InSync")


@pytest.mark.parametrize("case", [EXAMPLE, TEMPLATES], ids=["groups", "templates"])
async def test_enforcing_after_a_clean_report_sends_nothing(case, tmp_path):
    async with start_on_double(case, tmp_path) as engine:
        await engine.build_as_another_tool()
        await engine.put_config()
        report = await engine.reconcile()
        assert (summarize(report), report["uncomparedCount"] > 0) == (IN_SYNC, True)

        await engine.put_config(mode="apply")
        assert (summarize(await engine.reconcile()), engine.simulator.mutations) == (IN_SYNC, [])

        engine.mount_secrets({pointer: f"new-{value}" for pointer, value in case.secrets.items()})
        await engine.converge()
        assert any(b"new-value-of" in request.body for request in engine.simulator.mutations)


@pytest.mark.parametrize("release", ["20.15.1", "20.18.2"])
async def test_a_router_keeps_its_other_tags(release, tmp_path):
    sections = copy.deepcopy(EXAMPLE.sections)
    sections["sites"][0]["routers"][0]["tags"] = ["retail", "coast"]
    async with start_on_double(replace(EXAMPLE, sections=sections), tmp_path) as engine:
        engine.simulator.release = release
        tags = engine.simulator.state.tags
        tags["1"] = {"id": "1", "name": "primary", "tagAssociation": [{"id": NORTH, "objectType": "DEVICE"}]}

        await engine.put_config(mode="apply", prunePolicy="Delete")
        await engine.converge(most=1)
        assert sorted(tag["name"] for tag in tags.values() if tag["tagAssociation"]) == ["coast", "primary", "retail"]

        sections["sites"][0]["routers"][0]["tags"].pop()
        await engine.put_config(sections, mode="apply", prunePolicy="Delete")
        await engine.converge(most=1)
        assert sorted(tag["name"] for tag in tags.values() if tag["tagAssociation"]) == ["primary", "retail"]


async def test_a_session_that_expires_with_a_redirect_is_renewed(tmp_path):
    async with start_on_double(EXAMPLE, tmp_path) as engine:
        engine.simulator.redirects_to_login = True
        await engine.check_health()
        engine.simulator.expire_sessions()
        assert summarize(await engine.check_health()) == ("Ready", "Connected")


async def test_the_words_of_a_refusal_are_shown_on_request_and_nowhere_else(tmp_path):
    async with start_on_double(EXAMPLE, tmp_path) as engine:
        secrets = [value.encode() for value in (*EXAMPLE.secrets.values(), "south-tacacs-key")]
        # This fault quotes the whole request.
        engine.simulator.inject(
            Fault.BAD_REQUEST,
            lambda item: is_mutation(item) and any(value in item.body for value in secrets),
            times=None,
        )
        await engine.put_config(mode="apply")
        with captured_logs() as logs:
            assert summarize(await engine.reconcile()) == ("Failed", "ApplyFailed")
            sent = len(engine.simulator.mutations)
            refusals = await engine.ask_for_refusals()

        words = " ".join(refusal.text for refusal in refusals)
        assert ("optionType" in words, [value for value in secrets if value.decode() in words]) == (True, [])
        assert "optionType" not in json.dumps(
            [await engine.read_status(), await engine.list_events(), logs], default=str
        )
        assert len(engine.simulator.mutations) == sent
