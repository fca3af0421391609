"""`device login`: the edit of the data, the choice of what to write, and the judgement of a device's status."""

import asyncio
import re
import shlex
from base64 import b64encode
from contextlib import nullcontext
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from gitops_ctl.cli.device import rotation
from gitops_ctl.cli.device.login import list_next_steps, login
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import Refused, Unavailable
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.devices.access.credentials import Login, LoginRejected, SshEndpoint
from gitops_ctl.devices.access.passwords import is_form_of
from gitops_ctl.devices.worker.secret_reader import decode_observed_secret
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.workflows.logins import planner as planning
from gitops_ctl.workflows.logins.data_edit import resolve_devices
from gitops_ctl.workflows.logins.planner import NewLogin, RotationPlan, RotationPlanner
from gitops_ctl.workflows.logins.progress import LoginResult, LoginState, RotationConfigSummary, judge_write
from gitops_ctl.workflows.logins.stored import LoginStore, StoredLogin
from gitops_ctl.workflows.projects.trees import apply_edits, open_work_tree
from tests.support.devices.config.nac_checkout import NacCheckout, build_config

DATA = "nac/data/all.nac.yaml"
KEY = "DEVICE_LOGIN_1"
SHARED = """\
iosxe:
  global:
    configuration:
      aaa:
        usernames:
          - name: admin  # the controller
            privilege: 15
            secret: (on device)
            secret_encryption: "5"
          - {name: other, secret: (on device)}
  devices:
    - name: sw1
    - name: sw2
"""
BARE = "iosxe:\n  devices:\n    - name: sw1\n    - name: sw2\n      configuration:\n        system:\n          hostname: sw2\n"
ROUTERS = """\
iosxr:
  devices:
    - name: sw1
      configuration:
        usernames:
          - name: admin
            order: 3
            groups: [root-lr]
            secret: (on device)
            secret_type: 10
"""
RUNNING = {"aaa": {"usernames": [{"name": "admin", "privilege": 15, "secret": "(on device)"}]}}
SERVER_FIRST = {"aaa": {"authentication": {"logins": [{"name": "default", "methods": ["ISE", "local"]}]}}}


@pytest.fixture
def plan(tmp_path, monkeypatch, capsys):
    """Plan for a project. `running` is what a device shows if it is read."""
    monkeypatch.chdir(tmp_path)
    run_git("init", "--quiet", directory=tmp_path)
    checkout = NacCheckout(tmp_path, capsys)

    def run(data, *, running=None, names=None, policy="revert", stored=None, files=None, **new):
        async def try_logins(endpoints, _action):
            assert running is not None or not endpoints, "a device was read"
            return {endpoint.name: running for endpoint in endpoints}

        monkeypatch.setattr(planning, "try_logins", try_logins)
        checkout.write({DATA: data, **(files or {})})
        checkout.resolve()
        tree = open_work_tree(tmp_path)
        devices = list(resolve_devices(tree))
        configs = {
            name: RotationConfigSummary.from_object(build_config({}, name=name, device=name, driftPolicy=policy))
            for name in devices
        }
        logins = {
            name: StoredLogin(name, name, SshEndpoint(name, "", 0, (), Login("admin", "old"))) for name in devices
        }
        values = {key: b64encode(value.encode()).decode() for key, value in (stored or {}).items()}
        store = LoginStore("net", {"nac-secrets": decode_observed_secret({"data": values})}, logins)
        planner = RotationPlanner(tree, store, configs, NewLogin(**{"username": "", "password": "tulip"} | new))
        made = asyncio.run(planner.plan([logins[name] for name in names or devices]))
        after = resolve_devices(apply_edits(tree, made.files))
        users = {
            name: item.configuration.get("aaa", item.configuration).get("usernames") for name, item in after.items()
        }
        return SimpleNamespace(plan=made, text=made.files.get(DATA, b"").decode(), users=users)

    return run


@pytest.mark.ci
def test_a_shared_user_is_edited_in_its_one_place_and_a_later_password_gets_a_new_key(plan):
    first = plan(SHARED)

    assert first.plan.written == {"sw1": KEY, "sw2": KEY}
    assert first.users["sw2"][0] == {
        "name": "admin",
        "privilege": 15,
        "secret": SECRET_PLACEHOLDER,
        "secret_encryption": "9",
    }
    assert first.users["sw2"][1] == {"name": "other", "secret": "(on device)"}
    assert (first.text.count(f"secret: !env {KEY}\n"), "# the controller" in first.text) == (1, True)
    assert is_form_of(first.plan.values[KEY], "9", "tulip")

    again = plan(first.text, stored=first.plan.values)
    assert (again.plan.files, again.plan.values, again.plan.written) == ({}, first.plan.values, first.plan.written)
    later = plan(first.text, stored=first.plan.values, password="another")
    assert later.text == first.text.replace(KEY, "DEVICE_LOGIN_2")


