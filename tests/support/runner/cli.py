"""Run one gitops-ctl command from an asynchronous test, with the environment of the test."""

import asyncio
import os
from collections.abc import Mapping
from pathlib import Path

from tests.support.cli.terminal import CommandResult, Terminal

_TIMEOUT_S = 120


async def run_cli(
    *arguments: str,
    kubeconfig: Path | None = None,
    cwd: Path | None = None,
    typed: str | None = None,
    environment: Mapping[str, str] | None = None,
) -> CommandResult:
    """Return the result, whatever its exit code. With `typed`, the input is a terminal."""
    named = {"KUBECONFIG": str(kubeconfig)} if kubeconfig is not None else {}
    variables = {**os.environ, **named, **(environment or {})}
    terminal = Terminal(cwd or Path.cwd(), variables, typed=typed, timeout_s=_TIMEOUT_S)
    return await asyncio.to_thread(terminal.run, *arguments, code=None)
