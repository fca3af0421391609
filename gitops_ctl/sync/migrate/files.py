"""Plan and write the files of a migration. A file that a person wrote or edited is changed only on request."""

import enum
import hashlib
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final

import yaml

from gitops_ctl.api.names import ANNOTATION_APPLY, OWN_GROUPS
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.system.private_file import replace_file
from gitops_ctl.documents.check.sync_paths import SYNC
from gitops_ctl.documents.dumper import DocumentDumper
from gitops_ctl.documents.files.ignore import IGNORE_FILE, parse_ignore
from gitops_ctl.documents.files.renderers import list_parents
from gitops_ctl.sync.migrate.checkout import MigrationCheckout
from gitops_ctl.sync.migrate.model import (
    PLUGIN_DIRECTORY,
    ClusterMigration,
    MigrateOptions,
    SyncDraft,
    identify,
    is_tool_kind,
)
from gitops_ctl.sync.render.plugins import PLUGIN_KIND

PENDING_SUFFIX: Final = ".pending"
"""The suffix of an incomplete Sync's file. Nothing reads such a file, so the Sync is never applied."""

_HEADER: Final = "# Written by gitops-ctl migrate, which leaves this file alone once it is edited. Checksum: "
_OWN_KIND: Final = re.compile(rf"apiVersion\W+({'|'.join(map(re.escape, sorted(OWN_GROUPS)))})/".encode())


class FileAction(enum.StrEnum):
    """What happens to a file."""

    CREATE = "create"
    UPDATE = "update"
    DELETE = "delete"
    SAME = "same"
    KEPT = "kept"
    """It differs from what the migration would write, but a person wrote or edited it."""


@dataclass(frozen=True, slots=True)
class FileChange:
    """What a migration does to one file, and the content that it would write."""

    path: str
    action: FileAction
    content: str = ""


def _format_documents(documents: Sequence[JsonObject], *, comment: str) -> str:
    line = " ".join(comment.split())  # a name may contain a line break
    return _add_header(f"# {line}\n{yaml.dump_all(documents, Dumper=DocumentDumper, sort_keys=False, width=120)}")


def format_generated(draft: SyncDraft, objects: Sequence[JsonObject]) -> tuple[str, str]:
    """Return the path and the text of the file with a draft's generated objects."""
    return f"{draft.spec['path']}/objects.yaml", _format_documents(objects, comment=f"Generated from {draft.origin}.")


def _add_header(body: str) -> str:
    return f"{_HEADER}{hashlib.sha256(body.encode()).hexdigest()[:12]}\n{body}"


def _is_unedited(text: str) -> bool:
    return text == _add_header(text.partition("\n")[2])


def _read(path: Path) -> str | None:
    """Return a file's text with Unix line ends. Return None if it is missing, and an empty string for a symlink."""
    if path.is_symlink():
        return ""
    return path.read_text(encoding="utf-8-sig", errors="replace") if path.exists() else None


def plan_files(
    checkout: MigrationCheckout, clusters: Sequence[ClusterMigration], *, options: MigrateOptions, force: bool
) -> list[FileChange]:
    """Return the changes that a migration makes to Sync manifests, plugin definitions and ignore files.

    Nothing is written. A file that a person wrote or edited is planned as KEPT, unless `force` is set.
    """
    changes: list[FileChange] = []
    for cluster in clusters:
        wanted = dict(_build_cluster_files(cluster, options))
        existing = (
            path.relative_to(checkout.root).as_posix() for path in (checkout.root / cluster.directory).glob("*.yaml*")
        )
        for path in sorted({*wanted, *existing}):
            change = _plan_sync_file(checkout.root, path, wanted, force=force)
            changes += [change] if change is not None else []
    plugins = dict(_build_plugin_files(clusters, options))
    changes += filter(None, (_plan_sync_file(checkout.root, path, plugins, force=force) for path in plugins))
    reads_root = any(cluster.reads_root for cluster in clusters)
    ignored = {"": [f"/{options.output}/"] if reads_root else _list_foreign_paths(checkout, output=options.output)}
    ignored[""] += [f"/{options.output}/{PLUGIN_DIRECTORY}/"] if plugins else []
    for draft in (draft for cluster in clusters for draft in cluster.drafts if draft.ignored):
        ignored.setdefault(str(draft.spec.get("path", "")), []).extend(draft.ignored)
    planned = (
        _plan_ignore_file(checkout.root, path, lines, force=force) for path, lines in sorted(ignored.items()) if lines
    )
    return [*changes, *planned]


def _build_plugin_files(clusters: Sequence[ClusterMigration], options: MigrateOptions) -> Iterator[tuple[str, str]]:
    used = {get_str(draft.spec, "render", "plugin", "name") for cluster in clusters for draft in cluster.drafts}
    for name in sorted(used & options.plugin_definitions.keys()):
        spec = {key: value for key, value in options.plugin_definitions[name].items() if key not in ("name", "version")}
        document: JsonObject = {
            "apiVersion": "argoproj.io/v1alpha1",
            "kind": PLUGIN_KIND,
            "metadata": {"name": name},
            "spec": spec,
        }
        comment = "For the operator to review and install. Nothing runs it from here."
        yield f"{options.output}/{PLUGIN_DIRECTORY}/{name}.yaml", _format_documents([document], comment=comment)


