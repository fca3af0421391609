"""talosctl from conda-forge: the reference that the merging of machine configuration patches is tested against."""

import asyncio
import subprocess
import tempfile
from pathlib import Path

from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.programs.conda import CondaPackage, install_package

TALOSCTL = CondaPackage(
    "talosctl-1.12.6-hfc2019e_0.conda",
    "4a371913de786d5ec602f9431ec5710a81dc7f67d48ae23bd4ca284fd630bcff",
    26_517_253,
    ("bin/talosctl",),
)


def find_talosctl() -> Path:
    """Return the program, downloaded first if it is not in the cache."""
    return asyncio.run(install_package(TALOSCTL, progress=stderr_progress())) / "bin" / "talosctl"


def generate_config(talosctl: Path) -> bytes:
    """Return the configuration of a new control plane node."""
    arguments = ["north", "https://192.0.2.10:6443", "--output-types=controlplane", "--output=-"]
    command = [str(talosctl), "gen", "config", *arguments, "--with-docs=false", "--with-examples=false"]
    return subprocess.run(command, capture_output=True, check=True, timeout=60).stdout


def patch_config(talosctl: Path, config: bytes, patch: str) -> bytes | None:
    """Return the patched configuration, or None if talosctl refuses the patch."""
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "config.yaml").write_bytes(config)
        Path(directory, "patch.yaml").write_text(patch)
        command = [str(talosctl), "machineconfig", "patch", "config.yaml", "--patch=@patch.yaml"]
        done = subprocess.run(command, cwd=directory, capture_output=True, check=False, timeout=60)
    return done.stdout if done.returncode == 0 else None
