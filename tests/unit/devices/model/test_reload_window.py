"""A window for reloads that repeats each day."""

from datetime import datetime

import pytest

from gitops_ctl.devices.model.reload_window import find_bounds, parse_reload_window

ONCE = {"notBefore": "2030-03-29T21:00:00Z", "notAfter": "2030-03-30T03:00:00Z"}
DAILY = {**ONCE, "repeat": "Daily"}
BERLIN = {**DAILY, "timeZone": "Europe/Berlin"}


def at(text):
    return datetime.fromisoformat(f"2030-{text}Z")


@pytest.mark.parametrize(
    ("window", "now", "start", "end"),
    [
        (ONCE, "04-02T12:00", "03-29T21:00", "03-30T03:00"),
        (DAILY, "03-01T22:00", "03-29T21:00", "03-30T03:00"),
        (DAILY, "03-30T03:00", "03-30T21:00", "03-31T03:00"),
        (DAILY, "04-02T02:59", "04-01T21:00", "04-02T03:00"),
        (BERLIN, "03-30T12:00", "03-30T21:00", "03-31T02:00"),
        (BERLIN, "04-02T02:30", "04-02T20:00", "04-03T02:00"),
    ],
)
def test_the_next_period_keeps_the_hours_on_the_local_clock(window, now, start, end):
    assert find_bounds(window, at(now)) == (at(start), at(end))


@pytest.mark.parametrize(("window", "start"), [(DAILY, "03-30T21:00"), (ONCE, "03-29T21:00")])
def test_the_last_minute_is_skipped_only_if_the_window_opens_again(window, start):
    assert parse_reload_window(window).find_usable_period(at("03-30T02:59"))[0] == at(start)


def test_a_period_that_lasts_longer_after_the_clock_went_back_is_still_open():
    summer = {**BERLIN, "notBefore": "2030-10-24T20:00:00Z", "notAfter": "2030-10-25T02:00:00Z"}
    assert find_bounds(summer, at("10-29T02:30")) == (at("10-28T21:00"), at("10-29T03:00"))


@pytest.mark.parametrize("change", [{"notAfter": "2030-03-30T21:00:00Z"}, {"timeZone": "Europe/Nowhere"}])
def test_a_window_of_a_whole_day_or_in_an_unknown_zone_cannot_repeat(change):
    assert not parse_reload_window(BERLIN).find_problem()
    assert parse_reload_window(BERLIN | change).find_problem()
