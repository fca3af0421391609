"""The steps of `gitops-ctl demo cni`: a cluster migrates from kube-proxy to Cilium and back.

People sign commits and merges and deploy Cilium. Everything else is automatic.
"""

from collections.abc import Iterator
from functools import partial
from typing import Final

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH, GROUP, ICHOR_GROUP, VERSION
from gitops_ctl.cli.prepare_change import EXIT_CHANGED
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.documents.edit.editor import read_value
from gitops_ctl.lab.demo.cni.environment import CniDriver
from gitops_ctl.lab.demo.cni.repository import CLUSTER, CLUSTER_FILE, NAMESPACE, VALUES_FILE, list_example_machines
from gitops_ctl.lab.demo.driver import require
from gitops_ctl.lab.demo.repository import APPROVER, PLATFORM
from gitops_ctl.lab.demo.runner import Step
from gitops_ctl.lab.simulators.target_cluster import CiliumValues, deploy_cilium

_PROXY: Final = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"
_CILIUM: Final = "/apis/apps/v1/namespaces/kube-system/daemonsets/cilium"
_VALUES_LINES: Final = {
    "replaced": (
        "-kubeProxyReplacement: false",
        "+kubeProxyReplacement: true",
        "+k8sServiceHost: localhost",
        "+k8sServicePort: 7445",
        "+socketLB:",
        "+  hostNamespaceOnly: true",
    ),
    "enabled": ("-kubeProxyReplacement: true", "+kubeProxyReplacement: false"),
}

_CLUSTER: Final = f"/apis/{ICHOR_GROUP}/{VERSION}/namespaces/{NAMESPACE}/talosclusters/{CLUSTER}"


def parse_cilium_values(text: bytes) -> CiliumValues:
    """Parse from Cilium's Helm values the four settings that the simulated cluster supports."""
    names = ("kubeProxyReplacement", "rollOutCiliumPods", "k8sServiceHost", "k8sServicePort")
    replacement, restarts, host, port = (read_value(text, document=0, pointer=f"/{name}") for name in names)
    return CiliumValues(
        replacement is True,
        restarts is True,
        host=host if isinstance(host, str) else "",
        port=port if isinstance(port, int) else 0,
    )


