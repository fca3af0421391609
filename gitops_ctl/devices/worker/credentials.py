"""Builds a device's endpoints and credentials from its spec and Secrets. No I/O.

A problem names the value that is unusable, but never quotes it.
"""

from collections.abc import Mapping
from dataclasses import dataclass

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import get_int, get_object, get_str
from gitops_ctl.devices.access.accounts.guard import AccountGuard
from gitops_ctl.devices.access.credentials import (
    SshEndpoint,
    build_shell_endpoint,
    parse_device_endpoint,
    select_ssh_port,
)
from gitops_ctl.devices.access.gnoi.provisioning import ProvisioningMaterial, parse_provisioning_material
from gitops_ctl.devices.access.gnoi.target import PLAINTEXT_PORT, TLS_PORT, GnoiTarget, parse_tls_material
from gitops_ctl.devices.drivers.registry import find_driver, list_driver_paths
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.jump_host import add_jump_version, get_jump_secret, list_secret_names
from gitops_ctl.devices.model.worker_revision import DeviceSecrets, get_device_secrets, worker_revision
from gitops_ctl.devices.worker.secret_reader import ObservedSecret

_MAX_PROBLEM_LENGTH = 256
_TLS_UNCONFIGURED = "gNOI over TLS needs spec.gnoi.tls.secretRef, a Secret with ca.crt"
_PLAINTEXT_BEHIND_JUMP_HOST = (
    "gNOI does not go through spec.jumpHost, and without TLS it could reach another device with the same address"
)


@dataclass(frozen=True, slots=True)
class DeviceCredentials:
    """The credentials that the worker has loaded for one device.

    Attributes:
        revision: the worker revision that they amount to.
        versions: the resourceVersions of the Secrets, empty where there is none.
        endpoint: NETCONF; None if it is unusable.
        target: gNOI; None if it is unusable.
        problem: why a part is unusable; empty if none is. A missing `spec.gnoi` is not a problem.
    """

    revision: str
    versions: DeviceSecrets
    endpoint: SshEndpoint | None
    target: GnoiTarget | None
    problem: str = ""
    device_version: tuple[str, int] = ("", 0)
    """The UID and generation of the device that the address and ports come from."""
    driver: str = ""
    """The `spec.driver` of that generation; empty if the spec or a Secret is unusable."""
    provisioning: ProvisioningMaterial | None = None
    """The Secret of `certificateProvisioning`, if `target` has its CA from there."""
    uses_gnoi: bool = True
    """False if the spec does not configure gNOI. The device is then upgraded over NETCONF and SCP."""
    shell: SshEndpoint | None = None
    """The SCP server; None if `endpoint` is, or if the annotation with its port is invalid."""

    @property
    def gnoi_problem(self) -> str:
        """A message for a device without a gNOI `target`: `problem`, or else that TLS is not configured.

        It is empty if there is a target and no `problem`.
        """
        return self.problem or ("" if self.target is not None else _TLS_UNCONFIGURED)


