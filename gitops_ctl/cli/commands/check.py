"""`gitops-ctl check`: validate a checkout before it is pushed, without a cluster."""

import sys
from collections.abc import Iterable, Mapping, Sequence
from contextlib import chdir
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final

import click

from gitops_ctl.api.names import CONFIG_GROUP, DRIVER_BY_CONFIG_KIND, ICHOR_GROUP, WORKER_GROUP
from gitops_ctl.app.registry import register_domains
from gitops_ctl.cli.check_target import build_check_scope, open_repository
from gitops_ctl.cli.checkout_options import open_renderer
from gitops_ctl.cli.findings import OUTPUT_FORMATS, CheckResult, write_findings
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.scheduling.options import check_options
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Forbidden, Refused
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.documents.check.repository import (
    AcceptedVersion,
    CheckReport,
    CheckRequest,
    RenderReport,
)
from gitops_ctl.documents.diagnostic import sort_diagnostics
from gitops_ctl.documents.files.selection import is_document_name
from gitops_ctl.workflows.checkout.check import check_checkout, list_holds
from gitops_ctl.workflows.checkout.scope import CheckScope

if TYPE_CHECKING:
    from gitops_ctl.documents.document_set import DocumentSet

_NODES: Final = "/api/v1/nodes"
_CRDS: Final = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
_CRD_PAGE_SIZE: Final = 25
"""A single CRD can exceed a megabyte."""
_REFERENCES: Final = "gitops-ctl-topology-references"
"""The admission policy whose parameter object `--worker-namespace` replaces."""
_CROSS_FILE_KINDS: Final = frozenset(
    {
        GroupKind(WORKER_GROUP, "TopologySource"),
        GroupKind(CONFIG_GROUP, "NetworkControllerConfig"),
        GroupKind(ICHOR_GROUP, "TalosCluster"),
        GroupKind(ICHOR_GROUP, "TalosConfigPatch"),
    }
)
"""Kinds that are validated across files.

CiscoDevice is left out because the duplicate-chassis warning would read the whole fleet on every run. The pull request
check includes it.
"""


def change_directory(context: click.Context, _parameter: click.Parameter, directory: Path | None) -> None:
    """Change directory before the other options are parsed, so that their paths are relative to it, as in git."""
    if directory is not None:
        context.with_resource(chdir(directory))


@click.command()
@click.argument("paths", nargs=-1, metavar="[PATH]...")
@click.option(
    "-o",
    "--output",
    "form",
    type=click.Choice(OUTPUT_FORMATS),
    default=OUTPUT_FORMATS[0],
    show_default=True,
    help="Output format.",
)
@click.option(
    "--policies",
    multiple=True,
    type=click.Path(exists=True, path_type=Path),
    help="File or directory with admission policies. Repeatable.",
)
@click.option(
    "--against",
    metavar="REVISION",
    help="Accepted revision that admission policies and consent rules use as the old version. "
    "An object that the commits above it get held is an error, and not a warning.",
)
@click.option("--changed", is_flag=True, help="Report only problems in files that Git shows as changed.")
@click.option("--strict", is_flag=True, help="Treat warnings as errors.")
@click.option(
    "--nac-validate",
    is_flag=True,
    help="Also run the repository's nac-validate rules and schema. This runs Python code from the repository.",
)
@click.option(
    "--nodes",
    "nodes_file",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="Validate TopologySources against these Nodes (output of `kubectl get nodes -o yaml`).",
)
@click.option(
    "--cluster",
    is_flag=True,
    help="Read Nodes, and CRDs that the repository does not define, from the cluster.",
)
@click.option(
    "--kubeconfig",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="Kubeconfig for --cluster. Default: the checkout's cluster, KUBECONFIG or ~/.kube/config.",
)
@click.option("--context", help="Kubeconfig context.")
@check_options
@click.option(
    "-C",
    "_directory",
    is_eager=True,
    expose_value=False,
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    callback=change_directory,
    help="Run as if started in this directory.",
)
@click.option("--no-cache", is_flag=True, help="Ignore cached results and check every file.")
def check(  # noqa: PLR0913 - one parameter per option
    paths: tuple[str, ...],
    *,
    form: str,
    policies: tuple[Path, ...],
    against: str | None,
    changed: bool,
    strict: bool,
    nac_validate: bool,
    no_cache: bool,
    nodes_file: Path | None,
    cluster: bool,
    kubeconfig: Path | None,
    context: str | None,
    options: SchedulingOptions,
) -> int:
    """Validate the documents under each PATH (default: the current directory).

    If PATH names files, as in a pre-commit hook, the whole repository is read but only problems in those files are
    reported. `-` reads file names from stdin. Files that Git ignores are skipped unless you name them.

    A Sync with `spec.render` is rendered, and its output is validated in place of its input.

    Raw Network as Code data is resolved and validated, and its resolved files must be up to date. Without --nodes or
    --cluster, topology rules that need Nodes are skipped.

    Exit code: 0 if there are no errors, 1 otherwise.
    """
    if cluster and nodes_file is not None:
        raise click.UsageError("--nodes and --cluster are mutually exclusive")
    nodes, crds = _fetch_from_cluster(kubeconfig, context) if cluster else (_read_nodes(nodes_file), ())
    scope = build_check_scope(paths, changed=changed)
    request = CheckRequest(
        root=scope.root,
        directories=scope.directories,
        excluded=scope.excluded,
        policies=_list_policy_files(policies),
        cluster_crds=crds,
        accepted=_load_accepted(scope.root, against) if against else None,
        params={_REFERENCES: {"data": {"workerNamespace": options.worker_namespace}}},
        prepare=partial(register_domains, options, nodes=nodes),
        render=partial(_check_renders, scope, against),
        set_rule_kinds=_CROSS_FILE_KINDS,
        shared_rule_kinds=frozenset(GroupKind(CONFIG_GROUP, kind) for kind in DRIVER_BY_CONFIG_KIND),
    )
    try:
        with pause_gc():
            report = check_checkout(request, scope, use_cache=not no_cache, runs_rules=nac_validate)
    except OSError as error:
        raise Refused(
            f"cannot read the file: {error.strerror}", code=ErrorCode.USAGE, subject=str(error.filename)
        ) from error
    if held := list_holds(scope, against):
        report = replace(report, problems=sort_diagnostics([*report.problems, *held]))
    findings = _build_result(report, scope.root)
    write_findings(findings, form=form, stream=sys.stdout)
    return 1 if findings.errors or (strict and findings.problems) else 0


