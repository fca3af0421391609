"""Progress reporting for long builds: a bar on a terminal, plain lines elsewhere."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Protocol, TextIO

from gitops_ctl.core.clock import Clock, SystemClock


class ProgressDisplay(Protocol):
    """Receives the progress of one task."""

    def update(self, text: str, *, done: int = 0, total: int = 0) -> None:
        """Report the current step. `total` is 0 while it is unknown."""
        ...


class LineProgress:
    """Prints a line when the text changes, and otherwise at most every `interval_s`."""

    def __init__(self, stream: TextIO, *, clock: Clock | None = None, interval_s: float = 15.0) -> None:
        self._stream = stream
        self._clock = clock or SystemClock()
        self._interval_s = interval_s
        self._text = ""
        self._written_s = 0.0

    def update(self, text: str, *, done: int = 0, total: int = 0) -> None:
        now_s = self._clock.boot_s()
        if text == self._text and now_s - self._written_s < self._interval_s:
            return
        self._text = text
        self._written_s = now_s
        count = _format_count(done, total)
        print(f"{text} ({count})" if count else text, file=self._stream, flush=True)


@contextmanager
def open_progress(stream: TextIO) -> Iterator[ProgressDisplay]:
    """Yield a progress display on `stream`: a temporary bar on a terminal, and plain lines otherwise."""
    if not stream.isatty():
        yield LineProgress(stream)
        return
    from rich.console import Console  # noqa: PLC0415 - slow to import, only for terminals
    from rich.progress import BarColumn, TextColumn, TimeElapsedColumn  # noqa: PLC0415
    from rich.progress import Progress as Bar  # noqa: PLC0415

    columns = (TextColumn("{task.description}"), BarColumn(), TextColumn("{task.fields[count]}"), TimeElapsedColumn())
    with Bar(*columns, console=Console(file=stream), transient=True) as bar:
        task = bar.add_task("", total=None, count="")

        class _Shown:
            def update(self, text: str, *, done: int = 0, total: int = 0) -> None:
                bar.update(
                    task, description=text, completed=done, total=total or None, count=_format_count(done, total)
                )

        yield _Shown()


def _format_count(done: int, total: int) -> str:
    return f"{done} of {total}" if total else str(done) if done else ""


def stderr_progress() -> ProgressDisplay:
    """Return line-based progress on stderr, for background callers."""
    return LineProgress(sys.stderr)
