"""Checks that each device and controller has a worker, and that the worker has what it needs. No device is contacted."""

from collections.abc import AsyncIterator, Mapping
from typing import Final

from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.cisco.iosxe_config import ConfigSecretRef
from gitops_ctl.api.cisco.network_controller import NetworkController
from gitops_ctl.api.view import view_as
from gitops_ctl.core.errors import Refused, TerminalError
from gitops_ctl.core.ids import get_namespace
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.access.credentials import parse_device_endpoint
from gitops_ctl.devices.config.worker.secret_refs import extract_value
from gitops_ctl.devices.model.jump_host import get_jump_secret, list_secret_names
from gitops_ctl.devices.nodes.deployments.plan import OWNED, PLANE_LABEL, Plane
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.upgrades.ledger.bootstrap import parse_policy_record
from gitops_ctl.devices.worker.secret_reader import ObservedSecret, SecretReader
from gitops_ctl.kube import resources
from gitops_ctl.network_controllers.names import WORKER_SELECTOR, build_worker_name
from gitops_ctl.workflows.doctor.check import CheckedInstallation, DoctorFinding, format_subject
from gitops_ctl.workflows.doctor.packing import check_packing
from gitops_ctl.workflows.doctor.product import check_deployment
from gitops_ctl.workflows.doctor.subscriptions import check_subscriptions

DEVICE_WORKERS: Final = ",".join(f"{key}={value}" for key, value in OWNED.items())


async def check_workers(installation: CheckedInstallation) -> AsyncIterator[DoctorFinding]:
    """Yield a finding for each missing or failing worker, unbound worker volume, and missing or invalid fleet policy.

    Pods and volumes are checked only if the manager runs as a Deployment.
    """
    device_workers = await installation.list_objects(resources.DEPLOYMENT, labels=DEVICE_WORKERS)
    controller_workers = await installation.list_objects(resources.DEPLOYMENT, labels=WORKER_SELECTOR)
    devices = await installation.list_objects(resources.DEVICE)
    namespaces = {get_namespace(device) for device in devices}
    served = {
        get_namespace(worker)
        for worker in device_workers
        if get_str(worker, "metadata", "labels", PLANE_LABEL) == Plane.NETWORK
    }
    if namespaces and (finding := await _check_fleet_policy(installation)):
        yield finding
    for namespace in sorted(namespaces - served):
        fix = installation.choose_fix(
            cluster=f"set `managedTopology.enabled`, and list {namespace} in `managedTopology.namespaces`",
            embedded=f"start the system with `--devices {namespace}`",
        )
        yield DoctorFinding(
            f"Namespace/{namespace}", "it has devices but no worker, so none is compared or written", fix
        )
    warnings = await check_packing(installation, device_workers)
    for warning in (*check_subscriptions(installation, device_workers, devices), *warnings):
        yield warning
    running = {(get_namespace(worker), get_str(worker, "metadata", "name")) for worker in controller_workers}
    for controller in await installation.list_objects(resources.NETWORK_CONTROLLER):
        namespace = get_namespace(controller)
        if (namespace, build_worker_name(get_str(controller, "metadata", "name"))) not in running:
            fix = installation.choose_fix(
                cluster=f"list {namespace} in `networkControllers.namespaces`",
                embedded=f"start the system with `--controllers {namespace}`",
            )
            yield DoctorFinding(
                format_subject(controller), "it has no worker", f"{fix}; if it is, read `gitops-ctl status`"
            )
    # The Pods of the embedded system only stand for processes, which another check covers.
    if installation.deployment:
        async for finding in _check_volumes(installation):
            yield finding
        for worker in (*device_workers, *controller_workers):
            async for finding in check_deployment(installation, worker):
                yield finding


async def _check_volumes(installation: CheckedInstallation) -> AsyncIterator[DoctorFinding]:
    for claim in await installation.list_objects(resources.PERSISTENT_VOLUME_CLAIM, labels=DEVICE_WORKERS):
        if get_str(claim, "status", "phase") != "Bound":
            fix = (
                "make a StorageClass the default; or name one in `managedTopology.options.worker-storage-class`, "
                "and delete the claim if it was never bound"
            )
            yield DoctorFinding(format_subject(claim), "the worker's journal has no volume", fix)


async def _check_fleet_policy(installation: CheckedInstallation) -> DoctorFinding | None:
    containers = get_objects(installation.deployment or EMPTY, "spec", "template", "spec", "containers")
    options = dict(str(word).partition("=")[::2] for container in containers for word in get_list(container, "args"))
    namespace = installation.system_namespace
    name = options.get("--fleet-policy", ManagedTopologyOptions().policy)
    subject = f"ConfigMap/{namespace}/{name}"
    policy = await installation.client.find(resources.CONFIG_MAP.path(namespace, name))
    if policy is None:
        fix = installation.choose_fix(
            cluster="set `managedTopology.createFleetPolicy`", embedded="start the system with `--devices NAMESPACE`"
        )
        return DoctorFinding(subject, "there is no fleet policy, so nothing is written", f"{fix}, or commit your own")
    try:
        parse_policy_record(policy)
    except Refused as error:
        return DoctorFinding(subject, f"{error.subject}: {error.message}", error.hint)
    return None


async def check_secrets(installation: CheckedInstallation) -> AsyncIterator[DoctorFinding]:
    """Yield a finding for each missing or unusable Secret of a device, a controller or a configuration.

    The Secrets are parsed as the worker parses them. No finding quotes a value.
    """
    known: dict[tuple[str, str], ObservedSecret | None] = {}

    async def read(obj: JsonObject, name: str) -> ObservedSecret | None:
        key = get_namespace(obj), name
        if key not in known:
            known[key] = await SecretReader(installation.client, namespace=key[0]).read(name)
        return known[key]

    for device in await installation.list_objects(resources.DEVICE):
        secrets = {name: await read(device, name) for name in list_secret_names(get_object(device, "spec"))}
        if finding := _check_login(device, secrets):
            yield finding
    for controller in await installation.list_objects(resources.NETWORK_CONTROLLER):
        name = view_as(NetworkController, controller).spec.credential_secret_ref.name
        if await read(controller, name) is None:
            fix = "create it as in docs/howto/network-controllers.md"
            yield DoctorFinding(format_subject(controller), f"Secret {name} does not exist", fix)
    for config in [obj for kind in resources.DEVICE_CONFIGS.values() for obj in await installation.list_objects(kind)]:
        for ref in map(ConfigSecretRef.model_validate, get_objects(config, "spec", "secretRefs")):
            if not isinstance(blocker := extract_value(await read(config, ref.name), ref), str):
                yield DoctorFinding(format_subject(config), blocker.message, f"run `gitops-ctl secret {ref.key}`")


def _check_login(device: JsonObject, secrets: Mapping[str, ObservedSecret | None]) -> DoctorFinding | None:
    spec = get_object(device, "spec")
    data = {name: secret.data for name, secret in secrets.items() if secret}
    if missing := sorted(secrets.keys() - data.keys()):
        fix = "run `gitops-ctl onboard` for it again, restore a backup, or see docs/howto/device-access.md"
        return DoctorFinding(format_subject(device), f"Secret {', '.join(missing)} does not exist", fix)
    login = view_as(CiscoDevice, device).spec.credential_secret_ref
    if login and login.name in data:
        try:
            name = get_str(device, "metadata", "name")
            parse_device_endpoint(spec, data[login.name], data.get(get_jump_secret(spec), {}), name=name)
        except TerminalError as error:
            return DoctorFinding.from_error(error, format_subject(device))
    return None
