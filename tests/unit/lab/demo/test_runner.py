"""Running the steps of a demo."""

import asyncio
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.lab.demo.runner import finish_demo, run_steps

CLUSTER = SimpleNamespace(state=SimpleNamespace(kubectl="/somewhere/kubectl"), kubeconfig="/somewhere/config")
WORLD = cast(
    "Any",
    SimpleNamespace(cluster=CLUSTER, kinds="gsync", home=Path("/demo"), git=SimpleNamespace(checkout="/my clone")),
)


async def nothing() -> None:
    return


async def late() -> None:
    raise TerminalError("it did not come", code=ErrorCode.CHECK_ENDED, subject="/logs", hint="look there")


async def test_a_step_that_does_not_come_ends_the_demo_and_is_named() -> None:
    reported: list[str] = []
    with pytest.raises(TerminalError, match=r"^step 2, it comes: it did not come$") as caught:
        await run_steps([("it begins", nothing), ("it comes", late), ("it ends", nothing)], write_line=reported.append)
    assert reported == ["\n1. it begins", "\n2. it comes"]
    assert (caught.value.code, caught.value.subject, caught.value.hint) == (
        ErrorCode.CHECK_ENDED,
        "/logs",
        "look there",
    )


async def test_all_of_it_stays_until_a_user_ends_it() -> None:
    reported: list[str] = []
    staying = asyncio.create_task(finish_demo(WORLD, command="gitops-ctl demo", keep=True, write_line=reported.append))
    while len(reported) < 2:
        await asyncio.sleep(0)
    assert reported[0].startswith("\nStill running")
    assert "export KUBECONFIG=/somewhere/config" in reported[1]
    assert "/somewhere/kubectl get gsync -A" in reported[1]
    assert "gitops-ctl ui -C '/my clone'" in reported[1]
    assert "gitops-ctl down --directory /demo" in reported[1]
    assert not staying.done()
    staying.cancel()
    await asyncio.gather(staying, return_exceptions=True)
    assert len(reported) == 2
    await finish_demo(WORLD, command="gitops-ctl demo", keep=False, write_line=reported.append)
    assert "`gitops-ctl demo --keep`" in reported[2]
