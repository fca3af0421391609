"""Checking a checkout: the report cache, worker processes and cross-file diagnostics."""

import json
import os
from pathlib import Path

import pytest

from gitops_ctl.api.names import ANNOTATION_NAC_SOURCE
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.sandbox.function import Sandbox
from gitops_ctl.documents.check.cache import CheckCache
from gitops_ctl.documents.check.repository import AcceptedVersion, CheckRequest, check_repository
from gitops_ctl.documents.check.sync_paths import OldVersions, SyncPathIndex
from gitops_ctl.documents.document_set import load_directory
from gitops_ctl.documents.schemas.catalog import SchemaCatalog
from tests.support.documents.builders import codes, config_map, denial, document, syncs
from tests.support.documents.checks import check_set

pytestmark = pytest.mark.ci


class Checkout:
    def __init__(self, directory: Path) -> None:
        self.root = directory / "repo"
        self.root.mkdir()
        self.store = directory / "cache"
        self.now_ns = 2**62

    def write(self, path, text):
        """Write a file below the root."""
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def check(self, **options):
        cache = CheckCache(self.root, directory=self.store)
        # The clock of the file system: everything that was written so far is old news.
        cache.now_ns = lambda: self.now_ns
        return check_repository(CheckRequest(self.root, **options), cache=cache)

    @property
    def stored(self):
        (file,) = (self.store / "check").iterdir()
        return file


@pytest.fixture
def checkout(tmp_path):
    return Checkout(tmp_path)


def test_the_second_run_parses_nothing_and_finds_the_same(checkout):
    for number in range(5):
        checkout.write(f"{number}.yaml", config_map(f"c{number}", data="{a: 1}"))
    first, second = checkout.check(), checkout.check()
    assert (first.checked, second.checked) == (5, 0)
    assert first.problems == second.problems
    assert codes(first.problems) == [ErrorCode.NOT_A_STRING] * 5
    assert second.documents == 5


def test_one_changed_file_is_the_only_one_that_is_parsed(checkout):
    for number in range(5):
        checkout.write(f"{number}.yaml", config_map(f"c{number}"))
    checkout.check()
    checkout.write("3.yaml", config_map("c3", data="{a: 1}"))
    again = checkout.check()
    assert again.checked == 1
    assert [problem.file for problem in again.problems] == ["3.yaml"]


def test_a_file_with_a_new_stamp_and_the_same_bytes_is_not_parsed_again(checkout):
    file = checkout.write("a.yaml", config_map("a"))
    checkout.check()
    os.utime(file, ns=(1, 1))
    assert checkout.check().checked == 0


def test_a_file_written_as_fast_as_the_clock_ticks_is_read_again(checkout):
    file = checkout.write("a.yaml", config_map("a"))
    cache = CheckCache(checkout.root, directory=checkout.store)
    check_repository(CheckRequest(checkout.root), cache=cache)
    status = file.stat()
    file.write_text(config_map("b"))
    os.utime(file, ns=(status.st_atime_ns, status.st_mtime_ns))
    stored = cache.load()
    assert stored.get_digest("a.yaml", (status.st_size, status.st_mtime_ns, status.st_ctime_ns, status.st_ino)) == ""
    assert check_repository(CheckRequest(checkout.root), cache=cache).checked == 1


def test_findings_between_files_follow_a_change_in_another_file(checkout):
    note = "gitops-ctl.dev/depends-on: ConfigMap/team-a/b"
    checkout.write(
        "a.yaml", config_map("a").replace("namespace: team-a", f"namespace: team-a, annotations: {{{note}}}")
    )
    file = checkout.write("b.yaml", config_map("b"))
    assert checkout.check().problems == ()
    file.unlink()
    (problem,) = checkout.check().problems
    assert (problem.code, problem.file, problem.line) == (ErrorCode.REFERENCE, "a.yaml", 3)


