"""Lists what the preflights of a plan would remove from flash, for its approval and its approver. No I/O."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.model.device import Preflight

COPY_IS_REMOVED: Final = "A copy of the image that gitops-ctl puts on flash is deleted once the release is committed."


def build_accepted_removals(preflights: Mapping[str, Preflight]) -> list[JsonObject]:
    """Return `approval.acceptedRemovals` for the results of a plan, which are by device name."""
    devices: dict[str, list[str]] = {}
    for device in sorted(preflights):
        for name in preflights[device].removals:
            devices.setdefault(name, []).append(device)
    return [{"name": name, "devices": devices[name]} for name in sorted(devices)]


def describe_removals(accepted: Iterable[JsonObject]) -> Iterator[str]:
    """Yield a line for each entry of `approval.acceptedRemovals`, with all its devices."""
    for entry in accepted:
        name = get_str(entry, "name")
        what = f"{name}, which gitops-ctl copied," if ":" in name else f"the inactive packages of {name}"
        yield f"Removes {what} from the flash of {', '.join(get_strings(entry, 'devices'))}"
