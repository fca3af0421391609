"""Checks that the network workers may subscribe to the changes of all their devices, for the history."""

import math
from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Final

from gitops_ctl.api.names import HISTORY_OFF_OPTION
from gitops_ctl.core.ids import get_namespace
from gitops_ctl.core.json_value import JsonObject, get_list, get_objects, get_str
from gitops_ctl.devices.model.identity import choose_worker
from gitops_ctl.devices.model.names import MAX_HISTORY_SESSIONS
from gitops_ctl.devices.nodes.deployments.plan import count_workers
from gitops_ctl.workflows.doctor.check import CheckedInstallation, CheckOutcome, DoctorFinding

_STEP: Final = 100
"""The advised limit is the next multiple of this, which leaves room for some more devices."""


def check_subscriptions(
    installation: CheckedInstallation, workers: Sequence[JsonObject], devices: Sequence[JsonObject]
) -> Iterator[DoctorFinding]:
    """Yield a warning for each namespace in which the Deployments `workers` have more devices than subscriptions."""
    for namespace in sorted(set(map(get_namespace, workers))):
        own = [worker for worker in workers if get_namespace(worker) == namespace]
        limit = max(map(_read_limit, own))
        total = count_workers(own)
        names = (get_str(device, "metadata", "name") for device in devices if get_namespace(device) == namespace)
        counts = Counter(choose_worker(name, total=total) for name in names).values()

        # A limit of 0 turns the subscriptions off on purpose.
        if limit and (left_out := sum(max(count - limit, 0) for count in counts)):
            message = (
                f"a network worker subscribes to at most {limit} devices, so {left_out} are read only once an hour, "
                "and their history does not say who changed them by hand"
            )
            fix = _describe_fix(installation, namespace, busiest=max(counts), devices=sum(counts))
            yield DoctorFinding(f"Namespace/{namespace}", message, fix, CheckOutcome.WARNING)


def _read_limit(worker: JsonObject) -> int:
    """Return the `--history-sessions` of a worker's Deployment; 0 if it keeps no history."""
    containers = get_objects(worker, "spec", "template", "spec", "containers")
    options = dict(str(word).partition("=")[::2] for container in containers for word in get_list(container, "args"))
    limit = options.get("--history-sessions", "")
    return int(limit) if limit.isdecimal() and options.get("--history") != HISTORY_OFF_OPTION else 0


def _describe_fix(installation: CheckedInstallation, namespace: str, *, busiest: int, devices: int) -> str:
    sessions = min(math.ceil(busiest / _STEP) * _STEP, MAX_HISTORY_SESSIONS)
    flags = f"--history-sessions {sessions}"
    values = f"`history-sessions: {sessions}`"
    if busiest > MAX_HISTORY_SESSIONS:
        workers = math.ceil(devices / (MAX_HISTORY_SESSIONS - _STEP))  # the shares are not exactly even
        flags += f" --network-workers {workers}"
        values += f" and `network-workers: [{namespace}={workers}]`"

    return installation.choose_fix(
        cluster=f"set {values} in the chart's `managedTopology.options`",
        embedded=f"run `sudo gitops-ctl server install {flags}`, or give that to `gitops-ctl up` after `down`",
    )
