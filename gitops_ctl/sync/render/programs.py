"""Locate and run `kustomize`, `helm` and Jsonnet, and turn their failures into errors.

A failed program may quote any input, so the values of Secrets are removed from its message (guarantee 9).
"""

import base64
import re
import signal
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Final

from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_objects, get_str
from gitops_ctl.core.libraries import JSONNET_LIBRARY
from gitops_ctl.core.redact import REDACTED, redact_text
from gitops_ctl.core.sandbox.child import ChildOutput
from gitops_ctl.core.sandbox.commands import DiskLimitError
from gitops_ctl.core.sandbox.interpreter import build_python_argv
from gitops_ctl.core.sandbox.limits import ProgramLimits
from gitops_ctl.core.sandbox.memory_budget import BudgetExceededError, MemoryBudget, RemoteBudget
from gitops_ctl.core.sandbox.program import MemoryLimitError, OutputTooLargeError, run_program
from gitops_ctl.core.secret_names import is_secret_name
from gitops_ctl.documents.loader import split_texts
from gitops_ctl.documents.parsing.yaml_parser import ParseLimits, parse_yaml
from gitops_ctl.sync.render.errors import build_render_error
from gitops_ctl.sync.render.workspace import REPOSITORY

KUSTOMIZE: Final = "kustomize"
HELM: Final = "helm"
JSONNET: Final = "jsonnet"
"""A library, which runs in a child interpreter. Its first argument is the module to run."""
PROGRAM_DIRECTORY: Final = Path(sys.prefix) / "libexec" / "gitops-ctl"
"""Where the image has the programs."""

_MAX_MESSAGE: Final = 900
_OUT_OF_MEMORY: Final = re.compile(
    r"^(fatal error|runtime(/cgo)?): "
    r".*(out of memory|cannot allocate|failed to (create|reserve)|pthread_create|stack)",
    re.MULTILINE,
)

ProgramLocator = Callable[[str], Path]
"""Returns the file of a program, or raises a GitopsError. It may block, and is never called in an event loop."""
_MAX_FILE_BYTES: Final = 2**20
_MIN_INSIDE_WORDS: Final = 6
"""Minimum length of a value that is hidden even inside a word. Hiding shorter ones makes a message unreadable."""
_QUOTED_INPUT: Final = re.compile(
    r"(?<=literal sources )\[.*\](?=: )|(?<=literal source )\S+|(?<=cannot unmarshal !!str )`.*?`"
    r"|(?<=\bdata:)map\[.*\]|(?<=\bstringData:)map\[.*\]|\[\d+(?: \d+){3,}\]"
)
"""How Kustomize and Go quote what they could not read, also in part or as a list of bytes."""
_QUOTED_PATCH: Final = re.compile(r"(?<=with config: )`.*`(?=: )|(?<=\[patch: )\".*\"", re.DOTALL)
"""Matches an unparsable patch in an error. It is quoted whole, and its values cannot be told from the rest."""


def find_installed(name: str) -> Path:
    """Return the path of a program in `PROGRAM_DIRECTORY`. Raise Refused if it is not installed there."""
    if not (PROGRAM_DIRECTORY / name).is_file():
        raise build_render_error(f"{name} is not installed", hint=f"put it into {PROGRAM_DIRECTORY}")
    return PROGRAM_DIRECTORY / name


