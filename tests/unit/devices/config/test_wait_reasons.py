import pytest

from gitops_ctl.devices.config.grant_reasons import SLOT_REASONS, GrantReason
from gitops_ctl.devices.config.wait_reasons import WAITS, Ender, Ending, ends_by_itself, needs_attention

PEOPLE = {Ender.AUTHOR, Ender.APPROVER, Ender.OPERATOR}


def test_each_reason_of_a_grant_is_a_slot_a_result_a_policy_or_has_a_row():
    others = set(GrantReason) - WAITS.keys() - SLOT_REASONS
    assert others == {"NoChanges", "Completed", "RetryAllowed", "ReportOnly", "Paused"}


def test_no_wait_that_ends_by_itself_names_a_person():
    assert [reason for reason, row in WAITS.items() if row.ending is Ending.ALWAYS and row.ender in PEOPLE] == []


@pytest.mark.parametrize(
    ("reason", "passes", "is_told"),
    [
        ("DeviceDiffers", True, False),
        ("DeviceBlocked", False, True),
        ("Conflict", False, True),
        ("Applied", False, False),
    ],
)
def test_a_wait_passes_or_needs_attention_and_a_result_does_neither(reason, passes, is_told):
    assert (ends_by_itself(reason), needs_attention(reason)) == (passes, is_told)
