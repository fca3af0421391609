"""The HTTP client for inventory services."""

import gzip
import socket
import ssl
import tracemalloc
import zlib

import pytest
from cryptography.hazmat.primitives.asymmetric import ec

from gitops_ctl.clusters.scheduling.sources.snapshot import MAX_BYTES
from gitops_ctl.clusters.scheduling.sources.spec_rules import url_problem
from gitops_ctl.clusters.scheduling.sources.status import SnapshotFailure
from gitops_ctl.clusters.scheduling.sources.webhook import ClientCertificate, WebhookRequest, fetch_snapshot
from tests.support.clusters.scheduling.inventory_server import (
    Authority,
    answer,
    inventory_service,
    key_pem,
    server_context,
)

pytestmark = pytest.mark.ci

TOKEN = "only-for-tests-4c1d"
TEXT = b"revision: r1\n" * 100


@pytest.fixture(scope="module")
def authority():
    return Authority("inventory-ca")


@pytest.fixture(scope="module")
def other_authority():
    return Authority("other-ca")


@pytest.fixture
async def service(authority, tmp_path):
    async with inventory_service(server_context(tmp_path, authority.issue("inventory"))) as result:
        result.next = answer(TEXT)
        yield result


@pytest.fixture
def closed_port():
    """A port that accepts no connection while the test runs."""
    with socket.socket() as held:
        held.bind(("127.0.0.1", 0))
        yield held.getsockname()[1]


async def ask(service, authority, **changes):
    given = {"token": TOKEN, "ca": authority.pem.encode(), **changes}
    result = await fetch_snapshot(WebhookRequest(service.url, **given))
    assert TOKEN not in repr(result)
    return result


async def detail(service, authority, **changes):
    result = await ask(service, authority, **changes)
    assert isinstance(result, SnapshotFailure)
    assert result.reason == "WebhookReadFailed"
    return result.detail


async def test_proxies_of_the_environment_are_not_used(service, authority, closed_port, monkeypatch):
    for name in ("HTTPS_PROXY", "https_proxy", "ALL_PROXY"):
        monkeypatch.setenv(name, f"http://127.0.0.1:{closed_port}")
    assert await ask(service, authority) == TEXT


async def test_a_netrc_of_the_environment_is_not_used(service, authority, monkeypatch, tmp_path):
    (tmp_path / "netrc").write_text("machine 127.0.0.1 login somebody password else\n")
    monkeypatch.setenv("NETRC", str(tmp_path / "netrc"))
    await ask(service, authority, token="")
    assert service.header("authorization") == ""


async def test_a_bundle_replaces_the_roots_of_the_system(service, authority, other_authority, monkeypatch, tmp_path):
    (tmp_path / "roots.pem").write_text(authority.pem)
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "roots.pem"))
    assert await ask(service, authority, ca=None) == TEXT
    assert "not trusted" in await detail(service, authority, ca=other_authority.pem.encode())


@pytest.mark.parametrize("bundle", [b"", b"no certificate", b"-----BEGIN CERTIFICATE-----\nAA\n", "é".encode()])
async def test_a_bundle_without_a_certificate_is_an_error(bundle, service, authority):
    assert "CA bundle" in await detail(service, authority, ca=bundle)
    assert service.requests == []


async def test_the_name_in_the_certificate_is_compared(authority, tmp_path):
    context = server_context(tmp_path, authority.issue("inventory", address="127.0.0.9"))
    async with inventory_service(context) as service:
        assert "not trusted" in await detail(service, authority)


@pytest.mark.filterwarnings("ignore:ssl.TLSVersion:DeprecationWarning")
async def test_tls_older_than_1_2_is_not_spoken(authority, tmp_path):
    context = server_context(tmp_path, authority.issue("inventory"))
    context.minimum_version = ssl.TLSVersion.TLSv1
    context.maximum_version = ssl.TLSVersion.TLSv1_1
    context.set_ciphers("ALL:@SECLEVEL=0")
    async with inventory_service(context) as service:
        assert "no connection" in await detail(service, authority)
        assert service.requests == []


async def test_a_pair_that_is_none_is_an_error(service, authority):
    chain, key = (part.encode() for part in authority.issue("gitops-ctl"))
    another = key_pem(ec.generate_private_key(ec.SECP256R1())).encode()
    locked = key_pem(ec.generate_private_key(ec.SECP256R1()), b"secret-word").encode()
    for pair in ((chain, another), (chain, locked), (b"x", key), (chain, b"x")):
        result = await detail(service, authority, token="", certificate=ClientCertificate(*pair))
        assert "invalid or do not match" in result
    assert service.requests == []


async def test_a_server_that_wants_a_certificate_and_gets_none_is_a_failure(authority, tmp_path):
    context = server_context(tmp_path, authority.issue("inventory"), clients=authority)
    async with inventory_service(context) as service:
        assert isinstance(await ask(service, authority), SnapshotFailure)
        assert service.requests == []


@pytest.mark.parametrize(
    ("encoding", "data"),
    [("gzip", gzip.compress(TEXT, mtime=0)), ("deflate", zlib.compress(TEXT)), ("identity", TEXT), ("", TEXT)],
)
async def test_what_was_compressed_all_the_same_is_unpacked(encoding, data, service, authority):
    service.next = answer(data, headers=f"Content-Encoding: {encoding}\r\n" if encoding else "")
    assert await ask(service, authority) == TEXT


