"""The worker with a router that keeps its configuration otherwise than it was sent.

docs/develop/iosxr-behavior.md has the sources.
"""

import pytest
from lxml import etree

from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.drivers.iosxr.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.plan.ownership import DeviceForm, Original, Ownership, encode_ownership
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.lab.simulators.iosxr import router as simulator
from gitops_ctl.lab.simulators.iosxr.configuration import find_all, get_text, index_interfaces, load_schema
from gitops_ctl.lab.simulators.netconf.tree import edit_tree
from tests.support.devices.config.consents import apply_with_consents
from tests.support.devices.config.router import a_bgp_process, a_config, an_interface, nest
from tests.support.devices.config.router_projects import MASK, PROFILE, assert_round_trip
from tests.support.devices.config.undo import undo, write
from tests.support.devices.config.worker import run_with_worker

pytestmark = pytest.mark.slow
PORT, ABSENT_PORT = "TenGigE0/0/0/4", "HundredGigE0/2/0/0"
WITNESS = {"loopbacks": [{"id": 7, "description": "witness"}]}
HASH = "$6$ourssalt$" + "a" * 86
SERVERS = "aaa/tacacs-server/hosts/host"


def run_on_router(directory, scenario):
    run_with_worker(directory, scenario, driver="XR", capabilities=simulator.CONFIRMED_COMMIT)


def build_port(name, **settings):
    kind = name.partition("GigE")[0] + "GigE"
    return {"type": kind, "id": name.removeprefix(kind), "shutdown": False, **settings}


def list_preconfigured(rig):
    entries = find_all(rig.switch.read(), "interfaces/interface-preconfigure")
    return {get_text(entry, "interface-name"): get_text(entry, "description") for entry in entries}


def list_values(rig, path, leaf):
    return [get_text(entry, leaf) for entry in find_all(rig.switch.read(), path)]


def a_user(number, name, more=""):
    return nest("aaa:aaa/aaa-task-user:usernames/username", nest("ordering-index", number) + nest("name", name) + more)


def a_server(number, host, more=""):
    keys = nest("ordering-index", number) + nest("address", f"192.0.2.{host}") + nest("port", 49)
    return nest("aaa:aaa/aaa-tacacs-server:tacacs-server/hosts/host", keys + more)


def build_servers(*hosts):
    return {"tacacs_server": {"hosts": [{"address": f"192.0.2.{host}", "port": 49} for host in hosts]}}


def change_after_commit(monkeypatch, edit):
    """Make the router apply an edit of its own to each commit."""
    store = simulator.store_commit

    def store_edited(tree, *arguments, **options):
        return store(edit_tree(load_schema(), tree, list(a_config(edit))), *arguments, **options)

    monkeypatch.setattr(simulator, "store_commit", store_edited)


def a_removal(edit, name):
    operation = 'xmlns:nc="urn:ietf:params:xml:ns:netconf:base:1.0" nc:operation="remove"'
    return edit.replace(f"<{name}>", f"<{name} {operation}>")


async def assert_stays_in_sync(rig):
    writes = rig.count_writes()
    await rig.request()
    assert ((await rig.read_status())["phase"], rig.count_writes()) == ("InSync", writes)


def test_an_enabled_port_leaves_the_configuration_and_is_shut_down_again_by_a_revert(tmp_path):
    async def scenario(rig):
        rig.switch.edit(an_interface(PORT, more=nest("shutdown")))
        customer = {"id": "0/0/0/4.100", "encapsulation_dot1q_vlan": 100}
        await apply_with_consents(rig, {"interfaces": {"ethernets": [build_port(PORT, subinterfaces=[customer])]}})
        assert [name for name in index_interfaces(rig.switch.read()) if PORT in name] == [f"{PORT}.100"]
        await assert_stays_in_sync(rig)
        await apply_with_consents(rig, {"interfaces": WITNESS})
        ports = index_interfaces(rig.switch.read())
        assert (len(find_all(ports[PORT], "shutdown")), f"{PORT}.100" in ports) == (1, False)

    run_on_router(tmp_path, scenario)


def test_a_port_in_service_without_settings_needs_no_write_and_its_shutdown_is_drift(tmp_path):
    async def scenario(rig):
        await apply_with_consents(rig, {"interfaces": {"ethernets": [build_port(PORT)]}})
        assert rig.count_writes() == 0
        rig.switch.edit(an_interface(PORT, more=nest("shutdown")))
        await rig.wait_for(lambda status: rig.count_writes() and status["phase"] == "InSync", within_s=900)
        assert PORT not in index_interfaces(rig.switch.read())
        for settings in ({"description": "customer"}, {}):
            await apply_with_consents(rig, {"interfaces": {"ethernets": [build_port(PORT, **settings)]}})
            assert (PORT in index_interfaces(rig.switch.read())) == bool(settings)

    run_on_router(tmp_path, scenario)


