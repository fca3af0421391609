"""Sends each stage of a write to a datastore as the worker does, and keeps what the datastore has after each."""

from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.drivers.iosxe.config.roots import join_roots, list_roots
from gitops_ctl.devices.yang.plan.diff import compute_plan, settle_ownership
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.plan.reverse import plan_reverse
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tables.engine import render_configuration
from gitops_ctl.lab.simulators.iosxe.datastore import apply_edit, render_xml


class MemoryDatastore:
    def __init__(self, profile):
        self.profile = profile
        self.tree = {}

    def read(self):
        return join_roots(etree.fromstring(f"<data>{render_xml(self.tree)}</data>"))

    def edit(self, native):
        self.tree = apply_edit(self.tree, list_roots(native), profile=self.profile)


class StagedSwitch:
    """`write` and `undo` return the whole configuration after each stage."""

    def __init__(self, profile, datastore=None):
        self.profile = profile
        self.datastore = datastore or MemoryDatastore(profile)
        self.ownership = Ownership()
        self.mask = SecretMask(b"key")

    def plan(self, data):
        desired = render_configuration(data, self.profile, mask=self.mask)
        return compute_plan(desired, self._observe(), self.ownership)

    def write(self, data):
        self.last_plan = self.plan(data)
        configurations = self._send(self.last_plan.edit)
        self.ownership = settle_ownership(self.last_plan, self._observe())
        assert self.plan(data).changes == ()
        return configurations

    def undo(self):
        self.ownership = self.last_plan.previous_ownership
        return self._send(plan_reverse(self.last_plan.observed, self._observe(), self.last_plan.edit))

    def _observe(self):
        return CONFIG_DRIVER.parse(self.datastore.read(), self.mask, self.profile)

    def _send(self, edit):
        stages = CONFIG_DRIVER.split_edit(edit)
        configurations = []
        while True:
            self.datastore.edit(CONFIG_DRIVER.build_edit(stages.build()))
            configurations.append(self.datastore.read())
            if stages.is_last:
                return configurations
            stages.advance()
