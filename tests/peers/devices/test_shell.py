"""Uploads and commands against OpenSSH's sshd and scp."""

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Unavailable
from gitops_ctl.devices.access.shell import ScpRefused, SshShell
from tests.support.devices.access.netconf_device import NetconfDevice

pytestmark = [pytest.mark.peers, pytest.mark.slow]


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with NetconfDevice(tmp_path_factory.mktemp("server")) as device:
        yield device


async def iter_chunks(*chunks):
    for chunk in chunks:
        yield chunk


@pytest.mark.parametrize("chunks", [(), (bytes(range(256)) * 12_000, b"\0end")], ids=["empty", "above the window"])
async def test_a_file_arrives_whole(server, tmp_path, chunks):
    content = b"".join(chunks)
    await SshShell(server.endpoint()).put_file(f"{tmp_path}/a.tar", len(content), iter_chunks(*chunks))
    assert (tmp_path / "a.tar").read_bytes() == content


async def test_a_refused_file_is_an_error_with_the_text_of_the_server(server, tmp_path):
    with pytest.raises(Unavailable, match="absent/a"):
        await SshShell(server.endpoint()).put_file(f"{tmp_path}/absent/a.tar", 1, iter_chunks(b"a"))


async def test_a_command_returns_its_output(server):
    assert await SshShell(server.endpoint()).run_command("echo one; echo two") == "one two"


async def test_nothing_is_sent_to_a_server_with_another_host_key(server, tmp_path):
    with pytest.raises(BlockedError) as caught:
        await SshShell(server.endpoint(host_key=server.user_key)).put_file(f"{tmp_path}/a", 1, iter_chunks(b"a"))
    assert (caught.value.code, (tmp_path / "a").exists()) == (ErrorCode.DEVICE_HOST_KEY_REFUSED, False)


@pytest.mark.parametrize("content", [b"", bytes(range(256)) * 12_000], ids=["empty", "above the window"])
async def test_a_file_is_read_whole(server, tmp_path, content):
    (tmp_path / "a.bin").write_bytes(content)
    assert b"".join([chunk async for chunk in SshShell(server.endpoint()).read_file(f"{tmp_path}/a.bin")]) == content


async def test_reading_a_missing_file_is_refused(server, tmp_path):
    with pytest.raises(ScpRefused, match="absent"):
        await anext(SshShell(server.endpoint()).read_file(f"{tmp_path}/absent"))


async def test_an_upload_that_stalls_ends(server, tmp_path):
    # The server waits for the bytes that were announced, and so never confirms the file.
    with pytest.raises(Unavailable) as caught:
        await SshShell(server.endpoint(), stall_s=0.2).put_file(f"{tmp_path}/a.bin", 10, iter_chunks(b"a"))
    assert isinstance(caught.value.__cause__, TimeoutError)
