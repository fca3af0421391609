"""Run kube-scheduler only while a Pod waits for a Node.

On a server that happens with the first device, at an upgrade, and when an application goes to a switch. In between,
the scheduler would only hold memory. It keeps no state of its own, so stopping it loses nothing, and a new Pod waits
about a second longer. A Pod that fits no Node keeps it running.
"""

import asyncio
from collections.abc import Callable
from typing import Final

from gitops_ctl.core.periodic import wait_for_event
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import POD
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.server.processes import ProcessExit, ProcessGroup, ProcessSpec, cancel_task

IDLE_S: Final = 60.0
"""Pods come in bursts, so the scheduler stays for this long after the last one."""


async def run_on_demand(
    client: KubeClient, group: ProcessGroup, *, spec: ProcessSpec, on_restart: Callable[[ProcessExit], None]
) -> None:
    """Run kube-scheduler while Pods wait for a Node, and stop it after a minute without any, until cancelled.

    `spec` is its process, the only one of `group`. `on_restart` is called if it exited and was restarted.
    """
    changed = asyncio.Event()
    waiting = Informer(
        client, POD, trim=lambda _: True, field_selector="spec.nodeName=,status.phase=Pending", metadata_only=True
    )
    waiting.add_handler(lambda _: changed.set())

    async def wait_until_idle() -> None:
        while changed.is_set() or len(waiting.cache):
            changed.clear()
            await wait_for_event(changed, clock=client.clock, timeout_s=IDLE_S)

    changed.set()
    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(waiting.run())
        while await changed.wait():
            if not group.pids:
                await group.spawn(spec)
            keeping = tasks.create_task(group.keep_running(clock=client.clock, on_restart=on_restart))
            await wait_until_idle()
            await cancel_task(keeping)
            await group.stop()
