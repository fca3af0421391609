"""Let a domain say what the merge of a pull request does on its devices."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Final, TypeAlias

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.source.checks.previews import NetworkImpact, limit_lines
from gitops_ctl.jobs.change import DueAnnotation
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.emergency.declaration import Emergency

_MAX_NOTES: Final = 80


@dataclass(frozen=True, slots=True)
class PullDeviceComparison:
    """The device configuration changes of a pull request, as (devices, lines) groups, most important first.

    Attributes:
        notes: lines about the whole change, such as its waves.
        wanted: the namespace, name and device of each configuration whose live state would add to the result.
            Without a name and a device, it asks for the cabling of the namespace.
        due: the consents that the writes will wait for, as far as their values are known.
    """

    groups: Sequence[tuple[Sequence[str], Sequence[str]]] = ()
    notes: Sequence[str] = ()
    problems: Sequence[Diagnostic] = ()
    wanted: Sequence[tuple[str, str, str]] = ()
    network: NetworkImpact | None = None
    due: Sequence[DueAnnotation] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class PullChange:
    """The change that merging a pull request makes.

    Attributes:
        before, after: two commits in `store`.
        base, head: the documents of the accepted base, and of the merge.
        history: its `tip` is an unsigned merge commit of the pull request.
        namespace: that of the GitSource, for documents that name none.
        live_state: see `PullCheckRequest`.
        emergency: set if the merge would be an emergency revert.
        only_asks: `base` and `head` have only the changed files, and only `wanted` of the comparison is used.
    """

    store: ObjectStore
    cache: DocumentCache
    before: str
    after: str
    base: DocumentSet
    head: DocumentSet
    history: RangeRequest
    has_errors: bool = False
    namespace: str
    live_state: str
    now: datetime
    emergency: Emergency | None = None
    only_asks: bool = False


CompareDevices: TypeAlias = Callable[[PullChange], PullDeviceComparison]
"""Compares the devices of the base and merged documents."""

_DEVICE_COMPARISONS: Final[dict[str, CompareDevices]] = {}


def register_device_comparison(name: str, compare: CompareDevices) -> None:
    """Register under `name` a function that lists the device configuration changes of a pull request."""
    _DEVICE_COMPARISONS[name] = compare


def compare_devices(change: PullChange) -> PullDeviceComparison:
    """Run every registered comparison of device configuration, and join the results."""
    results = [compare(change) for compare in _DEVICE_COMPARISONS.values()]
    return PullDeviceComparison(
        groups=[group for result in results for group in result.groups],
        notes=list(limit_lines([note for result in results for note in result.notes], limit=_MAX_NOTES)),
        problems=[problem for result in results for problem in result.problems],
        wanted=[name for result in results for name in result.wanted],
        network=next((result.network for result in results if result.network), None),
        due=[item for result in results for item in result.due],
    )
