"""The steps of `gitops-ctl topology import`. Start at `run_import`. Nothing changes before the user has confirmed."""

import os
import shlex
import tempfile
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

from gitops_ctl.api import patterns
from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.cli.connection import (
    ClusterTarget,
    connect,
    load_cluster_config,
    run_async,
    run_with_client,
)
from gitops_ctl.cli.onboard.system import choose_system
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.scheduling.import_report import format_effect, format_racks, format_usage
from gitops_ctl.cli.scheduling.options import SchedulingOverrides, read_manager_options
from gitops_ctl.cli.setup.manager import ManagerSetup, plan_manager
from gitops_ctl.cli.setup.model_servers import ModelServerSetup, plan_model_servers
from gitops_ctl.cli.setup.options import SetupRequest
from gitops_ctl.cli.setup.repository import ImportedJob, RepositorySetup
from gitops_ctl.clusters.scheduling.explain.checkout import load_checkout_documents
from gitops_ctl.clusters.scheduling.explain.forecast import Forecast, LiveCluster, ProposedDocuments, forecast
from gitops_ctl.clusters.scheduling.explain.live_cluster import by_name, read_live_cluster
from gitops_ctl.clusters.scheduling.importing.cluster import (
    require_no_overlap,
    require_no_takeover,
    require_prerequisites,
    require_same_cluster,
    wait_for_queues,
    wait_until_planned,
)
from gitops_ctl.clusters.scheduling.importing.documents import SOURCE_NAME, TopologyFiles
from gitops_ctl.clusters.scheduling.importing.planner import (
    ImportChoices,
    ImportPlan,
    plan_import,
    require_usable_nodes,
)
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import pluralize
from gitops_ctl.core.errors import BlockedError, Refused
from gitops_ctl.documents.files.selection import CONTROL_DIRECTORY
from gitops_ctl.documents.kubectl_output import load_objects
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.kubeconfig import (
    DEFAULT_KUBECONFIG,
    list_kubeconfig_files,
    load_context_from_files,
    read_current_context,
)
from gitops_ctl.kube.resources import CONFIG_MAP, CRDS_PATH, is_own_crd
from gitops_ctl.workflows.bootstrap.install import Tenant, fetch_installed_image
from gitops_ctl.workflows.bootstrap.job_rights import TOPOLOGY_JOB
from gitops_ctl.workflows.checkout.cluster import (
    CheckoutCluster,
    choose_cluster,
    read_checkout_cluster,
    require_no_rehearsal,
)
from gitops_ctl.workflows.checkout.repository import find_user_repository
from gitops_ctl.workflows.crds import SOURCE_CRD, build_foreign_error
from gitops_ctl.workflows.joining.followed import find_followed
from gitops_ctl.workflows.joining.second_source import fetch_second_source

JOB: Final = ImportedJob(
    name="topology",
    namespace="scheduling",
    rights=TOPOLOGY_JOB,
    kinds=("TopologySource", "ClusterQueue", "LocalQueue"),
    verbs=("consent",),
)


@dataclass(frozen=True, slots=True)
class _Draft:
    """The files that an import would commit, and their effect on the cluster."""

    files: TopologyFiles
    plan: ImportPlan
    expected: Forecast
    options: SchedulingOptions


def run_import(request: SetupRequest, choices: ImportChoices, target: ClusterTarget, *, image: str) -> None:
    """Plan the documents, ask, commit them, and wait until the cluster's queues admit jobs."""
    require_no_rehearsal(request.directory)
    setup = RepositorySetup(request, JOB)
    cluster = _pin_cluster(target, request.directory)
    target = ClusterTarget(cluster.kubeconfig, cluster.context, "")
    host = run_async(load_cluster_config(target, with_credentials=False)).host

    async def prepare(client: KubeClient) -> tuple[_Draft, ManagerSetup, ModelServerSetup]:
        await setup.inspect(client)
        if not setup.has_source:
            await _join_repository(client, setup, request, cluster)
        setup.require_same_cluster(cluster)
        live, options = await _read_cluster(client)
        draft = _draft_files(request, choices, live, options, tenant=setup.tenant)
        await require_prerequisites(client, draft.plan, draft.files)
        manager = await plan_manager(client, cluster, host=host, image=image, url=setup.tenant.url)
        models = await plan_model_servers(
            client, manager, options, requested=choices.model_namespaces, sync=setup.tenant.namespace
        )
        return draft, manager, models

    draft, manager, models = run_with_client(target, prepare)
    snapshot = dict.fromkeys(draft.files.list_snapshots(), CONFIG_MAP)
    setup.plan_files(draft.files.contents, more={**snapshot, **models.resources})
    setup.plan_trust()
    nodes = pluralize(len(draft.plan.nodes), "Node")
    setup.confirm(_describe_steps(setup, manager, models, host=host, nodes=nodes))
    setup.commit(f"Import the racks of {nodes}", cluster=cluster)

    async def apply(client: KubeClient) -> None:
        await models.grant(client)
        await manager.apply(client, cluster)
        await models.update_manager(client, manager, cluster)
        if manager.directory.is_locked():
            echo(f"The manager runs on this machine. To stop it: {manager.directory.format_command('down')}", err=True)
        await setup.follow(client)
        await _require_consents(client, draft, timeout_s=request.timeout_s)
        require_usable_nodes(draft.plan, draft.files)
        await wait_for_queues(client, draft.expected, draft.files, timeout_s=request.timeout_s)

    run_with_client(target, apply)
    echo(*format_usage(draft.plan, draft.files))
    _name_other_cluster(setup, cluster)


