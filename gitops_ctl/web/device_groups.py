"""Find the device groups of each device in the Network as Code data of the accepted commits.

The resolved files do not name the groups, so the cluster does not know them. They come from a checkout.
"""

import posixpath
import stat
import threading
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.names import ANNOTATION_NAC_SOURCE
from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.api.view import view_as
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject, get_list, get_objects
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import walk_tree
from gitops_ctl.documents.nac.device_inputs import find_device_inputs
from gitops_ctl.documents.nac.export import find_source
from gitops_ctl.documents.nac.files import ListedFiles, read_text
from gitops_ctl.documents.nac.loader import YamlLoader
from gitops_ctl.documents.nac.model import NacError
from gitops_ctl.jobs.state import Key, get_key
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.web.commits import find_checkout
from gitops_ctl.workflows.changes.cluster_view import get_accepted_commit

_MEMBERSHIPS: Final[LruCache[tuple[str, str], tuple[tuple[str, str], ...]]] = LruCache(50_000)
"""By blob and product, so that a new commit costs only its changed files, and the viewers of a team share the work."""
_LOCK: Final = threading.Lock()


@dataclass(frozen=True, slots=True)
class DeviceGroups:
    """The groups of each device. `notice` says why those of some devices are missing."""

    by_device: Mapping[Key, tuple[str, ...]] = field(default_factory=dict)
    notice: str = ""


def read_device_groups(
    directories: Sequence[Path], sources: Iterable[tuple[JsonObject, Sequence[JsonObject]]]
) -> DeviceGroups:
    """Read the groups of each device from the checkouts. `sources` pairs each GitSource with its configurations.

    This blocks.
    """
    groups: dict[Key, tuple[str, ...]] = {}
    notice = ""
    for source, configs in sources:
        try:
            with _LOCK, open_checkout(find_checkout(directories, source)) as checkout:
                found = _read_commit(checkout.store, get_accepted_commit(source), configs)
        except (GitopsError, NacError) as error:
            problem = error.problem if isinstance(error, NacError) else error
            notice = f"Groups are not shown, because {problem.message}: {problem.hint}."
            continue
        for config in configs:
            name = view_as(IOSXEConfig, config).spec.device_ref.name
            groups[get_key(config)[0], name] = tuple(sorted(found.get(name, ())))
    return DeviceGroups(groups, notice)


def _read_commit(store: ObjectStore, commit: str, configs: Sequence[JsonObject]) -> Mapping[str, set[str]]:
    blobs = {file.path: file.id for file in walk_tree(store, store.links(commit).tree) if stat.S_ISREG(file.mode)}
    files = ListedFiles(blobs, lambda path: store.blob(blobs[path]))
    groups: dict[str, set[str]] = defaultdict(set)
    for root in _find_projects(files, list(blobs), configs):
        for product, inputs in find_device_inputs(files, root).items():
            for path in inputs.data_files:
                if (pairs := _MEMBERSHIPS.get((blobs[path], product))) is None:
                    pairs = _MEMBERSHIPS.put((blobs[path], product), tuple(_list_memberships(files, path, product)))
                for device, group in pairs:
                    groups[build_object_name(device)].add(group)
    return groups


def _find_projects(files: ListedFiles, paths: Sequence[str], configs: Sequence[JsonObject]) -> set[str]:
    """Return the directories of the Network as Code data from which these configurations were resolved.

    Each configuration names its directory in an annotation, relative to its resolved file among `paths`.
    """
    by_name = {f"{get_key(config)[1]}.yaml": config for config in configs}
    roots: set[str] = set()
    for path in paths:
        config = by_name.get(posixpath.basename(path))
        root = find_source(path, config) if config else None
        if root is not None and root not in roots and ANNOTATION_NAC_SOURCE.encode() in files.read_file(path):
            roots.add(root)
    return roots


def _list_memberships(files: ListedFiles, path: str, product: str) -> Iterator[tuple[str, str]]:
    """Yield (device, group) for each membership in a data file, under the top-level key `product`.

    A device may list its groups, or a group its devices.
    """
    text = read_text(files, path)
    if "device_groups" not in text:  # spares parsing the file
        return
    for document in YamlLoader(path, []).load_documents(text):
        data = document.to_plain() if type(document.value) is dict else {}
        for device in get_objects(data, product, "devices"):
            yield from ((str(device.get("name")), str(group)) for group in get_list(device, "device_groups"))
        for group in get_objects(data, product, "device_groups"):
            yield from ((str(device), str(group.get("name"))) for device in get_list(group, "devices"))
