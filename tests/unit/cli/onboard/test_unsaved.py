"""`onboard` names the switches with unsaved changes, and saves them only if a person or an option says so."""

import json

import pytest

from gitops_ctl.cli.onboard.onboarding import Onboarding
from tests.unit.cli.onboard.test_text_check import checkout, switches  # noqa: F401

pytestmark = pytest.mark.slow

TRIAL = "<banner><motd><banner>trial</banner></motd></banner>"


@pytest.fixture
def onboard(checkout, switches):  # noqa: F811
    """Onboards two switches, of which `sw1` has a trial. Returns the result, and the switches that got a save."""
    listed = [switches.add("sw1"), switches.add("sw2")]
    for switch in switches.by_name.values():
        with switch.access() as stores:
            stores.startup = stores.running
    switches.by_name["sw1"].edit(TRIAL)

    def run(*options):
        done = checkout.run("onboard", "--username", "automation", "-o", "json", *options, *listed)
        return done, [name for name, switch in switches.by_name.items() if "save-config" in switch.requests]

    return run


def list_unsaved(done):
    return [device["name"] for device in json.loads(done.out[done.out.index("{") :])["devices"] if device["unsaved"]]


@pytest.mark.parametrize("options", [pytest.param((), marks=pytest.mark.ci), ("--no-save",)])
def test_yes_is_no_answer_and_the_switch_is_named_once(onboard, options):
    done, saved = onboard("--yes", *options)
    (notice,) = (line for line in done.err.splitlines() if "write memory" in line)
    assert (saved, list_unsaved(done), "sw1" in notice, "sw2" in notice) == ([], ["sw1"], True, False)


@pytest.mark.ci
def test_the_option_saves_only_the_switch_that_needs_it(onboard):
    done, saved = onboard("--yes", "--save")
    assert (saved, list_unsaved(done)) == (["sw1"], [])


@pytest.mark.parametrize(("answer", "expected"), [("y", ["sw1"]), ("", [])])
def test_a_person_is_asked(onboard, monkeypatch, answer, expected):
    answers = iter(["y", answer])
    monkeypatch.setattr("sys.stdin.isatty", lambda: True)
    monkeypatch.setattr("click.termui.visible_prompt_func", lambda _text: next(answers))
    assert onboard()[1] == expected


def test_a_change_after_the_read_is_not_saved(onboard, switches, monkeypatch):  # noqa: F811
    plan_schemas = Onboarding._plan_schemas

    def type_meanwhile(self):
        switches.by_name["sw1"].edit(TRIAL.replace("trial", "later"))
        return plan_schemas(self)

    monkeypatch.setattr(Onboarding, "_plan_schemas", type_meanwhile)
    done, saved = onboard("--yes", "--save")
    assert (saved, list_unsaved(done), bool(json.loads(done.out)["devices"][0]["saveProblem"])) == ([], ["sw1"], True)
