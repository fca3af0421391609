"""The editor's schemas, from `onboard` and `schema --write`."""

import json

import jsonschema_rs
import pytest
import yaml

from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.workflows.onboarding.editor import DATA_SCHEMA, SETTINGS_FILE
from tests.unit.cli.onboard.test_onboard import SCRIPT, checkout, switches  # noqa: F401 - fixtures

pytestmark = pytest.mark.slow


def test_onboard_sets_up_the_editor_outside_of_git_and_a_refresh_keeps_the_settings(checkout, switches):  # noqa: F811
    done = checkout.run(*SCRIPT, switches.add("sw1"))
    named = json.loads((checkout.root / SETTINGS_FILE).read_text())["yaml.schemas"]
    assert all(name in done.err and (checkout.root / name).is_file() for name in (SETTINGS_FILE, *named))
    assert run_git("status", "--porcelain", directory=checkout.root) == ""
    assert run_git("ls-files", "*.json", directory=checkout.root) == ""
    assert checkout.run("check").code == 0

    own = '// mine\n{"editor.tabSize": 2}'
    checkout.write({SETTINGS_FILE: own, DATA_SCHEMA: "{}", "data/r1.nac.yaml": "iosxr:\n  devices: [{name: r1}]\n"})
    done = checkout.run("schema", "--write")
    assert (done.code, (checkout.root / SETTINGS_FILE).read_text()) == (0, own)
    assert "yaml.schemas" in done.err

    validator = jsonschema_rs.validator_for(json.loads((checkout.root / DATA_SCHEMA).read_text()))
    assert validator.is_valid(yaml.safe_load((checkout.root / "data/devices/sw1.nac.yaml").read_text()))
    for product in ("iosxe", "iosxr"):
        assert not validator.is_valid({product: {"global": {"configuration": {"sytem": {}}}}})
