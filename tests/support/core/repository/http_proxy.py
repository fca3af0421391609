"""A real HTTP proxy, proxy.py, which alone knows where the name `git.test` is."""

import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from proxy.http.exception import HttpRequestRejected
from proxy.http.proxy import HttpProxyBasePlugin

from tests.support.waiting import block_until

HOST = "git.test"
USER, PASSWORD = "manager", "planted@proxy/word"
LOGIN = "manager:planted%40proxy%2Fword"
_ROOT = Path(__file__).parents[4]


class OnlyTestHost(HttpProxyBasePlugin):
    """Connects `HOST` to loopback, refuses every other name, and records the requests that it lets through."""

    def before_upstream_connection(self, request):
        if request.host != HOST.encode():
            raise HttpRequestRejected(status_code=403, reason=b"Forbidden")
        with Path(self.flags.data_dir, "requests").open("ab") as log:
            log.write(b"%s %s:%d %s\n" % (request.method, request.host, request.port, b",".join(request.headers)))
        return request

    def resolve_dns(self, host, port):
        return "127.0.0.1", None


@dataclass(frozen=True)
class RunningProxy:
    """The proxy, which requires `LOGIN`."""

    port: int
    directory: Path

    def url(self, login: str = LOGIN) -> str:
        return f"http://{login}{'@' if login else ''}127.0.0.1:{self.port}"

    def list_requests(self) -> list[str]:
        """Return the method, the server and the header names of each request."""
        path = self.directory / "requests"
        return path.read_text().splitlines() if path.exists() else []


@contextmanager
def run_proxy(directory: Path) -> Iterator[RunningProxy]:
    """Run the proxy on a free loopback port."""
    port_file = directory / "port"
    options = {
        "hostname": "127.0.0.1",
        "port": 0,
        "port-file": port_file,
        "data-dir": directory,
        "basic-auth": f"{USER}:{PASSWORD}",
        "plugins": f"{__name__}.OnlyTestHost",
        "num-acceptors": 1,
        "num-workers": 1,
        "log-level": "error",
    }
    argv = [sys.executable, "-m", "proxy", *(f"--{name}={value}" for name, value in options.items())]
    process = subprocess.Popen(argv, cwd=_ROOT, env={**os.environ, "HOME": str(directory)}, start_new_session=True)

    def read_port() -> str:
        assert process.poll() is None, "the proxy ended"
        return port_file.read_text().strip() if port_file.exists() else ""

    try:
        port = block_until(read_port, what="the proxy starts", timeout_s=60)
        yield RunningProxy(int(port), directory)
    finally:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()
