"""`nac mask-history`, and the values of Secrets in `nac import`."""

import base64
import os
import shutil
import subprocess
from types import SimpleNamespace

import pytest
import yaml
from lxml import etree

from gitops_ctl.api.cisco.iosxe_config import CONFIG_SECRET_TYPE
from gitops_ctl.api.names import WORKER_KEY_SECRET
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.devices.config.history.remote import HistoryRemote
from gitops_ctl.devices.config.history.repair import LOST_DIRECTORY, apply_repair, plan_repair
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.config.worker.masking import KEY_FILE
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from tests.support.cluster.listed_cluster import listed_cluster
from tests.support.devices.config.engine import render_configuration
from tests.support.devices.config.history import build_applet, record_state
from tests.support.devices.config.nac_checkout import build_config
from tests.support.runner.cli import run_cli

pytestmark = pytest.mark.ci

KEY = NamespacedName("net", "sw1")
COMMAND = [{"pointer": "/eem/applets/0/actions/0/cli_command", "name": "passwords", "key": "SCP"}]
NAME = [{"pointer": "/vlan/vlans/0/name", "name": "passwords", "key": "NAME"}]
MARKS = ("Walnut-Former", "Walnut-Current", "Walnut-Dropped", "Walnut-Given")


def build_names(*names):
    return {"vlan": {"vlans": [{"id": number, "name": name} for number, name in enumerate(names, 10)]}}


def build_secret(name, key, value):
    data = {key: base64.b64encode(value).decode()}
    return {"metadata": {"name": name}, "type": CONFIG_SECRET_TYPE, "data": data}


@pytest.fixture
def site(checkout, tmp_path):
    """A history with a former value and its copy, the current value, and one of a key that has left the data."""
    checkout.write({"site/sw1.yaml": yaml.safe_dump(build_config(build_names(SECRET_PLACEHOLDER), secretRefs=NAME))})
    checkout.commit()
    applied = subprocess.check_output(["git", "rev-parse", "HEAD"], text=True).strip()
    checkout.history = tmp_path / "history.git"
    record_state(checkout.history, {"system": {"hostname": "sw1"}})
    record_state(checkout.history, build_names("Walnut-Dropped"), trigger="Change", commit=applied)
    record_state(checkout.history, build_applet("Walnut-Former"), trigger="SecretRotation")
    state = build_applet("Walnut-Current") | {"vlan": {"vlans": [{"id": 20, "name": "was-Walnut-Former"}]}}
    record_state(checkout.history, state, users=("tester",))
    record_state(checkout.history, {"system": {"hostname": "Walnut-Given"}})
    record_state(checkout.history, build_names("users"), device="net/sw2")
    (tmp_path / "values").write_text("Walnut-Given\r\n")
    configs = [build_config(build_applet(SECRET_PLACEHOLDER), secretRefs=COMMAND)]
    reads = {
        "/apis/config.cisco.vk/v1alpha1/namespaces/net/iosxeconfigs": {
            "metadata": {"resourceVersion": "1"},
            "items": configs,
        },
        "/api/v1/namespaces/net/secrets/passwords": build_secret("passwords", "SCP", b"Walnut-Current"),
        f"/api/v1/namespaces/net/secrets/{WORKER_KEY_SECRET}": build_secret(WORKER_KEY_SECRET, KEY_FILE, b"key"),
    }
    with listed_cluster(tmp_path, {}, reads=reads) as kubeconfig:
        checkout.command = ("nac", "mask-history", f"--kubeconfig={kubeconfig}", f"--values={tmp_path / 'values'}")
        yield checkout


def find_marks(path, selection=("cat-file", "--batch-all-objects", "--batch")):
    """Search every object, also those that no branch has."""
    stored = subprocess.check_output(["git", "-C", path, *selection])
    return [mark for mark in MARKS if mark.encode() in stored]


def describe_entries(repository):
    return [(entry.at, entry.origin) for entry in repository.list_entries(KEY)]


def test_the_history_of_a_worker_keeps_its_entries_and_loses_the_values(site):
    repository, command = HistoryRepository(site.history), (*site.command, f"--history={site.history}")
    entries, described, other = (
        repository.list_entries(KEY),
        describe_entries(repository),
        repository.find_tip(NamespacedName("net", "sw2")),
    )
    preview = site.run(*command, "--dry-run")
    assert [entry.id[:12] in preview.out for entry in entries] == [True, True, True, True, False]
    assert (site.run(*command).code, find_marks(site.history)) == (1, list(MARKS))
    done = site.run(*command, "--yes")
    assert (done.code, find_marks(site.history), "Walnut" in done.out + done.err) == (0, [], False)
    assert (describe_entries(repository), repository.find_tip(NamespacedName("net", "sw2"))) == (described, other)
    assert SecretMask(b"key").format_masked("Walnut-Current").encode() in repository.read_content(
        repository.list_entries(KEY)[1]
    )
    tip = repository.find_tip(KEY)
    assert (site.run(*command).code, repository.find_tip(KEY)) == (0, tip)
    assert record_state(site.history, build_names("later"))
    subprocess.run(["git", "-C", site.history, "fsck", "--strict"], check=True)


