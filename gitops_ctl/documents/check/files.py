"""Validate files and produce per-file reports, using one process per core for large repositories.

Parsing YAML holds the GIL, so threads would not help.
"""

import os
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, closing, nullcontext
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.names import ANNOTATION_NAC_SOURCE, POLICY_PATH
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.libraries import CEL_LIBRARY
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.documents.check.cache import digest_file
from gitops_ctl.documents.check.file_report import FileReport
from gitops_ctl.documents.check.per_sync import PerSyncChecker
from gitops_ctl.documents.check.sync_paths import OldVersions, SyncPathIndex
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document, Loaded, load
from gitops_ctl.documents.rules.document_rules import CONSENT_DIRECTORY
from gitops_ctl.documents.rules.references import ReferenceNode, collect_references
from gitops_ctl.documents.shape import GIT_ONLY_KINDS, POLICY_KINDS
from gitops_ctl.documents.sops.marking import add_encrypted_secrets

if TYPE_CHECKING:
    from gitops_ctl.documents.cel.policy_sandbox import PolicySandbox

_TRUST_REPORT_TTL_S: Final = 3600
"""How long a trust policy's report is cached. Its keys can expire, but validating it on every run would be slow."""

_MIN_FILES_FOR_POOL: Final = 400
_CHUNKS_PER_PROCESS: Final = 4


@dataclass(frozen=True, slots=True)
class CheckInputs:
    """Everything that validation needs besides the files. It is pickled for the worker processes.

    Attributes:
        crds: the CRDs in files that are not ignored.
        fallback_crds: the CRDs in ignored files, followed by those of a cluster.
        policies: admission policies and their bindings.
        params: parameter objects that are available offline, by policy name.
        accepted: the accepted version of each object.
    """

    root: Path
    sync_paths: SyncPathIndex
    crds: tuple[Document, ...] = ()
    fallback_crds: tuple[Document, ...] = ()
    policies: tuple[JsonObject, ...] = ()
    params: Mapping[str, JsonObject] = field(default_factory=dict)
    accepted: OldVersions | None = None


def check_files(paths: Sequence[str], inputs: CheckInputs, *, processes: int | None = None) -> list[FileReport]:
    """Parse and validate each file under `inputs.root`, and return their reports in the order of `paths`.

    Many files are spread over `processes` processes, by default one for each core.

    Raises:
        OSError: a file cannot be read.
        Refused: a policy cannot be compiled (code RULE).
    """
    count = processes if processes is not None else _count_processes()
    if count < 2 or len(paths) < _MIN_FILES_FOR_POOL:
        return _check_chunk(paths, inputs)

    # The check of their data reads resolved files again. That is cheap only in the process that has seen them.
    resolved = [path for path in paths if ANNOTATION_NAC_SOURCE.encode() in (inputs.root / path).read_bytes()]
    reports = {report.path: report for report in _check_chunk(resolved, inputs)} if resolved else {}
    others = [path for path in paths if path not in reports]
    rest = _check_in_pool(others, inputs, count) if len(others) >= _MIN_FILES_FOR_POOL else _check_chunk(others, inputs)
    reports |= {report.path: report for report in rest}
    return [reports[path] for path in paths]


