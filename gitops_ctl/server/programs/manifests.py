"""Fetch manifests of other projects from their pinned Go modules into the user's cache.

The go.sum next to each go.mod pins their content.
"""

import asyncio
import hashlib
import os
import shutil
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.programs.cache import get_programs_cache
from gitops_ctl.server.programs.golang import ensure_go, run_go


@dataclass(frozen=True, slots=True)
class ModuleFiles:
    """Files of one Go module. `patterns` are relative to its root; `directory` holds go.mod and go.sum."""

    directory: Path
    module: str
    version: str
    patterns: tuple[str, ...]

    @property
    def patterns_key(self) -> str:
        """A hash of the patterns, so that each selection from a module gets its own directory."""
        return hashlib.sha256("\0".join(self.patterns).encode()).hexdigest()[:8]


async def fetch_module_files(module_files: ModuleFiles) -> Mapping[str, Path]:
    """Download the selected files of a Go module unless they are cached, and return the local paths of the YAML files.

    The result is keyed and sorted by each file's path in the module.

    Raises:
        GitopsError: Go or the module cannot be downloaded.
    """
    target = await fetch_module_directory(module_files)
    files = await asyncio.to_thread(lambda: sorted(target.rglob("*.yaml")))
    return {str(path.relative_to(target)): path for path in files}


async def fetch_module_directory(module_files: ModuleFiles) -> Path:
    """Return the cache directory with the selected files of a Go module, downloading the module on first use.

    Raises:
        GitopsError: Go or the module cannot be downloaded.
    """
    target = (
        get_programs_cache()
        / f"manifests-{module_files.directory.name}-{module_files.version}-{module_files.patterns_key}"
    )
    if not await asyncio.to_thread(target.is_dir):
        root = await _download_module(module_files)
        await asyncio.to_thread(_copy, module_files.patterns, root, target)
    return target


async def _download_module(module_files: ModuleFiles) -> Path:
    go = await ensure_go(progress=stderr_progress())
    await run_go(go, "mod", "download", module_files.module, directory=module_files.directory)
    root = await run_go(go, "list", "-m", "-f", "{{.Dir}}", module_files.module, directory=module_files.directory)
    return Path(root.strip())


def _copy(patterns: tuple[str, ...], root: Path, target: Path) -> None:
    temporary = target.with_name(f".{target.name}.{os.getpid()}")
    try:
        for pattern in patterns:
            for source in root.glob(pattern):
                if source.name != "kustomization.yaml" and source.is_file():
                    copy = temporary / source.relative_to(root)
                    copy.parent.mkdir(parents=True, exist_ok=True)
                    shutil.copyfile(source, copy)
        temporary.rename(target)
    except OSError:
        shutil.rmtree(temporary, ignore_errors=True)
        if not target.is_dir():  # otherwise another process was faster, and its files are the same
            raise
