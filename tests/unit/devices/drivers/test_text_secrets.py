"""A secret that is planted in any key for free text reaches neither Git nor an output."""

import os
import random
from copy import deepcopy

import pytest
from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.devices.config.driver import build_profile, load_driver
from gitops_ctl.devices.config.explain.raw_data import format_raw_data, import_resolvable
from gitops_ctl.devices.config.validation.configuration import check_literal_secrets
from gitops_ctl.devices.drivers.importing import load_importer
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import find_secret_error
from gitops_ctl.devices.onboarding.conversion import convert_configuration
from gitops_ctl.devices.yang.data.leaves import walk_leaves
from gitops_ctl.devices.yang.data.tree import build_data_tree
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.plan.changes import hide_referenced
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tables.engine import validate_and_render
from gitops_ctl.devices.yang.text_secrets import list_cli_secrets, list_text_secrets
from tests.support.devices.config.random_specs import RELEASES, list_rows

SEED = int(os.environ.get("SIMULATION_SEED", "1"))
IN_ANY_TEXT = ("ftp://backup:{}@192.0.2.9/config", "the password {} is for support", "Secret: {}")
IN_COMMANDS = (
    "username rescue privilege 15 secret {}",
    "user rescue priv 15 sec {}",
    "ENABLE PASSWORD 0 {}",
    "ena sec {}",
    "snmp-server community {} RW",
    "snmp-s comm {} ro",
    "snmp-server host 192.0.2.9 version 2c {}",
    "snmp-server user poller NOC v3 auth sha {}",
    "tacacs-server key {}",
    "key-string {}",
    "ntp authentication-key 1 md5 {}",
    "standby 1 authentication {}",
    "guestshell run curl -u backup:{}@192.0.2.9",
    "guestshell run report --token={}",
)
HARMLESS = (
    "enable",
    "configure terminal",
    "exit-address-family",
    "show running-config | sec interface",
    "show key chain",
    "crypto key generate rsa modulus 2048",
    "passive-interface Vlan10",
    "copy running-config tftp://192.0.2.9/sw1.cfg",
)


def list_free_texts(driver, keys):
    """Yield the data of a row and the pointer of its free text, once for each such key of the data."""
    profile = build_profile(driver, RELEASES[driver])
    seen = set()
    for key in keys or profile.dialect.tables.keys:
        for row in list_rows(driver, key):
            for leaf in walk_leaves(row):
                if (
                    leaf.path in seen
                    or not isinstance(leaf.value, str)
                    or leaf.path.rpartition(".")[2] not in leaf.parent
                ):
                    continue
                seen.add(leaf.path)
                desired = render(plant(row, leaf.pointer, "two words"), profile)
                if desired is not None and "two words" in list_plain_values(desired):
                    yield row, leaf


def list_plain_values(node):
    own = [] if node.secret or node.schema.secret else [node.value]
    return own + [value for child in node.children.values() for value in list_plain_values(child)]


def plant(row, pointer, text):
    data = container = deepcopy(row)
    *steps, last = (int(step) if step.isdecimal() else step for step in pointer.split("/")[1:])
    for step in steps:
        container = container[step]
    container[last] = text
    return data


def render(data, profile):
    desired, problems = validate_and_render(data, profile)
    return None if any(problem.severity == "error" for problem in problems) else desired


def list_leaks(driver, data, secret, *, declared):
    """Return the ways in which a secret gets out of a device with `data`, or is not noticed in such data."""
    profile = build_profile(driver, RELEASES[driver])
    running = build_xml(render(data, profile), redact=False)
    imported, coverage, _ = convert_configuration(driver, etree.tostring(running), profile)
    observed = load_importer(driver).parse(running, profile)
    changes = compute_plan(render(declared, profile), observed, Ownership()).changes
    warnings = list(check_literal_secrets(data, profile, secret_pointers=(), hint=""))
    outputs = {
        "data": format_raw_data("sw1", imported, profile),
        "report": (imported.unmapped, imported.partial_groups, coverage.lines),
        "history": load_driver(driver).format_masked(running, SecretMask(b"key"), profile),
        "preview": [(node.key, node.items) for node in build_data_tree(profile.dialect.tables, data).walk()],
        "drift": [hide_referenced(change, SecretMask(b"key")) for change in changes],
        "check": warnings,
        "ticket": find_secret_error(data),
    }
    leaks = [name for name, output in outputs.items() if secret in str(output)]
    is_noticed = outputs["ticket"] and ErrorCode.PLAIN_SECRET in (warning.code for warning in warnings)
    return leaks if is_noticed else [*leaks, "not noticed"]


