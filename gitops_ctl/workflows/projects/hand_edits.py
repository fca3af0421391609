"""Tells an uncommitted hand edit of a resolved file from a configuration that was resolved from earlier data.

The file has no digest of its own content, because any two changes would conflict in that line. The digests of what was
written to a checkout are kept in the user's cache instead. Without the cache, more files count as edited, never fewer.
"""

from collections.abc import Collection, Iterable
from pathlib import Path
from typing import Final

from gitops_ctl.core.json_value import get_str
from gitops_ctl.documents.check.cache import CheckCache
from gitops_ctl.documents.loader import load
from gitops_ctl.documents.nac.export import ExportPlan, digest_content

_MAX_DIGESTS: Final = 20_000


def record_written(checkout: Path, plan: ExportPlan) -> None:
    """Remember the configurations that `plan` has written to a checkout."""
    paths = plan.created.keys() | plan.changed.keys()
    if digests := [digest_content(obj) for path, obj in plan.documents.values() if path in paths]:
        _open_record(checkout).save([*load_written(checkout), *digests][-_MAX_DIGESTS:])


def load_written(checkout: Path) -> list[str]:
    """Return the digests of the configurations that were last written to a checkout, oldest first."""
    return _open_record(checkout).load_as(list[str]) or []


def _open_record(checkout: Path) -> CheckCache:
    return CheckCache(checkout.resolve(), scope="\0written")


def is_edited_by_hand(data: bytes, *, written: Collection[str], versions: Iterable[bytes]) -> bool:
    """Return True if the configuration in a resolved file is neither in `written` nor that of one of `versions`."""
    for document in load(data, file="").documents:
        digest = digest_content(document.tree)
        if digest in written or digest == get_str(document.tree, "spec", "modelSource", "digest"):
            continue
        others = (other for version in versions for other in load(version, file="").documents)
        if all(digest_content(other.tree) != digest for other in others):
            return True
    return False
