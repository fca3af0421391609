"""Start the server of a recorded site, and compare it with its backup."""

import json
import os
from contextlib import asynccontextmanager
from dataclasses import replace

from gitops_ctl.cli.connection import ClusterTarget, connect
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.kube.resources import GIT_SOURCE, SYNC
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.supervisor import stop_supervisor
from gitops_ctl.server.system import Provider, bring_up
from gitops_ctl.workflows.backup.archive import decrypt_backup, read_identities
from gitops_ctl.workflows.backup.model import OWN_RESOURCES, get_path
from tests.compatibility.releases import clone_repository
from tests.support.waiting import until

NAMESPACE = "network"
OPTIONS = SystemOptions(devices=NAMESPACE, controllers=NAMESPACE, history="local")
KEPT_STATUS = {
    "IOSXEConfig": ("ownership", "lastAppliedCommit", "lastAppliedHash"),
    "IOSXRConfig": ("ownership", "lastAppliedCommit", "lastAppliedHash"),
    "GitSource": ("firstSeen",),
}


def read_backup(release):
    site = release / "state" / "server"
    identities = read_identities(site / "identity.txt", ask_passphrase=str)
    return decrypt_backup((site / "backup.age").read_bytes(), identities, subject="backup.age")


@asynccontextmanager
async def run_server(directory, ports=None):
    """Start a directory with its remembered options, as the service does, and yield a client."""
    # The worker connects only to the simulated devices in `ports`, and to none of the recorded addresses.
    directory.devices.mkdir(exist_ok=True)
    directory.lab_switches.write_text(json.dumps(ports or {}))
    request = SystemOptions.load(directory).build_request(directory.path)
    request = replace(request, provider=Provider.PROCESSES, owner=os.getpid())
    try:
        await bring_up(request, progress=stderr_progress(), clock=SystemClock())
        async with connect(ClusterTarget(directory.admin_kubeconfig, None, "")) as client:
            yield client
    finally:
        await stop_supervisor(directory)


async def assert_site_continues(client, release, checkout):
    """All is as it was saved, and the manager applies the same commit from the repository's new place."""
    backup = read_backup(release)
    for saved in (obj for obj in backup.objects if obj["kind"] in (*OWN_RESOURCES, "Secret")):
        live = await client.get(get_path(saved))
        if saved["kind"] != "Inventory":  # its entries name UIDs, which a restore changes
            assert (live.get("spec"), live.get("data")) == (saved.get("spec"), saved.get("data"))
        for name in KEPT_STATUS.get(saved["kind"], ()):
            assert live["status"][name] == saved["status"][name]
    url = clone_repository(release, checkout).as_uri()
    source = await client.patch_merge(GIT_SOURCE.path(NAMESPACE, "main"), {"spec": {"url": url}})
    request = {"metadata": {"annotations": {"gitops-ctl.dev/requested-at": "moved"}}}
    await client.patch_merge(SYNC.path(NAMESPACE, "main"), request)

    async def read_status(resource):
        return (await client.get(resource.path(NAMESPACE, "main"))).get("status", {})

    async def is_applied():
        statuses = await read_status(GIT_SOURCE), await read_status(SYNC)
        handled = statuses[0].get("observedGeneration"), statuses[1].get("lastHandledReconcileAt")
        ready = [is_true(status, "Ready") for status in statuses]
        return (handled, ready) == ((source["metadata"]["generation"], "moved"), [True, True])

    await until(is_applied, timeout_s=120)
    (saved,) = backup.list_kind("Sync")
    assert (await read_status(SYNC))["lastAppliedRevision"] == saved["status"]["lastAppliedRevision"]
