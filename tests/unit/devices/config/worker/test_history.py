"""What the worker records, when it reads, and whom it names."""

import asyncio
from functools import partial

import pytest

from gitops_ctl.core.errors import BlockedError, Unavailable
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.devices.config.explain.verdict import judge_device
from gitops_ctl.devices.config.history import repository as repositories
from gitops_ctl.devices.config.history.model import HistoryDamaged
from gitops_ctl.devices.config.history.states import StoredState, diff_states
from gitops_ctl.devices.config.worker.history_indexer import HistoryIndexer
from gitops_ctl.devices.config.worker.recorder import POLL_S
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.secret_mask import is_masked
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.lab.simulators.iosxe.switch import Fault
from tests.support.devices.config.engine import render_configuration
from tests.support.devices.config.worker import COMMIT, CONFIGS, DEVICE, EVENTS, NAMESPACE, build_vlans, run_with_worker

pytestmark = pytest.mark.ci

KEY = NamespacedName(NAMESPACE, DEVICE)
run = partial(run_with_worker, history_sessions=200)


def list_entries(rig, key=KEY):
    return rig.history.list_entries(key)[::-1]


def list_changes(rig):
    states = [StoredState(entry, rig.history.read_content(entry)) for entry in list_entries(rig)]
    return [diff_states(old, new) for old, new in zip(states, states[1:], strict=False)]  # noqa: RUF007


async def start(rig, **spec):
    await rig.declare(build_vlans(10), **spec)
    await rig.clock.sleep(30)


def test_a_change_by_hand_is_kept_with_its_user_although_it_is_repaired_within_seconds(tmp_path):
    async def scenario(rig):
        await start(rig)
        rig.set_vlan(10, "mine", user="night-shift")
        await rig.clock.sleep(4)
        assert rig.read_vlans() == {10: "users-10"}
        origins = [entry.origin for entry in list_entries(rig)]
        assert [(origin.trigger, origin.commit) for origin in origins] == [
            ("", ""),
            ("Change", COMMIT),
            ("", ""),
            ("Drift", COMMIT),
        ]
        assert (origins[1].signer, origins[2].users) == ("author", ("night-shift",))
        assert list_changes(rig)[1] == ["- vlan vlan-list 10 name users-10", "+ vlan vlan-list 10 name mine"]
        events = (await rig.admin.list_all(EVENTS)).items
        assert ["night-shift" in event["note"] for event in events if event["reason"] == "DriftDetected"] == [True]

    run(tmp_path, scenario)


@pytest.mark.quick
def test_the_search_index_is_updated_once_after_a_series_of_changes(tmp_path):
    async def scenario(rig):
        updated = []
        indexer = HistoryIndexer(updated.append, rig.clock)
        running = asyncio.create_task(indexer.run())
        for _ in range(3):
            indexer.note_read(KEY, is_changed=True)
            await rig.clock.sleep(5)
        assert updated == []
        await rig.clock.sleep(30)
        running.cancel()
        assert updated == [KEY]

    run(tmp_path, scenario)


def test_drift_on_a_compared_switch_and_an_undeclared_change_have_the_time_of_the_change(tmp_path):
    async def scenario(rig):
        rig.set_vlan(10, "users-10")
        await start(rig, driftPolicy="report")
        await rig.clock.sleep(600)
        rig.set_vlan(99, "lab", user="tester")
        await rig.clock.sleep(600)
        entry = list_entries(rig)[-1]

        rig.set_vlan(10, "mine", user="night-shift")
        await rig.wait_for_reason("DriftDetected", within_s=3)
        drifted = rig.clock.wall()
        await rig.clock.sleep(600)
        config = await rig.admin.get(f"{CONFIGS}/{DEVICE}")
        assert abs((drifted - from_rfc3339(judge_device(config, now=None).since)).total_seconds()) < 5
        assert config["status"]["lastUndeclaredChange"] == {
            "entry": entry.id,
            "at": to_rfc3339(entry.at),
            "by": "tester",
        }

        rig.set_vlan(10, "users-10")
        assert "since" not in (await rig.wait_for_reason("InSync", within_s=3))["drift"]

    run(tmp_path, scenario)


def test_a_worker_that_only_reads_records_what_is_not_declared_and_names_the_user_of_drift(tmp_path):
    async def scenario(rig):
        rig.set_vlan(10, "users-10")
        await start(rig, driftPolicy="report")
        rig.set_vlan(99, "lab", user="tester")
        await rig.clock.sleep(3)
        assert list_changes(rig) == [["+ vlan vlan-list 99 name lab"]]
        assert "lastChangedBy" not in (await rig.read_status())["drift"]
        rig.set_vlan(10, "mine", user="night\nWritten-For: Change")
        status = await rig.wait_for_reason("DriftDetected", within_s=3)
        assert status["drift"]["lastChangedBy"] == "night Written-For: Change"
        assert list_entries(rig)[-1].is_outside_change
        rig.set_vlan(10, "users-10")
        assert "lastChangedBy" not in (await rig.wait_for_reason("InSync", within_s=3))["drift"]
        assert set(rig.switch.requests) <= {"get", "get-config", "create-subscription", "close-session"}

    run(tmp_path, scenario, read_only=True)


