"""A consent that is given beforehand names the plan that the worker then makes, and no other."""

import pytest

from gitops_ctl.api.names import ENV_PACKED_STORAGE, PACKED_KEY
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.explain.next_plan import predict_plan
from gitops_ctl.kube.packed_config import pack_source, replace_source
from gitops_ctl.kube.resources import DEVICE_CONFIGS
from gitops_ctl.lab.simulators.iosxe.switch import WRITABLE_RUNNING
from tests.support.devices.config.worker import DEVICE, build_vlans, run_with_worker

OPT_IN = {"allowUnconfirmedWrites": True}
VLANS = build_vlans(*range(10, 18))
PORT = {"interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "0/0", "description": "uplink"}]}}


@pytest.mark.parametrize(
    ("inline", "consent", "has_drift"),
    [
        (build_vlans(10), "MassRemoval", False),
        (VLANS | PORT, "ManagementChange", False),
        (VLANS | PORT, "ManagementChange", True),
    ],
)
def test_a_predicted_consent_permits_only_the_predicted_write(tmp_path, inline, consent, has_drift):
    async def scenario(rig):
        await rig.declare(VLANS, grant=OPT_IN)
        await rig.wait_for_reason("InSync")
        live = await rig.admin.get(DEVICE_CONFIGS["IOSXEConfig"].path("campus", DEVICE))
        new = read_device_spec({**live, "spec": {**live["spec"], "source": {"inline": inline}}})
        consents = [{"type": consent, "digest": predict_plan(live, new).digest}]

        if has_drift:
            rig.set_vlan(10, "by-hand")
        before = rig.read_xml()
        await rig.declare(inline, grant={**OPT_IN, "consents": consents})

        await rig.wait_for_reason("ConsentRequired" if has_drift else "InSync")
        assert (rig.read_xml() == before) == has_drift

    run_with_worker(tmp_path, scenario, capabilities=WRITABLE_RUNNING)


@pytest.mark.parametrize("asks", [False, True])
@pytest.mark.parametrize("is_packed", [False, True])
def test_no_plan_is_predicted_while_a_conversion_may_come_first(tmp_path, monkeypatch, asks, is_packed):
    monkeypatch.setenv(ENV_PACKED_STORAGE, str(asks).lower())

    async def scenario(rig):
        await rig.declare({PACKED_KEY: pack_source(VLANS)} if is_packed else VLANS)
        await rig.wait_for_reason("InSync")
        live = await rig.admin.get(DEVICE_CONFIGS["IOSXEConfig"].path("campus", DEVICE))
        new = read_device_spec(replace_source(live, build_vlans(10)))

        assert (predict_plan(live, new) is None) == (asks != is_packed)

    run_with_worker(tmp_path, scenario)
