"""The contract of `ConfigDriver`. Every driver runs under the real worker, its planner and its transaction."""

import inspect
from dataclasses import dataclass, replace

import pytest

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.drivers import registry
from gitops_ctl.devices.drivers.base import CONFIG, CliSession, ConfigDriver, ConfigSession
from gitops_ctl.devices.yang.plan.changes import diff_trees
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tables.engine import render_configuration, validate_configuration
from gitops_ctl.devices.yang.tables.importer import import_configuration
from gitops_ctl.lab.simulators.iosxe import datastore
from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT, WRITABLE_RUNNING
from gitops_ctl.lab.simulators.netconf.tree import edit_tree
from tests.support.devices.config.plans import describe
from tests.support.devices.config.worker import build_endpoint, build_vlans, run_with_worker
from tests.support.devices.drivers.example import driver as example

SECRET = "amber-lantern"


@dataclass(frozen=True)
class Sample:
    """Data for one driver. From `old` to `new`, a value changes, an entry goes and another comes, in two tables."""

    old: dict
    new: dict
    foreign: dict
    login: dict
    """A user with the password SECRET."""


def build_routes(*numbers):
    return {"routes": [{"prefix": f"10.{number}.0.0/16", "next_hop": "192.0.2.1"} for number in numbers]}


def build_vrfs(*numbers):
    return {"vrfs": [{"name": f"P{number}", "description": "a customer"} for number in numbers]}


SAMPLES = {
    "XE": Sample(
        old={"cdp": {"holdtime": 30}, **build_vlans(10, 20)},
        new={"cdp": {"holdtime": 60}, **build_vlans(10, 30)},
        foreign=build_vlans(99),
        login={"aaa": {"usernames": [{"name": "operator", "secret": SECRET, "secret_encryption": "0"}]}},
    ),
    "XR": Sample(
        old={"lldp": {"holdtime": 30}, **build_vrfs(10, 20)},
        new={"lldp": {"holdtime": 60}, **build_vrfs(10, 30)},
        foreign=build_vrfs(99),
        login={"usernames": [{"name": "operator", "order": 1, "secret": f"$6$salt${SECRET}", "secret_type": "10"}]},
    ),
    "EXAMPLE": Sample(
        old={"system": {"hostname": "old"}, **build_routes(10, 20)},
        new={"system": {"hostname": "new"}, **build_routes(10, 30)},
        foreign=build_routes(99),
        login={"system": {"users": [{"name": "operator", "password": SECRET}]}},
    ),
}


class DriverUnderTest:
    has_own_candidates = property(lambda self: self.name == "XR")

    def __init__(self, name, directory):
        self.name, self.sample, self._directory = name, SAMPLES[name], directory
        self.driver = registry.load_capability(name, CONFIG)
        self.profile = self.driver.profile_type()

    def run(self, scenario, **options):
        """Run a scenario on a device that has the foreign configuration."""

        async def start(rig):
            self.prepare(rig)
            return await scenario(rig)

        return run_with_worker(self._directory, start, driver=self.name.lower(), **options)

    def prepare(self, rig):
        self.edit(rig, "running", self.sample.foreign)
        if self.profile.dialect.has_startup:
            rig.switch.save()

    def render(self, data):
        return render_configuration(data, self.profile)

    def edit(self, rig, target, data):
        payload = self.driver.build_redacted(self.render(data))
        roots = list(payload) if self.profile.schema.name == "config" else [payload]
        schema = self.profile.schema if self.name == "XR" else datastore.load_schema()
        with rig.switch.access() as stores:
            stores.put(target, edit_tree(schema, stores.get(target), roots), 0)

    async def read(self, rig):
        endpoint = build_endpoint("test")
        async with self.driver.connect(rig, endpoint) as session:
            return await session.read("running", self.driver.select_all())

    async def read_tree(self, rig):
        return self.driver.parse(await self.read(rig), SecretMask(b"key"), self.profile)

    async def take_snapshot(self, rig):
        return describe(await self.read_tree(rig))


async def enforce(rig, data, **spec):
    await rig.declare(data, **spec)
    return await rig.wait_for_reason("InSync", within_s=400)