def _describe_steps(
    setup: RepositorySetup, manager: ManagerSetup, models: ModelServerSetup, *, host: str, nodes: str
) -> Iterator[str]:
    yield from manager.describe(f"the cluster {host}")
    yield from models.describe()
    yield from setup.describe(f"the cluster {host}")
    if setup.files:
        yield f"have the manager of {host} label {nodes}, and write the flavors and quotas of the queues"


def _name_other_cluster(setup: RepositorySetup, cluster: CheckoutCluster) -> None:
    recorded = read_checkout_cluster(setup.checkout) or cluster
    if (recorded.kubeconfig, recorded.context) != (cluster.kubeconfig, cluster.context):
        options = ["--kubeconfig", str(cluster.kubeconfig), "--context", cluster.context, "-n", setup.tenant.namespace]
        echo(
            f"This checkout belongs to another cluster. For the racks, give `follow` and `status`: {shlex.join(options)}"
        )


async def _join_repository(
    client: KubeClient, setup: RepositorySetup, request: SetupRequest, cluster: CheckoutCluster
) -> None:
    """Use the GitSource that verifies this branch, or a copy of it if it is in another cluster or namespace."""
    if setup.repository.read_committed(POLICY_PATH) is None:
        return
    recorded = read_checkout_cluster(setup.checkout) or _find_local_system(setup.checkout) or cluster
    followed = await find_followed(client, setup.repository, namespace=request.namespace or recorded.namespace)
    if followed and request.namespace in ("", followed.namespace):
        await setup.join(client, followed)
        return

    second = await fetch_second_source(client, followed, proposes=False) if followed else None
    if second is None and (recorded.kubeconfig, recorded.context) != (cluster.kubeconfig, cluster.context):
        async with connect(ClusterTarget(recorded.require_kubeconfig(), recorded.context or None, "")) as first:
            followed = await find_followed(first, setup.repository, namespace=recorded.namespace)
            second = await fetch_second_source(first, followed, proposes=False) if followed else None
    if second and request.url in ("", second.first.source.spec.url) and not setup.has_own_login:
        setup.add_second_source(second)


def _find_local_system(checkout: Path) -> CheckoutCluster | None:
    """Return the local system if it runs. `bootstrap --local` leaves no record in the checkout."""
    system = choose_system(checkout, kubeconfig=None, context=None)
    return system.build_record("") if system.get_running_state() else None


def preview_import(request: SetupRequest, choices: ImportChoices, nodes: Path | ClusterTarget) -> None:
    """Print the documents as they would be after an import. `nodes` is a cluster, or a file with its Nodes."""
    if isinstance(nodes, Path):
        live = LiveCluster(by_name(load_objects(nodes, kind="Node")))
        options = SchedulingOptions()
    else:
        cluster = _pin_cluster(nodes, request.directory)
        live, options = run_with_client(ClusterTarget(cluster.kubeconfig, cluster.context, ""), _read_cluster)

    for name, data in _draft_files(request, choices, live, options).files.contents.items():
        echo("---", f"# {name}", *data.decode().splitlines())


