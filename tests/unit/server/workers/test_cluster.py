"""When a local system runs a cluster worker, and which credentials that gets."""

from base64 import b64encode
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import TransientError
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.workers import cluster as module


class RunnerHarness:
    """A runner, and the API server that it reads."""

    def __init__(self, path):
        directory = SystemDirectory(path)
        directory.create()
        self.mounted = directory.controllers / "cluster.credentials/talos/clusters"
        self.secrets = {}
        self.labels = {"gitops-ctl.dev/local-worker": "true"}
        self.log = []
        self.process = AsyncMock()
        self.runner = module.ClusterWorkerRunner(
            directory, url="https://api.example.net", clock=SystemClock(), log=self.log.append
        )

    async def list_all(self, path):
        names = ("north", "south") if path.endswith("talosclusters") else ()
        items = [{"metadata": {"name": name}, "spec": {"talosconfigSecretRef": {"name": name}}} for name in names]
        return SimpleNamespace(items=items)

    async def find(self, path):
        value = self.secrets.get(path.rpartition("/")[2])
        if isinstance(value, Exception):
            raise value
        return value and {
            "metadata": {"labels": self.labels},
            "data": {"talosconfig": b64encode(value).decode(), "other": "eA=="},
        }

    async def store(self, **secrets):
        """Return how often a worker was started and stopped so far."""
        self.secrets = secrets
        await self.runner.reconcile(self, ["talos"])
        return self.process.start.await_count, self.process.stop.await_count


@pytest.fixture
def harness(tmp_path, monkeypatch):
    made = RunnerHarness(tmp_path)
    monkeypatch.setattr(module, "RestartingProcess", Mock(return_value=made.process))
    monkeypatch.setattr(module, "grant_worker_rights", AsyncMock())
    return made


async def test_a_worker_runs_while_a_talosconfig_is_stored_and_gets_only_that_key(harness):
    assert await harness.store() == (0, 0)
    assert await harness.store(north=b"first") == (1, 0)
    assert [(file.name, file.stat().st_mode & 0o777) for file in harness.mounted.glob("*/*")] == [
        ("talosconfig", 0o600)
    ]
    assert await harness.store() == (1, 1)
    assert not harness.mounted.parent.exists()


async def test_a_secret_of_an_earlier_release_starts_no_worker(harness):
    harness.labels = {}
    assert await harness.store(north=b"first") == (0, 0)


async def test_a_new_cluster_replaces_the_worker_and_a_renewed_secret_does_not(harness):
    await harness.store(north=b"first")
    assert await harness.store(north=b"second") == (1, 0)
    assert (harness.mounted / "north/talosconfig").read_bytes() == b"second"
    assert await harness.store(north=b"second", south=b"other") == (2, 1)

    await harness.runner.stop()
    assert not harness.mounted.parent.exists()


@pytest.mark.ci
async def test_a_failed_read_keeps_the_worker_and_is_logged_once(harness):
    await harness.store(north=b"first")
    for _ in range(2):
        assert await harness.store(north=TransientError("down")) == (1, 0)
    assert len(harness.log) == 1
