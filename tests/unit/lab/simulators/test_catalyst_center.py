"""The simulated Catalyst Center, held against Cisco's SDK."""

import asyncio
import re

import pytest
from catalystcentersdk.exceptions import ApiError

from gitops_ctl.lab.simulators.controllers.catalyst_center.server import CatalystCenterSimulator, list_routes
from tests.support.network_controllers.catalyst_center import connect_sdk
from tests.support.network_controllers.catalyst_center_schemas import PROVIDER_DEPARTURES, list_objections

pytestmark = pytest.mark.slow

DEPARTURES = PROVIDER_DEPARTURES | {
    # The SDK has these members only for the other method.
    "POST v1/sda/portAssignments": {"scalableGroupName"},
    "PUT v1/sda/portAssignments": {"securityGroupName"},
    "POST v1/sda/portChannels": {"portChannelName"},
    # The simulator takes any text in the place of a long list of values.
    "POST v1/wirelessSettings/powerProfiles": {"rules.interfaceId.(enum)", "rules.parameterValue.(enum)"},
    "PUT v1/wirelessSettings/powerProfiles/x": {"rules.interfaceId", "rules.parameterValue.(enum)"},
    "POST v1/wirelessSettings/apProfiles": {"countryCode.(enum)"},
    "PUT v1/wirelessSettings/apProfiles/x": {"countryCode.(enum)"},
}


def build_example(shape, choice):
    """Return a value with every member, and with one of the allowed values where there is a choice."""
    if isinstance(shape, dict):
        return {name: build_example(member, choice) for name, member in shape.items()}
    if isinstance(shape, list):
        return [build_example(shape[0], choice)]
    if isinstance(shape, set):
        return sorted(shape, key=str)[choice % len(shape)]()
    return shape[choice % len(shape)] if isinstance(shape, tuple) else shape()


def test_the_schemas_of_the_sdk_accept_the_members_and_values_that_the_simulator_accepts():
    found = {}
    for route in list_routes():
        for choice in range(8) if route.shape else ():
            path = re.sub(r"\{\w+\}", "x", route.path)
            if objections := list_objections(route.method, path, build_example(route.shape, choice)):
                found.setdefault(f"{route.method} {path.partition('/api/')[2]}", set()).update(objections)

    assert found == DEPARTURES


@pytest.fixture
async def run_with_sdk(tmp_path):
    """Return a function that calls a scenario with the SDK and a simulator that has a building with a pool."""
    async with CatalystCenterSimulator(tmp_path) as simulator:
        design = simulator.design
        area = design.save("area", {"name": "Campus", "parentId": design.root_id})
        design.save("building", {"name": "A", "parentId": area, "country": "Norway"})
        whole = {"subnet": "10.0.0.0", "prefixLength": 8}
        pool = design.save("pool", {"name": "all", "poolType": "Generic", "addressSpace": whole})
        space = {"subnet": "10.1.0.0", "prefixLength": 24, "globalPoolId": pool}
        design.save("reservation", {"name": "users", "poolType": "Generic", "siteId": area, "ipV4AddressSpace": space})
        yield lambda scenario: asyncio.to_thread(lambda: scenario(connect_sdk(simulator), simulator))


def read_task(sdk, reply):
    return sdk.task.get_task_by_id(reply.response.taskId).response


def read_error(sdk, reply):
    return read_task(sdk, reply).get("errorCode")


def place(simulator, hostname):
    device = simulator.store.add_device(hostname, f"192.0.2.{len(simulator.design.devices) + 1}")
    return {"networkDeviceId": device["id"], "siteId": simulator.design.get_site("Global/Campus/A")["id"]}


async def test_a_fabric_is_built_and_removed_only_in_order(run_with_sdk):
    def scenario(sdk, simulator):
        sda, campus = sdk.sda, simulator.design.get_site("Global/Campus")["id"]
        sda.add_fabric_site(
            payload=[{"siteId": campus, "authenticationProfileName": "Low Impact", "isPubSubEnabled": True}]
        )
        fabric = {"fabricId": sda.get_fabric_sites().response[0].id}
        gateway = {**fabric, "virtualNetworkName": "Staff", "ipPoolName": "users", "trafficType": "DATA"}
        gateway["autoGenerateVlanName"] = True
        assert read_error(sdk, sda.add_anycast_gateways(payload=[gateway]))
        sda.add_layer3_virtual_networks(payload=[{"virtualNetworkName": "Staff", "fabricIds": [fabric["fabricId"]]}])
        sda.add_anycast_gateways(payload=[gateway])
        (stored,) = sda.get_anycast_gateways().response
        assert (stored.vlanName, stored.vlanId, stored.isWirelessPool) == ("10_1_0_0-Staff", 1021, False)

        places = [place(simulator, "edge"), place(simulator, "core")]
        edge, core = ({**fabric, "networkDeviceId": item["networkDeviceId"]} for item in places)
        roles = [{**core, "deviceRoles": ["CONTROL_PLANE_NODE"]}, {**edge, "deviceRoles": ["EDGE_NODE"]}]
        assert read_error(sdk, sda.add_fabric_devices(payload=roles))
        sda.provision_devices(payload=places)
        assert read_error(sdk, sda.add_fabric_devices(payload=roles[1:]))
        assert not read_error(sdk, sda.add_fabric_devices(payload=roles))
        port = {
            **edge,
            "interfaceName": "Gi1/0/1",
            "connectedDeviceType": "USER_DEVICE",
            "dataVlanName": stored.vlanName,
        }
        sda.add_port_assignments(payload=[port])

        removals = [
            lambda: sda.delete_port_assignments(fabric["fabricId"], edge["networkDeviceId"]),
            lambda: sda.delete_anycast_gateway_by_id(stored.id),
            lambda: sda.delete_fabric_devices(fabric["fabricId"], network_device_id=edge["networkDeviceId"]),
            lambda: sda.delete_fabric_devices(fabric["fabricId"], network_device_id=core["networkDeviceId"]),
            lambda: sda.delete_fabric_site_by_id(fabric["fabricId"]),
            sda.delete_provisioned_devices,
        ]
        assert all(read_error(sdk, remove()) for remove in removals[1:])
        assert not any(read_error(sdk, remove()) for remove in removals)
        assert sdk.devices.get_device_list().response == []

    await run_with_sdk(scenario)