def test_a_changed_definition_checks_everything_again(checkout):
    crd = (
        "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\nmetadata: {name: widgets.example.net}\n"
        "spec: {group: example.net, scope: Namespaced, names: {kind: Widget, plural: widgets}, versions: [{name: v1, served: true,"
        " storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {a: {type: %s}}}}}}}]}\n"
    )
    checkout.write("crd.yaml", crd % "string")
    checkout.write(
        "w.yaml", "apiVersion: example.net/v1\nkind: Widget\nmetadata: {name: w, namespace: x}\nspec: {a: text}\n"
    )
    assert checkout.check().problems == ()
    checkout.write("crd.yaml", crd % "integer")
    (problem,) = checkout.check().problems
    assert (problem.file, problem.code) == ("w.yaml", ErrorCode.SCHEMA)
    (checkout.root / "crd.yaml").unlink()
    assert codes(checkout.check().problems) == [ErrorCode.KIND_UNKNOWN]


@pytest.mark.parametrize("damage", [b"", b"not a store", b"\x00" * 100], ids=["empty", "text", "zeros"])
def test_a_damaged_store_costs_time_and_nothing_else(checkout, damage):
    checkout.write("a.yaml", config_map("a", data="{a: 1}"))
    first = checkout.check()
    checkout.stored.write_bytes(damage)
    assert checkout.check() == first
    assert checkout.check().checked == 0


