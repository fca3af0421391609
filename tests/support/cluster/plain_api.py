"""A plain HTTP client, independent of the client under test, for testing what a real API server enforces."""

import http.client
import json
import ssl
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Protocol

from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.schemas.crd import build_crd
from tests.support.waiting import block_until

MERGE = "application/merge-patch+json"
APPLY = "application/apply-patch+yaml"
CRDS_PATH = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


@dataclass(frozen=True)
class Reply:
    """A response. `warning` is its Warning header."""

    status: int
    body: Any
    warning: str

    @property
    def message(self) -> str:
        """Empty for success."""
        return "" if self.status < 300 else f"{self.status} {self.body.get('message', self.body)}"


class Server(Protocol):
    """The address and TLS settings of an API server."""

    url: str

    @property
    def ssl_context(self) -> ssl.SSLContext: ...


class PlainApi:
    """A persistent connection, authenticated by the server's TLS settings, by impersonation or by a bearer token."""

    def __init__(self, server: Server, *, user: str = "", groups: tuple[str, ...] = (), token: str = "") -> None:
        host, port = server.url.removeprefix("https://").split(":")
        self._server = server
        self._connection = http.client.HTTPSConnection(host, int(port), context=server.ssl_context, timeout=30)
        self._identity = (user, groups)
        self._token = token

    def acting_as(self, user: str, *groups: str) -> PlainApi:
        """Another client that impersonates `user` in `groups` (and in those that every account is in)."""
        return PlainApi(self._server, user=user, groups=(*groups, "system:authenticated"))

    def close(self) -> None:
        self._connection.close()

    def request(
        self,
        method: str,
        path: str,
        body: object = None,
        *,
        content_type: str = "application/json",
        accept: str = "application/json",
    ) -> Reply:
        """One request; the connection is kept."""
        user, groups = self._identity
        self._connection.putrequest(method, path)
        data = b"" if body is None else json.dumps(body).encode()
        headers = [("Content-Type", content_type), ("Accept", accept), ("Content-Length", str(len(data)))]
        headers += [("Authorization", f"Bearer {self._token}")] if self._token else []
        headers += [("Impersonate-User", user)] if user else []
        headers += [("Impersonate-Group", group) for group in groups if user]
        for name, value in headers:
            self._connection.putheader(name, value)
        self._connection.endheaders(data)
        reply = self._connection.getresponse()
        text = reply.read().decode()
        result: Any = json.loads(text) if text.startswith(("{", "[")) else {"message": text}
        return Reply(reply.status, result, reply.headers.get("Warning") or "")

    def get(self, path: str, **more: str) -> Reply:
        return self.request("GET", path, **more)

    def post(self, path: str, body: Mapping[str, Any]) -> Reply:
        return self.request("POST", path, body)

    def merge(self, path: str, body: Mapping[str, Any]) -> Reply:
        return self.request("PATCH", path, body, content_type=MERGE)

    def apply(self, path: str, body: Mapping[str, Any], *, manager: str = "tests") -> Reply:
        joint = "&" if "?" in path else "?"
        return self.request("PATCH", f"{path}{joint}fieldManager={manager}&force=true", body, content_type=APPLY)

    def delete(self, path: str) -> Reply:
        return self.request("DELETE", path)


_have_our_kinds: set[str] = set()


def install_crds(api: PlainApi, *, deadline_s: float = 30.0) -> None:
    """Our kinds on the server, strictly, and served when this returns.  Several callers at once do no harm."""
    server = api.get("/api/v1/namespaces/kube-system").body["metadata"]["uid"]
    if server in _have_our_kinds:
        return
    for model in ALL_KINDS:
        crd: Any = build_crd(model)
        name, plural = crd["metadata"]["name"], crd["spec"]["names"]["plural"]
        reply = api.apply(f"{CRDS_PATH}/{name}?fieldValidation=Strict", crd)
        assert reply.status in (200, 201), reply.body
        assert reply.warning == ""
        block_until(
            lambda path=f"/apis/{crd['spec']['group']}/v1alpha1/{plural}": api.get(path).status == 200,
            timeout_s=deadline_s,
        )
    _have_our_kinds.add(server)
