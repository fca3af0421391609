"""Run a demo as a series of numbered steps."""

import asyncio
import shlex
from collections.abc import Awaitable, Callable, Iterable

from gitops_ctl.core.errors import GitopsError, TerminalError
from gitops_ctl.lab.demo.driver import DemoDriver
from gitops_ctl.lab.demo.environment import DemoEnvironment, create_environment
from gitops_ctl.server.state import SystemDirectory

Step = tuple[str, Callable[[], Awaitable[None]]]
"""The title of a step, and the coroutine that performs and verifies it."""


async def run_demo[W: DemoDriver](
    command: str,
    set_up: Callable[[DemoEnvironment], Awaitable[W]],
    scenario: Callable[[W], Iterable[Step]],
    *,
    keep: bool,
    write_line: Callable[[str], None],
) -> None:
    """Set up a demo, run the steps of its scenario, and remove everything. With `keep`, wait for Ctrl-C before that.

    A step fails if its expected result does not appear, so each demo is also a test. `command` is the subcommand, such
    as `demo cni`.

    Raises:
        GitopsError: a tool, disk space or memory is missing, a component or step failed, or the demo is already running
            (LOCAL_BUSY).
    """
    async with create_environment(command.replace(" ", "-"), write_line=write_line) as env:
        demo = await set_up(env)
        await run_steps(scenario(demo), write_line=write_line)
        await finish_demo(demo, command=f"gitops-ctl {command}", keep=keep, write_line=write_line)


async def run_steps(steps: Iterable[Step], *, write_line: Callable[[str], None]) -> None:
    """Run a demo's steps in order, and print the number and title of each.

    Raises:
        TerminalError: a step failed. The message names it.
    """
    for number, (title, step) in enumerate(steps, start=1):
        write_line(f"\n{number}. {title}")
        try:
            await step()
        except GitopsError as error:
            message = f"step {number}, {title}: {error.message}"
            raise TerminalError(message, code=error.code, subject=error.subject, hint=error.hint) from error
    write_line("\nAll steps passed.")


async def finish_demo(demo: DemoDriver, *, command: str, keep: bool, write_line: Callable[[str], None]) -> None:
    """Print a demo's closing message. With `keep`, print commands to explore it instead, and wait until interrupted."""
    if keep:
        commands = (
            f"export KUBECONFIG={shlex.quote(str(demo.cluster.kubeconfig))}",
            f"gitops-ctl ui -C {shlex.quote(str(demo.git.checkout))}  # see it in a browser",
            "gitops-ctl status",
            f"{shlex.quote(demo.cluster.state.kubectl)} get {demo.kinds} -A",
            f"{SystemDirectory(demo.home).format_command('down')}  # stop and remove the demo",
        )
        write_line("\nStill running; press Ctrl-C to stop. In another terminal:")
        write_line("\n".join(f"  {line}" for line in commands))
        await asyncio.Event().wait()
    write_line(f"Everything is stopped and removed. Use `{command} --keep` to leave it running.")
