"""A condition's transition time changes only when its status does."""

from datetime import UTC, datetime, timedelta

import pytest
from hypothesis import given
from hypothesis import strategies as st

from gitops_ctl.core.conditions import (
    MESSAGE_LIMIT,
    Condition,
    format_list,
    get_condition,
    is_true,
    merge_conditions,
    truncate,
)

pytestmark = pytest.mark.ci

NOW = datetime(2026, 11, 1, 8, 0, 0, tzinfo=UTC)
LATER = NOW + timedelta(minutes=5)
CONDITIONS = st.lists(
    st.builds(
        Condition,
        st.sampled_from(("Ready", "Stalled", "Verified")),
        st.sampled_from(("True", "False", "Unknown")),
        st.sampled_from(("Succeeded", "Blocked")),
        st.text(max_size=20),
    ),
    unique_by=lambda condition: condition.type,
)


def merged(previous, *desired, generation=1, now=NOW):
    return {"conditions": merge_conditions(previous, desired=desired, generation=generation, now=now)}


@pytest.mark.property
@given(wanted=CONDITIONS)
def test_the_same_conditions_later_are_the_same_document(wanted):
    first = merged({}, *wanted)
    assert merged(first, *reversed(wanted), now=LATER) == first


@pytest.mark.property
@given(before=CONDITIONS, wanted=CONDITIONS)
def test_only_a_changed_status_word_gets_a_new_time(before, wanted):
    old = merged({}, *before)
    for result in merged(old, *wanted, now=LATER)["conditions"]:
        same = (get_condition(old, result["type"]) or {}).get("status") == result["status"]
        assert result["lastTransitionTime"] == ("2026-11-01T08:00:00Z" if same else "2026-11-01T08:05:00Z")


def test_conditions_are_ordered_by_type_and_unlisted_ones_go():
    status = merged({}, Condition("Stalled", "True", "A"), Condition("Ready", "False", "A"))
    assert [result["type"] for result in status["conditions"]] == ["Ready", "Stalled"]
    assert merged(status, Condition("Ready", "True", "B"))["conditions"][0] == {
        "type": "Ready",
        "status": "True",
        "reason": "B",
        "message": "",
        "observedGeneration": 1,
        "lastTransitionTime": "2026-11-01T08:00:00Z",
    }


def test_reason_message_and_generation_change_without_a_new_time():
    status = merged({}, Condition("Ready", "False", "A", "one"))
    (result,) = merged(status, Condition("Ready", "False", "B", "two"), generation=2, now=LATER)["conditions"]
    assert (result["reason"], result["message"], result["observedGeneration"]) == ("B", "two", 2)
    assert result["lastTransitionTime"] == "2026-11-01T08:00:00Z"


@pytest.mark.parametrize(
    "stored",
    [{"conditions": "none"}, {"conditions": ["Ready", None]}, {"conditions": [{"type": "Ready", "status": "True"}]}],
)
def test_a_damaged_stored_status_does_no_harm(stored):
    assert merged(stored, Condition("Ready", "True", "A"))["conditions"][0]["lastTransitionTime"] == (
        "2026-11-01T08:00:00Z"
    )


def test_a_long_message_is_cut_and_says_so():
    (result,) = merged({}, Condition("Ready", "False", "A", "x" * 3000))["conditions"]
    assert len(result["message"]) == MESSAGE_LIMIT
    assert result["message"].endswith("…")


def test_one_condition_is_found_and_read():
    status = merged({}, Condition("Ready", "True", "A"), Condition("Stalled", "Unknown", "A"))
    assert is_true(status, "Ready")
    assert not is_true(status, "Stalled")
    assert not is_true(status, "Healthy")
    assert get_condition(status, "Healthy") is None


@pytest.mark.property
@given(text=st.text(max_size=30), limit=st.integers(1, 20))
def test_cut_keeps_the_limit_and_the_start(text, limit):
    short = truncate(text, limit=limit)
    assert len(short) <= limit
    assert short == text or (short.endswith("…") and text.startswith(short[:-1]))


def test_a_list_names_the_first_and_counts_the_others():
    assert format_list([]) == ""
    assert format_list(["a", "b"]) == "a, b"
    assert format_list([str(n) for n in range(10)]) == "0, 1, 2, 3, 4, 5, 6, 7, 8, 9"
    assert format_list([str(n) for n in range(12)]) == "0, 1, 2, 3, 4, 5, 6, 7, 8, 9 and 2 more"
