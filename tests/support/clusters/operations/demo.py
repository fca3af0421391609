"""Run `gitops-ctl demo cni` or another demo as a user would, and inspect its processes and output."""

import json
import os
import re
import signal
import ssl
import subprocess
import sys
import threading
import urllib.request
from base64 import b64encode
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from ipaddress import ip_address
from pathlib import Path
from typing import Any

from tests.support.runner.processes import processes_of
from tests.support.waiting import block_until

STILL = "Still running; press Ctrl-C to stop."
LISTENING, SAMPLE_S = "0A", 0.1


@dataclass
class Demo:
    """A running demo, with all its files in one directory."""

    directory: Path
    process: subprocess.Popen[str]
    output: Path
    name: str = "cni"

    @property
    def home(self) -> Path:
        return self.directory / "state" / "gitops-ctl" / f"demo-{self.name}"

    @property
    def printed(self) -> str:
        return self.output.read_text(encoding="utf-8", errors="replace")

    def system(self, name: str) -> Any:
        """Return the state of one of its systems, such as `management` or `target`; empty while it is not running."""
        with suppress(OSError, ValueError):
            return json.loads((self.home / name / "system.json").read_bytes())
        return {}

    def until_over(self, *, timeout_s: float) -> None:
        """Wait until the scenario has finished or failed."""
        ended = lambda: self.process.poll() is not None or STILL in self.printed  # noqa: E731
        block_until(ended, timeout_s=timeout_s, what="the end of the story")
        assert STILL in self.printed, self.printed[-6000:]

    def kill(self) -> None:
        """As loss of its terminal and more: it cannot end anything itself."""
        self.process.kill()
        self.process.wait()
        block_until(lambda: not processes_of(str(self.directory)), what="everything ended with the demo", timeout_s=30)

    def interrupt(self, number: signal.Signals = signal.SIGINT) -> int:
        """Ctrl-C, or another signal; its exit code once nothing of it is left."""
        self.process.send_signal(number)
        code = self.process.wait(60)
        block_until(lambda: not processes_of(str(self.directory)), what="no process of the demo is left", timeout_s=15)
        return code

    def machine(self, name: str) -> Any:
        """What a machine has kept: its boots, and the configurations that it took."""
        return json.loads((self.home / "talos" / f"{name}.json").read_bytes())

    def kubectl(self, system: str, *arguments: str, given: str = "") -> str:
        """Output of kubectl as the administrator of one of its clusters; `given` is its input."""
        state = self.system(system)
        argv = [state["kubectl"], f"--kubeconfig={state['kubeconfig']}", *arguments]
        done = subprocess.run(argv, input=given, capture_output=True, text=True, check=False, timeout=60)
        assert done.returncode == 0, done.stderr
        return done.stdout


def start_demo(directory: Path, *options: str, name: str = "cni") -> Demo:
    """Start the named demo in the background, with its own state directory."""
    output = directory / "told.txt"
    environment = {**os.environ, "XDG_STATE_HOME": str(directory / "state")}
    with output.open("w") as stream:
        argv = ["sh", "-c", 'trap "" INT; exec "$@"', "sh", sys.executable, "-m", "gitops_ctl", "demo", name, *options]
        process = subprocess.Popen(
            argv, cwd=directory, env=environment, stdin=subprocess.DEVNULL, stdout=stream, stderr=stream, text=True
        )
    return Demo(directory, process, output, name)


@contextmanager
def kept_demo(directory: Path, *options: str, name: str) -> Iterator[Demo]:
    """Run a demo that keeps running after its scenario, until the context exits."""
    demo = start_demo(directory, "--keep", *options, name=name)
    try:
        yield demo
    finally:
        if demo.process.poll() is None:
            demo.interrupt()


def assert_printed(text: str, scenario: Iterable[str]) -> None:
    """Assert that the scenario's lines appear in the text, in order."""
    place = -1
    for line in scenario:
        place = text.find(line, place + 1)
        assert place >= 0, f"{line!r} is missing or out of order in:\n{text}"
    assert "Traceback" not in text


@dataclass
class Watch:
    """Continuously samples the remote addresses of the manager, the cluster worker and their children.

    Attributes:
        manager, worker: `ip:port` of remote ends.
        samples: how often was looked while both ran.
    """

    demo: Demo
    manager: set[str] = field(default_factory=set)
    worker: set[str] = field(default_factory=set)
    samples: int = 0
    _seen: set[str] = field(default_factory=set)
    _end: threading.Event = field(default_factory=threading.Event)

    def __enter__(self) -> Watch:
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._end.set()
        self._thread.join()

    def _run(self) -> None:
        workers: list[int] = []
        while not self._end.wait(SAMPLE_S):
            manager = int(self.demo.system("management").get("manager", 0))
            children = children_of(self.demo.process.pid)
            workers = workers or [pid for pid in children if " worker cluster " in command_of(pid)]
            if manager and workers:
                self._sample(inodes_of([manager, *descendants_of(manager)]), inodes_of(workers))

    def _sample(self, manager: set[str], worker: set[str]) -> None:
        """The table of all sockets is long: it is read only for those that were not found in it yet."""
        for inode, _, remote, state in sockets_of((manager | worker) - self._seen):
            self._seen.add(inode)
            if state != LISTENING:
                (self.manager if inode in manager else self.worker).add(remote)
        self.samples += 1


