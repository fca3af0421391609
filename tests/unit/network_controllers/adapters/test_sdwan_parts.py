"""A feature that a config has created goes when it leaves its profile, also under `prunePolicy: Retain`."""

import copy

import pytest
from msgspec import structs

from gitops_ctl.kube.resources import NETWORK_CONTROLLER_CONFIG
from gitops_ctl.network_controllers.worker.plan.journal import decode_journal, encode_journal
from tests.support.network_controllers import sdwan
from tests.support.network_controllers.commits import FAILED, edit, land, list_signed
from tests.support.network_controllers.engine import start_on_double, summarize

LOGGING = "/feature_profiles/system_profiles/0/logging"


@pytest.fixture
async def manager(tmp_path):
    async with start_on_double(sdwan.POLICY_GROUPS, tmp_path) as engine:
        yield engine


def build_wan(changes=()):
    return edit(copy.deepcopy(sdwan.POLICY_GROUPS.sections), dict(changes))


@pytest.mark.ci
async def test_the_revert_of_a_feature_that_cannot_be_deployed_lets_the_group_deploy_again(manager):
    await land(manager)
    await manager.commit(build_wan({LOGGING: {"name": "logging", "disk_file_size_variable": "size"}}))
    assert summarize(await manager.reconcile()) == FAILED

    plan = await land(manager)
    assert list_signed(plan, "-") == {"system_logging base"}
    assert manager.simulator.state.find_parcel("logging") is None
    assert manager.simulator.state.routers[sdwan.NORTH].is_up_to_date


@pytest.mark.ci
async def test_a_policy_group_is_deployed_after_its_last_variable_has_gone(manager):
    await land(manager)
    sections = build_wan({"/feature_profiles/application_priority_profiles/0/qos_policies": []})
    del sections["sites"][0]["routers"][0]["policy_variables"]
    await land(manager, sections)

    policy = manager.simulator.state.routers[sdwan.NORTH].policy
    assert (manager.simulator.state.find_parcel("shaping"), policy.variables, policy.is_up_to_date) == (None, {}, True)


@pytest.mark.ci
async def test_a_feature_goes_after_the_one_that_named_it_has_let_go(manager):
    await land(manager)
    sections = build_wan({"/feature_profiles/transport_profiles/0/ipv4_trackers": []})
    del sections["feature_profiles"]["transport_profiles"][0]["wan_vpn"]["ethernet_interfaces"][0]["ipv4_tracker"]

    assert list_signed(await land(manager, sections), "-") == {
        "transport_tracker uplinks/gateway",
        "transport_wan_ethernet_tracker uplinks/fibre",
    }
    assert manager.simulator.state.find_parcel("gateway") is None


@pytest.mark.ci
async def test_a_profile_that_leaves_the_data_keeps_its_features(manager):
    spare = {"name": "spare", "lan_vpns": [{"name": "staff", "vpn_id": 10}]}
    await land(manager, build_wan({"/feature_profiles/service_profiles": [spare]}))
    manager.simulator.requests.clear()

    plan = await land(manager)
    assert list_signed(plan, "=") == {"service_profile spare", "service_lan_vpn spare/staff"}
    assert manager.simulator.mutations == []


@pytest.mark.ci
async def test_a_feature_that_stayed_up_to_0_5_0_stays_and_is_named(manager):
    await manager.build_as_another_tool()
    await land(manager, build_wan({LOGGING: {"name": "logging"}}))

    # That release dropped the record of a feature that left the data, and noted its name.
    journal = decode_journal((await manager.read_status())["journal"])
    owned = {name: record for name, record in journal.owned.items() if not name.startswith("system_logging:")}
    stored = encode_journal(structs.replace(journal, owned=owned, retained=("system_logging base",)))
    path = NETWORK_CONTROLLER_CONFIG.path(manager.namespace, "main")
    await manager.admin.patch_merge(f"{path}/status", {"status": {"journal": stored}}, manager="tests")
    await manager.restart()

    for description in ("first", "second"):
        await land(manager, build_wan({"/configuration_groups/0/description": description}))
        assert (await manager.read_status())["retained"] == ["system_logging base"]
    assert manager.simulator.state.find_parcel("logging") is not None