def test_undo_shuts_down_the_port_that_has_left_the_configuration(tmp_path):
    async def scenario(rig):
        rig.switch.edit(an_interface(PORT, more=nest("shutdown")))
        await write(rig, {"interfaces": {"ethernets": [build_port(PORT)]}})
        assert (await undo(rig))["undo"]["result"] == "Undone"
        assert find_all(index_interfaces(rig.switch.read())[PORT], "shutdown")

    run_on_router(tmp_path, scenario)


def test_the_port_of_an_absent_card_is_managed_before_and_after_the_card_is_inserted(tmp_path):
    def build(description):
        return {"interfaces": {"ethernets": [build_port(ABSENT_PORT, description=description)], **WITNESS}}

    async def scenario(rig):
        for description in ("north", "south"):
            await apply_with_consents(rig, build(description))
            assert list_preconfigured(rig) == {ABSENT_PORT: description}
        imported = import_resolvable(CONFIG_DRIVER.parse(rig.switch.read(), MASK, PROFILE), PROFILE)
        assert build_port(ABSENT_PORT, description="south") in imported.configuration["interfaces"]["ethernets"]
        for cards, preconfigured in (({0, 2}, {}), ({0}, {ABSENT_PORT: "south"})):
            with rig.switch.access() as datastores:
                datastores.line_cards = cards
            rig.switch.edit("")
            assert list_preconfigured(rig) == preconfigured
            await assert_stays_in_sync(rig)
        await apply_with_consents(rig, {"interfaces": WITNESS})
        assert list_preconfigured(rig) == {}

    run_on_router(tmp_path, scenario)


def test_an_entry_that_does_not_come_back_is_named_and_the_rest_stays(tmp_path, monkeypatch):
    async def scenario(rig):
        change_after_commit(monkeypatch, a_removal(an_interface(PORT), "interface"))
        data = {"interfaces": {"ethernets": [build_port(PORT, description="witness")], **WITNESS}}
        status = await apply_with_consents(rig, data, reason="ValueUnverified")
        assert [(item["pointer"], item["unverified"]) for item in status["drift"]["entries"]] == [
            ("/interfaces/ethernets/0", True)
        ]
        assert ("Loopback7" in index_interfaces(rig.switch.read()), rig.switch.has_pending_commit()) == (True, False)
        await rig.clock.sleep(3600)
        assert rig.switch.requests.count("edit-config") == 1

    run_on_router(tmp_path, scenario)


def test_a_commit_that_destroys_a_declared_value_is_rolled_back(tmp_path, monkeypatch):
    async def scenario(rig):
        data = {"ethernets": [build_port(PORT, mtu=9014)]}
        await apply_with_consents(rig, {"interfaces": data})
        change_after_commit(monkeypatch, a_removal(an_interface(PORT), "interface"))
        await apply_with_consents(rig, {"interfaces": data | WITNESS}, reason="VerificationFailed")
        ports = index_interfaces(rig.switch.read())
        assert (get_text(ports[PORT], "mtu"), "Loopback7" in ports) == ("9014", False)

    run_on_router(tmp_path, scenario)


def test_a_commit_after_which_the_router_shows_nothing_is_not_confirmed(tmp_path):
    async def scenario(rig):
        with rig.switch.access() as datastores:
            datastores.empty_reads_per_commit = 8
        await apply_with_consents(rig, {"interfaces": WITNESS}, reason="VerificationFailed")
        assert "Loopback7" not in index_interfaces(rig.switch.read())

    run_on_router(tmp_path, scenario)


@pytest.mark.parametrize(
    ("kind", "text"),
    [
        ("prefix", "prefix-set S\n  10.0.0.0/8,\n  192.0.2.0/24\nend-set"),
        ("large_community", "large-community-set S\n  65001:1:1,\n  65001:1:2\nend-set"),
        ("esi", "esi-set S\n  0011.2233.4455.6677.8899\nend-set"),
        ("etag", "etag-set S\r\n  100\r\nend-set\r\n"),
        ("mac", "mac-set S\n  0000.5e00.5301\nend-set\n\n"),
        ("policy_global", "policy-global\n  SITE '7'\nend-global\n"),
    ],
)
async def test_a_set_has_several_lines(kind, text):
    name = {} if kind == "policy_global" else {"name": "S"}
    await assert_round_trip({"routing_sets": [{"type": kind, "rpl": text, **name}]})