@dataclass(frozen=True, slots=True)
class Programs:
    """Runs Helm, Kustomize or Jsonnet in a workspace directory, within limits on time, memory and output."""

    locate: ProgramLocator = find_installed
    limits: ProgramLimits = field(default_factory=ProgramLimits)
    budget: MemoryBudget | RemoteBudget = field(default_factory=MemoryBudget)

    def run(self, name: str, arguments: Sequence[str], *, root: Path) -> bytes:
        """Run `helm`, `kustomize` or `jsonnet`, confined to the directory `root`, and return its stdout.

        Raises:
            Refused: RENDER_FAILED, with the program's message, or LIBRARY_MISSING.
        """
        if name == JSONNET:
            JSONNET_LIBRARY.require("spec.render.jsonnet")
            python, *arguments = build_python_argv(*arguments)
            program = Path(python)
        else:
            program = self.locate(name)
        return self.supervise(name, partial(self._run_once, program, arguments, root), root=root)

    def supervise(
        self, name: str, attempt: Callable[[Callable[[int], None]], ChildOutput], *, root: Path, hint: str = ""
    ) -> bytes:
        """Call `attempt` within the shared memory budget and return its stdout. Raise Refused if it fails.

        `attempt` gets the function to which it reports its memory. If the budget stops it, it is repeated with
        priority.
        """
        try:
            try:
                with self.budget.enter() as report:
                    output = attempt(report)
            except BudgetExceededError:  # the result must not depend on what else was running
                with self.budget.enter(has_priority=True) as report:
                    output = attempt(report)
        except TimeoutError:
            raise build_render_error(f"{name} did not finish within {self.limits.timeout_s:g} s") from None
        except OutputTooLargeError:
            raise build_render_error(f"{name} wrote more than {self.limits.output_bytes / 2**20:g} MiB") from None
        except DiskLimitError:
            raise build_render_error(f"{name} stored more than {self.limits.disk_bytes / 2**20:g} MiB") from None
        except MemoryLimitError:
            raise build_render_error(f"{name}: {self._describe_memory_limit()}") from None
        if output.returncode:
            raise build_render_error(f"{name}: {self._describe_failure(output, root)}", hint=hint)
        return output.stdout

    def _run_once(
        self, program: Path, arguments: Sequence[str], root: Path, report: Callable[[int], None]
    ) -> ChildOutput:
        environment = {
            "HOME": str(root / "home"),
            "PATH": str(root / "home"),
            "TMPDIR": str(root / "home"),
            "GOMEMLIMIT": str(self.limits.memory_bytes // 2),
            "GOMAXPROCS": "2",
            "HELM_NO_PLUGINS": "1",
        }
        return run_program(
            program, arguments, directory=root, environment=environment, limits=self.limits, report_memory=report
        )

    def _describe_memory_limit(self) -> str:
        return f"out of memory at the limit of {self.limits.memory_bytes // 2**20} MiB"

    def _describe_failure(self, output: ChildOutput, root: Path) -> str:
        text = output.stderr.decode(errors="replace")
        if _OUT_OF_MEMORY.search(text):
            return self._describe_memory_limit()
        if output.returncode == -signal.SIGKILL:
            return "killed, probably at the memory limit of the container"
        text = text.partition("\ngoroutine ")[0].partition("\nUse --debug flag")[0]
        text = f"\n{text}".partition("\nError: ")[2] or text
        text = text.replace(f"{root}/{REPOSITORY}/", "").replace(f"{root}/", "")
        text = redact_inputs(text, root)
        words = redact_text(" ".join("".join(char if char.isprintable() else " " for char in text).split()))
        # Both programs wrap errors, so the cause is at the end.
        if len(words) > _MAX_MESSAGE:
            words = f"{truncate(words, limit=_MAX_MESSAGE // 3)} {words[-2 * _MAX_MESSAGE // 3 :]}"
        return words or f"exited with code {output.returncode}"


def redact_inputs(message: str, root: Path) -> str:
    """Return a program's message without the secret values of the files under `root`."""
    if "Secret" in message or "stringData" in message:
        message = _QUOTED_PATCH.sub(REDACTED, message)
    lines = {line.strip() for value in _list_file_values(root) for line in value.splitlines()} - {""}
    message = redact_text(message, known=tuple(line for line in lines if len(line) >= _MIN_INSIDE_WORDS))
    if short := sorted((line for line in lines if len(line) < _MIN_INSIDE_WORDS), key=len, reverse=True):
        message = re.sub(rf"(?<![\w./-])(?:{'|'.join(map(re.escape, short))})(?![\w/-])", REDACTED, message)
    return _QUOTED_INPUT.sub(REDACTED, message)


def _list_file_values(root: Path) -> Iterator[str]:
    for file in root.rglob("*"):
        if not file.is_symlink() and (data := _read(file, root)):
            for value in _parse(data):
                yield from _list_values(value, file.parent, root, is_secret=False)


def _read(file: Path, root: Path) -> bytes:
    with suppress(OSError, ValueError):
        if file.resolve().is_relative_to(root) and file.is_file() and file.stat().st_size <= _MAX_FILE_BYTES:
            return file.read_bytes()
    return b""


def _parse(data: bytes) -> Iterator[JsonValue]:
    limits = ParseLimits(size=16 * len(data) + 2**16)
    return (parse_yaml(text, limits=limits, relaxed=True).value for text in split_texts(data))


def _list_values(value: JsonValue, directory: Path, root: Path, *, is_secret: bool) -> Iterator[str]:
    if isinstance(value, Mapping):
        yield from _list_mapping_values(value, directory, root, is_secret=is_secret)
    elif isinstance(value, list | tuple):
        for child in value:
            yield from _list_values(child, directory, root, is_secret=is_secret)
    elif is_secret and value is not None and not isinstance(value, bool):
        yield str(value)
        with suppress(ValueError):
            yield base64.b64decode(str(value), validate=True).decode()
    elif isinstance(value, str) and ("Secret" in value or "stringData" in value):
        for inline in _parse(value.encode()):
            if isinstance(inline, Mapping | list):
                yield from _list_values(inline, directory, root, is_secret=False)


def _list_mapping_values(value: JsonObject, directory: Path, root: Path, *, is_secret: bool) -> Iterator[str]:
    for generator in get_objects(value, "secretGenerator"):
        yield from _list_generated(generator, directory, root)
    if get_str(value, "target", "kind") == "Secret":
        yield from _list_values(list(_list_patched(value, directory, root)), directory, root, is_secret=True)
    for key, child in value.items():
        is_data = key == "stringData" or (key == "data" and value.get("kind") == "Secret")
        is_named = is_secret_name(key) and not isinstance(child, Mapping | list)
        yield from _list_values(child, directory, root, is_secret=is_secret or is_data or is_named)


def _list_patched(entry: JsonObject, directory: Path, root: Path) -> Iterator[JsonValue]:
    """Yield what the operations of a JSON patch or a strategic merge patch set."""
    for patch in _parse(get_str(entry, "patch").encode() or _read(directory / get_str(entry, "path"), root)):
        for operation in patch if isinstance(patch, list) else [patch]:
            if isinstance(operation, Mapping):
                yield from (operation.get(name) for name in ("value", "data"))


def _list_generated(generator: JsonObject, directory: Path, root: Path) -> Iterator[str]:
    """Yield the secret values of a `secretGenerator`, for redaction. A line without `=` is yielded whole."""
    pairs = [str(item) for item in get_list(generator, "literals")]
    for name in (*get_list(generator, "envs"), get_str(generator, "env")):
        pairs += _read(directory / str(name), root).decode(errors="replace").splitlines()
    yield from (pair.partition("=")[2].strip("\"'") or pair for pair in pairs)
    for source in get_list(generator, "files"):
        yield _read(directory / str(source).rpartition("=")[2], root).decode(errors="replace")