def _pin_cluster(target: ClusterTarget, directory: Path) -> CheckoutCluster:
    """Return the file and the name of the chosen context, so that switching contexts later redirects nothing."""
    choice = choose_cluster(directory, target.kubeconfig, target.context)
    if choice.recorded and choice.kubeconfig:
        return choice.recorded

    named = str(choice.kubeconfig or os.environ.get("KUBECONFIG") or DEFAULT_KUBECONFIG)
    files = [file.absolute() for file in list_kubeconfig_files(named)]
    if not files:
        hint = "pass --kubeconfig or set KUBECONFIG; to work without a cluster, pass --nodes FILE"
        raise Refused(f"no kubeconfig at {named}", code=ErrorCode.CLUSTER_UNREACHABLE, hint=hint)

    context = choice.context or next(filter(None, map(read_current_context, files)), "")
    merged = load_context_from_files(files, context=context)
    for file in files:
        with suppress(Refused):  # the context is in another file
            if load_context_from_files([file], context=context) == merged:
                return CheckoutCluster(file, context, "")
    hint = "save the output of `kubectl config view --minify --flatten`, and pass it with --kubeconfig"
    raise Refused(
        "no single kubeconfig file has the context, its cluster and its user", code=ErrorCode.USAGE, hint=hint
    )


async def _read_cluster(client: KubeClient) -> tuple[LiveCluster, SchedulingOptions]:
    # First, because the sources and queues of another program mean something else.
    if (crd := await client.find(f"{CRDS_PATH}/{SOURCE_CRD}")) and not is_own_crd(crd):
        raise build_foreign_error(crd)

    options = SchedulingOptions()
    if await fetch_installed_image(client):
        options = await read_manager_options(client, SchedulingOverrides({}))
    return await read_live_cluster(client, options=options), options


def _draft_files(
    request: SetupRequest,
    choices: ImportChoices,
    live: LiveCluster,
    options: SchedulingOptions,
    *,
    tenant: Tenant | None = None,
) -> _Draft:
    """Plan the files on top of the committed ones, check them, and print the racks and the effect."""
    path = patterns.normalize_directory(request.path)
    if ".." in Path(path).parts:
        raise Refused("--path leads out of the repository", code=ErrorCode.USAGE, hint="choose the repository with -C")
    committed = find_user_repository(request.directory).read_documents(path)
    files = TopologyFiles(committed, path=path, worker_namespace=options.worker_namespace)
    _load_valid(files, options)
    require_same_cluster(live, files)

    sync = (tenant.namespace, tenant.sync) if tenant else (request.namespace or JOB.namespace, JOB.name)
    plan = plan_import(live.nodes, choices, files)
    require_no_takeover(live, plan, files, sync=sync)
    require_no_overlap(live, plan)
    proposed = _load_valid(files, options)
    if tenant is None or tenant.path == path:  # a wider Sync also has objects that these files lack
        proposed = replace(proposed, syncs=frozenset({sync}))
    expected = forecast(live, proposed, now=SystemClock().wall(), options=options)

    echo(*format_racks(plan), *format_effect(expected, live, files), err=True)
    for source in expected.sources:
        if source.name == SOURCE_NAME and source.fails:
            echo(f"warning: the source would not be Ready: {source.message}", err=True)
    return _Draft(files, plan, expected, options)


def _load_valid(files: TopologyFiles, options: SchedulingOptions) -> ProposedDocuments:
    """Load the files as `plan topology` does, which refuses those that a Sync would not apply."""
    with tempfile.TemporaryDirectory(prefix="gitops-ctl-import-") as temporary:
        Path(temporary, CONTROL_DIRECTORY).mkdir()  # marks the top of the repository
        for name, data in files.contents.items():
            file = Path(temporary, name)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(data)
        return load_checkout_documents(Path(temporary), options=options).proposed


async def _require_consents(client: KubeClient, draft: _Draft, *, timeout_s: float) -> None:
    """End the command if a queue waits for a consent to evict, since an import never gives one."""
    if not any(change.workloads and change.lacks_consent for change in draft.expected.preview.drained):
        return

    # A queue first takes the changes that need no drain, such as new Nodes, and those change its digest.
    await wait_until_planned(client, draft.expected, timeout_s=timeout_s)
    live = await read_live_cluster(client, options=draft.options)
    remaining = forecast(live, ProposedDocuments(), now=SystemClock().wall(), options=draft.options)

    files = {item.id.name: item.file for item in draft.files.list_documents("ClusterQueue")}
    for change in remaining.preview.drained:
        if change.workloads and change.lacks_consent and change.queue in files:
            command = shlex.join(["gitops-ctl", "consent", "drain", change.digest, files[change.queue]])
            raise BlockedError(
                f"the commit is applied, but the queue {change.queue} still has jobs on its old flavors",
                code=ErrorCode.BLOCKED,
                hint=f"wait for them to end; or evict them with `{command}` and `gitops-ctl commit`",
            )