@pytest.mark.parametrize(
    ("driver", "keys"),
    [
        pytest.param("XE", ["eem", "system", "banner"], marks=pytest.mark.ci),
        pytest.param("XR", ["line"], marks=pytest.mark.ci),
        pytest.param("XE", [], marks=pytest.mark.slow),
        pytest.param("XR", [], marks=pytest.mark.slow),
    ],
)
def test_no_planted_secret_reaches_git_or_an_output(driver, keys):
    draw = random.Random(SEED)
    profile = build_profile(driver, RELEASES[driver])
    leaks = {}
    planted = set()
    for row, leaf in list_free_texts(driver, keys):
        is_command = leaf.path.startswith("eem.") or leaf.path.endswith(("exec_aliases.command", "autocommand"))
        for form in (*IN_ANY_TEXT, *IN_COMMANDS) if is_command else [draw.choice(IN_ANY_TEXT)]:
            secret = f"Tulip{draw.randrange(10**6)}"
            data = plant(row, leaf.pointer, form.format(secret))
            if render(data, profile) is not None:
                planted.add(leaf.path)
                if found := list_leaks(driver, data, secret, declared=row):
                    leaks[leaf.path, form] = found

    assert planted & {"eem.applets.actions.cli_command", "line.default.autocommand"}
    assert leaks == {}


def build_applet(*actions):
    numbered = [{"sequence": f"{number}.0", **action} for number, action in enumerate(actions, 1)]
    return {"applets": [{"name": "RESCUE", "event": {"syslog": {"pattern": "LOGIN_FAILED"}}, "actions": numbered}]}


@pytest.mark.parametrize(
    "build",
    [
        lambda value: {"environment_variables": [{"name": "_ftp_password", "value": value}]},
        lambda value: {"environment_variables": [{"name": "_ftp_pw", "value": value}]},
        lambda value: build_applet({"set": {"variable_name": "token", "variable_value": value}}),
        lambda value: build_applet({"cli_command": value}),
    ],
    ids=["variable", "short name", "variable of an action", "answer to a prompt"],
)
def test_a_secret_without_a_keyword_is_found_by_its_place(build):
    assert list_leaks("XE", {"eem": build("Tulip4711")}, "Tulip4711", declared={"eem": build("other")}) == []


def test_a_variable_that_a_command_uses_as_a_password_is_not_imported():
    variables = [{"name": "_a", "value": "tulip"}, {"name": "_server", "value": "192.0.2.9"}]
    eem = {"environment_variables": variables, **build_applet({"cli_command": "copy run ftp://backup:$_a@$_server/"})}
    profile = build_profile("XE", RELEASES["XE"])
    xml = etree.tostring(build_xml(render({"eem": eem}, profile), redact=False))

    imported, coverage, _ = convert_configuration("XE", xml, profile)

    assert imported.configuration["eem"]["environment_variables"] == variables[1:]
    assert "tulip" not in str(coverage.lines)


def test_the_rest_of_an_applet_and_ordinary_text_are_imported():
    harmless = [{"cli_command": command} for command in HARMLESS]
    banner = {"login": "Enter your password to go on"}
    data = {"eem": build_applet(*harmless, {"cli_command": "username rescue secret tulip"}), "banner": banner}
    profile = build_profile("XE", RELEASES["XE"])
    observed = load_importer("XE").parse(build_xml(render(data, profile), redact=False), profile)

    imported = import_resolvable(observed, profile).configuration

    assert (imported["eem"], imported["banner"]) == (build_applet(*harmless), banner)
    assert list(list_text_secrets(imported)) == []


@pytest.mark.parametrize(
    ("line", "is_secret"),
    [
        ("username backup privilege 15 secret tulip", True),
        ("enable secret 9 $9$tulip", True),
        ("snmp-server community tulip RO", True),
        (" key 7 0822455D0A16", True),
        (' action 1.0 cli command "username backup password tulip"', True),
        (" cli copy running-config ftp://backup:tulip@192.0.2.1/", True),
        ("event manager environment _password tulip", True),
        ("no snmp-server community tulip-1", False),
        ("service password-encryption", False),
        ("password encryption aes", False),
        (" set community 65000:1 additive", False),
        (" key 7", False),
        ("alias exec users show running-config | sec username", False),
    ],
)
def test_a_secret_is_found_in_a_line_of_a_cli_block(line, is_secret):
    assert [number for number, _ in list_cli_secrets(f"ip routing\n{line}\n")] == [2] * is_secret
