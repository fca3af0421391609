"""Recordings of public IOS-XR data, and of the replies that NAPALM has recorded from real routers."""

import re

import pytest

from gitops_ctl.devices.access.netconf.reply import parse_reply
from gitops_ctl.devices.drivers.iosxr.config.profile import XrProfile
from gitops_ctl.devices.drivers.iosxr.operational.health import parse_health
from gitops_ctl.devices.recording.anonymizer import anonymize
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.tables.engine import render_configuration
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from gitops_ctl.workflows.projects.resolve import resolve_files
from tests.conformance.iosxr.test_projects import EXAMPLES, MODULE
from tests.support.devices.recording import assert_private_and_faithful

REPLIES = sorted(MODULE.parent.glob("oper-replies/*/normal/*.xml"))
NAMED = re.compile(
    r"description|password|(system|vrf|device|group)-(name|id)|chassis-id|address|router-id|route-policy-\w+"
)


@pytest.mark.parametrize("example", EXAMPLES, ids=lambda path: path.name)
async def test_an_example_beside_real_replies_is_recorded_without_its_values(example, tmp_path):
    real = [tree for file in REPLIES if "oper" not in file.name for tree in parse_reply(file.read_text()).data]
    assert real
    for device in resolve_files(DirectoryFiles(example), "").devices:
        router = SimulatedRouter("unnamed")
        router.edit(build_xml(render_configuration(device.configuration, XrProfile()), redact=False))
        # The configuration in the replies is in a model that no table knows.
        await assert_private_and_faithful("XR", [*router.read(), *real], tmp_path / "device.json")


@pytest.mark.parametrize("file", REPLIES, ids=lambda file: file.parts[-3])
def test_a_real_reply_loses_its_names_and_reads_as_before(file):
    text = "\n".join(anonymize(lambda anonymizer: anonymizer.replace_xml(file.read_text())))
    before, after = (parse_reply(item).data for item in (file.read_text(), text))

    def list_named(trees):
        leaves = (leaf for tree in trees for leaf in tree.iter() if NAMED.fullmatch(leaf.tag.rpartition("}")[2]))
        return {value for leaf in leaves if len(value := (leaf.text or "").strip()) > 2}

    def summarize(trees):
        reading = parse_health(trees)
        return [
            (item.type, item.state, item.interface, item.family, item.hold_s, item.received) for item in reading.value
        ]

    assert list_named(before)
    assert list_named(before) & list_named(after) <= {"default", "0.0.0.0", "0000.0000.0000", "00:00:00:00:00:00"}
    assert summarize(after) == summarize(before)