class MigrationScenario:
    """The steps of the demo that migrates to Cilium and back. Iterating yields the title and the coroutine of each."""

    def __init__(self, demo: CniDriver) -> None:
        self._demo = demo
        self._shown: tuple[str, ...] = ()
        self._done: list[str] = []

    def __iter__(self) -> Iterator[Step]:
        yield "kube-proxy serves the Services of cluster north, alongside Cilium", self.show_initial_state
        yield (
            "A change approver requests the migration to Cilium and consents to it in one signed commit",
            self.request_migration,
        )
        yield (
            "The migration opens a pull request for Cilium's values and waits",
            partial(self.review_values, "replaced"),
        )
        yield "A platform author merges it; the migration keeps waiting for the live cluster", self.merge_values
        yield "The owner of Cilium deploys the values", partial(self.deploy_values, "replaced")
        yield "The machines are reconfigured, control planes first, and kube-proxy is removed", self.finish_migration
        yield "A second pull request removes the consumed consent", self.remove_consent
        yield "The way back: a platform author changes the mode without consent", self.revert_without_consent
        yield (
            "The change approver consents; kube-proxy is restored before Cilium changes",
            self.consent_to_revert,
        )
        yield "The migration waits for Cilium's values again", partial(self.review_values, "enabled")
        yield "The values are merged and deployed", self.merge_and_deploy_values
        yield "kube-proxy and Cilium are back in their original state", self.finish_revert
        yield "This consent is removed too", self.remove_consent
        yield "Nothing is left to do", self.show_final_state

    # Migration to Cilium.

    async def show_initial_state(self) -> None:
        demo = self._demo
        await demo.wait_until_applied()
        await demo.wait_until("kube-proxy and the Cilium agents run on every node", self._are_both_running)
        demo.kubectl("get", "nodes", on=demo.target)
        demo.kubectl("get", "daemonsets", "-n", "kube-system", on=demo.target)
        demo.kubectl("get", "talosclusters,talosmachines", "-n", NAMESPACE)
        await demo.status()

    async def request_migration(self) -> None:
        self._prepare("replaced")
        await self._demo.commit("Let Cilium serve the Services of north", author=APPROVER)
        await self._demo.wait_until("an operation has started", partial(self._has_started, "replaced"))

    async def review_values(self, target: str) -> None:
        demo = self._demo
        await self._wait_for_phase("AwaitingCNIChange", target)
        proposal = await demo.wait_for_pull_request(f"cni/{CLUSTER}/{target}")
        await self._wait_for_pull_request_link(target)
        demo.kubectl("get", "talosoperations,proposals", "-n", NAMESPACE)
        await demo.status()
        await demo.review(proposal, expected=_VALUES_LINES[target])

    async def merge_values(self) -> None:
        await self._demo.merge(f"cni/{CLUSTER}/replaced", author=PLATFORM)
        await self._wait_for_phase("AwaitingCNIChange", "replaced")

    async def deploy_values(self, target: str) -> None:
        demo = self._demo
        demo.show(f"(the demo applies {VALUES_FILE} from main, as Helm would)")
        await deploy_cilium(demo.target.client, parse_cilium_values((demo.git.checkout / VALUES_FILE).read_bytes()))
        await demo.wait_until(
            "the live Cilium configuration has the expected value", partial(self._is_past_waiting, target)
        )

    async def finish_migration(self) -> None:
        demo = self._demo
        await self._wait_for_phase("Succeeded", "replaced")
        self._require_control_planes_first()
        require(await demo.target.client.find(_PROXY) is None, "the DaemonSet kube-proxy still exists")
        demo.kubectl("get", "daemonsets", "-n", "kube-system", on=demo.target)
        await demo.status()

    async def remove_consent(self) -> None:
        demo = self._demo
        purpose = f"cni-consent/{CLUSTER}"
        proposal = await demo.wait_for_pull_request(purpose)
        demo.kubectl("get", "talosoperations,proposals", "-n", NAMESPACE)
        lines = ("-  annotations:", f"-    {ANNOTATION_CONFIRM_SWITCH}: {self._read_mode()}")
        await demo.review(proposal, expected=lines)
        await demo.merge(purpose, author=PLATFORM)
        await demo.wait_until("the annotation is removed from the live object too", self._has_no_consent)
        await demo.wait_until("its Proposal is Merged", partial(self._is_merged, get_str(proposal, "metadata", "name")))

    # Migration back to kube-proxy.

    async def revert_without_consent(self) -> None:
        demo = self._demo
        demo.repository.replace(CLUSTER_FILE, {"kubeProxy: replaced": "kubeProxy: enabled"})
        await demo.commit("Let kube-proxy serve the Services of north again", author=PLATFORM)

        async def is_held() -> bool:
            held = get_objects(await demo.get_sync(), "status", "held")
            return any(get_str(item, "reason") == "ConsentMissing" for item in held)

        await demo.wait_until(
            "the commit is accepted, but the TalosCluster is held until an approver consents", is_held
        )
        await demo.status()

    async def consent_to_revert(self) -> None:
        demo = self._demo
        self._prepare("enabled")
        await demo.commit("Consent to kube-proxy on north", author=APPROVER)
        await demo.wait_until("an operation has started", partial(self._has_started, "enabled"))
        await self._wait_for_phase("AwaitingCNIChange", "enabled")
        self._require_control_planes_first()
        await demo.wait_until("kube-proxy runs on every node", partial(self._is_running, _PROXY))
        demo.kubectl("get", "daemonsets", "-n", "kube-system", on=demo.target)

    async def merge_and_deploy_values(self) -> None:
        await self._demo.merge(f"cni/{CLUSTER}/enabled", author=PLATFORM)
        await self.deploy_values("enabled")

    async def finish_revert(self) -> None:
        await self._wait_for_phase("Succeeded", "enabled")
        await self._demo.wait_until("kube-proxy and the Cilium agents run on every node", self._are_both_running)
        self._demo.kubectl("get", "daemonsets", "-n", "kube-system", on=self._demo.target)
        await self._demo.status()

    async def show_final_state(self) -> None:
        demo = self._demo

        async def is_quiet() -> bool:
            cluster = await demo.client.get(_CLUSTER)
            phases = [get_str(item, "status", "phase") for item in await demo.list_proposals()]
            return phases == ["Merged"] * 4 and not get_object(cluster, "status", "lock")

        await demo.wait_until("all four pull requests are merged, and the cluster is unlocked", is_quiet)
        demo.kubectl("get", "talosoperations,proposals", "-n", NAMESPACE)
        demo.kubectl("get", "talosclusters,talosmachines", "-n", NAMESPACE)
        await demo.status()

    # User actions.

    def _prepare(self, mode: str) -> None:
        self._demo.run_cli("cni", "kube-proxy", mode, code=EXIT_CHANGED, with_cluster=False)

    def _read_mode(self) -> str:
        text = (self._demo.git.checkout / CLUSTER_FILE).read_bytes()
        return str(read_value(text, document=0, pointer="/spec/cni/kubeProxy"))

    # Checks.

    async def _wait_for_phase(self, expected: str, target: str) -> None:
        """Wait until the migration to the kube-proxy mode `target` is in the phase `expected`, and show its progress.

        Raises TerminalError if it is paused or cancelled, or on a timeout.
        """

        async def reached() -> bool:
            operation = await self._demo.find_operation(target) or EMPTY
            self._show_progress(operation)
            phase = get_str(operation, "status", "phase")
            if phase in ("Paused", "Cancelled"):
                ended = get_condition(get_object(operation, "status"), "Paused" if phase == "Paused" else "Succeeded")
                raise TerminalError(
                    f"the migration is {phase}: {get_str(ended or EMPTY, 'message')}", code=ErrorCode.LOCAL_SYSTEM
                )
            return phase == expected

        await self._demo.wait_until(f"the migration to {target} is in phase {expected}", reached)

    def _show_progress(self, operation: JsonObject) -> None:
        status = get_object(operation, "status")
        # Include the step: a phase can have several, and the first one observed may end immediately.
        progress = (get_str(operation, "metadata", "name"), get_str(status, "phase"), get_str(status, "step"))
        if progress != self._shown and progress[1]:
            if progress[0] not in self._shown:
                self._done.clear()
            self._shown = progress
            self._demo.kubectl("get", "talosoperations,proposals", "-n", NAMESPACE)
        for row in get_objects(status, "machines"):
            name = get_str(row, "name")
            if get_str(row, "state") == "Done" and name not in self._done:
                self._done.append(name)
                self._demo.show(f"{name} ({get_str(row, 'role')}) is done")

    def _require_control_planes_first(self) -> None:
        roles = {machine.name: machine.role for machine in list_example_machines()}
        order = [roles[name] for name in self._done]
        is_expected = sorted(self._done) == sorted(roles) and order == sorted(order)
        require(is_expected, f"the machines finished in an unexpected order: {', '.join(self._done)}")

    async def _wait_for_pull_request_link(self, target: str) -> None:
        async def names_it() -> bool:
            operation = await self._demo.find_operation(target) or EMPTY
            return bool(get_str(operation, "status", "pullRequest", "url"))

        await self._demo.wait_until("the operation links to the pull request", names_it)

    async def _are_both_running(self) -> bool:
        return await self._is_running(_PROXY) and await self._is_running(_CILIUM)

    async def _is_running(self, path: str) -> bool:
        obj = await self._demo.target.client.find(path) or EMPTY
        ready = get_int(obj, "status", "numberReady")
        return ready == get_int(obj, "status", "desiredNumberScheduled") == len(list_example_machines())

    async def _has_started(self, target: str) -> bool:
        return await self._demo.find_operation(target) is not None

    async def _is_past_waiting(self, target: str) -> bool:
        operation = await self._demo.find_operation(target) or EMPTY
        self._show_progress(operation)
        return get_str(operation, "status", "phase") not in ("", "AwaitingCNIChange")

    async def _has_no_consent(self) -> bool:
        cluster = await self._demo.client.get(_CLUSTER)
        return not get_str(cluster, "metadata", "annotations", ANNOTATION_CONFIRM_SWITCH)

    async def _is_merged(self, name: str) -> bool:
        path = f"/apis/{GROUP}/{VERSION}/namespaces/{NAMESPACE}/proposals/{name}"
        proposal = await self._demo.client.find(path) or EMPTY
        return get_str(proposal, "status", "phase") == "Merged"
