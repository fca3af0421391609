"""The times and the other options of `upgrade`."""

import time
from datetime import UTC, datetime

import click
import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.cli.upgrade.options import parse_window
from gitops_ctl.core.timestamps import to_rfc3339

NOON_BEFORE_SUMMER_TIME = datetime(2030, 3, 30, 11, tzinfo=UTC)


@pytest.fixture(autouse=True)
def _central_europe():
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3")
        time.tzset()
        yield
    time.tzset()


@pytest.mark.parametrize(
    ("at", "until", "expected"),
    [
        ("22:00", "4:00", ["2030-03-30T21:00:00Z", "2030-03-31T02:00:00Z"]),
        ("04:00", None, ["2030-03-31T02:00:00Z", "2030-03-31T08:00:00Z"]),
        ("2030-04-06 22:00", "2030-04-07T01:00Z", ["2030-04-06T20:00:00Z", "2030-04-07T01:00:00Z"]),
    ],
)
def test_a_time_of_day_is_the_next_one_in_the_local_zone(at, until, expected):
    assert list(map(to_rfc3339, parse_window(at, until, now=NOON_BEFORE_SUMMER_TIME))) == expected


@pytest.mark.parametrize(
    ("at", "until"),
    [
        ("", None),
        ("25:00", None),
        ("2030-04-06", None),
        ("2030-01-01 22:00", None),
        (None, "4:00"),
        ("22:00", "2030-03-30 21:00"),
    ],
)
def test_an_unclear_or_past_time_is_refused_and_never_means_now(at, until):
    with pytest.raises(click.UsageError):
        parse_window(at, until, now=NOON_BEFORE_SUMMER_TIME)


@pytest.mark.parametrize(
    "words",
    [
        ("--continue", "--at", "22:00"),
        ("--approve", "--exclude", "dist-1"),
        ("--approve", "--cancel"),
        (__file__, "--repeat"),
        (__file__, "--until", "2099-01-03 22:00", "--at", "2099-01-01 22:00", "--repeat"),
        (__file__, "--soak", "0s"),
        (__file__, "--checksum", ""),
        (__file__, "--url", "http://images.example.net/image.bin"),
    ],
)
def test_an_option_that_would_have_no_effect_is_named(words, capsys):
    assert run(["upgrade", *words]) == 1
    assert words[1] in capsys.readouterr().err
