"""Setup of `gitops-ctl demo lab`: control plane, manager, Git server and the example's lab cluster."""

from typing import Final

from gitops_ctl.api.names import RBAC_GROUP
from gitops_ctl.lab.demo.driver import DemoDriver
from gitops_ctl.lab.demo.environment import DemoEnvironment
from gitops_ctl.lab.demo.repository import (
    Team,
    build_apply_rule,
    build_watch_rule,
    create_plain_repository,
    read_example,
)
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions

_TEAM: Final = Team(
    "team-network",
    "lab",
    "clusters/lab",
    rbac_rules={
        "": (
            build_apply_rule("", "namespaces", names=("network", "telemetry")),
            build_apply_rule(
                "apiextensions.k8s.io", "customresourcedefinitions", names=("accessports.lab.example.net",)
            ),
        ),
        "network": (
            build_apply_rule("", "configmaps"),
            # To apply a role, an account must hold its permissions or be allowed to escalate.
            build_apply_rule(RBAC_GROUP, "roles", "rolebindings", also=("bind", "escalate")),
            build_apply_rule("lab.example.net", "accessports"),
        ),
        "telemetry": (
            build_apply_rule("", "services", "serviceaccounts"),
            build_apply_rule("apps", "deployments"),
            build_apply_rule("networking.k8s.io", "networkpolicies"),
        ),
    },
    watch_rules=(build_watch_rule("lab.example.net", "accessports"),),
)


async def start_lab(env: DemoEnvironment) -> DemoDriver:
    """Start `gitops-ctl demo lab`: a control plane with the manager, and a Git server.

    The example's namespaces, roles, policies, CRDs and workloads are signed and pushed.
    """
    cluster = await env.start_cluster(".", ControlPlaneOptions(nodes=1, durable=False), manager=True)
    env.write_line(f"control plane: {cluster}")
    env.write_line("manager: runs with its own ServiceAccount and default RBAC")
    repository = create_plain_repository(env, _TEAM, name="network")
    env.write_line(f"Git server: {repository.url}")
    repository.write("README.md", read_example("README.md"))
    repository.copy(*(f"{_TEAM.directory}/{name}" for name in ("namespaces", "rbac", "policies", "crds", "workloads")))
    await repository.publish("Add namespaces, roles, network policies and the collector", cluster)
    return DemoDriver(env, cluster, repository)
