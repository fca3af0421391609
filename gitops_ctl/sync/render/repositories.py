"""Clients for a chart repository with `index.yaml`, and for an OCI registry with charts or other artifacts."""

import base64
import json
import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Final
from urllib.parse import urlencode, urljoin

from gitops_ctl.api.gitops.render import PinnedChart, RemoteDirectory
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.http import HttpResponse
from gitops_ctl.core.json_value import JsonObject, get_list, get_objects, get_str
from gitops_ctl.sync.render.download import Get, format_url
from gitops_ctl.sync.render.errors import build_fetch_error

_MAX_REDIRECTS: Final = 5
_MANIFEST: Final = {
    "Accept": "application/vnd.oci.image.manifest.v1+json, application/vnd.docker.distribution.manifest.v2+json"
}
_CHART_LAYERS: Final = ("application/vnd.cncf.helm.chart.content.v1.tar+gzip", "application/tar+gzip")
_DOCKER_HUB: Final = {"docker.io": "registry-1.docker.io"}
_TOKEN_HOSTS: Final = {"registry-1.docker.io": "auth.docker.io", "registry.gitlab.com": "gitlab.com"}
"""Registries whose token service has another host, which may therefore receive their login."""
_URL_START: Final = re.compile(rb"""[^\s"'\[,]*\Z""")


@dataclass(frozen=True, slots=True, repr=False)
class RepositoryLogin:
    """The credentials and CA bundle for one server. `host` includes the port unless that is 443."""

    host: str = ""
    username: str = ""
    password: str = ""
    ca: bytes | None = None

    def build_headers(self) -> Mapping[str, str]:
        """Return the header for basic authentication, if there is a password."""
        encoded = base64.b64encode(f"{self.username}:{self.password}".encode()).decode()
        return {"Authorization": f"Basic {encoded}"} if self.password else {}


def get_host(url: str) -> str:
    """Return the lowercase host of a URL, with its port unless that is 443."""
    return url.partition("://")[2].partition("/")[0].lower().removesuffix(":443")


def require_digest(data: bytes, digest: str, *, what: str) -> bytes:
    """Return the data if it has the digest, or else raise Unavailable. `what` names the data in the message."""
    if (actual := digest_bytes(data)) != digest:
        hint = "review the content, and pin the new digest if the change is expected"
        raise build_fetch_error(f"{what} has the digest {actual}, but {digest} is pinned", hint=hint)
    return data


