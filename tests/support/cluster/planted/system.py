"""One local system that runs the demos of switches, of a network controller and of Talos side by side."""

from dataclasses import dataclass
from functools import partial

from gitops_ctl.api.names import ADMISSION, SYSTEM_NAMESPACE
from gitops_ctl.lab.demo import driver, environment, repository
from gitops_ctl.lab.demo.campus.environment import start_campus
from gitops_ctl.lab.demo.cni import environment as cni
from gitops_ctl.lab.demo.controllers.environment import start_controllers
from gitops_ctl.lab.simulators.target_cluster import build_target_options
from gitops_ctl.server import supervisor
from gitops_ctl.workflows.bootstrap.install import TENANT_MANAGER

MACHINE_TOKEN = "plant3d.machine0token0of0talos"


@dataclass(frozen=True, slots=True)
class SharedEnvironment(environment.DemoEnvironment):
    """Gives a demo a control plane that runs already."""

    cluster: environment.DemoCluster | None = None

    async def start_cluster(self, *_, **__):
        return self.cluster


def prepare_system(monkeypatch, *manager_options):
    """Call this before the environment is created."""
    monkeypatch.setenv("MANAGER_OPTIONS", " ".join(manager_options))
    spawn = supervisor.spawn_detached
    wrapper = f"{__package__}.supervisor"
    monkeypatch.setattr(supervisor, "spawn_detached", lambda _, job, log: spawn(wrapper, job, log=log))
    # In the example, an applet needs an approver.
    read = repository.read_example
    grant = ("verbs: [cli, mass-removal, management-change], roles: [approver", "verbs: [cli], roles: [network")
    monkeypatch.setattr(repository, "read_example", lambda file: read(file).replace(*grant))
    monkeypatch.setattr(driver, "_DEADLINE_S", 120.0)
    monkeypatch.setattr(cni, "_FAKE_TOKEN", MACHINE_TOKEN)


async def start_demos(env):
    """Return the drivers of the campus, the controller and the Talos cluster."""
    options = build_target_options([machine.name for machine in cni.list_example_machines()], audit=True)
    parts = {"manager": True, "forge": True, "devices": "campus", "controllers": "controllers"}
    cluster = await env.start_cluster("system", options, history="local", **parts)
    demos = []
    for start in (partial(cni.start_cni, separate=False), start_controllers, partial(start_campus, has_forge=True)):
        (home := env.home / f"demo-{len(demos)}").mkdir()
        demos.append(await start(SharedEnvironment(home, env.stack, env.write_line, env.clock, cluster)))
        # Each tenant has listed only its own account.
        accounts = "\n".join(demo.repository.tenant.account for demo in demos)
        metadata = {"name": ADMISSION, "namespace": SYSTEM_NAMESPACE}
        listed = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"syncAccounts": accounts}}
        await cluster.apply([listed], manager=TENANT_MANAGER)
    return demos[::-1]
