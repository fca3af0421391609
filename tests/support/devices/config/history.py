"""A history that is filled without a worker."""

from datetime import UTC, datetime, timedelta

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history.model import StateOrigin
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.secret_mask import SecretMask
from tests.support.devices.config.device import native
from tests.support.devices.config.engine import render_configuration

START = datetime(2026, 3, 1, 12, tzinfo=UTC)


def record_state(path, configuration, *, device="net/sw1", unknown="", **origin):
    """Add a state an hour after the last, and return its id. `unknown` is XML that no table describes."""
    repository, key = HistoryRepository(path), NamespacedName(*device.split("/"))
    running = build_xml(render_configuration(configuration), redact=False)
    running.extend(native(unknown))
    content = CONFIG_DRIVER.format_masked(running, SecretMask(b"key"), Profile())
    hours = len(repository.list_entries(key)) if path.exists() else 0
    return repository.append(key, content, StateOrigin(**origin), START + timedelta(hours=hours)).id


def build_applet(command, name="nightly"):
    """Return a configuration with one command, in a key that the schema does not mark as a secret."""
    event, actions = {"timer_cron": {"cron_entry": "0 3 * * *"}}, [{"sequence": "30", "cli_command": command}]
    return {"eem": {"applets": [{"name": name, "event": event, "actions": actions}]}}
