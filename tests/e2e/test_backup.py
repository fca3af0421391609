"""Backup and restore with real API servers, managers and workers. What was sent is read from the simulators."""

from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from pathlib import Path

import pyrage
import pytest
import yaml

from gitops_ctl.api.cisco.iosxe_config import CONFIG_SECRET_TYPE
from gitops_ctl.api.names import (
    ADMISSION,
    ANNOTATION_ALLOW_HALTED_CHANGE,
    ANNOTATION_ALLOW_MASS_REMOVAL,
    SYSTEM_NAMESPACE,
)
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.kube.resources import (
    CONFIG_MAP,
    GIT_SOURCE,
    IOSXE_CONFIG,
    LEASE,
    POD,
    ROLLOUT,
    SYNC,
    UPGRADE,
)
from gitops_ctl.lab.demo.environment import build_secret
from gitops_ctl.lab.demo.repository import load_example_documents
from gitops_ctl.lab.demo.rollout.environment import build_rollout_workers
from gitops_ctl.lab.demo.rollout.repository import SINGLE, TEAM, render_rollout
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.lab.simulators.switches import SimulatedFleet, SwitchSpec
from gitops_ctl.server.cluster.control_plane import issue_kubeconfig
from gitops_ctl.workflows.backup import restore
from gitops_ctl.workflows.backup.archive import decrypt_backup, read_identities
from gitops_ctl.workflows.backup.lease import FIELD_MANAGER
from gitops_ctl.workflows.backup.model import OWN_RESOURCES, RESOURCES, format_name
from gitops_ctl.workflows.bootstrap.rbac import ServiceAccountRef, build_grant
from tests.support.cluster.backup_site import NAMESPACE, BackupSite, list_chart_objects
from tests.support.cluster.controllers import ADMIN
from tests.support.devices.config.worker import WRITES
from tests.support.runner.processes import processes_of

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(600)]

PASSWORD = "tulip-from-git"
EARLIER_USER = "<username><name>noc</name><secret><secret>$9$earlier</secret></secret></username>"
USER = {"aaa": {"usernames": [{"name": "noc", "secret": SECRET_PLACEHOLDER}]}}
REFS = [{"pointer": "/aaa/usernames/0/secret", "name": "passwords", "key": "noc"}]
BLOCK = {"name": "alias", "content": "alias exec now show clock"}


@pytest.fixture
async def site(tmp_path) -> AsyncIterator[BackupSite]:
    async with AsyncExitStack() as stack:
        yield BackupSite(tmp_path, stack)


def a_device(name, **spec):
    metadata = {"name": name, "namespace": NAMESPACE, "labels": {"topology.cisco.vk/managed": "true"}}
    spec = {"driver": "XE", "credentialSecretRef": {"name": "login"}, **spec}
    return {"apiVersion": "cisco.vk/v1alpha1", "kind": "CiscoDevice", "metadata": metadata, "spec": spec}


def a_config(name, vlans, *, inline=None, annotations=None, **spec):
    inline = {"vlan": {"vlans": [{"id": vlan, "name": f"v{vlan}"} for vlan in vlans]}, **(inline or {})}
    return {
        "apiVersion": "config.cisco.vk/v1alpha1",
        "kind": "IOSXEConfig",
        "metadata": {"name": name, "namespace": NAMESPACE, **({"annotations": annotations} if annotations else {})},
        "spec": {
            "deviceRef": {"name": name},
            "driftPolicy": "revert",
            "checks": {"mode": "report"},
            "source": {"inline": inline},
            **spec,
        },
    }


def list_vlans(switch):
    return [int(node.text) for node in switch.read().findall("{*}vlan/{*}vlan-list/{*}id")]


def count_writes(switches):
    return {name: sum(request in WRITES for request in switch.requests) for name, switch in switches.items()}


async def until_phase(site, name, phase="InSync"):
    return await site.until(IOSXE_CONFIG.path(NAMESPACE, name), lambda status: status.get("phase") == phase)


async def until_grant(site, name, reason):
    path = IOSXE_CONFIG.path(NAMESPACE, name)
    return await site.until(path, lambda status: status.get("grant", {}).get("reason") == reason)


