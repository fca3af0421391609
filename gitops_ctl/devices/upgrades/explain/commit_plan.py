"""Plan what a commit does to software rollouts, from the documents alone."""

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import JsonObject, get_bool, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.model.names import DEVICE_KIND, GROUP, POLICY_KEY
from gitops_ctl.devices.upgrades.evaluate.removals import describe_removals
from gitops_ctl.devices.upgrades.explain.preview import apply_defaults, format_forecast, preview_rollout
from gitops_ctl.devices.upgrades.explain.preview_inputs import load_from_documents, set_default_namespace
from gitops_ctl.devices.upgrades.explain.settings_text import describe_settings
from gitops_ctl.devices.upgrades.plan.forecast import DeviceForecast, PlanMembership
from gitops_ctl.devices.upgrades.plan.frozen import is_from_command
from gitops_ctl.devices.upgrades.plan.outlook_text import describe_untried
from gitops_ctl.devices.upgrades.plan.spec import parse_plan
from gitops_ctl.jobs.change import DeclaredChange, ObjectPlan
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE, ROLLOUT


def plan_rollouts(change: DeclaredChange) -> Iterator[ObjectPlan]:
    """Yield a plan for each changed rollout, with its devices and waves."""
    for name, old, new in change.list_changed(ROLLOUT):
        rollout = set_default_namespace(new or old, change.namespace)
        documents = (change.read_after if new else change.read_before)(DEVICE, CONFIG_MAP)
        try:
            plan = _preview(rollout, tuple(documents.values()), change.live.now)
        except GitopsError as error:
            plan = ObjectPlan("", risks=(f"The plan cannot be previewed from the documents: {error.message}.",))

        plan = replace(plan, subject=f"Upgrade {name.name}")
        if new:
            yield replace(plan, risks=(*_describe_step(get_object(new, "spec")), *plan.risks))
        else:
            yield replace(plan, effects=("It leaves Git. No further switch is upgraded once it is pruned.",), risks=())


def _preview(rollout: JsonObject, documents: tuple[JsonObject, ...], now: datetime) -> ObjectPlan:
    """Return the devices and the plan of a rollout.

    Raises:
        Refused: there is not exactly one fleet policy, or a document violates its schema.
    """
    namespace = get_str(rollout, "metadata", "namespace")
    named = _preview_named(rollout, now) if is_from_command(rollout) else ObjectPlan("")
    # On one server, the fleet policy is usually not in Git.
    if named.devices and not any(get_str(document, "data", POLICY_KEY) for document in documents):
        return named

    result = preview_rollout(rollout, load_from_documents(documents, namespace=namespace), now=now)
    selected = tuple(device for device in result.forecast.devices if device.membership is not PlanMembership.OUT)
    lines = [line.strip() for line in format_forecast(result.rollout, result.forecast) if line.strip()]
    devices = tuple(ObjectId(GROUP, DEVICE_KIND, namespace, device.name) for device in selected)
    return ObjectPlan("", (*lines, *(named.effects or _format_waves(selected))), devices=devices)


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


def _describe_step(spec: JsonObject) -> Iterator[str]:
    if get_bool(spec, "control", "cancel") or get_bool(spec, "control", "pause"):
        yield "With this change, this upgrade is stopped."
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


def _format_waves(devices: tuple[DeviceForecast, ...]) -> Iterator[str]:
    waves: dict[int, list[str]] = {}
    for device in devices:
        waves.setdefault(device.wave or 0, []).append(device.name)
    for wave, names in sorted(waves.items()):
        yield f"{f'Wave {wave}' if wave else 'Canaries'}: {format_list(names)}"
