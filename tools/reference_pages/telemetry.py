"""Render the metrics of each process with their labels, and the Events."""

from collections.abc import Iterable, Iterator

from prometheus_client import CollectorRegistry

from gitops_ctl.devices.config.grant_reasons import SLOT_REASONS
from gitops_ctl.devices.config.reasons import ConfigReason, TransactionReason
from gitops_ctl.devices.config.wait_reasons import GRANT_WAITS, WAITS, needs_attention
from gitops_ctl.devices.config.worker.events import SUCCESS_REASONS, UNDO_REASONS
from gitops_ctl.devices.upgrades.reconciler import PHASE_EVENTS, WARNING_REASONS
from gitops_ctl.devices.upgrades.steps.planning import PLANNING_FAILED
from gitops_ctl.kube.telemetry.cluster_worker_metrics import ClusterWorkerMetrics
from gitops_ctl.kube.telemetry.controller_worker_metrics import ControllerWorkerMetrics
from gitops_ctl.kube.telemetry.device_worker_metrics import DeviceMetrics
from gitops_ctl.kube.telemetry.metrics import Metrics

_INTRODUCTION = """\
# Metrics and events

[Monitor and get notified](../howto/monitoring.md) says how to scrape the metrics. A histogram's buckets also have the
label `le`. On a server, each series has the label `process` too, and the gauge `gitops_ctl_process_up` is 1 for each
process that answered the scrape. [The counters of a switch](../howto/monitoring.md#the-counters-of-a-switch) are named
after their YANG paths."""

_EVENTS = """\
## Events

`gitops-ctl events` lists them, and `gitops-ctl explain REASON` says what to do. Repeats within a minute are aggregated
into one Event.

A GitSource or Sync gets one Event per state change. Its reason is that of the changed condition, or `Accepted`
for a new accepted commit, or `Recovered` for a recovery commit. A commit that changes none of a Sync's objects updates
its status without an Event."""

_OTHER_DEVICE_EVENTS = """\
### The device, and its commands

A CiscoDevice gets an Event with [the reason of a condition](reasons.md#devices) that turns bad, and of a change of
`TopologyReady` or `MaintenanceReady`. It also gets one when its deletion is blocked, and when its release ends or is
taken back. A DeviceOperation gets one when its [command](../howto/show-commands.md) has ended, with the user and without
the output."""


def render_telemetry() -> str:
    lines = [_INTRODUCTION]
    for title, metrics in (
        ("Manager", Metrics),
        ("Cluster worker", ClusterWorkerMetrics),
        ("Device worker", DeviceMetrics),
        ("Controller worker", ControllerWorkerMetrics),
    ):
        lines += ["", f"## {title}", "", "| Metric | Type | Labels | Description |", "|---|---|---|---|"]
        lines += _list_metric_rows(metrics().registry)
    lines += ["", _EVENTS, "", *_list_config_events(), "", *_list_rollout_events(), "", _OTHER_DEVICE_EVENTS, ""]
    return "\n".join(lines)


def _list_metric_rows(registry: CollectorRegistry) -> Iterator[str]:
    # prometheus_client shows the names of labels only in samples, and most metrics have none before their first use.
    for collector in registry._collector_to_names:
        for family in collector.collect():
            name = f"{family.name}_total" if family.type == "counter" else family.name
            labels = vars(family if "_labelnames" in vars(family) else collector)["_labelnames"]
            yield f"| `{name}` | {family.type} | {_format_names(labels)} | {family.documentation} |"


def _list_config_events() -> Iterator[str]:
    yield "### The configuration of a switch"
    yield ""
    yield "These Events are on its IOSXEConfig, IOSXRConfig or DeviceConfig."
    yield ""
    network_losses = (TransactionReason.NETWORK_DEGRADED, TransactionReason.NETWORK_UNREADABLE)
    yield from _format_events(
        ("Normal", sorted(SLOT_REASONS), "The manager allows a write. A large change has no `Admitted`."),
        ("Normal", SUCCESS_REASONS.values(), "A commit, a repair or a new secret was written."),
        ("Warning", [ConfigReason.DRIFT_DETECTED], "A comparison finds other differences from Git than the last one."),
        ("Warning", [ConfigReason.ROLLED_BACK, ConfigReason.APPLY_FAILED], "A write failed. The note has the cause."),
        ("Warning", [ConfigReason.BLOCKED], "A write did not stay, and is sent again."),
        ("Warning", network_losses, "A write stayed, although the network was worse after it, or could not be read."),
        ("Warning", UNDO_REASONS.values(), "The undo of a commit that failed on another switch has ended."),
        ("Warning", ["RevertNotProposed"], "The trust policy does not let the controller propose the revert."),
    )
    yield ""
    yield "A wait that may need a person gets one Warning when it begins, and so does any other obstacle that becomes the"
    yield "reason of the condition `Ready`. A wait for the switch's turn, or for a window to open, gets none."
    yield ""
    yield "| Reason | From | The write waits for |"
    yield "|---|---|---|"
    for reason in sorted(filter(needs_attention, WAITS)):
        yield f"| `{reason}` | {'Manager' if reason in GRANT_WAITS else 'Worker'} | {WAITS[reason].words} |"


def _list_rollout_events() -> Iterator[str]:
    yield "### A software rollout"
    yield ""
    phases = [reason for reason in PHASE_EVENTS.values() if reason != "RolloutFailed"]
    yield from _format_events(
        ("Normal", ["PlanFrozen", "PlanningDeferred"], "The plan is fixed, or has to wait."),
        ("Normal", ["RolloutApproved"], "The plan was approved."),
        ("Normal", phases, "The rollout enters that phase."),
        ("Warning", [PLANNING_FAILED, "RolloutFailed"], "No plan can be made, or a switch failed."),
        ("Warning", sorted(WARNING_REASONS), "The rollout stops, and needs a person."),
    )


def _format_events(*rows: tuple[str, Iterable[str], str]) -> Iterator[str]:
    yield "| Type | Reason | When |"
    yield "|---|---|---|"
    for kind, reasons, occasion in rows:
        yield f"| {kind} | {_format_names(reasons)} | {occasion} |"


def _format_names(names: Iterable[str]) -> str:
    return ", ".join(f"`{name}`" for name in names)
