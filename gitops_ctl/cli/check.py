"""`gitops-ctl check`: everything that is wrong in a checkout, before the push and without a cluster (gitops.md, section 5.1)."""

import sys
from collections.abc import Iterable, Mapping, Sequence
from contextlib import chdir
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final

import click

from gitops_ctl.api.names import CONFIG_GROUP, WORKER_GROUP
from gitops_ctl.cli.checktarget import Scope, open_repository, target_of
from gitops_ctl.cli.findings import FORMS, Findings, write_findings
from gitops_ctl.cli.topology.options import check_options
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.collector import pause_collector
from gitops_ctl.core.errors import Forbidden, Refused
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.jsonvalue import JsonObject, text_at
from gitops_ctl.documents.checkcache import CheckCache
from gitops_ctl.documents.problem import Problem, in_reading_order
from gitops_ctl.documents.repository import Accepted, CheckRequest, check_repository
from gitops_ctl.documents.tree import is_document_name
from gitops_ctl.scheduling.options import Options

if TYPE_CHECKING:
    from gitops_ctl.documents.collection import DocumentSet

_NODES: Final = "/api/v1/nodes"
_CRDS: Final = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
_CRDS_A_PAGE: Final = 25
"""One may be a megabyte and more."""
_REFERENCES: Final = "gitops-ctl-topology-references"
"""The admission policy whose parameter object `--worker-namespace` stands for."""
_ABOUT: Final = frozenset({GroupKind(WORKER_GROUP, "TopologySource")})
"""Not CiscoDevice: the warning about two devices with one chassis would read a whole fleet at each run; a pull request gets it."""


def in_folder(context: click.Context, _parameter: click.Parameter, folder: Path | None) -> None:
    """Go there for the time of the command, before other options are read: their paths begin there too, as with git."""
    if folder is not None:
        context.with_resource(chdir(folder))


@click.command()
@click.argument("paths", nargs=-1, metavar="[PATH]...")
@click.option(
    "-o", "--output", "form", type=click.Choice(FORMS), default=FORMS[0], show_default=True, help="Form of output."
)
@click.option(
    "--policies",
    multiple=True,
    type=click.Path(exists=True, path_type=Path),
    help="File or folder with admission policies; may be repeated.",
)
@click.option(
    "--against",
    metavar="REVISION",
    help="Accepted revision, which policies and rules of consent see as the old version.",
)
@click.option("--changed", is_flag=True, help="Only findings in files that Git shows as changed.")
@click.option("--strict", is_flag=True, help="Warnings fail too.")
@click.option(
    "--nodes",
    "nodes_file",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="Judge TopologySources by these Nodes: the output of `kubectl get nodes -o yaml`.",
)
@click.option(
    "--cluster",
    is_flag=True,
    help="Ask the cluster for the kinds that the repository does not define, and for the Nodes that TopologySources are judged by.",
)
@click.option(
    "--kubeconfig",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="Of that cluster; KUBECONFIG or ~/.kube/config when left out.",
)
@click.option("--context", help="Context of the kubeconfig.")
@check_options
@click.option(
    "-C",
    "_directory",
    is_eager=True,
    expose_value=False,
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    callback=in_folder,
    help="Run as if started in this folder.",
)
@click.option("--no-cache", is_flag=True, help="Check every file, also those that are known.")
def check(  # noqa: PLR0913 - one parameter for each option
    paths: tuple[str, ...],
    *,
    form: str,
    policies: tuple[Path, ...],
    against: str | None,
    changed: bool,
    strict: bool,
    no_cache: bool,
    nodes_file: Path | None,
    cluster: bool,
    kubeconfig: Path | None,
    context: str | None,
    options: Options,
) -> int:
    """Check the documents below each PATH (default: this folder).

    Given files, as a pre-commit hook does, the whole repository is read and findings in these files are shown; `-` reads
    the names from stdin.  What Git ignores is left out unless it is named.  Exit code 0: nothing wrong, or warnings only; 1: errors.

    Raw Network as Code data is resolved and validated, and its resolved files must be up to date.

    Without Nodes, inventories are judged as far as they can be without a cluster.
    """
    if cluster and nodes_file is not None:
        raise click.UsageError("--nodes and --cluster exclude each other")
    nodes, crds = _of_cluster(kubeconfig, context) if cluster else (_nodes_in(nodes_file), ())
    target = target_of(paths, changed=changed)
    request = CheckRequest(
        root=target.root,
        folders=target.folders,
        without=target.without,
        policies=_policy_files(policies),
        cluster_crds=crds,
        accepted=_accepted(target.root, against) if against else None,
        params={_REFERENCES: {"data": {"workerNamespace": options.worker_namespace}}},
        prepare=partial(_register_rules, options, nodes),
        about=_ABOUT,
        about_shared=frozenset({GroupKind(CONFIG_GROUP, "IOSXEConfig")}),
    )
    try:
        with pause_collector():
            findings = _find_problems(request, target, use_cache=not no_cache)
    except OSError as error:
        raise Refused(f"cannot be read: {error.strerror}", code=ErrorCode.USAGE, subject=str(error.filename)) from error
    write_findings(findings, form=form, stream=sys.stdout)
    return 1 if findings.errors or (strict and findings.problems) else 0


