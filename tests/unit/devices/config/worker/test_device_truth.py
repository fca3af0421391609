"""A device that does something with a write that no table knows of: what it keeps is the truth."""

import pytest
from lxml import etree

from gitops_ctl.devices.config.cached import read_state
from gitops_ctl.devices.config.worker.device_access import RECHECK_S
from gitops_ctl.lab.simulators.iosxe import switch as simulator
from gitops_ctl.lab.simulators.iosxe.datastore import apply_edit, render_xml
from gitops_ctl.lab.simulators.iosxe.errors import build_refusal
from gitops_ctl.lab.simulators.iosxe.ios import IosState
from gitops_ctl.lab.simulators.iosxe.state import new_device
from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT, WRITABLE_RUNNING, Fault
from tests.support.devices.config.device import CISCO
from tests.support.devices.config.plans import acl, resolvers, web
from tests.support.devices.config.worker import DEVICE, LEASE, build_vlans, find_condition, run_with_worker

pytestmark = pytest.mark.ci

WITNESS = build_vlans(77)
BOTH_MODES = pytest.mark.parametrize("mode", [CONFIRMED_COMMIT, WRITABLE_RUNNING], ids=["timer", "no timer"])


def find(node, path):
    return node.findall("/".join(f"{{*}}{step}" for step in path.split("/")))


def to_xml(tree):
    return etree.fromstring(render_xml(tree))


@pytest.fixture
def add_behavior(monkeypatch):
    """Give the switch a rewrite of `<native>`, or a parser that sees it before and after a change."""

    def teach(*, rewrite=None, parser=None):
        def show(self, tree, plain=IosState.show):
            native = to_xml(plain(self, tree))
            rewrite(native)
            return apply_edit({}, [native])

        if rewrite:
            monkeypatch.setattr(IosState, "show", show)
        if parser:
            monkeypatch.setattr(simulator, "check_commands", lambda old, new: parser(to_xml(old), to_xml(new)))

    return teach


async def commit(rig, inline, **spec):
    """Declare a generation with every consent that it needs, and wait for its end."""
    await rig.declare(inline, grant=False, **spec)
    plan = (await rig.wait_for(lambda status: "plan" in status))["plan"]
    consents = [{"type": kind, "digest": plan["digest"]} for kind in plan["consentsNeeded"]]
    await rig.grant(allowUnconfirmedWrites=True, consents=consents)
    return await rig.wait_for(lambda status: status["phase"] in ("InSync", "Drifted", "Failed"), within_s=1500)


def count_edits(rig):
    return list(rig.switch.requests).count("edit-config")


def rewrite_at_once(rig):
    with rig.switch.access() as datastores:
        datastores.rewrites_at_once = True


def change_text(path, change):
    def rewrite(native):
        for node in find(native, path):
            node.text = change(node.text)

    return rewrite


def drop(path):
    def rewrite(native):
        for node in find(native, path):
            node.getparent().remove(node)

    return rewrite


def move_contact(native):
    for node in find(native, "snmp-server/contact"):
        node.tag = node.tag.replace("contact", "chassis-id")


def merge_vlans(native):
    entries = find(native, "vlan/configuration-entry")
    if {entry[0].text for entry in entries} >= {"10", "11"}:
        entries[0][0].text = "10-11"
        entries[1].getparent().remove(entries[1])


def loopback(**values):
    return {"interfaces": {"loopbacks": [{"id": 9, **values}]}}


FORMS = {
    "text": (loopback(description="Core  Uplink"), change_text("interface/Loopback/description", str.upper)),
    "key": ({"vrfs": [{"name": "amber", "description": "a"}]}, change_text("vrf/definition/name", str.upper)),
    "place": ({"snmp_server": {"contact": "desk"}}, move_contact),
    "merged": ({"vlan": {"vlans": [{"id": 10, "vni": 5000}, {"id": 11, "vni": 5000}]}}, merge_vlans),
}