def test_one_flipped_byte_in_the_store_is_noticed(checkout):
    checkout.write("a.yaml", config_map("a", data="{a: 1}"))
    first = checkout.check()
    raw = bytearray(checkout.stored.read_bytes())
    raw[len(raw) // 2] ^= 1
    checkout.stored.write_bytes(bytes(raw))
    assert checkout.check() == first


def test_a_store_with_a_valid_sum_and_foreign_rows_is_not_believed(checkout):
    import hashlib

    checkout.write("a.yaml", config_map("a", data="{a: 1}"))
    first = checkout.check()
    obj = json.loads(checkout.stored.read_bytes().partition(b"\n")[2])
    obj["rows"]["a.yaml"][1][2] = "nonsense"
    payload = json.dumps(obj).encode()
    checkout.stored.write_bytes(hashlib.sha256(payload).hexdigest().encode() + b"\n" + payload)
    assert checkout.check() == first


def test_a_cache_folder_that_cannot_be_written_costs_time_and_nothing_else(checkout):
    checkout.write("a.yaml", config_map("a"))
    checkout.store.write_text("a file where a folder should be")
    assert checkout.check().checked == 1
    assert checkout.check().checked == 1


@pytest.mark.slow
def test_many_files_are_checked_in_several_processes_with_the_same_result(checkout):
    for number in range(450):
        checkout.write(
            f"{number % 7}/{number}.yaml", config_map(f"c{number}", data="{a: 1}" if number % 50 == 0 else "{}")
        )
    checkout.write("3/resolved.yaml", f"# {ANNOTATION_NAC_SOURCE}\n" + config_map("resolved", data="{a: 1}"))
    alone = check_repository(CheckRequest(checkout.root, processes=1))
    together = check_repository(CheckRequest(checkout.root, processes=2))
    assert alone == together
    assert len(alone.problems) == 10


def test_the_fast_way_finds_what_the_plain_way_finds(checkout):
    checkout.write(".gitops-ctlignore", "values.yaml\n!x\n")
    checkout.write("values.yaml", "a: 1\n")
    checkout.write("a/a.yaml", config_map("a", data="{a: 1}") + "---\n" + config_map("b"))
    checkout.write("b/a.yaml", config_map("a") + "---\nkind: [\n")
    checkout.write(".gitops-ctl/consents/c.yaml", "apiVersion: gitops-ctl.dev/v1alpha1\nkind: Consent\n")
    plain = check_set(load_directory(checkout.root), catalog=SchemaCatalog())
    assert checkout.check().problems == plain


@pytest.mark.slow
def test_policies_and_the_accepted_version_are_part_of_what_is_known(checkout):
    policy = checkout.root.parent / "policy.yaml"
    text = (
        "apiVersion: admissionregistration.k8s.io/v1\nkind: ValidatingAdmissionPolicy\nmetadata: {name: p}\nspec:\n"
        "  matchConstraints: {resourceRules: [{apiGroups: [''], apiVersions: [v1], operations: ['*'], resources: [configmaps]}]}\n"
        '  validations: [{expression: "%s"}]\n'
    )
    checkout.write("a.yaml", config_map("a", data="{v: '2'}"))
    policy.write_text(text % "object.data.v == '2'")
    assert checkout.check(policies=(policy,)).problems == ()
    policy.write_text(text % "oldObject == null || object.data.v < oldObject.data.v")
    accepted = load_directory(checkout.root)
    before = AcceptedVersion("t1", lambda: accepted)
    assert checkout.check(policies=(policy,)).problems == ()
    assert codes(checkout.check(policies=(policy,), accepted=before).problems) == [ErrorCode.RULE]
    policy.write_text(text % "object.")
    with pytest.raises(Refused, match="policy p"):
        checkout.check(policies=(policy,))


def test_two_folders_are_checked_as_one_set(checkout):
    checkout.write("a/a.yaml", config_map("a"))
    checkout.write("b/a.yaml", config_map("a"))
    checkout.write("c/a.yaml", "kind: [\n")
    report = checkout.check(directories=("a", "b"))
    assert [(problem.code, problem.file) for problem in report.problems] == [(ErrorCode.DUPLICATE_IDENTITY, "b/a.yaml")]
    assert "if different Syncs read these directories" in report.problems[0].hint


@pytest.mark.slow
def test_a_file_full_of_findings_is_read_again_once(tmp_path):
    many = 2000
    note = "annotations: {gitops-ctl.dev/depends-on: ConfigMap/team-a/m-%d}"
    texts = [
        f"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: m-{place}, namespace: team-a, {note % ((place + 1) % many)}}}\n"
        for place in range(many)
    ]
    (tmp_path / "a.yaml").write_text("---\n".join(texts))
    report = check_repository(CheckRequest(root=tmp_path))
    assert {problem.code for problem in report.problems} == {ErrorCode.DEPENDENCY_CYCLE}
    assert [problem.line for problem in report.problems] == [3 + 4 * place for place in range(many)]


@pytest.mark.parametrize(
    ("paths", "twice"),
    [(("c/north", "c/south"), False), (("c/north",), False), (("c/north", "c/south", "c"), True), (("''",), True)],
)
def test_folders_of_different_syncs_may_each_declare_an_identity(checkout, paths, twice):
    checkout.write("syncs.yaml", syncs(*paths))
    checkout.write("c/north/a.yaml", config_map("a"))
    checkout.write("c/south/a.yaml", config_map("a"))
    result = [(problem.code, problem.file) for problem in checkout.check().problems]
    assert result == [(ErrorCode.DUPLICATE_IDENTITY, "c/south/a.yaml")] * twice


def test_a_checkout_in_a_folder_whose_name_is_no_unicode_is_known_like_any_other(tmp_path):
    root = tmp_path / "r\udcff"
    root.mkdir()
    (root / "a.yaml").write_text(config_map("a"))
    (root / "\udcff.yaml").write_text(config_map("b"))
    cache = CheckCache(root, directory=tmp_path / "store")
    first, second = (check_repository(CheckRequest(root), cache=cache) for _ in range(2))
    assert (first.checked, second.checked, len(first.problems)) == (1, 0, 1)
    assert second.problems == first.problems


def places(report):
    return [(problem.code, problem.file) for problem in report.problems]


def test_an_ignore_file_above_the_path_of_a_sync_hides_nothing_from_it(checkout):
    checkout.write("syncs.yaml", syncs("''", "c/north", "c/south"))
    checkout.write(".gitops-ctlignore", "c/\n")
    checkout.write("c/north/.gitops-ctlignore", "values.yaml\n")
    for path in ("c/values.yaml", "c/north/values.yaml", "c/south/values.yaml"):
        checkout.write(path, "a: 1\n")
    for path in ("c/north/a.yaml", "c/south/a.yaml"):
        checkout.write(path, config_map("a"))
    for report in (checkout.check(), checkout.check()):
        assert places(report) == [(ErrorCode.NOT_AN_OBJECT, "c/south/values.yaml")]
        assert report.hidden == ("c/north/values.yaml", "c/values.yaml")


def test_an_object_is_checked_by_the_definition_of_its_own_sync(checkout):
    crd = (
        "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\nmetadata: {name: widgets.example.net}\n"
        "spec: {group: example.net, scope: Cluster, names: {kind: Widget, plural: widgets}, versions: [{name: v1, served: true,"
        " storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: %s}}}}}]}\n"
    )
    checkout.write("syncs.yaml", syncs("north", "south"))
    checkout.write(".gitops-ctlignore", "a/\nz/\n")
    for directory, kind in {"a": "string", "north": "boolean", "south": "integer", "z": "string"}.items():
        checkout.write(f"{directory}/crd.yaml", crd % kind)
    for directory, spec in {"north": "true", "south": "1", "west": "true"}.items():
        checkout.write(
            f"{directory}/w.yaml", f"apiVersion: example.net/v1\nkind: Widget\nmetadata: {{name: w}}\nspec: {spec}\n"
        )
    assert places(checkout.check()) == []
    checkout.write(".gitops-ctlignore", "z/\n")
    assert places(checkout.check()) == [(ErrorCode.NOT_A_STRING, "west/w.yaml")]


@pytest.mark.parametrize(
    ("file", "gone", "old"),
    [("s/a.yaml", "", "s"), ("s/b.yaml", "", "s"), ("w/a.yaml", "", None), ("w/a.yaml", "s/a.yaml", "s")],
    ids=["same file", "same Sync", "new in its cluster", "moved"],
)
def test_the_old_version_is_not_that_of_another_cluster(file, gone, old):
    before = [document(config_map(data=f"{{at: '{name}'}}"), file=f"{name}/a.yaml") for name in "ns"]
    versions = OldVersions(before, sync_paths=SyncPathIndex(dict.fromkeys("nsw", ())), exists=lambda path: path != gone)
    result = versions.find(document(config_map(), file=file))
    assert (result and result["data"]["at"]) == old


def test_Y10_an_identity_twice_in_one_list_is_reported_at_its_second_entry(checkout):
    item = "- {apiVersion: v1, kind: ConfigMap, metadata: {name: a}}\n"
    checkout.write("a.yaml", f"apiVersion: v1\nkind: List\nitems:\n{item * 3}")
    result = [(problem.code, problem.line) for problem in checkout.check().problems]
    assert result == [(ErrorCode.DUPLICATE_IDENTITY, 5), (ErrorCode.DUPLICATE_IDENTITY, 6)]


def test_a_document_needs_a_namespace_when_its_sync_has_none(checkout):
    checkout.write("syncs.yaml", syncs("a"))
    checkout.write("a/a.yaml", config_map(namespace="''"))
    assert places(checkout.check()) == [(ErrorCode.RULE, "a/a.yaml")]
    checkout.write("syncs.yaml", syncs("a, targetNamespace: team-a"))
    assert places(checkout.check()) == []


def test_a_symlink_among_the_control_files_is_an_error(checkout):
    (checkout.root / ".gitops-ctl").mkdir()
    (checkout.root / ".gitops-ctl/trust.yaml").symlink_to("../other")
    assert places(checkout.check()) == [(ErrorCode.PATH_REFUSED, ".gitops-ctl/trust.yaml")]


def test_a_policy_process_without_an_answer_is_asked_again_in_the_next_run(checkout, monkeypatch):
    policy = checkout.write(".policy.yaml", denial())
    checkout.write("a.yaml", config_map("a"))
    monkeypatch.setattr(Sandbox, "call", lambda *_: None)
    assert places(checkout.check(policies=(policy,))) == [(ErrorCode.RULE, "a.yaml")]
    monkeypatch.setattr(Sandbox, "call", lambda *_: ([],))
    assert places(checkout.check(policies=(policy,))) == []


def test_what_is_said_about_a_trust_policy_is_not_kept_for_long(checkout):
    checkout.write(".gitops-ctl/trust.yaml", "apiVersion: gitops-ctl.dev/v1alpha1\nkind: TrustPolicy\n")
    assert [checkout.check().checked for _ in range(2)] == [1, 0]
    checkout.now_ns += 3600 * 10**9
    assert checkout.check().checked == 1
