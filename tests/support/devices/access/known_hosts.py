"""Gives a test's user the host keys of its simulated switches, as a script's author would."""

from pathlib import Path

from gitops_ctl.lab.simulators.iosxe.server import SwitchServer


def add_known_hosts(home: Path | str, lines: str) -> None:
    file = Path(home, ".ssh", "known_hosts")
    file.parent.mkdir(exist_ok=True)
    known = file.read_text() if file.exists() else ""
    if lines not in known:
        file.write_text(known + lines)


def trust_server(home: Path | str, server: SwitchServer) -> None:
    add_known_hosts(home, server.build_credentials()["known_hosts"].decode())
