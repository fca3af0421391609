"""One connection serves the jobs of a command, and only an error of a job reaches it."""

import asyncio
import threading
from contextlib import asynccontextmanager

import pytest

from gitops_ctl.cli import session
from gitops_ctl.cli.connection import ClusterTarget
from gitops_ctl.cli.session import open_cluster_session

TARGET = ClusterTarget(None, None, "")


@pytest.fixture
def events(monkeypatch):
    """Record each opening and closing of a connection, and each error that it sees."""
    recorded = []

    @asynccontextmanager
    async def connect(_target):
        recorded.append("open")
        try:
            yield object()
        except OSError as error:
            recorded.append("error")
            raise LookupError from error
        finally:
            recorded.append("close")

    monkeypatch.setattr(session, "connect", connect)
    return recorded


async def get_client(client):
    return client


async def fail(_client):
    raise OSError


def test_the_first_job_connects_and_the_others_share_its_client(events):
    with open_cluster_session(TARGET) as cluster:
        assert events == []
        assert cluster.run(get_client) is cluster.run(get_client)
    assert events == ["open", "close"]


def test_the_connection_explains_a_failed_job_and_the_next_job_connects_again(events):
    with open_cluster_session(TARGET) as cluster:
        with pytest.raises(LookupError):
            cluster.run(fail)
        cluster.run(get_client)
    assert events == ["open", "error", "close", "open", "close"]


def test_an_error_between_the_jobs_is_not_taken_for_one_of_the_cluster(events):
    def fail_after_a_job():
        with open_cluster_session(TARGET) as cluster:
            cluster.run(get_client)
            raise ConnectionResetError

    with pytest.raises(ConnectionResetError):
        fail_after_a_job()
    assert events == ["open", "close"]


def test_no_thread_outlives_its_job_so_that_the_command_may_fork(events):
    with open_cluster_session(TARGET) as cluster:
        for _ in range(2):
            thread = cluster.run(lambda _client: asyncio.to_thread(threading.current_thread))
            assert not thread.is_alive()
    assert events == ["open", "close"]
