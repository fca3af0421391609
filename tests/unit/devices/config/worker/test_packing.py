"""The worker asks for packed storage, reads both forms, and sends nothing for a source that it cannot unpack."""

import pytest
from lxml import etree

from gitops_ctl.api.names import CONDITION_PACKED_STORAGE, ENV_PACKED_STORAGE, PACKED_KEY
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.kube.packed_config import get_stored, pack_source
from gitops_ctl.lab.simulators.iosxe.datastore import apply_edit, render_xml
from gitops_ctl.lab.simulators.iosxe.ios import IosState
from tests.support.devices.config.worker import DEVICE, build_vlans, find_condition, run_with_worker

pytestmark = pytest.mark.ci


def pack(data):
    return {PACKED_KEY: pack_source(data)}


async def read_stored_status(rig):
    return get_stored(await rig.admin.get(f"{rig.configs}/{DEVICE}"))["status"]


def test_the_setting_converts_the_history_and_writes_nothing(tmp_path, monkeypatch):
    async def scenario(rig):
        for count in range(1, 4):
            await rig.declare(build_vlans(*range(10, 10 + count)))
            history = (await rig.wait_for_reason("InSync"))["history"]
        writes = rig.count_writes()

        for packs in (True, False):
            monkeypatch.setenv(ENV_PACKED_STORAGE, str(packs).lower())
            await rig.restart()
            await rig.clock.sleep(600)
            stored = await read_stored_status(rig)
            assert (find_condition(stored, CONDITION_PACKED_STORAGE).status == "True") is packs
            assert (len(stored["history"]), "earlierHistory" in stored) == (1 if packs else 3, packs)
            assert stored["conditions"][0]["type"] == "Ready"
            assert (await rig.read_status())["history"] == history
        assert rig.count_writes() == writes

    run_with_worker(tmp_path, scenario)


def test_packed_changes_are_written_and_an_idle_worker_writes_no_status(tmp_path, monkeypatch):
    monkeypatch.setenv(ENV_PACKED_STORAGE, "true")

    async def scenario(rig):
        for vlan in range(10, 22):
            await rig.declare(pack(build_vlans(vlan)), driftDetectInterval="100s")
            status = await rig.wait_for_reason("InSync")
            assert rig.read_vlans() == {vlan: f"users-{vlan}"}
        assert [entry["generation"] for entry in status["history"]] == list(range(12, 2, -1))

        rig.points.clear()
        await rig.clock.sleep(300)
        assert "after get-config" in rig.points
        assert "after iosxeconfigs" not in rig.points

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    "inline", [{PACKED_KEY: "1:AAAA"}, pack(pack(build_vlans(10))), pack(build_vlans(10)) | {"ntp": {}}]
)
def test_an_unusable_source_removes_nothing(tmp_path, inline):
    async def scenario(rig):
        await rig.declare(build_vlans(10, 20))
        await rig.wait_for_reason("InSync")
        writes = rig.count_writes()

        await rig.declare(inline)
        await rig.wait_for_reason("ConfigurationInvalid")
        await rig.clock.sleep(3600)
        assert (rig.count_writes(), set(rig.read_vlans())) == (writes, {10, 20})

        # What it owned before is still removed once Git drops it.
        await rig.declare(pack(build_vlans(10)))
        await rig.wait_for_reason("InSync")
        assert set(rig.read_vlans()) == {10}

    run_with_worker(tmp_path, scenario)


def test_a_damaged_history_is_dropped_and_stops_no_change(tmp_path, monkeypatch):
    monkeypatch.setenv(ENV_PACKED_STORAGE, "true")

    async def scenario(rig):
        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("InSync")
        rig.patch_now({"status": {"earlierHistory": "1:AAAA"}})

        await rig.declare(build_vlans(10, 20))
        status = await rig.wait_for_reason("InSync")
        assert ([entry["generation"] for entry in status["history"]], "earlierHistory" in status) == ([2, 1], False)

    run_with_worker(tmp_path, scenario)


def show_without_mtu(self, tree, show=IosState.show):
    native = etree.fromstring(render_xml(show(self, tree)))
    for node in native.findall("{*}system/{*}mtu"):
        node.getparent().remove(node)
    return apply_edit({}, [native])


def test_the_other_form_sends_nothing_again_that_cannot_be_compared(tmp_path, monkeypatch):
    """That is a secret, a CLI block, and a value that the device accepts but never shows."""
    monkeypatch.setattr(IosState, "show", show_without_mtu)
    data = {"aaa": {"usernames": [{"name": "backup", "secret": SECRET_PLACEHOLDER}]}, "system": {"mtu": 9000}}
    spec = {
        "secretRefs": [{"pointer": "/aaa/usernames/0/secret", "name": "passwords", "key": "backup"}],
        "cli": [{"name": "alias", "content": "alias exec now show clock"}],
        "grant": {"allowUnconfirmedWrites": True},
    }

    async def scenario(rig):
        await rig.store_secret(backup="tulip")
        await rig.declare(data, **spec)
        await rig.wait_for_reason("ValueUnverified", within_s=1500)
        await rig.clock.sleep(1800)
        sent = rig.count_writes(), list(rig.switch.cli_blocks)
        assert all(sent)

        for inline in (pack(data), data):
            await rig.restart()
            await rig.declare(inline, **spec)
            await rig.clock.sleep(1800)
            await rig.wait_for_reason("ValueUnverified")
            assert (rig.count_writes(), rig.switch.cli_blocks) == sent

    run_with_worker(tmp_path, scenario)
