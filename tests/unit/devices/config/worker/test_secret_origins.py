"""A value from a Secret stays out of the history, the status and `diagnose`, whatever key it is in."""

from functools import partial

import pytest

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.config.worker.masking import MAX_FORMER_VALUES, KnownSecretFiles
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.lab.simulators.iosxe.switch import Fault
from tests.support.devices.config.engine import render_configuration
from tests.support.devices.config.history import build_applet
from tests.support.devices.config.worker import DEVICE, NAMESPACE, build_vlans, run_with_worker

pytestmark = pytest.mark.ci

run = partial(run_with_worker, history_sessions=1)
PLACES = {
    "a command": (build_applet, "/eem/applets/0/actions/0/cli_command"),
    "a name": (lambda value: {"vlan": {"vlans": [{"id": 10, "name": value}]}}, "/vlan/vlans/0/name"),
    "a list key": (lambda value: build_applet("show clock", name=value), "/eem/applets/0/name"),
}


async def declare(rig, place, **spec):
    build, pointer = PLACES[place]
    refs = [{"pointer": pointer, "name": "passwords", "key": "value"}]
    await rig.declare(build(SECRET_PLACEHOLDER), secretRefs=refs, **spec)


def set_by_hand(rig, configuration):
    rig.switch.edit(build_xml(render_configuration(configuration), redact=False))


def list_states(rig):
    entries = rig.history.list_entries(NamespacedName(NAMESPACE, DEVICE))
    return [rig.history.read_content(entry).decode() for entry in entries]


def collect_output(rig):
    return rig.collect_output() + "".join(list_states(rig))


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize("value", ["Walnut-Harbour", "Qz"])
def test_a_value_is_masked_at_its_place_and_so_is_the_next_one(tmp_path, place, value):
    async def scenario(rig):
        await rig.store_secret(value=value)
        await declare(rig, place)
        await rig.wait_for_reason("InSync")
        assert f">{value}<" in rig.read_xml()
        await rig.store_secret(value=f"{value}X")
        await rig.wait_for(lambda status: len(status["history"]) == 2, within_s=400)
        assert [state.count("masked-") for state in list_states(rig)] == [1, 1, 0]
        assert f">{value}" not in collect_output(rig)

    run(tmp_path, scenario)


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize("is_stored", [True, False])
def test_a_value_that_no_secret_has_is_masked_in_the_place_of_one(tmp_path, place, is_stored):
    async def scenario(rig):
        set_by_hand(rig, PLACES[place][0]("Qz"))
        if is_stored:
            await rig.store_secret(value="other")
        await declare(rig, place, driftPolicy="report")
        await rig.clock.sleep(60)
        assert ["masked-" in state for state in list_states(rig)] == [True]
        assert "Qz" not in "".join(list_states(rig)) + str((await rig.read_status())["drift"])

    run(tmp_path, scenario)


@pytest.mark.parametrize("copy", ["pre-Walnut-Harbour-1", "Qz"])
def test_a_former_value_is_masked_in_another_key_after_a_restart(tmp_path, copy):
    value = copy.removeprefix("pre-").removesuffix("-1")

    async def scenario(rig):
        await rig.store_secret(value=value)
        await declare(rig, "a command")
        await rig.wait_for_reason("InSync")
        await rig.declare(build_vlans(10), driftPolicy="report")
        await rig.restart()
        rig.set_vlan(10, copy)
        await rig.clock.sleep(60)
        await rig.request()
        observed = {
            entry.get("observed") for entry in (await rig.read_status())["drift"]["entries"] if "vlan" in entry["path"]
        }
        assert observed == {REDACTED}
        assert await rig.plane.configs.fetch_secrets(DEVICE) == [value]
        rig.switch.inject(Fault("refuse", "edit-config", bad_command=f"action 30 cli command {value}"))
        await rig.declare(build_vlans(10))
        status = await rig.wait_for(lambda status: status.get("outcome", {}).get("result") == "Failed")
        assert REDACTED in status["outcome"]["message"]
        assert value not in "".join(list_states(rig)) + str(rig.logs) + str({**status, "ownership": ""})
        assert b"Walnut" not in (tmp_path / "known-secrets" / DEVICE).read_bytes()

    run(tmp_path, scenario)


@pytest.mark.quick
def test_a_value_that_becomes_a_secret_is_no_change_by_hand(tmp_path):
    async def scenario(rig):
        await rig.declare(build_applet("Walnut-Harbour"))
        await rig.wait_for_reason("InSync")
        await rig.store_secret(value="Walnut-Harbour")
        await declare(rig, "a command")
        await rig.restart()
        await rig.clock.sleep(120)
        assert len(list_states(rig)) == 2

    run(tmp_path, scenario)


@pytest.mark.quick
def test_the_former_values_are_bounded_and_a_damaged_file_costs_only_them(tmp_path):
    files = KnownSecretFiles(tmp_path)
    for number in range(MAX_FORMER_VALUES + 2):
        known = files.update("sw1", [str(number)], key=b"key")
    assert (len(known), "0" in known, files.update("sw2", [], key=b"key")) == (MAX_FORMER_VALUES + 1, False, [])
    (tmp_path / "sw1").write_bytes(b"\xff")
    assert files.update("sw1", ["current"], key=b"key") == ["current"]