@pytest.mark.parametrize(
    ("mode", "at_once"), [(CONFIRMED_COMMIT, False), (WRITABLE_RUNNING, True)], ids=["late", "at once"]
)
@pytest.mark.parametrize(("inline", "rewrite"), FORMS.values(), ids=FORMS)
def test_D07_an_unknown_form_is_written_once_and_removed_when_it_leaves_git(
    tmp_path, add_behavior, inline, rewrite, mode, at_once
):
    async def scenario(rig):
        if at_once:
            rewrite_at_once(rig)
        first = rig.read_xml()
        await commit(rig, WITNESS | inline, driftDetectInterval="3h")
        await rig.restart(after_s=1)
        await rig.clock.sleep(6 * 3600)
        status = await rig.read_status()
        assert (status["phase"], len(status["rewritten"]), count_edits(rig)) == ("InSync", 1, 1)
        assert ((await commit(rig, {}))["phase"], rig.read_xml()) == ("InSync", first)

    add_behavior(rewrite=rewrite)
    run_with_worker(tmp_path, scenario, capabilities=mode)


@pytest.mark.quick
def test_a_change_by_hand_is_drift_beside_a_form_and_right_after_a_write(tmp_path, add_behavior):
    def describe(rig, text):
        rig.switch.edit(f"<interface><Loopback><name>9</name><description>{text}</description></Loopback></interface>")

    async def scenario(rig):
        def interfere(point):
            if point == "after unlock" and rig.points.count(point) == 2:
                describe(rig, "first")

        rig.on_point = interfere
        rig.switch.offers_notifications = False  # or the user's name would give the change away
        await commit(rig, loopback(description="uplink"))
        assert "UPLINK" in rig.read_xml("startup")
        describe(rig, "second")
        await rig.request()
        status = await rig.wait_for_reason("InSync")
        assert ("UPLINK" in rig.read_xml(), status["history"][0]["trigger"]) == (True, "Drift")

    add_behavior(rewrite=FORMS["text"][1])
    run_with_worker(tmp_path, scenario)


def sort_resolvers(native):
    nodes = find(native, "ip/name-server/no-vrf-ordered")
    for node, text in zip(nodes, sorted(node.text for node in nodes), strict=True):
        node.text = text


LOST = {
    "absent": (loopback(description="a"), drop("interface/Loopback/description"), "interfaces.loopbacks.description"),
    "number": ({"system": {"mtu": 9000}}, change_text("system/mtu/size", lambda _: "8192"), "system.mtu"),
    "order": (resolvers(2, 1), sort_resolvers, "system.ip_name_servers"),
}


@pytest.mark.quick
@pytest.mark.parametrize(("inline", "rewrite", "key"), LOST.values(), ids=LOST)
def test_D07_a_value_that_does_not_come_back_is_named_and_left_until_git_accepts_it(
    tmp_path, add_behavior, inline, rewrite, key
):
    async def scenario(rig):
        status = await commit(rig, inline | WITNESS)
        edits, (entry,) = count_edits(rig), status["drift"]["entries"]
        assert (status["phase"], find_condition(status).reason, entry["unverified"]) == (
            "Drifted",
            "ValueUnverified",
            True,
        )
        assert (key in find_condition(status).message, set(rig.read_vlans("startup")), edits) == (True, {77}, 2)
        await rig.clock.sleep(1800)
        status = await commit(rig, inline | WITNESS, acceptUnverified=[key])
        assert (status["phase"], status["drift"]["total"], count_edits(rig)) == ("InSync", 0, edits)
        assert key in find_condition(status).message

    add_behavior(rewrite=rewrite)
    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize("is_during_write", [False, True])
def test_a_revert_that_is_compared_before_its_grant_does_not_hide_an_unverified_value(
    tmp_path, add_behavior, is_during_write
):
    inline, rewrite, _ = LOST["absent"]

    async def has_unverified(rig):
        return read_state(await rig.admin.get(f"{rig.configs}/{DEVICE}")).has_unverified

    async def scenario(rig):
        rig.delays["save-config"] = 10 * is_during_write
        await rig.declare(inline | WITNESS)
        await rig.clock.sleep(5)
        await rig.declare({}, grant=False)
        await rig.wait_for_reason("GrantPending")
        assert await has_unverified(rig)

        await rig.grant()
        await rig.wait_for_reason("InSync")
        assert not await has_unverified(rig)

    add_behavior(rewrite=rewrite)
    run_with_worker(tmp_path, scenario)


