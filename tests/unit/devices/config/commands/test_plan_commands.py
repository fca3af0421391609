"""`plan` shows an edit as IOS commands too."""

import pytest

from gitops_ctl.devices.config.explain import device_diff
from tests.support.devices.consequences.campus import build_star
from tests.unit.devices.config.commands.test_consequences import as_data

pytestmark = pytest.mark.ci


@pytest.fixture
def edited(checkout):
    checkout.write(as_data(build_star()))
    checkout.resolve()
    checkout.commit()
    campus = build_star().edit("dist-1: int te1/0/2; switchport trunk allowed vlan 30").edit("access-1: vlan 77")
    checkout.write(as_data(campus))
    return checkout


def test_each_edit_is_shown_below_its_parent_line(edited):
    out = edited.run("plan", "-o", "table").out
    assert "dist-1:\n  interface TenGigabitEthernet1/0/2\n   switchport trunk allowed vlan 30\n" in out
    assert "access-1:\n  vlan 77\n" in out
    assert "nac diff -o cli" not in out


def test_of_many_different_edits_the_rest_is_left_to_nac_diff(edited, monkeypatch):
    monkeypatch.setattr(device_diff, "_CHANGES_WITH_TREES", 1)
    out = edited.run("plan", "-o", "table").out
    assert ("  vlan 77\n" in out, "allowed vlan 30" in out, "nac diff -o cli" in out) == (True, False, True)
