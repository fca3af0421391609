"""`selftest --cut` on devices that behave as assumed, and on those that do not."""

import pytest

from tests.support.devices.selftest import list_findings, list_untried, play

pytestmark = pytest.mark.ci


@pytest.mark.parametrize("ends_sessions", [False, True])
@pytest.mark.parametrize("driver", ["XE", "XR"])
def test_a_cut_fails_the_next_login_and_the_timer_undoes_it(driver, ends_sessions):
    async def scenario(harness):
        harness.switch.cuts_open_sessions = ends_sessions
        before = harness.show()
        report = await harness.write(cuts=True)
        assert harness.show() == before
        return report

    report = play(scenario, driver)

    assert [report.results[name].verdict for name in ("cut-shows", "cut-undone", "restored")] == ["Holds"] * 3
    assert list_findings(report) == list_findings(play(lambda harness: harness.write(), driver))


def test_a_device_that_applies_the_list_late_is_named_and_restored():
    async def scenario(harness):
        harness.switch.is_reachable = lambda: True
        return await harness.write(cuts=True)

    report = play(scenario)

    assert (report.results["cut-shows"].verdict, report.results["restored"].verdict) == ("Fails", "Holds")
    assert "cut-undone" in list_untried(report)


def test_a_timer_that_leaves_the_list_of_netconf_is_named():
    async def scenario(harness):
        with harness.switch.access() as stores:
            run_timer = stores.run_timer
            stores.run_timer = lambda: "yang-interfaces-cfg-data" in stores.running or run_timer()
        report = await harness.write(cuts=True)
        assert harness.switch.admits_command_line()
        return report

    assert play(scenario).results["cut-undone"].verdict == "Fails"


@pytest.mark.quick
def test_nothing_is_cut_unasked():
    assert {"cut-shows", "cut-undone"} <= list_untried(play(lambda harness: harness.write()))


@pytest.mark.quick
def test_nothing_is_cut_on_a_device_that_ignores_its_timer():
    async def scenario(harness):
        with harness.switch.access() as stores:
            stores.run_timer = lambda: None
        return await harness.write(cuts=True)

    assert {"cut-shows", "cut-undone"} <= list_untried(play(scenario))


def test_nothing_is_cut_on_a_device_without_a_timer():
    async def scenario(harness):
        return await harness.write(cuts=True, allows_unconfirmed=True)

    assert {"cut-shows", "cut-undone"} <= list_untried(play(scenario, capabilities=("writable-running:1.0",)))
