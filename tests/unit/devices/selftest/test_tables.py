"""What `--tables` sends, and what it leaves out."""

import pytest
from lxml import etree

from gitops_ctl.devices.drivers.registry import load_capability
from gitops_ctl.devices.drivers.selftest import SELFTEST
from gitops_ctl.devices.selftest.tables import MAX_REFUSALS, list_tables
from gitops_ctl.lab.simulators.netconf.device import Fault
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure
from tests.support.devices.selftest import list_findings, list_untried, play

pytestmark = pytest.mark.slow

ACL = "http://cisco.com/ns/yang/Cisco-IOS-XE-acl"


def note_edits(harness):
    edits = []
    harness.refuse(lambda name, request, *_: name == "edit-config" and edits.append(etree.tostring(request).decode()))
    return edits


@pytest.mark.parametrize("driver", ["XE", "XR"])
def test_a_driver_lists_only_tables_that_exist_and_samples_that_are_valid(driver):
    guide = load_capability(driver, SELFTEST)

    async def scenario(harness):
        await harness.read()
        return harness.device.profile.dialect.tables.keys, [harness.device.render(data) for data in guide.samples]

    keys, samples = play(scenario, driver)

    assert set(list_tables(guide)) <= set(keys)
    assert all(sample.children for sample in samples)


@pytest.mark.soak
@pytest.mark.parametrize("driver", ["XE", "XR"])
def test_no_row_cuts_the_device_off_or_stays(driver):
    async def scenario(harness):
        before, was_cut = harness.show(), []
        harness.on_point = lambda point: point == "after commit" and was_cut.append(not harness.switch.is_reachable())
        report = await harness.write(list_tables(load_capability(driver, SELFTEST)))
        assert harness.show() == before
        assert len(was_cut) > 100
        assert not any(was_cut)
        return report

    report = play(scenario, driver)

    assert [report.results[name].verdict for name in ("tables", "restored")] == ["Holds", "Holds"]


def test_logins_and_addresses_of_the_management_network_are_not_sent():
    async def scenario(harness):
        edits = note_edits(harness)
        await harness.write(["snmp_server", "interfaces"])
        return "".join(edits)

    sent = play(scenario)

    assert "<Tunnel>" in sent
    assert "<location" in sent
    assert [
        text for text in ("<user", "<community", "<GigabitEthernet><name", "<address>192.0.2.") if text in sent
    ] == []


@pytest.mark.parametrize(
    "existing",
    [
        f'<ip><access-list><extended xmlns="{ACL}"><name>sample</name></extended></access-list></ip>',
        "<line><vty><first>0</first><last>4</last><access-class><acccess-list><direction>in</direction>"
        "<access-list>sample</access-list></acccess-list></access-class></vty></line>",
    ],
    ids=["the entry exists", "the vty lines name it"],
)
def test_an_acl_that_the_device_has_or_names_is_not_written(existing):
    async def scenario(harness):
        harness.switch.edit(existing)
        edits = note_edits(harness)
        await harness.write(["access_lists"])
        return "".join(edits)

    sent = play(scenario)

    assert "as-path" in sent
    assert "<extended " not in sent


def test_a_refusal_is_traced_to_its_row():
    async def scenario(harness):
        harness.refuse(
            lambda _name, request, *_: request.find(".//{*}ge") is not None and RpcFailure("invalid-value", "no")
        )
        return await harness.write(["prefix_lists"])

    report = play(scenario)

    assert list_findings(report) == {"table-prefix_lists": "Differs"}
    assert [item.split()[0] for item in report.results["table-prefix_lists"].items] == [
        "prefix_lists.seqs.greater_equal"
    ]


def test_a_table_that_is_refused_throughout_costs_a_bounded_number_of_edits():
    refused = []

    def refuse(name, request, *_):
        if name == "edit-config" and request.find(".//{*}route-map") is not None:
            refused.append(name)
            return RpcFailure("invalid-value", "no")
        return None

    async def scenario(harness):
        harness.refuse(refuse)
        return list_findings(await harness.write(["route_maps"]))

    assert play(scenario) == {"table-route_maps": "Differs"}
    assert len(refused) == MAX_REFUSALS


def test_no_row_is_sent_to_a_device_whose_cancel_fails():
    async def scenario(harness):
        harness.switch.inject(Fault("ignore", on="cancel-commit", times=-1))
        edits = note_edits(harness)
        return await harness.write(["banner"]), "".join(edits)

    report, sent = play(scenario)

    assert "tables" in list_untried(report)
    assert "<banner" not in sent


def test_the_rows_stop_at_the_first_that_a_cancel_leaves():
    async def scenario(harness):
        def keep(point):
            with harness.switch.access() as stores:
                if point == "before cancel-commit" and stores.pending and "banner" in stores.running["native"]:
                    stores.pending.backup = stores.running

        harness.on_point = keep
        return await harness.write(["banner", "prefix_lists"])

    report = play(scenario)

    assert list_findings(report) == {"tables": "Fails", "restored": "Fails"}
    assert "table-prefix_lists" not in report.results


def test_what_a_rollback_leaves_in_the_candidate_is_discarded():
    """As on Clixon."""

    async def scenario(harness):
        with harness.switch.access() as stores:
            roll_back = stores._roll_back

            def keep_candidate():
                committed = stores.running
                roll_back()
                stores._uncommitted = committed

            stores._roll_back = keep_candidate
        before = harness.show()
        report = await harness.write(["prefix_lists"])
        assert harness.show() == before
        return report

    report = play(scenario)

    assert list_findings(report) == {}
    assert report.results["table-prefix_lists"].verdict == "Holds"


def test_a_router_gets_valid_policies_and_sets_instead_of_generated_ones():
    report = play(lambda harness: harness.write(["route_policies", "routing_sets"]), "XR")

    assert [report.results[f"table-{key}"].verdict for key in ("route_policies", "routing_sets")] == ["Holds", "Holds"]