@pytest.mark.ci
@pytest.mark.parametrize(
    ("key", "before", "after"), [("secret", "8", "8"), ("password", "7", "7"), ("password", "6", "0")]
)
def test_a_user_keeps_its_kind_of_password(plan, key, before, after):
    done = plan(SHARED.replace("   secret", f"   {key}").replace('"5"', f'"{before}"'))
    assert done.users["sw1"][0] == {
        "name": "admin",
        "privilege": 15,
        key: SECRET_PLACEHOLDER,
        f"{key}_encryption": after,
    }
    assert is_form_of(done.plan.values[KEY], after, "tulip")


def test_a_user_on_one_line_is_edited_too(plan):
    done = plan(
        SHARED.replace("name: admin", "name: first").replace("name: other", "name: admin, secret_encryption: 5")
    )
    assert done.users["sw1"][1] == {"name": "admin", "secret": SECRET_PLACEHOLDER, "secret_encryption": "9"}


def test_a_user_that_only_the_devices_have_is_added_to_each(plan):
    done = plan(BARE, running=RUNNING)
    expected = [{"name": "admin", "privilege": 15, "secret": SECRET_PLACEHOLDER, "secret_encryption": "9"}]
    assert done.users == {"sw1": expected, "sw2": expected}


def test_a_new_name_becomes_a_copy_of_the_old_user_which_stays(plan):
    users = plan(SHARED, username="gitops").users["sw2"]
    assert [(user["name"], user["secret"]) for user in users[::2]] == [
        ("admin", "(on device)"),
        ("gitops", SECRET_PLACEHOLDER),
    ]
    assert users[2]["privilege"] == 15


@pytest.mark.parametrize(("username", "order"), [("", 3), ("gitops", 4)])
def test_a_router_gets_type_9_and_a_free_number(plan, username, order):
    user = plan(ROUTERS, username=username).users["sw1"][-1]
    assert (user["order"], user["groups"], user["secret"], str(user["secret_type"])) == (
        order,
        ["root-lr"],
        SECRET_PLACEHOLDER,
        "9",
    )


@pytest.mark.ci
@pytest.mark.parametrize(
    ("data", "options"),
    [
        pytest.param(
            SHARED.replace(
                "      aaa:\n", f"      aaa:\n        authentication: {SERVER_FIRST['aaa']['authentication']}\n"
            ),
            {},
            id="a fallback user",
        ),
        pytest.param(
            BARE, {"running": {"aaa": RUNNING["aaa"] | SERVER_FIRST["aaa"]}}, id="a server that the data lacks"
        ),
        pytest.param(BARE, {"running": {}}, id="no local user"),
        pytest.param(BARE, {"running": LoginRejected("no")}, id="changed already"),
        pytest.param(SHARED, {"is_stored_only": True}, id="stored only"),
    ],
)
def test_a_password_that_is_changed_elsewhere_edits_nothing(plan, data, options):
    made = plan(data, **options).plan
    assert (made.elsewhere, made.files, made.values) == (["sw1", "sw2"], {}, {})


@pytest.mark.parametrize(
    ("data", "options", "result"),
    [
        (SHARED, {"policy": "report"}, "OnlyCompared"),
        (SHARED, {"policy": "pause", "enforces": True}, "NotContacted"),
        (BARE, {"running": Unavailable("down")}, "Unreachable"),
    ],
)
def test_a_device_that_cannot_be_written_is_left_alone(plan, data, options, result):
    made = plan(data, **options).plan
    assert ([state.result for state in made.left.values()], made.files) == ([result, result], {})


def test_a_shared_user_is_not_changed_for_a_device_that_is_not_named(plan):
    with pytest.raises(Refused, match="sw2"):
        plan(SHARED, names=["sw1"])


def test_a_user_in_a_template_is_left_to_an_edit_by_hand_after_which_the_command_goes_on(plan):
    data = "iosxe:\n  templates: [{name: t, type: file, file: t.tftpl}]\n  devices: [{name: sw1, templates: [t]}]\n"
    template = "aaa:\n  usernames:\n%{ for n in [1] ~}\n    - name: admin\n      secret: (on device)\n%{ endfor ~}\n"
    with pytest.raises(Refused) as refused:
        plan(data, files={"nac/t.tftpl": template})

    fields = "\n      ".join(refused.value.hint.split("`")[1::2])
    made = plan(data, files={"nac/t.tftpl": template.replace("secret: (on device)", fields)}).plan
    assert (made.written, made.files) == ({"sw1": KEY}, {})


DIGEST, AT = "sha256:" + "0" * 64, "2026-01-01T00:00:00Z"
PASSWORD_CHANGE = {"operation": "update", "path": "/native/username[name=admin]/secret/secret"}


def evaluate(*entries, consented="", grant=None, spec=None, **status):
    status = {
        "observedGeneration": 2,
        "grant": {"generation": 2, "state": "Waiting", **(grant or {})},
        "plan": {"generation": 2, "digest": DIGEST, "consentsNeeded": ["ManagementChange"]},
        "drift": {"total": len(entries), "entries": list(entries)},
    } | status
    config = build_config({}, driftPolicy="revert", secretRefs=[{"name": "s", "key": KEY}], **(spec or {}))
    config["metadata"]["generation"] = 2
    live = RotationConfigSummary.from_object(config | {"status": status})
    return judge_write(live, user="admin", key=KEY, consented=consented, is_opted_in=False).result