def build_credentials(
    device: Device,
    secrets: Mapping[str, ObservedSecret | None],
    *,
    template_digest: str,
    accounts: AccountGuard | None = None,
) -> DeviceCredentials:
    """Build a device's NETCONF and gNOI connection settings from its spec and its Secrets by name.

    None in `secrets` is a missing Secret. An unusable part is None in the result, which says why. `template_digest` is
    that of the worker's Pod template, and goes into the revision.
    """
    secret_names = get_device_secrets(device.spec)
    versions = DeviceSecrets(*(_get_version(secrets, name) for name in secret_names))
    revision = worker_revision(template_digest=template_digest, **versions._asdict())
    revision = add_jump_version(revision, _get_version(secrets, get_jump_secret(device.spec)))
    device_version = device.uid, device.generation
    uses_gnoi = bool(get_object(device.spec, "gnoi") or secret_names.provisioning)
    missing = [name for name in list_secret_names(device.spec) if secrets.get(name) is None]
    problem = f"Secret {', '.join(missing)} does not exist" if missing else _find_spec_problem(device, secret_names)
    if problem:
        return DeviceCredentials(
            revision, versions, None, None, problem[:_MAX_PROBLEM_LENGTH], device_version, uses_gnoi=uses_gnoi
        )

    endpoint, netconf_problem = _build_endpoint(
        device, _get_data(secrets, secret_names.credential), _get_data(secrets, get_jump_secret(device.spec))
    )
    if endpoint is not None and accounts is not None:
        endpoint = accounts.protect(endpoint)
    material, material_problem = _parse_provisioning(secrets, secret_names)
    trust = {"ca.crt": material.trusted_pem} if material is not None else None
    target, gnoi_problem = _build_target(
        device, endpoint, _get_data(secrets, secret_names.tls) if secret_names.tls else trust
    )
    problem = (netconf_problem or material_problem or gnoi_problem)[:_MAX_PROBLEM_LENGTH]
    shell = _build_shell(device, endpoint, _get_data(secrets, secret_names.credential))
    return DeviceCredentials(
        revision, versions, endpoint, target, problem, device_version, device.driver, material, uses_gnoi, shell
    )


def _build_shell(device: Device, endpoint: SshEndpoint | None, data: Mapping[str, bytes]) -> SshEndpoint | None:
    if endpoint is None or (port := select_ssh_port(device.annotations, endpoint)) is None:
        return None
    return build_shell_endpoint(endpoint, port, data)


def _parse_provisioning(
    secrets: Mapping[str, ObservedSecret | None], secret_names: DeviceSecrets
) -> tuple[ProvisioningMaterial | None, str]:
    if secret_names.tls or not secret_names.provisioning:
        return None, ""
    try:
        return parse_provisioning_material(_get_data(secrets, secret_names.provisioning)), ""
    except GitopsError as error:
        return None, f"{error.reason}: {error.message}"


def _find_spec_problem(device: Device, secret_names: DeviceSecrets) -> str:
    if find_driver(device.driver) is None:
        return f"driver {device.driver or 'none'} is not supported; use {' or '.join(list_driver_paths())}"
    return "" if secret_names.credential else "spec.credentialSecretRef is not set"


def _build_endpoint(
    device: Device, data: Mapping[str, bytes], jump_data: Mapping[str, bytes]
) -> tuple[SshEndpoint | None, str]:
    try:
        endpoint = parse_device_endpoint(device.spec, data, jump_data, name=device.name)
    except GitopsError as error:
        return None, f"{error.reason}: {error.message}"
    return endpoint, ""


def _build_target(
    device: Device, endpoint: SshEndpoint | None, tls: Mapping[str, bytes] | None
) -> tuple[GnoiTarget | None, str]:
    gnoi = get_object(device.spec, "gnoi")
    # `auto` means TLS, because every device has a login to protect.
    is_plaintext = get_str(gnoi, "transportSecurity") == "plaintext"
    port = get_int(gnoi, "port") or (PLAINTEXT_PORT if is_plaintext else TLS_PORT)
    address = get_str(device.spec, "address")
    try:
        if is_plaintext:
            return (None, _PLAINTEXT_BEHIND_JUMP_HOST) if "jumpHost" in device.spec else (GnoiTarget(address, port), "")
        if tls is None:
            return None, _TLS_UNCONFIGURED if gnoi else ""
        login = endpoint.login if endpoint is not None else None
        return GnoiTarget(address, port, tls=parse_tls_material(tls), login=login), ""
    except GitopsError as error:
        return None, f"{error.reason}: {error.message}"


def _get_version(secrets: Mapping[str, ObservedSecret | None], name: str) -> str:
    secret = secrets.get(name) if name else None
    return secret.version if secret is not None else ""


def _get_data(secrets: Mapping[str, ObservedSecret | None], name: str) -> Mapping[str, bytes]:
    secret = secrets.get(name)
    return secret.data if secret is not None else {}
