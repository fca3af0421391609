"""The page of metrics and Events has the labels that a scrape shows, and each reason that the worker announces."""

import inspect
import re

from gitops_ctl.devices.config.reasons import ConfigReason, TransactionReason
from gitops_ctl.devices.config.worker import events
from tools.reference_pages.telemetry import render_telemetry


def test_each_kind_of_collector_gives_its_labels():
    page = render_telemetry()
    assert "| `gitops_ctl_device_worker_looks_total` | counter | `duty`, `result` |" in page
    assert "| `gitops_ctl_iosxe_configs` | gauge | `phase` |" in page
    assert "| `gitops_ctl_resource_attention` | gauge | `kind`, `resource_namespace`, `name`, `topic` |" in page
    assert "| `gitops_ctl_drains` | gauge |  |" in page


def test_each_reason_that_the_worker_announces_is_listed():
    enums = {"ConfigReason": ConfigReason, "TransactionReason": TransactionReason}
    members = re.findall(r"\b(ConfigReason|TransactionReason)\.([A-Z_]+)", inspect.getsource(events))
    announced = {enums[enum][name] for enum, name in members} - events._PROGRESS_REASONS
    page = render_telemetry()
    assert ConfigReason.DRIFT_DETECTED in announced
    assert [reason for reason in announced if f"`{reason}`" not in page] == []
