"""A project with every section of Catalyst Center, on the engine and the simulator."""

import copy
import json

import pytest

from gitops_ctl.kube.resources import NETWORK_CONTROLLER_CONFIG
from tests.support.network_controllers.catalyst_center import edit, load_project_case
from tests.support.network_controllers.engine import start_engine, summarize

__all__ = ["start_engine"]
pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(300)]

IN_SYNC, FAILED = ("InSync", "InSync"), ("Failed", "ApplyFailed")
EDGE, BORDER = "edge-1.example.net", "border.example.net"
SWITCHES = ("a.example.net", "b.example.net", "c.example.net")


def take_writes(engine):
    writes = [f"{request.method} {request.path.partition('/api/')[2][3:]}" for request in engine.simulator.mutations]
    engine.simulator.requests.clear()
    return writes


def change_by_hand(simulator):
    """Return the drift that the changes are."""
    store, design = simulator.store, simulator.design
    store.get("portAssignments", interfaceName="GigabitEthernet1/0/2")["connectedDeviceType"] = "ACCESS_POINT"
    store.select("anycastGateways")[0]["isLayer2FloodingEnabled"] = True
    store.get("templates", name="clock")["templateContent"] = "no clock timezone"
    store.get("ssids", ssid="staff")["ssidRadioType"] = "2.4GHz only"
    store.get("apProfiles", apProfileName="office")["managementSetting"]["telnetEnabled"] = True
    store.get("devices", hostname=BORDER)["role"] = "CORE"
    store.rows["extranetPolicies"].clear()
    design.settings[design.root_id]["ntp"] = {"servers": ["192.0.2.99"]}
    return {
        f"port_assignment {EDGE}#GigabitEthernet1/0/2 /connected_device_type",
        "anycast_gateway Global/Campus#staff /layer2_flooding",
        "template campus#clock /template_content",
        "ssid staff /ssid_radio_type",
        f"device {BORDER} /device_role",
        "ap_profile office /telnet_enabled",
        "extranet_policy shared ",
        "ntp Global /ntp_servers",
    }


async def test_the_project_is_applied_once_and_kept_in_sync_and_removed(start_engine):
    case = load_project_case()
    engine = await start_engine(case)
    store = engine.simulator.store
    empty = {name: len(rows) for name, rows in store.rows.items()}
    await engine.put_config(mode="apply")
    statuses = [await engine.converge(most=1)]
    sent = b"".join(request.body for request in engine.simulator.mutations).decode()
    assert [value for value in case.secrets.values() if value not in sent] == []
    bodies = [json.loads(item.body)[0] for item in engine.simulator.mutations if "authenticationProfiles" in item.path]
    guards = {body["authenticationProfileName"]: "isBpduGuardEnabled" in body for body in bodies}
    assert guards == {"Open Authentication": False, "Closed Authentication": True}
    take_writes(engine)
    await engine.restart()
    assert (summarize(await engine.reconcile()), take_writes(engine)) == (IN_SYNC, [])

    drift = change_by_hand(engine.simulator)
    await engine.put_config()
    statuses.append(await engine.reconcile())
    assert {f"{item['resource']} {item.get('path', '')}" for item in statuses[-1]["drift"]} == drift
    await engine.put_config(mode="apply")
    await engine.converge(most=1)
    assert len(take_writes(engine)) == len(drift)

    # Both texts change. Only `uplink` is redeployed, to the one device that has it outside a composite template.
    texts = {f"/templates/projects/1/dayn_templates/{index}/template_content": "! {{ port }}" for index in (0, 1)}
    await engine.put_config(edit(copy.deepcopy(dict(case.sections)), texts), mode="apply")
    store.pushes.clear()
    await engine.converge(most=1)
    assert [device for _, device in store.pushes] == [store.get("devices", hostname=EDGE)["id"]]

    await engine.put_config({name: {} for name in case.sections}, mode="apply", prunePolicy="Delete")
    statuses.append(await engine.converge(most=1))
    # The controller keeps the history of deploys and sessions.
    left = {name for name, rows in store.rows.items() if len(rows) != empty[name]}
    assert left == {"deployments", "lanAutomation"}
    assert engine.simulator.design.list_paths() == ["Global"]
    assert not any(task["isError"] for task in engine.simulator.tasks.values())
    assert "value-of-" not in json.dumps([statuses, await engine.list_events()])


