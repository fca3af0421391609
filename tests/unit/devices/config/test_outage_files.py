"""Whether an edit may make something worse, which is decided without the ports where it can be."""

import pygit2
import pytest
import yaml

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.devices.config.outages.files import NetworkFiles
from gitops_ctl.devices.config.outages.versions import ConfigVersion, ConfigWrite
from gitops_ctl.devices.consequences.switch import may_worsen
from gitops_ctl.documents.revision_cache import DocumentCache
from tests.support.devices.config.nac_checkout import build_config
from tests.support.devices.consequences.campus import build_redundant


@pytest.mark.parametrize(
    ("ticket", "is_harmful", "reads_ports"),
    [
        ("vlan 30; name printers", False, False),
        ("vlan 10; name staff", False, False),
        ("ntp server 192.0.2.123", False, False),
        ("no vlan 10", True, False),
        ("vlan 10; shutdown", True, False),
        ("vlan 30; shutdown", True, False),
        ("vlan dot1q tag native", True, False),
        ("vlan 30; int gi1/0/1; description desk", False, True),
        ("vlan 30; int te1/1/1; shutdown", True, True),
    ],
)
def test_the_answer_is_that_of_the_whole_summaries(tmp_path, ticket, is_harmful, reads_ports):
    pygit2.init_repository(tmp_path, bare=True)
    states = (build_redundant(), build_redundant().edit(f"acc-1: {ticket}"))
    with ObjectStore.open(tmp_path) as store:
        texts = (yaml.safe_dump(build_config(item.configurations["acc-1"], name="sw", device="sw")) for item in states)
        blobs = (str(store.repository.create_blob(text.encode())) for text in texts)
        files = NetworkFiles(store, DocumentCache())
        assert (
            files.may_worsen(ConfigWrite(*(ConfigVersion("sw.yaml", blob, "sw", "sw") for blob in blobs))) is is_harmful
        )
    assert may_worsen(*(item.switches["acc-1"] for item in states)) is is_harmful
    assert bool(files.summaries) is reads_ports
