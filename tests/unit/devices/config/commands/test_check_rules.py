"""`check --nac-validate`, with the real program."""

import os
import sys
from pathlib import Path

import pytest

from tests.support.devices.config.nac_checkout import DEVICES

pytestmark = pytest.mark.ci

RULE = """
print("loaded")

class Rule:
    id, description, severity = "101", "Names start with a site", "HIGH"

    @classmethod
    def match(cls, data):
        return [device["name"] for device in data["iosxe"]["devices"] if device["name"] == "sw2"]
"""


@pytest.fixture(autouse=True)
def _program(monkeypatch):
    monkeypatch.setenv("PATH", f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}")


def list_problems(checkout):
    done = checkout.run("check", "--nac-validate", "-o", "json")
    return done.code, [(problem["slug"], problem["file"]) for problem in done.json["problems"]]


@pytest.mark.parametrize("place", [".rules", "nac/.rules", "policy"])
def test_a_rule_runs_only_on_request(resolved, monkeypatch, place):
    resolved.write({f"{place}/101_names.py": RULE})
    if place == "policy":
        monkeypatch.setenv("NAC_VALIDATE_RULES", place)
    assert resolved.check() == []
    assert list_problems(resolved) == (1, [("nac-rule-violated", "nac/data")])
    resolved.write({f"{place}/101_names.py": RULE.replace("sw2", "sw9")})
    assert list_problems(resolved) == (0, [])


def test_a_violation_of_the_schema_is_reported_at_its_file(resolved):
    resolved.write({"nac/.schema.yaml": "iosxe: map(any(), key=enum('device_groups', 'templates', 'global'))\n"})
    assert list_problems(resolved) == (1, [("nac-rule-violated", DEVICES)])


@pytest.mark.parametrize("rule", [None, "class Rule(:\n", RULE.replace('data["iosxe"]', 'data["apic"]')])
def test_rules_that_are_missing_or_cannot_run_are_one_error_and_no_pass(resolved, rule):
    resolved.write({".rules/101_names.py": rule} if rule else {})
    done = resolved.run("check", "--nac-validate")
    assert (done.code != 0, done.err.count("error GC")) == (True, 1)