def listening_of(pid: int) -> list[int]:
    """Ports that a process listens on."""
    result = sockets_of(inodes_of([pid]))
    return [int(local.rpartition(":")[2]) for _, local, _, state in result if state == LISTENING]


def inodes_of(pids: list[int]) -> set[str]:
    """Of the TCP sockets of processes."""
    inodes = set()
    for pid in pids:
        with suppress(OSError), os.scandir(f"/proc/{pid}/fd") as entries:
            for entry in entries:
                with suppress(OSError):
                    kind, _, inode = os.readlink(entry).partition(":")
                    if kind == "socket" and os.getxattr(entry, "system.sockprotoname") in (b"TCP\0", b"TCPv6\0"):
                        inodes.add(inode.strip("[]"))
    return inodes


def sockets_of(inodes: set[str]) -> Iterator[tuple[str, str, str, str]]:
    """Inode, local end, remote end and state of each of these sockets that listens or connects."""
    if not inodes:
        return
    for table in Path("/proc/net").glob("tcp*"):
        for line in table.read_text().splitlines()[1:]:
            parts = line.split()
            if parts[9] in inodes:
                yield parts[9], _address(parts[1]), _address(parts[2]), parts[3]


def _address(text: str) -> str:
    """The kernel prints words in its own byte order.  A socket of IPv6 may be connected to an address of IPv4."""
    host, _, port = text.partition(":")
    result = ip_address(
        b"".join(int(host[at : at + 8], 16).to_bytes(4, sys.byteorder) for at in range(0, len(host), 8))
    )
    return f"{getattr(result, 'ipv4_mapped', None) or result}:{int(port, 16)}"


def command_of(pid: int) -> str:
    with suppress(OSError):
        return Path(f"/proc/{pid}/cmdline").read_bytes().replace(b"\0", b" ").decode(errors="replace")
    return ""


def children_of(pid: int) -> list[int]:
    with suppress(OSError):
        return [int(word) for word in Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]
    return []


def descendants_of(pid: int) -> list[int]:
    result = children_of(pid)
    return [*result, *(deeper for child in result for deeper in descendants_of(child))]


def scrape(pid: int) -> str:
    """The metrics that a process of this machine serves on one of its ports."""
    for port in listening_of(pid):
        with suppress(OSError), urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=5) as reply:
            return str(reply.read().decode())
    raise AssertionError(f"process {pid} serves no metrics")


def forge_says(demo: Demo) -> str:
    """Every pull request with its comments, as the forge shows them to its owner."""
    accounts = demo.home / "management" / "gitea"
    context = ssl.create_default_context(cafile=str(accounts / "certs" / "forge.crt"))
    login = b64encode(f"owner:{(accounts / 'accounts' / 'owner.password').read_text()}".encode()).decode()
    base = f"{demo.system('management')['forge']}/api/v1/repos/owner/network"
    texts = []
    for path in ("/pulls?state=all&limit=50", "/issues/comments?limit=50"):
        request = urllib.request.Request(base + path, headers={"Authorization": f"Basic {login}"})
        with urllib.request.urlopen(request, context=context, timeout=30) as reply:
            texts.append(reply.read().decode())
    return "\n".join(texts)


def planted(demo: Demo) -> dict[str, str]:
    """Secret texts that are really there: name to a part that could not come from anywhere else."""
    mounted, forge = demo.home / "mounted" / "clusters" / "north", demo.home / "management" / "gitea"
    talos = (mounted / "talosconfig").read_text()
    state = json.loads((demo.home / "talos" / "north-cp-1.json").read_text())
    return {
        "token in the machine configurations": "4fdo1x.this0is0no0real0token",
        "a whole machine configuration": state["persistent"][:60],
        "a line of a machine configuration": "disk: /dev/sda # The disk used for installations.",
        "key of the talosconfig": re.findall(r"key: (\S+)", talos)[0][40:100],
        "key of the target's kubeconfig": re.findall(r"client-key-data: (\S+)", (mounted / "kubeconfig").read_text())[
            0
        ][40:100],
        "token of the forge": (forge / "accounts" / "bot.token").read_text(),
        "password of the forge": (forge / "accounts" / "owner.password").read_text(),
        "key of the proposer": (forge / "keys" / "bot").read_text().splitlines()[2],
    }
