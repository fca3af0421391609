"""The world of `gitops-ctl demo lab`: control plane, manager, a Git server, and the example's lab."""

from typing import Final

from gitops_ctl.cli.demo.repository import Team, example_text, may_apply, may_watch, on_git_server
from gitops_ctl.cli.demo.stage import Stage
from gitops_ctl.cli.demo.world import World
from gitops_ctl.local.controlplane import Options

_TEAM: Final = Team(
    "team-network",
    "lab",
    "clusters/lab",
    rights={
        "": (
            may_apply("", "namespaces", names=("network", "telemetry")),
            may_apply("apiextensions.k8s.io", "customresourcedefinitions", names=("accessports.lab.example.net",)),
        ),
        "network": (
            may_apply("", "configmaps"),
            # Who applies roles must hold them or may escalate.
            may_apply("rbac.authorization.k8s.io", "roles", "rolebindings", also=("bind", "escalate")),
            may_apply("lab.example.net", "accessports"),
        ),
        "telemetry": (
            may_apply("", "services", "serviceaccounts"),
            may_apply("apps", "deployments"),
            may_apply("networking.k8s.io", "networkpolicies"),
        ),
    },
    watched=(may_watch("lab.example.net", "accessports"),),
)


async def lab_world(stage: Stage) -> World:
    """Start everything, with the platform's documents signed and pushed."""
    cluster = await stage.cluster(".", Options(nodes=1, durable=False), manager=True)
    stage.say(f"control plane: {cluster}")
    stage.say("manager: runs with its own account and its shipped rights")
    repository = on_git_server(stage, _TEAM, name="network")
    stage.say(f"Git server: {repository.url}")
    repository.write("README.md", example_text("README.md"))
    repository.copy(*(f"{_TEAM.folder}/{name}" for name in ("namespaces", "rbac", "policies", "crds", "workloads")))
    await repository.publish("Add namespaces, roles, network policies and the collector", cluster)
    return World(stage, cluster, repository)
