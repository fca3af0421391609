"""A webhook that gets no connection says why, without its URL."""

import socket
from unittest.mock import AsyncMock

import aiohttp
import pytest

from gitops_ctl.notify.send_child import _post_webhook
from tests.support.notify.endpoints import TOKEN, run_receiver


@pytest.mark.parametrize(
    ("origin", "cause"),
    [
        ("http://127.0.0.1:{0.dead_port}", "refused"),
        ("https://127.0.0.1:{0.port}", "TLS"),
        ("http://localhost:{0.port}", "resolve"),
    ],
)
async def test_the_cause_is_named(monkeypatch, origin, cause):
    monkeypatch.setattr(aiohttp.DefaultResolver, "resolve", AsyncMock(side_effect=socket.gaierror(-2, TOKEN)))
    async with run_receiver() as receiver:
        problem = str(await _post_webhook({"webhook": f"{origin.format(receiver)}/{TOKEN}"}))
    assert cause in problem
    assert TOKEN not in problem
