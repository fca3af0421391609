"""A forge that names another server in a reply, with real connections. That server must get no request."""

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from gitops_ctl.git.forge.errors import RedirectRefused
from gitops_ctl.git.forge.http import ForgeHttpClient
from gitops_ctl.git.forge.rest import RestClient, get_next_link
from tests.support.clocks import JumpingClock


@pytest.fixture
async def rest():
    strays = []

    async def record(request):
        strays.append(request.path)
        return web.json_response([])

    async def answer(request):
        if request.path == "/moved":
            return web.Response(status=307, headers={"Location": str(other.make_url("/list"))})
        page = int(request.query.get("page", 1))
        link = {"Link": f'<{other.make_url("/list?page=2")}>; rel="next"'} if page == 1 else {}
        return web.json_response([{"page": page}], headers=link)

    async with (
        RawTestServer(answer) as forge,
        RawTestServer(record) as other,
        ForgeHttpClient(clock=JumpingClock()) as http,
    ):
        yield RestClient(http, f"http://127.0.0.1:{forge.port}", {"Authorization": "token tulip"}, "tulip")
    assert strays == []


async def test_the_next_page_is_read_from_the_forge_wherever_its_link_points(rest):
    pages = rest.paginate("/list", permission="read", query={}, next_page=get_next_link)
    assert [item["page"] async for item in pages] == [1, 2]


async def test_a_redirect_to_another_port_is_refused(rest):
    with pytest.raises(RedirectRefused):
        await rest.get("/moved", permission="read")