def test_time_and_restarts_add_no_entry(tmp_path):
    async def scenario(rig):
        await start(rig, driftDetectInterval="1h")
        entries = list_entries(rig)
        await rig.restart()
        await rig.clock.sleep(3 * POLL_S)
        assert list_entries(rig) == entries
        assert len(entries) == 2

    run(tmp_path, scenario)


@pytest.mark.parametrize("lack", ["no notifications", "refused", "no place"])
def test_without_a_subscription_polling_finds_a_change_and_drift_is_kept_before_its_repair(tmp_path, lack):
    async def scenario(rig):
        rig.switch.offers_notifications = lack != "no notifications"
        if lack == "refused":
            rig.switch.inject(Fault("refuse", "create-subscription", times=-1))
        await start(rig, driftDetectInterval="2h")
        rig.set_vlan(99, "lab")
        await rig.clock.sleep(POLL_S)
        assert list_changes(rig)[-1] == ["+ vlan vlan-list 99 name lab"]
        rig.set_vlan(10, "mine")
        await rig.request()
        await rig.wait_for_reason("InSync")
        assert [lines[-1].split()[-1] for lines in list_changes(rig)[-2:]] == ["mine", "users-10"]
        assert list_entries(rig)[-2].origin.users == ()

    run(tmp_path, scenario, history_sessions=0 if lack == "no place" else 1)


def test_the_subscriptions_are_bounded_and_end_with_a_pause(tmp_path):
    async def scenario(rig):
        switches = [rig.switch, *[await rig.add_switch(name) for name in ("access-2", "access-3")]]
        for switch in switches:
            await rig.declare({}, name=switch.name, deviceRef={"name": switch.name}, driftPolicy="report")
        await rig.clock.sleep(30)
        assert sum("create-subscription" in switch.requests for switch in switches) == 2
        assert [len(list_entries(rig, KEY._replace(name=switch.name))) for switch in switches] == [1, 1, 1]
        for switch in switches:
            await rig.admin.patch_merge(f"{CONFIGS}/{switch.name}", {"spec": {"driftPolicy": "pause"}})
        await rig.clock.sleep(5)
        assert [switch.wait_until_idle(0) for switch in switches] == [True] * 3

    run(tmp_path, scenario, history_sessions=2)


def test_a_change_while_the_session_was_lost_is_recorded_and_the_subscription_returns(tmp_path):
    async def scenario(rig):
        await start(rig)
        rig.is_away = True
        rig.switch.end_sessions()
        rig.set_vlan(98, "unheard")
        await rig.clock.sleep(60)
        rig.is_away = False
        await rig.clock.sleep(120)
        rig.set_vlan(99, "heard", user="tester")
        await rig.clock.sleep(3)
        assert [entry.origin.users for entry in list_entries(rig)[-2:]] == [(), ("tester",)]

    run(tmp_path, scenario)


@pytest.mark.parametrize(("losses", "users"), [(1, ("tester",)), (-1, ())], ids=["once", "always"])
def test_a_subscription_that_is_lost_before_a_good_read_is_tried_once_more(tmp_path, losses, users):
    async def scenario(rig):
        rig.switch.inject(Fault("drop-after", "create-subscription", times=losses))
        await start(rig)
        await rig.clock.sleep(120)
        rig.set_vlan(99, "heard", user="tester")
        await rig.clock.sleep(3)
        assert list_entries(rig)[-1].origin.users == users
        assert rig.switch.requests.count("create-subscription") == 2

    run(tmp_path, scenario)


def test_a_write_that_a_new_worker_finishes_is_no_change_by_hand(tmp_path):
    async def scenario(rig):
        await start(rig)
        rig.on_point = lambda point: rig.kill() if point == "after save-config" else None
        await rig.declare(build_vlans(10, 20))
        await rig.clock.sleep(10)
        rig.on_point = lambda _point: None
        await rig.restart()
        await rig.clock.sleep(400)
        assert [entry.origin.trigger for entry in list_entries(rig)] == ["", "Change", "Change"]

    run(tmp_path, scenario)


def test_a_change_by_hand_during_a_write_that_fails_keeps_its_user(tmp_path):
    async def scenario(rig):
        await start(rig)
        rig.switch.inject(Fault("refuse", "edit-config", tag="bad-element"))
        rig.on_point = lambda point: rig.set_vlan(99, "lab", user="tester") if point == "after unlock" else None
        await rig.declare(build_vlans(10, 20))
        await rig.clock.sleep(30)
        assert (list_entries(rig)[-1].is_outside_change, list_entries(rig)[-1].origin.users) == (True, ("tester",))

    run(tmp_path, scenario)


