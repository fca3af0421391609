"""IOSXEConfig documents and raw data, as `check`, a Sync and `diff` read them."""

import re

import pytest

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES
from gitops_ctl.devices.drivers.iosxe.config.validation.references import TARGETS, find_dangling_references
from gitops_ctl.devices.yang.tables.catalog import list_leaves
from gitops_ctl.documents.document_set import load_directory
from gitops_ctl.documents.loader import load
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.documents.nac.writer import format_yaml
from gitops_ctl.sync.desired.build import SyncScope, build_desired_state
from gitops_ctl.sync.desired.loader import CheckedLoader
from gitops_ctl.sync.drift.diff import FieldDifference, diff_objects
from tests.support.devices.config.nac_checkout import TEMPLATE, build_config
from tests.support.documents.builders import config_map
from tests.support.sync.builders import NOBODY, OWNER

pytestmark = pytest.mark.ci

INLINE = "/spec/source/inline"
USER = {"aaa": {"usernames": [{"name": "operator", "secret": SECRET_PLACEHOLDER}]}}
SECRET_POINTER = "/aaa/usernames/0/secret"


def vlans(*items):
    return {"vlan": {"vlans": list(items)}}


def secret_ref(pointer):
    return {"pointer": pointer, "name": "nac-secrets", "key": "A"}


def load_as_sync(root):
    documents = CheckedLoader(lambda _revision, path: load_directory(root, path=path))(None, "")
    return build_desired_state(documents, sync_scope=SyncScope(OWNER), provenance=NOBODY, is_namespaced=lambda _: True)


def check_configs(checkout, *trees):
    checkout.resolve()
    checkout.write({f"more/{number}.yaml": format_yaml(tree) for number, tree in enumerate(trees)})
    return checkout.run("check", "-o", "json").json["problems"]


@pytest.mark.parametrize(
    ("inline", "spec", "slug", "pointer"),
    [
        (vlans({"id": 5000}), {}, "configuration-invalid", f"{INLINE}/vlan/vlans/0/id"),
        (vlans({"id": 5}, {"id": 5}), {}, "configuration-invalid", f"{INLINE}/vlan/vlans/1"),
        ({"iosxe": {"devices": []}}, {}, "not-resolved", f"{INLINE}/iosxe"),
        (vlans({"id": 5, "name": "${name}"}), {}, "not-resolved", f"{INLINE}/vlan/vlans/0/name"),
        (vlans({"id": 5, "name": "<<name>>"}), {}, "not-resolved", f"{INLINE}/vlan/vlans/0/name"),
        (vlans({"id": 5, "name": "!env NAME"}), {}, "not-resolved", f"{INLINE}/vlan/vlans/0/name"),
        (vlans({"id": 5, "name": None}), {}, "not-resolved", f"{INLINE}/vlan/vlans/0/name"),
        (USER, {}, "configuration-invalid", INLINE + SECRET_POINTER),
        (
            vlans({"id": 5}),
            {"secretRefs": [secret_ref("/vlan")]},
            "configuration-invalid",
            "/spec/secretRefs/0/pointer",
        ),
    ],
)
def test_an_invalid_config_is_an_error_at_its_line_and_is_held(checkout, inline, spec, slug, pointer):
    (problem,) = check_configs(checkout, build_config(inline, name="core", device="core", **spec))
    assert (problem["slug"], problem["severity"], problem["pointer"]) == (slug, "error", pointer)
    assert problem["line"] > 8
    state = load_as_sync(checkout.root)
    assert ([held.id.name for held in state.held], state.complete) == (["core"], False)


def test_two_objects_of_a_device_need_disjoint_keys(checkout):
    beside = build_config({"system": {"hostname": "sw1"}}, name="names")
    overlapping = build_config(vlans({"id": 5}), name="more-vlans", device="sw2")
    (problem,) = check_configs(checkout, beside, overlapping)
    assert (problem["slug"], problem["file"], problem["pointer"]) == ("rule", "site/sw2.yaml", f"{INLINE}/vlan")
    assert "more-vlans" in problem["message"]


def test_a_device_that_is_not_declared_beside_others_is_a_warning(checkout):
    spec = {"driver": "XE", "address": "sw1.example.net", "credentialSecretRef": {"name": "login"}}
    device = {"apiVersion": "cisco.vk/v1alpha1", "kind": "CiscoDevice", "metadata": {"name": "sw1", "namespace": "net"}}
    (problem,) = check_configs(checkout, {**device, "spec": spec})
    assert (problem["severity"], problem["file"]) == ("warning", "site/sw2.yaml")
    assert problem["pointer"] == "/spec/deviceRef/name"


