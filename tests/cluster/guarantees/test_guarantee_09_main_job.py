"""Guarantee 9 for the main job: switches are configured from Git, with a history, a forge and a write that fails.

Every Secret of the namespace counts as planted: the logins of the switches and of Git, the forge's token, the proposer's
key, the key of the fingerprints, and values in marked and unmarked keys of the data. Then every output is searched.
"""

import asyncio
import re
import ssl
import subprocess
from base64 import b64decode, b64encode
from functools import partial
from urllib.parse import urldefrag, urljoin

import aiohttp
import pytest
from lxml import etree

from gitops_ctl.api.cisco.iosxe_config import CONFIG_SECRET_TYPE
from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.yang.plan.ownership import decode_ownership
from gitops_ctl.documents.nac.export import DEFAULT_SECRET_NAME
from gitops_ctl.kube import resources
from gitops_ctl.lab.demo import driver, environment, repository
from gitops_ctl.lab.demo.campus.environment import start_campus
from gitops_ctl.lab.demo.campus.scenario import CampusScenario
from gitops_ctl.lab.demo.repository import NETWORK
from gitops_ctl.lab.simulators.iosxe.switch import Fault
from gitops_ctl.server.forge.gitea import OWNER, GiteaDirectory
from tests.support.runner.cli import run_cli
from tests.support.ui.view import run_view

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(420)]

SWITCH, NAMESPACE, DATA_FILE = "access-b1", "campus", "network/data/planted.nac.yaml"
DATA = f"""\
iosxe:
  devices:
    - name: {SWITCH}
      configuration:
        aaa:
          usernames: [{{name: backup, secret: !env MARKED}}]
        vlan:
          vlans: [{{id: 77, name: !env SHORT}}, {{id: 78, name: guests}}]
        eem:
          applets:
            - name: nightly
              event: {{timer_cron: {{cron_entry: "0 3 * * *"}}}}
              actions: [{{sequence: "30", cli_command: !env UNMARKED}}]
            - name: !env LIST_KEY
              event: {{timer_cron: {{cron_entry: "0 4 * * *"}}}}
"""
FORMER = {"MARKED": "Walnut-Marked", "UNMARKED": "Walnut-Command", "LIST_KEY": "Walnut-Applet", "SHORT": "Qz~j"}
CURRENT = {"MARKED": "Quince-Marked", "UNMARKED": "Quince-Command", "LIST_KEY": "Quince-Applet", "SHORT": "Jx~q"}
PUBLIC_KEYS = ("username", "known_hosts", "ca.crt")


async def store_values(demo, values):
    secret = environment.build_secret(NAMESPACE, DEFAULT_SECRET_NAME, values)
    await demo.cluster.apply([{**secret, "type": CONFIG_SECRET_TYPE}])
    request = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: values["MARKED"][:1]}}}
    if SWITCH in await demo.list_configs():
        await demo.client.patch_merge(resources.IOSXE_CONFIG.path(NAMESPACE, SWITCH), request, manager="tests")


async def wait_for_status(demo, description, holds):
    async def is_reached():
        return holds((await demo.list_configs())[SWITCH]["status"])

    await demo.wait_until(description, is_reached)


async def configure_and_rotate(demo):
    scenario, switch = CampusScenario(demo), demo.switches[SWITCH]
    await store_values(demo, FORMER)
    demo.repository.copy("network")
    demo.repository.write(DATA_FILE, DATA)
    scenario.resolve("--namespace", NAMESPACE, "--drift-policy", "revert")
    await demo.commit("Configure the access switches", author=NETWORK)
    await scenario.wait_until_in_sync()
    assert all(value.encode() in etree.tostring(switch.read()) for value in FORMER.values())
    await store_values(demo, CURRENT)
    await wait_for_status(demo, "the new values are sent", lambda status: len(status["history"]) == 2)
    await scenario.wait_until_in_sync()


