"""The Sync packs a source only for a worker that asks, only while nothing needs its generation, and never from Git."""

import json
from datetime import UTC, datetime, timedelta

import pytest

from gitops_ctl.api.names import CONDITION_PACKED_STORAGE, PACKED_KEY
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.devices.config.validation.spec import check_spec
from gitops_ctl.documents.loader import load
from gitops_ctl.kube.packed_config import get_packed_text, pack_source, replace_source, unpack_config
from gitops_ctl.kube.resources import IOSXE_CONFIG
from gitops_ctl.sync.packing import UNDO_PERIOD, compute_conversion_wait_s, read_stored_source
from tests.doubles.apiserver import FakeApiServer
from tests.support.api.documents import COMMIT, a_condition
from tests.support.devices.config.configs import MOMENT, a_checked_config, a_config, an_outcome
from tests.support.sync.harness import document, fake_harness
from tests.support.waiting import until

pytestmark = pytest.mark.ci

NOW = datetime.fromisoformat(MOMENT).astimezone(UTC) + timedelta(hours=1)
READY = a_condition(reason="InSync")
ASKING = {**READY, "type": CONDITION_PACKED_STORAGE, "lastTransitionTime": "2026-02-01T00:30:00Z"}
GRANT = {"generation": 1, "state": "Granted", "reason": "Completed", "commit": COMMIT}
DAY_LEFT_S = (UNDO_PERIOD - timedelta(hours=1)).total_seconds()
PATH = IOSXE_CONFIG.path("lab", "access-1")


def build_idle_config(spec=None, **status):
    idle = {"conditions": [READY, ASKING], "outcome": an_outcome("Applied"), "grant": GRANT}
    return a_checked_config(spec=spec, **idle | status)


def get_wait_s(config, unfinished=()):
    return compute_conversion_wait_s(read_stored_source(config), unfinished_commits=set(unfinished), now=NOW)


@pytest.mark.parametrize(
    "status",
    [
        {"conditions": [READY]},
        {"observedGeneration": 0},
        {"outcome": an_outcome("Failed")},
        {"outcome": an_outcome("RolledBack")},
        {"outcome": an_outcome("Applied", generation=0)},
        {"attempt": {"generation": 1}},
        {"unsaved": True},
        {"phase": "Drifted"},
        {"grant": GRANT | {"reason": "Repair"}},
        {"grant": GRANT | {"state": "Waiting", "reason": "WritesPaused"}},
        {"grant": GRANT | {"halt": {"reason": "CommitFailed"}}},
        {"grant": GRANT | {"generation": 0}},
    ],
)
def test_only_an_idle_configuration_whose_worker_asks_is_converted(status):
    assert get_wait_s(build_idle_config()) == 0
    assert get_wait_s(build_idle_config(**status)) is None


def test_a_write_keeps_its_generation_while_it_can_be_undone_or_checked():
    assert get_wait_s(build_idle_config(), unfinished=[COMMIT]) == DAY_LEFT_S
    assert get_wait_s(build_idle_config({"checks": {"mode": "undo-fleet"}})) == DAY_LEFT_S
    assert get_wait_s(build_idle_config(networkCheck={"generation": 1, "result": "Degraded"})) == DAY_LEFT_S
    assert get_wait_s(build_idle_config(outcome=an_outcome("Applied") | {"at": NOW.isoformat()})) > 0
    assert get_wait_s(build_idle_config(outcome=an_outcome("Unchanged")), unfinished=[COMMIT]) == 0


@pytest.mark.parametrize("result", ["Failed", "RolledBack"])
def test_a_failed_write_that_was_mended_by_hand_keeps_its_generation(result):
    """Without the outcome of this generation, the manager would halt the commit again."""
    failure = an_outcome(result) | {"commit": COMMIT}
    success = an_outcome("Applied") | {"commit": COMMIT}

    def get_wait_after_s(*history):
        return get_wait_s(build_idle_config(outcome=an_outcome("Unchanged"), history=list(history)))

    assert get_wait_after_s(failure) is None
    assert get_wait_after_s(success | {"trigger": "Undo"}, failure) is None
    assert get_wait_after_s(success, failure) == 0
    assert get_wait_after_s(failure | {"commit": "f" * 40}) == 0