@pytest.mark.parametrize("renumbers", [True, False])
def test_a_user_is_known_by_its_name_whichever_number_it_has(tmp_path, renumbers):
    def list_users(rig):
        return sorted(list_values(rig, "aaa/usernames/username", "name"))

    async def scenario(rig):
        with rig.switch.access() as datastores:
            datastores.renumbers = renumbers
        rig.switch.edit(a_user(0, "admin") + a_user(5, "oncall", nest("group/operator")))
        oncall = {"name": "oncall", "groups": ["operator"]}
        await apply_with_consents(rig, {"usernames": [oncall]})
        assert rig.count_writes() == 0
        users = [{"name": "backup"}, oncall, {"name": "audit", "order": 20}]
        await apply_with_consents(rig, {"usernames": users})
        assert list_users(rig) == ["admin", "audit", "backup", "oncall"]
        assert len(set(list_values(rig, "aaa/usernames/username", "ordering-index"))) == 4
        await assert_stays_in_sync(rig)
        await apply_with_consents(rig, {"usernames": users[1:]})
        assert list_users(rig) == ["admin", "audit", "oncall"]

    run_on_router(tmp_path, scenario)


@pytest.mark.parametrize("renumbers", [True, False])
def test_servers_have_the_order_of_the_data_whichever_numbers_they_have(tmp_path, renumbers):
    async def scenario(rig):
        with rig.switch.access() as datastores:
            datastores.renumbers = renumbers
        rig.switch.edit(a_server(2, 99) + a_server(9, 1, nest("timeout", 7)) + a_server(10, 2))
        await apply_with_consents(rig, build_servers(1, 2))
        assert rig.count_writes() == 0
        for hosts in ((1, 2, 3), (4, 2, 1, 3), (2, 1)):
            await apply_with_consents(rig, build_servers(*hosts))
            assert list_values(rig, SERVERS, "address") == [f"192.0.2.{host}" for host in (99, *hosts)]
            await assert_stays_in_sync(rig)
        assert list_values(rig, SERVERS, "timeout") == ["", "", "7"]

    run_on_router(tmp_path, scenario)


def test_undo_restores_the_order_of_the_servers(tmp_path):
    async def scenario(rig):
        rig.switch.edit(a_server(3, 1) + a_server(7, 2))
        await write(rig, build_servers(3, 2, 1))
        assert (await undo(rig))["undo"]["result"] == "Undone"
        assert list_values(rig, SERVERS, "address") == ["192.0.2.1", "192.0.2.2"]

    run_on_router(tmp_path, scenario)


def test_a_record_with_the_number_of_an_entry_in_its_ids_is_converted():
    def build(user, process):
        path = (("aaa",), ("usernames",), user, ("policy",))
        users = Ownership({"usernames": Ownership({"\t".join(user): Ownership(), "username\t\tf00d": Ownership()})})
        routing = Ownership({"bgp": Ownership({f"as\t{process}": Ownership()})})
        return Ownership(
            {"aaa": users, "router-bgp:router": routing},
            originals=(Original(path, "usernames", causes=(path,)),),
            forms=(DeviceForm((path,), (), "usernames"),),
        )

    old, new = build(("username", "3", "oncall"), "1.10"), build(("username", "oncall"), "65546")
    assert [PROFILE.dialect.read_ownership(encode_ownership(record)) for record in (old, new)] == [new, new]


@pytest.mark.parametrize("theirs", [nest("ten", "$6$theirs$" + "b" * 86), nest("nine", "$9$theirs$" + "b" * 43)])
def test_a_password_that_was_changed_by_hand_is_drift_and_is_repaired(tmp_path, theirs):
    async def scenario(rig):
        await rig.store_secret(oncall=HASH)
        data = {"usernames": [{"name": "oncall", "secret_type": 10, "secret": SECRET_PLACEHOLDER}]}
        references = [{"pointer": "/usernames/0/secret", "name": "passwords", "key": "oncall"}]
        await apply_with_consents(rig, data, secretRefs=references)
        rig.switch.edit(a_user(0, "oncall", nest("secret", theirs)))
        await rig.wait_for(lambda status: status["drift"].get("repairs") and status["phase"] == "InSync", within_s=900)
        assert [leaf.text for leaf in find_all(rig.switch.read(), "aaa/usernames/username/secret/*")] == [HASH]
        assert not any(salt in rig.collect_output() for salt in ("ourssalt", "$theirs"))

    run_on_router(tmp_path, scenario)


