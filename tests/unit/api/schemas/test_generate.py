"""The committed schemas match the models, and the generator reports differences by its exit code."""

import json
from pathlib import Path

import jsonschema
import jsonschema_rs
import pytest
import yaml

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.rollout import IOSXESoftwareRollout
from gitops_ctl.api.gitops.trust_policy import ConsentDocument, TrustPolicyDocument
from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.schemas import generate
from gitops_ctl.api.schemas.crd import build_crd, build_structural_schema
from gitops_ctl.api.schemas.json_schema import build_editor_schema
from gitops_ctl.core.errors import Refused
from tests.support.api.documents import a_consent, a_policy, a_source, a_sync, an_inventory
from tests.support.api.rollouts import a_device, a_full_rollout, a_rollout, an_upgrade
from tests.support.api.talos import a_cluster, a_machine, a_patch, an_operation

pytestmark = pytest.mark.ci

GOOD = {
    "gitsource": a_source(),
    "sync": a_sync(),
    "inventory": an_inventory(),
    "trustpolicy": a_policy(),
    "consent": a_consent(),
    "taloscluster": a_cluster(),
    "talosmachine": a_machine(),
    "talosoperation": an_operation(),
    "talosconfigpatch": a_patch(),
    "ciscodevice": a_device(),
    "iosxesoftwarerollout": a_rollout(),
    "iosxesoftwareupgrade": an_upgrade(),
}


def editor_schema_of(name: str):
    return json.loads((generate.SCHEMAS / "json" / f"{name}.json").read_text())


@pytest.mark.slow
def test_changed_missing_and_obsolete_files_are_detected_and_fixed(tmp_path: Path, capsys):
    generate.write_files(tmp_path)
    assert generate.find_stale_files(tmp_path) == ()
    changed, missing = tmp_path / "json/sync.json", tmp_path / "json/consent.json"
    changed.write_text(changed.read_text() + " ")
    missing.unlink()
    (tmp_path / "crds/old.yaml").write_text("")
    assert generate.find_stale_files(tmp_path) == ("crds/old.yaml", "json/consent.json", "json/sync.json")
    assert generate.main(["--check", "--into", str(tmp_path)]) == 1
    assert "json/sync.json: out of date" in capsys.readouterr().err
    assert generate.main(["--into", str(tmp_path)]) == 0
    assert generate.find_stale_files(tmp_path) == ()


@pytest.mark.slow
def test_two_runs_give_the_same_bytes():
    assert generate.render_files() == generate.render_files()


def test_yaml_is_written_without_anchors_and_read_back_equal():
    shared = {"a": [1]}
    text = generate.to_yaml({"x": shared, "y": shared, "pattern": r"^[^\x00-\x20]+$", "no": "no"})
    assert "&" not in text
    assert yaml.load(text, Loader=yaml.CSafeLoader)["no"] == "no"


@pytest.mark.parametrize("name", GOOD)
def test_editor_schema_accepts_valid_manifest_and_rejects_typo(name):
    schema = editor_schema_of(name)
    jsonschema.Draft202012Validator.check_schema(schema)
    check = jsonschema_rs.Draft202012Validator(schema, pattern_options=jsonschema_rs.RegexOptions())
    assert [error.message for error in check.iter_errors(GOOD[name])] == []
    assert not check.is_valid({**GOOD[name], "sepc": {}})
    inner = "spec" if "spec" in GOOD[name] else "metadata"
    keeps_unknown = name == "ciscodevice"
    assert check.is_valid({**GOOD[name], inner: {**GOOD[name].get(inner, {}), "unknown": 1}}) is keeps_unknown


def test_editor_schema_rejects_status():
    for name in ("gitsource", "sync", "taloscluster", "talosoperation"):
        assert "status" not in editor_schema_of(name)["properties"]


def test_injected_fields_are_optional_only_in_editor_schema():
    obj = {key: value for key, value in a_full_rollout().items() if key != "status"}
    people = ("requestedBy", "requestedAt", "approvedBy", "approvedAt")
    bare = {
        key: {name: item for name, item in block.items() if name not in people} for key, block in obj["spec"].items()
    }
    check = jsonschema_rs.Draft202012Validator(
        editor_schema_of("iosxesoftwarerollout"), pattern_options=jsonschema_rs.RegexOptions()
    )
    assert [error.message for error in check.iter_errors({**obj, "spec": bare})] == []
    with pytest.raises(Refused, match=r"spec\.plan\.requestedBy.*spec\.approval\.approvedBy.*Field required"):
        parse(IOSXESoftwareRollout, {**obj, "spec": bare})


def test_editor_schema_accepts_unknown_device_fields():
    check = jsonschema_rs.Draft202012Validator(editor_schema_of("ciscodevice"))
    assert check.is_valid(a_device(transport="restconf", xe={"networking": {"interface": {"type": "Management"}}}))
    assert not check.is_valid(a_device(driver=7))


def list_undescribed_fields(node: dict, path: str) -> list[str]:
    missing = []
    for name, child in node.get("properties", {}).items():
        missing += [] if child.get("description") else [f"{path}.{name}"]
        missing += list_undescribed_fields(child, f"{path}.{name}")
    for keyword in ("items", "additionalProperties"):
        if isinstance(node.get(keyword), dict):
            missing += list_undescribed_fields(node[keyword], f"{path}[]")
    return missing


@pytest.mark.parametrize("model", ALL_KINDS)
def test_every_crd_field_has_a_description(model):
    # The API server does not allow a description on the root's metadata.
    assert list_undescribed_fields(build_structural_schema(model), "") == [".metadata"]


@pytest.mark.parametrize("model", [TrustPolicyDocument, ConsentDocument])
def test_every_trust_document_field_has_a_description(model):
    assert list_undescribed_fields(build_editor_schema(model), "") == []


@pytest.mark.parametrize("model", ALL_KINDS)
def test_crd_fits_in_the_annotation_of_client_side_apply(model):
    annotation = json.dumps(build_crd(model), separators=(",", ":"))
    # kubectl writes <, > and & as six-character escapes.
    assert len(annotation.encode()) + 5 * sum(map(annotation.count, "<>&")) < 256 * 1024
