"""Run one simulated Talos machine as a process. It prints `ready` once it is listening."""

import argparse
import asyncio
import signal
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import grpc

from gitops_ctl.api.proto.cosi import state_pb2_grpc
from gitops_ctl.api.proto.talos.machine import machine_pb2_grpc
from gitops_ctl.lab.simulators.talos.controller import run_manifest_controller
from gitops_ctl.lab.simulators.talos.cosi import StateService
from gitops_ctl.lab.simulators.talos.faults import TalosFaults
from gitops_ctl.lab.simulators.talos.machine import SimulatedMachine
from gitops_ctl.lab.simulators.talos.service import MachineService
from gitops_ctl.lab.simulators.talos.state import StateFile
from gitops_ctl.lab.simulators.talos.tls_proxy import TalosTlsProxy

_MAX_MESSAGE_BYTES = 32 * 2**20


class TalosServer:
    """The API and the manifest controller of one machine. Create it inside a running event loop."""

    def __init__(self, arguments: argparse.Namespace, *, interceptors: Sequence[Any] = ()) -> None:
        self._arguments = arguments
        limits = [
            ("grpc.max_receive_message_length", _MAX_MESSAGE_BYTES),
            ("grpc.max_send_message_length", _MAX_MESSAGE_BYTES),
        ]
        self._server = grpc.aio.server(interceptors=interceptors, options=limits)
        self.machine = SimulatedMachine(StateFile.load(arguments.state))
        port = self._server.add_insecure_port("127.0.0.1:0")
        self.tls_proxy = TalosTlsProxy(
            ca=arguments.ca, certificate=arguments.certificate, key=arguments.key, inner_port=port
        )
        self.faults = TalosFaults(self.tls_proxy.abort_connections)
        self.service = MachineService(
            self.machine, tls_proxy=self.tls_proxy, faults=self.faults, kubeconfig=arguments.kubeconfig
        )
        machine_pb2_grpc.add_MachineServiceServicer_to_server(self.service, self._server)
        state = StateService(self.machine, tls_proxy=self.tls_proxy, faults=self.faults)
        state_pb2_grpc.add_StateServicer_to_server(state, self._server)

    async def run(self) -> None:
        """Serve until SIGTERM or SIGINT."""
        await self._server.start()
        await self.tls_proxy.start(*split_address(self._arguments.listen))
        controller = asyncio.create_task(_run_controller(self.machine, self._arguments.kubeconfig))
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
        self.tls_proxy.abort_connections()
        await self._server.stop(grace=None)


async def _run_controller(machine: SimulatedMachine, kubeconfig: Path | None) -> None:
    if kubeconfig is None:
        await asyncio.Event().wait()
    else:
        await run_manifest_controller(machine, kubeconfig)


def split_address(text: str) -> tuple[str, int]:
    """Split `HOST:PORT`."""
    host, _, port = text.rpartition(":")
    return host, int(port)


def build_parser() -> argparse.ArgumentParser:
    """Return the parser for the options that `TalosServer` reads."""
    parser = argparse.ArgumentParser()
    parser.add_argument("--state", type=Path, required=True)
    parser.add_argument("--listen", required=True, help="HOST:PORT of the Talos API")
    parser.add_argument("--ca", type=Path, required=True)
    parser.add_argument("--certificate", type=Path, required=True)
    parser.add_argument("--key", type=Path, required=True)
    parser.add_argument(
        "--kubeconfig",
        type=Path,
        help="administrator's kubeconfig of the target cluster; without it, no objects are created",
    )
    return parser


async def _serve() -> None:
    await TalosServer(build_parser().parse_args()).run()


if __name__ == "__main__":
    asyncio.run(_serve())
