"""The grant controller tells background work when it leaves the CPU, and rollouts which devices may go together."""

import asyncio
from contextlib import asynccontextmanager
from types import SimpleNamespace

import pytest

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config import reconciler
from gitops_ctl.devices.config.cached import trim_config
from gitops_ctl.devices.config.controller import MAX_QUIET_WAIT_S, ConfigController
from gitops_ctl.devices.config.dependencies import ConfigDependencies
from gitops_ctl.devices.config.emergency_writes import EmergencyWrites
from gitops_ctl.devices.config.model import LARGE_CHANGE, DeviceState
from gitops_ctl.devices.config.plan.notices import PERIOD_S
from gitops_ctl.devices.model.neighbors import Announcement
from gitops_ctl.kube.resources import IOSXE_CONFIG
from gitops_ctl.kube.runtime.cache import CacheChange, CacheEntry
from gitops_ctl.kube.runtime.events import discard_event
from gitops_ctl.trust.provenance import AcceptedRevisions
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.doubles.peer_crds import install
from tests.support.devices.config.configs import a_config, an_outcome
from tests.support.simulation.loop import LoopClock, run_virtually


def build_controller(client, inventory):
    deps = ConfigDependencies(
        client=client,
        revisions=AcceptedRevisions(),
        read=None,
        list_unproposable=None,
        list_earlier_commits=lambda _revision, gaps: [{} for _ in gaps],
        find_network_edit=lambda *_: "",
        list_deleted_values=lambda _revision, _enforcements: {},
        read_outage_holds=lambda *_: asyncio.sleep(0, {}),
        read_stage_history=None,
        read_emergencies=EmergencyWrites(AcceptedRevisions(), None, None).complete,
        earlier_objects=None,
        inventory=inventory,
        emit=discard_event,
        require_crd=lambda _kind: asyncio.sleep(0),
    )
    return ConfigController(deps)


@asynccontextmanager
async def run_controller(count, *, is_synced, add_verdict=None):
    """Yield a client and a controller, for which so many new objects have just appeared."""
    clock = LoopClock()
    api = ApiServer(now=clock.wall, lag=0)
    crd = build_crd(IOSXEConfig)
    crd["spec"]["versions"][0]["schema"] = {
        "openAPIV3Schema": {"x-kubernetes-preserve-unknown-fields": True, "type": "object"}
    }
    install(api, [crd])
    inventory = SimpleNamespace(
        is_synced=is_synced,
        subscribe=id,
        list_devices=dict,
        get_policy=lambda: None,
        has_default_policy=bool,
        get_graph=str,
    )
    async with direct_client(api, component="manager", clock=clock) as client:
        await client.create("/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "a"}})
        for number in range(count):
            await client.create(IOSXE_CONFIG.path("a"), a_config(f"sw{number}"))
        controller = build_controller(client, inventory)
        if add_verdict:
            controller.send_verdicts(add_verdict)
        running = asyncio.create_task(controller.run())
        await controller.informer.wait_until_settled()
        controller._on_revision_change(None)
        yield client, controller
        controller.stop()
        await running


async def measure_wait(count, *, is_synced):
    async with run_controller(count, is_synced=is_synced) as (client, controller):
        began_s = client.clock.boot_s()
        await controller.wait_until_quiet()
        return client.clock.boot_s() - began_s


@pytest.mark.parametrize(
    ("count", "is_synced", "seconds"),
    [(LARGE_CHANGE, True, 0), (LARGE_CHANGE + 1, True, PERIOD_S), (LARGE_CHANGE + 1, False, MAX_QUIET_WAIT_S)],
    ids=["small", "large", "never-planned"],
)
def test_only_a_large_change_is_waited_for_and_not_for_ever(count, is_synced, seconds):
    assert run_virtually(measure_wait(count, is_synced=is_synced)) == pytest.approx(seconds, rel=0.2)


@pytest.mark.parametrize(
    ("busy", "is_synced", "may_join"),
    [("access-2", True, True), ("dist", True, False), ("access-2", False, False)],
    ids=["apart", "cabled", "cabling-not-read"],
)
def test_a_device_is_reloaded_only_beside_one_that_is_known_to_be_apart(busy, is_synced, may_join):
    cables = {"access-1": ["dist"], "access-2": ["dist"], "core": ["dist"], "dist": ["access-1", "access-2", "core"]}
    devices = {
        NamespacedName("a", name): DeviceState(neighbors=frozenset(map(Announcement, neighbors)))
        for name, neighbors in cables.items()
    }
    inventory = SimpleNamespace(is_synced=is_synced, subscribe=id, list_devices=lambda: devices)

    async def ask():
        clock = LoopClock()
        async with direct_client(ApiServer(now=clock.wall), component="manager", clock=clock) as client:
            controller = build_controller(client, inventory)
            return controller.read_reload_rules().may_reload(
                NamespacedName("a", "access-1"), {NamespacedName("a", busy)}
            )

    assert run_virtually(ask()) is may_join


@pytest.mark.parametrize(
    ("slots", "result", "is_delayed"),
    [(LARGE_CHANGE + 1, "Applied", True), (LARGE_CHANGE + 1, "RolledBack", False), (LARGE_CHANGE, "Applied", False)],
)
def test_only_the_successes_of_a_wide_wave_are_collected_for_longer(slots, result, is_delayed, monkeypatch):
    grant = {"generation": 1, "state": "Granted", "reason": "Admitted", "singleUse": True}
    status = {"grant": grant, "outcome": {**an_outcome(result), "spentGeneration": 1}}
    config = trim_config({**a_config("sw0", metadata={"generation": 1}), "status": status})
    change = CacheChange("added", config.state.key, None, CacheEntry("uid", "1", config))
    delays_s = []

    async def report():
        clock = LoopClock()
        async with direct_client(ApiServer(now=clock.wall), component="manager", clock=clock) as client:
            controller = build_controller(client, SimpleNamespace(subscribe=id))
            monkeypatch.setattr(controller.queue, "add_after", lambda _key, delay_s, lane: delays_s.append(delay_s))
            controller._reconciler.reserved = frozenset(range(slots))
            controller.informer.cache.apply_change(change)
            controller._on_revision_change(None)
            controller._on_config_change(change)

    run_virtually(report())
    usual_s, delay_s = delays_s
    assert (delay_s > usual_s) is is_delayed


def test_a_grant_that_is_refused_with_its_verdict_is_stored_alone(monkeypatch):
    patch_status = reconciler.patch_status

    async def refuse_verdicts(client, path, read, patch, **options):
        if "verdict" in patch:
            raise Forbidden("the manager writes only status.grant")
        return await patch_status(client, path, read, patch, **options)

    monkeypatch.setattr(reconciler, "patch_status", refuse_verdicts)

    def add_verdict(_kind, _key, _version, patch):
        return {**patch, "verdict": {"ready": "False"}}

    async def read_status():
        async with run_controller(1, is_synced=True, add_verdict=add_verdict) as (client, _):
            await asyncio.sleep(60)
            return (await client.get(IOSXE_CONFIG.path("a", "sw0")))["status"]

    assert run_virtually(read_status()).keys() & {"grant", "verdict"} == {"grant"}