@pytest.mark.parametrize(
    "path",
    ["/native/hostname", "/native/username[name=admin]/privilege", "/native/username[name=admin2]/secret/secret"],
)
def test_a_consent_is_given_only_for_a_plan_that_changes_nothing_but_the_password(path):
    assert evaluate(PASSWORD_CHANGE) == "NeedsConsent"
    assert evaluate(PASSWORD_CHANGE, consented=DIGEST) == "Writing"
    assert evaluate(PASSWORD_CHANGE, {"operation": "update", "path": path}) == "Blocked"
    assert evaluate(drift={"total": 51, "entries": [PASSWORD_CHANGE]}) == "Blocked"


@pytest.mark.parametrize(
    ("reason", "result"),
    [
        ("BudgetExhausted", "Writing"),
        ("Conflict", "Blocked"),
        ("OtherWriteBlocked", "Blocked"),
        ("Restored", "Blocked"),
    ],
)
def test_a_password_change_does_not_wait_for_what_only_a_person_ends(reason, result):
    assert evaluate(PASSWORD_CHANGE, consented=DIGEST, grant={"reason": reason}) == result


@pytest.mark.parametrize(
    ("more", "result"),
    [
        ({}, "Written"),
        ({"unsaved": True}, "Writing"),
        ({"attempt": "{}"}, "Writing"),
        ({"grant": {"reason": "UndoPending"}}, "Writing"),
        ({"spec": {"writeStartup": False}}, "Unsaved"),
        ({"observedGeneration": 1}, "Planning"),
    ],
)
def test_a_password_counts_as_written_only_when_nothing_can_take_it_back(more, result):
    assert evaluate(outcome={"generation": 2, "result": "Applied", "at": AT}, **more) == result


@pytest.mark.parametrize("result", [item for item in LoginResult if item not in ("Changed", "UsesKey")])
def test_each_unfinished_device_gets_a_command_that_keeps_the_new_user_name(result):
    (step,) = list_next_steps({"sw1": LoginState(result)}, ["gitops-ctl", "device", "login", "-u", "gitops"], ["sw1"])
    commands = re.findall(r"`gitops-ctl device login (.*?)`", step)
    assert commands
    for command in commands:
        given = login.make_context("login", [*shlex.split(command), "-n", "net"]).params
        assert (given["username"], given["devices"]) == ("gitops", ("sw1",))


@pytest.mark.parametrize(
    ("works", "status", "stored"),
    [
        pytest.param("old", {}, {"password": "old", "nextPassword": "tulip"}, id="it was never written"),
        pytest.param("earlier", {}, {"password": "earlier", "nextPassword": "tulip"}, id="the device has it"),
        pytest.param("old", {"attempt": "{}"}, None, id="it is being written"),
        pytest.param("", {}, None, id="the device went quiet after the old one"),
    ],
)
def test_the_next_password_of_an_earlier_run_is_replaced_only_if_no_device_needs_it(
    monkeypatch, tmp_path, works, status, stored
):
    def encode(values):
        return {key: b64encode(value.encode()).decode() for key, value in values.items()}

    async def patch(_path, body, **_options):
        data.update(body["data"])
        return {"data": {key: value for key, value in data.items() if value}}

    async def try_logins(endpoints, _action):
        for choice in (endpoint.login.choice for endpoint in endpoints):
            choice.prefers_next, choice.rejections = works != "old", int(not works)
        return {}

    data = encode({"password": "old", "nextPassword": "earlier"})
    secrets = {"login": {"data": data}, "values": {"data": encode({KEY: "earlier"})}}
    device = StoredLogin(
        "sw1", "login", SshEndpoint("sw1", "", 0, (), Login("admin", "old", next=Login("admin", "earlier")))
    )
    store = LoginStore("net", {name: decode_observed_secret(obj) for name, obj in secrets.items()}, {"sw1": device})
    config = build_config({}, secretRefs=[{"name": "values", "key": KEY}]) | {"status": status}
    monkeypatch.setattr(rotation, "list_configs", AsyncMock(return_value=[RotationConfigSummary.from_object(config)]))
    monkeypatch.setattr(rotation, "try_logins", try_logins)
    monkeypatch.setattr(rotation, "open_work_tree", lambda _path: None)
    monkeypatch.setattr(
        rotation, "RotationPlanner", lambda *_: AsyncMock(**{"plan.return_value": RotationPlan({"sw1": "NEW"})})
    )
    monkeypatch.setattr(rotation.LoginRotation, "_retry_stopped", AsyncMock())
    run = rotation.LoginRotation(
        SimpleNamespace(path=tmp_path), store, [device], SimpleNamespace(new=NewLogin("", "tulip"))
    )

    with nullcontext() if stored else pytest.raises(Refused):
        asyncio.run(run._prepare(SimpleNamespace(patch_merge=patch, clock=SystemClock())))

    expected = stored or {"password": "old", "nextPassword": "earlier"}
    assert {key: value.decode() for key, value in store.secrets["login"].data.items()} == expected
