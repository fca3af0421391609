"""A Kueue queue that b8f181e3c drained once, and that still tolerates every taint (see README.md).

The Node n1 has a taint, and runs the job `first`. The hardware labels of n2 were detected.
"""

import pytest

from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from tests.compatibility.releases import FIXTURES, extract_archive, read_json
from tests.support.clusters.scheduling.gpu_hall import READY, WAITING, GpuHall
from tests.support.clusters.scheduling.harness import NODES, QUEUES, REGION, ZONE, with_harness

pytestmark = pytest.mark.ci

ARCHIVE = FIXTURES / "b8f181e3c" / "state" / "scheduling.tar.xz"


def run_from_release(directory, scenario):
    """Run a scenario with a manager that starts on the recorded objects."""
    stored = read_json(extract_archive(ARCHIVE, directory) / "objects.json")

    async def resume(harness):
        await harness.clock.sleep(stored["elapsedSeconds"] - harness.clock.boot_s())
        for item in stored["objects"]:
            metadata = item["object"]["metadata"]
            key = (metadata.get("namespace", ""), metadata["name"])
            harness.api.store.put(tuple(item["collection"]), key, item["object"])
        await harness.start(SchedulingOptions())
        await harness.at_rest(30)
        await scenario(harness, GpuHall(harness.admin))

    with_harness(resume)


def test_the_manager_keeps_the_flavors_the_tolerations_and_the_detected_labels(tmp_path):
    async def scenario(harness, hall):
        assert [write.path for write in harness.writes if not write.path.endswith("/status")] == []
        await hall.until_queue(READY)
        labels = (await hall.get(f"{NODES}/n2"))["metadata"]["labels"]
        assert labels["general.feature.gpustack.ai/detected"] == "true"

    run_from_release(tmp_path, scenario)


def test_the_next_drain_needs_the_consent_that_the_release_would_ask_for(tmp_path):
    async def scenario(_harness, hall):
        annotations = (await hall.get(f"{QUEUES}/gpu"))["metadata"]["annotations"]
        await hall.put_source(REGION, ZONE)
        await hall.until_queue(WAITING)

        digest = await hall.consent()
        assert digest != annotations["gitops-ctl.dev/allow-drain"]
        assert digest == read_json(tmp_path / "objects.json")["nextDrainDigest"]
        await hall.until_queue(READY)
        assert await hall.run("second") == {"n1"}

    run_from_release(tmp_path, scenario)
