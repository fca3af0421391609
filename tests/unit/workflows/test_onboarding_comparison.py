"""How `onboard` waits for the first comparison of a fleet."""

from collections import Counter
from types import SimpleNamespace

import pytest

from gitops_ctl.workflows.onboarding import comparison
from tests.support.clocks import JumpingClock
from tests.support.devices.config.configs import a_checked_config, a_config

LIMIT_S = 60
TENANT = SimpleNamespace(namespace="campus", source="main", sync="main")


class FleetClient:
    """Each configuration is compared the given number of seconds after the start."""

    def __init__(self, delays_s):
        self.clock = JumpingClock()
        self.reads = Counter()
        self._times_s = {name: self.clock.boot_s() + delay_s for name, delay_s in delays_s.items()}

    async def patch_merge(self, *_, **__):
        return {}

    async def collect(self, _path, *, keep, **_):
        return SimpleNamespace(items=[keep(a_config(name)) for name in self._times_s])

    async def get(self, path):
        name = path.rpartition("/")[2]
        if name == "main":
            return {"status": {"lastAppliedRevision": "abc"}}
        self.reads[name] += 1
        return a_checked_config(name) if self.clock.boot_s() >= self._times_s[name] else a_config(name)


class PackingClient(FleetClient):
    """The spec is packed after each first comparison, and compared again once all have had their first."""

    async def get(self, path):
        config = await super().get(path)
        if "metadata" in config and self.clock.boot_s() < max(self._times_s.values()):
            config["metadata"]["generation"] = 2
        return config


async def compare(delays_s, build_client=FleetClient):
    """Return the client, and the names of the devices that have no result."""
    client = build_client(delays_s)
    devices = [SimpleNamespace(listed=SimpleNamespace(object_name=name), facts=None) for name in delays_s]
    progress = SimpleNamespace(update=lambda *_, **__: None)
    await comparison.wait_for_comparisons(client, TENANT, devices, head="abc", limit_s=LIMIT_S, progress=progress)
    return client, [device.listed.object_name for device in devices if device.comparison.problem]


async def test_waiting_for_a_fleet_reads_each_configuration_only_a_few_times():
    client, lacking = await compare({f"sw{number}": 20 + number * 37 % 200 / 5 for number in range(200)})

    assert lacking == []
    assert client.reads.total() <= 4 * 200


async def test_a_comparison_that_is_outdated_at_once_counts_as_progress():
    _, lacking = await compare({f"sw{number}": number for number in range(4 * LIMIT_S)}, PackingClient)

    assert lacking == []


@pytest.mark.parametrize("size", [20, 2000])
async def test_devices_that_are_never_compared_hide_no_result_of_the_others(size):
    never = {f"off{number}": float("inf") for number in range(size - 1)}

    client, lacking = await compare(never | {"last": LIMIT_S - 1})

    assert lacking == list(never)
    assert len(client.reads) == size
