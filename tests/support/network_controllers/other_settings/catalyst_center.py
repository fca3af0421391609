"""The setting that no adapter knows, on a Catalyst Center."""

from tests.support.network_controllers.catalyst_center import load_project_case
from tests.support.network_controllers.catalyst_center_schemas import list_departures
from tests.support.network_controllers.other_settings.marks import NEWER

OTHER_KINDS = {
    # Actions and memberships.
    *("device", "site_assignment", "provision", "reprovision", "ap_locations", "lan_automation", "template_commit"),
    *("template_deploy", "device_tag", "template_tag", "switching_profile_site", "wireless_profile_site"),
    "site_credentials",
    # No API returns it whole.
    "switching_profile",
    # tests/unit/network_controllers/catalyst_center/test_writes.py tries each member of these.
    *("area", "building", "floor", "ip_pool", "ip_pool_reservation"),
}


def load_cases():
    return [load_project_case()]


def mark(simulator):
    simulator.newer_members.add(NEWER)
    rows = simulator.store.rows
    records = [record for name, table in rows.items() for record in table.values() if name != "vlanToSsids"]
    records += [item for site in simulator.design.settings.values() for item in site.values() if item]
    records += [profile["ssidDetails"][0] for profile in rows["wirelessProfiles"].values()]
    records += [profile.get("radioTypeAProperties", {}) for profile in rows["rfProfiles"].values()]
    records += [fabric["vlans"][0] for fabric in rows["vlanToSsids"].values()]
    for record in records:
        record[NEWER] = 7
    return lambda: [rows, simulator.design.settings]


def finish_update(simulator):
    assert not any(task.get("isError") for task in simulator.tasks.values())
    assert [item for item in list_departures(simulator.mutations[-1:]) if NEWER not in item] == []