def test_raw_data_in_the_path_of_a_sync_does_not_stop_prune(resolved):
    state = load_as_sync(resolved.root)
    assert (sorted(name.name for name in state.objects), state.complete) == (["sw1", "sw2"], True)


@pytest.mark.parametrize("file", ["site/a.nac.yaml", "site/a.tf.json", TEMPLATE])
def test_a_broken_manifest_never_passes_for_raw_data(resolved, file):
    resolved.write({file: config_map("a") + "iosxe: [\n"})
    assert not load_as_sync(resolved.root).complete


@pytest.mark.parametrize(
    "content",
    [
        ("# a comment\n" + config_map("a")).replace("\n", "\r").encode(),
        config_map("a").encode("utf-16"),
        b"!!str apiVersion: v1\n? kind\n: ConfigMap\nmetadata: {name: a}\n",
    ],
    ids=["CR", "UTF-16", "explicit keys"],
)
def test_a_manifest_in_another_spelling_is_read_the_same_under_the_name_of_raw_data(content):
    plain, named = (load(content, file=file) for file in ("a.yaml", "a.nac.yaml"))
    assert named.documents or named.problems
    assert (len(named.documents), len(named.problems)) == (len(plain.documents), len(plain.problems))


def test_a_data_file_without_content_is_no_project():
    assert load(b"---\n# nothing yet\n", file="a.nac.yaml") == load(b"", file="a.yaml")


def test_a_secret_that_yaml_reads_as_a_tag_is_not_quoted():
    text = format_yaml(build_config({"aaa": {"radius": {"servers": [{"name": "a", "key": "VALUE"}]}}}))
    (problem,) = load(text.replace("VALUE", "!tr0ub4dor x").encode(), file="a.yaml").problems
    assert "tr0ub4dor" not in problem.render()


def test_diff_shows_no_secret_and_no_cli_text():
    def build(secret):
        inline = {
            "snmp_server": {"snmp_communities": [{"name": secret, "permission": "ro"}]},
            "aaa": {"radius": {"servers": [{"name": "a", "key": secret}]}},
        }
        return build_config(inline, cli=[{"name": "extra", "content": f"unusual {secret}"}])

    result = diff_objects(build("first-value"), build("second-value"))
    assert len(result) == 4
    assert "-value" not in repr(result)
    assert FieldDifference("/spec/cli/name=extra", REDACTED, REDACTED) in result
    invalid = diff_objects(build_config({"unknown": "first-value"}), build_config({}))
    assert invalid == (FieldDifference(INLINE, REDACTED, REDACTED),)


def test_a_config_of_8000_entries_is_loaded_and_one_changed_leaf_is_one_difference(tmp_path):
    def build(last):
        seqs = [{"seq": n + 1, "action": "permit", "prefix": f"10.{n // 256}.{n % 256}.0/24"} for n in range(8000)]
        seqs[-1]["action"] = last
        return build_config({"prefix_lists": [{"name": "many", "seqs": seqs}]})

    (tmp_path / "sw1.yaml").write_text(format_yaml(build("deny")))
    (desired,) = load_as_sync(tmp_path).objects.values()
    (difference,) = diff_objects(build("permit"), desired.manifest)
    assert (difference.live, difference.desired) == ("permit", "deny")


def test_references_are_found_by_path_and_by_interface_type():
    configuration = {
        "vrfs": [{"name": "blue"}],
        "vlan": {"vlans": [{"id": 10}]},
        "ntp": {
            "servers": [{"vrf": "blue"}, {"vrf": "Mgmt-vrf"}, {"vrf": "red"}],
            "source_interface_type": "Loopback",
            "source_interface_id": 7,
        },
        "interfaces": {"ethernets": [{"switchport": {"access_vlan": "10", "voice_vlan": 11}}]},
        "aaa": {"authentication": {"logins": [{"name": "default", "methods": ["servers", "local"]}]}},
    }
    assert [(item.target.noun, item.name) for item in find_dangling_references(configuration)] == [
        ("VRF", "red"),
        ("loopback", "7"),
        ("VLAN", "11"),
        ("AAA server group", "servers"),
    ]


def test_every_row_of_the_reference_table_names_leaves_that_exist():
    leaves = {leaf for key in TABLES.keys for leaf in list_leaves(TABLES, key)}
    for target in TARGETS:
        assert set(target.definition_paths) <= leaves
        assert any(re.search(rf"(^|\.)({target.usage_pattern})$", leaf) for leaf in leaves), target.noun
