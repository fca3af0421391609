"""The real child process, with Apprise, sends to HTTP servers directly and through a real proxy."""

import json

import pytest

from gitops_ctl.api.base import parse
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.notify.options import Endpoint
from gitops_ctl.notify.sender import ChildSender
from tests.support.core.repository.children import error_of
from tests.support.core.repository.http_proxy import HOST, run_proxy
from tests.support.core.repository.servers import Authority
from tests.support.notify.endpoints import TOKEN, a_notification, run_receiver, write_settings
from tests.support.runner.cli import run_cli

pytestmark = [pytest.mark.peers, pytest.mark.slow]


@pytest.fixture
async def receiver():
    async with run_receiver() as running:
        yield running


async def send(settings, message="differs", *, timeout_s=60.0):
    await ChildSender(SystemClock(), timeout_s)(parse(Endpoint, settings), [a_notification(message)], "north")


def mattermost(port, path="hooks", *, scheme="mmost", host="127.0.0.1"):
    return {"name": "chat", "chat": f"{scheme}://{host}:{port}/{path}/{TOKEN}"}


async def test_a_chat_service_gets_the_text_without_mentions_or_links(receiver):
    await send(mattermost(receiver.port), "site/@channel [x](https://example.net).yaml")
    ((path, _, body),) = receiver.requests
    text = json.loads(body)["text"]
    assert path.endswith(TOKEN)
    assert all(part in text for part in ("north", "team-a/site", "channel"))
    assert not any(part in text for part in ("@", "[", "://"))


@pytest.mark.parametrize(("name", "status"), [("dead", ""), ("status-429", "429"), ("status-307", "307")])
async def test_a_failure_names_the_endpoint_and_not_its_url(receiver, name, status):
    error = await error_of(send(receiver.webhook(name)))
    assert error.code is ErrorCode.NOTIFICATION_FAILED
    assert name in error.message
    assert error.message.endswith(status)
    assert error.retry_after_s == (42 if status else None)
    assert TOKEN not in error.message
    assert receiver.count("moved") == 0


async def test_a_failure_of_a_chat_service_has_its_status_and_not_its_response(receiver):
    error = await error_of(send(mattermost(receiver.port, "status-403")))
    assert error.message.endswith("403")
    assert TOKEN not in error.message


@pytest.mark.parametrize("kind", ["webhook", "gotify", "json"])
async def test_a_redirect_takes_no_token_to_another_server(receiver, kind):
    base = f"127.0.0.1:{receiver.port}/status-307"
    settings = {
        "webhook": receiver.webhook("status-307"),
        "gotify": {"name": "chat", "chat": f"gotify://{base}/{TOKEN}"},
        "json": {"name": "chat", "chat": f"json://{base}?+X-Token={TOKEN}"},
    }
    async with run_receiver() as other:
        receiver.location = f"http://127.0.0.1:{other.port}/"
        error = await error_of(send(settings[kind]))
    assert (error.code, len(receiver.requests), other.requests) == (ErrorCode.NOTIFICATION_FAILED, 1, [])


async def test_a_slow_endpoint_ends_at_the_deadline(receiver):
    error = await error_of(send(receiver.webhook("slow"), timeout_s=1.5))
    assert error.code is ErrorCode.NOTIFICATION_FAILED
    assert "1.5 s" in error.message


async def test_both_types_use_the_proxy_and_check_the_certificate(tmp_path, monkeypatch):
    authority = Authority(has_key_usage=False)
    with run_proxy(tmp_path) as proxy:
        monkeypatch.setenv("HTTPS_PROXY", proxy.url())
        async with run_receiver(authority.issue(tmp_path, host=HOST)) as receiver:
            hook = receiver.webhook("hook", webhook=f"https://{HOST}:{receiver.port}/hook/{TOKEN}")
            for settings in (hook, mattermost(receiver.port, scheme="mmosts", host=HOST)):
                before = len(receiver.requests)
                assert (await error_of(send(settings))).code is ErrorCode.NOTIFICATION_FAILED
                await send({**settings, "ca": authority.pem.decode()})
                assert len(receiver.requests) == before + 1


async def test_the_command_tries_every_endpoint_and_fails_if_one_does(tmp_path, receiver):
    typo = {"name": "typo", "chat": f"slak://{TOKEN}"}
    path = write_settings(tmp_path / "endpoints.yaml", typo, receiver.webhook("hook"))
    done = await run_cli("notify-test", str(path))
    assert done.code == 1
    assert "GC3063" in done.err
    assert TOKEN not in done.out + done.err
    assert (await run_cli("notify-test", str(path), "--endpoint=hook")).code == 0
    assert [item["topic"] for item in receiver.list_verified("hook")] == ["Test", "Test"]
