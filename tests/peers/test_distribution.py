"""What `make dist` builds."""

import json
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

import pytest

from gitops_ctl import __version__

ROOT = Path(__file__).parents[2]
PACKAGED_AS = {
    "gitops_ctl/": "gitops_ctl/",
    "schemas/": "gitops_ctl/manifests/",
    "policies/": "gitops_ctl/manifests/policies/",
    "examples-repo/": "gitops_ctl/manifests/examples-repo/",
}


pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def dist(tmp_path_factory):
    directory = tmp_path_factory.mktemp("dist")
    subprocess.run([sys.executable, "-m", "tools.dist", directory], cwd=ROOT, check=True)
    return directory


def test_the_checksums_cover_wheel_sdist_chart_and_sbom(dist):
    checked = subprocess.run(
        ["sha256sum", "--check", "SHA256SUMS"], cwd=dist, check=True, capture_output=True, text=True
    )
    assert {line.partition(":")[0] for line in checked.stdout.splitlines()} == {
        f"gitops_ctl-{__version__}-py3-none-any.whl",
        f"gitops_ctl-{__version__}.tar.gz",
        f"gitops_ctl-{__version__}.cdx.json",
        f"gitops-ctl-{__version__}.tgz",
    }


def test_the_chart_holds_the_files_that_the_checkout_links_to(dist):
    with tarfile.open(next(dist.glob("*.tgz"))) as chart:
        packed = {member.name for member in chart if member.isfile()}
    for source, target in (("schemas/crds", "crds"), ("policies", "policies")):
        assert {f"gitops-ctl/{target}/{path.name}" for path in (ROOT / source).iterdir()} <= packed


def test_the_sbom_lists_the_runtime_packages_and_programs_only(dist):
    sbom = json.loads(next(dist.glob("*.cdx.json")).read_text())
    names = {component["name"] for component in sbom["components"]}
    assert sbom["metadata"]["component"]["version"] == __version__
    assert {"aiohttp", "yarl", "kustomize", "kubernetes-helm"} <= names
    assert not names & {"pytest", "mypy"}


def test_the_wheel_of_the_sdist_is_complete(dist):
    expected = {
        target + str(path.relative_to(ROOT / source))
        for source, target in PACKAGED_AS.items()
        for path in (ROOT / source).rglob("*")
        if path.is_file() and "__pycache__" not in path.parts
    }
    with zipfile.ZipFile(next(dist.glob("*.whl"))) as wheel:
        assert expected - set(wheel.namelist()) == set()
