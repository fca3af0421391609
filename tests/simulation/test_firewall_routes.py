"""The only static default route is deleted, while OSPF runs towards a firewall that announces none."""

import pytest

from gitops_ctl.lab.simulators.netconf.tree import get_node
from tests.support.devices.campus.guarded_site import CONSENT
from tests.support.devices.campus.twin_site import open_twin_site
from tests.support.devices.consequences.routed_backups import FIRST, NO_DEFAULT_ROUTE, TO_FIREWALL, write_routed_backups

pytestmark = [pytest.mark.simulation, pytest.mark.ci, pytest.mark.timeout(600)]

FIREWALL = "198.18.1.1"


def has_default_route(switch):
    return bool(get_node(switch.peek_running(), "native", "ip", "route", "ip-route-interface-forwarding-list"))


@pytest.mark.parametrize(("neighbor", "level"), [(FIREWALL, "unknown"), ("198.18.0.2", "outage")])
def test_only_the_consent_to_an_outage_allows_the_loss(tmp_path, monkeypatch, neighbor, level):
    backups = write_routed_backups(tmp_path / "backups", active=(FIRST, TO_FIREWALL))
    with open_twin_site(tmp_path, backups) as site:
        core = site.system.network.switches["core"]
        observe = core.observe
        port = TO_FIREWALL if neighbor == FIREWALL else FIRST
        session = {"id": neighbor, "address": neighbor, "interface": port, "state": "full", "holdS": 4}

        def observe_routes():
            routes = [{"prefix": "0.0.0.0/0", "nextHop": FIREWALL}] * has_default_route(core)
            return observe() | {"ospf": [session], "routes": {"default": [*routes, "192.0.2.64/27"]}}

        monkeypatch.setattr(core, "observe", observe_routes)
        site.run("reconcile", "core")
        site.system.wait(30)

        site.edit(*NO_DEFAULT_ROUTE)
        assert site.read_plan()["consequences"][0]["level"] == level
        site.run("commit", "--yes")
        assert site.list_held() == {"core"}
        site.run(*CONSENT, code=2)
        site.run("commit", "--yes")
        site.system.wait(200)

        is_undone = level == "unknown"
        assert site.read_statuses()["core"]["networkCheck"]["result"] == ("Degraded" if is_undone else "Passed")
        assert has_default_route(core) == is_undone
        if not is_undone:
            return

        # The line in the message allows the loss.
        assert "`ignore: [0.0.0.0/0]`" in site.read_statuses()["core"]["networkCheck"]["findings"][0]
        file = site.system.checkout / "clusters/network/configs/core.yaml"
        file.write_text(file.read_text().replace("  checks:\n", "  checks:\n    ignore: [0.0.0.0/0]\n"))
        site.run("commit", "--yes")
        assert site.list_held() == {"core"}
        site.run(*CONSENT, code=2)
        site.run("commit", "--yes")
        site.system.wait(200)
        assert not has_default_route(core)
