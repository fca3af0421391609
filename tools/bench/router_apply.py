"""One apply to one router, beside a bare ncclient transaction with the same XML. See `netconf_apply` for the sides.

The router is netconfd with Cisco's YANG if GITOPS_CTL_YANG_XR names the models, and otherwise the simulator.
"""

import asyncio
import os
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from lxml import etree

from gitops_ctl.devices.access.netconf.client import SshEndpoint
from gitops_ctl.devices.drivers.iosxr.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.drivers.iosxr.config.profile import XrProfile
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import decode_ownership
from gitops_ctl.devices.yang.tables.engine import render_configuration
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from tools.bench.figures import Figure, Report, Target
from tools.bench.netconf_apply import apply_with_ncclient, apply_with_transaction, write_private_key
from tools.conformance.iosxr import XrNetconfd, find_xr_modules
from tools.conformance.netconfd import BASE_NAMESPACE
from tools.conformance.plan_result import is_applied
from tools.conformance.yang_copies import copy_xr_for_netconfd


async def measure_router_apply(directory: Path, report: Report, *, counts: list[int], rounds: int) -> None:
    """Add a figure for each number of loopback interfaces."""
    with start_router() as (router, endpoint):
        write_private_key(directory, endpoint)
        for count in counts:
            ours, bare = await run_rounds(router, endpoint, build_configuration(count), directory, rounds)
            name = f"apply {count} interfaces to a router"
            note = "netconfd" if isinstance(router, XrNetconfd) else "simulator"
            report.add(Figure(name, "s", ours, bare, "bare ncclient", target=Target(1.3, of_ratio=True), note=note))


async def run_rounds(
    router: XrNetconfd | SimulatedRouter,
    endpoint: SshEndpoint,
    configuration: dict[str, Any],
    directory: Path,
    rounds: int,
) -> tuple[tuple[float, ...], tuple[float, ...]]:
    """Time both sides from a router without the interfaces, in alternating order, and check what each left there."""
    desired = render_configuration(configuration, XrProfile())
    plan = compute_plan(desired, CONFIG_DRIVER.parse(None, desired.mask, XrProfile()), decode_ownership(""))
    edit = CONFIG_DRIVER.build_edit(plan.edit)
    xml = etree.tostring(edit, encoding="unicode")
    removal = etree.Element(edit.tag)
    etree.SubElement(removal, edit[0].tag, {f"{{{BASE_NAMESPACE}}}operation": "remove"})
    ours: list[float] = []
    bare: list[float] = []
    for number in range(rounds):
        for seconds in (bare, ours) if number % 2 else (ours, bare):
            router.edit(removal)
            began = time.perf_counter()
            if seconds is ours:
                await apply_with_transaction(endpoint, configuration, CONFIG_DRIVER)
            else:
                await asyncio.to_thread(apply_with_ncclient, endpoint, xml, directory)
            seconds.append(time.perf_counter() - began)
            if not is_applied(plan, CONFIG_DRIVER.parse(router.read(), desired.mask, XrProfile())):
                raise RuntimeError("the router was not configured")
    return tuple(ours), tuple(bare)


def build_configuration(count: int) -> dict[str, Any]:
    loopbacks = [
        {
            "id": number,
            "description": f"service {number}",
            "ipv4": {"address": f"10.{number // 250}.{number % 250}.1", "mask": "255.255.255.255"},
        }
        for number in range(count)
    ]
    return {"interfaces": {"loopbacks": loopbacks}}


@contextmanager
def start_router() -> Iterator[tuple[XrNetconfd | SimulatedRouter, SshEndpoint]]:
    if yang := os.environ.get("GITOPS_CTL_YANG_XR"):
        with XrNetconfd(copy_xr_for_netconfd(find_xr_modules(Path(yang)))) as netconfd:
            yield netconfd, netconfd.endpoint
    else:
        with SwitchServer() as server:
            router = SimulatedRouter("edge-1", management=None)
            yield router, server.add(router)
