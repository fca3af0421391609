"""Finds encryption types that a checkout has changed beside `(on device)`, for `check`."""

from collections.abc import Collection, Iterator
from contextlib import suppress
from pathlib import Path

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.nac.model import KEPT_SECRET


def check_kept_types(root: Path, config_files: Collection[str]) -> Iterator[Diagnostic]:
    """Yield a warning for each such change that is not pushed yet; without an upstream branch, not committed yet."""
    base, changed = _list_changed_files(root) if config_files else ("", [])
    for path in sorted(set(changed).intersection(config_files)):
        if KEPT_SECRET.encode() in (content := (root / path).read_bytes()):
            yield from _compare_file(path, run_git("show", f"{base}:./{path}", directory=root).encode(), content)


def _list_changed_files(root: Path) -> tuple[str, list[str]]:
    """Return the commit to compare with, and the files in which a line about a type differs from it."""
    for revision in ("@{upstream}", "HEAD") if (root / ".git").exists() else ():
        with suppress(Refused):  # there is no upstream branch, or no commit yet
            base = run_git("merge-base", revision, "HEAD", directory=root)
            options = ("--name-only", "-z", "--no-textconv", "--diff-filter=M", "-Gencryption|type")
            return base, run_git("-c", "core.fsmonitor=", "diff", *options, base, "--", directory=root).split("\0")
    return "", []


def _compare_file(path: str, before: bytes, after: bytes) -> Iterator[Diagnostic]:
    # The mapping tables take longer to import than a cached run takes.
    from gitops_ctl.devices.config.explain.device_diff import find_ignored_types  # noqa: PLC0415
    from gitops_ctl.devices.config.explain.device_spec import read_device_spec  # noqa: PLC0415
    from gitops_ctl.documents.loader import load  # noqa: PLC0415
    from gitops_ctl.documents.shape import ObjectDiagnostic  # noqa: PLC0415

    earlier = {document.id: document.tree for document in load(before, file=path).documents}
    for document in load(after, file=path).documents:
        if document.id.kind in DRIVER_BY_CONFIG_KIND and document.id in earlier:
            for found in find_ignored_types(read_device_spec(earlier[document.id]), read_device_spec(document.tree)):
                pointer = f"/spec/source/inline{found.pointer}"
                yield document.to_diagnostic(
                    ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, found.message, pointer, found.hint, "warning")
                )
