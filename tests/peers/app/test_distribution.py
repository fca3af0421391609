"""What `make dist` builds."""

import gzip
import hashlib
import io
import json
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

import pytest

from gitops_ctl import __version__
from tools.dist import main

ROOT = Path(__file__).parents[3]
PACKAGED_AS = {
    "gitops_ctl/": "gitops_ctl/",
    "schemas/": "gitops_ctl/manifests/",
    "policies/": "gitops_ctl/manifests/policies/",
    "examples-repo/": "gitops_ctl/manifests/examples-repo/",
}


pytestmark = pytest.mark.slow


def pack(files):
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as tar:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            tar.addfile(member, io.BytesIO(content))
    return packed.getvalue()


def write_image(path, architecture, version=__version__):
    """Write an image in the format of `docker save`, with one package of Debian and one of Python."""
    metadata = f"opt/gitops-ctl/lib/python3.14/site-packages/gitops_ctl-{version}.dist-info/METADATA"
    layer = pack(
        {
            "etc/os-release": b"ID=debian\nVERSION_ID=12\n",
            "var/lib/dpkg/status": b"Package: libc6\nStatus: install ok installed\nVersion: 2.36-9\n",
            metadata: f"Name: gitops-ctl\nVersion: {version}\n".encode(),
        }
    )
    layers = {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"]}
    config = json.dumps({"architecture": architecture, "os": "linux", "rootfs": layers}).encode()
    manifest = json.dumps([{"Config": "config.json", "Layers": ["layer.tar"]}]).encode()
    path.write_bytes(pack({"manifest.json": manifest, "config.json": config, "layer.tar": layer}))
    return path


@pytest.fixture(scope="module")
def image(tmp_path_factory):
    return write_image(tmp_path_factory.mktemp("image") / "image.tar", "amd64")


@pytest.fixture(scope="module")
def dist(tmp_path_factory, image):
    directory = tmp_path_factory.mktemp("dist")
    options = ("--tag", f"v{__version__}", "--image", image)
    subprocess.run([sys.executable, "-m", "tools.dist", directory, *options], cwd=ROOT, check=True)
    return directory


def test_the_checksums_cover_wheel_sdist_chart_image_and_sboms(dist):
    checked = subprocess.run(
        ["sha256sum", "--check", "SHA256SUMS"], cwd=dist, check=True, capture_output=True, text=True
    )
    assert {line.partition(":")[0] for line in checked.stdout.splitlines()} == {
        f"gitops_ctl-{__version__}-py3-none-any.whl",
        f"gitops_ctl-{__version__}.tar.gz",
        f"gitops_ctl-{__version__}.cdx.json",
        f"gitops-ctl-{__version__}.tgz",
        f"gitops-ctl-{__version__}-linux-amd64.tar.gz",
        f"gitops-ctl-{__version__}-linux-amd64.cdx.json",
    }


def test_the_chart_holds_the_files_that_the_checkout_links_to(dist):
    with tarfile.open(next(dist.glob("*.tgz"))) as chart:
        packed = {member.name for member in chart if member.isfile()}
    for source, target in (("schemas/crds", "definitions"), ("policies", "policies")):
        assert {f"gitops-ctl/{target}/{path.name}" for path in (ROOT / source).iterdir()} <= packed


def test_the_sbom_lists_the_runtime_packages_and_programs_only(dist):
    sbom = json.loads(next(dist.glob("gitops_ctl-*.cdx.json")).read_text())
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


def test_the_image_is_kept_whole_and_its_sbom_covers_the_base_image_and_the_programs(dist, image):
    assert gzip.decompress(next(dist.glob("*-amd64.tar.gz")).read_bytes()) == image.read_bytes()
    sbom = json.loads(next(dist.glob("*-amd64.cdx.json")).read_text())
    assert {"libc6", "gitops-ctl", "kustomize", "kubernetes-helm"} <= {part["name"] for part in sbom["components"]}


@pytest.mark.parametrize("fault", ["tag", "no image", "other version", "same architecture"])
def test_a_release_whose_parts_disagree_writes_nothing(fault, image, tmp_path):
    options = {
        "tag": ["--tag", "v99.0.0"],
        "no image": ["--image", ROOT / "README.md"],
        "other version": ["--image", write_image(tmp_path / "old.tar", "arm64", version="0.0.1")],
        "same architecture": ["--image", image, "--image", image],
    }[fault]
    with pytest.raises(SystemExit) as caught:
        main([str(tmp_path / "dist"), *map(str, options)])
    assert caught.value.code
    assert not (tmp_path / "dist").exists()