def test_a_dotted_as_number_is_the_same_as_a_plain_one(tmp_path):
    async def scenario(rig):
        rig.switch.edit(a_bgp_process(nest("remote-as", "1.20"), more="").replace("65001", "1.10"))
        before = etree.tostring(rig.switch.read())
        neighbor = {"address": "10.0.0.2", "remote_as": 65556}
        await apply_with_consents(rig, {"routing": {"bgp": [{"as_number": 65546, "neighbors": [neighbor]}]}})
        assert (rig.count_writes(), etree.tostring(rig.switch.read())) == (0, before)

    run_on_router(tmp_path, scenario)


def test_the_full_name_of_an_interface_is_the_form_of_a_short_one(tmp_path, monkeypatch):
    async def scenario(rig):
        change_after_commit(monkeypatch, nest("domain:domain/lookup/source-interface", "Loopback0"))
        status = await apply_with_consents(rig, {"domain": {"source_interface": "Lo0"}})
        assert len(status["rewritten"]) == 1
        await assert_stays_in_sync(rig)

    run_on_router(tmp_path, scenario)


@pytest.mark.parametrize(
    "data",
    [
        {"interfaces": {"loopbacks": [{"id": 1}], "bundle_ethernets": [{"id": 1, "subinterfaces": [{"id": "1.5"}]}]}},
        {"banners": [{"type": "login", "banner": "^Authorized use only.\nAll use is logged.^\n"}]},
    ],
    ids=["entries without settings", "a banner with a final line break"],
)
async def test_what_drifted_in_the_provider_converges(data):
    await assert_round_trip(data)


@pytest.mark.parametrize(
    "theirs",
    [nest("remark", "spare"), nest("deny/protocol", "ipv4"), nest("permit", nest("protocol", "tcp") + nest("log"))],
    ids=["a remark", "the other action", "another option"],
)
def test_an_acl_entry_takes_the_place_of_the_one_with_its_number_until_it_leaves_git(tmp_path, theirs):
    def list_entry(rig):
        (entry,) = find_all(rig.switch.read(), "ipv4/access-lists/access-list/sequences/sequence")
        return sorted(etree.QName(node).localname for node in entry.iterdescendants())

    async def scenario(rig):
        entry = nest("sequences/sequence", nest("sequence-number", 10) + theirs)
        edit = nest("ipv4-access-list:ipv4/access-lists/access-list", nest("access-list-name", "EDGE") + entry)
        rig.switch.edit(edit)
        before = list_entry(rig)
        entries = [{"sequence": 10, "action": "permit", "protocol": "tcp"}]
        await apply_with_consents(rig, {"access_lists": {"ipv4": [{"name": "EDGE", "entries": entries}]}})
        assert list_entry(rig) == ["permit", "protocol", "sequence-number"]
        rig.switch.edit(edit)
        await rig.wait_for(lambda status: status["drift"].get("repairs") and status["phase"] == "InSync", within_s=900)
        assert list_entry(rig) == ["permit", "protocol", "sequence-number"]
        await apply_with_consents(rig, {"interfaces": WITNESS})
        assert list_entry(rig) == before

    run_on_router(tmp_path, scenario)


def test_a_text_of_over_ten_megabytes_is_read_again_from_stored_xml():
    text = "x" * 10_000_001
    config = a_config(an_interface(PORT, "10.0.0.1"))
    entry = index_interfaces(config)[PORT]
    etree.SubElement(entry, "{urn:example:unknown}notes").text = text
    stored = CONFIG_DRIVER.decode(CONFIG_DRIVER.encode(config))
    written = build_xml(CONFIG_DRIVER.parse(stored, MASK, PROFILE), redact=False)
    assert len(get_text(written, "interfaces/interface/notes")) == len(text)


def test_servers_with_any_number_are_imported_in_their_order():
    router = simulator.SimulatedRouter("edge-1")
    for number, host in ((10_000, 1), (5, 3), (1000, 2)):
        router.edit(a_server(number, host))
    imported = import_resolvable(CONFIG_DRIVER.parse(router.read(), MASK, PROFILE), PROFILE)
    hosts = imported.configuration["tacacs_server"]["hosts"]
    assert [host["address"] for host in hosts] == ["192.0.2.3", "192.0.2.2", "192.0.2.1"]
