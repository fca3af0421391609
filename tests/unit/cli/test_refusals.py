"""`gitops-ctl explain --refusals`, with a worker on the API server double."""

import pytest
import yaml

from gitops_ctl.lab.simulators.controllers.server import Fault
from tests.support.network_controllers.conformance import is_mutation
from tests.support.network_controllers.engine import find_condition, start_on_double
from tests.support.network_controllers.example import EXAMPLE
from tests.support.runner.cli import run_cli
from tests.support.waiting import until

pytestmark = pytest.mark.ci


def write_kubeconfig(path, url):
    context = {"name": "test", "context": {"cluster": "test", "user": "test"}}
    cluster = {"name": "test", "cluster": {"server": url}}
    users = [{"name": "test", "user": {}}]
    path.write_text(
        yaml.safe_dump({"current-context": "test", "contexts": [context], "clusters": [cluster], "users": users})
    )
    return path


async def test_the_command_that_status_names_prints_the_reply_without_its_password(tmp_path):
    async with start_on_double(EXAMPLE, tmp_path) as engine:
        (secret,) = EXAMPLE.secrets.values()
        kubeconfig = write_kubeconfig(tmp_path / "kubeconfig", engine.cluster.host)
        # This fault quotes the whole request.
        engine.simulator.inject(
            Fault.BAD_REQUEST, lambda item: is_mutation(item) and secret.encode() in item.body, times=None
        )
        engine.simulator.on_request = None
        await engine.put_config(mode="apply")

        async def has_failed():
            return (await engine.read_status()).get("phase") == "Failed"

        async with engine.run_worker():
            await until(has_failed)
            command = find_condition(await engine.read_status())["message"].split("`")[1].split()
            text = await run_cli(*command[1:], kubeconfig=kubeconfig)
            data = await run_cli(*command[1:], "-o", "json", kubeconfig=kubeconfig)

    (refusal,) = data.json["refusals"]
    assert (text.code, refusal["text"] in text.out, secret in text.out) == (0, True, False)
    assert '"password"' in refusal["text"]
