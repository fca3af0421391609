"""The background process of the practice site. It starts all parts, and stops them on SIGTERM.

It runs as a module. Its one argument is `queues` or `plain`, a comma, and `review` or `direct`.
"""

import asyncio
import os
import secrets
import shutil
import sys
from collections.abc import Mapping
from contextlib import AsyncExitStack
from functools import partial
from pathlib import Path

from gitops_ctl.api.names import HISTORY_LOCAL
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError
from gitops_ctl.core.progress import open_progress
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.core.system.process import watch_shutdown_signals
from gitops_ctl.core.tasks import cancel_tasks, run_loop
from gitops_ctl.lab.cli.show import build_login
from gitops_ctl.lab.demo.cni.environment import build_machines, start_worker
from gitops_ctl.lab.demo.cni.repository import CLUSTER, list_example_machines
from gitops_ctl.lab.demo.environment import DemoCluster, DemoEnvironment, build_secret
from gitops_ctl.lab.demo.forge import create_forge_repository
from gitops_ctl.lab.demo.repository import DEVICE_NAMESPACE, NETWORK
from gitops_ctl.lab.demo.rollout.repository import render_rollout
from gitops_ctl.lab.demo.topology.environment import WorkloadRunner, start_queues
from gitops_ctl.lab.demo.topology.repository import NODES
from gitops_ctl.lab.devices.control import start_switches
from gitops_ctl.lab.devices.example import EXAMPLE_PASSWORD
from gitops_ctl.lab.devices.state import LabPlan
from gitops_ctl.lab.programs.kueue import find_kueue
from gitops_ctl.lab.programs.nfd import find_nfd
from gitops_ctl.lab.simulators.switches import SimulatedFleet
from gitops_ctl.lab.simulators.talos_machines import TalosMachines
from gitops_ctl.lab.simulators.target_cluster import build_target_options
from gitops_ctl.lab.site.deployer import ValuesDeployer
from gitops_ctl.lab.site.people import configure_checkout, open_forge, write_kubeconfig
from gitops_ctl.lab.site.readiness import wait_until_ready
from gitops_ctl.lab.site.repository import RELEASES, build_switches, build_team, write_site
from gitops_ctl.lab.site.review import protect_branch, write_review
from gitops_ctl.lab.site.state import SIMULATORS, ReadySite, SiteDirectory
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.state import hold_lock
from gitops_ctl.server.supervisor import stop_process


async def serve(site: SiteDirectory, *, has_queues: bool, has_review: bool) -> None:
    """Run the site until SIGTERM or SIGINT, then stop all its processes.

    Raises:
        GitopsError: a part failed to start, or the site is running already.
    """
    shutdown = watch_shutdown_signals()
    with hold_lock(site.site_lock, busy=BlockedError("the site is already running", code=ErrorCode.LOCAL_BUSY)):
        async with AsyncExitStack() as stack:
            env = DemoEnvironment(site.path, stack, partial(print, flush=True))
            running = _run(env, site, has_queues=has_queues, has_review=has_review)
            tasks = (asyncio.create_task(running), asyncio.create_task(shutdown.wait()))
            try:
                done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
                done.pop().result()
            finally:
                await cancel_tasks(*tasks)


async def _run(env: DemoEnvironment, site: SiteDirectory, *, has_queues: bool, has_review: bool) -> None:
    """Start all parts, write the ready file, and deploy Cilium's values until cancelled."""
    (env.home / SIMULATORS).mkdir(mode=0o700, exist_ok=True)
    login = await _start_switches(env, site)
    image_ca = await _serve_images(env, site)
    cluster = await _start_controller(env, image_ca, has_queues=has_queues)
    await cluster.apply(build_secret(DEVICE_NAMESPACE, name, login) for name in site.read_ports())

    talos = await env.start_cluster(CLUSTER, build_target_options([item.name for item in list_example_machines()]))
    machines = TalosMachines(env.home / SIMULATORS / "talos", clock=env.clock)
    env.stack.push_async_callback(machines.stop)
    await machines.start(build_machines(), kubeconfig=talos.kubeconfig)

    repository = await create_forge_repository(env, cluster, build_team(has_queues=has_queues))
    write_site(repository, machines.addresses, has_queues=has_queues)
    if has_review:
        write_review(repository)
    await repository.publish("Describe the site", cluster, author=NETWORK)
    deployer = ValuesDeployer(repository, talos.client, log=env.write_line)
    await deployer.deploy_change()
    await start_worker(env, cluster, talos, talosconfig=machines.talosconfig(), namespace=DEVICE_NAMESPACE)

    forge = await open_forge(repository, cluster)
    if has_review:
        await protect_branch(repository)
    configure_checkout(repository.git, site, forge)
    await write_kubeconfig(site, cluster, talos)
    await wait_until_ready(cluster.client)
    site.write_ready(ReadySite(forge, has_queues, has_review))
    await deployer.run()


async def _start_switches(env: DemoEnvironment, site: SiteDirectory) -> Mapping[str, str]:
    """Start the simulated switches, and return the data of the Secret with their login."""
    plan = LabPlan(build_switches(), EXAMPLE_PASSWORD, secrets.token_hex(32))
    server = await start_switches(site, plan, clock=env.clock)
    env.stack.push_async_callback(stop_process, server, subject=str(site.log))

    # With this file, the workers connect only to these simulators, whatever address a commit gives a switch.
    site.system.create()
    site.system.devices.mkdir(mode=0o700)
    shutil.copyfile(site.ports_file, site.system.lab_switches)
    return {key: value.decode() for key, value in build_login(site, plan).items()}


async def _serve_images(env: DemoEnvironment, site: SiteDirectory) -> Path:
    """Start the image server, write a rollout document for each image, and return the server's CA file."""
    server = SimulatedFleet(env.home / SIMULATORS / "images", clock=env.clock)
    env.stack.push_async_callback(server.stop)
    await server.start((), [release.image for release in RELEASES])
    for release in RELEASES:
        document = render_rollout(release, server.images[release.image.name])
        write_private(site.rollouts / f"{release.name}.yaml", document.encode())
    return server.ca_file


async def _start_controller(env: DemoEnvironment, image_ca: Path, *, has_queues: bool) -> DemoCluster:
    """Start the cluster with the manager, the device workers and the forge. `has_queues` adds GPU Nodes and Kueue."""
    nodes = NODES if has_queues else ()
    cluster = await env.start_cluster(
        "system",
        ControlPlaneOptions(durable=False, nodes=len(nodes), node_names=nodes),
        manager=True,
        forge=True,
        devices=DEVICE_NAMESPACE,
        history=HISTORY_LOCAL,
        image_source_ca=await asyncio.to_thread(image_ca.read_text, encoding="ascii"),
    )
    if has_queues:
        with open_progress(sys.stderr) as progress:
            nfd = await find_nfd(progress=progress)
            kueue = await find_kueue(progress=progress)
        await start_queues(env, cluster, nfd=nfd, kueue=kueue)
        runner = WorkloadRunner(cluster.client)
        env.stack.push_async_callback(runner.stop)
        runner.start()
    return cluster


if __name__ == "__main__":
    if os.getpgrp() != os.getpid():
        os.setsid()
    directory = SiteDirectory()
    os.chdir(directory.path)  # the user's directory may be deleted while the site runs
    os.environ.update(no_proxy="*", NO_PROXY="*")  # the command has made all downloads
    parts = sys.argv[1].split(",")
    try:
        run_loop(serve(directory, has_queues="queues" in parts, has_review="review" in parts))
    except GitopsError as error:
        sys.exit(" ".join(str(error).split()))  # the command shows the log's last line
