"""`explain KIND/NAME` begins with the object's own state."""

from contextlib import asynccontextmanager
from copy import deepcopy

import pytest

from gitops_ctl.cli.commands import explain
from gitops_ctl.cli.connection import ClusterTarget
from gitops_ctl.cli.output import OutputFormat
from gitops_ctl.core.ids import ObjectId
from tests.support.cluster.judging import JudgingManager
from tests.support.simulation.loop import run_virtually
from tests.unit.jobs.situations import SITUATIONS, condition

pytestmark = pytest.mark.ci


@pytest.mark.parametrize("kind", ["CiscoDevice", "TalosCluster", "TalosOperation", "NetworkControllerConfig"])
def test_the_first_row_is_the_verdict_and_that_of_the_sync_is_labelled(kind, tmp_path, monkeypatch, capsys):
    objects = SITUATIONS[kind]["fail"].objects
    obj = next(item for item in objects if item["kind"] == kind)
    sync = deepcopy(SITUATIONS["Sync"]["good"].objects[0])
    sync["metadata"]["name"] = "main"
    sync["status"]["conditions"] = [condition("True", "Succeeded")]

    async def fetch():
        async with JudgingManager(tmp_path).run([*objects, sync]) as manager:

            @asynccontextmanager
            async def connect(_target):
                yield manager.client

            monkeypatch.setattr(explain, "connect", connect)
            await manager.clock.sleep(60)
            found = await explain._fetch_details(
                ClusterTarget(None, None, ""), object_id=ObjectId.from_object(obj), directory=tmp_path
            )
            return found, manager.read_columns(obj)

    found, columns = run_virtually(fetch())
    capsys.readouterr()
    explain._write_explanation(found, directory=tmp_path, policy_path="", form=OutputFormat.TABLE)
    rows = [line.split() for line in capsys.readouterr().out.splitlines()[1:]]

    assert rows[0] == ["ready", *columns]
    assert (["sync", "ready", "True", "Succeeded"] in rows) == (kind != "TalosOperation")
