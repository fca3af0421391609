"""Git, forge and chart requests through proxies that require a login. Only the proxy can resolve the server."""

import socket
from dataclasses import replace
from datetime import UTC, datetime

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.http import HttpRequestLimits
from gitops_ctl.core.repository.commit_builder import GitIdentity, commit_files, create_alternate_repository
from gitops_ctl.core.repository.remote.push import PushRequest
from gitops_ctl.core.repository.remote.transport import ChildTransport, Credentials, FetchRequest, Ref
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.core.url_policy import AddressRules
from gitops_ctl.git.forge.http import ForgeHttpClient
from gitops_ctl.sync.render.download import HttpsGet
from tests.support.clocks import JumpingClock
from tests.support.core.repository.bare_remote import BareRemote
from tests.support.core.repository.children import error_of
from tests.support.core.repository.http_proxy import HOST, run_proxy
from tests.support.core.repository.keys import SshKey
from tests.support.core.repository.servers import Authority, HttpsGitServer, SshGitServer
from tests.support.core.repository.socks_proxy import run_socks_proxy

pytestmark = [pytest.mark.peers, pytest.mark.slow]
AUTHORITY = Authority()
BRANCH = "gitops-ctl/taloscluster-site-1-0123456789abcdef"


@pytest.fixture(scope="module")
def proxy(tmp_path_factory):
    with run_proxy(tmp_path_factory.mktemp("proxy")) as running:
        yield running


