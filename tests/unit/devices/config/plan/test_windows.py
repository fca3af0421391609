"""The windows of a Sync hold changes and repairs."""

from datetime import datetime, timedelta

import pytest

from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.model import WriteWindow
from gitops_ctl.documents.rules.windows import find_closing
from tests.support.devices.config.fleet import Fleet, key

CLOSED = WriteWindow("a Deny window is active")


def test_a_window_that_closes_takes_back_an_unused_slot_but_not_a_write_in_progress():
    fleet = Fleet("abc")
    fleet.report("a", "Applied")
    closes_at = fleet.now + timedelta(hours=1)
    fleet.windows = dict.fromkeys(fleet.declarations, WriteWindow(closes_at=closes_at))
    assert fleet.reconcile() == ["Completed", "Admitted", "Admitted"]
    assert [fleet.grant(name).not_after for name in "ab"] == [None, to_rfc3339(closes_at)]
    fleet.set("b", is_writing=True)
    fleet.windows = dict.fromkeys(fleet.declarations, CLOSED)
    assert fleet.reconcile() == ["Completed", "Admitted", "WindowClosed"]


def test_a_consent_lets_its_spec_through_but_no_later_repair():
    fleet = Fleet("ab")
    fleet.windows = dict.fromkeys(fleet.declarations, CLOSED)
    fleet.declare("b", ignores_window=True)
    assert fleet.reconcile() == ["WindowClosed", "Canary"]
    fleet.report("b", "Applied")
    fleet.set("b", wants_slot=True)
    assert (fleet.reconcile(), fleet.grant("b").needs_slot) == (["WindowClosed", "Completed"], True)
    del fleet.windows[key("b")]
    assert fleet.reconcile() == ["WindowClosed", "Repair"]


@pytest.mark.parametrize(
    ("schedules", "closing"), [(["0 22"], "23:00"), (["0 22", "45 22"], "23:45"), (["0 *"], None), ([], None)]
)
def test_windows_that_follow_each_other_close_with_the_last(schedules, closing):
    windows = [{"kind": "Allow", "schedule": f"{start} * * *", "duration": "1h"} for start in schedules]
    now = datetime.fromisoformat("2026-12-02T22:30Z")
    found = find_closing(windows, now, now + timedelta(hours=2))
    assert (found and found.strftime("%H:%M")) == closing


@pytest.mark.parametrize("reason", ["WritesPaused", "Suspended"])
def test_a_hold_takes_back_an_unused_slot_and_yields_to_no_consent(reason):
    fleet = Fleet("abc")
    fleet.declare("c", ignores_window=True)
    fleet.report("a", "Applied")
    assert fleet.reconcile()[1] == "Admitted"
    fleet.set("b", is_writing=True)
    fleet.set("a", wants_slot=True)
    fleet.windows = dict.fromkeys(fleet.declarations, WriteWindow("paused", hold_reason=reason))
    assert (fleet.reconcile(), fleet.grant("a").needs_slot) == (["Completed", "Admitted", reason], True)
