"""The results of earlier resolves, and the comparison of a checkout with them. No driver is loaded for this."""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path

from gitops_ctl.documents.check.cache import CheckCache, compute_program_key
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.nac.device_inputs import find_device_inputs
from gitops_ctl.documents.nac.export import plan_export
from gitops_ctl.documents.nac.files import FilesWithout, ProjectFiles, RecordingFiles
from gitops_ctl.documents.nac.incremental import ChangedDevices, InputDigests, compute_digest
from gitops_ctl.documents.nac.model import NacError, Override, ResolvedProject
from gitops_ctl.workflows.projects.trees import RepositoryTree, ResolveTarget, find_resolved_files, open_work_tree


@dataclass(frozen=True, slots=True)
class KnownFile:
    """The resolved file of one device: its path and digest, and the name, drift policy and kind of its object."""

    path: str
    digest: str
    name: str
    drift_policy: str
    kind: str


@dataclass(frozen=True, slots=True)
class KnownResult:
    """The inputs of the last resolve without errors, and the file of each device by its name in the data."""

    inputs: InputDigests = field(default_factory=InputDigests)
    files: dict[str, KnownFile] = field(default_factory=dict)
    overrides: tuple[Override, ...] = ()


@dataclass(slots=True)
class ResolveCache:
    """Earlier results of resolving Network as Code data, by project and output directory.

    An entry can be used with any commit, because it records the digests of its inputs. `program` identifies the code
    that wrote it. Without `validates`, the values of devices are not checked, so it only serves to find stale files.
    """

    program: str = ""
    results: dict[str, KnownResult] = field(default_factory=dict)
    validates: bool = True


@contextmanager
def open_resolve_cache(checkout: Path) -> Iterator[ResolveCache]:
    """Yield a checkout's cache of resolved Network as Code results, and save it afterwards if it changed.

    A cache that other code of gitops-ctl wrote is discarded.
    """
    file = CheckCache(checkout.resolve(), scope="\0resolve")
    program = compute_program_key()
    stored = file.load_as(ResolveCache)
    cache = stored if stored is not None and stored.program == program else ResolveCache(program)
    before = dict(cache.results)
    try:
        yield cache
    finally:
        if cache.results != before:
            file.save(cache)


def is_checkout_unchanged(checkout: Path) -> bool:
    """Return True if the data and the resolved files of a working tree are those of its last resolve without errors.

    Then no resolved file is stale. False means that only a resolve can tell.
    """
    return is_tree_unchanged(checkout, open_work_tree(checkout))


def is_tree_unchanged(checkout: Path, tree: RepositoryTree) -> bool:
    """Return what `is_checkout_unchanged` does, for any tree of the checkout."""
    resolved = find_resolved_files(tree)
    if resolved.controllers:  # their results are not cached
        return False

    with open_resolve_cache(checkout) as cache:
        return all(is_target_unchanged(tree.files, target, cache) for target in resolved.devices)


def is_target_unchanged(files: ProjectFiles, target: ResolveTarget, cache: ResolveCache) -> bool:
    """Return True if a project's data and its directory of resolved files are as `cache` has recorded them."""
    known = cache.results.get(target.cache_key)
    if known is None or not all(is_file_intact(files, file) for file in known.files.values()):
        return False
    if not _has_same_inputs(files, target.root, known.inputs):
        return False

    # With the known files hidden and no device, any further resolved file is planned for removal.
    others = FilesWithout(files, {file.path for file in known.files.values()})
    no_devices = ResolvedProject(target.root)
    plan = plan_export(no_devices, others, target.directory, source=target.source)
    return not (plan.removed or plan.problems)


def _has_same_inputs(files: ProjectFiles, root: str, before: InputDigests) -> bool:
    recorded = RecordingFiles(files)
    selection = ChangedDevices(before)
    problems: list[Diagnostic] = []
    try:
        products = find_device_inputs(recorded, root)
        if len(products) != 1:  # such a project is always resolved as a whole
            return False
        ((product, inputs),) = products.items()
        selection.load_data(recorded, inputs, problems, product)
    except NacError:
        return False
    return selection.names == set() and not any(problem.is_error for problem in problems)


def is_file_intact(files: ProjectFiles, file: KnownFile) -> bool:
    """Return True if a resolved file still has the content that it was written with."""
    return digest_resolved_file(files, file.path) == file.digest


def digest_resolved_file(files: ProjectFiles, path: str) -> str:
    """Return the digest of a file, or "" if it cannot be read."""
    with suppress(NacError):
        if files.is_file(path):
            return compute_digest(files.read_file(path))
    return ""
