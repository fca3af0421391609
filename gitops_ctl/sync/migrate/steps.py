"""List the steps by which a user switches a cluster from Flux or Argo CD to Syncs.

The former tool stops first, so that neither its pruning nor its finalizers can act.
"""

from shlex import quote

from gitops_ctl.sync.migrate.model import ClusterMigration, MigrateOptions

FLUX = "Flux"
ARGO = "Argo CD"


def list_steps(cluster: ClusterMigration, options: MigrateOptions) -> list[str]:
    """Return the instructions for switching one cluster to its Syncs, in order."""
    flux, argo = (quote(cluster.tools[name]) if name in cluster.tools else "" for name in (FLUX, ARGO))
    home = f"-n {options.namespace}"
    bootstrap = (
        f"{home} --name {options.source} --service-account {options.service_account} --path {quote(cluster.directory)}"
    )
    steps = [
        "Resolve the blocked and todo findings. Whatever stays blocked is not updated after the switch.",
        "Run `gitops-ctl trust init` and `gitops-ctl check`, then sign, commit and push the new files.",
        flux and f"Stop Flux: `kubectl -n {flux} scale deployment --all --replicas=0`. Delete none of its objects yet.",
        argo
        and (
            f"Stop Argo CD: `kubectl -n {argo} scale statefulset,deployment -l app.kubernetes.io/part-of=argocd "
            "--replicas=0`. Delete none of its objects yet."
        ),
        (
            f"Create the Syncs: `gitops-ctl bootstrap URL {bootstrap}`, then "
            f"`gitops-ctl rights {options.source} {home} | kubectl apply --server-side --force-conflicts -f -`."
        ),
        (
            f"Review `gitops-ctl diff NAME {home}` for every Sync. Then grant what `gitops-ctl rights NAME {home}` "
            "prints, which starts the takeover."
        ),
        f"Wait until `gitops-ctl status {home}` shows every Sync as Ready.",
        flux
        and (
            f"Run `flux uninstall --namespace {flux} --keep-namespace`, which removes Flux's finalizers and no workload. "
            "Never run `helm uninstall` for a migrated release."
        ),
        argo
        and (
            f"Remove the finalizers: `kubectl -n {argo} get applications.argoproj.io -o name | xargs -r kubectl -n {argo} "
            """patch --type merge -p '{"metadata":{"finalizers":null}}'`. Then uninstall Argo CD without starting it again."""
        ),
    ]
    return [step for step in steps if step]
