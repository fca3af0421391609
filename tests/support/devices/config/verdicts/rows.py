"""Loads the table of changes and events with their verdicts, and writes a row's data to a simulated device."""

import json
from contextlib import asynccontextmanager
from dataclasses import dataclass
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml

from gitops_ctl.devices.config.driver import load_driver
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxr.config.profile import XrProfile
from gitops_ctl.devices.yang.plan.diff import compute_plan, settle_ownership
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.tables.engine import render_configuration
from tests.support.devices.config.worker import build_endpoint, open_session

NETWORKS, _TABLE = (
    yaml.load(Path(__file__).with_name(name).read_text(), yaml.CSafeLoader) for name in ("networks.yaml", "table.yaml")
)
_KEYS = ("id", "name", "ip", "address", "as_number", "seq", "group_id", "autonomous_system")
_NEW_HOST_NAME = {"XE": {"system hostname": "renamed"}, "XR": {"hostname": "renamed"}}


@dataclass(frozen=True)
class Row:
    kind: str
    network: str
    title: str
    options: dict

    @property
    def driver(self):
        return NETWORKS[self.network]["driver"]

    @property
    def before(self):
        return edit_data(NETWORKS[self.network]["data"], self.options.get("first", {}))

    @property
    def after(self):
        return edit_data(self.before, self.options.get("set", _NEW_HOST_NAME[self.driver]))

    def require_verdict(self, findings):
        """A known false alarm must still be one, so that the manual's limits stay true."""
        if self.kind == "harmful":
            assert any(text.startswith(self.options["finds"]) for text in findings), findings
        else:
            assert bool(findings) is ("limit" in self.options), findings


ROWS = [
    Row(kind, network, title, options)
    for kind, networks in _TABLE.items()
    for network, rows in networks.items()
    for title, options in rows.items()
]


def select_rows(*networks):
    rows = (row for row in ROWS if row.network in networks)
    return [pytest.param(row, id=f"{row.kind} {row.driver} {row.title}".replace(" ", "_")) for row in rows]


def edit_data(data, values):
    """Return a copy with these values. A step of a path is a key, or the names of list entries with commas between."""
    data = json.loads(json.dumps(data))
    for path, value in values.items():
        *above, last = path.split()
        parents = [data]
        for step in above:
            parents = [parent[key] for parent in parents for key in _find_keys(parent, step)]
        for parent in parents:
            if last == "+":
                parent.append(value)
            elif value is None:
                del parent[_find_keys(parent, last)[0]]
            else:
                parent[_find_keys(parent, last)[0]] = value
    return data


def _find_keys(parent, step):
    if isinstance(parent, dict):
        return [step]
    names = [next(str(entry[key]) for key in _KEYS if key in entry) for entry in parent]
    return [names.index(name) for name in step.split(",")]


def connect_directly(device, driver):
    """Return the context of a driver's session with a simulated device, without SSH."""

    @asynccontextmanager
    async def session(endpoint):
        with open_session(device, endpoint) as opened:
            yield opened

    endpoint = build_endpoint(device.name)
    return driver.connect(SimpleNamespace(session=session), endpoint)


class DataWriter:
    """Plans each revision as the worker does, and enters the edit at the device's console."""

    def __init__(self, device, driver):
        self.device, self.driver = device, load_driver(driver)
        self._profile = XrProfile() if driver == "XR" else Profile("17.18")
        self._owned, self._mask = Ownership(), {}

    def plan(self, data):
        desired = render_configuration(data, self._profile, **self._mask)
        self._mask = {"mask": desired.mask}
        return compute_plan(desired, self._read(), self._owned)

    def apply(self, plan):
        self.device.edit(self.driver.build_edit(plan.edit))
        self._owned = settle_ownership(plan, self._read())

    def write(self, data):
        self.apply(self.plan(data))

    def _read(self):
        return self.driver.parse(self.device.read(), self._mask["mask"], self._profile)
