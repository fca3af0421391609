"""What the manager remembers of each device apart from its object, and what a new object takes from that. No I/O.

Whoever deletes a configuration deletes its status, and the Sync creates it again without one. Such an object is
*resumed*: it is judged from the record until its device has had a spec again.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any

from msgspec import Struct, structs

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config_status import MAX_FORMER_NODES, Grant, Halt, PendingOutage
from gitops_ctl.api.cisco.stage_status import RunningSoak, SoakRecord, StageStatus
from gitops_ctl.api.names import LAST_STAGE
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.model import ChangesSinceRecord, ConfigState, DeclaredConfig
from gitops_ctl.devices.config.plan.halts import list_known_halts
from gitops_ctl.devices.config.wait_reasons import needs_attention


class DeviceRecord(Struct, frozen=True, kw_only=True, omit_defaults=True, rename="camel", gc=False):
    """The record of one configuration. It is stored, so its fields keep their names.

    Attributes:
        commit: the one whose data the device has.
        source, file, device: where Git last declared it, and for which CiscoDevice.
        replacement: that of the last object whose device has had a spec; None if it was only compared so far.
        is_held: its next write waits for the consent `after-restore`.
        outages: those that hold it.
        halts: its last failure, and the one that halts it.
        soaking: the changes that it has, and whose soak later stages wait for.
    """

    commit: str
    source: NamespacedName
    file: str
    device: str
    replacement: int | None = None
    is_held: bool = False
    outages: tuple[dict[str, Any], ...] = ()
    halts: tuple[dict[str, Any], ...] = ()
    soaking: tuple[str, ...] = ()

    def list_halts(self) -> list[Halt]:
        return [Halt.model_validate(halt) for halt in self.halts]


Records = Mapping[NamespacedName, DeviceRecord]


def find_record(records: Records, config: ConfigState) -> DeviceRecord | None:
    """Return the record of a configuration. A renamed one starts with that of its former name."""
    return records.get(config.key) or records.get(config.key._replace(name=config.former_name))


def resume_config(config: ConfigState, record: DeviceRecord | None) -> ConfigState:
    """Return a configuration whose status names no commit of its device, with a grant that has what the record knows."""
    if record is None or not lacks_status(config):
        return config

    grant = config.grant or Grant(generation=0, state="Waiting", reason=GrantReason.PLAN_PENDING.value)
    known: dict[str, object] = {
        "base_commit": record.commit,
        "halt": grant.halt or next((halt for halt in record.list_halts() if not halt.secret), None),
        "pending_outages": tuple(parse(PendingOutage, outage) for outage in record.outages) or None,
        "restore": "Held" if record.is_held else grant.restore,
    }
    if record.soaking:  # they start again, because nobody has watched the device meanwhile
        running = tuple(RunningSoak(change=change) for change in record.soaking)
        known["stage"] = StageStatus(name=LAST_STAGE, soak=SoakRecord(running=running))

    # The earlier grant is not the stored one, so its generation must not be current.
    resumed = replace(config, grant=grant.model_copy(update={**known, "generation": 0}))
    return mark_resumed(resumed, is_same_chassis=record.replacement == config.replacement)


def lacks_status(config: ConfigState) -> bool:
    """Return True for a new object. After the undo of a first write, the device has had no spec either."""
    return not config.base_commit and config.undo is None


def mark_resumed(config: ConfigState, *, is_same_chassis: bool) -> ConfigState:
    """Return a configuration as one that continues an earlier object.

    If that has written the same chassis, a plan counts only once the worker has looked for what it owned.
    """
    plan = config.plan if config.has_inherited or not is_same_chassis else None
    return replace(config, resumes="Owner" if is_same_chassis else "Record", plan=plan)


def mark_removed_values(config: ConfigState, changes: ChangesSinceRecord) -> ConfigState:
    """Return a configuration with the nodes that its worker has to look for, and the values that it did not rule out."""
    nodes = dict.fromkeys(item.node for item in changes.removed if item.node)
    asked = replace(config, former_nodes=tuple(nodes)[:MAX_FORMER_NODES])
    if not config.has_lost_ownership or config.plan is None:
        return asked

    asked = replace(asked, is_base_unknown=config.is_base_unknown or changes.is_base_unknown)
    if nodes and config.plan.absent_nodes is None:
        return replace(asked, plan=None)
    absent = set(config.plan.absent_nodes or ())
    left = dict.fromkeys(item.key for item in changes.removed if item.node not in absent)
    return replace(asked, left_values=tuple(left))


def build_record(
    config: ConfigState, declaration: DeclaredConfig | None, earlier: DeviceRecord | None, *, deleted_at: str = ""
) -> DeviceRecord | None:
    """Return the record of a configuration. `deleted_at` is set for the last state of a deleted one."""
    if not config.base_commit:
        return earlier
    if declaration is not None and declaration.source is not None:
        source = declaration.source
        file = declaration.file
    elif earlier is not None:
        source = earlier.source
        file = earlier.file
    else:
        return None

    halts = list_known_halts(config, deleted_at=deleted_at)
    if earlier is not None and config.resumes:
        halts = _keep_newest([*earlier.list_halts(), *halts])

    written_chassis = earlier.replacement if earlier is not None else None
    return DeviceRecord(
        commit=config.base_commit,
        source=source,
        file=file,
        device=config.device.name,
        replacement=config.replacement if config.applied_commit or config.resumes == "Owner" else written_chassis,
        is_held=config.grant is not None and config.grant.restore == "Held",
        outages=tuple(dict(outage.to_dict()) for outage in config.stored_outages),
        halts=tuple(dict(halt.to_dict()) for halt in halts),
        soaking=tuple(item.change for item in config.stored_soaks.running),
    )


def _keep_newest(halts: Iterable[Halt]) -> list[Halt]:
    """Return one halt for each object that has failed, and for each commit or secret with which it did."""
    by_time = sorted(halts, key=lambda halt: halt.at)
    return list({(halt.config, halt.secret or halt.commit): halt for halt in by_time}.values())


def may_store_later(stored: DeviceRecord | None, record: DeviceRecord, config: ConfigState) -> bool:
    """Return True if a record differs from the stored one only by a successful write, and its device is not held.

    Such a write gets no request of its own. If the object is lost meanwhile, the worker's copy names the commit.
    """
    if stored is None or structs.replace(stored, commit=record.commit) != record:
        return False
    is_held = config.grant is not None and needs_attention(config.grant.reason)
    return record.commit in config.written_commits and not is_held


def list_lost_halts(records: Records, configs: Iterable[ConfigState]) -> Iterator[Halt]:
    """Yield the halts that no status shows any more: those of the deleted and of the resumed objects."""
    shown = {config.key for config in configs if not config.resumes}
    names = set(map(str, records))
    for key, record in records.items():
        if key in shown:
            continue
        # Only the record of the device on which a secret has failed knows whether it has succeeded since.
        for halt in record.list_halts():
            if not halt.secret or halt.config == str(key) or halt.config not in names:
                yield halt
