"""Say what becomes of the settings that a commit takes out of a cluster's patches, and which machines get patches."""

import enum
import json
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

import yaml

from gitops_ctl.clusters.operations.decode import parse_cluster_record, parse_machine
from gitops_ctl.clusters.operations.maintenance.added import (
    AddedSettings,
    OverwrittenValue,
    parse_added,
    parse_overwritten,
)
from gitops_ctl.clusters.operations.maintenance.config_patches import add_config_patches, get_target_cluster
from gitops_ctl.clusters.operations.maintenance.config_tree import ConfigMapping, is_deletion
from gitops_ctl.clusters.operations.maintenance.overwritten import list_released
from gitops_ctl.clusters.operations.maintenance.settings import HIDDEN, Setting, add_older_forms, list_patch_settings
from gitops_ctl.clusters.operations.maintenance.spec import ConfigPatch, ConfigRollout, parse_requests
from gitops_ctl.clusters.operations.maintenance.start import find_record
from gitops_ctl.clusters.operations.model import Machine
from gitops_ctl.clusters.talos.config_diff import needs_reboot
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.jobs.change import DeclaredChange, Documents, ObjectPlan
from gitops_ctl.kube.resources import TALOS_CLUSTER, TALOS_CONFIG_PATCH, TALOS_MACHINE, Resource


class Outcome(enum.Enum):
    """What becomes of a setting that the patches of a machine gain or lose."""

    REMOVED = "is removed from {machines}."
    RESTORED = "gets its earlier value back on {machines}, unless someone has changed it since."
    NOT_RESTORED = (
        "stays as the patch left it on {machines}: its earlier value was not recorded. The cluster is not Ready until a "
        "patch sets or deletes it."
    )
    POSTPONED = "stays on {machines} until the next rollout, since this commit starts none."
    HELD = "stays on {machines} until the hold ends."
    STAYS = "stays on {machines}: no rollout is known to have added it. {hint}"
    UNKNOWN = (
        "is removed from {machines} if a rollout added it, and restored if it has a recorded earlier value; the "
        "cluster's record of that is not known here. Otherwise it stays. {hint}"
    )
    DELETED = "is deleted on {machines}. A revert does not bring it back."
    AT_BOOT = "is read at boot, so a change of it reboots {machines}."
    STAYS_DELETED = "stays deleted on {machines}. To have it back, set it in a patch."


_SIGNS: Final = {Outcome.REMOVED: "-", Outcome.RESTORED: "~"}
"""The outcomes that change a machine, with their sign in a diff."""


@dataclass(frozen=True, slots=True)
class SettingNotice:
    """What the preview says of one setting. `deletion` is a patch that deletes it."""

    name: str
    outcome: Outcome
    deletion: str = ""

    def describe(self, machines: Sequence[str]) -> str:
        """Return the line of a preview."""
        hint = f"To delete it, put a patch with `{self.deletion}` and `machines: [{', '.join(machines)}]` first."
        if not self.name.endswith("]"):
            hint = f"If a patch replaced an earlier value, set that value in a patch. {hint}"
        elif "[{" not in self.deletion:
            hint += " That empties the list, so a later patch must have the items to keep."
        return f"{self.name} {self.outcome.value.format(machines=format_list(machines), hint=hint)}"


@dataclass(frozen=True, slots=True)
class _DeclaredCluster:
    """What one revision declares for a cluster. `own` is its `spec.machineConfig`."""

    own: JsonObject
    rollout: ConfigRollout | None
    machines: Mapping[str, Machine]

    @property
    def patches(self) -> tuple[ConfigPatch, ...]:
        return self.rollout.patches if self.rollout is not None else ()

    @property
    def may_reboot(self) -> bool:
        return self.rollout is None or self.rollout.reboot != "never"

    def select(self, machine: Machine) -> list[ConfigPatch]:
        return [patch for patch in self.patches if patch.selects(machine.name, machine.role)]


def plan_patches(change: DeclaredChange) -> Iterator[ObjectPlan]:
    """Yield a plan for each cluster whose machines lose settings, keep some that Git drops, or catch up."""
    base = change.read_before(TALOS_CLUSTER, TALOS_MACHINE, TALOS_CONFIG_PATCH)
    head = change.read_after(TALOS_CLUSTER, TALOS_MACHINE, TALOS_CONFIG_PATCH)
    for name in sorted(item for item in head if item.group_kind == TALOS_CLUSTER.gvk.group_kind):
        live = change.live.get_object(TALOS_CLUSTER, name.namespace or change.namespace, name.name)
        plan = _plan_cluster(name.name, _read_cluster(base, name), _read_cluster(head, name), live)
        if plan.effects or plan.risks:
            yield plan


def plan_machines(change: DeclaredChange) -> Iterator[ObjectPlan]:
    """Yield a plan for each cluster in which a commit starts a rollout: whose patches change, and who may reboot."""
    base = change.read_before(TALOS_CLUSTER, TALOS_MACHINE, TALOS_CONFIG_PATCH)
    head = change.read_after(TALOS_CLUSTER, TALOS_MACHINE, TALOS_CONFIG_PATCH)
    for name in sorted(item for item in head if item.group_kind == TALOS_CLUSTER.gvk.group_kind):
        old = _read_cluster(base, name)
        new = _read_cluster(head, name)
        if _starts_rollout(old, new) and (lines := tuple(_describe_machines(old, new))):
            yield ObjectPlan(f"Cluster {name.name}", risks=lines)


