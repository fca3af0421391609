"""Formats the output of `plan rollout`."""

from gitops_ctl.cli.output import CommandResult, Table
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.devices.upgrades.plan.forecast import DeviceForecast, PlanForecast, PlanMembership, is_published
from gitops_ctl.devices.upgrades.plan.problem import PlanProblem

_COLUMNS = ("DEVICE", "PLACE", "WAVE", "COHORT", "SOURCE", "RUNS", "WHY")


def forecast_result(rollout: JsonObject, forecast: PlanForecast) -> CommandResult:
    """Build the output of `plan rollout`: one table row per device in the namespace, and the full forecast as JSON."""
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
