"""The part of `gitops-ctl check` for Syncs that render or decrypt."""

import os
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.threads import ThreadPool
from gitops_ctl.documents.check.files import load_crds, load_policies, open_policy_sandbox, to_crd_document
from gitops_ctl.documents.check.repository import CheckRequest, RenderReport
from gitops_ctl.documents.check.sync_paths import find_sync_paths
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document, load
from gitops_ctl.documents.schemas.catalog import is_crd
from gitops_ctl.sync.render.checkout import CheckoutRenderer
from gitops_ctl.sync.render.checks import SyncOutput, check_outputs, list_rendered_files
from gitops_ctl.sync.render.declared import DeclaredSync, list_declared_syncs
from gitops_ctl.workflows.checkout.render_holds import predict_holds
from gitops_ctl.workflows.checkout.scope import CheckScope


def check_renders(
    request: CheckRequest,
    sync_files: Sequence[str],
    crd_files: Sequence[str],
    *,
    scope: CheckScope,
    renderer: CheckoutRenderer,
    against: str | None = None,
) -> RenderReport:
    """Render the Syncs in `sync_files`, validate their objects, and predict which of them the manager would hold.

    A diagnostic is reported if its file, or an input of its Sync, is in scope; the errors of a failed render always
    are. `crd_files` supply schemas. Holds caused by the commits after the revision `against` are errors, and others
    warnings.
    """
    documents = [item for file in sync_files for item in load((request.root / file).read_bytes(), file=file).documents]
    declared = list(list_declared_syncs(documents))
    syncs = [item for item in declared if item.sync.spec.render is not None]
    with ThreadPool(os.cpu_count()) as pool:
        outputs = list(pool.map(renderer.render_declared, syncs))
    if request.prepare is not None:
        request.prepare()
    crds = [*load_crds(request.root, crd_files), *map(to_crd_document, request.cluster_crds)]
    policies = load_policies(request.policies)
    server_only: set[str] = set()
    with open_policy_sandbox(policies, request.params) as sandbox:
        checked = check_outputs(outputs, crds=crds, server_only=server_only, policies=sandbox)
        problems = [problem for output, problem in checked if _is_shown(problem, output, scope)]
    decrypting = [SyncOutput(item) for item in declared if item.sync.spec.decryption and not item.sync.spec.render]
    holds = _predict_holds(request.root, [*outputs, *decrypting], renderer, against)
    problems += (problem for output, problem in holds if _is_shown(problem, output, scope))
    inputs = (file for output in outputs if output.rendered for file in output.rendered.inputs.files)
    files = list_rendered_files(syncs, inputs)
    rendered = [document for output in outputs for document in output.documents]
    return RenderReport(
        files=replace(files, directories=files.directories | _list_invalid_paths(documents, syncs)),
        problems=tuple(problems),
        objects=tuple(document.id for document in rendered),
        crds=tuple(document.tree for document in rendered if is_crd(document)),
        server_only=frozenset(server_only),
    )


def _predict_holds(
    root: Path, outputs: Sequence[SyncOutput], renderer: CheckoutRenderer, against: str | None
) -> Sequence[tuple[SyncOutput, Diagnostic]]:
    if not (root / POLICY_PATH).is_file():
        return ()
    return predict_holds(root, outputs, renderer=renderer, against=against)


def _list_invalid_paths(documents: Sequence[Document], valid: Sequence[DeclaredSync]) -> set[str]:
    """Return the directories of the Syncs that render but are invalid.

    Their files are not checked as plain documents, because those errors would bury the one in the Sync.
    """
    invalid = set(documents).difference(item.document for item in valid)
    return {path.directory for path in find_sync_paths(invalid) if path.renders and path.directory}


def _is_shown(problem: Diagnostic, output: SyncOutput, scope: CheckScope) -> bool:
    """Return True if a problem is in scope, by its own file or by an input of the render.

    The inputs of a failed render are not known, so its errors are always shown.
    """
    if output.rendered is None:
        return problem.is_error or scope.shows(problem.file)
    return any(map(scope.shows, (problem.file, *output.rendered.inputs.files)))
