"""`python -m tools.peers.talos`: one simulated machine with its admin endpoint.  It prints `ready` when it answers."""

import argparse
import asyncio
from collections.abc import Sequence

from aiohttp import web

from gitops_ctl.lab.simulators.talos.server import TalosServer, build_parser, split_address
from tools.peers.talos.admin import Admin
from tools.peers.talos.forwarding import Forwarding


async def serve(arguments: argparse.Namespace) -> None:
    forwarding = Forwarding()
    server = TalosServer(arguments, interceptors=[forwarding])
    admin = Admin(
        server.machine, front=server.tls_proxy, faults=server.faults, service=server.service, forwarding=forwarding
    )
    runner = web.AppRunner(admin.application())
    await runner.setup()
    await web.TCPSite(runner, *split_address(arguments.admin)).start()
    await server.run()
    await runner.cleanup()


def main(argv: Sequence[str] | None = None) -> int:
    parser = build_parser()
    parser.add_argument("--admin", required=True, help="HOST:PORT of the admin endpoint")
    asyncio.run(serve(parser.parse_args(argv)))
    return 0


if __name__ == "__main__":
    main()