def _describe_machines(old: _DeclaredCluster, new: _DeclaredCluster) -> Iterator[str]:
    """Yield a line for each group of machines that the rollout treats alike."""
    groups: dict[str, list[str]] = {}
    for machine in new.machines.values():
        is_joining = machine.name not in old.machines or (old.machines[machine.name].held and not machine.held)
        before = _drop_selectors(old.select(machine))
        after = _drop_selectors(new.select(machine))
        if is_joining and not machine.held:
            if not after and machine.name not in old.machines:
                continue
            # It may have missed any change during its hold, also a removal.
            reboot = "A drain and a reboot are possible." if new.may_reboot else "No machine is rebooted."
            text = f"The patches of {{}} are brought up to date. {reboot}"
        elif before == after:
            if not after or machine.held:
                continue
            text = "The patches of {} stay the same, and are written again only where a machine differs from them."
        elif machine.held:
            text = "The patches of {} change only when the hold ends."
        else:
            # If only their order changes, any of the patches may set another value.
            changed = list(set(before) ^ set(after)) or after
            text = f"The patches of {{}} change. {_describe_reboot(changed, new)}"
        groups.setdefault(text, []).append(machine.name)

    for text, names in groups.items():
        yield text.format(format_list(names, limit=len(names)))


def _drop_selectors(patches: Sequence[ConfigPatch]) -> list[ConfigPatch]:
    """Return the patches as one machine sees them. Which other machines they select does not matter to it."""
    return [ConfigPatch(patch.name, patch.patch) for patch in patches]


def _describe_reboot(changed: Sequence[ConfigPatch], cluster: _DeclaredCluster) -> str:
    if not cluster.may_reboot:
        return "No machine is rebooted."
    if cluster.rollout is not None and cluster.rollout.reboot == "always":
        return "Each machine whose configuration changes is rebooted."
    if any(needs_reboot(setting.label) for setting in list_patch_settings(changed) if not setting.is_container):
        return "A changed patch has a setting that needs a reboot."
    return "No setting of the changed patches needs a reboot."


def _starts_rollout(old: _DeclaredCluster, new: _DeclaredCluster) -> bool:
    return new.own != old.own or set(new.patches) != set(old.patches)


def _plan_cluster(name: str, old: _DeclaredCluster, new: _DeclaredCluster, live: JsonObject) -> ObjectPlan:
    starts = _starts_rollout(old, new)
    joining = [
        machine
        for machine in new.machines.values()
        if (new.rollout is not None or _has_missed_rollout(live, machine))
        and not machine.held
        and (machine.name not in old.machines or old.machines[machine.name].held)
    ]

    dropped: dict[SettingNotice, list[str]] = {}
    added = parse_added(live)
    overwritten = parse_overwritten(live)
    is_complete = bool(live) and not get_object(live, "status", "lock")
    for machine in new.machines.values():
        before = old.select(machine) if machine.name in old.machines else []
        outcome = Outcome.POSTPONED
        if starts or machine in joining:
            outcome = Outcome.HELD if machine.held else Outcome.REMOVED
        own = added.get(machine.name, {})
        after = new.select(machine)
        replaced = overwritten.get(machine.name, ())
        items = list(list_dropped(before, after, own, replaced, is_complete=is_complete, outcome=outcome))
        if outcome is Outcome.REMOVED and machine not in joining:
            items += _list_disruptions(before, after, items, may_reboot=new.may_reboot)
        for item in dict.fromkeys(items):
            dropped.setdefault(item, []).append(machine.name)

    lines = {item.describe(machines): item.outcome for item, machines in dropped.items()}
    effects = [f"{_SIGNS[outcome]} {line}" for line, outcome in lines.items() if outcome in _SIGNS]
    risks = [line for line, outcome in lines.items() if outcome not in _SIGNS]
    if starts and old.machines and not live:
        risks.append("Not known without the cluster: what patches that were deleted earlier have added. It is removed.")
    if not starts:
        for machine in joining:
            if names := format_list([patch.name for patch in new.select(machine)]):
                risks.append(f"{machine.name} gets the patches {names}, and may be drained and rebooted.")
    return ObjectPlan(f"Cluster {name}", tuple(effects), tuple(risks))


def _has_missed_rollout(live: JsonObject, machine: Machine) -> bool:
    """Return True if the cluster's last rollout, which may have removed its last patch, has left the machine out."""
    last = find_record(parse_cluster_record(get_object(live, "status")), ConfigRollout.kind)
    return last is not None and last.machines is not None and machine.name not in last.machines