@pytest.fixture(params=[*registry.list_drivers(CONFIG.name), "EXAMPLE"])
def tested_driver(request, monkeypatch, tmp_path):
    if request.param == "EXAMPLE":
        monkeypatch.setitem(registry.DRIVERS, "EXAMPLE", f"{example.__name__}:DRIVER")
        switch = datastore.load_schema()
        both = replace(switch, children={**switch.children, **example.ExampleProfile().schema.children})
        monkeypatch.setattr(datastore, "load_schema", lambda _profile=None: both)
    return DriverUnderTest(request.param, tmp_path)


def test_the_driver_and_its_session_have_all_of_their_protocols(tested_driver):
    for protocol, offered in ((ConfigDriver, tested_driver.driver), (ConfigSession, tested_driver.driver.session_type)):
        for name in (name for name in vars(protocol) if not name.startswith("_")):
            declared, member = getattr(protocol, name), getattr(offered, name)
            assert inspect.iscoroutinefunction(member) == inspect.iscoroutinefunction(declared), name


@pytest.mark.ci
def test_a_masked_configuration_has_no_secret_and_reads_back(tested_driver):
    async def scenario(rig):
        await enforce(rig, tested_driver.sample.old)
        running = await tested_driver.read(rig)
        text = tested_driver.driver.encode(
            tested_driver.driver.build_redacted(tested_driver.render(tested_driver.sample.login))
        )
        login = tested_driver.driver.decode(text.replace(REDACTED.encode(), SECRET.encode()))
        masked = [
            tested_driver.driver.format_masked(item, SecretMask(b"key"), tested_driver.profile)
            for item in (running, login)
        ]
        tree = tested_driver.driver.parse(
            tested_driver.driver.decode(masked[0]), SecretMask(b"key"), tested_driver.profile
        )
        assert describe(tree) == await tested_driver.take_snapshot(rig)
        assert SECRET.encode() in tested_driver.driver.encode(login)
        lines = " ".join(tested_driver.driver.list_lines(tested_driver.driver.decode(masked[1]), tested_driver.profile))
        assert ("operator" in lines, SECRET in lines) == (True, False)

    tested_driver.run(scenario)


@pytest.mark.ci
def test_a_change_is_applied_and_its_removal_leaves_what_is_foreign(tested_driver):
    async def scenario(rig):
        first = await tested_driver.take_snapshot(rig)
        await enforce(rig, tested_driver.sample.old)
        status = await enforce(rig, tested_driver.sample.new)
        assert status["history"][0]["counts"] == {"create": 1, "update": 1, "remove": 1, "move": 0, "cli": 0}
        writes = rig.count_writes()
        await rig.request()
        assert ((await rig.read_status())["phase"], rig.count_writes()) == ("InSync", writes)
        await enforce(rig, {})
        assert await tested_driver.take_snapshot(rig) == first

    tested_driver.run(scenario)


@pytest.mark.ci
def test_an_import_renders_as_what_was_read(tested_driver):
    async def scenario(rig):
        await enforce(rig, tested_driver.sample.new)
        tree = await tested_driver.read_tree(rig)
        imported = import_configuration(tree, tested_driver.profile).configuration
        assert imported.keys() >= tested_driver.sample.new.keys()
        assert describe(tested_driver.render(imported)) == describe(tree)

    tested_driver.run(scenario)


@pytest.mark.ci
@pytest.mark.parametrize("capabilities", [CONFIRMED_COMMIT, WRITABLE_RUNNING], ids=["timer", "reverse edit"])
def test_a_change_after_which_no_login_works_is_taken_back(tested_driver, capabilities):
    async def scenario(rig):
        async def declare(data):
            await rig.declare(data, grant=opt_in)
            plan = (await rig.wait_for(lambda status: "plan" in status))["plan"]
            consents = [{"type": kind, "digest": plan["digest"]} for kind in plan.get("consentsNeeded", ())]
            await rig.grant(consents=consents, **opt_in)

        def cut_off(point):
            rig.is_away |= point == "after edit-config"

        opt_in = {"allowUnconfirmedWrites": True}
        await declare(tested_driver.sample.old)
        await rig.wait_for_reason("InSync")
        before, rig.on_point = await tested_driver.take_snapshot(rig), cut_off
        await declare(tested_driver.sample.new)
        status = await rig.wait_for_reason("ManagementPathLost", within_s=120)
        rig.is_away = False
        assert (status["outcome"]["result"], await tested_driver.take_snapshot(rig)) == ("RolledBack", before)

    tested_driver.run(scenario, capabilities=capabilities)


