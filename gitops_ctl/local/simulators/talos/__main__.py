"""`python -m gitops_ctl.local.simulators.talos`: one machine, until it is ended.  It prints `ready` when it answers."""

import argparse
import asyncio
import signal
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import grpc
from aiohttp import web

from gitops_ctl.local.simulators.talos.admin import Admin
from gitops_ctl.local.simulators.talos.controller import control
from gitops_ctl.local.simulators.talos.cosi import StateService
from gitops_ctl.local.simulators.talos.faults import Faults
from gitops_ctl.local.simulators.talos.forwarding import Forwarding
from gitops_ctl.local.simulators.talos.front import Front
from gitops_ctl.local.simulators.talos.machine import Machine
from gitops_ctl.local.simulators.talos.service import MachineService
from gitops_ctl.local.simulators.talos.state import StateFile
from gitops_ctl.netpb.cosi import state_pb2_grpc
from gitops_ctl.netpb.talos.machine import machine_pb2_grpc

_LARGEST = 32 * 2**20


async def serve(arguments: argparse.Namespace) -> None:
    """Be the machine."""
    machine = Machine(StateFile.load(arguments.state))
    forwarding = Forwarding()
    server = grpc.aio.server(
        interceptors=[forwarding],
        options=[("grpc.max_receive_message_length", _LARGEST), ("grpc.max_send_message_length", _LARGEST)],
    )
    front = Front(
        ca=arguments.ca,
        certificate=arguments.certificate,
        key=arguments.key,
        inner_port=server.add_insecure_port("127.0.0.1:0"),
    )
    faults = Faults(front.cut)
    service = MachineService(machine, front=front, faults=faults, kubeconfig=arguments.kubeconfig)
    machine_pb2_grpc.add_MachineServiceServicer_to_server(service, server)
    state_pb2_grpc.add_StateServicer_to_server(StateService(machine, front=front, faults=faults), server)
    await server.start()
    await front.start(*_address(arguments.listen))
    runner = web.AppRunner(
        Admin(machine, front=front, faults=faults, service=service, forwarding=forwarding).application()
    )
    await runner.setup()
    await web.TCPSite(runner, *_address(arguments.admin)).start()
    controller = asyncio.create_task(_controlled(machine, arguments.kubeconfig))
    print("ready", flush=True)
    end = asyncio.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        asyncio.get_running_loop().add_signal_handler(number, end.set)
    tasks = {asyncio.create_task(end.wait()), controller}
    await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    for task in tasks:
        task.cancel()
    with suppress(asyncio.CancelledError):
        await controller
    front.cut()
    await runner.cleanup()
    await server.stop(grace=None)


async def _controlled(machine: Machine, kubeconfig: Path | None) -> None:
    if kubeconfig is None:
        await asyncio.Event().wait()
    else:
        await control(machine, kubeconfig)


def _address(text: str) -> tuple[str, int]:
    host, _, port = text.rpartition(":")
    return host, int(port)


def main(argv: Sequence[str] | None = None) -> int:
    """The program."""
    parser = argparse.ArgumentParser(prog="python -m gitops_ctl.local.simulators.talos")
    parser.add_argument("--state", type=Path, required=True)
    parser.add_argument("--listen", required=True, help="HOST:PORT of the Talos API")
    parser.add_argument("--admin", required=True, help="HOST:PORT of the tests' side")
    parser.add_argument("--ca", type=Path, required=True)
    parser.add_argument("--certificate", type=Path, required=True)
    parser.add_argument("--key", type=Path, required=True)
    parser.add_argument(
        "--kubeconfig", type=Path, help="administrator of the target cluster; without it nothing is created"
    )
    asyncio.run(serve(parser.parse_args(argv)))
    return 0


if __name__ == "__main__":
    main()
