"""The wheel that is built from the sdist holds every file that the product reads at run time."""

import subprocess
import zipfile
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
PACKAGED_AS = {
    "gitops_ctl/": "gitops_ctl/",
    "schemas/": "gitops_ctl/manifests/",
    "policies/": "gitops_ctl/manifests/policies/",
    "examples-repo/": "gitops_ctl/manifests/examples-repo/",
}


@pytest.mark.slow
def test_the_wheel_of_the_sdist_is_complete(tmp_path):
    subprocess.run([ROOT / ".uv/bin/uv", "build", "--quiet", "--out-dir", tmp_path, ROOT], check=True)
    expected = {
        target + str(path.relative_to(ROOT / source))
        for source, target in PACKAGED_AS.items()
        for path in (ROOT / source).rglob("*")
        if path.is_file() and "__pycache__" not in path.parts
    }
    with zipfile.ZipFile(next(tmp_path.glob("*.whl"))) as wheel:
        assert expected - set(wheel.namelist()) == set()
