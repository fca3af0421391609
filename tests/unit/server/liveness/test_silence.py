"""When a process that answers no probe counts as hung."""

import pytest

from gitops_ctl.server.liveness.activity import ProcessActivity
from gitops_ctl.server.liveness.silence import Silence

FROZEN = ProcessActivity(0, is_stopped=True)
DEADLOCKED = ProcessActivity(0.05)
SPINNING = ProcessActivity(10, is_active=True)


def count_periods(each: ProcessActivity, *, is_starting=False, elapsed_s=10, is_database_down=False) -> int | None:
    """Return after how many periods like `each` the process is killed, or None if it lasts an hour."""
    silence = Silence(is_starting=is_starting)
    for period in range(1, 361):
        silence = silence.extend(ProcessActivity(0), each, elapsed_s=elapsed_s, is_database_down=is_database_down)
        if silence.describe_hang():
            return period
    return None


@pytest.mark.parametrize(
    ("each", "periods"),
    [
        pytest.param(FROZEN, 6, id="frozen"),
        pytest.param(DEADLOCKED, 6, id="deadlocked"),
        pytest.param(SPINNING, 30, id="spinning"),
        pytest.param(ProcessActivity(160, is_active=True), 30, id="busy on 16 cores"),
        pytest.param(ProcessActivity(2), 150, id="busy, and asleep at each look"),
        pytest.param(ProcessActivity(0.1, is_active=True), None, id="starved"),
        pytest.param(ProcessActivity(0.5, is_stopped=True), None, id="throttled with signals"),
        pytest.param(ProcessActivity(0, is_active=True), None, id="waiting for the disk"),
    ],
)
def test_only_the_time_counts_in_which_it_could_have_answered(each, periods):
    assert count_periods(each) == periods


def test_a_suspended_machine_counts_as_one_period():
    assert count_periods(DEADLOCKED, elapsed_s=8 * 3600) == 6


def test_only_a_frozen_process_is_killed_while_the_database_is_down():
    assert [count_periods(each, is_database_down=True) for each in (FROZEN, DEADLOCKED, SPINNING)] == [6, None, None]


def test_a_start_may_take_longer():
    assert [count_periods(each, is_starting=True) for each in (FROZEN, DEADLOCKED)] == [6, 30]
