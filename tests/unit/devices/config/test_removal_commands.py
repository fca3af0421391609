"""The commands of a preview leave out what stays on the device, and have what earlier commits deleted."""

import pytest

from gitops_ctl.devices.config.explain.commit_specs import EarlierSpec
from gitops_ctl.devices.config.explain.device_diff import compare_specs
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.explain.removals import judge_removals
from gitops_ctl.devices.config.explain.text import format_commands
from tests.support.devices.config.nac_checkout import build_config
from tests.support.devices.config.plans import acl, port, resolvers, vlans, web

pytestmark = pytest.mark.ci

PORT = "interface GigabitEthernet1/0/1"


def build_route(hop):
    route = {"prefix": "0.0.0.0", "mask": "0.0.0.0", "next_hops": [{"ip": f"192.0.2.{hop}"}]}
    return {"routing": {"static_routes": [route]}}


def list_commands(versions, new, removals=()):
    history = [EarlierSpec("c" * 40, read_device_spec(build_config(data))) for data in versions]
    spec = read_device_spec(build_config(new, driftPolicy="revert", removals=[{"inline": data} for data in removals]))
    return format_commands(judge_removals(compare_specs(history[0].spec, spec), spec, history, {}).data)


@pytest.mark.parametrize(
    ("old", "new", "sent", "removed"),
    [
        (vlans({"id": 77, "name": "lab"}, 10), vlans(10), [], ["no vlan 77"]),
        (port(description="a", shutdown=True), port(description="b"), [PORT, " description b"], [PORT, " no shutdown"]),
        (
            build_route(1),
            build_route(2),
            ["ip route 0.0.0.0 0.0.0.0 192.0.2.2"],
            ["no ip route 0.0.0.0 0.0.0.0 192.0.2.1"],
        ),
        (resolvers(1, 2), resolvers(1), [], ["no ip name-server 192.0.2.1 192.0.2.2", "ip name-server 192.0.2.1"]),
        (acl(web(80)), {}, [], ["no ip access-list extended EDGE"]),
    ],
)
def test_a_deleted_value_has_a_command_only_if_it_is_removed(old, new, sent, removed):
    assert list_commands([old], new) == sent
    assert list_commands([new, old], new) == []
    assert set(list_commands([old], new, [old])) == {*sent, *removed}
    assert [line for line in list_commands([new, old], new, [old]) if not line.startswith("!")] == removed
