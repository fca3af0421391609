"""Describes the settings of a plan to the person who approves it. No I/O."""

from collections.abc import Iterator
from datetime import datetime
from typing import Final

from gitops_ctl.core.duration import format_duration
from gitops_ctl.core.json_value import get_bool, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.model.reload_window import parse_reload_window
from gitops_ctl.devices.upgrades.plan.spec import PlanSpec

NPE_SOURCE: Final = "npe-image"
"""The name of the source tells the approver, who has no file, that the image lacks payload encryption."""


def describe_settings(plan: PlanSpec, *, count: int, limit: int) -> Iterator[str]:
    """Yield how a plan upgrades its `count` switches, of which the fleet policy lets `limit` be down."""
    window = parse_reload_window(plan.activation_window)
    at_once = min(plan.unavailable, limit)

    yield from _describe_image(plan)
    if window:
        start, end = map(_format_time, (window.not_before, window.not_after))
        yield f"The image goes out after the approval. Reloads start between {start} and {end}."
        if window.is_daily:
            yield f"The window repeats each day until all are done, by the clock of {window.zone or 'UTC'}."
    elif plan.strategy == "Reload":
        yield "Each switch reloads as soon as it has the image."
    else:
        yield f"Strategy: {plan.strategy}"
    for bound, time in get_object(plan.obj, "maintenanceWindow").items():
        yield f"Maintenance window: {bound} {time}"
    if plan.drain:
        yield "Workloads are moved off each switch first."

    limited = f" The fleet policy does not allow {plan.unavailable}." if at_once < plan.unavailable else ""
    yield f"Switches down at a time: at most {at_once}.{limited}"
    if at_once > 1 and plan.is_in_waves:
        yield "After the canaries, the waves double up to that number."
    if at_once > 1 and plan.keeps_redundant_apart:
        yield "A switch never reloads together with its redundant partner, or with one on the way to it."
    yield from _describe_checks(plan, count)


def _describe_image(plan: PlanSpec) -> Iterator[str]:
    yield f"Image: {plan.image_family} {plan.target_version}, SHA-256 {plan.sha256}"
    for source in get_objects(plan.obj, "image", "sources"):
        if place := get_str(source, "url") or get_str(source, "localPath") or get_str(source, "deviceFile", "path"):
            yield f"From: {place}"
        if get_str(source, "name") == NPE_SOURCE:
            yield "warning: this NPE image has no payload encryption, such as MACsec"


def _describe_checks(plan: PlanSpec, count: int) -> Iterator[str]:
    comparison = get_object(plan.obj, "health", "comparison")
    if not get_bool(comparison, "enabled", default=True):
        yield "warning: the network is not compared before and after a reload"
    elif not get_bool(plan.obj, "rollbackOnFailure", default=True):
        yield "warning: a switch that fails is not taken back to its old version"
    else:
        yield "A switch that loses an uplink, a neighbor or configuration returns to its old version, and the rest stop."
    if ignored := get_list(comparison, "ignore"):
        yield f"These may be lost: {', '.join(map(str, ignored))}."

    canary, other = map(format_duration, (plan.effective_canary_soak_s, plan.effective_wave_soak_s))
    yield f"After its reload, a canary must stay healthy for {canary}, and any other switch for {other}."
    if count == sum(len(cohort.devices) for cohort in plan.canaries):
        return
    if get_bool(plan.obj, "pauseAfterCanary", default=True):
        yield "After the canaries, it waits for `gitops-ctl upgrade --continue`."
    else:
        yield "After the canaries, it goes on without asking."


def _format_time(time: datetime) -> str:
    return f"{time.astimezone():%a %Y-%m-%d %H:%M %Z}"
