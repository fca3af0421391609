"""Build the sdist, wheel, chart and SBOM, with their checksums. Images that are given get an SBOM each."""

import argparse
import asyncio
import gzip
import hashlib
import json
import os
import shutil
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from gitops_ctl import __version__
from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.programs.conda import HELM_PACKAGES, KUSTOMIZE_PACKAGE, CondaPackage, install_package

ROOT = Path(__file__).parents[1]
UV = ROOT / ".uv/bin/uv"
HELM_PACKAGE = HELM_PACKAGES[max(HELM_PACKAGES)]
SYFT_PACKAGE = CondaPackage(
    "syft-1.23.0-ha770c72_0.conda",
    "001ec51f344b24ae22b855ec7c7a74e63d9c0de8720c72806ba51081155ed000",
    30_654_266,
    ("bin/syft",),
)


def build_chart(directory: Path) -> None:
    helm = asyncio.run(install_package(HELM_PACKAGE, progress=stderr_progress())) / "bin/helm"
    with tempfile.TemporaryDirectory() as scratch:
        # The copy resolves the links to the CRDs and policies, about which Helm would warn.
        chart = shutil.copytree(ROOT / "charts/gitops-ctl", Path(scratch) / "gitops-ctl")
        versions = ("--version", __version__, "--app-version", __version__)
        subprocess.run([helm, "package", chart, *versions, "-d", directory], check=True, stdout=subprocess.DEVNULL)


def build_sbom() -> dict[str, Any]:
    options = ("--frozen", "--no-default-groups", "--format=cyclonedx1.5", "--preview-features=sbom-export")
    sbom = json.loads(subprocess.run([UV, "export", *options], cwd=ROOT, check=True, stdout=subprocess.PIPE).stdout)
    sbom["metadata"]["component"]["version"] = __version__
    sbom["components"] += [describe_program(package) for package in (KUSTOMIZE_PACKAGE, HELM_PACKAGE)]
    return sbom


def describe_program(package: CondaPackage) -> dict[str, Any]:
    name, version, build = package.name.rsplit("-", 2)
    purl = f"pkg:conda/{name}@{version}?build={build}&channel=conda-forge&subdir=linux-64"
    hashes = [{"alg": "SHA-256", "content": package.sha256}]
    return {"type": "application", "bom-ref": purl, "name": name, "version": version, "purl": purl, "hashes": hashes}


def read_architecture(archive: Path) -> str:
    """Return the architecture of the image in a file from `docker save`."""
    try:
        with tarfile.open(archive, "r:") as tar:
            (image,) = json.load(tar.extractfile("manifest.json"))
            return json.load(tar.extractfile(image["Config"]))["architecture"]
    except (OSError, tarfile.TarError, KeyError, ValueError) as error:
        raise SystemExit(f"{archive} is not the output of `docker save` for one image: {error}") from None


def build_image_sbom(archive: Path, architecture: str) -> dict[str, Any]:
    """List what is in the layers: packages of the base image, Python and its packages, and the modules of programs."""
    syft = asyncio.run(install_package(SYFT_PACKAGE, progress=stderr_progress())) / "bin/syft"
    names = ("--source-name=gitops-ctl", f"--source-version={__version__}")
    command = [syft, "scan", "--quiet", f"docker-archive:{archive}", *names, "--output=cyclonedx-json@1.5"]
    settings = {"SYFT_CHECK_FOR_APP_UPDATE": "false", "SYFT_FILE_METADATA_SELECTION": "none"}
    sbom = json.loads(subprocess.check_output(command, env=os.environ | settings))
    if not any(part.get("purl") == f"pkg:pypi/gitops-ctl@{__version__}" for part in sbom.get("components", ())):
        raise SystemExit(f"{archive} does not hold gitops-ctl {__version__}; build it from this checkout")
    if architecture == "amd64":
        # Syft cannot tell which package a program came from, and finds no Go modules in this kustomize.
        sbom["components"] += [describe_program(package) for package in (KUSTOMIZE_PACKAGE, HELM_PACKAGE)]
    return sbom


def add_image(archive: Path, architecture: str, directory: Path) -> None:
    name = f"gitops-ctl-{__version__}-linux-{architecture}"
    write_json(directory / f"{name}.cdx.json", build_image_sbom(archive, architecture))
    with archive.open("rb") as plain, gzip.open(directory / f"{name}.tar.gz", "wb", compresslevel=6) as compressed:
        shutil.copyfileobj(plain, compressed)


def write_json(path: Path, value: Any) -> None:
    path.write_text(json.dumps(value, indent=2) + "\n")


def main(arguments: Sequence[str]) -> None:
    parser = argparse.ArgumentParser(prog="python -m tools.dist", description=__doc__)
    parser.add_argument("directory", type=Path, nargs="?", default=ROOT / "dist")
    parser.add_argument("--tag", help="the Git tag of the release, which must name the version")
    parser.add_argument("--image", type=Path, action="append", default=[], help="from `docker save`; may be repeated")
    options = parser.parse_args(arguments)
    if options.tag not in (None, f"v{__version__}"):
        parser.error(f"the tag is {options.tag}, but gitops_ctl/__init__.py has the version {__version__}")
    images = {read_architecture(archive): archive for archive in options.image}
    if len(images) < len(options.image):
        parser.error("two images have the same architecture; give one for each")
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        for architecture, archive in images.items():
            add_image(archive, architecture, scratch)
        subprocess.run([UV, "build", "--quiet", "--no-create-gitignore", "--out-dir", scratch, ROOT], check=True)
        build_chart(scratch)
        write_json(scratch / f"gitops_ctl-{__version__}.cdx.json", build_sbom())
        sums = "".join(
            f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n" for path in sorted(scratch.iterdir())
        )
        options.directory.mkdir(parents=True, exist_ok=True)
        for path in scratch.iterdir():
            shutil.copy(path, options.directory)
    (options.directory / "SHA256SUMS").write_text(sums)
    print(sums, end="")


if __name__ == "__main__":
    main(sys.argv[1:])