def test_an_entry_that_is_lost_around_an_unverified_value_is_sent_again_only_once(tmp_path, add_behavior):
    dropped = ["interface/Loopback/description"]

    async def scenario(rig):
        await commit(rig, loopback(description="uplink") | WITNESS)
        edits = count_edits(rig)

        def lose_entry(point):
            assert count_edits(rig) < edits + 10
            if point == "before edit-config":
                dropped[0] = "interface/Loopback"

        rig.on_point = lose_entry
        status = await commit(rig, loopback(description="uplink") | build_vlans(77, 78))
        assert (find_condition(status).reason, set(rig.read_vlans("startup"))) == ("ValueUnverified", {77, 78})
        await rig.clock.sleep(1800)
        assert count_edits(rig) == edits + 2

    def rewrite(native):
        drop(dropped[0])(native)

    add_behavior(rewrite=rewrite)
    run_with_worker(tmp_path, scenario)


def replace_vlan(native):
    for entry in find(native, "vlan/vlan-list"):
        if entry[0].text == "20":
            entry[0].text, entry[1].text = "30", "by-hand"


def resequence(native):
    for node in find(native, "ip/access-list/extended/access-list-seq-rule/sequence"):
        node.text = "90"


MISLEADING = {
    "another entry": (build_vlans(20, 77), replace_vlan, {30}),
    "another name": (build_vlans(20), change_text("vlan/vlan-list/name", lambda _: "VLAN0020"), set()),
    "another place in an ACL": (acl(web(80)), resequence, set()),
}


@pytest.mark.parametrize(("inline", "rewrite", "left"), MISLEADING.values(), ids=MISLEADING)
def test_what_may_be_another_setting_is_not_taken_for_a_form(tmp_path, add_behavior, inline, rewrite, left):
    async def scenario(rig):
        assert find_condition(await commit(rig, inline)).reason == "ValueUnverified"
        reason = "UnsavedChangeByHand" if left else "InSync"  # an entry that is no form is not ours to save
        assert (find_condition(await commit(rig, {})).reason, set(rig.read_vlans())) == (reason, left)

    add_behavior(rewrite=rewrite)
    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_a_value_that_a_form_overwrote_is_restored(tmp_path, add_behavior):
    def rewrite(native):
        if find(native, "snmp-server/contact"):
            drop("snmp-server/chassis-id")(native)
        move_contact(native)

    async def scenario(rig):
        rig.switch.edit(f'<snmp-server><chassis-id xmlns="{CISCO}snmp">by-hand</chassis-id></snmp-server>')
        first = rig.read_xml()
        for inline in ({"snmp_server": {"contact": "one"}}, {"snmp_server": {"contact": "two"}}, {}):
            assert (await commit(rig, inline))["phase"] == "InSync"
        assert rig.read_xml() == first

    add_behavior(rewrite=rewrite)
    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_a_change_of_which_nothing_takes_effect_fails_by_its_key(tmp_path, add_behavior):
    async def scenario(rig):
        rewrite_at_once(rig)
        status = await commit(rig, {"snmp_server": {"contact": "desk"}})
        assert (status["outcome"]["reason"], status["outcome"]["pointer"]) == (
            "VerificationFailed",
            "/snmp_server/contact",
        )

    add_behavior(rewrite=drop("snmp-server/contact"))
    run_with_worker(tmp_path, scenario)


def test_a_default_that_a_device_of_unknown_platform_omits_is_in_sync(tmp_path, add_behavior):
    async def scenario(rig):
        port = {"type": "GigabitEthernet", "id": "1/0/7", "switchport": {"enable": True, "mode": "access"}}
        assert ((await commit(rig, {"interfaces": {"ethernets": [port]}}))["phase"], count_edits(rig)) == ("InSync", 1)

    add_behavior(rewrite=drop("interface/GigabitEthernet/switchport-conf"))
    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_a_rollback_without_a_timer_undoes_what_the_device_made_of_the_edit(tmp_path, add_behavior):
    async def scenario(rig):
        rewrite_at_once(rig)
        first = rig.read_xml()
        port = {"type": "GigabitEthernet", "id": "0/0", "shutdown": True}
        status = await commit(rig, FORMS["key"][0] | FORMS["place"][0] | {"interfaces": {"ethernets": [port]}})
        assert (status["outcome"]["result"], rig.read_xml()) == ("RolledBack", first)

    add_behavior(rewrite=lambda native: (FORMS["key"][1](native), move_contact(native)))
    run_with_worker(tmp_path, scenario, capabilities=WRITABLE_RUNNING)