async def cause_failure(demo):
    """Copy a former value by hand, and let the switch refuse the repair with a text that has all values."""
    switch = demo.switches[SWITCH]
    spoken = " ".join((*FORMER.values(), *CURRENT.values()))
    switch.operational["log"] = [f"%HA_EM-6-LOG: nightly: {spoken}"]
    switch.inject(Fault("refuse", "edit-config", times=-1, bad_command=f"action 30 {spoken}", parser_response=spoken))
    entry = f"<id>78</id><name>was-{FORMER['UNMARKED']}</name>"
    switch.edit(f'<vlan><vlan-list xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-vlan">{entry}</vlan-list></vlan>')
    await wait_for_status(demo, "the repair is refused", lambda status: status["phase"] == "Failed")


def push_branch(demo):
    demo.git.run("switch", "--quiet", "--create", "change")
    demo.repository.replace(DATA_FILE, {'"30"': '"40"'})
    CampusScenario(demo).resolve()
    demo.git.commit("Move the command", author=NETWORK)
    demo.git.run("push", "--quiet", "origin", "change")


async def read_pull_request(demo):
    """Open a pull request for the branch, and return it with the manager's comment and statuses."""
    directory = GiteaDirectory(demo.cluster.directory.forge)
    login = b64encode(f"{OWNER}:{directory.password(OWNER)}".encode()).decode()
    connector = aiohttp.TCPConnector(ssl=ssl.create_default_context(cafile=directory.ca_file))
    base = f"{demo.cluster.state.forge}/api/v1/repos/{OWNER}/campus"
    async with aiohttp.ClientSession(connector=connector, headers={"Authorization": f"Basic {login}"}) as session:

        async def read(path):
            async with session.get(base + path, raise_for_status=True) as response:
                return await response.text()

        async def has_preview():
            return "nightly" in await read("/issues/comments")

        pull = {"title": "Move the command", "head": "change", "base": "main"}
        (await session.post(f"{base}/pulls", json=pull, raise_for_status=True)).close()
        request = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: "pull request"}}}
        await demo.client.patch_merge(resources.GIT_SOURCE.path(NAMESPACE, "campus"), request, manager="tests")
        await demo.wait_until("the pull request has its preview", has_preview)
        paths = ("/pulls", "/issues/comments", "/commits/main/statuses", "/commits/change/statuses")
        return {f"forge {path}": await read(path) for path in paths}


async def run_command(demo, line):
    done = await run_cli(*line.split(), kubeconfig=demo.cluster.kubeconfig, cwd=demo.git.checkout)
    assert done.out, f"{line}: {done.err}"
    return done.out + done.err


async def read_commands(demo):
    first = (await run_command(demo, f"nac history {SWITCH} -o name")).split()[-1]
    lines = (
        f"diagnose {SWITCH} show logging -n {NAMESPACE}",
        f"status -n {NAMESPACE}",
        f"explain iosxeconfig/{SWITCH} -n {NAMESPACE}",
        f"events -n {NAMESPACE}",
        f"report -n {NAMESPACE}",
        f"nac diff --observed -n {NAMESPACE} -o cli",
        "nac diff --from main",
        f"nac history {SWITCH} --from {first}",
        f"nac adopt {SWITCH} --dry-run",
        "nac mask-history --dry-run",
    )
    return dict(zip(lines, await asyncio.gather(*(run_command(demo, line) for line in lines)), strict=True))


async def read_pages(demo):
    """Return every page that the links of the web view lead to."""
    found = {}
    async with run_view(kubeconfig=demo.cluster.kubeconfig, cwd=demo.git.checkout) as start:
        async with aiohttp.ClientSession() as session:
            due = [start]
            while due:
                if (name := f"page /{(url := due.pop()).removeprefix(start)}") not in found:
                    async with session.get(url) as response:
                        found[name] = await response.text()
                    links = (
                        urldefrag(urljoin(url, link)).url for link in re.findall(r'<a [^>]*href="([^"]+)"', found[name])
                    )
                    due += (link for link in links if link.startswith(start))
    return found


