"""Tells the site's controller of each push, pull request and review at once, so that nobody waits for its next poll."""

from aiohttp import web

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.system.ports import LOOPBACK
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import GIT_SOURCE
from gitops_ctl.lab.demo.environment import DEMO_MANAGER, DemoEnvironment
from gitops_ctl.lab.demo.forge import DemoForgeRepository


async def relay_forge_events(env: DemoEnvironment, repository: DemoForgeRepository, client: KubeClient) -> None:
    """Register a webhook at the forge, and answer it as `gitops-ctl reconcile` of the GitSource would."""
    source = GIT_SOURCE.path(repository.team.namespace, repository.team.name)

    async def request_poll(_: web.BaseRequest) -> web.Response:
        request: JsonObject = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: env.clock.wall().isoformat()}}}
        await client.patch_merge(source, request, manager=DEMO_MANAGER)
        return web.Response()

    runner = web.ServerRunner(web.Server(request_poll))
    await runner.setup()
    env.stack.push_async_callback(runner.cleanup)
    await web.TCPSite(runner, LOOPBACK, 0).start()

    config = {"url": f"http://{LOOPBACK}:{runner.addresses[0][1]}/", "content_type": "json"}
    hook: JsonObject = {"type": "gitea", "active": True, "events": ["push", "pull_request"], "config": config}
    await repository.call_forge("POST", "/hooks", hook)
