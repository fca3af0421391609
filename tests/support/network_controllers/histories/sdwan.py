"""Random edits of the data for an SD-WAN Manager."""

import copy
from dataclasses import asdict, replace

from gitops_ctl.lab.simulators.controllers.sdwan.state import Router
from tests.support.network_controllers import sdwan
from tests.support.network_controllers.histories.base import History


class OverlayHistory(History):
    """The other team has a router outside our group, and a copy of our system profile."""

    pushes = ("deployment",)

    def __init__(self, random):
        super().__init__(random)
        routers = [
            {
                "chassis_id": chassis,
                "configuration_group": "branch",
                "configuration_group_deploy": True,
                "device_variables": {"host_name": f"router{at}", "system_ip": f"10.255.0.{at}", "site_id": at},
            }
            for at, chassis in enumerate((sdwan.NORTH, sdwan.SOUTH), 1)
        ]
        profile = {"name": "base", "banner": {"name": "banner"}, "omp": {"name": "omp"}}
        sections = {
            "feature_profiles": {
                "system_profiles": [profile],
                "service_profiles": [{"name": "office", "lan_vpns": [{"name": "staff", "vpn_id": 10}]}],
            },
            "configuration_groups": [{"name": "branch", "system_profile": "base", "service_profile": "office"}],
            "sites": [{"id": 1, "routers": routers}],
        }
        self.case = replace(sdwan.EXAMPLE, sections=sections, secrets={})

    def add_other_team(self, simulator):
        state = simulator.state
        profile = next(item for item in state.profiles.values() if item.name == "base")
        parcels = {
            f"theirs-{name}": replace(copy.deepcopy(item), id=f"theirs-{name}")
            for name, item in profile.parcels.items()
        }
        state.profiles["theirs"] = replace(profile, id="theirs", name="theirs", parcels=parcels)
        state.routers["theirs"] = Router("theirs", variables={"host_name": "theirs"})

    def edit(self, sections):
        profile = sections["feature_profiles"]["system_profiles"][0]
        choice = self.random.randrange(5)
        if choice == 0:
            self.toggle(profile["banner"], self.random.choice(("login", "motd")), "text-{}")
        elif choice == 1:
            self.toggle(sections["configuration_groups"][0], "description", "text-{}")
        elif choice == 2:
            router = self.random.choice(sections["sites"][0]["routers"])
            if router["device_variables"].pop("pseudo_commit_timer", None) is None:
                router["device_variables"]["pseudo_commit_timer"] = self.random.randrange(1, 100)
        else:
            self.toggle(
                profile, "ntp", "ntp{}.example.net", lambda value: {"name": "ntp", "servers": [{"hostname_ip": value}]}
            )

    def rename(self, sections):
        sections["feature_profiles"]["service_profiles"][0]["lan_vpns"][0]["name"] = self.create_name()
        return True

    def read_objects(self, simulator):
        state = simulator.state
        objects = {f"configuration_group {item.name}": asdict(item) for item in state.groups.values()}
        objects |= {f"device_variables {name}": [item.group_id, item.variables] for name, item in state.routers.items()}
        for profile in state.profiles.values():
            objects[f"{profile.type}_profile {profile.name}"] = [profile.id, profile.description]
            for parcel in profile.parcels.values():
                kind = f"{profile.type}_{parcel.type.replace('/', '_')}"
                name = f"{profile.name}/{parcel.payload['name']}" if profile.type == "service" else profile.name
                objects[f"{kind} {name}"] = parcel.payload
        return objects

    def list_pushed(self, simulator):
        pushed = [router for _, routers in simulator.state.list_pushes() for router in routers]
        simulator.state.tasks.clear()
        return pushed


HISTORY = OverlayHistory