@pytest.fixture(autouse=True)
def environment(monkeypatch, proxy):
    monkeypatch.setenv("HTTPS_PROXY", proxy.url())
    for name in ("ALL_PROXY", "all_proxy"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("NO_PROXY", "internal.test")


@pytest.fixture
def remote(tmp_path):
    remote = BareRemote(tmp_path)
    remote.commit({"a.yaml": "x: 1\n"})
    remote.git("config", "http.receivepack", "true")
    return remote


@pytest.fixture
def server(tmp_path):
    certificate = AUTHORITY.issue(tmp_path / "tls", host=HOST)
    with HttpsGitServer(tmp_path, certificate, bearer="planted-token", host=HOST) as running:
        yield running


@pytest.fixture
def fetch(tmp_path, server, remote):
    url, credentials = parse_url(server.url(remote.path.name)), Credentials(bearer_token="planted-token")
    return FetchRequest(url, tmp_path / "copy", Ref("branch", "main"), credentials=credentials, ca=AUTHORITY.pem)


async def call_forge(request: FetchRequest):
    """The forge client only needs some HTTPS server."""
    async with ForgeHttpClient(clock=JumpingClock()) as http:
        url = f"{request.url}/info/refs?service=git-upload-pack"
        headers = {"Authorization": "Bearer planted-token"}
        return await http.request("GET", url, headers=headers, limits=HttpRequestLimits(ca=request.ca))


async def push_change(fetch: FetchRequest, tmp_path, *, base: str) -> str:
    work = create_alternate_repository(tmp_path / "work", origin=fetch.repository)
    with ObjectStore.open(work) as store:
        author, at = GitIdentity("gitops-ctl", "gitops-ctl@example.net"), datetime(2026, 1, 1, tzinfo=UTC)
        changes = {"a.yaml": b"x: 2\n"}
        commit = commit_files(store, base=base, changes=changes, message="m\n", author=author, at=at, signer=None)
    push = PushRequest(replace(fetch, repository=work), f"{commit}:refs/heads/{BRANCH}", None, base, ("a.yaml",))
    await ChildTransport().push(push)
    return commit


async def test_fetch_push_and_forge_requests_are_tunnelled_without_showing_the_token(
    tmp_path, proxy, server, remote, fetch
):
    tip = (await ChildTransport().fetch(fetch)).tip
    assert tip == remote.head("main")
    commit = await push_change(fetch, tmp_path, base=tip)
    assert remote.head(BRANCH) == commit
    assert commit.encode() in (await call_forge(fetch)).body
    requests = [line.split() for line in proxy.list_requests() if f":{server.port} " in line]
    assert {method for method, _, _ in requests} == {"CONNECT"}
    assert not any("authorization" in headers.split(",") for _, _, headers in requests)


@pytest.mark.usefixtures("forked_fetches")
async def test_the_certificate_is_still_checked_inside_the_tunnel(fetch):
    untrusted = replace(fetch, ca=Authority("another CA").pem)
    for call in (ChildTransport().fetch(untrusted), call_forge(untrusted)):
        assert (await error_of(call)).code is ErrorCode.CERTIFICATE_REFUSED


@pytest.mark.usefixtures("forked_fetches")
@pytest.mark.parametrize("fault", ["no login", "wrong login", "forbidden server", "down"])
async def test_a_failure_of_the_proxy_names_the_proxy_and_not_its_login(monkeypatch, proxy, fetch, fault):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        url = {
            "no login": proxy.url(""),
            "wrong login": proxy.url("manager:planted-wrong"),
            "down": f"http://manager:planted-word@127.0.0.1:{closed.getsockname()[1]}",
        }.get(fault, proxy.url())
        monkeypatch.setenv("HTTPS_PROXY", url)
        if fault == "forbidden server":
            fetch = replace(fetch, url=parse_url("https://other.test/repo.git"))
        for call in (ChildTransport().fetch(fetch), call_forge(fetch)):
            error = await error_of(call)
            assert error.code is ErrorCode.PROXY_FAILED
            assert url.rpartition("@")[2].removeprefix("http://") in error.message
            assert ("403" in error.message.split()) == (fault == "forbidden server")
            assert "planted" not in error.message


def test_the_download_of_a_render_is_tunnelled_once_its_address_is_allowed(monkeypatch, proxy, server, remote, fetch):
    resolve = socket.getaddrinfo
    monkeypatch.setattr(
        socket, "getaddrinfo", lambda host, *rest, **more: resolve(host.replace(HOST, "127.0.0.1"), *rest, **more)
    )
    url, headers = f"{fetch.url}/info/refs?service=git-upload-pack", {"Authorization": "Bearer planted-token"}
    before = len(proxy.list_requests())
    with pytest.raises(GitopsError) as caught:
        HttpsGet(AddressRules())(url, headers, AUTHORITY.pem)
    assert (caught.value.code, len(proxy.list_requests())) == (ErrorCode.REMOTE_UNAVAILABLE, before)
    response = HttpsGet(AddressRules.from_cidrs(["127.0.0.0/8"]))(url, headers, AUTHORITY.pem)
    assert remote.head("main").encode() in response.body
    assert [line.split()[:2] for line in proxy.list_requests()[before:]] == [["CONNECT", f"{HOST}:{server.port}"]]


@pytest.fixture(scope="module")
def socks():
    with run_socks_proxy() as running:
        yield running


@pytest.fixture(params=["proxy", "socks"])
def any_proxy(request, monkeypatch):
    running = request.getfixturevalue(request.param)
    monkeypatch.setenv("HTTPS_PROXY", running.url())
    return running


@pytest.fixture
def ssh_fetch(tmp_path, remote):
    host, user = (SshKey.generate(tmp_path, name=name) for name in ("host", "user"))
    with SshGitServer(tmp_path / "sshd", host_key=host, allowed=(user,)) as server:
        yield FetchRequest(
            parse_url(server.url(remote.path).replace("127.0.0.1", HOST)),
            tmp_path / "copy",
            Ref("branch", "main"),
            credentials=Credentials(ssh_private_key=user.path.read_text()),
            known_hosts=server.known_hosts.replace(b"127.0.0.1", HOST.encode()),
        )


@pytest.mark.usefixtures("any_proxy")
async def test_ssh_is_tunnelled_and_only_the_servers_own_pin_counts(tmp_path, remote, ssh_fetch):
    tip = (await ChildTransport().fetch(ssh_fetch)).tip
    assert tip == remote.head("main")
    assert await push_change(ssh_fetch, tmp_path, base=tip) == remote.head(BRANCH)
    name, _, key = ssh_fetch.known_hosts.decode().partition(" ")
    for lines in (f"{name} {SshKey.generate(tmp_path, name='other').public}\n127.0.0.1 {key}", f"127.0.0.1 {key}"):
        error = await error_of(ChildTransport().resolve(replace(ssh_fetch, known_hosts=lines.encode())))
        assert error.code is ErrorCode.HOST_KEY_REFUSED


@pytest.mark.usefixtures("forked_fetches")
async def test_a_proxy_that_refuses_ssh_is_named_without_its_login(monkeypatch, any_proxy, ssh_fetch):
    other = replace(
        ssh_fetch,
        url=parse_url(ssh_fetch.url.normalised.replace(HOST, "other.test")),
        known_hosts=ssh_fetch.known_hosts.replace(HOST.encode(), b"other.test"),
    )
    messages = set()
    for request, url in (
        (ssh_fetch, any_proxy.url("")),
        (ssh_fetch, any_proxy.url("manager:planted-wrong")),
        (other, any_proxy.url()),
    ):
        monkeypatch.setenv("HTTPS_PROXY", url)
        error = await error_of(ChildTransport().fetch(request))
        assert (error.code, url.rpartition(":")[2] in error.message) == (ErrorCode.PROXY_FAILED, True)
        assert "planted" not in error.message
        messages.add(error.message)
    assert len(messages) == 3


@pytest.mark.usefixtures("forked_fetches")
async def test_https_is_fetched_through_socks(monkeypatch, socks, remote, fetch):
    monkeypatch.setenv("HTTPS_PROXY", socks.url())
    assert (await ChildTransport().fetch(fetch)).tip == remote.head("main")