async def test_a_provisioning_that_fails_on_the_device_is_stored(run_with_sdk):
    def scenario(sdk, simulator):
        body = place(simulator, "edge")
        simulator.store.failing_devices.add(body["networkDeviceId"])

        assert read_error(sdk, sdk.sda.provision_devices(payload=[body])) == "NCSP11017"

        (stored,) = sdk.sda.get_provisioned_devices().response
        with pytest.raises(ApiError) as refusal:
            sdk.sda.provision_devices(payload=[body])
        assert refusal.value.response.json()["response"]["errorCode"] == "NCHS20405"
        simulator.store.failing_devices.clear()
        assert not read_error(sdk, sdk.sda.re_provision_devices(payload=[dict(stored)]))
        assert simulator.store.pushes == [("provisionDevices", body["networkDeviceId"])] * 2

    await run_with_sdk(scenario)


async def test_only_a_committed_template_is_deployed_and_its_task_hides_a_failure(run_with_sdk):
    def scenario(sdk, simulator):
        api, device_id = sdk.configuration_templates, place(simulator, "edge")["networkDeviceId"]
        body = {"name": "acl", "softwareType": "IOS-XE", "deviceTypes": [{"productFamily": "Switches and Hubs"}]}
        template_id = read_task(sdk, api.create_template(api.get_projects()[0].id, payload=body)).data
        deployment = {"templateId": template_id, "targetInfo": [{"id": device_id, "type": "MANAGED_DEVICE_UUID"}]}
        assert api.gets_the_templates_available() == []
        assert read_error(sdk, api.deploy_template_v2(payload=deployment))
        api.version_template(templateId=template_id)
        assert api.gets_the_templates_available()[0].versionsInfo[0].version == "1"

        def deploy():
            task = read_task(sdk, api.deploy_template_v2(payload=deployment))
            identifier = task.progress.partition("Deployemnt Id: ")[2]
            return task.isError, identifier and api.get_template_deployment_status(identifier).status

        simulator.store.failing_devices.add(device_id)
        assert deploy() == (False, "FAILURE")
        simulator.store.failing_devices.clear()
        assert [deploy(), deploy()] == [(False, "SUCCESS"), (False, "")]

    await run_with_sdk(scenario)


async def test_a_profile_is_inherited_and_no_secret_is_read_back(run_with_sdk):
    def scenario(sdk, simulator):
        design, sites = simulator.design, sdk.site_design
        ssid = {"ssid": "staff", "authType": "WPA2_PERSONAL", "wlanType": "Enterprise", "passphrase": "s3cret"}
        sdk.wireless.create_ssid(design.root_id, payload=ssid)
        sdk.discovery.create_global_credentials(
            cliCredential=[{"description": "a", "username": "b", "password": "s3cret"}]
        )
        (stored,) = sdk.wireless.get_ssid_by_site(design.root_id).response
        (credential,) = sdk.discovery.get_all_global_credentials().response.cliCredential
        assert (stored.profileName, credential.username) == ("staff_profile", "b")
        assert "s3cret" not in repr((stored, credential))

        sdk.wireless.create_wireless_profile_connectivity(wirelessProfileName="p", ssidDetails=[{"ssidName": "staff"}])
        (profile,) = sites.retrieves_the_list_of_network_profiles_for_sites().response
        campus, building = (design.get_site(path)["id"] for path in ("Global/Campus", "Global/Campus/A"))
        sites.assign_a_network_profile_for_sites_to_the_given_site(profile.id, id=campus)
        assigned = sites.retrieves_the_list_of_sites_that_the_given_network_profile_for_sites_is_assigned_to(profile.id)
        assert [site.id for site in assigned.response] == [campus, building]
        assert read_error(sdk, sdk.wireless.delete_ssid(site_id=design.root_id, id=stored.id))

    await run_with_sdk(scenario)
