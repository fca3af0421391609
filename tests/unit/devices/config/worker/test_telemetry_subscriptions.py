"""`mdt_subscriptions`, which a device keeps beside `native`."""

import pytest

from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.tables.engine import validate_configuration
from gitops_ctl.devices.yang.tables.importer import import_configuration
from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT, WRITABLE_RUNNING
from tests.support.devices.config.worker import run_with_worker

OPT_IN = {"allowUnconfirmedWrites": True}
RECEIVER = {"ip": "192.0.2.9", "port": 57500, "protocol": "grpc-tcp"}
CPU = {
    "id": 101,
    "stream": "yang-push",
    "encoding": "encode-kvgpb",
    "source_vrf": "Mgmt-vrf",
    "source_ip": "192.0.2.1",
    "filter_xpath": "/process-cpu-ios-xe-oper:cpu-usage/cpu-utilization[name='<a&b>']",
    "update_policy_periodic": 500,
    "receivers": [RECEIVER],
}
FOREIGN = {"id": 500, "update_policy_periodic": 6000}


def set_by_hand(rig, number, content):
    entry = f"<mdt-subscription><subscription-id>{number}</subscription-id>{content}</mdt-subscription>"
    rig.switch.edit(f'<mdt-config-data xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-mdt-cfg">{entry}</mdt-config-data>')


def read_subscriptions(rig):
    return import_configuration(parse_native(rig.switch.read()), Profile()).configuration.get("mdt_subscriptions")


async def apply(rig, *subscriptions, **spec):
    await rig.declare({"mdt_subscriptions": list(subscriptions)}, grant=OPT_IN, **spec)
    await rig.wait_for_reason("InSync")


@pytest.mark.ci
@pytest.mark.parametrize("capabilities", [CONFIRMED_COMMIT, WRITABLE_RUNNING], ids=["candidate", "running"])
def test_a_subscription_is_written_changed_and_removed_and_a_foreign_one_stays(tmp_path, capabilities):
    on_change = {key: value for key, value in CPU.items() if key != "update_policy_periodic"}
    on_change["update_policy_on_change"] = True

    async def scenario(rig):
        set_by_hand(rig, 500, "<base><period>6000</period></base>")
        for declared in ([CPU], [on_change], []):
            await apply(rig, *declared)
            assert read_subscriptions(rig) == [*declared, FOREIGN]

    run_with_worker(tmp_path, scenario, capabilities=capabilities)


def test_a_change_by_hand_is_drift(tmp_path):
    async def scenario(rig):
        await apply(rig, CPU)
        set_by_hand(rig, 101, "<base><period>100</period></base>")
        await rig.declare({"mdt_subscriptions": [CPU]}, grant=OPT_IN, driftPolicy="report")
        status = await rig.wait_for(lambda status: status["phase"] == "Drifted", within_s=4000)
        assert "/mdt-config-data/mdt-subscription[subscription-id=101]/base/period" in str(status)

    run_with_worker(tmp_path, scenario)


def test_a_receiver_is_removed_before_it_gets_another_protocol(tmp_path):
    async def scenario(rig):
        await apply(rig, CPU)
        seen = []
        rig.on_point = lambda _point: seen.append(read_subscriptions(rig)[0].get("receivers"))
        secure = [{**RECEIVER, "protocol": "grpc-tls"}]
        await apply(rig, {**CPU, "receivers": secure})
        assert [now for before, now in zip([0, *seen], seen, strict=False) if now != before] == [
            [RECEIVER],
            None,
            secure,
        ]

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    ("change", "pointer"),
    [
        ({"update_policy_on_change": True}, "/update_policy_on_change"),
        ({"receivers": [{**RECEIVER, "ip": "collector"}]}, "/receivers/0/ip"),
        ({"receivers": [{"ip": "192.0.2.9", "port": 57500}]}, "/receivers/0"),
    ],
)
def test_bad_data_gets_one_error(change, pointer):
    found = validate_configuration({"mdt_subscriptions": [CPU | change]}, Profile("17.15"))
    assert [(item.severity, item.pointer) for item in found] == [("error", f"/mdt_subscriptions/0{pointer}")]
