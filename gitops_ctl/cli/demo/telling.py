"""How every demo is told: numbered steps, each of which waits for what it claims, and at the end a look around for who wants one."""

import asyncio
import shutil
from collections.abc import Awaitable, Callable, Iterable
from typing import TypeVar

from gitops_ctl.cli.demo.stage import Stage, staged
from gitops_ctl.cli.demo.world import World
from gitops_ctl.core.errors import GitopsError, TerminalError

W = TypeVar("W", bound=World)
Step = tuple[str, Callable[[], Awaitable[None]]]
"""A title, and what makes it true."""


async def play(
    command: str,
    set_up: Callable[[Stage], Awaitable[W]],
    story: Callable[[W], Iterable[Step]],
    *,
    keep: bool,
    say: Callable[[str], None],
) -> None:
    """Set up a world, tell its story, and remove everything; a step fails when its claim does not come, so a demo is a test as well.

    Raises:
        GitopsError: a tool, disk or memory is short, something did not start or come, or the same demo runs already (LOCAL_BUSY).
    """
    async with staged(command.replace(" ", "-"), say=say) as stage:
        world = await set_up(stage)
        await tell(story(world), say=say)
        await farewell(world, command=f"gitops-ctl {command}", keep=keep, say=say)


async def tell(steps: Iterable[Step], *, say: Callable[[str], None]) -> None:
    """Tell the steps one after the other.

    Raises:
        TerminalError: something did not come; the message names the step, its subject a folder with the logs.
    """
    for number, (title, step) in enumerate(steps, start=1):
        say(f"\n{number}. {title}")
        try:
            await step()
        except GitopsError as error:
            message = f"step {number}, {title}: {error.message}"
            raise TerminalError(message, code=error.code, subject=error.subject, hint=error.hint) from error
    say("\nEverything came as it was claimed.")


async def farewell(world: World, *, command: str, keep: bool, say: Callable[[str], None]) -> None:
    """The end: with `keep` nothing stops before Ctrl-C."""
    if keep:
        kubectl = "kubectl" if shutil.which("kubectl") else world.cluster.state.kubectl
        say("\nStill running; Ctrl-C ends it.  In another terminal:")
        say(f"  export KUBECONFIG={world.cluster.kubeconfig}\n  {kubectl} get {world.kinds} -A")
        await asyncio.Event().wait()
    say(f"All of it is stopped and removed now.  `{command} --keep` leaves it running, to look around.")