def build_packed_document(**beside):
    return replace_source(a_config(), {PACKED_KEY: pack_source({"aaa": {"new_model": False}}), **beside})


@pytest.mark.parametrize("beside", [{}, {"vlan": {"vlans": [{"id": 10}]}}])
def test_check_refuses_a_packed_source(beside):
    (loaded,) = load(json.dumps(build_packed_document(**beside)).encode(), file="a.json").documents

    assert [(item.code, item.severity, item.pointer) for item in check_spec(loaded)] == [
        (ErrorCode.RULE, "error", f"/spec/source/inline/{PACKED_KEY}")
    ]


@pytest.fixture
async def site(tmp_path):
    async with FakeApiServer() as server, fake_harness(server, tmp_path) as site:
        site.push({"a.yaml": document(a_config())})
        await site.sync(targetNamespace=site.namespace)
        await until(lambda: site.admin.find(PATH))
        yield site


async def report(site, *, asks):
    """Write the status of a worker that has compared the device, and of a manager that lets it only read."""
    generation = (await site.admin.get(PATH))["metadata"]["generation"]
    grant = {"generation": generation, "state": "ReadOnly", "reason": "ReportOnly"}
    conditions = [{**item, "observedGeneration": generation} for item in ([READY, ASKING] if asks else [READY])]
    status = {"observedGeneration": generation, "phase": "InSync", "conditions": conditions, "grant": grant}
    await site.admin.patch_merge(PATH, {"status": status}, subresource="status")


async def wait_until_stored(site, *, vlan, packed):
    """Return the generation at which the cluster has this data in this form."""

    async def find():
        obj = await site.admin.get(PATH)
        is_there = obj["spec"]["source"] == a_config(vlan=vlan)["spec"]["source"]
        return obj["metadata"]["generation"] if is_there and bool(get_packed_text(obj)) is packed else None

    return await until(find)


async def test_the_form_follows_the_worker_and_a_conversion_is_no_drift(site):
    await report(site, asks=False)
    await site.request()
    assert await wait_until_stored(site, vlan=10, packed=False) == 1
    entries = await site.inventory()

    await report(site, asks=True)
    assert await wait_until_stored(site, vlan=10, packed=True) == 2
    await report(site, asks=True)
    await site.restart()
    await site.request()
    assert await wait_until_stored(site, vlan=10, packed=True) == 2
    assert await site.inventory() == entries
    assert not [reason for _, reason, _ in site.events if "Drift" in reason]

    site.push({"a.yaml": document(a_config(vlan=20))})
    assert await wait_until_stored(site, vlan=20, packed=True) == 3

    await report(site, asks=False)
    assert await wait_until_stored(site, vlan=20, packed=False) == 4


@pytest.mark.parametrize("text", ["1:AAAA", pack_source({"aaa": {}})], ids=["damaged", "other data"])
async def test_a_packed_source_that_was_edited_in_the_cluster_is_repaired(site, text):
    await report(site, asks=True)
    await wait_until_stored(site, vlan=10, packed=True)

    await site.admin.patch_merge(PATH, {"spec": {"source": {"inline": {PACKED_KEY: text}}}}, manager="kubectl")
    assert await wait_until_stored(site, vlan=10, packed=True) == 4


async def test_a_packed_source_from_git_is_held(site):
    await report(site, asks=True)
    generation = await wait_until_stored(site, vlan=10, packed=True)
    assert "aaa" in unpack_config(build_packed_document())["spec"]["source"]["inline"]

    site.push({"a.yaml": document(build_packed_document())})
    await site.until_held(ErrorCode.RULE.reason)
    assert await wait_until_stored(site, vlan=10, packed=True) == generation