async def list_objects(site):
    """Return the objects of the kinds that a restore writes, by name."""
    paths = [resource.path() for resource in (*RESOURCES.values(), LEASE)]
    return {format_name(obj): obj for path in paths for obj in (await site.cluster.client.list_all(path)).items}


async def start_site(site):
    """Two switches. The first has 30 VLANs, and a password from Git that replaced an earlier one."""
    server = site.env.stack.enter_context(SwitchServer())
    switches = {name: SimulatedSwitch(name, serial=f"FOC2401L0{name[-2:].upper()}") for name in ("sw1", "sw2")}
    switches["sw1"].edit(EARLIER_USER)
    switches["sw1"].save()
    documents = {"sw1": a_config("sw1", range(10, 40), inline=USER, secretRefs=REFS), "sw2": a_config("sw2", [10])}
    for name, switch in switches.items():
        endpoint = server.add(switch)
        place = {"address": endpoint.address, "netconfPort": endpoint.port, "allowUnconfirmedWrites": True}
        documents[f"device-{name}"] = a_device(name, physicalIdentity=f"FOC2401L0{name[-2:].upper()}", **place)
    await site.start_server(devices=NAMESPACE)
    login = {key: value.decode() for key, value in server.build_credentials().items()}
    passwords = {**build_secret(NAMESPACE, "passwords", {"noc": PASSWORD}), "type": CONFIG_SECRET_TYPE}
    await site.cluster.apply([build_secret(NAMESPACE, "login", login), passwords])
    await site.bootstrap({**documents, "sw1": a_config("sw1", [10])})
    await until_phase(site, "sw1")
    await site.commit({"sw1": documents["sw1"]})
    for name in switches:
        await until_phase(site, name)
    # A device shows only the hash of a password, so only the worker's key tells that it was sent.
    switches["sw1"].edit(EARLIER_USER.replace("earlier", "hashed"))
    switches["sw1"].save()
    return switches


async def refuse_unusable_files(site, file):
    data, other = file.read_bytes(), site.home / "other.txt"
    other.write_text(str(pyrage.x25519.Identity.generate()))
    (site.home / "truncated").write_bytes(data[:-1])
    (site.home / "damaged").write_bytes(data[:-99] + bytes([data[-99] ^ 1]) + data[-98:])
    for name in ("truncated", "damaged"):
        assert "GC9020" in (await site.restore(site.home / name, "--yes", code=1)).err
    assert "GC9020" in (await site.run("restore", str(file), "-i", str(other), "--yes", code=1)).err
    preview = (await site.restore(file, "--dry-run")).out
    untouched = await list_objects(site)
    assert FIELD_MANAGER not in str(untouched)
    return untouched, preview


async def interrupt_restore(site, file, monkeypatch):
    """The API server goes away after the first IOSXEConfig is created, before that gets its status."""
    data, client = file.read_bytes(), site.cluster.client
    backup = decrypt_backup(data, read_identities(site.identity, ask_passphrase=str), subject="")
    patch_merge, failed = client.patch_merge, []

    async def patch_until_outage(path, *arguments, **options):
        if failed or "iosxeconfigs" in path:
            failed.append(path)
            raise Unavailable("no answer")
        return await patch_merge(path, *arguments, **options)

    plan = await restore.plan_restore(client, backup, digest=digest_bytes(data))
    with monkeypatch.context() as patched:
        patched.setattr(client, "patch_merge", patch_until_outage)
        with pytest.raises(Unavailable):
            await restore.apply_restore(client, backup, plan, digest=digest_bytes(data))


