"""The `doctor` checks of Kubernetes and of what the chart installs: CRDs, admission policies, manager and Pods."""

import re
from collections.abc import AsyncIterator, Iterator
from typing import Final

from gitops_ctl.api.names import ADMISSION, MANAGER_LEASE
from gitops_ctl.api.schemas.compat import require_fields
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.nodes.admission_check import load_shipped_policies
from gitops_ctl.kube import resources
from gitops_ctl.kube.merge_patch import covers
from gitops_ctl.kube.resources import CRDS_PATH, is_own_crd
from gitops_ctl.workflows.bootstrap.manifests import load_product_objects
from gitops_ctl.workflows.crds import CORE_CRDS, CRDS_BY_FEATURE, DEVICE_CRD, list_needed_crds, list_used_features
from gitops_ctl.workflows.doctor.check import CheckedInstallation, CheckOutcome, DoctorFinding, format_subject
from gitops_ctl.workflows.status.manager import describe_manager_absence

OLDEST_KUBERNETES: Final = (1, 30)
_MAX_CLOCK_LEAD_S: Final = 60.0
_ADMISSION_API: Final = "/apis/admissionregistration.k8s.io/v1"
_SELF_MANAGED_POLICY: Final = "gitops-ctl-installation"
_RESTART: Final = "run `sudo gitops-ctl server install` again, or `gitops-ctl down` and `gitops-ctl up`"
_SAME_RELEASE: Final = "use the gitops-ctl of the installed release, or upgrade: "
_IMAGE_FIX: Final = "push the image, and correct `image.repository`, `image.tag` or `imagePullSecrets` in the chart"
_WAITING_FIXES: Final = dict.fromkeys(
    ("ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName"), _IMAGE_FIX
)


async def check_kubernetes(installation: CheckedInstallation) -> AsyncIterator[DoctorFinding]:
    """Yield a finding if Kubernetes is older than the oldest supported version."""
    version = get_str(await installation.client.get("/version"), "gitVersion")
    if tuple(map(int, re.findall(r"\d+", version)[:2])) < OLDEST_KUBERNETES:
        oldest = ".".join(map(str, OLDEST_KUBERNETES))
        yield DoctorFinding(version, "it has no admission policies", f"upgrade Kubernetes to {oldest} or newer")


async def check_crds(installation: CheckedInstallation) -> AsyncIterator[DoctorFinding]:
    """Yield a finding for each CRD that lacks a field, or is missing although its feature has others installed."""
    found = {name: await installation.client.find(f"{CRDS_PATH}/{name}") for name in list_needed_crds(CRDS_BY_FEATURE)}
    own = {name: crd for name, crd in found.items() if crd and is_own_crd(crd)}
    # Network controllers need CiscoDevice too, so that kind alone proves no feature.
    features = list_used_features(own.keys() - {DEVICE_CRD})
    apply = f"run `{' '.join(['gitops-ctl crds', *sorted(features)])}`"
    fix = _SAME_RELEASE + installation.choose_fix(cluster=apply, embedded=_RESTART)

    for name, shipped in _find_shipped("CustomResourceDefinition").items():
        served = own.get(name)
        if served is None and name in CORE_CRDS:
            yield DoctorFinding(name, "it is not installed, so the manager does not start", fix)
        elif served is None and name in list_needed_crds(features):
            yield DoctorFinding(name, "it is not installed, so its feature is off", fix, CheckOutcome.WARNING)
        elif served is not None:
            try:
                require_fields(served, needed=shipped)
            except Refused as error:
                yield DoctorFinding(name, error.message, fix)


async def check_admission(installation: CheckedInstallation) -> AsyncIterator[DoctorFinding]:
    """Yield a finding for each admission policy that is missing, differs from this release's, or is not enforced.

    A missing ConfigMap of the policies' parameters is a finding too.
    """
    client = installation.client
    upgrade = "run `helm upgrade` with `admission.enabled: true`, or `gitops-ctl bootstrap` if that installed it"
    fix = _SAME_RELEASE + installation.choose_fix(cluster=upgrade, embedded=_RESTART)
    policies = (await client.list_all(f"{_ADMISSION_API}/validatingadmissionpolicies")).items
    bindings = (await client.list_all(f"{_ADMISSION_API}/validatingadmissionpolicybindings")).items
    live = {get_str(policy, "metadata", "name"): policy for policy in policies}
    denying = {
        get_str(item, "spec", "policyName")
        for item in bindings
        if "Deny" in get_list(item, "spec", "validationActions")
    }
    always = _find_shipped("ValidatingAdmissionPolicy")
    for name, shipped in {**load_shipped_policies(), **always}.items():
        if name == _SELF_MANAGED_POLICY and name not in live:
            message = "it is not installed, so the author of a Sync can remove every control"
            yield DoctorFinding(
                name, message, "set `admission.selfManaged: false`, unless you mean that", CheckOutcome.WARNING
            )
        elif name in always and name not in live:
            yield DoctorFinding(name, "it is not installed, so kubectl can write what only signed Git may", fix)
        elif name in live and not covers(get_object(live[name], "spec"), get_object(shipped, "spec")):
            yield DoctorFinding(name, "it differs from the one of this release", fix)
        elif name in live and name not in denying:
            yield DoctorFinding(name, "no binding enforces it", fix)
    if await client.find(resources.CONFIG_MAP.path(installation.system_namespace, ADMISSION)) is None:
        yield DoctorFinding(f"ConfigMap/{installation.system_namespace}/{ADMISSION}", "the policies need it", fix)


