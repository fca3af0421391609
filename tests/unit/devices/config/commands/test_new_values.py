"""The gate finds a secret wherever it is written, and takes it for old only if Git has it as a secret."""

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.changes import unresolved_secrets
from gitops_ctl.workflows.changes.new_values import list_new_values

pytestmark = pytest.mark.ci

DATA = "nac/data/new.yaml"
VLAN = "vlan: {vlans: [{id: 30, name: tulip}]}"
COMMUNITY = "snmp_server: {snmp_communities: [{name: tulip, permission: ro}]}"
BY_VARIABLE = COMMUNITY.replace("tulip", '"${word}"')
CONTROLLER = "{network_settings: {device_credentials: {cli_credentials: [{name: a, password: tulip}]}}}"
CONFIG = (
    "apiVersion: config.cisco.vk/v1alpha1\nkind: NetworkControllerConfig\nmetadata: {name: a}\n"
    "spec:\n  source:\n    inline: "
)


def in_device(configuration, word="rose"):
    device = f"{{name: sw3, configuration: {{{configuration}}}}}"
    return {DATA: f"iosxe: {{global: {{variables: {{word: {word}}}}}, devices: [{device}]}}\n"}


def in_unused(configuration, section="device_groups"):
    group = f"{{name: spare, variables: {{word: tulip}}, configuration: {{{configuration}}}}}"
    return {DATA: f"iosxe: {{{section}: [{group}]}}\n"}


def judge(checkout, before, after):
    """Return the files in which a commit of `after` has a new secret."""
    for files in ({"note.txt": "a", **before}, after):
        checkout.write(files)
        checkout.commit()
    with open_checkout(checkout.root) as opened:
        tree = opened.store.links(opened.commit("HEAD")).tree
        errors = list_new_values(opened.store, [opened.commit("HEAD~")], tree)
    assert all(error.code is ErrorCode.PLAIN_SECRET and "tulip" not in error.message for error in errors)
    return [error.file for error in errors]


@pytest.mark.parametrize(
    ("before", "after", "is_new"),
    [
        pytest.param(in_device(VLAN), in_device(f"{VLAN}, {COMMUNITY}"), True, id="the name of a VLAN"),
        pytest.param(in_device(VLAN), in_device(BY_VARIABLE, "tulip"), True, id="that name in a variable"),
        pytest.param(in_device(BY_VARIABLE, "tulip"), in_device(COMMUNITY), False, id="an unresolved variable"),
        pytest.param(in_unused(COMMUNITY), in_device(COMMUNITY), False, id="first used"),
        pytest.param({DATA: in_device(COMMUNITY)[DATA] + "]"}, in_device(COMMUNITY), False, id="repaired syntax"),
    ],
)
def test_a_community_is_old_only_if_it_was_a_secret(checkout, before, after, is_new):
    assert judge(checkout, before, after) == ([DATA] if is_new else [])


@pytest.mark.parametrize(
    "files",
    [
        pytest.param(in_unused(COMMUNITY), id="a community"),
        pytest.param(in_unused(COMMUNITY.replace("tulip", "'tulip''s'")), id="an escape"),
        pytest.param(in_unused(BY_VARIABLE), id="a variable"),
        pytest.param(in_unused("aaa: {radius: {servers: [{name: a, key: tulip}]}}"), id="a key"),
        pytest.param(in_unused("key_chains: [{name: a, keys: [{id: 1, key_string_key: tulip}]}]"), id="a key string"),
        pytest.param(in_unused("system: {exec_aliases: [{name: a, command: enable secret tulip}]}"), id="free text"),
        pytest.param(
            in_unused("ospf: {message_digest_keys: [{id: 1, md5_auth_key: tulip}]}", "interface_groups"), id="a port"
        ),
        pytest.param({DATA: "iosxe: {templates: [{name: a, type: cli, content: enable secret tulip}]}\n"}, id="CLI"),
        pytest.param({"nac/a.yaml.tftpl": f"%{{ if a }}\n{COMMUNITY}\n%{{ endif }}\n"}, id="a template file"),
        pytest.param({"dnac/data/a.yaml": f"catalyst_center: {CONTROLLER}\n"}, id="ignored data"),
        pytest.param({"site/a.yaml": f"{CONFIG}{{catalyst_center: {CONTROLLER}}}\n"}, id="a controller's config"),
        pytest.param({"site/a.yaml": f"{CONFIG}{CONTROLLER}\n"}, id="one without its product"),
    ],
)
def test_a_secret_that_no_device_gets_is_refused_and_an_old_one_blocks_no_edit(checkout, files):
    assert judge(checkout, {".gitops-ctlignore": "dnac/\n"}, files) == list(files)
    edited = {path: f"# edited\n{text}" for path, text in files.items()}
    assert judge(checkout, {"note.txt": "b"}, edited) == []


def test_references_pass(checkout):
    references = (COMMUNITY.replace("tulip", value) for value in ("!env WORD1234", '"${other}"', "(on device)"))
    files = {f"nac/data/{number}.yaml": in_unused(text)[DATA] for number, text in enumerate(references)}
    secret_ref = "{section: network_settings, path: /device_credentials/cli_credentials/0/password, source: a}"
    files["site/a.yaml"] = f"{CONFIG}{CONTROLLER}\n  secretRefs: [{secret_ref}]\n"
    files["site/b.yaml"] = CONFIG + CONTROLLER.replace("tulip", "(from secret)")
    assert judge(checkout, {}, files) == []


GROUP = """\
iosxe:
  device_groups:
  - name: spare
    variables:
      word: !env WORD
    configuration:
      snmp_server:
        snmp_communities:
        - name: ${word}
          permission: ro
# the next one
        - name: !env OTHER
      vlan:
        vlans:
        - name: users
          id: 10
"""


@pytest.mark.parametrize("old", ["!env WORD", "!env OTHER"])
def test_an_edit_of_one_line_is_judged_with_its_parent_keys(checkout, old):
    assert judge(checkout, {DATA: GROUP}, {DATA: GROUP.replace(old, "tulip")}) == [DATA]


def test_a_file_is_not_parsed_for_an_edit_away_from_its_secrets(monkeypatch):
    monkeypatch.delattr(unresolved_secrets, "YamlLoader")
    edited = GROUP.replace("users", "staff")
    assert list(unresolved_secrets.list_written_secrets(DATA, edited, GROUP)) == []