@BOTH_MODES
def test_a_tunnel_key_is_sent_after_its_mode_in_one_write(tmp_path, mode):
    async def scenario(rig):
        tunnel = {"name": 5, "tunnel_mode_gre_multipoint": True, "tunnel_key": 4711}
        status = await commit(rig, {"interfaces": {"tunnels": [tunnel]}})
        assert (status["phase"], len(status["history"]), count_edits(rig)) == ("InSync", 1, 2)
        assert "4711" in rig.read_xml("startup")

    run_with_worker(tmp_path, scenario, capabilities=mode)


ROUTING = {"system": {"ip_routing": True}, "routing": {"ospf_processes": [{"id": 7}]}}


@BOTH_MODES
@pytest.mark.parametrize("is_ever_taken", [True, False])
def test_a_refused_command_is_tried_after_the_rest_and_all_or_nothing_stays(
    tmp_path, add_behavior, mode, is_ever_taken
):
    def parser(old, new):
        if find(new, "router/router-ospf") and not (is_ever_taken and find(old, "vlan")):
            raise build_refusal("router ospf 7", "% IP routing not enabled")

    async def scenario(rig):
        first = rig.read_xml()
        status = await commit(rig, ROUTING | WITNESS)
        assert status["phase"] == ("InSync" if is_ever_taken else "Failed")
        assert "router-ospf" in rig.read_xml() if is_ever_taken else rig.read_xml() == first
        assert not rig.switch.has_pending_commit()

    add_behavior(parser=parser)
    run_with_worker(tmp_path, scenario, capabilities=mode)


@BOTH_MODES
@pytest.mark.parametrize(("is_declared", "is_killed"), [(True, False), (False, False), (False, True)])
def test_D26_an_interface_keeps_its_address_in_another_vrf(tmp_path, mode, is_declared, is_killed):
    def build(vrf):
        address = {"ipv4": {"address": "192.0.2.9", "address_mask": "255.255.255.255"}} if is_declared else {}
        return {"vrfs": [{"name": "amber"}, {"name": "teal"}]} | loopback(vrf_forwarding=vrf, **address)

    async def scenario(rig):
        await commit(rig, build("amber"))
        primary = "<primary><address>192.0.2.9</address><mask>255.255.255.255</mask></primary>"
        rig.switch.edit(
            f"<interface><Loopback><name>9</name><ip><address>{primary}</address></ip></Loopback></interface>"
        )
        rig.switch.requests.clear()
        if is_killed:
            rig.on_point = lambda _point: rig.kill() if "192.0.2.9" not in rig.read_xml() else None
            await rig.declare(build("teal"), grant={"allowUnconfirmedWrites": True})
            await rig.clock.sleep(2)
            assert rig.is_killed
            rig.on_point = lambda _point: None
            await rig.restart(after_s=1)
        status = await commit(rig, build("teal"))
        assert (status["phase"], list(rig.switch.requests).count("save-config")) == ("InSync", 1)
        assert "192.0.2.9" in rig.read_xml("startup")

    run_with_worker(tmp_path, scenario, capabilities=mode, history_sessions=1)


@BOTH_MODES
@pytest.mark.slow
@pytest.mark.parametrize("history", [{}, {"history_sessions": 1}], ids=["no history", "history"])
def test_a_kill_between_two_stages_ends_with_all_of_the_change_or_none(tmp_path, mode, history):
    async def scenario(rig, index):
        first, tunnel = rig.read_xml(), {"name": 5, "tunnel_mode_gre_multipoint": True, "tunnel_key": 4711}
        writes = ("after edit-config", "after commit")
        rig.on_point = lambda point: (
            rig.kill() if point in writes and sum(map(rig.points.count, writes)) == index else None
        )
        await rig.declare({"interfaces": {"tunnels": [tunnel]}}, grant={"allowUnconfirmedWrites": True})
        await rig.clock.sleep(2)
        assert rig.is_killed
        rig.on_point = lambda _point: None
        await rig.restart(after_s=1)
        await rig.wait_for(lambda status: status["phase"] in ("InSync", "Failed"), within_s=400)
        assert rig.read_xml() == rig.read_xml("startup")
        assert "4711" in rig.read_xml() or rig.read_xml() == first

    for index in range(1, 6 if mode is CONFIRMED_COMMIT else 3):
        run_with_worker(
            tmp_path / str(index), lambda rig, index=index: scenario(rig, index), capabilities=mode, **history
        )


