"""`status` and `doctor` end when the database is down, and go on while it answers."""

import asyncio
import json
from contextlib import nullcontext
from unittest.mock import AsyncMock, Mock

import pytest

from gitops_ctl.cli import database_watch
from gitops_ctl.cli.commands import doctor, status
from gitops_ctl.cli.main import run
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Forbidden, Unavailable
from gitops_ctl.kube.config import ClusterConfig


@pytest.fixture(autouse=True)
def _hurry(monkeypatch):
    monkeypatch.setattr(database_watch, "_STEP_S", 0.001)


async def wait_forever(*_arguments, **_options):
    await asyncio.Event().wait()


def connect_without_database(_target):
    return nullcontext(
        Mock(
            config=ClusterConfig("https://gitops.example.net"),
            find=wait_forever,
            list_all=wait_forever,
            collect=wait_forever,
        )
    )


async def test_an_outage_in_the_middle_ends_the_block():
    client = Mock(find=AsyncMock(side_effect=[None, None, *[Unavailable("no leader")] * 1000]))
    with pytest.raises(BlockedError) as caught:
        async with database_watch.watch_database(client, namespace=""):
            await wait_forever()
    assert caught.value.code is ErrorCode.CLUSTER_UNREACHABLE


@pytest.mark.parametrize("answer", [None, Forbidden("no")])
async def test_a_long_block_goes_on_while_the_server_answers(answer):
    client = Mock(find=AsyncMock(side_effect=answer))
    async with database_watch.watch_database(client, namespace="campus"):
        while client.find.await_count < 30:
            await asyncio.sleep(0.001)
    assert "/namespaces/campus/" in client.find.await_args.args[0]


def test_status_ends_with_an_error(monkeypatch, capsys):
    monkeypatch.setattr(status, "connect", connect_without_database)
    assert run(["status"]) != 0
    assert ErrorCode.CLUSTER_UNREACHABLE.label in capsys.readouterr().err


def test_doctor_prints_the_local_checks_before_it_connects(tmp_path, monkeypatch, capsys):
    printed = []

    def connect(config):
        printed.extend(capsys.readouterr().out.split())
        return connect_without_database(config)

    monkeypatch.setattr(doctor, "load_installation", AsyncMock())
    monkeypatch.setattr(doctor, "connect", connect)
    assert run(["doctor", "--directory", str(tmp_path)]) == 1
    assert {"programs", "processes", "disk"} <= set(printed)

    assert run(["doctor", "--directory", str(tmp_path), "-o", "json"]) == 1
    last = json.loads(capsys.readouterr().out)["checks"][-1]
    assert (last["name"], last["outcome"]) == ("kubernetes", "Problem")