async def test_a_site_survives_its_server_and_an_older_backup_repeats_nothing_in_a_cluster(site, monkeypatch):
    switches = await start_site(site)
    file = await site.back_up("first.age")
    assert "GC9022" in (await site.restore(file, "--yes", code=1)).err
    source = (await site.cluster.client.get(GIT_SOURCE.path(NAMESPACE, "main")))["status"]

    await site.destroy()
    writes = count_writes(switches)
    await site.start_server(devices=NAMESPACE)
    before, preview = await refuse_unusable_files(site, file)
    await site.restore(file, "--yes")
    assert count_writes(switches) == writes
    restored = (await site.cluster.client.get(GIT_SOURCE.path(NAMESPACE, "main")))["status"]
    assert (restored["accepted"], restored["firstSeen"]) == (source["accepted"], source["firstSeen"])
    kinds = ("Secret", "Namespace", *OWN_RESOURCES)
    created = [name for name, obj in (await list_objects(site)).items() if name not in before and obj["kind"] in kinds]
    assert (len(created), [name for name in created if name not in preview]) == (9, [])

    # Ownership came back: a removal removes, and the user from before Git stays, with its new password.
    await site.commit({"sw1": a_config("sw1", range(10, 39))})
    await until_phase(site, "sw1")
    assert list_vlans(switches["sw1"]) == list(range(10, 39))
    assert switches["sw1"].read().findtext("{*}username/{*}secret/{*}secret") == "$9$hashed"

    # After the backup, a consent is spent and a CLI block is sent.
    await site.commit({"sw1": a_config("sw1", [10]), "sw2": a_config("sw2", [10, 20], cli=[BLOCK])})
    consent = {ANNOTATION_ALLOW_MASS_REMOVAL: (await until_grant(site, "sw1", "ConsentRequired"))["plan"]["digest"]}
    await site.commit({"sw1": a_config("sw1", [10], annotations=consent)})
    for name in switches:
        await until_phase(site, name)
    assert (list_vlans(switches["sw1"]), len(switches["sw2"].cli_blocks)) == ([10], 1)
    await site.back_up("last.age", "--move", "--yes")
    assert (await site.cluster.client.list_all(POD.path(NAMESPACE))).items == []
    await site.destroy()
    assert processes_of(str(site.cluster.directory.path)) == []

    # Someone creates VLANs that the older backup believes to own, and which the spent consent once removed.
    entries = "".join(
        f"<vlan-list xmlns='http://cisco.com/ns/yang/Cisco-IOS-XE-vlan'><id>{n}</id><name>v{n}</name></vlan-list>"
        for n in range(11, 39)
    )
    switches["sw1"].edit(f"<vlan>{entries}</vlan>")
    switches["sw1"].save()
    writes = count_writes(switches)
    await site.start_cluster()
    await interrupt_restore(site, file, monkeypatch)
    await site.start_manager()
    site.start_network_worker()
    assert "GC9021" in (await site.run("backup", str(site.home / "half.age"), "-r", site.recipient, code=1)).err
    assert "GC9022" in (await site.restore(site.home / "last.age", "--yes", code=1)).err
    assert (await site.cluster.client.list_all(POD.path(NAMESPACE))).items == []
    await site.restore(file, "--yes", code=2)
    held = {name: await until_grant(site, name, "Restored") for name in switches}
    assert count_writes(switches) == writes
    assert held["sw1"]["plan"]["digest"] != consent[ANNOTATION_ALLOW_MASS_REMOVAL]

    # Removing the block leaves nothing to write, and a signed consent releases a write.
    await site.commit({"sw2": a_config("sw2", [10, 20, 30])})
    plan = (
        await site.until(IOSXE_CONFIG.path(NAMESPACE, "sw2"), lambda status: not status["plan"]["counts"].get("cli"))
    )["plan"]
    release = {ANNOTATION_ALLOW_HALTED_CHANGE: plan["digest"]}
    await site.commit({"sw2": a_config("sw2", [10, 20, 30], annotations=release)}, author=ADMIN)
    await until_phase(site, "sw2")
    assert (list_vlans(switches["sw2"]), len(switches["sw2"].cli_blocks)) == ([10, 20, 30], 1)
    assert count_writes(switches)["sw1"] == writes["sw1"]

    # The restorer's rights are gone, and Helm can change what it owns without force.
    (admission,) = [obj for obj in list_chart_objects() if obj["metadata"]["name"] == ADMISSION]
    path = CONFIG_MAP.path(SYSTEM_NAMESPACE, ADMISSION)
    lists = (await site.cluster.client.get(path))["data"]
    assert lists["writers"] == admission["data"]["writers"]
    assert lists["syncAccounts"] == f"system:serviceaccount:{NAMESPACE}:gitops-ctl-sync"
    await site.cluster.client.apply(path, {**admission, "data": {**admission["data"], "writers": "x"}}, manager="helm")
    assert PASSWORD not in site.output


