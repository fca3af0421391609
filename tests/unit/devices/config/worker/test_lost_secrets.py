"""A write that leaves an entry without its secret waits for a consent, and `(on device)` leads to the earlier secret."""

from dataclasses import replace

import pytest

from gitops_ctl.devices.config.explain.commit_specs import EarlierSpec
from gitops_ctl.devices.config.explain.device_diff import compare_specs
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.explain.forecast import PlannedWrite, forecast_obstacles
from gitops_ctl.devices.config.explain.removals import judge_removals
from gitops_ctl.documents.nac.model import KEPT_SECRET, SECRET_PLACEHOLDER
from tests.support.devices.config.nac_checkout import build_config
from tests.support.devices.config.undo import undo, write
from tests.support.devices.config.worker import build_vlans, run_with_worker
from tests.unit.devices.config.worker.test_lockouts import edit_by_hand, enforce

KEY = "aaa.radius.servers[name=NAC].key"
OLD = "0822455D0A16"


def build_server(**values):
    return {"aaa": {"radius": {"servers": [{"name": "NAC", "ip": "192.0.2.20", **values}]}}}


def read_keys(rig):
    return [key for key in (OLD, "tulip-new") if f">{key}<" in rig.read_xml()]


async def revert_a_new_key(rig, **values):
    """Git replaces a key that was set by hand, and that is reverted. Return the status of the held revert."""
    edit_by_hand(rig, build_server(key=OLD, encryption="7"))
    await enforce(rig, build_server())
    await enforce(rig, build_server(key="tulip-new", **values))
    await rig.declare(build_server())
    return await rig.wait_for_reason("ConsentRequired")


@pytest.mark.parametrize("values", [{}, pytest.param({"encryption": "0"}, marks=pytest.mark.ci)])
def test_the_revert_of_a_new_key_waits_and_on_device_brings_the_earlier_one_back(tmp_path, values):
    async def scenario(rig):
        status = await revert_a_new_key(rig, **values)
        assert (status["plan"]["consentsNeeded"], read_keys(rig)) == (["ManagementChange"], ["tulip-new"])
        note = status["plan"]["notes"][0]
        assert (KEY in note, KEPT_SECRET in note, "tulip" in note) == (True, True, False)

        await enforce(rig, build_server(key=KEPT_SECRET, **values))
        assert (read_keys(rig), "<encryption>7<" in rig.read_xml()) == ([OLD], True)

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_with_the_consent_the_key_is_removed(tmp_path):
    async def scenario(rig):
        digest = (await revert_a_new_key(rig))["plan"]["digest"]
        await rig.grant(consents=[{"type": "ManagementChange", "digest": digest}])
        await rig.wait_for_reason("InSync")
        assert (read_keys(rig), "NAC" in rig.read_xml()) == ([], True)

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize("values", [{}, {"encryption": "7"}])
def test_without_an_earlier_key_on_device_keeps_the_present_one_with_its_type(tmp_path, values):
    async def scenario(rig):
        await enforce(rig, build_server(key=OLD, encryption="7"))
        before = rig.read_xml()
        await enforce(rig, build_server(key=KEPT_SECRET, **values))
        assert rig.read_xml() == before

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_an_undo_brings_the_earlier_key_back_without_a_consent(tmp_path):
    async def scenario(rig):
        edit_by_hand(rig, build_server(key=OLD, encryption="7"))
        await write(rig, build_server(), "e" * 40)
        before = rig.read_xml()
        await write(rig, build_server(key="tulip-new") | build_vlans(10))
        await undo(rig)
        assert (read_keys(rig), rig.read_xml()) == ([OLD], before)

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_repair_that_takes_a_secret_from_an_entry_waits_too(tmp_path):
    def build_gateway(**values):
        return {"interfaces": {"vlans": [{"id": 10, "hsrp": {"groups": [{"group_id": 1, **values}]}}]}}

    async def scenario(rig):
        await enforce(rig, build_gateway(authentication_key_chain="HSRP"))
        edit_by_hand(rig, build_gateway(authentication_text="tulip"))
        await rig.request()
        assert (await rig.wait_for_reason("ConsentRequired"))["plan"]["consentsNeeded"] == ["ManagementChange"]

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_router_does_not_lose_the_key_of_its_server_either(tmp_path):
    def build_host(**values):
        return {"radius_server": {"hosts": [{"address": "192.0.2.20", "auth_port": 1812, "acct_port": 1813, **values}]}}

    async def scenario(rig):
        await enforce(rig, build_host(key=OLD, key_type=7))
        await rig.declare(build_host())
        assert KEPT_SECRET in (await rig.wait_for_reason("ConsentRequired"))["plan"]["notes"][0]

    run_with_worker(tmp_path, scenario, driver="XR")


@pytest.mark.parametrize(
    ("old_key", "new", "is_held"),
    [
        (SECRET_PLACEHOLDER, build_server(), True),
        (SECRET_PLACEHOLDER, build_server(key=KEPT_SECRET), False),
        (SECRET_PLACEHOLDER, {}, False),
        (KEPT_SECRET, build_server(), False),
    ],
    ids=["deleted", "left on the device", "with its server", "never managed"],
)
def test_the_preview_foresees_the_consent_and_names_the_key(old_key, new, is_held):
    versions = (build_server(key=old_key), new)
    before, after = (read_device_spec(build_config(inline, driftPolicy="revert")) for inline in versions)
    if old_key == SECRET_PLACEHOLDER:
        before = replace(before, secrets={"/aaa/radius/servers/0/key": "passwords/RADIUS"})
    diff = judge_removals(compare_specs(before, after), after, [EarlierSpec("", before)], {})

    obstacles = list(forecast_obstacles(PlannedWrite(before, after, diff, {}, {})))
    assert [obstacle.reason for obstacle in obstacles] == ["ManagementChange"] * is_held
    assert all(KEY in obstacle.message and KEPT_SECRET in obstacle.message for obstacle in obstacles)
