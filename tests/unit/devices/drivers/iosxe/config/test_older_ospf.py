"""The OSPF processes of IOS XE 16 are imported, and never written."""

from lxml import etree

from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.drivers.iosxe.config.facts import NAMESPACE_PREFIX
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.older_nodes import list_older_edits
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.tables.engine import render_configuration

OLD = Profile("16.9")
RUNNING = f"""<native xmlns="{NAMESPACE_PREFIX}native"><router>
<ospf xmlns="{NAMESPACE_PREFIX}ospf"><id>1</id><network><ip>192.0.2.0</ip><mask>0.0.0.255</mask><area>0</area></network></ospf>
<ospf xmlns="{NAMESPACE_PREFIX}ospf"><id>2</id><vrf>RED</vrf><area><id>5</id><stub/></area></ospf>
</router></native>"""


def test_each_process_is_imported_in_its_vrf_and_an_edit_is_refused():
    device = parse_native(etree.fromstring(RUNNING), None, OLD)

    data = import_resolvable(device, OLD).configuration

    assert data["routing"]["ospf_processes"] == [
        {"id": 1, "networks": [{"ip": "192.0.2.0", "wildcard": "0.0.0.255", "area": 0}]},
        {"id": 2, "vrf": "RED", "areas": [{"id": 5, "stub": True}]},
    ]
    data["routing"]["ospf_processes"][0]["router_id"] = "192.0.2.1"
    edit = compute_plan(render_configuration(data, OLD), device, Ownership()).edit
    assert len(list(list_older_edits(edit, OLD.release))) == 1
