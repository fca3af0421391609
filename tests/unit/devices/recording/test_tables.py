"""Every row of the mapping tables, with its sample and with planted values, through a recording and back."""

from functools import reduce

import pytest

from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxe.config.roots import list_roots
from gitops_ctl.devices.drivers.iosxr.config.profile import XrProfile
from gitops_ctl.devices.selftest.rows.cases import generate_cases
from gitops_ctl.devices.yang.encoding.tree import build_xml
from tests.support.devices.recording import assert_private_and_faithful
from tools.conformance.row_checks import build_batches

pytestmark = pytest.mark.ci

PROFILES = {"XE": Profile("17.18"), "XR": XrProfile()}
SAMPLE = {("XE", "aaa"), ("XE", "snmp_server"), ("XE", "vrfs"), ("XR", "snmp_server")}
MEMBER = {("bridge_domains", "member_interfaces", "name"): "GigabitEthernet1"}
"""The generated sample fits the pattern of this leaf, but is not the name of an interface."""
TABLES = [
    pytest.param(driver, key, marks=pytest.mark.slow if (driver, key) in SAMPLE else pytest.mark.soak)
    for driver, profile in PROFILES.items()
    for key in profile.dialect.tables.keys
]


@pytest.mark.parametrize(("driver", "key"), TABLES)
@pytest.mark.sampled(20)
async def test_the_rows_of_a_table_are_recorded_without_their_values(driver, key, tmp_path):
    cases = [
        case
        for case in generate_cases(key, lambda name: MEMBER if "member_interfaces" in name else {}, PROFILES[driver])
        if not case.problem
    ]
    for batch in build_batches(cases):
        root = build_xml(reduce(lambda merged, case: merged.merge(case) or merged, batch).render(), redact=False)
        await assert_private_and_faithful(driver, list_roots(root) if driver == "XE" else list(root), tmp_path / "file")
