"""The site of a walk: simulated switches, the system that manages them, and an administrator's checkout.

with open_site(tmp_path, [SimulatedSwitch("sw1", serial="FOC-sw1")]) as site:
    site.write("data/vlans.nac.yaml", VLANS)
    site.run("commit", "--yes", "--enforce")
    site.run("follow")
"""

from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.server.state import SystemDirectory
from tests.support.cli.terminal import Terminal, open_terminal
from tests.support.cluster.server import Server, run_server
from tests.support.devices.access.known_hosts import trust_server

_STATE = ".local/state/gitops-ctl"
LAB = f"~/{_STATE}/lab/example"
"""The files of the example lab, as the manual spells them."""


class Site:
    """`run` and `enter` type into the administrator's terminal. `switches` are those that run in this process."""

    def __init__(self, server: Server, network: SwitchServer | None = None) -> None:
        self.server = server
        self.network = network
        self.switches: list[Any] = []
        self.home = server.home
        self.checkout = server.checkout
        self.terminal = server.terminal
        self.run = server.terminal.run
        self.enter = server.terminal.enter

    def add_switch(self, switch: SimulatedSwitch) -> str:
        """Serve a switch, and return the argument that names it to `onboard`."""
        assert self.network is not None
        self.switches.append(switch)
        trust_server(self.home, self.network)
        return f"{switch.name}=127.0.0.1:{self.network.add(switch).port}"

    def write(self, path: str, text: str) -> None:
        (self.checkout / path).write_text(text)

    def count_commits(self) -> int:
        return int(self.enter("git rev-list --count HEAD"))

    def read_lab_switch(self, name: str) -> str:
        """Return the running configuration of a switch that `gitops-ctl lab` runs."""
        return self.run("lab", "show", name, "-o", "cli").out


@contextmanager
def open_empty_site(terminal: Terminal, network: SwitchServer | None = None) -> Iterator[Site]:
    """Yield a site where the walk itself types `lab` and `onboard`. What they start is removed afterwards."""
    system = SystemDirectory(Path(terminal.environment["HOME"], _STATE, "local"))
    try:
        yield Site(Server(system, terminal), network)
    finally:
        terminal.run("down", "--purge", "--yes")


@contextmanager
def open_site(
    home: Path,
    switches: Sequence[SimulatedSwitch],
    *,
    server: dict[str, Any] | None = None,
    network: SwitchServer | None = None,
) -> Iterator[Site]:
    """Yield a site whose switches are onboarded.

    By default the local system reads the checkout. With `server`, the options of `run_server`, a server reads a remote
    repository, so a commit must be pushed. The switches outlive the site if the caller gives their `network`.
    """
    with ExitStack() as stack:
        network = network or stack.enter_context(SwitchServer())
        if server is None:
            site = stack.enter_context(open_empty_site(open_terminal(home), network))
            login = {PASSWORD_VARIABLE: network.password}
            site.run("onboard", "--yes", "-u", network.username, *map(site.add_switch, switches), environment=login)
        else:
            site = Site(stack.enter_context(run_server(home, **server)), network)
            devices = [site.add_switch(switch) for switch in switches]
            site.server.onboard(devices, username=network.username, password=network.password)
        yield site