def _find_problems(request: CheckRequest, target: Scope, *, use_cache: bool) -> Findings:
    """Check, and return the findings with paths as the person sees them from the current folder."""
    cache = CheckCache(target.root, scope="\0".join(target.folders)) if use_cache else None
    report = check_repository(request, cache=cache)
    shown: Sequence[Problem] = [one for one in report.problems if target.shows(one.file)]
    if report.data_files or report.config_files:
        from gitops_ctl.cli.checknac import check_raw_data  # noqa: PLC0415

        shown = in_reading_order([*shown, *check_raw_data(target, report, use_cache=use_cache)])
    prefix = _prefix(target.root)
    return Findings(
        problems=tuple(replace(one, file=prefix + one.file) for one in shown),
        files=report.files,
        documents=report.documents,
        hidden=tuple(prefix + path for path in report.hidden),
        server_only=report.server_only,
    )


def _prefix(root: Path) -> str:
    """From the current folder to the root; nothing when that would lead upwards."""
    here = Path.cwd()
    return f"{root.relative_to(here).as_posix()}/" if here in root.parents else ""


def _policy_files(paths: Sequence[Path]) -> tuple[Path, ...]:
    found: list[Path] = []
    for path in paths:
        files = sorted(one for one in path.rglob("*") if is_document_name(one.name)) if path.is_dir() else [path]
        if not files:
            raise click.BadParameter(f"there is no document in {path}", param_hint="--policies")
        found.extend(files)
    return tuple(found)


def _accepted(root: Path, revision: str) -> Accepted:
    """The documents of a revision, read when a policy needs them."""
    from gitops_ctl.documents.index import load_by_unit  # noqa: PLC0415
    from gitops_ctl.git.store import ObjectStore  # noqa: PLC0415

    repository = open_repository(root)
    try:
        tree = str(repository.revparse_single(f"{revision}^{{tree}}").id)
    except (KeyError, ValueError) as error:
        raise click.BadParameter(f"there is no revision {revision}", param_hint="--against") from error
    base = Path(repository.workdir).resolve()
    path = "" if base == root else root.relative_to(base).as_posix()

    def read() -> "DocumentSet":
        with ObjectStore.open(Path(repository.path)) as store:
            return load_by_unit(store, tree=tree, root=path)

    return Accepted(tree, read)


Nodes = Mapping[str, Mapping[str, str]]
"""Labels by name."""


def _nodes_in(file: Path | None) -> Nodes | None:
    """None when Nodes are not asked for."""
    if file is None:
        return None
    from gitops_ctl.cli.topology.files import objects_in  # noqa: PLC0415

    return _by_name(objects_in(file, kind="Node"))


def _of_cluster(kubeconfig: Path | None, context: str | None) -> tuple[Nodes | None, tuple[JsonObject, ...]]:
    """Its Nodes and its CustomResourceDefinitions; a user who may list only one of them is warned."""
    # A cluster is asked by this option alone, and its client takes longer to load than a run takes.
    from gitops_ctl.cli.connection import Target, connected, run_async  # noqa: PLC0415
    from gitops_ctl.cli.output import say  # noqa: PLC0415
    from gitops_ctl.kube.transport import PAGE_SIZE  # noqa: PLC0415

    async def read() -> tuple[Nodes | None, tuple[JsonObject, ...]]:
        found: dict[str, Sequence[JsonObject]] = {}
        async with connected(Target(kubeconfig, context, "")) as client:
            for path, size in ((_NODES, PAGE_SIZE), (_CRDS, _CRDS_A_PAGE)):
                try:
                    found[path] = (await client.collect(path, keep=_without_status, page_size=size)).items
                except Forbidden as error:
                    if path == _CRDS and not found:
                        raise
                    say(f"warning: left out: {error.message}", err=True)
        return _by_name(found[_NODES]) if _NODES in found else None, tuple(found.get(_CRDS, ()))

    return run_async(read())


def _without_status(tree: JsonObject) -> JsonObject:
    return {name: value for name, value in tree.items() if name != "status"}


def _by_name(trees: Iterable[JsonObject]) -> Nodes:
    from gitops_ctl.scheduling.selectors import labels_of  # noqa: PLC0415

    return {text_at(tree, "metadata", "name"): labels_of(tree) for tree in trees}


def _register_rules(options: Options, nodes: Nodes | None) -> None:
    """Rules are those of the rooms that enforce them; they come in with the first file that is checked."""
    from gitops_ctl.cli.policycheck import register  # noqa: PLC0415
    from gitops_ctl.scheduling import documentrules  # noqa: PLC0415

    register()
    documentrules.register(options, nodes=nodes)