def _check_in_pool(paths: Sequence[str], inputs: CheckInputs, count: int) -> list[FileReport]:
    size = -(-len(paths) // (count * _CHUNKS_PER_PROCESS))
    chunks = [paths[start : start + size] for start in range(0, len(paths), size)]
    # Most runs check only a few files, and importing these modules takes as long as checking ten.
    import multiprocessing  # noqa: PLC0415
    from concurrent.futures import ProcessPoolExecutor  # noqa: PLC0415

    # Forked children inherit the modules and schemas. The CLI has no threads at this point.
    with ProcessPoolExecutor(count, mp_context=multiprocessing.get_context("fork")) as pool:
        futures = [pool.submit(_check_chunk, chunk, inputs) for chunk in chunks]
        return [report for future in futures for report in future.result()]


def _count_processes() -> int:
    """Return the number of usable cores on Linux, and 1 elsewhere: on macOS, system libraries may crash in a fork."""
    return len(os.sched_getaffinity(0)) if sys.platform == "linux" else 1


def _check_chunk(paths: Sequence[str], inputs: CheckInputs) -> list[FileReport]:
    with (
        pause_gc(),
        open_policy_sandbox(inputs.policies, inputs.params) as sandbox,
        closing(
            PerSyncChecker(inputs.sync_paths, crds=inputs.crds, fallback_crds=inputs.fallback_crds, policies=sandbox)
        ) as checker,
    ):
        reports = []
        for path in paths:
            timeouts = sandbox.timeouts if sandbox else 0
            report = _check_file(path, checker, inputs)
            reports.append(report._replace(ttl_s=0) if sandbox and sandbox.timeouts > timeouts else report)
        return reports


def open_policy_sandbox(
    policies: Sequence[JsonObject], params: Mapping[str, JsonObject]
) -> AbstractContextManager[PolicySandbox | None]:
    """Return a context with the sandbox that evaluates the result of `load_policies`, or with None if that is empty."""
    if not policies:
        return nullcontext()
    # Import CEL only if there are policies.
    from gitops_ctl.documents.cel.policy_sandbox import PolicySandbox  # noqa: PLC0415

    return PolicySandbox(policies, params=params)


def _check_file(path: str, checker: PerSyncChecker, inputs: CheckInputs) -> FileReport:
    data = (inputs.root / path).read_bytes()
    loaded = load(data, file=path)
    if inputs.sync_paths.is_decrypted(path):
        loaded = add_encrypted_secrets(loaded, lambda: data)
    problems = list(loaded.problems)
    checker.server_only.clear()
    for document in loaded.documents:
        problems.extend(checker.check(document, before=inputs.accepted.find(document) if inputs.accepted else None))
    if not any(problem.is_error for problem in problems):
        problems.extend(_check_control_file(path, loaded))
    applied = [document for document in loaded.documents if document.id.group_kind not in GIT_ONLY_KINDS]
    return FileReport(
        path=path,
        digest=digest_file(data),
        problems=tuple(problems),
        nodes=tuple(ReferenceNode(document.id, collect_references(document.tree)) for document in applied),
        lines=tuple(document.line for document in applied),
        documents=len(loaded.documents),
        ttl_s=_TRUST_REPORT_TTL_S if any(document.id.kind == "TrustPolicy" for document in loaded.documents) else None,
        is_data=loaded.is_data,
        server_only=tuple(sorted(checker.server_only)),
    )


def _check_control_file(path: str, loaded: Loaded) -> Iterator[Diagnostic]:
    """Check that the trust policy and consent files, which are looked up by path, contain the right kinds."""
    kinds = [document.id.kind for document in loaded.documents if document.id.group_kind in GIT_ONLY_KINDS]
    content = ", ".join(document.id.kind for document in loaded.documents[:5]) or "no document"
    is_consent_file = path.startswith(f"{CONSENT_DIRECTORY}/")
    if path == POLICY_PATH and (kinds != ["TrustPolicy"] or len(loaded.documents) > 1):
        message = f"the file must contain exactly one TrustPolicy but contains {content}: its commit would be rejected"
        yield Diagnostic(ErrorCode.POLICY_INVALID, message, path, 1, 1, hint="restore the policy from Git")
    elif is_consent_file and "Consent" not in kinds:
        hint = "regenerate it with `gitops-ctl consent`, or delete it"
        yield Diagnostic(ErrorCode.MISPLACED, "the file contains no Consent", path, 1, 1, hint=hint, severity="warning")
    elif is_consent_file and kinds == ["Consent"] and loaded.documents[-1].id.kind != "Consent":
        # The rule for single documents reports a Consent that follows another document, but cannot see what follows it.
        message = f"a Consent must be the only document in its file, but the file contains {content}"
        yield Diagnostic(ErrorCode.MISPLACED, message, path, 1, 1, hint="move the other documents out of the file")


def to_crd_document(obj: JsonObject) -> Document:
    """Wrap a CRD that was read from a cluster as a document."""
    declared: JsonObject = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": get_str(obj, "metadata", "name")},
        "spec": get_object(obj, "spec"),
    }
    name = ObjectId.from_object(declared)
    gvk = GroupVersionKind.from_object(declared)
    return Document(file="", index=1, line=1, blob="", tree=declared, id=name, gvk=gvk)


def load_crds(root: Path, paths: Iterable[str]) -> tuple[Document, ...]:
    """Load the CRDs in these files."""
    files = [load((root / path).read_bytes(), file=path) for path in paths]
    return tuple(
        document for loaded in files for document in loaded.documents if document.id.kind == "CustomResourceDefinition"
    )


def load_policies(paths: Sequence[Path]) -> tuple[JsonObject, ...]:
    """Load the admission policies and bindings in these files.

    Raises:
        OSError: a file cannot be read.
        Refused: a file is invalid, none of the files contains a policy, or the CEL library is missing.
    """
    if paths:
        CEL_LIBRARY.require("the check of admission policies", subject=str(paths[0]))

    objects: list[JsonObject] = []
    for path in paths:
        loaded = load(path.read_bytes(), file=path.name)
        for problem in loaded.problems:
            if problem.is_error:
                raise Refused(problem.message, code=problem.code, subject=f"{path}:{problem.line}", hint=problem.advice)
        objects.extend(document.tree for document in loaded.documents if document.id.group_kind in POLICY_KINDS)
    if paths and not any(obj["kind"] == "ValidatingAdmissionPolicy" for obj in objects):
        hint = "pass a file or directory that contains admission policies"
        raise Refused("there is no ValidatingAdmissionPolicy", code=ErrorCode.USAGE, subject=str(paths[0]), hint=hint)
    return tuple(objects)
