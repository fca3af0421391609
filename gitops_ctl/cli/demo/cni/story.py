"""`gitops-ctl demo cni`: a cluster moves from kube-proxy to Cilium and back, told step by step (cni-switch.md, section 6).

People do what people do: they sign commits and merges, and roll Cilium out; everything else happens by itself.
"""

from collections.abc import Iterator
from functools import partial
from typing import Final

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH, GROUP, ICHOR_GROUP, VERSION
from gitops_ctl.cli.demo.cni.repository import CLUSTER, CLUSTER_FILE, NAMESPACE, VALUES_FILE, example_machines
from gitops_ctl.cli.demo.cni.world import CniWorld
from gitops_ctl.cli.demo.repository import APPROVER, PLATFORM
from gitops_ctl.cli.demo.telling import Step
from gitops_ctl.cli.demo.world import require
from gitops_ctl.cli.preparing import CHANGED
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import condition_of
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, int_at, object_at, objects_at, text_at
from gitops_ctl.documents.splice import value_in
from gitops_ctl.local.targetcluster import CiliumValues, roll_out

_PROXY: Final = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"
_CILIUM: Final = "/apis/apps/v1/namespaces/kube-system/daemonsets/cilium"
_VALUES_LINES: Final = {
    "replaced": (
        "-kubeProxyReplacement: false",
        "+kubeProxyReplacement: true",
        "+k8sServiceHost: localhost",
        "+k8sServicePort: 7445",
    ),
    "enabled": ("-kubeProxyReplacement: true", "+kubeProxyReplacement: false"),
}

_CLUSTER: Final = f"/apis/{ICHOR_GROUP}/{VERSION}/namespaces/{NAMESPACE}/talosclusters/{CLUSTER}"


def cilium_values(text: bytes) -> CiliumValues:
    """What the chart is told by a file of values, as far as this cluster has it."""
    names = ("kubeProxyReplacement", "rollOutCiliumPods", "k8sServiceHost", "k8sServicePort")
    replacement, restarts, host, port = (value_in(text, document=0, pointer=f"/{name}") for name in names)
    return CiliumValues(
        replacement is True,
        restarts is True,
        host=host if isinstance(host, str) else "",
        port=port if isinstance(port, int) else 0,
    )


