"""The delay after failures."""

from gitops_ctl.core.backoff import compute_backoff_s


def test_the_delay_doubles_up_to_its_cap_and_stays_there_however_long_the_outage():
    assert [compute_backoff_s(n, first_s=0.5, cap_s=3.0) for n in (1, 2, 3, 4, 100_000)] == [0.5, 1.0, 2.0, 3.0, 3.0]
