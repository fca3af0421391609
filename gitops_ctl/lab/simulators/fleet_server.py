"""Serve gNOI and SSH for a fleet of switches, and their images over HTTPS, from one process.

Run this module with the path of a JSON file as its argument:

    {"folder", "address", "certificate", "key", "clients", "imagePort",
     "switches": [{"name", "serial", "port", "sshPort", "failing": [VERSION]}],
     "images": [{"name", "version", "bytes"}]}

Certificates are file paths. Once everything is listening, a file with the suffix `.ready` describes the images as
`{NAME: {"sha256", "size"}}`. The SSH keys are in the folder's directory `ssh`.
"""

import asyncio
import json
import signal
import ssl
import sys
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any

from aiohttp import web

from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.lab.simulators.fleet_ssh import SwitchSshServer
from gitops_ctl.lab.simulators.gnoi.package import Package, write_package
from gitops_ctl.lab.simulators.gnoi.server import GnoiServer
from gitops_ctl.lab.simulators.gnoi.switch import add_gnoi_state
from gitops_ctl.lab.simulators.gnoi.tls_proxy import TlsSettings
from gitops_ctl.lab.simulators.iosxe.state import DeviceFile, new_device

_REBOOT_S = 1.0


async def serve(config: dict[str, Any], ready: Path) -> None:
    """Serve gNOI and SSH for the switches of `config`, and their images over HTTPS, until SIGTERM or SIGINT.

    Once all listen, the file `ready` is written, with the digest and size of each image.
    """
    directory = Path(config["folder"])
    images = [_write_image(directory / "images", item) for item in config["images"]]
    tls = TlsSettings(Path(config["certificate"]), Path(config["key"]), Path(config["clients"]))
    async with AsyncExitStack() as stack:
        for item in config["switches"]:
            state = directory / f"{item['name']}.json"
            device = add_gnoi_state(new_device(item["serial"]), failing=item["failing"], rebootS=_REBOOT_S)
            DeviceFile(state).create(device)
            await stack.enter_async_context(GnoiServer(state, tls=tls, host=config["address"], port=item["port"]))
            SwitchSshServer(state, address=config["address"], port=item["sshPort"], keys=directory / "ssh").start()
        runner = web.AppRunner(_build_image_app(directory / "images"))
        await runner.setup()
        stack.push_async_callback(runner.cleanup)
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        context.load_cert_chain(config["certificate"], config["key"])
        await web.TCPSite(runner, config["address"], config["imagePort"], ssl_context=context).start()
        _write_ready_file(ready, images)
        end = asyncio.Event()
        for number in (signal.SIGTERM, signal.SIGINT):
            asyncio.get_running_loop().add_signal_handler(number, end.set)
        await end.wait()


def _write_image(directory: Path, config: dict[str, Any]) -> Package:
    directory.mkdir(parents=True, exist_ok=True)
    return write_package(directory / config["name"], config["version"], filler=config["bytes"])


def _write_ready_file(ready: Path, images: list[Package]) -> None:
    """Write it at once, because it is read as soon as it exists."""
    described = {image.path.name: {"sha256": image.sha256, "size": image.size} for image in images}
    write_private(ready, json.dumps(described).encode())


def _build_image_app(directory: Path) -> web.Application:
    application = web.Application()
    application.router.add_static("/", directory)
    return application


if __name__ == "__main__":
    config_file = Path(sys.argv[1])
    asyncio.run(serve(json.loads(config_file.read_text()), config_file.with_suffix(".ready")))