class SwitchStory:
    """The steps, in the order in which they are told."""

    def __init__(self, world: CniWorld) -> None:
        self._world = world
        self._shown: tuple[str, ...] = ()
        self._done: list[str] = []

    def __iter__(self) -> Iterator[Step]:
        yield "kube-proxy serves the Services of cluster north, beside Cilium", self.before
        yield "A change approver asks for the switch to Cilium, with consent, by one signed commit", self.asked
        yield "The switch waits for Cilium's values, and has opened a pull request", partial(self.waits, "replaced")
        yield "A platform author merges it with a signed merge; the switch goes by the live cluster", self.merged
        yield "The owner of Cilium rolls the values out", partial(self.rolled_out, "replaced")
        yield "Machines switch, control planes first, and kube-proxy goes", self.replaced
        yield "The spent consent goes, by a second pull request", self.cleaned_up
        yield "And back: a platform author changes the mode, without consent", self.held
        yield "The change approver consents; kube-proxy comes back before Cilium is asked for anything", self.consented
        yield "The switch waits for Cilium's values again", partial(self.waits, "enabled")
        yield "They are merged and rolled out", self.merged_and_rolled_out
        yield "Both sides are as they were", self.enabled
        yield "This consent goes as well", self.cleaned_up
        yield "Nothing is left to do", self.settled

    # -- to Cilium ---------------------------------------------------------------------------------------------------

    async def before(self) -> None:
        world = self._world
        await world.until_applied()
        await world.until("kube-proxy and the Cilium agents run on every node", self._both_run)
        world.kubectl("get", "nodes", on=world.target)
        world.kubectl("get", "daemonsets", "-n", "kube-system", on=world.target)
        world.kubectl("get", "talosclusters,talosmachines", "-n", NAMESPACE)
        await world.status()

    async def asked(self) -> None:
        self._prepare("replaced")
        await self._world.commit("Let Cilium serve the Services of north", author=APPROVER)
        await self._world.until("an operation has begun", partial(self._has_begun, "replaced"))

    async def waits(self, target: str) -> None:
        world = self._world
        await self._until_phase("AwaitingCNIChange", target)
        proposal = await world.opened(f"cni/{CLUSTER}/{target}")
        await self._until_linked(target)
        world.kubectl("get", "talosoperations,proposals", "-n", NAMESPACE)
        await world.status()
        await world.review(proposal, expected=_VALUES_LINES[target])

    async def merged(self) -> None:
        await self._world.merge(f"cni/{CLUSTER}/replaced", author=PLATFORM)
        await self._until_phase("AwaitingCNIChange", "replaced")

    async def rolled_out(self, target: str) -> None:
        world = self._world
        world.show(f"(a stand-in for Helm applies {VALUES_FILE} of main)")
        await roll_out(world.target.client, cilium_values((world.workshop.checkout / VALUES_FILE).read_bytes()))
        await world.until("the live value is what the switch waits for", partial(self._is_past_waiting, target))

    async def replaced(self) -> None:
        world = self._world
        await self._until_phase("Succeeded", "replaced")
        self._require_control_planes_first()
        require(await world.target.client.find(_PROXY) is None, "the DaemonSet kube-proxy is still there")
        world.kubectl("get", "daemonsets", "-n", "kube-system", on=world.target)
        await world.status()

    async def cleaned_up(self) -> None:
        world = self._world
        purpose = f"cni-consent/{CLUSTER}"
        proposal = await world.opened(purpose)
        world.kubectl("get", "talosoperations,proposals", "-n", NAMESPACE)
        lines = ("-  annotations:", f"-    {ANNOTATION_CONFIRM_SWITCH}: {self._mode()}")
        await world.review(proposal, expected=lines)
        await world.merge(purpose, author=PLATFORM)
        await world.until("the annotation is gone from the cluster, too", self._has_no_consent)
        await world.until("its Proposal is Merged", partial(self._is_merged, text_at(proposal, "metadata", "name")))

    # -- and back ----------------------------------------------------------------------------------------------------

    async def held(self) -> None:
        world = self._world
        world.repository.replace(CLUSTER_FILE, {"kubeProxy: replaced": "kubeProxy: enabled"})
        await world.commit("Let kube-proxy serve the Services of north again", author=PLATFORM)

        async def is_held() -> bool:
            held = objects_at(await world.sync(), "status", "held")
            return any(text_at(item, "reason") == "ConsentMissing" for item in held)

        await world.until("the commit is accepted, and the cluster is held until somebody consents", is_held)
        await world.status()

    async def consented(self) -> None:
        world = self._world
        self._prepare("enabled")
        await world.commit("Consent to kube-proxy on north", author=APPROVER)
        await world.until("an operation has begun", partial(self._has_begun, "enabled"))
        await self._until_phase("AwaitingCNIChange", "enabled")
        self._require_control_planes_first()
        await world.until("kube-proxy runs on every node", partial(self._runs, _PROXY))
        world.kubectl("get", "daemonsets", "-n", "kube-system", on=world.target)

    async def merged_and_rolled_out(self) -> None:
        await self._world.merge(f"cni/{CLUSTER}/enabled", author=PLATFORM)
        await self.rolled_out("enabled")

    async def enabled(self) -> None:
        await self._until_phase("Succeeded", "enabled")
        await self._world.until("kube-proxy and the Cilium agents run on every node", self._both_run)
        self._world.kubectl("get", "daemonsets", "-n", "kube-system", on=self._world.target)
        await self._world.status()

    async def settled(self) -> None:
        world = self._world

        async def is_quiet() -> bool:
            cluster = await world.client.get(_CLUSTER)
            phases = [text_at(item, "status", "phase") for item in await world.proposals()]
            return phases == ["Merged"] * 4 and not object_at(cluster, "status", "lock")

        await world.until("all four pull requests are merged, and the cluster is locked by nobody", is_quiet)
        world.kubectl("get", "talosoperations,proposals", "-n", NAMESPACE)
        world.kubectl("get", "talosclusters,talosmachines", "-n", NAMESPACE)
        await world.status()

    # -- what people do ----------------------------------------------------------------------------------------------

    def _prepare(self, mode: str) -> None:
        self._world.product("cni", "kube-proxy", mode, code=CHANGED, with_cluster=False)

    def _mode(self) -> str:
        text = (self._world.workshop.checkout / CLUSTER_FILE).read_bytes()
        return str(value_in(text, document=0, pointer="/spec/cni/kubeProxy"))

    # -- what is looked at -------------------------------------------------------------------------------------------

    async def _until_phase(self, wanted: str, target: str) -> None:
        """Wait for a phase, and show every step that is seen on the way."""

        async def reached() -> bool:
            operation = await self._world.operation(target) or EMPTY
            self._show_progress(operation)
            phase = text_at(operation, "status", "phase")
            if phase in ("Paused", "Cancelled"):
                ended = condition_of(object_at(operation, "status"), "Paused" if phase == "Paused" else "Succeeded")
                raise TerminalError(
                    f"the switch is {phase}: {text_at(ended or EMPTY, 'message')}", code=ErrorCode.LOCAL_SYSTEM
                )
            return phase == wanted

        await self._world.until(f"the switch to {target} is in phase {wanted}", reached)

    def _show_progress(self, operation: JsonObject) -> None:
        status = object_at(operation, "status")
        # By the step as well: a phase may have several, and the first to be seen may be one that is over at once.
        place = (text_at(operation, "metadata", "name"), text_at(status, "phase"), text_at(status, "step"))
        if place != self._shown and place[1]:
            if place[0] not in self._shown:
                self._done.clear()
            self._shown = place
            self._world.kubectl("get", "talosoperations,proposals", "-n", NAMESPACE)
        for row in objects_at(status, "machines"):
            name = text_at(row, "name")
            if text_at(row, "state") == "Done" and name not in self._done:
                self._done.append(name)
                self._world.show(f"{name} ({text_at(row, 'role')}) is done")

    def _require_control_planes_first(self) -> None:
        roles = {machine.name: machine.role for machine in example_machines()}
        order = [roles[name] for name in self._done]
        if sorted(self._done) != sorted(roles) or order != sorted(order):
            raise TerminalError(f"the machines were done in the order {self._done}", code=ErrorCode.LOCAL_SYSTEM)

    async def _until_linked(self, target: str) -> None:
        async def names_it() -> bool:
            operation = await self._world.operation(target) or EMPTY
            return bool(text_at(operation, "status", "pullRequest", "url"))

        await self._world.until("the switch names the pull request", names_it)

    async def _both_run(self) -> bool:
        return await self._runs(_PROXY) and await self._runs(_CILIUM)

    async def _runs(self, path: str) -> bool:
        tree = await self._world.target.client.find(path) or EMPTY
        ready = int_at(tree, "status", "numberReady")
        return ready == int_at(tree, "status", "desiredNumberScheduled") == len(example_machines())

    async def _has_begun(self, target: str) -> bool:
        return await self._world.operation(target) is not None

    async def _is_past_waiting(self, target: str) -> bool:
        operation = await self._world.operation(target) or EMPTY
        self._show_progress(operation)
        return text_at(operation, "status", "phase") not in ("", "AwaitingCNIChange")

    async def _has_no_consent(self) -> bool:
        cluster = await self._world.client.get(_CLUSTER)
        return not text_at(cluster, "metadata", "annotations", ANNOTATION_CONFIRM_SWITCH)

    async def _is_merged(self, name: str) -> bool:
        path = f"/apis/{GROUP}/{VERSION}/namespaces/{NAMESPACE}/proposals/{name}"
        proposal = await self._world.client.find(path) or EMPTY
        return text_at(proposal, "status", "phase") == "Merged"
