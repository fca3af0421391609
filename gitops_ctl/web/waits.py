"""List the findings of all jobs for the web UI, so that each task shows once. No I/O."""

from collections.abc import Iterator
from dataclasses import dataclass, field, fields, replace
from typing import Self

from gitops_ctl.api.write_holds import HOLD_REASONS
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.config.job import find_undeclared_changes
from gitops_ctl.jobs.state import Finding, get_key
from gitops_ctl.jobs.verdict import judge_objects
from gitops_ctl.kube import resources
from gitops_ctl.web.snapshot import Snapshot


@dataclass(frozen=True, slots=True)
class Wait(Finding):
    """A finding, with the summary of its object as `item`."""

    item: JsonObject = field(kw_only=True)

    @property
    def needs_file(self) -> bool:
        return any(step.needs_file for step in self.steps)

    def with_file(self, file: str) -> Self:
        return replace(self, steps=tuple(step.with_file(file) for step in self.steps))


def list_waits(snapshot: Snapshot) -> list[Wait]:
    """Return the waits of all objects: failures, then due decisions, then what needs no person."""
    waits = [replace(wait, steps=()) if _is_shown_elsewhere(wait, snapshot) else wait for wait in _ask_jobs(snapshot)]
    return sorted(_join_pull_requests(waits), key=lambda wait: (not wait.steps, not wait.is_failure))


def _ask_jobs(snapshot: Snapshot) -> Iterator[Wait]:
    for description, obj, verdict in judge_objects(snapshot, with_hidden=True):  # all that has a page
        item = snapshot.get_summaries(description.resource)[get_key(obj)]
        if (
            description.resource == resources.DEVICE
            and not verdict.is_shown
            and get_key(obj) in snapshot.configs_by_device
        ):
            continue  # its configuration has the card of a switch that does not answer
        for finding in filter(None, (*verdict.findings, find_undeclared_changes(item))):
            yield Wait(*(getattr(finding, part.name) for part in fields(finding)), item=item)


def _is_shown_elsewhere(wait: Wait, snapshot: Snapshot) -> bool:
    """Return True for a device whose steps its Sync shows, as for a pause, or the device whose failure halts it."""
    if get_str(wait.item, "kind") not in resources.DEVICE_CONFIGS or wait.reason != get_str(wait.item, "reason"):
        return False
    halt = get_object(wait.item, "grant", "halt")
    namespace, _, name = get_str(halt, "config").partition("/")
    failed = snapshot.config_summaries.get((namespace, name), {})
    is_halted = bool(halt) and get_str(wait.item, "state") == "Halted"
    return wait.reason in HOLD_REASONS or (is_halted and get_str(failed, "grant", "commit") == get_str(halt, "commit"))


def _join_pull_requests(waits: list[Wait]) -> list[Wait]:
    """Return the waits with each rollout's open pull request moved into that rollout's wait, as its first step.

    The Proposal's own wait is dropped, so that the task shows once.
    """
    rollouts = {
        get_key(wait.item): index
        for index, wait in enumerate(waits)
        if wait.steps and get_str(wait.item, "kind") == resources.ROLLOUT.gvk.kind
    }
    joined = dict(enumerate(waits))
    for index, wait in enumerate(waits):
        subject = get_object(wait.item, "subject")
        target = rollouts.get(get_key(subject)) if get_str(subject, "kind") == resources.ROLLOUT.gvk.kind else None
        if target is not None and wait.steps and wait.steps[0].url:
            steps = joined[target].steps
            if get_str(wait.item, "phase") == "Open" and not wait.is_failure:
                text = f"Review and merge the pull request for {get_str(wait.item, 'purpose').partition('/')[0]}:"
                steps = (replace(wait.steps[0], text=text), *steps)
            if wait.steps[0].url in (step.url for step in steps):  # the rollout names a declined one by itself
                joined[target] = replace(joined[target], steps=steps)
                del joined[index]
    return list(joined.values())
