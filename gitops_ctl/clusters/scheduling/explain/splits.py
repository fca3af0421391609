"""Find the running jobs whose Nodes a change of labels puts into different racks, or other domains.

Kueue does not move or evict an admitted Workload for that. The job goes on across the racks, with a slower network.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

from gitops_ctl.clusters.scheduling.explain.preview import SchedulingPreview
from gitops_ctl.clusters.scheduling.names import HOSTNAME
from gitops_ctl.clusters.scheduling.queues.workload import KueueWorkload, read_hosts
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject, get_objects


@dataclass(frozen=True, slots=True)
class WorkloadSplit:
    """A running Workload whose Pods share the domain `before` of a `level`, and would be in the domains `after`."""

    workload: KueueWorkload
    level: str
    before: str
    after: tuple[str, ...]

    def describe(self) -> str:
        """Return what a preview says after the name of the Workload."""
        level = self.level.rpartition("/")[2]
        need = f", although it requires one {level}" if self.level in self.workload.required else ""
        domains = format_list([name or "none" for name in self.after])
        return f"runs in {level} {self.before}, and would be split across {domains}{need}"


def find_splits(
    workloads: Iterable[JsonObject], labels: Mapping[str, Labels], preview: SchedulingPreview
) -> Iterator[WorkloadSplit]:
    """Yield each level at which the `preview` splits a running Workload. `labels` are those that the Nodes have now."""
    nodes_by_host = {own.get(HOSTNAME, node): node for node, own in labels.items() if node in preview.labels}
    levels = sorted({level for profile in preview.levels.values() for level in profile} - {HOSTNAME})
    for obj in workloads:
        workload = KueueWorkload.from_json(obj)
        if workload.is_finished or workload.evicted_since:
            continue

        # Each PodSet is placed by itself, so only its own Pods belong together.
        for assignment in get_objects(obj, "status", "admission", "podSetAssignments"):
            nodes = [nodes_by_host[host] for host in read_hosts([assignment]) or () if host in nodes_by_host]
            for level in levels:
                old = {labels[node].get(level, "") for node in nodes}
                new = {preview.labels[node].get(level, "") for node in nodes}
                if len(old) == 1 and "" not in old and len(new) > 1:
                    yield WorkloadSplit(workload, level, old.pop(), tuple(sorted(new)))
