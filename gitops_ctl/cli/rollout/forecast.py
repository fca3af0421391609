"""Formats the output of `plan rollout`."""

from collections import Counter
from collections.abc import Iterator

from gitops_ctl.cli.output import CommandResult, Table
from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object, get_objects, get_str
from gitops_ctl.devices.upgrades.plan.forecast import DeviceForecast, PlanForecast, PlanMembership, is_published
from gitops_ctl.devices.upgrades.plan.problem import PlanProblem
from gitops_ctl.devices.upgrades.plan.spec import DEFAULT_CANARY_SOAK_S, DEFAULT_WAVE_SOAK_S

_COLUMNS = ("DEVICE", "PLACE", "WAVE", "COHORT", "SOURCE", "RUNS", "WHY")


def forecast_result(rollout: JsonObject, forecast: PlanForecast) -> CommandResult:
    """Build the result: one table row per device in the namespace, and the full forecast as JSON."""
    plan = get_object(rollout, "spec", "plan")
    data: dict[str, JsonValue] = {
        "rollout": f"{get_str(rollout, 'metadata', 'namespace')}/{get_str(rollout, 'metadata', 'name')}",
        "targetVersion": get_str(plan, "targetVersion"),
        "strategy": get_str(plan, "strategy"),
        "isBlocked": forecast.is_blocked,
        "devices": [_device_to_json(device) for device in forecast.devices],
        "problems": [_problem_to_json(problem) for problem in forecast.problems],
        "warnings": [
            {"reason": warning.reason.value, "device": warning.device, "message": warning.message}
            for warning in forecast.warnings
        ],
        "budgets": get_object(plan, "budgets"),
        "policy": forecast.snapshot.to_json(),
        "intentHash": forecast.intent_hash,
        "unseen": list(forecast.unseen),
    }
    if forecast.frozen is not None and is_published(rollout):
        data |= {"planHash": forecast.frozen.hash, "encodedSizeBytes": forecast.frozen.size}
    rows = tuple(_format_row(device) for device in forecast.devices)
    names = tuple(device.name for device in forecast.devices if device.membership is PlanMembership.IN)
    return CommandResult("RolloutPlan", data, Table(_COLUMNS, rows, droppable=("COHORT", "RUNS")), names)


def _format_row(item: DeviceForecast) -> tuple[str, ...]:
    wave = "" if item.wave is None else "canary" if item.wave == 0 else str(item.wave)
    message = "; ".join(problem.message for problem in item.problems) or item.message
    return (item.name, item.membership.value, wave, item.cohort, item.source, item.running, message)


def _device_to_json(item: DeviceForecast) -> JsonObject:
    obj: dict[str, JsonValue] = {"name": item.name, "place": item.membership.value, "cohort": item.cohort}
    if item.wave is not None:
        obj |= {"wave": item.wave, "source": item.source, "riskGroups": list(item.risk_groups)}
    optional: dict[str, JsonValue] = {
        "maxTransferBytesPerSecond": item.max_bytes_per_s,
        "running": item.running,
        "problems": [_problem_to_json(problem) for problem in item.problems],
        "why": item.message,
    }
    return obj | {name: value for name, value in optional.items() if value}


def _problem_to_json(item: PlanProblem) -> JsonObject:
    obj = {"reason": item.reason.value, "check": item.check, "device": item.device, "message": item.message}
    return {name: value for name, value in obj.items() if value}


def forecast_lines(rollout: JsonObject, forecast: PlanForecast) -> Iterator[str]:
    """Yield the lines printed below the table."""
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
    total = waves[0] + waves[1]
    rest = f", then {waves[1]} more" if waves[1] else ""
    pause = " after a resume" if rest and plan.get("pauseAfterCanary", True) else ""
    what = f"{get_str(plan, 'targetVersion')} by {get_str(plan, 'strategy')}"
    return f"{pluralize(total, 'device')} to {what}: {pluralize(waves[0], 'canary')} first{rest}{pause}."


def _format_limit(number: int, noun: str) -> str:
    return f"{number} {noun.removesuffix('s') if number == 1 else noun}"


def _describe_budgets(plan: JsonObject) -> str:
    budgets, health = get_object(plan, "budgets"), get_object(plan, "health")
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
    domains = [
        f"{domain.key}: " + ", ".join(_format_limit(limit, noun) for limit, noun in limits if limit is not None)
        for domain in fleet.domains
        for limits in [((domain.transfers, "transfers"), (domain.unavailable, "unavailable"))]
    ]
    own = "; ".join([f"{pluralize(fleet.transfers, 'transfer')} and {fleet.unavailable} unavailable", *domains])
    return f"The fleet as a whole allows: {own}."


_KINDS = (("maxConcurrentTransfers", "transfers"), ("maxUnavailable", "unavailable"))
