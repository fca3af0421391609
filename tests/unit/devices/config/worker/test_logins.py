"""Imported secrets, the types of secrets, and the logins of administrators, against a simulated switch."""

import json

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.config.validation.configuration import check_literal_secrets, check_mapping
from gitops_ctl.devices.config.validation.spec import check_spec
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.documents.loader import load
from gitops_ctl.documents.nac.model import KEPT_SECRET, SECRET_PLACEHOLDER
from gitops_ctl.lab.simulators.iosxe.switch import WRITABLE_RUNNING
from gitops_ctl.lab.simulators.logins import DeviceLogins
from tests.support.devices.config.engine import render_configuration
from tests.support.devices.config.nac_checkout import build_config
from tests.support.devices.config.worker import SECRETS, build_vlans, find_condition, run_with_worker

REFS = [{"pointer": "/aaa/usernames/0/secret", "name": "passwords", "key": "admin"}]
ROLLBACK_COMMAND = "netconf-yang feature candidate-datastore"


def user(name="admin", secret="$9$tulip$old", **values):
    entry = {"name": name, "privilege": 15, "secret_encryption": "9", "secret": secret, **values}
    return {"aaa": {"usernames": [entry]}}


def enable(secret):
    return {"system": {"enable_secret": secret, "enable_secret_type": "9"}}


def edit_by_hand(rig, configuration):
    rig.switch.edit(build_xml(render_configuration(configuration), redact=False))


async def consent(rig):
    digest = (await rig.wait_for_reason("ConsentRequired"))["plan"]["digest"]
    await rig.grant(consents=[{"type": "ManagementChange", "digest": digest}])
    await rig.wait_for_reason("InSync")


@pytest.mark.ci
def test_an_imported_device_is_in_sync_and_enforcing_sends_nothing(tmp_path):
    async def scenario(rig):
        key = {"name": "a", "ip": "192.0.2.5", "key": "0822455D0A16", "encryption": "7"}
        edit_by_hand(rig, user() | enable("$9$tulip$enable"))
        edit_by_hand(rig, {"aaa": {"tacacs": {"servers": [key]}}})
        edit_by_hand(rig, {"snmp_server": {"snmp_communities": [{"name": "tulip", "permission": "ro"}]}})
        imported = import_resolvable(parse_native(rig.switch.read()), Profile("17.18"))
        assert (len(imported.kept_pointers), imported.secret_pointers) == (3, ())
        assert not list(check_literal_secrets(imported.configuration, Profile(), secret_pointers=(), hint=""))
        for policy in ("report", "revert"):
            await rig.declare(imported.configuration, driftPolicy=policy)
            await rig.wait_for_reason("InSync")
        edit_by_hand(rig, user(secret="$8$tulip$changed", secret_encryption="8"))
        await rig.request()
        assert (find_condition(await rig.read_status()).reason, rig.count_writes()) == ("InSync", 0)
        assert [text for text in ("tulip", key["key"]) if text in f"{imported} {rig.collect_output()}"] == []

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_kept_secret_takes_a_new_value_comes_back_with_a_revert_and_goes_only_with_its_user(tmp_path):
    async def scenario(rig):
        edit_by_hand(rig, user())
        before = rig.read_xml()
        await rig.declare(user(secret=KEPT_SECRET))
        await rig.wait_for_reason("InSync")
        await rig.store_secret(admin="tulip-new")
        await rig.declare(user(secret=SECRET_PLACEHOLDER, secret_encryption="0"), secretRefs=REFS)
        await consent(rig)
        assert DeviceLogins(rig.switch).has_local_user("admin", "tulip-new")
        await rig.declare(user(secret=KEPT_SECRET))
        await consent(rig)
        await rig.declare({"aaa": {"usernames": [{"name": "admin", "privilege": 15}]}})
        await rig.wait_for_reason("InSync")
        assert rig.read_xml() == before
        await rig.declare({})
        await consent(rig)
        assert "admin" not in rig.read_xml()
        assert "tulip" not in rig.collect_output()

    run_with_worker(tmp_path, scenario)


def test_undoing_a_change_of_a_hand_made_user_leaves_its_kept_secret_alone(tmp_path):
    async def scenario(rig):
        edit_by_hand(rig, user("guest", privilege=1))
        await rig.declare(user("guest", KEPT_SECRET, privilege=2))
        await rig.wait_for_reason("InSync")
        edit_by_hand(rig, user("guest", "$9$tulip$changed", privilege=2))
        await rig.declare({})
        await rig.wait_for_reason("InSync")
        assert [text in rig.read_xml() for text in ("<privilege>1<", "$9$tulip$changed")] == [True, True]

    run_with_worker(tmp_path, scenario)


def test_a_user_is_not_created_without_the_secret_that_was_to_stay(tmp_path):
    async def scenario(rig):
        await rig.declare(user(secret=KEPT_SECRET) | build_vlans(10))
        await rig.wait_for_reason("SecretMissing")
        assert rig.count_writes() == 0
        edit_by_hand(rig, user())
        await rig.wait_for_reason("InSync", within_s=330)
        assert (rig.read_vlans(), "$9$tulip$old" in rig.read_xml()) == ({10: "users-10"}, True)

    run_with_worker(tmp_path, scenario)


def test_a_secret_that_names_its_entry_cannot_be_kept():
    data = {"snmp_server": {"snmp_communities": [{"name": KEPT_SECRET, "permission": "ro"}]}}
    found = check_mapping(data, secret_pointers=(), profile=Profile())
    assert [(item.pointer, item.severity) for item in found] == [("/snmp_server/snmp_communities/0/name", "error")]


