"""Image downloads over sftp with a password, from a server that records login attempts."""

import asyncio
import threading
from collections.abc import Iterator, Sequence

import paramiko
import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, Unavailable
from gitops_ctl.core.url_policy import AddressRules, parse_image_url
from gitops_ctl.devices.access.credentials import SshEndpoint
from gitops_ctl.devices.access.images import sftp
from gitops_ctl.devices.access.images.credentials import parse_image_login
from gitops_ctl.devices.access.images.sources import ImageSources
from tests.support.devices.access.sftp_server import SftpServer, sftp_server

pytestmark = [pytest.mark.peers, pytest.mark.slow]

CONTENT = bytes(range(256)) * 10_000
LABELS = {"cisco.vk/purpose": "software-image-source"}


async def on_loopback(host: str, port: int) -> Sequence[str]:
    return ["127.0.0.1"]


SOURCES = ImageSources(AddressRules.from_cidrs(["127.0.0.0/8"]), on_loopback)


@pytest.fixture
def server() -> Iterator[SftpServer]:
    with sftp_server({"/cat9k.bin": CONTENT}) as result:
        yield result


def login(server: SftpServer, **changes: bytes) -> SshEndpoint:
    secret = {
        "allowedScheme": b"sftp",
        "allowedHost": b"127.0.0.1",
        "allowedPort": str(server.port).encode(),
        "username": b"network-author",
        "password": b"hunter-2\n",
        "knownHosts": server.known_hosts,
    }
    endpoint = parse_image_url(f"sftp://127.0.0.1:{server.port}/cat9k.bin")
    return parse_image_login({**secret, **changes}, labels=LABELS, endpoint=endpoint)


async def fetched(server: SftpServer, who: SshEndpoint) -> bytes:
    endpoint = parse_image_url(f"sftp://127.0.0.1:{server.port}/cat9k.bin")
    async with SOURCES.download(endpoint, who) as download:
        return b"".join([chunk async for chunk in download.chunks])


async def test_a_password_lets_in(server: SftpServer) -> None:
    assert await fetched(server, login(server)) == CONTENT
    assert server.attempts == [("network-author", "hunter-2")]


async def test_a_wrong_password_is_sent_once_and_shown_nowhere(server: SftpServer) -> None:
    with pytest.raises(GitopsError) as caught:
        await fetched(server, login(server, password=b"not-the-one"))
    assert caught.value.code is ErrorCode.IMAGE_SOURCE_REFUSED
    assert "not-the-one" not in f"{caught.value} {caught.value.subject}"
    assert server.attempts == [("network-author", "not-the-one")]


async def test_a_server_that_wants_more_than_the_secret_has_is_refused(server: SftpServer) -> None:
    server.wants_more = True
    with pytest.raises(GitopsError, match="requires more authentication") as caught:
        await fetched(server, login(server))
    assert caught.value.code is ErrorCode.IMAGE_SOURCE_REFUSED


@pytest.mark.quick
async def test_nobody_is_named_to_a_server_with_another_host_key(server: SftpServer) -> None:
    stranger = paramiko.ECDSAKey.generate()
    text = f"[127.0.0.1]:{server.port} {stranger.get_name()} {stranger.get_base64()}\n".encode()
    with pytest.raises(GitopsError, match="host key that is not in knownHosts") as caught:
        await fetched(server, login(server, knownHosts=text))
    assert caught.value.code is ErrorCode.IMAGE_SOURCE_REFUSED
    assert server.attempts == []


async def test_a_file_that_ends_early_may_be_tried_again(server: SftpServer) -> None:
    server.ends_at = 2 * 2**20
    with pytest.raises(Unavailable) as caught:
        await fetched(server, login(server))
    assert caught.value.code is ErrorCode.IMAGE_SOURCE_UNREACHABLE


@pytest.mark.parametrize("fault", ["no subsystem", "no version", "no sftp"])
async def test_a_server_that_serves_nothing_after_the_login_is_given_up_and_keeps_no_thread(
    server: SftpServer, fault: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sftp, "_OPEN_TIMEOUT_S", 1.0)
    server.fault, before = fault, set(threading.enumerate())
    with pytest.raises(Unavailable) as caught:
        await asyncio.wait_for(fetched(server, login(server)), 20)
    assert caught.value.code is ErrorCode.IMAGE_SOURCE_UNREACHABLE
    for thread in set(threading.enumerate()) - before:
        if thread.name.startswith("sftp"):
            thread.join(20)
            assert not thread.is_alive()


@pytest.mark.parametrize("fault", ["no answer", "no connection"])
async def test_a_login_without_an_answer_is_no_wrong_password(
    server: SftpServer, fault: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sftp, "CONNECT_S", 2.0)
    server.fault = fault
    with pytest.raises(Unavailable, match="the login timed out"):
        await fetched(server, login(server))
