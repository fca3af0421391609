"""A Git server, by default on the loopback address: `git http-backend` behind TLS and basic authentication.

It serves the bare repositories in one directory and accepts pushes. Each request gets its own thread and backend
process.
"""

import hmac
import os
import shutil
import ssl
import subprocess
import threading
from base64 import b64decode
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Final, cast

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError

BODY_LIMIT_BYTES: Final = 512 * 1024 * 1024
REQUEST_TIMEOUT_S: Final = 120.0


@dataclass(frozen=True, slots=True)
class GitLogin:
    """A user name and password for a Git server's basic authentication."""

    user: str
    password: str = field(repr=False)


def find_git() -> str:
    """Return the path of `git`.

    Raises:
        TerminalError: it is not on PATH.
    """
    result = shutil.which("git")
    if result is None:
        raise TerminalError(
            "git is not installed", code=ErrorCode.TOOL_MISSING, hint="apt-get install git, or dnf install git"
        )
    return result


def build_git_environment(home: Path) -> dict[str, str]:
    """Return an environment in which git reads only the repository's configuration."""
    return {
        "PATH": os.environ.get("PATH", "/usr/bin:/bin"),
        "HOME": str(home),
        "GIT_CONFIG_NOSYSTEM": "1",
        "GIT_CONFIG_GLOBAL": "/dev/null",
        "GIT_TERMINAL_PROMPT": "0",
        "LC_ALL": "C.UTF-8",
    }


class _Server(ThreadingHTTPServer):
    daemon_threads = True

    def __init__(self, *, root: Path, login: GitLogin, context: ssl.SSLContext, address: tuple[str, int]) -> None:
        super().__init__(address, _Handler)
        self.root = root
        self.login = login
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    timeout = REQUEST_TIMEOUT_S

    def do_GET(self) -> None:
        self._serve(b"")

    def do_POST(self) -> None:
        body = self._read_body()
        if body is None:
            self.close_connection = True
            self.send_error(413)
            return
        self._serve(body)

    def log_message(self, format: str, *args: object) -> None:
        """Log nothing, because a request line may contain secrets."""

    @property
    def _state(self) -> _Server:
        return cast("_Server", self.server)

    def _read_body(self) -> bytes | None:
        if self.headers.get("Transfer-Encoding", "").lower() == "chunked":
            return self._read_chunked_body()
        length = int(self.headers.get("Content-Length") or 0)
        return self.rfile.read(length) if length <= BODY_LIMIT_BYTES else None

    def _read_chunked_body(self) -> bytes | None:
        body = bytearray()
        while size := int(self.rfile.readline().split(b";")[0], 16):
            body += self.rfile.read(size)
            self.rfile.readline()
            if len(body) > BODY_LIMIT_BYTES:
                return None
        self.rfile.readline()
        return bytes(body)

    def _is_authorized(self) -> bool:
        scheme, _, encoded = self.headers.get("Authorization", "").partition(" ")
        try:
            given = b64decode(encoded, validate=True) if scheme.lower() == "basic" else b""
        except ValueError:
            return False
        login = self._state.login
        return hmac.compare_digest(given, f"{login.user}:{login.password}".encode())

    def _serve(self, body: bytes) -> None:
        if not self._is_authorized():
            self._respond(401, [("WWW-Authenticate", 'Basic realm="git"')], b"")
            return
        path, _, query = self.path.partition("?")
        environment = build_git_environment(self._state.root) | {
            "GIT_PROJECT_ROOT": str(self._state.root),
            "GIT_HTTP_EXPORT_ALL": "1",
            "REMOTE_USER": self._state.login.user,
            "REQUEST_METHOD": self.command,
            "PATH_INFO": path,
            "QUERY_STRING": query,
            "CONTENT_TYPE": self.headers.get("Content-Type", ""),
            "CONTENT_LENGTH": str(len(body)),
            "HTTP_CONTENT_ENCODING": self.headers.get("Content-Encoding", ""),
            "GIT_PROTOCOL": self.headers.get("Git-Protocol", ""),
        }
        done = subprocess.run(
            [find_git(), "http-backend"], input=body, env=environment, capture_output=True, check=False,
            timeout=REQUEST_TIMEOUT_S,
        )  # fmt: skip
        head, _, content = done.stdout.partition(b"\r\n\r\n")
        headers = [
            (name.strip(), value.strip())
            for name, _, value in (line.partition(":") for line in head.decode("latin-1").split("\r\n"))
            if value
        ]
        status = next((int(value.split()[0]) for name, value in headers if name == "Status"), 200)
        self._respond(status, [pair for pair in headers if pair[0] != "Status"], content)

    def _respond(self, status: int, headers: list[tuple[str, str]], content: bytes) -> None:
        self.send_response(status)
        for name, value in headers:
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)


@dataclass(slots=True)
class GitServer:
    """A running Git server. Use `create` to add repositories and `stop` to shut it down."""

    root: Path
    login: GitLogin
    host: str
    port: int
    _server: _Server
    _thread: threading.Thread

    @classmethod
    def start(
        cls, root: Path, *, certificate: tuple[Path, Path], login: GitLogin, port: int = 0, host: str = "127.0.0.1"
    ) -> GitServer:
        """Serve the repositories under `root`.

        Args:
            root: directory of the bare repositories; created if missing.
            certificate: certificate and key files for `host`.
            login: the account that may fetch and push.
            port: 0 picks a free port.
            host: the address to listen on.
        """
        root.mkdir(parents=True, exist_ok=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.minimum_version = ssl.TLSVersion.TLSv1_2
        context.load_cert_chain(*certificate)
        server = _Server(root=root, login=login, context=context, address=(host, port))
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.1}, daemon=True)
        thread.start()
        return cls(root, login, host, server.server_address[1], server, thread)

    def create(self, name: str) -> str:
        """Create the bare repository `name.git` with the default branch `main`, and return its URL."""
        path = self.root / f"{name}.git"
        environment = build_git_environment(self.root)
        run = [find_git(), "init", "--quiet", "--bare", "--initial-branch=main", "--", str(path)]
        subprocess.run(run, env=environment, check=True)
        config = [find_git(), "-C", str(path), "config", "http.receivepack", "true"]
        subprocess.run(config, env=environment, check=True)
        return self.url(name)

    def url(self, name: str) -> str:
        return f"https://{self.host}:{self.port}/{name}.git"

    def stop(self) -> None:
        self._server.shutdown()
        self._server.server_close()
        self._thread.join(timeout=5)