@pytest.mark.ci
@pytest.mark.parametrize("point", ["after edit-config", "after commit"])
def test_a_killed_worker_finishes_the_change_from_its_record(tested_driver, point):
    async def scenario(rig):
        await enforce(rig, tested_driver.sample.new)
        expected = await tested_driver.take_snapshot(rig)
        await enforce(rig, tested_driver.sample.old)
        rig.on_point = lambda reached: rig.kill() if reached == point else None
        await rig.declare(tested_driver.sample.new)
        await rig.clock.sleep(4)
        records = ("attempt" in await rig.read_status(), any(rig.directory.glob("steps/*")))
        assert (rig.is_killed, records) == (True, (point == "after commit", point == "after edit-config"))
        rig.on_point = lambda _point: None
        await rig.restart()
        status = await rig.wait_for_reason("InSync", within_s=400)
        assert (status["outcome"]["result"], await tested_driver.take_snapshot(rig)) == ("Applied", expected)
        assert not rig.switch.has_pending_commit()

    tested_driver.run(scenario)


def test_uncommitted_changes_of_others_are_never_committed(tested_driver):
    async def scenario_with_own_candidates(rig):
        tested_driver.edit(rig, "candidate", tested_driver.sample.old)
        await enforce(rig, tested_driver.sample.new)
        assert "P20" not in str(await tested_driver.take_snapshot(rig))

    async def scenario(rig):
        tested_driver.edit(rig, "candidate", tested_driver.sample.old)
        await rig.declare(tested_driver.sample.new)
        message = (await rig.wait_for_reason("CandidateDirty"))["outcome"]["message"]
        assert all(
            f"/{node.schema.name}" in message
            for node in tested_driver.render(tested_driver.sample.old).children.values()
        )
        assert "20" not in message
        assert rig.count_writes() == 0

    tested_driver.run(scenario_with_own_candidates if tested_driver.has_own_candidates else scenario)


def test_cli_blocks_are_sent_or_nothing_is_written(tested_driver):
    async def scenario(rig):
        await rig.declare(
            tested_driver.sample.old, cli=[{"name": "a", "content": "ip scp server enable"}], grant=opt_in
        )
        plan = (await rig.wait_for(lambda status: "plan" in status))["plan"]
        if not tested_driver.profile.dialect.takes_cli:
            assert [blocker["reason"] for blocker in plan["blockers"]] == ["DeviceNotWritable"]
            assert plan.get("savesStartup", False) == tested_driver.profile.dialect.has_startup
        await rig.grant(consents=[{"type": "ManagementChange", "digest": plan["digest"]}], **opt_in)
        await rig.wait_for_reason("InSync" if takes_blocks else "DeviceNotWritable")
        assert ("config-ios-cli-rpc" in rig.switch.requests) == bool(rig.count_writes()) == takes_blocks

    opt_in, takes_blocks = {"allowUnconfirmedWrites": True}, issubclass(tested_driver.driver.session_type, CliSession)
    tested_driver.run(scenario)


def test_a_login_is_protected_and_its_secret_is_in_no_output(tested_driver):
    driver, tree = tested_driver.driver, tested_driver.render(tested_driver.sample.login)
    removals, redacted = diff_trees(tree, tested_driver.render({})), driver.build_redacted(tree)
    management = driver.find_management_path(redacted, "192.0.2.10", "operator")
    assert removals
    assert all(driver.is_login_change(change) and management.has_login(change) for change in removals)
    assert SECRET not in f"{removals} {driver.encode(redacted)!r}"


def test_a_stored_payload_keeps_its_digest_which_depends_on_the_content_and_the_key(tested_driver):
    driver = tested_driver.driver
    old, new = (
        driver.build_redacted(tested_driver.render(data))
        for data in (tested_driver.sample.old, tested_driver.sample.new)
    )
    digest = driver.compute_digest(old, b"key")
    assert driver.compute_digest(driver.decode(driver.encode(old)), b"key") == digest
    assert digest not in (driver.compute_digest(new, b"key"), driver.compute_digest(old, b"other"))


def test_an_unknown_key_is_one_error_at_its_place(tested_driver):
    found = validate_configuration({**tested_driver.sample.old, "no_such_key": 1}, tested_driver.profile)
    assert [(item.pointer, item.severity) for item in found] == [("/no_such_key", "error")]
