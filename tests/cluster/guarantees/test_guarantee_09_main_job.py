"""Guarantee 9 for a whole system: switches, a network controller and Talos machines are configured from Git, and fail.

Every Secret counts as planted, and so do the files of the cluster worker and of the notifications. The system has a
history, a forge, a jump host and debug logs. Then every output is searched.
"""

import asyncio
import json
from base64 import b64decode
from pathlib import Path

import pytest

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.core.system.ports import pick_ports
from gitops_ctl.kube import resources
from gitops_ctl.lab.demo.environment import create_environment
from tests.support.cluster.planted import other_jobs, outputs, switches
from tests.support.cluster.planted.switches import CURRENT, FORMER, NAMESPACE, SWITCH
from tests.support.cluster.planted.system import prepare_system, start_demos
from tests.support.notify.endpoints import KEY, TOKEN, run_receiver, write_settings

pytestmark = [pytest.mark.cluster, pytest.mark.ci, pytest.mark.timeout(600)]

PUBLIC_KEYS = {"username", "known_hosts", "knownHosts", "ca.crt", "tls.crt", "host"}


async def list_marks(client):
    """Return the texts to search for, by where they come from."""
    marks = {f"former {key}": value for key, value in FORMER.items()}
    for secret in (await client.list_all(resources.SECRET.path())).items:
        for key, encoded in secret.get("data", {}).items():
            name, lines = f"{secret['metadata']['name']}/{key}", b64decode(encoded).decode("latin-1").split("\n")
            if key not in PUBLIC_KEYS and not key.startswith("allowed"):
                marks[f"{name} in base64"] = encoded
                # The start of a private key is public.
                marks[name] = max((line for line in lines[len(lines) // 2 :] if "-----" not in line), key=len)[-20:]
    return marks | {"signing key of notifications": KEY, "URL of notifications": TOKEN}


def list_read_secrets(cluster):
    """Return the names of the Secrets that the product has read."""
    entries = map(json.loads, Path(cluster.state.audit_log).read_text().split("\n")[:-1])
    return {
        entry["objectRef"].get("name")
        for entry in entries
        if entry["verb"] in ("get", "list", "watch")
        and entry.get("objectRef", {}).get("resource") == "secrets"
        and entry["user"]["username"].startswith("system:serviceaccount:")
        and entry["responseStatus"]["code"] == 200
    }


async def run_switches(demo, stack):
    """Return the output of an import, which must run before the switch has a former value."""
    sshd = await switches.add_jump_host(demo, stack)
    await switches.configure_and_rotate(demo)
    imported = await outputs.run_command(demo, f"nac import --device {SWITCH} -n {NAMESPACE}")
    await switches.cause_failure(demo)
    assert "direct-tcpip" in sshd.log.read_text()
    return imported


async def test_guarantee_09_no_output_of_the_main_job_has_a_planted_secret(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    async with run_receiver() as receiver, create_environment("planted", write_line=print) as env:
        chat = {"name": "chat", "chat": f"json://127.0.0.1:{receiver.port}/status-500/{TOKEN}"}
        settings = write_settings(
            tmp_path / "endpoints.yaml", receiver.webhook("good"), receiver.webhook("status-500"), chat
        )
        port, hook_port = pick_ports(2)
        prepare_system(
            monkeypatch,
            f"--notifications-file={settings}",
            f"--metrics-address=127.0.0.1:{port}",
            f"--webhook-address=127.0.0.1:{hook_port}",
            "--log-level=debug",
            "--render-source-allow=127.0.0.0/8",
        )
        campus, controller, talos = await start_demos(env)
        history = campus.cluster.directory.devices / NAMESPACE / "worker-network/journal/history.git"
        campus.git.run("config", "gitops-ctl.history", str(history))
        unusable = await other_jobs.fail_other_users(talos, receiver.dead_port)
        await other_jobs.fail_upgrade(campus, receiver.dead_port)
        imported, *_ = await asyncio.gather(
            run_switches(campus, env.stack), other_jobs.fail_controller(controller), other_jobs.fail_machine(talos)
        )

        async def have_all_been_read():
            return unusable - {"hook"} <= list_read_secrets(campus.cluster)

        await campus.wait_until("each Secret has been read", have_all_been_read)
        switches.push_branch(campus)
        found = {"import": imported, "webhook": await other_jobs.send_forged_delivery(hook_port)}
        readers = (outputs.read_pull_request, outputs.read_commands, outputs.read_pages)
        for more in await asyncio.gather(*(read(campus) for read in readers)):
            found |= more
        found |= await outputs.read_objects(campus.client) | await outputs.read_stored(campus, env.home, history)
        found["metrics"] = await outputs.read_metrics(port)
        found["notifications"] = str([(headers, body) for _, headers, body in receiver.requests])
        marks = await list_marks(campus.client) | other_jobs.list_file_marks(talos)
        read = list_read_secrets(campus.cluster)

    assert {*CURRENT.values(), other_jobs.CLI_PASSWORD} <= {*marks.values()}
    assert {f"{SWITCH}/password", "jump/privateKey", "campus-forge/token", "campus-proposer/identity"} <= marks.keys()
    assert unusable <= read
    leaks = [(where, name) for where, text in found.items() for name, mark in marks.items() if mark in text]
    assert leaks == []
    # Each of these would have had a value.
    for where, sign in {
        "history": "masked-",
        f"page /devices/{NAMESPACE}/{SWITCH}": "masked-",
        f"diagnose {SWITCH} show logging -n {NAMESPACE}": "masked-",
        "import": REDACTED,
        f"transcript {SWITCH} -n {NAMESPACE}": "action 30",
        f"objects {resources.IOSXE_CONFIG.path()}": f"action 30 {REDACTED}",
        "objects /api/v1/events": f"action 30 {REDACTED}",
        "notifications": f"action 30 {REDACTED}",
    }.items():
        assert sign in found[where], where
    assert any(f"action 30 {REDACTED}" in text for where, text in found.items() if where.startswith("log "))
    assert "Fighting" not in found[f"objects {resources.SYNC.path()}"]
