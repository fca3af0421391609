"""Builds the CiscoDevice of a device, and the Secrets with its login, host keys and `!env` values.

The Secrets go to the cluster only, never into Git.
"""

import os
from base64 import b64decode, b64encode
from collections.abc import Iterator, Mapping, Sequence
from itertools import accumulate
from typing import Final

from gitops_ctl.api.cisco.device import DeviceSpec
from gitops_ctl.api.cisco.iosxe_config import CONFIG_SECRET_TYPE, IOSXEConfig
from gitops_ctl.api.names import (
    ANNOTATION_FACTS,
    ANNOTATION_MODEL,
    ANNOTATION_NODE,
    ANNOTATION_SITE,
    ANNOTATION_TEXT_ONLY,
    CISCO_API_VERSION,
    NODE_WHEN_NEEDED,
)
from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.api.view import view_as
from gitops_ctl.core.host_key import format_known_hosts_line
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.devices.access.credentials import (
    NETCONF_PORT,
    NEXT_PASSWORD_KEY,
    NEXT_USERNAME_KEY,
    SSH_PORT,
    SshEndpoint,
)
from gitops_ctl.devices.model.jump_host import get_jump_secret
from gitops_ctl.devices.model.names import MANAGED
from gitops_ctl.devices.onboarding.identity import choose_login_name
from gitops_ctl.devices.onboarding.model import OnboardedDevice, get_login_secret
from gitops_ctl.devices.yang.listing import LinePath, format_paths

_OWNER: Final = ("app.kubernetes.io/managed-by", "gitops-ctl-onboard")
_MAX_TEXT_ONLY_BYTES: Final = 16_000


def decode_secret(secret: JsonObject) -> dict[str, bytes]:
    """Return a Secret's `data` with its values decoded from base64."""
    return {key: b64decode(str(value)) for key, value in get_object(secret, "data").items()}


def is_own_secret(secret: JsonObject) -> bool:
    """Return True for a Secret that `onboard` stored."""
    return get_str(secret, "metadata", "labels", _OWNER[0]) == _OWNER[1]


def plan_login_secrets(
    devices: Sequence[OnboardedDevice], live: Mapping[str, JsonObject], *, namespace: str
) -> list[JsonObject]:
    """Return the Secrets for the logins of devices and jump hosts that are missing or differ from those in `live`.

    A Secret that `onboard` did not create is left alone.
    """
    servers: dict[str, dict[SshEndpoint, None]] = {}
    for device in devices:
        assert device.endpoint is not None
        spec = device.declared or get_object(build_cisco_device(device, namespace), "spec")
        servers.setdefault(get_login_secret(view_as(DeviceSpec, spec)), {})[device.endpoint] = None
        if device.endpoint.jump_host is not None:
            servers.setdefault(get_jump_secret(spec), {})[device.endpoint.jump_host] = None
    secrets = []
    for name, endpoints in servers.items():
        existing = live.get(name)
        if name and (existing is None or is_own_secret(existing)):
            before = decode_secret(existing or {})
            if (data := _build_login_data(list(endpoints), before.get("known_hosts", b""))) != before:
                secrets.append(build_secret(namespace, name, data, "Opaque"))
    return secrets


def _build_login_data(endpoints: Sequence[SshEndpoint], known_hosts: bytes) -> dict[str, bytes]:
    """Return the data of a login Secret: the first endpoint's login, and the host keys of all endpoints.

    The lines of other servers in `known_hosts` are kept.
    """
    lines = {line.partition(" ")[0]: line for line in known_hosts.decode(errors="replace").splitlines()}
    for endpoint in endpoints:
        line = format_known_hosts_line(endpoint.host_keys[0], host=endpoint.address, port=endpoint.port)
        lines[line.partition(" ")[0]] = line
    login = endpoints[0].login
    values = {
        "username": login.username,
        "password": login.password,
        "privateKey": login.private_key,
        "passphrase": login.passphrase,
        # A replacement may take the stored login in the middle of `device login`.
        NEXT_USERNAME_KEY: login.next.username if login.next else "",
        NEXT_PASSWORD_KEY: login.next.password if login.next else "",
        "known_hosts": "".join(f"{line}\n" for line in lines.values()),
    }
    return {key: value.encode() for key, value in values.items() if value}


