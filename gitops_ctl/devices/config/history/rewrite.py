"""Masks the values of Secrets in the configurations that a device's history already stores."""

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.driver import build_profile, load_driver
from gitops_ctl.devices.config.history.model import HistoryEntry
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.config.secret_origins import SecretOrigins
from gitops_ctl.devices.yang.secret_mask import is_masked


def plan_rewrite(
    repository: HistoryRepository, device: NamespacedName, origins: SecretOrigins, *, key: bytes
) -> dict[str, bytes]:
    """Return the masked content of each history entry that has a secret in clear text, by ID. Nothing is written.

    `origins` has the device's secret values and where they go. `key` is that of the fingerprints that replace them.
    """
    entries = repository.list_entries(device)
    # What the worker has left at a place was the Secret's value then, so it is looked for in all other keys too.
    written = [entry for entry in entries if entry.origin.trigger]
    former = {value for entry in written for value in _list_placed(repository, entry, origins) if not is_masked(value)}
    origins = origins.extend(former, ())
    contents = {}
    for entry in entries:
        stored = repository.read_content(entry)
        if (masked := origins.mask_stored(stored, key=key, origin=entry.origin)) != stored:
            contents[entry.id] = masked
    return contents


def _list_placed(repository: HistoryRepository, entry: HistoryEntry, origins: SecretOrigins) -> list[str]:
    origin = entry.origin
    running = load_driver(origin.driver).decode(repository.read_content(entry))
    return origins.list_placed(running, origin.driver, build_profile(origin.driver, origin.release, origin.platform))