def _check_renders(
    scope: CheckScope, against: str | None, request: CheckRequest, sync_files: Sequence[str], crd_files: Sequence[str]
) -> RenderReport:
    from gitops_ctl.workflows.checkout.check_renders import check_renders  # noqa: PLC0415 - few repositories need it

    renderer = open_renderer(request.root)
    return check_renders(request, sync_files, crd_files, scope=scope, renderer=renderer, against=against)


def _build_result(report: CheckReport, root: Path) -> CheckResult:
    """Return the result of `check` to print. If `root` is below the current directory, paths are relative to that."""
    here = Path.cwd()
    prefix = f"{root.relative_to(here).as_posix()}/" if here in root.parents else ""
    return CheckResult(
        problems=tuple(replace(problem, file=prefix + problem.file) for problem in report.problems),
        files=report.files,
        documents=report.documents,
        hidden=tuple(prefix + path for path in report.hidden),
        server_only=report.server_only,
    )


def _list_policy_files(paths: Sequence[Path]) -> tuple[Path, ...]:
    policy_files: list[Path] = []
    for path in paths:
        files = sorted(item for item in path.rglob("*") if is_document_name(item.name)) if path.is_dir() else [path]
        if not files:
            raise click.BadParameter(f"no documents found in {path}", param_hint="--policies")
        policy_files.extend(files)
    return tuple(policy_files)


def _load_accepted(root: Path, revision: str) -> AcceptedVersion:
    """Return the documents of `revision`, which are read only if a policy needs them."""
    from gitops_ctl.core.repository.store import ObjectStore  # noqa: PLC0415
    from gitops_ctl.documents.revision_cache import load_per_sync  # noqa: PLC0415

    repository = open_repository(root)
    try:
        tree = str(repository.revparse_single(f"{revision}^{{tree}}").id)
    except (KeyError, ValueError) as error:
        raise click.BadParameter(f"revision {revision} not found", param_hint="--against") from error
    base = Path(repository.workdir).resolve()
    path = "" if base == root else root.relative_to(base).as_posix()

    def read() -> DocumentSet:
        with ObjectStore.open(Path(repository.path)) as store:
            return load_per_sync(store, tree=tree, root=path)

    return AcceptedVersion(tree, read)


Nodes = Mapping[str, Mapping[str, str]]
"""Labels by Node name."""


def _read_nodes(file: Path | None) -> Nodes | None:
    if file is None:
        return None
    from gitops_ctl.documents.kubectl_output import load_objects  # noqa: PLC0415

    return _index_labels(load_objects(file, kind="Node"))


def _fetch_from_cluster(kubeconfig: Path | None, context: str | None) -> tuple[Nodes | None, tuple[JsonObject, ...]]:
    """Return the labels of the cluster's Nodes by name, and its CRDs.

    A user who may list only one of the two gets a warning, and None for the Nodes or no CRDs. Forbidden is raised if
    neither can be listed.
    """
    # Only --cluster needs the client, which takes longer to import than a cached run takes.
    from gitops_ctl.cli.connection import ClusterTarget, connect, run_async  # noqa: PLC0415
    from gitops_ctl.kube.client import PAGE_SIZE  # noqa: PLC0415

    async def read() -> tuple[Nodes | None, tuple[JsonObject, ...]]:
        result: dict[str, Sequence[JsonObject]] = {}
        async with connect(ClusterTarget(kubeconfig, context, "")) as client:
            for path, size in ((_NODES, PAGE_SIZE), (_CRDS, _CRD_PAGE_SIZE)):
                try:
                    result[path] = (await client.collect(path, keep=_strip_status, page_size=size)).items
                except Forbidden as error:
                    if path == _CRDS and not result:
                        raise
                    echo(f"warning: skipped: {error.message}", err=True)
        return _index_labels(result[_NODES]) if _NODES in result else None, tuple(result.get(_CRDS, ()))

    return run_async(read())


def _strip_status(obj: JsonObject) -> JsonObject:
    return {name: value for name, value in obj.items() if name != "status"}


def _index_labels(objects: Iterable[JsonObject]) -> Nodes:
    from gitops_ctl.clusters.scheduling.selectors import get_labels  # noqa: PLC0415

    return {get_str(obj, "metadata", "name"): get_labels(obj) for obj in objects}
