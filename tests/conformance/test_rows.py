"""Every row of every mapping table, with a generated value, against Cisco's YANG. Select a table with `-k KEY`."""

from collections import Counter

import pytest

from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES
from gitops_ctl.devices.selftest.rows.cases import generate_cases
from tests.support.devices.config.table_rows import NOT_SHOWN, find_prerequisites, matches
from tools.conformance.apply import JUDGED_PROFILE
from tools.conformance.row_checks import build_batches, check_alone, check_on_device


@pytest.fixture(scope="module")
def counts(request):
    counts = Counter()
    yield counts
    with request.config.pluginmanager.getplugin("capturemanager").global_and_fixture_disabled():
        print("\nrow cases:", ", ".join(f"{count} {label}" for label, count in counts.items()))


def test_every_listed_row_belongs_to_a_table():
    keys = {pattern.split(".")[0].split(" ")[0] for pattern, _ in NOT_SHOWN}
    assert keys <= set(TABLES.keys)


@pytest.mark.timeout(1200)  # the table of interfaces has thousands of cases
@pytest.mark.parametrize("key", TABLES.keys)
def test_table(key, libyang, running_server, counts):
    cases = generate_cases(key, find_prerequisites, JUDGED_PROFILE)
    listings = [(pattern, check) for pattern, check in NOT_SHOWN if pattern.split(".")[0].split(" ")[0] == key]
    listed = {(case.name, check) for case in cases for pattern, check in listings if matches(case.name, pattern)}

    usable = [case for case in cases if not case.problem]
    batches = build_batches([case for case in usable if (case.name, "netconfd") not in listed])
    batches += [[case] for case in usable if (case.name, "netconfd") in listed]
    failures = [failure for case in cases for failure in check_alone(case, libyang.find_error)]
    failures += [failure for batch in batches for failure in check_on_device(batch, running_server)]
    failed = {(failure.row, failure.check) for failure in failures}
    counts["generated"] += len(cases)
    counts["shown by every check"] += len(cases) - len({row for row, _ in failed})
    counts.update(f"not shown by {check}" for _, check in failed)

    data = {case.name: case.build_configuration() for case in cases}
    report = [f"{row}: {check}: {why}\n    {data[row]}" for row, check, why in failures if (row, check) not in listed]
    report += [f"{row}: passes {check}, but is in rows_not_shown.yaml" for row, check in sorted(listed - failed)]
    report += [
        f"{item}: is in rows_not_shown.yaml, but is no row"
        for item, _ in listings
        if not any(matches(name, item) for name in data)
    ]
    if report:
        pytest.fail("\n".join(report), pytrace=False)
