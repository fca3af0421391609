"""The leader stands still in the middle of an apply, another process takes the Lease and goes on; then the first one wakes up (H13, H15)."""

from collections.abc import Callable

import pytest

from tests.support.simulation.counts import RUNS
from tests.support.simulation.explorer import Explorer
from tests.support.simulation.faults import Kind
from tests.support.simulation.scenarios import Scenario, handover

pytestmark = [pytest.mark.simulation, pytest.mark.slow, pytest.mark.timeout(600)]


@pytest.mark.parametrize("stride", [3, pytest.param(1, marks=pytest.mark.soak)], ids=["sample", "all"])
def test_H13_a_write_of_a_leader_that_was_replaced_meanwhile_changes_nothing_in_the_end(
    explorers: Callable[[Scenario], Explorer], stride: int, record_property: Callable[[str, object], None]
) -> None:
    explorer = explorers(handover())
    desired = explorer.singles((Kind.STOPPED,))
    explorer.runs.clear()
    wrong = explorer.explore((Kind.STOPPED,), stride=stride)
    record_property(RUNS, dict(explorer.runs))
    assert not wrong, f"{len(wrong)} of {len(desired[::stride])}:\n" + "\n\n".join(wrong[:3])
    assert len(desired) > 10