async def check_manager(installation: CheckedInstallation) -> AsyncIterator[DoctorFinding]:
    """Yield a finding if no manager holds the Lease, if its clock is ahead of this machine's, or if its Pods fail."""
    client = installation.client
    namespace = installation.system_namespace
    lease = await client.find(resources.LEASE.path(namespace, MANAGER_LEASE)) or EMPTY
    if absence := describe_manager_absence(lease, now=client.clock.wall()):
        logs = f"read `kubectl -n {namespace} logs deployment/gitops-ctl-manager`"
        start = (
            "if the server has not just started, read manager.log in its `logs` directory, "
            "or run `sudo systemctl restart gitops-ctl`"
        )
        yield DoctorFinding("", absence, installation.choose_fix(cluster=logs, embedded=start))
    elif renewed := get_str(lease, "spec", "renewTime"):
        lead_s = (from_rfc3339(renewed) - client.clock.wall()).total_seconds()
        if lead_s > _MAX_CLOCK_LEAD_S:
            message = f"its clock is {lead_s:.0f} s ahead of this machine's; signatures and windows depend on the time"
            yield DoctorFinding("", message, "synchronize both clocks with NTP", CheckOutcome.WARNING)
    if installation.deployment:
        async for finding in check_deployment(installation, installation.deployment):
            yield finding


async def check_deployment(installation: CheckedInstallation, deployment: JsonObject) -> AsyncIterator[DoctorFinding]:
    """Yield a finding for each cause that keeps the Pods of a Deployment from running."""
    subject = format_subject(deployment)
    namespace = get_str(deployment, "metadata", "namespace")
    selector = ",".join(
        f"{key}={value}" for key, value in get_object(deployment, "spec", "selector", "matchLabels").items()
    )
    pods = (await installation.client.list_all(resources.POD.path(namespace), label_selector=selector)).items
    findings = [finding for pod in pods for finding in diagnose_pod(pod)]
    if failure := get_condition(get_object(deployment, "status"), "ReplicaFailure"):
        fix = "correct the quota, the Pod Security level or the policy that the message names"
        findings.append(DoctorFinding(subject, get_str(failure, "message"), fix))
    ready = get_int(deployment, "status", "readyReplicas")
    wanted = get_int(deployment, "spec", "replicas")
    if ready < wanted and all(finding.outcome is CheckOutcome.WARNING for finding in findings):
        fix = f"if it has not just started, read `kubectl -n {namespace} describe pods -l {selector}`"
        findings.append(DoctorFinding(subject, f"{ready} of {wanted} Pods are ready", fix))
    for finding in findings:
        yield finding


def diagnose_pod(pod: JsonObject) -> Iterator[DoctorFinding]:
    """Yield a finding if a Pod is unschedulable, and for each container that is stuck waiting or was OOM-killed."""
    subject = format_subject(pod)
    status = get_object(pod, "status")
    namespace = get_str(pod, "metadata", "namespace")
    name = get_str(pod, "metadata", "name")
    scheduled = get_condition(status, "PodScheduled") or EMPTY
    if get_str(scheduled, "status") == "False":
        fix = "add capacity, or give it the volume, labels or tolerations that the message names"
        yield DoctorFinding(subject, f"it cannot be scheduled: {get_str(scheduled, 'message')}", fix)
    for container in get_objects(status, "containerStatuses"):
        reason = get_str(container, "state", "waiting", "reason")
        if get_str(container, "lastState", "terminated", "reason") == "OOMKilled":
            fix = "raise its memory limit in the chart's values"
            outcome = CheckOutcome.PROBLEM if reason else CheckOutcome.WARNING
            yield DoctorFinding(subject, "it was killed for lack of memory", fix, outcome)
        elif reason not in ("", "ContainerCreating"):
            fix = _WAITING_FIXES.get(reason, f"read `kubectl -n {namespace} logs --previous {name}`")
            yield DoctorFinding(subject, f"{reason}: {get_str(container, 'state', 'waiting', 'message')}", fix)


def _find_shipped(kind: str) -> dict[str, JsonObject]:
    return {get_str(obj, "metadata", "name"): obj for obj in load_product_objects() if get_str(obj, "kind") == kind}
