"""Measure the CPU that the API server and etcd spend on one apply, and what each part of our setup adds to it.

The bare loop creates the same ConfigMaps in every variant. The Sync's account is listed in the admission parameter, as
that of an installed tenant is, so the policies evaluate all their rules for it.
"""

import asyncio
import sys
from dataclasses import dataclass

from gitops_ctl.api.names import LABEL_OWNER, PRODUCT_MANAGER, SYSTEM_NAMESPACE
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import get_str
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.resources import CONFIG_MAP
from gitops_ctl.kube.runtime.informer import Informer, run_informers
from gitops_ctl.workflows.bootstrap.manifests import force_apply, load_product_objects
from tools.bench.cold_apply import bare_loop, build_requests
from tools.bench.documents import config_maps
from tools.bench.environment import NAMESPACE, BenchEnvironment
from tools.bench.figures import Figure, Report
from tools.bench.process import cpu_s

_BINDING = "ValidatingAdmissionPolicyBinding"
_BINDINGS = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings"
_PARAMETER = CONFIG_MAP.path(SYSTEM_NAMESPACE, "gitops-ctl-admission")


@dataclass(frozen=True)
class Variant:
    """What is switched on, and the variant that lacks only the part under test."""

    name: str
    base: str = ""
    impersonates: bool = False
    has_policies: bool = False
    is_watched: bool = False


VARIANTS = (
    Variant("a plain apply"),
    Variant("with a watch", "a plain apply", is_watched=True),
    Variant("with impersonation", "a plain apply", impersonates=True),
    Variant("with impersonation and policies", "with impersonation", impersonates=True, has_policies=True),
    Variant("with all three", "a plain apply", impersonates=True, has_policies=True, is_watched=True),
)


async def measure_write_cost(env: BenchEnvironment, report: Report, *, count: int, rounds: int) -> None:
    """Run each variant once per round, in alternating order, after one run that warms the server up."""
    files = list(config_maps(count))
    await asyncio.to_thread(env.begin, "writes", files[:1])
    await env.create_source()
    await env.client.patch_merge(_PARAMETER, {"data": {"tenantAccounts": env.account}})
    requests = build_requests(files, env)
    await _measure_variant(env, VARIANTS[-1], requests)
    costs: dict[str, list[float]] = {variant.name: [] for variant in VARIANTS}
    for number in range(rounds):
        for variant in VARIANTS[:: -1 if number % 2 else 1]:
            costs[variant.name].append(await _measure_variant(env, variant, requests))
            print(f"  {variant.name}: {costs[variant.name][-1]:.2f} ms", file=sys.stderr)
    for variant in VARIANTS:
        name = f"CPU of the control plane for one write, {variant.name}"
        report.add(Figure(name, "ms", tuple(costs[variant.name]), tuple(costs.get(variant.base, ())), variant.base))


async def _measure_variant(env: BenchEnvironment, variant: Variant, requests: list[dict[str, str]]) -> float:
    """Return the milliseconds of CPU per write."""
    await _switch_policies(env, is_on=variant.has_policies)
    watch: Informer[None] = Informer(env.client, CONFIG_MAP, trim=lambda _obj: None, selector=LABEL_OWNER)
    async with run_informers(*([watch] if variant.is_watched else [])):
        if variant.is_watched:
            await watch.synced.wait()
        before_s = sum(map(cpu_s, env.plane.pids.values()))
        await bare_loop(env, requests, account=env.account if variant.impersonates else "")
        used_s = sum(map(cpu_s, env.plane.pids.values())) - before_s
    await env.clear(CONFIG_MAP.path(NAMESPACE))
    return used_s / len(requests) * 1000


async def _switch_policies(env: BenchEnvironment, *, is_on: bool) -> None:
    """Create or delete the bindings, and wait until the server acts on that."""

    async def is_switched() -> bool:
        try:
            await env.client.patch_merge(_PARAMETER, {"data": {"probe": "1"}}, account=env.account, dry_run=True)
        except GitopsError:
            return is_on
        return not is_on

    if await is_switched():
        return
    mapper = RestMapper(env.client)
    for obj in load_product_objects():
        # The policy that matches nothing keeps the server's cache of parameters running.
        if obj["kind"] == _BINDING and (name := get_str(obj, "metadata", "name")) != "gitops-ctl-keep-parameters":
            if is_on:
                await force_apply(env.client, mapper, obj=obj, manager=PRODUCT_MANAGER)
            else:
                await env.client.delete(f"{_BINDINGS}/{name}", propagation="Background")
    await env.until(is_switched, f"the policies are {'on' if is_on else 'off'}")
    await asyncio.sleep(2.0)  # the server reloads its policies once a second, and may have seen only some bindings
