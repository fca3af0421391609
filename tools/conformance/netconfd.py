"""netconfd (yuma123) behind OpenSSH on the loopback address: a NETCONF server that enforces the YANG modules."""

import getpass
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Literal, Self

from lxml import etree

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.system.ports import LOOPBACK, pick_ports
from gitops_ctl.devices.access.netconf.client import NetconfLimits, NetconfReply, SshEndpoint, parse_ssh_endpoint
from gitops_ctl.devices.access.netconf.session import PinnedSession, silence_library_logs
from gitops_ctl.devices.drivers.iosxe.config.roots import join_roots, select_roots
from tools.conformance.libyang import list_top_nodes
from tools.conformance.yang_copies import YangModules

BASE_NAMESPACE = "urn:ietf:params:xml:ns:netconf:base:1.0"
NATIVE_NAMESPACE = "http://cisco.com/ns/yang/Cisco-IOS-XE-native"
LIMITS = NetconfLimits(tcp_s=30, hello_s=60, rpc_s=120, close_s=10)
"""Long enough for large edits on a busy machine."""

_START_TIMEOUT_S = 180
_SUBSYSTEM = Path(__file__).with_name("netconfd_subsystem.py")


class Netconfd:
    """One server. `endpoint` and `credentials` are for the code under test; `read`, `edit` and `reset` use a session of their own."""

    _select_roots = staticmethod(select_roots)
    _join_roots = staticmethod(join_roots)

    def __init__(self, modules: YangModules, target: Literal["candidate", "running"] = "candidate") -> None:
        self.target = target
        self._modules = modules
        # Not below a test's directory: the path of a Unix socket is limited to about 100 bytes.
        self._directory = Path(tempfile.mkdtemp(prefix="netconfd-"))
        self._socket = self._directory / "server.sock"
        (self._port,) = pick_ports(1)
        self._processes: dict[str, subprocess.Popen[bytes]] = {}
        self._session: PinnedSession | None = None
        self.endpoint = self._create_endpoint()

    def __enter__(self) -> Self:
        silence_library_logs()
        try:
            self._start_sshd()
            self._start_netconfd()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self._close_session()
        for name in list(self._processes):
            self._stop(name)
        shutil.rmtree(self._directory, ignore_errors=True)

    def read(self, subtree: etree._Element | None = None) -> etree._Element | None:
        """Return `<native>` of the running datastore, or the part that a subtree filter selects."""
        request = _parse_request('<get-config><source><running/></source><filter type="subtree"/></get-config>')
        request[1].extend(self._select_roots() if subtree is None else list_top_nodes(subtree))
        return self._join_roots(self._call(request).data)

    def edit(self, native: etree._Element | str) -> None:
        """Merge `<native>` into the running datastore; raises NetconfRefused and then changes nothing."""
        request = _parse_request(f"<edit-config><target><{self.target}/></target><config/></edit-config>")
        request[1].extend(list_top_nodes(etree.fromstring(native) if isinstance(native, str) else native))
        if self.target == "running":
            self._call(request)
            return
        try:
            self._call(request)
            self._call(_parse_request("<commit/>"))
        except GitopsError:
            self._call(_parse_request("<discard-changes/>"))
            raise

    def reset(self) -> None:
        """Empty the configuration. A server left locked, dead or with a pending confirmed commit is restarted."""
        try:
            if self.target == "candidate":
                self._call(_parse_request("<discard-changes/>"))
            for operation in ("lock", "unlock"):
                self._call(_parse_request(f"<{operation}><target><running/></target></{operation}>"))
            for root in self._select_roots_to_remove():
                root.set(f"{{{BASE_NAMESPACE}}}operation", "remove")
                self.edit(root)
            native = self.read()
            if native is None or not any((element.text or "").strip() for element in native.iter()):
                return
        except GitopsError:
            pass
        self._close_session()
        self._stop("netconfd")
        self._start_netconfd()

    def _select_roots_to_remove(self) -> list[etree._Element]:
        return list(self._select_roots())

    def _call(self, request: etree._Element) -> NetconfReply:
        if self._session is None:
            self._session = PinnedSession(self.endpoint, LIMITS)
            self._session.open()
        return self._session.call(request, timeout_s=LIMITS.rpc_s)

    def _close_session(self) -> None:
        if self._session is not None:
            self._session.abort()
            self._session = None

    def _create_endpoint(self) -> SshEndpoint:
        for key in ("host", "user"):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self._directory / key], check=True)
        self.credentials = {
            "username": getpass.getuser().encode(),
            "privateKey": (self._directory / "user").read_bytes(),
            "known_hosts": f"[{LOOPBACK}]:{self._port} ".encode() + (self._directory / "host.pub").read_bytes(),
        }
        return parse_ssh_endpoint(self.credentials, name="netconfd", address=LOOPBACK, port=self._port)

    def _start_sshd(self) -> None:
        if os.getuid() == 0:
            Path("/run/sshd").mkdir(mode=0o755, exist_ok=True)
        config = self._directory / "sshd_config"
        # SHLVL keeps bash from reading ~/.bashrc, whose output would corrupt the session.
        config.write_text(
            f"ListenAddress {LOOPBACK}:{self._port}\nHostKey {self._directory}/host\nPidFile none\nStrictModes no\n"
            f"AuthorizedKeysFile {self._directory}/user.pub\nPasswordAuthentication no\nUsePAM no\nSetEnv SHLVL=2\n"
            "KbdInteractiveAuthentication no\nPermitRootLogin prohibit-password\n"
            f"Subsystem netconf {sys.executable} -I -S {_SUBSYSTEM} {self._directory}/netconfd.log "
            f"{_find_program('netconf-subsystem')} --ncxserver-sockname={self._port}@{self._socket}\n"
        )
        self._start("sshd", ["-D", "-e", "-f", str(config)], self._is_listening)

    def _start_netconfd(self) -> None:
        self._socket.unlink(missing_ok=True)
        arguments = [
            "--no-startup",
            "--access-control=off",
            f"--superuser={getpass.getuser()}",
            f"--target={self.target}",
            f"--port={self._port}",
            f"--ncxserver-sockname={self._socket}",
            *(["--with-startup=true"] if self.target == "running" else []),
            *(f"--module={module}" for module in self._modules.load_order),
        ]
        self._start("netconfd", arguments, self._socket.exists)

    def _start(self, name: str, arguments: list[str], is_ready: Callable[[], bool]) -> None:
        log = self._directory / f"{name}.log"
        environment = {
            "HOME": str(self._directory),
            "USER": getpass.getuser(),
            "YUMA_MODPATH": f"{self._modules.directory}:/usr/share/yuma/modules",
        }
        with log.open("wb") as output:
            process = self._processes[name] = subprocess.Popen(
                [_find_program(name), *arguments],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                cwd=self._directory,
                env=environment,
            )
        deadline = time.monotonic() + _START_TIMEOUT_S
        while not is_ready():
            if process.poll() is not None or time.monotonic() > deadline:
                raise RuntimeError(f"{name} did not start: {log.read_text(errors='replace')[-2000:]}")
            time.sleep(0.05)

    def _stop(self, name: str) -> None:
        process = self._processes.pop(name)
        process.kill()
        process.wait()

    def _is_listening(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((LOOPBACK, self._port)) == 0


def _parse_request(text: str) -> etree._Element:
    return etree.fromstring(f'<rpc xmlns="{BASE_NAMESPACE}">{text}</rpc>')[0]


def _find_program(name: str) -> str:
    program = shutil.which(name) or shutil.which(name, path="/usr/sbin")
    if program is None:
        raise FileNotFoundError(f"{name} is not installed: apt-get install netconfd openssh-server libyang2")
    return program
