"""What one change costs the switches, their AAA server and the API server, with the settings of `onboard`."""

import pytest

from tools.bench.campus import measure_campus
from tools.bench.figures import Report

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

SWITCHES = 20
# The fractions leave room for periodic reads, and for checks too far apart to share a neighbor's login.
# One more of anything for each switch exceeds its limit.
# Two of the reads of configuration select nothing: each asks a neighbor in its held session, in place of a login.
# One more finds out whether the vty lines use the ACL. The fifth status write stores the verdict of a write that lasts
# over ten seconds, as each with a network check does. One read of state asks whether the switch has unsaved changes.
LIMITS = {"logins": 8.4, "reads of configuration": 10.9, "reads of state": 8.2, "status writes": 5.9}


def test_one_acl_on_a_campus_repeats_no_work(tmp_path):
    (outcome,) = measure_campus(tmp_path, Report(), devices=SWITCHES, rounds=1)

    per_switch = {work: total / SWITCHES for work, total in outcome.count_work().items()}
    assert all(1 <= per_switch[work] <= limit for work, limit in LIMITS.items()), per_switch
    assert outcome.most_sessions <= 4
