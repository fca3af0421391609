"""Build Go programs once per user, into a directory named after their inputs.

    CACHE/gitops-ctl/peers/
      NAME-<hash of go.mod, go.sum, flags>-<Go version>/PROGRAM
      lock       held by the process that builds
      progress   its current step, for processes that wait
      tmp/       its work directory; emptied by the next builder

Each finished program is moved into place atomically. An interrupted build therefore resumes with the next program, and
a file in the cache is always complete.
"""

import fcntl
import json
import os
import shutil
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import IO

from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.core.system.private_file import replace_file
from gitops_ctl.server.programs.cache import get_programs_cache
from gitops_ctl.server.programs.golang import GoTool, build_program, ensure_go, inspect_go
from gitops_ctl.server.programs.recipes import Recipe
from gitops_ctl.server.programs.resources import get_free_memory, require_disk, require_memory

_POLL_S = 0.5


class ProgramBuilder:
    """Builds Go programs into a per-user cache and returns their paths. Cached programs are not built again."""

    def __init__(self, *, progress: ProgressDisplay, cache: Path | None = None, clock: Clock | None = None) -> None:
        self._cache = cache or get_programs_cache()
        self._progress = progress
        self._clock = clock or SystemClock()
        self._progress_file = self._cache / "progress"

    async def ensure_programs(self, recipes: tuple[Recipe, ...]) -> Mapping[str, Path]:
        """Build the recipes' Go programs unless they are cached, and return all their paths by program name.

        Raises:
            GitopsError: Go, disk space or memory is missing (TOOL_MISSING, DISK_SHORT, MEMORY_SHORT), or a build
                failed.
        """
        if built := self.find_built(recipes):
            return built
        go = await inspect_go(await ensure_go(progress=self._progress), directory=recipes[0].directory)
        directories = {recipe: self._cache / f"{recipe.key()}-{go.version}" for recipe in recipes}
        if _list_missing(directories):
            self._require_resources(go, directories)
            await self._build_with_lock(go, directories)
        return _map_paths(directories)

    def find_built(self, recipes: tuple[Recipe, ...]) -> Mapping[str, Path]:
        """Return the paths of the recipes' programs by name, or an empty mapping unless all are cached.

        It does not matter which Go version built them.
        """
        paths: dict[str, Path] = {}
        for recipe in recipes:
            complete = [
                directory
                for directory in sorted(self._cache.glob(f"{recipe.key()}-*"))
                if not _list_missing({recipe: directory})
            ]
            if not complete:
                return {}
            paths |= _map_paths({recipe: complete[-1]})
        return paths

    def _require_resources(self, go: GoTool, directories: Mapping[Recipe, Path]) -> None:
        recipes = {recipe for recipe, _ in _list_missing(directories)}
        _require_compiler(recipes)
        paths = (self._cache, go.build_cache, go.module_cache)
        require_disk(paths, needed=max(recipe.disk_bytes for recipe in recipes))
        require_memory(get_free_memory(), needed=max(recipe.memory_bytes for recipe in recipes))

    async def _build_missing(self, go: GoTool, directories: Mapping[Recipe, Path]) -> None:
        # Check again: the previous lock holder may have built them.
        missing = _list_missing(directories)
        temporary = self._cache / "tmp"
        shutil.rmtree(temporary, ignore_errors=True)
        for number, (recipe, program) in enumerate(missing, start=1):
            temporary.mkdir(parents=True, exist_ok=True)
            prefix = f"building {number} of {len(missing)}, " if len(missing) > 1 else "building "

            def report(text: str, done: int, total: int, prefix: str = prefix) -> None:
                self._report(prefix + text, done, total)

            report(f"{program}: reading its modules", 0, 0)
            output = temporary / program
            await build_program(go, recipe, program=program, output=output, temporary=temporary, report=report)
            directories[recipe].mkdir(parents=True, exist_ok=True)
            output.replace(directories[recipe] / program)
            shutil.rmtree(temporary, ignore_errors=True)

    async def _build_with_lock(self, go: GoTool, directories: Mapping[Recipe, Path]) -> None:
        """Build the missing programs under the cache's lock. While another process holds it, show its progress."""
        self._cache.mkdir(parents=True, exist_ok=True)
        with (self._cache / "lock").open("ab") as stream:
            while not _try_lock(stream):
                if not _list_missing(directories):
                    return
                self._report_other_process()
                await self._clock.sleep(_POLL_S)
            try:
                await self._build_missing(go, directories)
            finally:
                self._progress_file.unlink(missing_ok=True)

    def _report(self, text: str, done: int, total: int) -> None:
        self._progress.update(text, done=done, total=total)
        replace_file(self._progress_file, json.dumps([text, done, total]).encode())

    def _report_other_process(self) -> None:
        text = "starting"
        done = 0
        total = 0
        with suppress(OSError, ValueError):
            text, done, total = json.loads(self._progress_file.read_bytes())
        self._progress.update(f"waiting for another process: {text}", done=done, total=total)


def _require_compiler(recipes: Iterable[Recipe]) -> None:
    """Raise BlockedError if a recipe needs a C compiler and none is installed.

    This is checked before the build, because Go's error does not say how to install one.
    """
    compiler = os.environ.get("CC") or "gcc"
    needing = [recipe.name for recipe in recipes if recipe.needs_c]
    if needing and shutil.which(compiler.split()[0]) is None:
        raise BlockedError(
            f"building {', '.join(needing)} requires {compiler}, which is not installed",
            code=ErrorCode.TOOL_MISSING,
            hint="apt-get install gcc libc6-dev, or dnf install gcc glibc-devel",
        )


def _try_lock(stream: IO[bytes]) -> bool:
    try:
        fcntl.flock(stream, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def _list_missing(directories: Mapping[Recipe, Path]) -> list[tuple[Recipe, str]]:
    return [
        (recipe, program)
        for recipe, directory in directories.items()
        for program in recipe.programs
        if not (directory / program).is_file()
    ]


def _map_paths(directories: Mapping[Recipe, Path]) -> dict[str, Path]:
    return {program: directory / program for recipe, directory in directories.items() for program in recipe.programs}
