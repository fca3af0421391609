"""Previews the plan of a rollout before it is committed, for `plan rollout` and the check of a pull request."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.api.cisco.rollout import parse_rollout
from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.node import decode_node
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.explain.preview_inputs import PreviewInputs
from gitops_ctl.devices.upgrades.ledger.bootstrap import parse_policy_record
from gitops_ctl.devices.upgrades.plan.field_order import order_intent
from gitops_ctl.devices.upgrades.plan.fleet_scan import FleetScan, FleetScanner
from gitops_ctl.devices.upgrades.plan.forecast import (
    PlanForecast,
    PlanMembership,
    is_published,
    plan_forecast,
)
from gitops_ctl.devices.upgrades.plan.freeze import FreezeInput
from gitops_ctl.devices.upgrades.plan.spec import DEFAULT_CANARY_SOAK_S, DEFAULT_WAVE_SOAK_S

_UNKNOWN_USER: Final = "unknown"


@dataclass(frozen=True, slots=True)
class RolloutPreview:
    """A forecast and the rollout that it is for.

    Attributes:
        is_frozen: the cluster has already frozen this rollout.
        differs: the cluster has a rollout with this name and a different, immutable plan.
    """

    rollout: JsonObject
    forecast: PlanForecast
    is_frozen: bool
    differs: bool


def preview_rollout(document: JsonObject, inputs: PreviewInputs, *, now: datetime) -> RolloutPreview:
    """Forecast the plan of a rollout document: which devices it would upgrade, and what would block it.

    If the cluster already has a rollout of that name, the forecast is for that one.

    Raises:
        Refused: the document or the policy is invalid.
    """
    declared = apply_defaults(document, now=now)
    live = inputs.live
    planned = declared if live is None else live
    record = parse_policy_record(inputs.policy)
    everywhere = tuple(map(decode_device, inputs.devices))
    nodes = {item.name: item for item in map(decode_node, inputs.nodes)}
    scan = FleetScanner().scan_objects(everywhere, nodes, policy=record.policy, now=now)
    # One server reads the state of its devices only once a rollout exists.
    own_nodes = [nodes[device.node_name] for device in everywhere if device.node_name in nodes]
    is_unread = live is None and bool(own_nodes) and all(node.has_initialization_guard for node in own_nodes)
    lacks_nodes = any(device.awaits_node for device in everywhere)
    observed = inputs.observed and not is_unread and not lacks_nodes
    target_namespace = get_str(document, "metadata", "namespace")
    freeze_input = FreezeInput(
        rollout=planned,
        policy=record,
        devices=tuple(item for item in everywhere if item.namespace == target_namespace),
        nodes=nodes,
        secrets=inputs.secrets or {},
        upgrades=tuple(map(decode_upgrade, inputs.upgrades)),
        fleet=scan if observed else FleetScan((), (), scan.membership_hash),
        now=now,
    )
    sources = get_objects(_get_plan(planned), "image", "sources")
    known = inputs.secrets is not None or not any("urlSecretRef" in source for source in sources)
    forecast = plan_forecast(freeze_input, observed=observed, secrets=known, unseen=inputs.unseen)
    differs = live is not None and order_intent(_get_plan(live)) != order_intent(_get_plan(declared))
    is_frozen = live is not None and bool(get_object(live, "status", "frozenPlan"))
    return RolloutPreview(planned, forecast, is_frozen, differs)


def apply_defaults(document: JsonObject, *, now: datetime) -> JsonObject:
    """Return a rollout document with the API server's defaults in its `spec.plan`, and a placeholder requester.

    Raises:
        Refused: the plan does not match the schema.
    """
    requester = {"requestedBy": _UNKNOWN_USER, "requestedAt": to_rfc3339(now)}
    plain = {**document, "spec": {"plan": {**requester, **_get_plan(document)}}, "status": None}
    spec = get_object(parse_rollout(plain).to_dict(), "spec")
    return {**document, "spec": {**get_object(document, "spec"), "plan": get_object(spec, "plan")}}


def _get_plan(obj: JsonObject) -> JsonObject:
    return get_object(obj, "spec", "plan")


def format_forecast(rollout: JsonObject, forecast: PlanForecast) -> Iterator[str]:
    """Yield the summary lines of a rollout's preview: blockers or the device order, budgets, warnings and hashes."""
    plan = get_object(rollout, "spec", "plan")
    first = forecast.first_problem
    if first is not None:
        yield f"Blocked: {first}"
        yield from (f"Blocked: {problem}" for problem in forecast.problems if problem is not first)
    else:
        yield _describe_order(plan, forecast)
    yield _describe_budgets(plan)
    yield _describe_fleet_budgets(forecast)
    yield from (f"Warning: {warning}" for warning in forecast.warnings)
    if forecast.unseen:
        yield f"Not checked: {format_list(forecast.unseen)}."
    if forecast.intent_hash:
        yield f"Intent hash: {forecast.intent_hash}"
    if forecast.frozen is None:
        return
    if is_published(rollout):
        yield f"Plan hash: {forecast.frozen.hash} ({forecast.frozen.size} bytes)"
    else:
        yield "Plan hash: available once the rollout exists, because it includes the UID."


def _describe_order(plan: JsonObject, forecast: PlanForecast) -> str:
    waves = Counter(device.wave for device in forecast.devices if device.membership is PlanMembership.IN)
    total = waves.total()
    rest = f", then {total - waves[0]} more" if total > waves[0] else ""
    pause = " after a resume" if rest and plan.get("pauseAfterCanary", True) else ""
    what = f"{get_str(plan, 'targetVersion')} by {get_str(plan, 'strategy')}"
    return f"{pluralize(total, 'device')} to {what}: {pluralize(waves[0], 'canary')} first{rest}{pause}."


def _format_limit(number: int, noun: str) -> str:
    return f"{number} {noun.removesuffix('s') if number == 1 else noun}"


def _describe_budgets(plan: JsonObject) -> str:
    budgets = get_object(plan, "budgets")
    health = get_object(plan, "health")
    transfers, unavailable = (
        get_int(budgets, name, default=1) for name in ("maxConcurrentTransfers", "maxUnavailable")
    )
    domains = [
        f"{get_str(item, 'topologyKey')}: "
        + ", ".join(
            _format_limit(get_int(item, name), noun) for name, noun in _KINDS if isinstance(item.get(name), int)
        )
        for item in get_objects(budgets, "domains")
    ]
    canary = get_int(health, "canarySoakSeconds") or DEFAULT_CANARY_SOAK_S
    wave = get_int(health, "waveSoakSeconds") or DEFAULT_WAVE_SOAK_S
    own = "; ".join([f"{pluralize(transfers, 'transfer')} and {unavailable} unavailable at a time", *domains])
    return f"Budgets: {own}. Soak: {canary} s after a canary, {wave} s after any other."


def _describe_fleet_budgets(forecast: PlanForecast) -> str:
    fleet = forecast.snapshot
    budgets = [f"{pluralize(fleet.transfers, 'transfer')} and {fleet.unavailable} unavailable"]
    for domain in fleet.domains:
        limits = ((domain.transfers, "transfers"), (domain.unavailable, "unavailable"))
        text = ", ".join(_format_limit(limit, noun) for limit, noun in limits if limit is not None)
        budgets.append(f"{domain.key}: {text}")
    return f"The fleet as a whole allows: {'; '.join(budgets)}."


_KINDS = (("maxConcurrentTransfers", "transfers"), ("maxUnavailable", "unavailable"))
