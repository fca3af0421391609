"""A command names its cluster once, before it asks or writes."""

import asyncio
from dataclasses import replace

import click
import pytest

from gitops_ctl.cli.connection import connect
from gitops_ctl.cli.output import confirm
from gitops_ctl.kube.reviews import fetch_user_info
from tests.support.kube.server import KubeServer, reply

PATH = "/api/v1/namespaces/network/configmaps/settings"


@pytest.fixture
async def server():
    async with KubeServer() as running:
        running.on("GET", PATH, reply(200, {}))
        running.on("PATCH", PATH, reply(200, {}))
        running.on("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", reply(201, {}))
        yield running


async def test_only_the_first_real_write_names_the_cluster(server, capsys):
    with click.Context(click.Command("pause")):
        async with connect(replace(server.config(), context="campus")) as client:
            await asyncio.gather(client.get(PATH), fetch_user_info(client))
            await client.patch_merge(PATH, {}, manager="tests", dry_run=True)
            assert capsys.readouterr() == ("", "")

            await client.patch_merge(PATH, {}, manager="tests")
            await client.patch_merge(PATH, {}, manager="tests")

    assert capsys.readouterr() == ("", f"controller: {server.url} (context campus)\n")


async def test_the_cluster_is_named_before_a_question(server, capsys, monkeypatch):
    shown = []
    monkeypatch.setattr("sys.stdin.isatty", lambda: True)
    monkeypatch.setattr(click, "confirm", lambda *_, **__: shown.append(capsys.readouterr().err))
    with click.Context(click.Command("resume")):
        async with connect(server.config()) as client:
            await client.get(PATH)
        confirm("Resume?", hint="")

    assert shown == [f"controller: {server.url}\n"]