@pytest.fixture
async def switches(start_engine):
    """Three switches that are to be provisioned, and to get one template."""
    case = load_project_case()
    template = case.sections["templates"]["projects"][1]["dayn_templates"][1]
    device = {"state": "PROVISION", "site": "Global/Campus/North"}
    deploy = {"dayn_templates": {"regular": [{"name": "clock", "variables": [{"name": "zone", "value": "CET"}]}]}}
    sections = {
        "sites": {"areas": [{"name": "Campus"}], "buildings": case.sections["sites"]["buildings"]},
        "templates": {"projects": [{"name": "campus", "dayn_templates": [template]}]},
        "inventory": {"devices": [{"name": name, **device, **deploy} for name in SWITCHES]},
    }
    engine = await start_engine(type(case)(case.registration, case.make_simulator, sections))
    for index, name in enumerate(SWITCHES):
        engine.simulator.store.add_device(name, f"203.0.113.{100 + index}")
    return engine


@pytest.mark.parametrize("path", ["provisionDevices", "template/deploy"])
async def test_a_push_that_fails_on_the_first_device_reaches_no_other_until_someone_acts(switches, path):
    simulator, first = switches.simulator, switches.simulator.store.get("devices", hostname=SWITCHES[0])["id"]

    async def break_device(request):
        if request.path.endswith(path):
            simulator.store.failing_devices.add(first)

    switches.on_mutation = break_device
    await switches.put_config(mode="apply")
    for _ in range(2):
        assert summarize(await switches.reconcile()) == FAILED
        switches.clock.now_s += 7200
    pushes = [request.body.decode() for request in simulator.mutations if request.path.endswith(path)]
    assert [first in body for body in pushes] == [True]

    switches.on_mutation, simulator.store.failing_devices = None, set()
    await switches.put_config(mode="apply", driftDetectInterval="1h")
    status = await switches.reconcile()
    # The others have continued. The controller shows the failed provisioning, so only a request sends that again.
    assert (status["driftCount"], summarize(status) == FAILED) == (0, path == "provisionDevices")
    await switches.request_reconcile("again")
    await switches.converge(most=1)


async def test_a_deploy_is_not_repeated_if_the_config_changes_while_it_runs(switches):
    simulator = switches.simulator

    async def hold_first_deploy(request):
        simulator.holds_tasks = request.path.endswith("template/deploy")

    switches.on_mutation = hold_first_deploy
    await switches.put_config(mode="apply")
    assert summarize(await switches.reconcile()) == ("Waiting", "TaskRunning")

    switches.on_mutation, simulator.holds_tasks = None, False
    simulator.finish_tasks()
    await switches.put_config(mode="apply", driftDetectInterval="1h")
    await switches.converge(most=1)
    assert take_writes(switches).count("POST template-programmer/template/deploy") == len(SWITCHES)


async def test_an_upgrade_writes_none_of_the_sections_that_were_unsupported(switches):
    await switches.put_config({"sites": switches.case.sections["sites"]}, mode="apply")
    await switches.converge(most=1)
    await switches.put_config(mode="apply")
    earlier = {"phase": "Failed", "observedGeneration": 2, "journal": None, "lastAppliedHash": None}
    path = NETWORK_CONTROLLER_CONFIG.path(switches.namespace, "main")
    await switches.admin.patch_merge(path, {"status": earlier}, manager="tests", subresource="status")
    take_writes(switches)

    for _ in range(2):
        await switches.restart()
        assert (summarize(await switches.reconcile()), take_writes(switches)) == (("Drifted", "Drifted"), [])

    await switches.request_reconcile("1")
    assert summarize(await switches.reconcile()) == IN_SYNC
