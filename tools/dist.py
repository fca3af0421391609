"""`python -m tools.dist [DIRECTORY]`: build the sdist, wheel, chart and SBOM, with their checksums."""

import asyncio
import hashlib
import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from gitops_ctl import __version__
from gitops_ctl.local.programs.conda import HELM_PACKAGES, KUSTOMIZE_PACKAGE, CondaPackage, install_package
from gitops_ctl.local.progress import stderr_progress

ROOT = Path(__file__).parents[1]
UV = ROOT / ".uv/bin/uv"
HELM_PACKAGE = HELM_PACKAGES[max(HELM_PACKAGES)]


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


def main(directory: Path) -> None:
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        subprocess.run([UV, "build", "--quiet", "--no-create-gitignore", "--out-dir", scratch, ROOT], check=True)
        build_chart(scratch)
        (scratch / f"gitops_ctl-{__version__}.cdx.json").write_text(json.dumps(build_sbom(), indent=2) + "\n")
        sums = "".join(
            f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n" for path in sorted(scratch.iterdir())
        )
        directory.mkdir(parents=True, exist_ok=True)
        for path in scratch.iterdir():
            shutil.copy(path, directory)
    (directory / "SHA256SUMS").write_text(sums)
    print(sums, end="")


if __name__ == "__main__":
    main(Path(sys.argv[1]) if sys.argv[1:] else ROOT / "dist")