def test_notifications_do_not_repeat_a_rejected_login(tmp_path):
    def reject(point):
        if point == "before connect":
            raise BlockedError("the login was rejected")

    async def scenario(rig):
        await start(rig, driftDetectInterval="2h")
        rig.points.clear()
        rig.on_point = reject
        for number in range(20, 30):
            rig.set_vlan(number, "lab")
            await rig.clock.sleep(3)
        assert rig.points.count("before connect") == 1

    run(tmp_path, scenario)


@pytest.mark.quick
def test_a_full_volume_stops_the_history_and_no_write(tmp_path, monkeypatch):
    async def scenario(rig):
        with monkeypatch.context() as patch:
            patch.setattr(repositories, "MIN_FREE_BYTES", 2**62)
            await start(rig)
        assert (rig.read_vlans(), list_entries(rig)) == ({10: "users-10"}, [])
        assert 'duty="history",result="failure"' in rig.metrics.render().decode()
        await rig.clock.sleep(300)
        assert len(list_entries(rig)) == 1

    run(tmp_path, scenario)


@pytest.mark.quick
def test_a_push_that_fails_is_repeated(tmp_path):
    async def scenario(rig):
        async def push(key):
            attempts.append(key)
            if len(attempts) < 3:
                raise Unavailable("the server is away")

        attempts, rig.push = [], push
        await start(rig, driftPolicy="report")
        await rig.clock.sleep(600)
        assert attempts == [KEY] * 3

    run(tmp_path, scenario)


@pytest.mark.quick
def test_a_damaged_branch_leaves_the_queue_of_pushes_until_its_next_read(tmp_path):
    async def scenario(rig):
        async def push(key):
            attempts.append(key)
            raise HistoryDamaged("an entry is damaged")

        attempts = []
        rig.push = push
        await start(rig, driftPolicy="report", driftDetectInterval="2h")
        attempts.clear()
        await rig.clock.sleep(300)
        assert attempts == []
        await rig.clock.sleep(POLL_S)
        assert attempts == [KEY]

    run(tmp_path, scenario)


def test_the_worker_packs_the_history(tmp_path, monkeypatch):
    async def scenario(rig):
        await start(rig)
        await rig.clock.sleep(600)
        assert (len(list(rig.history.path.glob("objects/pack/*.pack"))), len(list_entries(rig))) == (1, 2)

    monkeypatch.setattr(repositories.packing, "PACK_AFTER_ENTRIES", 1)
    run(tmp_path, scenario)


@pytest.mark.quick
def test_no_object_of_the_repository_has_a_secret_and_a_new_secret_is_a_change(tmp_path):
    def set_secrets(rig, word):
        configuration = {
            "aaa": {"usernames": [{"name": "admin", "secret_encryption": "9", "secret": f"$9${word}"}]},
            "snmp_server": {"snmp_communities": [{"name": f"{word}-community", "permission": "ro"}]},
            "vlan": {"vlans": [{"id": 5, "name": "login-password"}, {"id": 6, "name": f"{word}-community"}]},
        }
        rig.switch.edit(build_xml(render_configuration(configuration), redact=False))

    async def scenario(rig):
        set_secrets(rig, "tulip")
        await start(rig, driftPolicy="report")
        set_secrets(rig, "daisy")
        await rig.clock.sleep(3)
        assert [line[:23] for line in list_changes(rig)[0] if "admin" in line] == [
            "- username admin secret",
            "+ username admin secret",
        ]

    run(tmp_path, scenario)
    odb = repositories.pygit2.Repository(str(tmp_path / repositories.DIRECTORY_NAME)).odb
    stored = b"".join(odb.read(oid)[1] for oid in odb)
    assert b"<name>admin</name>" in stored
    assert [word for word in (b"tulip", b"daisy", b"login-password") if word in stored] == []


@pytest.mark.quick
def test_a_user_name_from_a_secret_is_masked_as_the_author_of_a_change(tmp_path):
    async def scenario(rig):
        await rig.store_secret(name="passwords", user="tulip-user")
        references = [{"pointer": "/aaa/usernames/0/name", "name": "passwords", "key": "user"}]
        await rig.declare(
            build_vlans(10) | {"aaa": {"usernames": [{"name": SECRET_PLACEHOLDER}]}}, secretRefs=references
        )
        await rig.wait_for_reason("InSync")
        await rig.clock.sleep(30)
        rig.set_vlan(10, "mine", user="tulip-user")
        await rig.clock.sleep(30)
        assert [
            is_masked(user) for entry in list_entries(rig) for user in entry.origin.users if user != "operator"
        ] == [True]
        assert "tulip" not in rig.collect_output()

    run(tmp_path, scenario)