@dataclass(slots=True)
class RemoteClient:
    """Downloads charts, files and OCI artifacts over HTTPS, following redirects.

    The login is sent only to its own host and to that registry's known token service, and a token only to its registry.
    """

    get: Get
    login: RepositoryLogin = field(default_factory=RepositoryLogin)
    _tokens: dict[str, str] = field(default_factory=dict, repr=False)

    def download(self, url: str, *, headers: Mapping[str, str] | None = None) -> bytes:
        """Return the content at a URL, answering a registry's request for a token."""
        response = self._follow(url, headers or {})
        challenge = response.headers.get("www-authenticate", "")
        if response.status == 401 and challenge.lower().startswith("bearer "):
            self._tokens[get_host(url)] = self._fetch_token(challenge, registry=get_host(url))
            response = self._follow(url, headers or {})
        return _require_success(response, url)

    def _follow(self, url: str, headers: Mapping[str, str]) -> HttpResponse:
        for _ in range(_MAX_REDIRECTS + 1):
            host = get_host(url)
            is_own = host == _DOCKER_HUB.get(self.login.host, self.login.host)
            own = self.login.build_headers() if is_own else {}
            token = {"Authorization": f"Bearer {self._tokens[host]}"} if host in self._tokens else {}
            response = self.get(url, {**headers, **own, **token}, self.login.ca if is_own else None)
            if response.status not in (301, 302, 303, 307, 308):
                return response
            try:
                url = urljoin(url, response.headers.get("location", ""))
            except ValueError:
                break
        raise build_fetch_error(f"{format_url(url)} redirects more than {_MAX_REDIRECTS} times, or to an invalid URL")

    def _fetch_token(self, challenge: str, *, registry: str) -> str:
        fields = dict(re.findall(r'(\w+)="([^"]*)"', challenge[:4096]))
        url = f"{fields.pop('realm', '')}?{urlencode({k: v for k, v in fields.items() if k in ('service', 'scope')})}"
        is_known = _TOKEN_HOSTS.get(registry) == get_host(url)
        if is_known and registry == _DOCKER_HUB.get(self.login.host, self.login.host):
            response = self.get(url, self.login.build_headers(), None)
        else:
            response = self._follow(url, {})
        answer = _parse_json(_require_success(response, url))
        return get_str(answer, "token") or get_str(answer, "access_token")

    def download_chart(self, chart: PinnedChart) -> tuple[str, bytes]:
        """Return the digest that pins a chart, and its archive. If the chart has a digest, it must match."""
        what = f"the chart {chart.name} {chart.version}"
        if not chart.repository.startswith("oci://"):
            archive = self.download(self._find_archive_url(chart))
            return digest_bytes(archive), require_digest(archive, chart.digest or digest_bytes(archive), what=what)
        base = _build_registry_url(chart.repository, chart.name)
        digest, layers = self._read_manifest(base, tag=chart.version, digest=chart.digest, what=what)
        for layer in layers:
            if get_str(layer, "mediaType") in _CHART_LAYERS:
                return digest, self._download_layer(base, layer, what=what)
        raise build_fetch_error(f"{what} in {chart.repository} is not a Helm chart")

    def download_artifact(self, pin: RemoteDirectory) -> tuple[str, bytes]:
        """Return the digest that pins an OCI artifact, and its only layer. If the pin has a digest, it must match."""
        base = _build_registry_url(pin.url)
        digest, layers = self._read_manifest(base, tag=pin.ref or "latest", digest=pin.digest, what=pin.url)
        if len(layers) != 1:
            raise build_fetch_error(f"{pin.url} has {len(layers)} layers, not one archive of manifests")
        return digest, self._download_layer(base, layers[0], what=pin.url)

    def _read_manifest(self, base: str, *, tag: str, digest: str | None, what: str) -> tuple[str, Sequence[JsonObject]]:
        manifest = self.download(f"{base}/manifests/{digest or tag.replace('+', '_')}", headers=_MANIFEST)
        digest = digest or digest_bytes(manifest)
        return digest, get_objects(_parse_json(require_digest(manifest, digest, what=what)), "layers")

    def _download_layer(self, base: str, layer: JsonObject, *, what: str) -> bytes:
        blob = get_str(layer, "digest")
        return require_digest(self.download(f"{base}/blobs/{blob}"), blob, what=what)

    def _find_archive_url(self, chart: PinnedChart) -> str:
        """Return the URL of a chart's archive from the repository's `index.yaml`.

        The index is searched as text: parsing a large one takes many seconds, and the digest is checked anyway.
        """
        base = f"{chart.repository.rstrip('/')}/"
        index = self.download(f"{base}index.yaml")
        bare = chart.version.removeprefix("v")
        for version in (chart.version, bare, f"v{bare}", bare.replace("+", "%2B")):
            name = f"{chart.name}-{version}.tgz".encode()
            for match in re.finditer(re.escape(name), index):
                start = _URL_START.search(index, max(0, match.start() - 1024), match.start())
                if start is not None and (not start[0] or start[0].endswith(b"/")):
                    with suppress(ValueError):
                        return urljoin(base, (start[0] + name).decode())
        raise build_fetch_error(f"the index of {chart.repository} lists no {chart.name}-{chart.version}.tgz")

    def list_versions(self, repository: str, name: str) -> list[str]:
        """Return the versions of a chart, in no particular order."""
        if repository.startswith("oci://"):
            tags = _parse_json(self.download(f"{_build_registry_url(repository, name)}/tags/list?n=10000"))
            return [str(tag).replace("_", "+") for tag in get_list(tags, "tags")]
        index = self.download(f"{repository.rstrip('/')}/index.yaml")
        pattern = rb"""[\s/"']""" + re.escape(name.encode()) + rb"-(v?[0-9][-+.\w]{0,100}?)\.tgz"
        return list(dict.fromkeys(version.decode() for version in re.findall(pattern, index)))


def _build_registry_url(repository: str, name: str = "") -> str:
    host, _, path = f"{repository.removeprefix('oci://').rstrip('/')}/{name}".rstrip("/").partition("/")
    return f"https://{_DOCKER_HUB.get(host, host)}/v2/{path}"


def _require_success(response: HttpResponse, url: str) -> bytes:
    if response.status != 200:
        hint = "name a Secret with a login in the pin's secretRef" if response.status in (401, 403) else ""
        raise build_fetch_error(f"{format_url(url)} returned status {response.status}", hint=hint)
    return response.body


def _parse_json(data: bytes) -> JsonObject:
    try:
        value = json.loads(data)
    except ValueError, RecursionError:
        return {}
    return value if isinstance(value, dict) else {}
