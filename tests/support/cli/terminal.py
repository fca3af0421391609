"""Type commands as a user does, each in a process of its own.

    terminal = open_terminal(home)
    terminal.run("commit", "--yes").out                # the arguments of gitops-ctl
    terminal.enter("git pull && gitops-ctl follow")    # a line of the shell, as a page of the manual has it

A plain `gitops-ctl` command is forked from a process that has imported the product. With `programs`, such as those of
the installed wheel, every command starts afresh.
"""

import json
import os
import pty
import re
import shlex
import subprocess
import sys
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from multiprocessing.connection import Connection
from pathlib import Path
from tempfile import TemporaryFile
from typing import IO, Any

from gitops_ctl.cli import main
from gitops_ctl.server.programs.cache import get_programs_cache
from tests.support.runner.forks import ForkedCall

PROGRAM = "gitops-ctl"
YES = {r"\[y/N\]: ": "y"}

_NEEDS_SHELL = re.compile(r"[|&;<>()$`*?{}\[\]\n]")
_PERSONAL_VARIABLES = re.compile(r"XDG_\w+|GIT_(?!SSL_|EXEC_PATH)\w+|KUBECONFIG|SSH_AUTH_SOCK")


@dataclass(frozen=True)
class CommandResult:
    """The exit code and output of a command."""

    code: int
    out: str
    err: str

    @property
    def json(self) -> Any:
        return json.loads(self.out)


@dataclass
class Terminal:
    """A shell in one directory. Without `answers` or `typed`, a command has no input, as in a script.

    Attributes:
        answers: what the user types when the output ends with each pattern. The output then goes to a pseudo-terminal,
            so all of it is in `out`.
        typed: what the user has typed before each command asks. A password prompt discards that.
        is_forked: whether plain `gitops-ctl` commands are forked, or else found on the PATH.
        transcript: all output so far.
    """

    directory: Path
    environment: dict[str, str]
    answers: Mapping[str, str] | None = None
    typed: str | None = None
    is_forked: bool = True
    timeout_s: float | None = None
    transcript: str = field(default="", repr=False)

    def run(self, *arguments: str, code: int | None = 0, environment: Mapping[str, str] = {}) -> CommandResult:
        """Run gitops-ctl with these arguments."""
        return self.execute(PROGRAM, *arguments, code=code, environment=environment)

    def enter(self, line: str, *, code: int | None = 0) -> str:
        """Run a line of the shell, and return its output. A comment `# fails` or `# exits with N` sets `code`."""
        if comment := re.search(r"  # (?:fails|exits with (\d+))", line):
            code = int(comment[1] or 1)

        done = self.execute(*self._split(line), code=code)
        return done.out + done.err

    def execute(self, *argv: str, code: int | None = 0, environment: Mapping[str, str] = {}) -> CommandResult:
        """Run any program, and require the exit code unless it is None."""
        print(f"$ {shlex.join(argv)}", flush=True)
        variables = {**self.environment, **environment}
        is_interactive = self.answers is not None
        done = self._run_with_answers(argv, variables) if is_interactive else self._run_captured(argv, variables)

        self.transcript += done.out + done.err
        assert code in (None, done.code), f"{shlex.join(argv)} exited with {done.code}\n{done.out}{done.err}"
        return done

    def _split(self, line: str) -> list[str]:
        """Leave the shell out where a command can be forked."""
        if not self.is_forked or not line.startswith(f"{PROGRAM} ") or _NEEDS_SHELL.search(line):
            return ["bash", "-c", line]
        words = shlex.split(line, comments=True)
        return [self.environment["HOME"] + word[1:] if word.startswith("~/") else word for word in words]

    def _run_captured(self, argv: Sequence[str], variables: Mapping[str, str]) -> CommandResult:
        with ExitStack() as stack:
            if self.typed is None:
                stdin = stack.enter_context(Path(os.devnull).open("rb"))
            else:
                keyboard, stdin = _open_pty(stack)
                keyboard.write(self.typed.encode())
            out = stack.enter_context(TemporaryFile())
            err = stack.enter_context(TemporaryFile())

            process = self._start(stack, argv, variables, (stdin, out, err))
            try:
                code = process.wait(self.timeout_s)
            finally:
                texts = [_read_file(out), _read_file(err)]
                print(*texts, sep="", flush=True)
        return CommandResult(code, *texts)

    def _run_with_answers(self, argv: Sequence[str], variables: Mapping[str, str]) -> CommandResult:
        shown = b""
        with ExitStack() as stack:
            keyboard, screen = _open_pty(stack)
            process = self._start(stack, argv, variables, (screen, screen, screen))
            screen.close()

            try:
                while data := _read_screen(keyboard):
                    shown += data
                    self._answer(keyboard, shown.rpartition(b"\n")[2].decode(errors="replace"))
                code = process.wait(self.timeout_s)
            finally:
                print(shown.decode(errors="replace"), flush=True)
        return CommandResult(code, shown.decode().replace("\r\n", "\n"), "")

    def _answer(self, keyboard: IO[bytes], last_line: str) -> None:
        for prompt, answer in (self.answers or {}).items():
            if re.search(f"(?:{prompt})$", last_line):
                keyboard.write(f"{answer}\n".encode())

    def _start(
        self, stack: ExitStack, argv: Sequence[str], variables: Mapping[str, str], streams: Sequence[IO[bytes]]
    ) -> ForkedCall | subprocess.Popen[bytes]:
        """Start a process in a session of its own. It is killed at the end of `stack`."""
        process: ForkedCall | subprocess.Popen[bytes]
        if self.is_forked and argv[0] == PROGRAM:
            # Only as connections do descriptors reach a child of the fork server.
            with ExitStack() as copies:
                passed = [copies.enter_context(Connection(os.dup(stream.fileno()))) for stream in streams]
                process = ForkedCall(_run_program, argv[1:], self.directory, variables, passed)
        else:
            named = dict(zip(("stdin", "stdout", "stderr"), streams, strict=True))
            process = subprocess.Popen(argv, cwd=self.directory, env=variables, start_new_session=True, **named)

        stack.callback(process.wait)
        stack.callback(process.kill)
        return process


