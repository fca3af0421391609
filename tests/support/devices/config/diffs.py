"""The two sources of a diff: a pair of specs, and the status of a device that has the first and is to get the second."""

from dataclasses import replace

import yaml

from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.explain.drift_diff import DriftReader
from gitops_ctl.devices.config.worker.status import set_differences
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from tests.support.devices.config.engine import render_configuration


def build_spec(text, secrets=None):
    return replace(read_device_spec({"spec": {"source": {"inline": yaml.safe_load(text)}}}), secrets=secrets or {})


def read_drift(old, new, *, owned=None):
    """`owned` is the part of `old` that came from Git; by default all of it."""
    before, after = (render_configuration(yaml.safe_load(text)) for text in (old, new))
    plan = compute_plan(render_configuration(yaml.safe_load(owned or old)), parse_native(None), Ownership())
    changes = compute_plan(after, parse_native(build_xml(before, redact=False)), plan.ownership).changes
    entries = set_differences(IOSXEConfigStatus(), changes, (), (), ()).drift.entries
    return DriftReader(yaml.safe_load(new), {}, Profile()).compare([entry.to_dict() for entry in entries])