async def read_stored(demo, history):
    """Return the objects, the logs and the history."""
    kinds = (resources.IOSXE_CONFIG, resources.DEVICE, resources.GIT_SOURCE, resources.SYNC, resources.PROPOSAL)
    paths = [kind.path(NAMESPACE) for kind in kinds]
    paths += ["/apis/events.k8s.io/v1/events", "/apis/ops.cisco.vk/v1alpha1/deviceoperations"]
    found = {path: str((await demo.client.list_all(path)).items) for path in paths}
    found |= {
        f"log {file.relative_to(demo.home)}": file.read_text(errors="replace") for file in demo.home.rglob("*.log")
    }
    found["ownership"] = repr(decode_ownership((await demo.list_configs())[SWITCH]["status"]["ownership"]))
    return found | {"history": subprocess.check_output(["git", "-C", history, "log", "--all", "-p"], text=True)}


async def list_marks(demo):
    """Return the texts to search for, by where they come from."""
    marks = {f"former {key}": value for key, value in FORMER.items()}
    for secret in (await demo.client.list_all(resources.SECRET.path(NAMESPACE))).items:
        for key, encoded in secret.get("data", {}).items():
            name, lines = f"{secret['metadata']['name']}/{key}", b64decode(encoded).decode("latin-1").split("\n")
            if key not in PUBLIC_KEYS:
                marks[f"{name} in base64"] = encoded
                marks[name] = max(lines[len(lines) // 2 :], key=len)  # the start of a private key is public
    return marks


async def test_guarantee_09_no_output_of_the_main_job_has_a_planted_secret(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    monkeypatch.setattr(environment, "UpRequest", partial(environment.UpRequest, history="local"))
    # In the example, an applet needs an approver.
    read = repository.read_example
    grant = ("verbs: [cli, mass-removal, management-change], roles: [approver", "verbs: [cli], roles: [network")
    monkeypatch.setattr(repository, "read_example", lambda file: read(file).replace(*grant))
    monkeypatch.setattr(driver, "_DEADLINE_S", 90.0)
    async with environment.create_environment("planted", write_line=print) as env:
        demo = await start_campus(env, has_forge=True)
        history = demo.cluster.directory.devices / NAMESPACE / "worker-network/journal/history.git"
        demo.git.run("config", "gitops-ctl.history", str(history))
        await configure_and_rotate(demo)
        # An import reads the switch itself, and only the worker knows the former values.
        outputs = {"import": await run_command(demo, f"nac import --device {SWITCH} -n {NAMESPACE}")}
        await cause_failure(demo)
        push_branch(demo)
        for found in await asyncio.gather(read_pull_request(demo), read_commands(demo), read_pages(demo)):
            outputs |= found
        outputs |= await read_stored(demo, history)
        marks = await list_marks(demo)

    assert {*CURRENT.values()} <= {*marks.values()}
    assert {f"{SWITCH}/password", "campus-forge/token", "campus-proposer/identity"} <= marks.keys()
    leaks = [(where, name) for where, text in outputs.items() for name, mark in marks.items() if mark in text]
    assert leaks == []
    # Each of these would have had a value.
    for where, sign in {
        "history": "masked-",
        f"page /devices/{NAMESPACE}/{SWITCH}": "masked-",
        f"diagnose {SWITCH} show logging -n {NAMESPACE}": "masked-",
        "import": REDACTED,
        resources.IOSXE_CONFIG.path(NAMESPACE): f"action 30 {REDACTED}",
        "/apis/events.k8s.io/v1/events": f"action 30 {REDACTED}",
    }.items():
        assert sign in outputs[where], where
    assert any(f"action 30 {REDACTED}" in text for where, text in outputs.items() if where.startswith("log "))
