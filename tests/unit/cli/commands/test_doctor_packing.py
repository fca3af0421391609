"""`doctor` and `onboard` recommend packed storage where it pays, and `doctor` lists what is still packed."""

import re
import shlex
from types import SimpleNamespace

import pytest

from gitops_ctl.api.names import PACKED_KEY
from gitops_ctl.cli.commands.up import down, up
from gitops_ctl.cli.onboard.system import TargetSystem
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.devices.nodes.deployments.plan import Plane, WorkerNamespace, desired_objects
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.kube.client import ListResult
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.kube.packed_config import pack_source, replace_source, unpack_config
from gitops_ctl.kube.resources import DEPLOYMENT
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.workflows.doctor.check import CheckedInstallation, CheckOutcome
from gitops_ctl.workflows.doctor.packing import MANY_CONFIGS, MUCH_DATA_BYTES, check_packing
from tests.support.devices.config.configs import a_config

pytestmark = pytest.mark.ci

TENANT = WorkerNamespace(
    namespace="campus", accounts={plane: plane.value for plane in Plane}, secrets=(), lease_namespace="campus"
)


class Cluster:
    """The device workers that the manager creates, and IOSXEConfigs. The other kinds of configuration are not served."""

    def __init__(self, configs, *, packs=False):
        objects = desired_objects(TENANT, ManagedTopologyOptions(worker_image="image", packed_storage=packs))
        self.workers = [item.manifest for item in objects if item.resource is DEPLOYMENT]
        self._configs = configs

    async def list_all(self, _path, **_options):
        return SimpleNamespace(items=self.workers)

    async def collect(self, path, *, keep, **_options):
        if path == DEPLOYMENT.path():
            return ListResult([], "1")
        if not path.endswith("/iosxeconfigs"):
            raise KindNotServed(path)
        return ListResult([keep(unpack_config(config)) for config in self._configs], "1")


def build_configs(count, *, size=0):
    configs = [a_config(f"access-{number}", metadata={"namespace": "campus"}) for number in range(count)]
    return [replace_source(config, {"banner": {"motd": "x" * size}}) for config in configs]


async def check(configs, *, packs=False, manager=None, local=None):
    cluster = Cluster(configs, packs=packs)
    return await check_packing(CheckedInstallation(cluster, "", "system", manager, local), cluster.workers)


@pytest.mark.parametrize(
    ("count", "size", "pays"),
    [(MANY_CONFIGS - 1, 1000, False), (MANY_CONFIGS, 0, True), (4, MUCH_DATA_BYTES // 4, True), (0, 0, False)],
)
async def test_it_is_recommended_for_many_devices_or_much_data_until_it_is_on(count, size, pays):
    configs = build_configs(count, size=size)

    assert [finding.outcome for finding in await check(configs)] == [CheckOutcome.WARNING] * pays
    assert await check(configs, packs=True) == []


async def test_the_fix_fits_the_installation(tmp_path):
    configs = build_configs(MANY_CONFIGS)
    system = SystemDirectory(tmp_path / "my system")
    (on_server,) = await check(configs)
    (in_cluster,) = await check(configs, manager={"kind": "Deployment"})
    (local,) = await check(configs, local=system.format_command)

    assert "`sudo gitops-ctl server install --packed-storage`" in on_server.fix
    assert "`packed-storage: true`" in in_cluster.fix
    stop, start = map(shlex.split, re.findall("`gitops-ctl (.*?)`", local.fix))
    assert (stop[0], start[0]) == ("down", "up")
    assert system.path in down.make_context("down", stop[1:]).params.values()
    started = up.make_context("up", start[1:]).params
    assert (started["packed_storage"], system.path in started.values()) == (True, True)


async def test_what_is_still_packed_is_listed_once_the_setting_is_off():
    plain, source, history = build_configs(3)
    source = replace_source(source, {PACKED_KEY: pack_source({"ntp": {}})})
    configs = [plain, source, history | {"status": {"earlierHistory": "1:"}}]

    assert await check(configs, packs=True) == []
    assert [item.subject for item in await check(configs)] == [f"IOSXEConfig/campus/access-{n}" for n in (1, 2)]


async def test_onboard_gives_the_same_advice_and_does_not_fail_without_it(tmp_path):
    local = SystemDirectory(tmp_path)
    system = TargetSystem(local.admin_kubeconfig, "", local)
    cluster = Cluster(build_configs(MANY_CONFIGS))

    (advice,) = await system.fetch_advice(cluster, "campus")
    assert local.format_command("up --packed-storage") in advice
    assert await system.fetch_advice(Cluster(build_configs(1)), "campus") == []

    async def refuse(*_arguments, **_options):
        raise Forbidden("no permission")

    cluster.list_all = refuse
    (advice,) = await system.fetch_advice(cluster, "campus")
    assert "no permission" in advice
