"""The background process that serves the lab's network controller, until SIGTERM."""

import asyncio
import importlib
import os
import signal
from pathlib import Path

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.core.tasks import run_loop
from gitops_ctl.lab.controllers.state import USERNAME, ControllerLab
from gitops_ctl.lab.simulators.controllers.server import ControllerSimulator
from gitops_ctl.server.state import hold_lock


def build_simulator(controller_type: str, directory: Path, sections: JsonObject) -> ControllerSimulator:
    """Return the simulator of a product, with the devices that `sections` names. `directory` keeps its CA."""
    product = importlib.import_module(f"gitops_ctl.lab.controllers.{controller_type.replace('-', '_')}")
    simulator: ControllerSimulator = product.build_simulator(directory, sections)
    return simulator


async def serve(lab: ControllerLab) -> None:
    """Serve the planned controller, on the port of the last start if that is free."""
    plan = lab.read_plan()
    simulator = build_simulator(plan.type, lab.tls, plan.sections)
    simulator.username = USERNAME
    simulator.password = lab.password_file.read_text().strip()

    async def forget_requests(_request: object) -> None:
        simulator.requests.clear()  # only tests read them, and a lab may run for weeks

    simulator.on_request = forget_requests
    stopped = asyncio.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        asyncio.get_running_loop().add_signal_handler(number, stopped.set)
    try:
        await simulator.start(plan.port)
    except OSError:
        await simulator.stop()
        await simulator.start()
    write_private(lab.url_file, simulator.url.encode())
    await stopped.wait()
    await simulator.stop()


if __name__ == "__main__":
    # It must outlive the terminal that started it.
    if os.getpgrp() != os.getpid():
        os.setsid()
    _lab = ControllerLab()
    with hold_lock(_lab.lock, busy=BlockedError("the lab is already running", code=ErrorCode.LOCAL_BUSY)):
        run_loop(serve(_lab))
