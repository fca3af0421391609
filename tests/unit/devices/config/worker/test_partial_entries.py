"""The worker does not write an ACL entry without a condition that the data has no key for."""

import pytest
from lxml import etree

from tests.support.devices.config.device import CISCO
from tests.support.devices.config.worker import build_vlans, find_condition, run_with_worker
from tests.support.devices.recording import build_device

pytestmark = pytest.mark.ci

RUNNING = (
    f'<native xmlns="{CISCO}native"><version>17.15</version><ip><access-list><extended xmlns="{CISCO}acl"><name>EDGE</name>'
    "<access-list-seq-rule><sequence>10</sequence><ace-rule><action>deny</action><protocol>tcp</protocol>"
    "<any/><dst-any/><dst-neq>443</dst-neq></ace-rule></access-list-seq-rule></extended></access-list></ip></native>"
)


def declare_entry(*numbers):
    entry = {"action": "deny", "protocol": "tcp", "source": {"any": True}, "destination": {"any": True}}
    entries = [{"sequence": number, **entry} for number in numbers]
    return {"access_lists": {"extended": [{"name": "EDGE", "entries": entries}]}}


async def adopt_half_entry(rig):
    recorded = build_device("XE", [etree.fromstring(RUNNING)])
    recorded.operational = rig.switch.operational
    recorded.save()
    rig.switch = recorded
    await rig.declare(declare_entry(10))
    await rig.wait_for_reason("InSync")


def test_renumbering_stops_with_the_words_until_it_is_taken_back(tmp_path):
    async def scenario(rig):
        await adopt_half_entry(rig)

        await rig.declare(declare_entry(100))
        status = await rig.wait_for_reason("EntryIncomplete")
        assert (status["outcome"]["result"], rig.count_writes()) == ("Blocked", 0)
        assert "dst-neq 443" in find_condition(status).message

        await rig.declare(declare_entry(10) | build_vlans(10))
        assert (await rig.wait_for_reason("InSync"))["outcome"]["result"] == "Applied"

    run_with_worker(tmp_path, scenario)


def test_a_new_worker_knows_the_words_of_an_entry_that_was_deleted(tmp_path):
    async def scenario(rig):
        await adopt_half_entry(rig)
        await rig.declare(declare_entry())
        assert (await rig.wait_for_reason("InSync"))["outcome"]["result"] == "Applied"
        await rig.restart()

        await rig.declare(declare_entry(10))

        await rig.wait_for_reason("EntryIncomplete")
        assert "deny" not in rig.read_xml()

    run_with_worker(tmp_path, scenario)
