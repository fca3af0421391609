"""An HTTPS server on this machine that can act as a chart repository or a registry."""

import http.server
import ssl
import threading
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

HOST = "127.0.0.1"


@dataclass
class Server:
    """Serves `files` by path. A string is the target of a redirect. With `token`, `/v2/` needs it as a registry does."""

    url: str
    files: dict[str, bytes | str] = field(default_factory=dict)
    token: str = ""
    requests: list[tuple[str, str]] = field(default_factory=list)

    def answer(self, path: str, authorization: str) -> tuple[int, Mapping[str, str], bytes]:
        self.requests.append((path, authorization))
        if self.token and path.startswith("/v2/") and authorization != f"Bearer {self.token}":
            return 401, {"WWW-Authenticate": f'Bearer realm="{self.url}/token",service="a",scope="b"'}, b""
        content = self.files.get(path.partition("?")[0])
        if isinstance(content, str):
            return 307, {"Location": content}, b""
        return (404, {}, b"") if content is None else (200, {}, content)


@contextmanager
def serve(certificate: Path) -> Iterator[Server]:
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            status, headers, body = state.answer(self.path, self.headers.get("Authorization", ""))
            self.send_response(status)
            for name, value in {**headers, "Content-Length": str(len(body))}.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, format: str, *args: object) -> None:
            pass

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate)
    with http.server.ThreadingHTTPServer((HOST, 0), Handler) as listener:
        listener.socket = context.wrap_socket(listener.socket, server_side=True)
        state = Server(f"https://{HOST}:{listener.server_address[1]}")
        threading.Thread(target=listener.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield state
        finally:
            listener.shutdown()
