"""The dependencies shared by the profile, Topology, flavor and queue reconcilers."""

from collections.abc import Callable
from dataclasses import dataclass

from gitops_ctl.clusters.scheduling.caches import SchedulingCaches
from gitops_ctl.clusters.scheduling.flavors.index import FlavorIndex
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.profiles.index import ProfileIndex
from gitops_ctl.core.clock import Clock
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.events import Emit


@dataclass(frozen=True, slots=True)
class SchedulingDependencies:
    """The client, caches and indexes of one scheduling controller.

    Attributes:
        require_leader: called before every write; raises LeadershipLost if this process may no longer write.
    """

    client: KubeClient
    caches: SchedulingCaches
    profiles: ProfileIndex
    flavor_index: FlavorIndex
    clock: Clock
    emit: Emit
    require_leader: Callable[[], None]
    options: SchedulingOptions