@pytest.mark.parametrize(
    ("encoding", "data", "said"),
    [
        ("br", TEXT, "unsupported content encoding"),
        ("gzip, gzip", TEXT, "unsupported content encoding"),
        ("gzip", TEXT, "cannot be decompressed"),
        ("gzip", gzip.compress(TEXT, mtime=0)[:-6], "not exactly one complete"),
        ("gzip", gzip.compress(TEXT, mtime=0) * 2, "not exactly one complete"),
        ("gzip", b"", "not exactly one complete"),
    ],
)
async def test_what_cannot_be_unpacked_is_a_failure(encoding, data, said, service, authority):
    service.next = answer(data, headers=f"Content-Encoding: {encoding}\r\n")
    assert said in await detail(service, authority)


@pytest.mark.slow
async def test_the_limit_holds_for_the_unpacked_answer_and_so_does_memory(service, authority):
    service.next = answer(gzip.compress(b"\0" * (64 * MAX_BYTES)), headers="Content-Encoding: gzip\r\n")
    tracemalloc.start()
    try:
        result = await detail(service, authority)
        _, most = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert "longer than" in result
    assert most < 8 * MAX_BYTES


async def test_a_length_that_is_never_sent_allocates_nothing(service, authority):
    service.next = b"HTTP/1.1 200 OK\r\nContent-Length: 900000000000\r\n\r\nrevision"
    assert "no complete response" in await detail(service, authority)


@pytest.mark.parametrize(
    "sent", [b"", b"no http at all\r\n\r\n", b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhidden-w"]
)
async def test_an_answer_that_is_none_is_a_failure_that_quotes_nothing(sent, service, authority):
    service.next = sent
    result = await detail(service, authority)
    assert "no complete response" in result
    assert "hidden" not in result


async def test_nobody_there_is_a_failure(authority, closed_port):
    result = await fetch_snapshot(
        WebhookRequest(f"https://127.0.0.1:{closed_port}/", token=TOKEN, ca=authority.pem.encode())
    )
    assert result == SnapshotFailure("WebhookReadFailed", "no connection to the server")


@pytest.mark.parametrize("token", ["two\nlines", "tokén", "nul\0byte"])
async def test_a_token_that_no_header_can_hold_is_a_failure_and_is_not_shown(token, service, authority):
    result = await detail(service, authority, token=token)
    assert "not allowed in a header" in result
    assert token not in result
    assert service.requests == []


async def test_cookies_are_not_kept(service, authority):
    service.next = answer(TEXT, headers="Set-Cookie: a=b\r\n")
    for _ in range(2):
        assert await ask(service, authority) == TEXT
        assert service.header("cookie") == ""


def test_an_inquiry_shows_no_secret():
    inquiry = WebhookRequest(
        "https://inventory.example.net/", token=TOKEN, certificate=ClientCertificate(b"chain", b"hidden")
    )
    assert TOKEN not in repr(inquiry)
    assert "hidden" not in repr(inquiry)


async def test_what_follows_a_compressed_text_is_not_collected(service, authority):
    sent = 0

    async def flood(writer):
        nonlocal sent
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\n\r\n" + gzip.compress(TEXT))
        while sent < 32 and not writer.is_closing():
            writer.write(bytes(MAX_BYTES))
            await writer.drain()
            sent += 1

    service.next = flood
    assert "not exactly one complete" in await detail(service, authority)
    assert sent < 32


@pytest.mark.parametrize("location", ["https://xn--/", "https://[/", "https:x"])
async def test_a_redirect_is_named_by_its_status_wherever_it_points(location, service, authority):
    service.next = answer("", status="302 Found", headers=f"Location: {location}\r\n")
    assert "302" in await detail(service, authority)


async def test_a_port_that_no_socket_has_is_refused_by_the_rules_and_a_failure_here(authority):
    url = "https://127.0.0.1:0000099999/"
    assert url_problem(url) == "must have a port up to 65535"
    assert isinstance(
        await fetch_snapshot(WebhookRequest(url, token=TOKEN, ca=authority.pem.encode())), SnapshotFailure
    )


async def test_a_bundle_may_name_its_authorities_in_any_script(service, authority):
    assert await ask(service, authority, ca=f"# Főtanúsítvány\n{authority.pem}".encode()) == TEXT


@pytest.mark.parametrize(
    "text",
    [
        '{"revision": "for %s"}',
        '{"nodes": {"%s": {}}}',
        '{"nodes": {"a": {"%s": "x"}}}',
        '{"nodes": {"a": {"k": "%s"}}}',
    ],
    ids=["revision", "node", "key", "value"],
)
@pytest.mark.parametrize(
    ("written", "encoding"),
    [
        ("only/for-tests-4c1d=", "utf-8"),
        (r"only\/for-tests-4c1d=", "utf-8"),
        (r"only/for-tests-4c1d\u003d", "utf-8"),
        ("only/for-tests-4c1d=", "utf-16"),
    ],
)
async def test_an_answer_that_repeats_the_token_is_refused_however_it_is_written(
    text, written, encoding, service, authority
):
    service.next = answer((text % written).encode(encoding))
    assert "contains the token" in await detail(service, authority, token="only/for-tests-4c1d=")


@pytest.mark.parametrize(
    ("token", "revision", "is_refused"),
    [
        ("for-test", "for-test", True),
        ("42", "asked with Bearer 42", True),
        ("for-test", "for-tests", False),
        ("42", "42", False),
    ],
)
async def test_a_short_token_is_refused_where_it_is_no_chance(token, revision, is_refused, service, authority):
    service.next = answer(f"revision: {revision}\n")
    assert isinstance(await ask(service, authority, token=token), SnapshotFailure) == is_refused