@pytest.mark.parametrize("mark", [f"{KEPT_SECRET}\n", "(On Device)", REDACTED, f" {SECRET_PLACEHOLDER}"])
def test_a_mark_is_never_taken_for_a_password(mark):
    found = check_mapping(user(secret=mark, secret_encryption="0"), secret_pointers=(), profile=Profile())
    assert (REFS[0]["pointer"], "error") in [(item.pointer, item.severity) for item in found]


def test_a_mistyped_value_that_an_earlier_release_wrote_holds_neither_the_sync_nor_the_device(tmp_path):
    data = user(secret="tulip")
    (document,) = load(json.dumps(build_config(data)).encode(), file="a.json").documents
    assert [item.severity for item in check_spec(document)] == ["warning", "warning"]

    async def scenario(rig):
        edit_by_hand(rig, data)
        await rig.declare(data | build_vlans(10))
        await rig.wait_for_reason("InSync")
        assert rig.read_vlans() == {10: "users-10"}
        await rig.declare(user(secret="tulip-new"))
        await rig.wait_for_reason("SecretInvalid")

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    ("key", "kind", "valid", "invalid"),
    [
        ("secret", "5", "$1$salt$hash", "$9$salt$hash"),
        ("secret", "8", "$8$salt$hash", "tulip"),
        ("secret", "9", "$9$salt$hash", "8 $9$salt$hash"),
        ("secret", "9", "$14$old$salt$hash", "$8$salt$hash"),
        ("password", "6", "FLgBaJHXdYY_AcHZZMgQ_RhTDJXHUBAAB", "tulipsandtulips"),
        ("password", "7", "070234184412", "70234184412"),
    ],
)
def test_a_value_that_cannot_be_of_its_type_fails_the_check(key, kind, valid, invalid):
    def check(value):
        data = {"aaa": {"usernames": [{"name": "admin", key: value, f"{key}_encryption": kind}]}}
        return check_mapping(data, secret_pointers=(), profile=Profile())

    (error,) = check(invalid)
    assert (check(valid), error.pointer, error.severity) == ([], f"/aaa/usernames/0/{key}", "error")
    assert invalid not in repr(error)


def test_D23_a_password_in_place_of_a_hash_is_refused_by_name_and_the_right_hash_is_no_change(tmp_path):
    async def scenario(rig):
        edit_by_hand(rig, user())
        await rig.store_secret(admin="tulip-plain")
        await rig.declare(user(secret=SECRET_PLACEHOLDER), secretRefs=REFS)
        status = await rig.wait_for_reason("SecretInvalid")
        assert "username[name=admin]" in find_condition(status).message
        assert [entry["pointer"] for entry in status["drift"]["entries"]] == [REFS[0]["pointer"]]
        await rig.store_secret(admin="$9$tulip$old")
        await rig.wait_for_reason("InSync")
        assert (rig.count_writes(), "tulip" in rig.collect_output()) == (0, False)

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    ("device", "data", "is_management"),
    [
        (user(), user(secret="$9$new"), True),
        (user(), user(privilege=1), True),
        (user("operator", privilege=1), user("operator", "$9$new", privilege=1), True),
        (user("guest", privilege=1) | enable("$9$a"), user("guest", "$9$new", privilege=1), True),
        (enable("$9$a"), enable("$9$new"), True),
        (user("guest", privilege=1), user("guest", "$9$new", privilege=1), False),
        (user(), user(description="on call"), False),
        (user(), user("second") | enable("$9$new"), False),
    ],
    ids=["secret", "privilege", "worker", "may enable", "enable", "other user", "description", "new login"],
)
def test_D22_changing_the_login_of_an_administrator_needs_a_consent_even_with_a_rollback(
    tmp_path, device, data, is_management
):
    async def scenario(rig):
        edit_by_hand(rig, device)
        await rig.declare(data)
        await rig.wait_for_reason("ConsentRequired" if is_management else "InSync")
        assert bool(rig.count_writes()) != is_management

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_the_missing_opt_in_comes_before_the_consent_and_both_name_the_switch_command(tmp_path):
    async def scenario(rig):
        edit_by_hand(rig, user())
        await rig.declare(user(privilege=1), grant=False)
        await rig.wait_for_reason("GrantPending")
        await rig.grant(state="Waiting", reason="DeviceBlocked")
        assert ROLLBACK_COMMAND in find_condition(await rig.wait_for_reason("UnconfirmedWritesNotAllowed")).message
        await rig.grant(allowUnconfirmedWrites=True)
        status = await rig.wait_for_reason("ConsentRequired")
        assert (ROLLBACK_COMMAND in find_condition(status).message, "blockers" in status["plan"]) == (True, False)

    run_with_worker(tmp_path, scenario, capabilities=WRITABLE_RUNNING)


def test_a_rejected_login_is_tried_again_as_soon_as_its_secret_has_changed(tmp_path):
    async def scenario(rig):
        open_session = rig.session

        def log_in(endpoint):
            if endpoint.login.password != "second":
                raise BlockedError("rejected", code=ErrorCode.DEVICE_CREDENTIAL_REFUSED)
            return open_session(endpoint)

        rig.session = log_in
        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("DeviceCredentialRefused")
        await rig.admin.patch_merge(f"{SECRETS}/login", {"stringData": {"password": "second"}})
        await rig.wait_for_reason("InSync", within_s=60)

    run_with_worker(tmp_path, scenario)