def test_a_reply_that_comes_only_after_the_rollback_is_a_lost_management_path(tmp_path):
    async def scenario(rig):
        call_late = rig._call_late

        async def hold_reply(call, operation, **options):
            reply = await call_late(call, operation, **options)
            if operation.find("{*}confirmed") is not None:
                await rig.clock.sleep(400)
            return reply

        rig._call_late = hold_reply
        before = rig.read_xml()
        status = await commit(rig, WITNESS)
        assert (status["outcome"]["reason"], rig.read_xml()) == ("ManagementPathLost", before)

    run_with_worker(tmp_path, scenario)


@BOTH_MODES
def test_a_commit_that_outlasts_the_timer_and_the_lease_is_applied(tmp_path, mode):
    async def scenario(rig):
        rig.delays["commit" if mode is CONFIRMED_COMMIT else "edit-config"] = 900
        await rig.declare(WITNESS, grant={"allowUnconfirmedWrites": True})
        await rig.clock.sleep(850)
        assert (await rig.admin.get(LEASE))["spec"].get("holderIdentity")
        await rig.wait_for_reason("InSync", within_s=100)
        assert count_edits(rig) == 1

    run_with_worker(tmp_path, scenario, capabilities=mode)


@pytest.mark.parametrize(
    ("request_name", "skip", "tag", "message"),
    [
        ("lock", 0, "resource-denied", "Sync is in progress"),
        ("edit-config", 0, "operation-failed", "the database is syncing"),
        ("commit", 0, "resource-denied", "resource denied"),
        ("commit", 1, "in-use", "locked"),
    ],
)
def test_a_request_that_a_busy_device_refuses_is_repeated(tmp_path, request_name, skip, tag, message):
    async def scenario(rig):
        rig.switch.inject(Fault("refuse", request_name, skip=skip, times=2, tag=tag, message=message))
        status = await commit(rig, WITNESS)
        # A commit that fails for lack of resources may have been live, so it counts against the limit of resends.
        counted = ["Blocked"] * 2 if (request_name, tag) == ("commit", "resource-denied") else []
        assert [entry["result"] for entry in status["history"]] == ["Applied", *counted]

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_a_sync_that_waits_for_a_dirty_candidate_names_the_candidate(tmp_path):
    async def scenario(rig):
        with rig.switch.access() as datastores:
            datastores.put("candidate", {"native": datastores.running["native"] | {"hostname": "draft"}}, 0)
        rig.switch.edit("<hostname>typed</hostname>", sync_s=5)
        await rig.declare(WITNESS)
        await rig.wait_for_reason("CandidateDirty")

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
@pytest.mark.parametrize(("hostname", "within_s"), [("other", 310), ("access-1", RECHECK_S + 310)])
def test_another_chassis_with_the_same_configuration_is_not_in_sync(tmp_path, hostname, within_s):
    async def scenario(rig):
        await commit(rig, WITNESS)
        rig.switch.operational = new_device("FOC-2")
        rig.switch.edit(f"<hostname>{hostname}</hostname>")
        await rig.clock.sleep(within_s)
        assert find_condition(await rig.read_status()).reason == "PhysicalIdentityMismatch"

    run_with_worker(tmp_path, scenario)


def test_a_revert_says_which_vlan_is_restored_and_which_is_deleted(tmp_path):
    async def scenario(rig):
        rig.set_vlan(10, "users-10")
        rig.set_vlan(40, "tills")
        await commit(rig, build_vlans(10, 40))
        await rig.declare({}, grant=False)
        status = await rig.wait_for_reason("GrantPending")
        shown = [
            (entry["operation"], entry.get("restores"), entry.get("desired")) for entry in status["drift"]["entries"]
        ]
        assert (shown, status["plan"]["restored"]) == ([("remove", None, None), ("update", True, "tills")], 1)
        await rig.grant()
        status = await rig.wait_for_reason("InSync")
        assert (rig.read_vlans(), status.get("ownership")) == ({40: "tills"}, None)

    run_with_worker(tmp_path, scenario)
