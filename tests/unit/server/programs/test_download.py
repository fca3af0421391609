"""The login of a mirror stays with that mirror when a download is redirected."""

import hashlib

import pytest
from aiohttp import encode_basic_auth, web
from aiohttp.test_utils import RawTestServer

from gitops_ctl.server.programs.download import PinnedFile, download_file

pytestmark = pytest.mark.ci

CONTENT = b"a program"


@pytest.mark.parametrize(
    ("userinfo", "netrc"),
    [
        ("reader:tulip@", ""),
        ("", "machine 127.0.0.1 login reader password tulip"),
        ("", "default login reader password tulip"),
    ],
)
async def test_a_redirect_takes_the_login_along_only_on_the_same_server(tmp_path, monkeypatch, userinfo, netrc):
    (tmp_path / "netrc").write_text(netrc)
    monkeypatch.setenv("NETRC", str(tmp_path / "netrc"))
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    logins = {}

    async def answer(request):
        logins[request.path] = request.headers.get("Authorization")
        location = {"/first": "/second", "/second": str(other.make_url("/file"))}.get(request.path)
        return web.Response(status=302, headers={"Location": location}) if location else web.Response(body=CONTENT)

    async with RawTestServer(answer) as mirror, RawTestServer(answer) as other:
        url = f"http://{userinfo}127.0.0.1:{mirror.port}/first"
        file = PinnedFile(url, hashlib.sha256(CONTENT).hexdigest(), len(CONTENT))
        await download_file(file, tmp_path / "program", report=lambda _: None)

    login = encode_basic_auth("reader", "tulip")
    assert logins == {"/first": login, "/second": login, "/file": None}
    assert (tmp_path / "program").read_bytes() == CONTENT