def test_a_search_finds_a_value_that_became_a_secret_later_until_it_is_masked(site):
    search = ("search", "Walnut-Given", f"--history={site.history}", "-o", "json")
    assert site.run(*search).json["matchCount"] == 1
    site.run(*site.command, f"--history={site.history}", "--yes")
    assert site.run(*search).json["matchCount"] == 0


def test_the_history_of_another_user_is_left_alone(site, monkeypatch):
    monkeypatch.setattr(os, "geteuid", lambda: site.history.stat().st_uid + 1)
    assert (site.run(*site.command, f"--history={site.history}", "--yes").code, find_marks(site.history)) == (
        1,
        [*MARKS],
    )


@pytest.mark.parametrize("part", ["", "^{tree}"])
def test_a_damaged_device_is_named_and_the_others_are_masked(site, part):
    damaged = subprocess.check_output(["git", "-C", site.history, "rev-parse", f"history/net/sw2{part}"], text=True)
    (site.history / "objects" / damaged[:2] / damaged[2:].strip()).unlink()
    command = (*site.command, f"--history={site.history}", "--yes")

    done = site.run(*command)
    assert (done.code, "net/sw2" in done.err) == (1, True)
    assert find_marks(site.history) == []

    repository = HistoryRepository(site.history)
    apply_repair(repository, plan_repair(repository))
    if (lost := site.history / LOST_DIRECTORY).exists():
        assert site.run(*command).code == 1
        shutil.rmtree(lost)
    assert (site.run(*command).code, find_marks(site.history)) == (0, [])


def test_the_rest_is_masked_and_the_command_fails_if_an_applied_commit_is_unknown(site):
    record_state(site.history, build_names("later"), trigger="Change", commit="1" * 40)
    command = (*site.command, f"--history={site.history}", "--yes")

    done = site.run(*command)
    assert (done.code, "1" * 12 in done.err, find_marks(site.history)) == (1, True, [])
    again = site.run(*command)
    assert (again.code, "No entry" in again.out) == (1, False)


def test_a_device_that_the_history_lacks_is_an_error(site):
    assert site.run(*site.command, "sw9", f"--history={site.history}").code == 1


@pytest.mark.slow
async def test_a_worker_takes_over_a_rewritten_remote_and_never_pushes_the_values_again(site, tmp_path):
    async def find_no_secret(_name):
        return None

    path, worker = tmp_path / "remote.git", HistoryRepository(site.history)
    subprocess.run(["git", "init", "--quiet", "--bare", path], check=True)
    remote = HistoryRemote(worker, parse_url(path.as_uri(), allow_file=True), SimpleNamespace(read=find_no_secret))
    await remote.push(KEY)
    done = await run_cli(*site.command, f"--history={path.as_uri()}", "--yes")
    assert done.code == 0, done.err
    record_state(site.history, build_names("later"))
    described = describe_entries(worker)
    await remote.push(KEY)
    worker.purge_replaced()
    assert (find_marks(path, ("log", "--all", "-p")), find_marks(site.history)) == ([], [])
    assert describe_entries(HistoryRepository(path)) == describe_entries(worker) == described
    record_state(site.history, build_names("last"))
    await HistoryRemote(worker, parse_url(path.as_uri(), allow_file=True), SimpleNamespace(read=find_no_secret)).push(
        KEY
    )
    assert HistoryRepository(path).find_tip(KEY) == worker.find_tip(KEY)


def test_an_import_leaves_out_a_key_that_the_checkout_fills_from_a_secret(checkout):
    config = build_config(build_applet(SECRET_PLACEHOLDER), secretRefs=COMMAND)
    running = build_xml(render_configuration(build_applet("Walnut-" * 20) | build_names("users")), redact=False)
    checkout.write({"site/sw1.yaml": yaml.safe_dump(config), "saved.xml": etree.tostring(running).decode()})
    done = checkout.run("nac", "import", "--device=sw1", "--from-xml=saved.xml", "-o", "json")
    assert (done.code, "Walnut" in done.out + done.err) == (0, False)
    assert done.json["configuration"]["vlan"]["vlans"][0]["name"] == "users"
    assert ["applet" in path for path in done.json["unmapped"]] == [True]