def open_terminal(home: Path, directory: str = "network", *, programs: Path | None = None, **options: Any) -> Terminal:
    """Return the terminal of a user without any settings, in a directory of their home, which is created."""
    (home / directory).mkdir(parents=True, exist_ok=True)
    environment = {name: value for name, value in os.environ.items() if not _PERSONAL_VARIABLES.fullmatch(name)}
    environment |= {
        "HOME": str(home),
        "PATH": f"{programs or Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}",
        "GIT_CONFIG_NOSYSTEM": "1",
        "GIT_EDITOR": "true",
        "GIT_PAGER": "cat",
        "TERM": "dumb",
        "COLUMNS": "200",
        # The downloaded programs, and the mirror that they come from, are those of the real user.
        "XDG_CACHE_HOME": str(get_programs_cache().parents[1]),
        "CONDARC": os.environ.get("CONDARC") or str(Path.home() / ".condarc"),
    }
    return Terminal(home / directory, environment, is_forked=programs is None, **options)


def _open_pty(stack: ExitStack) -> tuple[IO[bytes], IO[bytes]]:
    """Return the user's end and the command's end of a pseudo-terminal."""
    ours, theirs = (stack.enter_context(os.fdopen(end, "r+b", buffering=0)) for end in pty.openpty())
    return ours, theirs


def _read_screen(keyboard: IO[bytes]) -> bytes:
    with suppress(OSError):  # how Linux reports that the command has closed the terminal
        return keyboard.read(65536)
    return b""


def _read_file(file: IO[bytes]) -> str:
    size = os.fstat(file.fileno()).st_size
    return os.pread(file.fileno(), size, 0).decode(errors="replace")


def _run_program(
    arguments: Sequence[str], directory: Path, variables: Mapping[str, str], streams: Sequence[Connection]
) -> None:
    os.setsid()
    os.environ.clear()
    os.environ.update(variables)
    os.chdir(directory)
    for number, stream in enumerate(streams):
        os.dup2(stream.fileno(), number)
        stream.close()

    # The streams of the fork server remember their buffering, and that they can seek.
    sys.stdout = os.fdopen(1, "w", closefd=False)
    sys.stderr = os.fdopen(2, "w", buffering=1, errors="backslashreplace", closefd=False)
    with open(0, closefd=False) as sys.stdin:
        sys.exit(main.run(arguments))
