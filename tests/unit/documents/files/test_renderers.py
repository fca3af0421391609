"""Input of Kustomize, Helm and similar tools, and their hooks, are neither applied nor pruned."""

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.check.checker import DocumentChecker
from gitops_ctl.documents.check.repository import CheckRequest, check_repository
from gitops_ctl.documents.revision_cache import load_directory
from gitops_ctl.documents.schemas.catalog import SchemaCatalog
from tests.support.documents.builders import codes, config_map, document, load_text
from tests.unit.documents.test_index import Repo, load_tree, names

pytestmark = pytest.mark.ci

PATCHING = "resources: [a.yaml]\nnamePrefix: prod-\n"
LISTING = "resources: [a.yaml]\n"
IGNORE = ".gitops-ctlignore"
SITE = {"site/a.yaml": config_map("a"), "site/old/b.yaml": config_map("b"), "site-2/c.yaml": config_map("c")}


@pytest.fixture
def read(tmp_path):
    """Return the names of what is applied, after making sure that a Git tree, a folder and `check` agree."""

    def read(files, *, path=""):
        files, root = SITE | files, tmp_path / "checkout"
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        result = load_tree(Repo(tmp_path / "repo.git"), files, path=path)
        assert load_directory(root, path=path).problems == result.problems
        assert check_repository(CheckRequest(root, directories=(result.path,))).problems == result.problems
        assert set(codes(result.problems)) <= {ErrorCode.NOT_RESOLVED}
        # What is not applied is still declared, so no Sync prunes it.
        below = [name for name in SITE if name.startswith(f"{result.path}/") or not result.path]
        assert {ObjectId("", "ConfigMap", "team-a", name[-6]) for name in below} <= result.declared | result.hidden_ids
        return sorted(names(result))

    return read


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("kustomization.yaml", PATCHING),
        ("kustomization.yml", LISTING),
        ("Kustomization", PATCHING),
        ("kustomization.yaml", "resources: ["),
        ("Chart.yaml", "name: app\n"),
        ("helmfile.yaml.gotmpl", "releases: {{ .Values.releases }}\n"),
        ("Kptfile", "pipeline: {mutators: [{image: set-labels}]}\n"),
    ],
)
def test_a_renderer_file_claims_its_folder_and_everything_below(read, name, text):
    assert read({f"site/{name}": text}) == ["c"]


def test_a_kpt_package_without_mutators_is_plain(read):
    assert read({"site/Kptfile": "kind: Kptfile\n"}) == ["a", "b", "c"]


def test_a_kustomization_claims_what_it_names_outside_of_its_folder(read):
    assert read({"prod/kustomization.yaml": "resources: [../site/old]\npatches: [{path: ../site-2/c.yaml}]\n"}) == ["a"]


@pytest.mark.parametrize(
    ("text", "ignored", "applied"),
    [
        pytest.param(PATCHING, "kustomization.yaml", ["c"], id="it changes its input"),
        pytest.param(LISTING, "kustomization.yaml", ["a", "c"], id="it only leaves a file out"),
        pytest.param(PATCHING, "kustomization.yaml\na.yaml", ["b", "c"], id="with all of its input"),
        pytest.param("resources: [../site-2]\nnamespace: x\n", "site/", ["c"], id="with its folder"),
    ],
)
def test_ignoring_a_kustomization_frees_only_what_it_would_not_change(read, text, ignored, applied):
    assert read({"site/kustomization.yaml": text, IGNORE: ignored}) == applied


def test_an_annotation_switches_a_renderer_file_off(read):
    text = PATCHING + "metadata: {annotations: {gitops-ctl.dev/apply: Ignore}}\n"
    assert read({"site/kustomization.yaml": text, IGNORE: "kustomization.yaml"}) == ["a", "b", "c"]


@pytest.mark.parametrize(
    ("text", "applied"),
    [("resources: [site/a.yaml]\nnamespace: x\n", ["b"]), ("resources: [site/a.yaml]\n", ["a", "b"])],
)
def test_a_kustomization_above_the_path_claims_only_what_it_changes(read, text, applied):
    assert read({"kustomization.yaml": text}, path="./site/") == applied


@pytest.mark.parametrize(("folder", "applied"), [("templates", []), ("crds", ["d"])])
def test_a_chart_above_the_path_claims_its_templates(read, folder, applied):
    assert (
        read({"app/Chart.yaml": "name: app\n", f"app/{folder}/d.yaml": config_map("d")}, path=f"app/{folder}")
        == applied
    )


def annotated(annotations):
    return f"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: a, annotations: {{{annotations}}}}}\n"


@pytest.mark.parametrize(
    ("text", "is_held"),
    [
        (annotated("helm.sh/hook: pre-delete"), True),
        (annotated("argocd.argoproj.io/hook: SyncFail"), True),
        (annotated('config.kubernetes.io/local-config: "true"'), True),
        (annotated("") + "immutable: #@ data.values.immutable\n", True),
        ('#@ load("@ytt:data", "data")\n' + annotated(""), True),
        (annotated("helm.sh/hook: pre-install, gitops-ctl.dev/apply: Override"), False),
        (annotated("helm.sh/hook: crd-install, argocd.argoproj.io/sync-wave: '1'"), False),
        ("#@formatter:off\n" + annotated("") + "data:\n  template: |\n    #@ if x:\n    a: #@ b\n", False),
    ],
)
def test_a_sync_holds_hooks_and_templates_of_other_tools(text, is_held):
    problems = DocumentChecker(SchemaCatalog(lenient=True)).check(document(text))
    assert codes(problems) == [ErrorCode.NOT_RESOLVED] * is_held


def test_a_placeholder_that_happens_to_be_yaml_is_called_a_template():
    loaded = load_text("apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {{ .Release.Name }}\n")
    assert codes(loaded.problems) == [ErrorCode.NOT_RESOLVED]


@pytest.mark.parametrize(
    "text",
    [
        "images: [{name: web, newName: site, newTag: site}]",
        "commonAnnotations: {folder: site}",
        "nameSuffix: site",
        "configMapGenerator: [{name: env, literals: [ENV=site], options: {annotations: {folder: site}}}]",
        "helmCharts: [{name: web, releaseName: site, valuesInline: {env: site}}]",
    ],
)
def test_a_value_of_a_kustomization_that_equals_a_folder_name_claims_nothing(read, text):
    assert read({"kustomization.yaml": f"resources: [site-2]\n{text}\n"}, path="site") == ["a", "b"]
