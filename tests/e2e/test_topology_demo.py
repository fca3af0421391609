"""`gitops-ctl demo topology` adds racks to an inventory, with real Node Feature Discovery and Kueue.

The behaviour of the real components is covered in tests/peers. This module checks the scenario, its end state and its
cleanup.
"""

from collections.abc import Iterator

import pytest

from tests.support.clusters.operations.demo import Demo, assert_printed, kept_demo
from tests.support.runner.processes import processes_of

pytestmark = [
    pytest.mark.e2e,
    pytest.mark.slow,
    pytest.mark.needs("nfd", "kueue"),
    pytest.mark.timeout(600),
]

ZONED, RACKED = "fnv64-29c7d645fad688b1", "fnv64-dde125aa4572179a"
STORY = (
    "1. Git declares the region and zone of each Node",
    f"all Nodes have the profile {ZONED}",
    "queue epyc serves its plan",
    "revision hall-7/1",
    "8 GPUs, 60 CPUs and 256 GiB",
    "the pair is admitted",
    "the trio is pending",
    "Kueue on the trio: ",
    "+    - topology.gpustack.ai/rack",
    "$ gitops-ctl plan topology",
    f"{ZONED} -> {RACKED}",
    "1 queue would drain; 1 Workload would be evicted.",
    "AwaitingDrainApproval",
    "$ gitops-ctl consent drain sha256:",
    "queue epyc is draining",
    "holds quota training/pair",
    "queue epyc serves the new plan",
    "the queue kept its UID",
    "the pair is admitted again",
    "the old flavor and its Topology are deleted",
    "but in zone",
    "the snapshot is held at its previous version",
    "11. The commit is reverted",
    "one role has quota and waits for the other",
    "both roles are admitted",
    "All steps passed.",
)
"""The expected output lines, in order."""


@pytest.fixture(scope="module")
def finished_demo(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Demo]:
    with kept_demo(tmp_path_factory.mktemp("topology"), name="topology") as demo:
        demo.until_over(timeout_s=420)
        yield demo


def test_racks_come_into_an_inventory_with_real_components(finished_demo: Demo) -> None:
    assert_printed(finished_demo.printed, STORY)


def test_ctrl_c_ends_it_and_leaves_nothing(finished_demo: Demo) -> None:
    assert finished_demo.interrupt() == 130
    assert processes_of(str(finished_demo.directory)) == []
    assert not finished_demo.home.exists()
