"""Garbage-collect a clone by repacking the objects that are still needed into a new directory.

Every fetch adds a pack, and a force push leaves unreachable objects behind. The old directory is not modified, so its
readers are unaffected.
"""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import pygit2

from gitops_ctl.core.repository.clones.layout import (
    LOCAL_REF_PREFIX,
    list_pack_files,
    prepare_repository,
    read_ref,
    record_packs,
)
from gitops_ctl.core.repository.history import list_reachable
from gitops_ctl.core.repository.store import EMPTY_TREE, ObjectStore
from gitops_ctl.core.repository.tree_entries import DIRECTORY, GITLINK

FEW_PACKS: Final = 50
MANY_PACKS: Final = 500
SMALL_PACK_RATIO: Final = 4
"""Above FEW_PACKS, collect once the small packs total a quarter of the largest, which determines the cost."""

_KIND_BITS: Final = 0o170000
_ENTRY: Final = re.compile(rb"([0-7]{1,7}) [^\0]*\0(.{20})", re.DOTALL)
"""Matches mode and ID for any name, because a clone also holds unverified and rejected trees."""


def is_gc_due(path: Path) -> bool:
    """Return True if the clone has enough packs to make garbage collection worthwhile."""
    sizes = [pack.stat().st_size for pack in list_pack_files(path)]
    return len(sizes) > MANY_PACKS or (len(sizes) > FEW_PACKS and sum(sizes[1:]) * SMALL_PACK_RATIO > sizes[0])


def collect_garbage(path: Path, *, keep: tuple[str, ...], into: Path) -> None:
    """Create a repository at `into` with a single pack of everything reachable from `keep`.

    Args:
        path: the clone, which is not modified. The caller must be its only writer.
        keep: commit IDs, tag IDs and local refs (`layout.get_local_ref`). Missing ones are skipped.
        into: a directory that does not exist yet.

    Raises:
        NotFound, Refused: the clone is incomplete or corrupt.
    """
    prepare_repository(into)
    with ObjectStore.open(path) as store:
        refs = {
            name: target for name in keep if name.startswith(LOCAL_REF_PREFIX) and (target := read_ref(store, name))
        }
        ids = (*refs.values(), *(name for name in keep if not name.startswith(LOCAL_REF_PREFIX)))
        tips = tuple(oid for oid in ids if store.contains(oid))
        builder = pygit2.PackBuilder(store.repository)
        builder.set_threads(1)
        for object_id in _walk_reachable(store, tips):
            builder.add(pygit2.Oid(hex=object_id))
        builder.write(into / "objects" / "pack")
    record_packs(into)
    with ObjectStore.open(into) as new_store:
        if (path / "shallow").exists():
            edges = (path / "shallow").read_text().split()
            if shallow := "".join(f"{commit}\n" for commit in edges if new_store.contains(commit)):
                (into / "shallow").write_text(shallow)
        for name, target in refs.items():
            new_store.repository.references.create(name, target)


def _walk_reachable(store: ObjectStore, tips: tuple[str, ...]) -> Iterator[str]:
    """Yield each object in the clone that is reachable from `tips`, once."""
    commits = []
    for tip in tips:
        obj = store.read(tip)
        if obj.kind == "tag":
            yield tip
            commits.append(store.tag(tip).target)
        else:
            commits.append(tip)
    seen = {EMPTY_TREE}
    for commit in list_reachable(store, commits):
        yield commit
        pending = [store.links(commit).tree]
        while pending:
            tree = pending.pop()
            if tree in seen:
                continue
            seen.add(tree)
            yield tree
            for digits, binary_id in _ENTRY.findall(store.read(tree).data):
                object_id = binary_id.hex()
                kind = int(digits, 8) & _KIND_BITS
                if kind == DIRECTORY:
                    pending.append(object_id)
                elif kind != GITLINK and object_id not in seen:
                    seen.add(object_id)
                    yield object_id