def plan_value_secrets(
    configs: Sequence[JsonObject], live: Mapping[str, JsonObject], environment: Mapping[str, str], *, namespace: str
) -> Iterator[JsonObject]:
    """Yield the Secrets to write so that `configs` get the `!env` values that `live` lacks and `environment` has.

    A value that a configuration with `driftPolicy: revert` uses is left to the user, since it would be written to the
    device. An existing Secret of another type is left alone.
    """
    wanted: dict[str, set[str]] = {}
    enforced: set[tuple[str, str]] = set()
    for spec in (view_as(IOSXEConfig, config).spec for config in configs):
        for reference in spec.secret_refs:
            wanted.setdefault(reference.name, set()).add(reference.key)
            if spec.drift_policy == "revert":
                enforced.add((reference.name, reference.key))
    for name, keys in sorted(wanted.items()):
        existing = live.get(name, {"type": CONFIG_SECRET_TYPE})
        before = decode_secret(existing)
        missing = sorted(key for key in keys - before.keys() if environment.get(key) and (name, key) not in enforced)
        if missing and existing.get("type") == CONFIG_SECRET_TYPE:
            data = before | {key: os.fsencode(environment[key]) for key in missing}
            yield build_secret(namespace, name, data, CONFIG_SECRET_TYPE)


def build_secret(namespace: str, name: str, data: Mapping[str, bytes], kind: str) -> JsonObject:
    """Build a Secret of the type `kind`, marked as one that `onboard` stored."""
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": name, "namespace": namespace, "labels": dict([_OWNER])},
        "type": kind,
        "data": {key: b64encode(value).decode() for key, value in data.items()},
    }


def name_jump_secret(address: str) -> str:
    """Return the name of the Secret that holds the login of a jump host."""
    return f"jump-{build_object_name(address)}-login"


def format_text_only(paths: Sequence[LinePath]) -> str:
    """Return the annotation with the lines that NETCONF hides. Kubernetes limits its size."""
    lines = format_paths(paths)
    fitting = sum(size <= _MAX_TEXT_ONLY_BYTES for size in accumulate(len(line.encode()) + 1 for line in lines))
    if fitting < len(lines):
        lines[fitting:] = [f"! and {len(lines) - fitting} more lines; take them from a backup"]
    return "\n".join(lines)


def build_cisco_device(device: OnboardedDevice, namespace: str, *, has_lasting_node: bool = True) -> JsonObject:
    """Build the CiscoDevice of a device that was read. The user name is in the Secret, with the password."""
    assert device.endpoint is not None
    assert device.facts is not None
    name = device.listed.object_name
    endpoint = device.endpoint
    spec: dict[str, JsonValue] = {"driver": device.facts.driver, "address": endpoint.address}
    if endpoint.port != NETCONF_PORT:
        spec["netconfPort"] = endpoint.port
    if device.facts.serial:
        spec["physicalIdentity"] = device.facts.serial
    spec["credentialSecretRef"] = {"name": device.login_name or choose_login_name(name, ())}
    if endpoint.allow_sha1:
        spec["allowSshSha1"] = True
    if jump := endpoint.jump_host:
        port: JsonObject = {} if jump.port == SSH_PORT else {"port": jump.port}
        spec["jumpHost"] = {
            "address": jump.address,
            **port,
            "credentialSecretRef": {"name": name_jump_secret(jump.address)},
        }
    metadata: JsonObject = {"name": name, "namespace": namespace, "labels": {MANAGED: "true"}}
    marks = {
        ANNOTATION_SITE: device.listed.site,
        ANNOTATION_MODEL: device.facts.model,
        ANNOTATION_TEXT_ONLY: format_text_only(device.facts.coverage.text_only),
        ANNOTATION_FACTS: device.facts.coverage.hidden_facts,
    }
    if not has_lasting_node:
        marks[ANNOTATION_NODE] = NODE_WHEN_NEEDED
    if annotations := {key: value for key, value in marks.items() if value}:
        metadata = {**metadata, "annotations": annotations}
    return {"apiVersion": CISCO_API_VERSION, "kind": "CiscoDevice", "metadata": metadata, "spec": spec}