def _build_cluster_files(cluster: ClusterMigration, options: MigrateOptions) -> Iterator[tuple[str, str]]:
    for draft in cluster.drafts:
        path = f"{cluster.directory}/{draft.name}.yaml{PENDING_SUFFIX if draft.is_blocked else ''}"
        document = draft.build_document(namespace=options.namespace)
        yield path, _format_documents([document], comment=f"Replaces {draft.origin}.")
        if draft.generated:
            yield format_generated(
                draft, [obj for obj in draft.generated if not is_tool_kind(identify(obj).group_kind)]
            )
    # `check` learns from this document that the same names in another cluster's directory are other objects.
    root = SyncDraft(
        options.source, ObjectId(*SYNC, options.namespace, options.source), "", 0, options.build_common_spec()
    )
    root.spec["path"] = cluster.directory
    comment = "The Sync that `gitops-ctl bootstrap` creates. It applies this directory."
    yield (
        f"{cluster.directory}/_root.yaml",
        _format_documents([root.build_document(namespace=options.namespace)], comment=comment),
    )
    annotations = {ANNOTATION_APPLY: "IfNotPresent"}
    namespaces: list[JsonObject] = [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "annotations": annotations}}
        for name in cluster.namespaces
    ]
    if namespaces:
        comment = "The namespaces that the former tool created without a manifest."
        yield f"{cluster.directory}/_namespaces.yaml", _format_documents(namespaces, comment=comment)


def _plan_sync_file(root: Path, path: str, wanted: Mapping[str, str], *, force: bool) -> FileChange | None:
    old = _read(root / path)
    new = wanted.get(path)
    if new is None:
        # An active Sync is never deleted, which would stop or prune it. Neither is a file of the user.
        is_stale = path.endswith(PENDING_SUFFIX) and _is_unedited(old or "")
        return FileChange(path, FileAction.DELETE) if is_stale else None
    if path.endswith(PENDING_SUFFIX) and (root / path.removesuffix(PENDING_SUFFIX)).exists():
        return FileChange(path.removesuffix(PENDING_SUFFIX), FileAction.KEPT)
    if old is None or old == new:
        return FileChange(path, FileAction.CREATE if old is None else FileAction.SAME, new)
    return FileChange(path, FileAction.UPDATE if force or _is_unedited(old) else FileAction.KEPT, new)


def _plan_ignore_file(root: Path, directory: str, patterns: Sequence[str], *, force: bool) -> FileChange:
    """Plan adding the missing `patterns` to a directory's ignore file. Its existing lines always stay.

    A file that a person wrote or edited is extended only with `force`.
    """
    path = f"{directory}/{IGNORE_FILE}".lstrip("/")
    lines = list(dict.fromkeys(patterns))
    old = _read(root / path)
    if old is None or _is_unedited(old):
        kept = (old or "").splitlines()[1:]
        new = _add_header("".join(f"{line}\n" for line in dict.fromkeys([*kept, *lines])))
        return FileChange(
            path, FileAction.CREATE if old is None else FileAction.SAME if old == new else FileAction.UPDATE, new
        )
    rules = parse_ignore(old.encode(), directory="")
    missing = [line for line in lines if not rules.is_ignored(line.strip("/"), is_directory=line.endswith("/"))]
    new = "".join(f"{line}\n" for line in [*old.splitlines(), *missing])
    return FileChange(path, FileAction.SAME if not missing else FileAction.UPDATE if force else FileAction.KEPT, new)


def _list_foreign_paths(checkout: MigrationCheckout, *, output: str) -> list[str]:
    """Return ignore patterns that hide from `check` all but gitops-ctl's own documents and their directories.

    A Sync still reads its path.
    """
    own = [file for file in checkout.files if _OWN_KIND.search(checkout.read(file))]
    visible = {*own, *(parent for file in (*own, f"{output}/") for parent in list_parents(file))}
    beside_own = {file.rpartition("/")[0] for file in own} - {""}
    files = (entry.path for entry in checkout.entries if beside_own.isdisjoint(list_parents(entry.path)))
    return build_ignore_patterns(files, visible=visible)


def build_ignore_patterns(files: Iterable[str], *, visible: Collection[str]) -> list[str]:
    """Return ignore patterns for `files`, each naming a file's outermost ancestor, or itself, that is not `visible`.

    Names that start with a dot get no pattern, because they are hidden anyway.
    """
    patterns: dict[str, None] = {}
    for file in files:
        hidden = next((path for path in (*list_parents(file)[1:], file) if path not in visible), "")
        if hidden and not hidden.rpartition("/")[2].startswith("."):
            escaped = re.sub(r"([*?\[\\])", r"\\\1", hidden)
            patterns[f"/{escaped}{'' if hidden == file else '/'}"] = None
    return list(patterns)


def write_files(root: Path, changes: Sequence[FileChange]) -> None:
    """Carry out the changes. Each file is replaced as a whole, so an interruption leaves none half written."""
    for change in changes:
        path = root / change.path
        if change.action is FileAction.DELETE:
            path.unlink()
        elif change.action in (FileAction.CREATE, FileAction.UPDATE):
            path.parent.mkdir(parents=True, exist_ok=True)
            replace_file(path, change.content.encode())
