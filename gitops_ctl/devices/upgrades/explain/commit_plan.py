"""Plan what a commit does to software rollouts, from the documents and the live rollouts."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final, cast

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import JsonObject, get_bool, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.model.names import DEVICE_KIND, GROUP, POLICY_KEY
from gitops_ctl.devices.upgrades.evaluate.removals import describe_removals
from gitops_ctl.devices.upgrades.explain.preview import apply_defaults, format_forecast, preview_rollout
from gitops_ctl.devices.upgrades.explain.preview_inputs import (
    PreviewInputs,
    filter_kind,
    require_one_policy,
    set_default_namespace,
)
from gitops_ctl.devices.upgrades.explain.refused_edits import list_refused_edits
from gitops_ctl.devices.upgrades.explain.settings_text import describe_settings
from gitops_ctl.devices.upgrades.plan.forecast import PlanMembership
from gitops_ctl.devices.upgrades.plan.frozen import ENDED, FrozenRollout, is_from_command, parse_frozen_rollout
from gitops_ctl.devices.upgrades.plan.outlook_text import describe_untried
from gitops_ctl.devices.upgrades.plan.spec import parse_plan
from gitops_ctl.devices.upgrades.validation.holds import hold_hash_mismatch, keep_live_control
from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.documents.rules.holds import HoldInputs
from gitops_ctl.documents.shape import ObjectDiagnostic
from gitops_ctl.jobs.change import DeclaredChange, ObjectPlan
from gitops_ctl.jobs.state import get_key
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE, ROLLOUT

FLEET: Final = ObjectId(GROUP, DEVICE_KIND, "", "")
"""The key of the `ObservedFleet` in `DeclaredChange.observed`."""
_APPROVE_HINT: Final = "copy the approval from `gitops-ctl explain rollout`"


@dataclass(frozen=True, slots=True)
class ObservedFleet:
    """What the manager would plan a new rollout with.

    Attributes:
        policy_name, policies: the fleet policy that it reads, and that ConfigMap if it exists.
        devices: the live ones in the namespaces of new rollouts, if all of them are known.
    """

    policy_name: NamespacedName
    policies: Sequence[JsonObject]
    devices: Sequence[JsonObject] | None = None


def plan_rollouts(change: DeclaredChange) -> Iterator[ObjectPlan]:
    """Yield a plan for each changed rollout, with its devices and waves."""
    for name, old, new in change.list_changed(ROLLOUT):
        rollout = set_default_namespace(new or old, change.namespace)
        live = change.live.get_object(ROLLOUT, name.namespace or change.namespace, name.name)
        frozen = parse_frozen_rollout(live)
        try:
            plan = _describe_frozen(frozen) if frozen else _preview(rollout, change, is_removed=not new)
        except GitopsError as error:
            plan = ObjectPlan("", risks=(f"The plan cannot be previewed from the documents: {error.message}.",))
            if FLEET in change.observed:  # the manager has the same inputs
                plan = replace(plan, failure=_refuse_plan(error.message))
        if live or not new:  # a plan that the cluster has cannot be corrected
            plan = replace(plan, failure=None)

        plan = replace(plan, subject=f"Upgrade {name.name}")
        if new:
            yield _add_step(plan, old, new, live)
        else:
            yield replace(
                plan,
                effects=("It leaves Git. No further switch is upgraded once it is pruned. Each keeps its release.",),
                risks=(),
            )


def _add_step(plan: ObjectPlan, old: JsonObject, new: JsonObject, live: JsonObject) -> ObjectPlan:
    """Return the plan with what the edit makes of the rollout. Without the live one, the old document stands in."""
    stored = live or old
    refused = _list_refused(old, new, live)
    if not refused:
        return replace(plan, risks=(*_describe_step(new, stored), *plan.risks))

    # An edit that an earlier commit made must not stop this one, and a rollout that was never created takes any.
    first = refused[0]
    edit = next((item for item in refused if live and _is_edited(item, old, new)), None)
    refusal = Refused(edit.message, code=edit.code, hint=edit.hint) if edit else None
    condition = "" if live else ", if the cluster has it"
    risk = f"This rollout is held and stays as it is{condition}: {first.message}; {first.hint}."
    return ObjectPlan(plan.subject, risks=(risk,), refusal=refusal)


def _list_refused(old: JsonObject, new: JsonObject, live: JsonObject) -> list[ObjectDiagnostic]:
    if not (live or old):
        return []
    try:
        refused = list(list_refused_edits(new, live or old))
    except GitopsError:
        return []  # an invalid document was never stored, and `check` reports a new one
    mismatch = hold_hash_mismatch(HoldInputs(new, live))
    # A control that the commit leaves alone may be behind a stop that was made in the cluster.
    kept = [item for item in refused if item.pointer != "/spec/control" or _is_edited(item, old, new)]
    return [*kept, replace(mismatch, hint=_APPROVE_HINT)] if mismatch else kept


def _is_edited(problem: ObjectDiagnostic, old: JsonObject, new: JsonObject) -> bool:
    block = parse_pointer(problem.pointer)[:2]
    return get_object(old, *block) != get_object(new, *block)


def _describe_frozen(rollout: FrozenRollout) -> ObjectPlan:
    """Return the plan that the manager has frozen. Later changes of the devices and the policy do not alter it."""
    lines = (
        f"{pluralize(len(rollout.targets), 'device')} to {rollout.plan.target_version} by {rollout.plan.strategy}.",
        *_format_waves((target.device_name, target.wave) for target in rollout.targets),
        *describe_untried(rollout.plan),
        *describe_settings(rollout.plan, count=len(rollout.targets), limit=rollout.at_once),
        f"Plan hash: {rollout.plan_hash}",
    )
    devices = tuple(ObjectId(GROUP, DEVICE_KIND, rollout.namespace, item.device_name) for item in rollout.targets)
    return ObjectPlan("", lines, devices=devices)


def _preview(rollout: JsonObject, change: DeclaredChange, *, is_removed: bool) -> ObjectPlan:
    """Return the devices and the plan of a rollout that is not frozen yet.

    Raises:
        Refused: there is not exactly one fleet policy, or a document violates its schema.
    """
    namespace = get_str(rollout, "metadata", "namespace")
    documents = (change.read_before if is_removed else change.read_after)(DEVICE, CONFIG_MAP).values()
    fleet = cast("ObservedFleet | None", change.observed.get(FLEET))
    named = _preview_named(rollout, change.live.now) if is_from_command(rollout) else ObjectPlan("")

    policies = [document for document in documents if get_str(document, "data", POLICY_KEY)]
    if fleet:
        # Any other policy in Git is not the manager's. On one server, Git usually has none.
        name = fleet.policy_name
        policies = [item for item in policies if get_key(set_default_namespace(item, name.namespace)) == name]
        policies = policies or list(fleet.policies)
        if not policies:
            return replace(named, failure=_refuse_plan(f"the fleet policy {name} does not exist"))
    if not policies and named.devices:
        return named

    policy = require_one_policy(policies, "commit the fleet policy")
    live_devices = fleet.devices if fleet else None
    inputs = PreviewInputs(policy, _merge_devices(documents, live_devices or (), change, namespace), observed=False)
    result = preview_rollout(rollout, inputs, now=change.live.now)

    selected = [device for device in result.forecast.devices if device.membership is not PlanMembership.OUT]
    lines = [line.strip() for line in format_forecast(result.rollout, result.forecast) if line.strip()]
    waves = named.effects or _format_waves((device.name, device.wave or 0) for device in selected)
    devices = tuple(ObjectId(GROUP, DEVICE_KIND, namespace, device.name) for device in selected)
    # A device that is not known here may be all that the plan lacks.
    problem = result.forecast.first_problem if live_devices is not None else None
    return ObjectPlan("", (*lines, *waves), devices=devices, failure=_refuse_plan(str(problem)) if problem else None)


def _refuse_plan(problem: str) -> Refused:
    return Refused(f"it could not be planned: {problem}", code=ErrorCode.WOULD_FAIL)


def _merge_devices(
    documents: Iterable[JsonObject], live: Iterable[JsonObject], change: DeclaredChange, namespace: str
) -> tuple[JsonObject, ...]:
    """Return the devices after the commit. A live one may be rendered, or have labels from elsewhere."""

    def index(objects: Iterable[JsonObject]) -> dict[tuple[str, str], JsonObject]:
        devices = (set_default_namespace(obj, namespace) for obj in filter_kind(objects, DEVICE_KIND))
        return {get_key(device): device for device in devices}

    changed = index(change.old.values()) | index(change.new.values())
    unchanged = {key: device for key, device in index(live).items() if key not in changed}
    return tuple((index(documents) | unchanged).values())


def _preview_named(rollout: JsonObject, now: datetime) -> ObjectPlan:
    """Describe a rollout that names its devices, in the words of `gitops-ctl upgrade`."""
    plan = parse_plan(get_object(apply_defaults(rollout, now=now), "spec", "plan"))
    names = [str(name) for name in get_list(plan.obj, "targets", "devices")]
    canaries = [name for cohort in plan.canaries for name in cohort.devices]
    others = [name for name in names if name not in canaries and name not in plan.untried]
    lines = (
        f"Canaries: {format_list(canaries)}",
        f"Then: {format_list(others) or 'no other switch'}",
        *describe_untried(plan),
        *describe_settings(plan, count=len(names), limit=plan.unavailable),
    )
    namespace = get_str(rollout, "metadata", "namespace")
    return ObjectPlan("", lines, devices=tuple(ObjectId(GROUP, DEVICE_KIND, namespace, name) for name in names))


def _describe_step(new: JsonObject, stored: JsonObject) -> Iterator[str]:
    spec = get_object(new, "spec")
    control = get_object(keep_live_control(new, stored), "spec", "control")
    if get_bool(spec, "control", "cancel") or get_bool(spec, "control", "pause"):
        yield "With this change, this upgrade is stopped."
    elif get_bool(control, "cancel"):
        yield "This upgrade stays cancelled, because a cancel is final. No switch changes."
    elif get_bool(control, "pause"):
        resume = f"gitops-ctl rollout resume {get_str(new, 'metadata', 'name')}"
        yield f"This upgrade stays paused, and no switch changes. Only a resume ends a pause: run `{resume}`."
    elif get_str(stored, "status", "phase") in ENDED:
        yield "This upgrade has ended. No switch changes."
    elif "approval" not in spec:
        yield "This change starts only read-only checks. No switch changes until the plan is approved."
    else:
        yield "With this change, switches are upgraded and reloaded."
        restarts = get_objects(spec, "approval", "acceptedRestarts")
        if names := [f"{get_str(item, 'application')} on {get_str(item, 'device')}" for item in restarts]:
            yield f"These hosted applications restart: {format_list(names)}"
        if down := get_strings(get_object(spec, "approval"), "acceptedDown"):
            yield f"These switches may be down: {format_list(down, limit=len(down))}"
        yield from describe_removals(get_objects(spec, "approval", "acceptedRemovals"))


def _format_waves(devices: Iterable[tuple[str, int]]) -> Iterator[str]:
    waves: dict[int, list[str]] = {}
    for name, wave in devices:
        waves.setdefault(wave, []).append(name)
    for wave, names in sorted(waves.items()):
        yield f"{f'Wave {wave}' if wave else 'Canaries'}: {format_list(names)}"
