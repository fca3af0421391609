"""An HTTP server that plays notification endpoints, and values to send to it."""

import asyncio
import base64
import hmac
import json
import socket
import ssl
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from aiohttp import web

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.jobs.notices import NotifiedProblem, Topic
from gitops_ctl.notify.model import Notification, NotificationSubject

KEY = base64.b64encode(b"planted-signing-key-of-32-bytes!").decode()
TOKEN = "plantedUrlToken"


def a_subject(name: str = "site", *, kind: str = "Sync", namespace: str = "team-a") -> NotificationSubject:
    return NotificationSubject("gitops-ctl.dev/v1alpha1", kind, NamespacedName(namespace, name), f"uid-{name}")


def a_notification(message: str = "differs", *, topic: Topic = Topic.DRIFT, name: str = "site", url: str = ""):
    return Notification(
        a_subject(name), NotifiedProblem(topic, "Reason", message, url=url), datetime(2026, 1, 1, tzinfo=UTC)
    )


def write_settings(path: Path, *endpoints: Mapping[str, Any]) -> Path:
    path.write_text(json.dumps({"cluster": "north", "endpoints": endpoints}))
    return path


@dataclass
class Receiver:
    """Accepts a POST to any path. Paths with `slow` never get a response, and those with `status-N` get that status.

    Attributes:
        dead_port: a port that refuses connections.
        location: where a redirect leads.
    """

    port: int = 0
    dead_port: int = 0
    location: str = "/moved/"
    requests: list[tuple[str, Mapping[str, str], bytes]] = field(default_factory=list)

    def webhook(self, name: str, **more: Any) -> dict[str, Any]:
        """Return the settings of an endpoint whose name is also in its path."""
        port = self.dead_port if name == "dead" else self.port
        return {"name": name, "webhook": f"http://127.0.0.1:{port}/{name}/{TOKEN}", "signingKey": KEY, **more}

    def count(self, name: str) -> int:
        return sum(f"/{name}/" in path for path, _, _ in self.requests)

    def list_verified(self, name: str) -> list[Any]:
        """Return the notifications that an endpoint got, after checking the signatures as a receiver must."""
        result = []
        for path, headers, body in self.requests:
            if f"/{name}/" in path:
                signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
                signature = base64.b64encode(hmac.digest(base64.b64decode(KEY), signed, "sha256")).decode()
                assert headers["webhook-signature"] == f"v1,{signature}"
                result += json.loads(body)["notifications"]
        return result

    async def handle(self, request: web.Request) -> web.Response:
        self.requests.append((request.path, request.headers, await request.read()))
        if "slow" in request.path:
            await asyncio.Event().wait()
        status = request.path.partition("status-")[2][:3]
        headers = {"Retry-After": "42", "Location": self.location}
        return web.Response(
            status=int(status or 200), text=f"about {request.path}" if status else "ok", headers=headers
        )


@asynccontextmanager
async def run_receiver(certificate: Path | None = None) -> AsyncIterator[Receiver]:
    receiver, app, context = Receiver(), web.Application(), None
    app.router.add_route("*", "/{path:.*}", receiver.handle)
    if certificate is not None:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate)
    runner = web.AppRunner(app, handler_cancellation=True, shutdown_timeout=0.1, access_log=None)
    await runner.setup()
    try:
        with socket.socket() as dead:
            dead.bind(("127.0.0.1", 0))
            await web.TCPSite(runner, "127.0.0.1", 0, ssl_context=context).start()
            receiver.port, receiver.dead_port = runner.addresses[0][1], dead.getsockname()[1]
            yield receiver
    finally:
        await runner.cleanup()