def list_dropped(
    old: Sequence[ConfigPatch],
    new: Sequence[ConfigPatch],
    added: AddedSettings,
    overwritten: Collection[OverwrittenValue],
    *,
    is_complete: bool,
    outcome: Outcome,
) -> Iterator[SettingNotice]:
    """Yield each setting that one machine has from its `old` or earlier patches, and that the `new` ones lack.

    Args:
        added: what rollouts are recorded to have added. Unless it `is_complete`, they may have added more.
        overwritten: what they are recorded to have replaced.
        outcome: what becomes of a recorded setting. It is `REMOVED` if the commit starts a rollout on the machine.
    """
    is_changed = outcome is Outcome.REMOVED
    before = list_patch_settings(old)
    after = add_older_forms(list_patch_settings(new))
    kept = {id for setting in after for id in setting.ids}
    # A key, file, mount or route that gets another value is changed. Any other edited item is new beside the old.
    unchanged = {setting.id for setting in add_older_forms(before)}
    replaced = {setting.steps for setting in after if not setting.is_container and setting.id not in unchanged}

    recorded = {*added, *(value.id for value in overwritten)}
    deletions = {value.place for value in overwritten if value.is_deleted}
    for setting in before:
        is_recorded = any(form.is_among(recorded) for form in add_older_forms([setting]))
        if setting.is_container or setting.id in kept or is_recorded or setting.place in deletions:
            continue
        if not any(setting.steps[:length] in replaced for length in range(len(setting.steps) + 1)):
            yield from _explain_unrecorded(setting, after, is_complete=is_complete or not is_changed)

    earlier = {id for setting in add_older_forms(before) for id in setting.ids}
    names = {setting.label for setting in after if _may_replace(setting, is_new=setting.id not in earlier)}
    for id, name in sorted(added.items(), key=lambda item: item[1]):
        if name and id not in kept and name not in names and (is_changed or id in earlier):
            yield SettingNotice(name, outcome)

    places = {setting.place for setting in add_older_forms(before)}
    for value in list_released(overwritten, after):
        if is_changed or value.place in places:
            restored = Outcome.RESTORED if is_changed else outcome
            yield SettingNotice(value.name, Outcome.NOT_RESTORED if value.earlier is None else restored)


def _list_disruptions(
    old: Sequence[ConfigPatch], new: Sequence[ConfigPatch], dropped: Sequence[SettingNotice], *, may_reboot: bool
) -> list[SettingNotice]:
    """Return what the `new` patches delete, and each change for which a machine reboots."""
    earlier = {setting.id for setting in list_patch_settings(old)}
    fresh = [setting for setting in list_patch_settings(new) if not setting.is_container and setting.id not in earlier]
    set_again = {setting.label for setting in fresh if not is_deletion(setting.value)}
    deleted = [setting.label for setting in fresh if is_deletion(setting.value) and setting.label not in set_again]
    changed = [
        *(setting.label for setting in fresh),
        *(item.name for item in dropped if item.outcome in _SIGNS),
    ]
    return [
        *(SettingNotice(name, Outcome.DELETED) for name in deleted),
        *(SettingNotice(name, Outcome.AT_BOOT) for name in changed if may_reboot and needs_reboot(name)),
    ]


def _may_replace(setting: Setting, *, is_new: bool) -> bool:
    """Return True if a setting takes the place of a recorded one with its name. Several items can have one name."""
    if setting.is_container or setting.name.endswith(f"[{HIDDEN}]"):
        return False
    return is_new or not setting.path.endswith("[]")


def _explain_unrecorded(setting: Setting, after: Sequence[Setting], *, is_complete: bool) -> Iterator[SettingNotice]:
    if is_deletion(setting.value):
        yield SettingNotice(setting.label, Outcome.STAYS_DELETED)
        return

    if any(other.selects_for_deletion(setting) for other in after):
        return
    deletion = setting.build_deletion()
    if "name" in setting.header and all(other.header != setting.header for other in after):
        deletion = {**setting.header, "$patch": "delete"}  # Talos would refuse what is left of the document
    yield SettingNotice(setting.label, Outcome.STAYS if is_complete else Outcome.UNKNOWN, _format_patch(deletion))


def _format_patch(patch: ConfigMapping) -> str:
    plain = json.loads(json.dumps(patch))
    return yaml.safe_dump(plain, default_flow_style=True, sort_keys=False, width=2**30).strip()


def _read_cluster(documents: Documents, name: ObjectId) -> _DeclaredCluster:
    def list_beside(resource: Resource) -> Iterator[JsonObject]:
        for other, obj in sorted(documents.items()):
            is_near = "" in (other.namespace, name.namespace) or other.namespace == name.namespace
            if other.group_kind == resource.gvk.group_kind and is_near:
                yield obj

    cluster = documents.get(name, EMPTY)
    patches = (obj for obj in list_beside(TALOS_CONFIG_PATCH) if get_target_cluster(obj) == name.name)
    rollout = add_config_patches(parse_requests(cluster), patches).get(ConfigRollout.kind)
    members = (obj for obj in list_beside(TALOS_MACHINE) if get_str(obj, "spec", "clusterRef", "name") == name.name)
    return _DeclaredCluster(
        own=get_object(cluster, "spec", "machineConfig"),
        rollout=rollout if isinstance(rollout, ConfigRollout) else None,
        machines={machine.name: machine for machine in map(parse_machine, members)},
    )
