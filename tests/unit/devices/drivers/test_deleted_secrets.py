"""A secret that Git has replaced does not come back when the data deletes the new one, for each key of a secret."""

from copy import deepcopy

import pytest

from gitops_ctl.devices.config.driver import build_profile
from gitops_ctl.devices.config.explain.lost_secrets import name_lost_secrets
from gitops_ctl.devices.config.validation.configuration import find_secret_leaves
from gitops_ctl.devices.drivers.importing import load_importer
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.tables.catalog import list_secret_leaves
from gitops_ctl.devices.yang.tables.engine import validate_and_render
from gitops_ctl.documents.nac.model import KEPT_SECRET
from tests.support.devices.config.random_specs import RELEASES, list_rows

OLD, NEW = "0822455D0A16", "0822455D0A17"
EARLIER_WRITE = Ownership({"hostname": Ownership(key="system")})


class Device:
    """Has whatever was last planned for it."""

    def __init__(self, driver, data):
        self._driver = driver
        self._profile = build_profile(driver, RELEASES[driver])
        self._data = data
        self._owned = EARLIER_WRITE

    def render(self, data):
        desired, problems = validate_and_render(data, self._profile)
        return None if any(problem.severity == "error" for problem in problems) else desired

    def plan(self, data):
        observed = load_importer(self._driver).parse(build_xml(self.render(self._data), redact=False), self._profile)
        return compute_plan(self.render(data), observed, self._owned)

    def name_lost(self, data):
        return name_lost_secrets(self.plan(data), self._profile)

    def adopt(self, data):
        owned = self.plan(data).ownership
        self._owned = owned if owned.children else EARLIER_WRITE

    def write(self, data):
        self.adopt(data)
        self._data = data


def list_sent(edit):
    for child in edit.children:
        if child.desired is not None and child.operation != "remove":
            yield child.desired.value
            yield from list_sent(child)


def set_secrets(data, tables, value):
    data = deepcopy(data)
    for leaf in list(find_secret_leaves(tables, data)):
        name = leaf.path.rpartition(".")[2]
        leaf.parent[name] = value
        if value is None:
            del leaf.parent[name]
    return data


def list_rotations(driver, keys):
    """Yield the data of each row with a secret, as a function of that value. A community names its entry instead."""
    tables = build_profile(driver).dialect.tables
    for key in keys or [key for key in tables.keys if list_secret_leaves(tables, key)]:
        for row in list_rows(driver, key):
            paths = [leaf.path for leaf in find_secret_leaves(tables, row)]
            if paths and not any("communit" in path for path in paths):
                yield paths[0], lambda value, row=row: set_secrets(row, tables, value)


for_each_table = pytest.mark.parametrize(
    ("driver", "keys"),
    [
        ("XE", ["ntp"]),
        pytest.param("XE", ["aaa", "line"], marks=pytest.mark.ci),
        pytest.param("XE", [], marks=pytest.mark.slow),
        pytest.param("XR", [], marks=pytest.mark.slow),
    ],
)


@for_each_table
def test_only_a_return_to_on_device_sends_the_earlier_secret(driver, keys):
    came_back = set()
    stayed_away = set()
    tried = 0
    for path, build in list_rotations(driver, keys):
        for is_imported in (True, False):
            device = Device(driver, build(OLD))
            if not all(device.render(build(value)) for value in (OLD, NEW, KEPT_SECRET)):
                continue
            if is_imported:
                device.adopt(build(KEPT_SECRET))
            device.write(build(NEW))
            tried += 1

            deletions = (data for data in (build(None), {}) if device.render(data))
            if any(OLD in list_sent(device.plan(data).edit) for data in deletions):
                came_back.add(path)
            if is_imported and OLD not in list_sent(device.plan(build(KEPT_SECRET)).edit):
                stayed_away.add(path)

    assert tried
    assert (came_back, stayed_away) == (set(), set())


@for_each_table
def test_each_secret_that_its_entry_loses_is_named_and_on_device_brings_the_earlier_one_back(driver, keys):
    wrong = set()
    tried = 0
    for path, build in list_rotations(driver, keys):
        device = Device(driver, build(OLD))
        if not all(device.render(build(value)) for value in (None, OLD, NEW, KEPT_SECRET)):
            continue
        device.adopt(build(None))  # the secret was set by hand
        device.write(build(NEW))
        tried += 1

        is_removed = any(
            change.operation == "remove" and change.is_redacted for change in device.plan(build(None)).changes
        )
        comes_back = OLD in list_sent(device.plan(build(KEPT_SECRET)).edit)
        if bool(device.name_lost(build(None))) != is_removed or not comes_back:
            wrong.add(path)

    assert tried
    assert wrong == set()


def build_guest(**values):
    return {"aaa": {"usernames": [{"name": "guest", **values}]}}


def build_chain(*numbers):
    return {
        "key_chains": [{"name": "OSPF", "keys": [{"id": str(number), "key_string_key": NEW} for number in numbers]}]
    }


def build_bgp(*hosts):
    neighbors = [{"ip": f"192.0.2.{host}", "remote_as": 64501, "password": NEW} for host in hosts]
    return {"routing": {"bgp": {"as_number": 64500, "neighbors": neighbors}}}


@pytest.mark.ci
@pytest.mark.parametrize(
    ("old", "new", "lost"),
    [
        (build_guest(password=NEW), build_guest(), ("aaa.usernames[name=guest].password",)),
        (build_guest(password=NEW), build_guest(secret=NEW), ()),
        (build_guest(password=NEW), {}, ()),
        ({"system": {"enable_secret": NEW}}, {}, ("system.enable_secret",)),
        ({"system": {"enable_password": NEW}}, {"system": {"enable_secret": NEW}}, ()),
        (build_chain(1), build_chain(), ("key_chains[name=OSPF].keys[id=1].key_string_key",)),
        (build_chain(1, 2), build_chain(2), ()),
        (build_chain(1), build_chain(2), ()),
        (build_chain(1), {}, ()),
        (build_bgp(1), build_bgp(), ()),
        ({"snmp_server": {"snmp_communities": [{"name": NEW, "permission": "ro"}]}}, {}, ()),
    ],
)
def test_a_secret_is_not_lost_if_it_has_a_successor_or_goes_with_its_entry(old, new, lost):
    device = Device("XE", old)
    device.adopt(old)
    assert device.name_lost(new) == lost


def test_a_password_that_a_secret_has_displaced_stays_away():
    def build_user(**values):
        return {"aaa": {"usernames": [{"name": "guest", "privilege": 1, **values}]}}

    device = Device("XE", build_user(password=OLD, password_encryption="7"))
    device.adopt(build_user(password=KEPT_SECRET, password_encryption="7"))
    device.write(build_user(secret="tulip-new", secret_encryption="0"))

    assert OLD not in list_sent(device.plan(build_user()).edit)


def test_a_user_that_gets_its_earlier_values_back_keeps_the_new_secret():
    def build_user(privilege, secret):
        return {"aaa": {"usernames": [{"name": "guest", "privilege": privilege, "secret": secret}]}}

    device = Device("XE", build_user(1, "tulip-old"))
    device.write(build_user(2, "tulip-new"))

    assert [(change.operation, change.desired) for change in device.plan({}).changes] == [("update", "1")]