async def create_scheduled_job(site):
    """Apply the objects of the how-to, and return a kubeconfig with the rights of its job."""
    text = (Path(__file__).parents[2] / "docs/howto/backup.md").read_text().partition("```yaml")[2].partition("```")[0]
    objects = list(yaml.safe_load_all(text))
    (binding,) = [obj for obj in objects if obj["kind"] == "RoleBinding"]
    beside_manager = {**binding, "metadata": {**binding["metadata"], "namespace": SYSTEM_NAMESPACE}}
    cluster, namespace = site.cluster, {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "backup"}}
    await cluster.apply([namespace, *(obj for obj in objects if obj["kind"] != "CronJob"), beside_manager])
    await cluster.client.apply(
        "/apis/batch/v1/namespaces/backup/cronjobs/backup", objects[-1], manager="test", dry_run=True
    )
    user = "system:serviceaccount:backup:backup"
    return str(
        issue_kubeconfig(cluster.directory, "job", server=cluster.state.url, user=user, groups=(), clock=site.env.clock)
    )


@pytest.mark.soak
async def test_a_rollout_that_was_approved_and_finished_after_the_backup_is_not_repeated(site):
    fleet = SimulatedFleet(site.home / "switches", clock=site.env.clock)
    site.env.stack.push_async_callback(fleet.stop)
    await fleet.start([SwitchSpec(SINGLE.device, "FOC2401L0AA")], [SINGLE.image])
    (ports,) = fleet.ports.values()
    example = load_example_documents("clusters/campus/inventory/zone-a.yaml")[0]
    gnoi = {**example["spec"]["gnoi"], "port": ports.gnoi}
    place = {"address": "127.0.0.1", "netconfPort": ports.netconf, "gnoi": gnoi, "physicalIdentity": "FOC2401L0AA"}
    upgrade = yaml.safe_load(render_rollout(SINGLE, fleet.images[SINGLE.image.name]))
    await site.start_cluster()
    secrets = {"login": fleet.build_login_secret(SINGLE.device), "access-tls": fleet.build_tls_secret()}
    await site.cluster.apply(build_secret(NAMESPACE, name, data) for name, data in secrets.items())
    await site.start_manager("--image-source-allow=127.0.0.0/8")
    account = ServiceAccountRef(NAMESPACE, "gitops-ctl-sync")
    await site.cluster.apply(build_grant("rollouts", TEAM.rbac_rules[NAMESPACE], to=account, namespace=NAMESPACE))
    device = a_device(SINGLE.device, **place)
    device["metadata"]["labels"] = example["metadata"]["labels"]
    await site.bootstrap({"device": device})
    async for worker in build_rollout_workers(site.env, site.cluster, fleet):
        await site.keep_running(worker)
    await site.commit({"upgrade": upgrade})
    path = ROLLOUT.path(NAMESPACE, SINGLE.name)
    planned = await site.until(path, lambda status: "frozenPlan" in status)
    file = await site.back_up("awaiting-approval.age", "--kubeconfig", await create_scheduled_job(site))

    upgrade["spec"]["approval"] = {"planHash": planned["frozenPlan"]["hash"]}
    await site.commit({"upgrade": upgrade}, author=ADMIN)
    await site.until(path, lambda status: status.get("phase") == "Succeeded")
    mutations = fleet.count_mutations()
    assert (fleet.read_versions(), mutations) == ({SINGLE.device: SINGLE.image.version}, {SINGLE.device: 2})

    await site.destroy()
    await site.start_server(devices=NAMESPACE)
    await site.restore(file, "--yes", code=2)
    held = (await site.cluster.client.get(SYNC.path(NAMESPACE, "main")))["status"]["held"]
    assert [item["reason"] for item in held] == [ErrorCode.HISTORIC_ROLLOUT.reason]
    commit = await site.commit({"upgrade": None})
    await site.until(SYNC.path(NAMESPACE, "main"), lambda status: status["lastAppliedRevision"] == commit)
    for resource in (ROLLOUT, UPGRADE):
        assert (await site.cluster.client.list_all(resource.path())).items == []
    assert fleet.count_mutations() == mutations
