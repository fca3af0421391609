"""Immutable values for planning NetworkController workers, spec parsing, and a worker's bootstrap document."""

import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final, Literal, TypeAlias
from urllib.parse import urlsplit

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.network_controller import NetworkControllerSpec
from gitops_ctl.api.cisco.network_controller_config import IntentSecretRef
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.kube.resources import Resource

MAX_BOOTSTRAP_BYTES: Final = 4096


@dataclass(frozen=True, slots=True)
class ControllerIdentity:
    """The namespace, name, UID and type of the NetworkController to which the manager binds a worker."""

    namespace: str
    name: str
    uid: str
    type: str

    @staticmethod
    def from_object(obj: JsonObject) -> ControllerIdentity:
        namespace, name, uid = (get_str(obj, "metadata", field) for field in ("namespace", "name", "uid"))
        return ControllerIdentity(namespace, name, uid, get_str(obj, "spec", "type"))


@dataclass(frozen=True, slots=True)
class WorkerBinding:
    """The NetworkController, its generation and the adapter descriptor's digest that a worker's Pod was built for.

    The Pod gets them as arguments.
    """

    controller: ControllerIdentity
    generation: int
    descriptor_digest: str

    @staticmethod
    def from_object(obj: JsonObject, descriptor_digest: str) -> WorkerBinding:
        generation = get_int(obj, "metadata", "generation")
        return WorkerBinding(ControllerIdentity.from_object(obj), generation, descriptor_digest)


@dataclass(frozen=True, slots=True, kw_only=True)
class ConfigState:
    """What the manager needs of a NetworkControllerConfig. Its document and the worker's reports are not kept.

    Attributes:
        applies: it is in apply mode.
        wants_cleanup: it is in apply mode with `deletionPolicy: Delete`.
        is_cleaned_up: the worker reported `RemoteCleanup=True` for the current generation.
        owner: the cluster, namespace, source and Sync in its owner annotation; empty without one.
        spec_digest: in apply mode, the result of `digest_spec` for the spec of `generation`.
    """

    name: str
    controller: str
    secret_refs: tuple[IntentSecretRef, ...] = ()
    finalizers: tuple[str, ...] = ()
    applies: bool = False
    wants_cleanup: bool = False
    is_deleting: bool = False
    is_cleaned_up: bool = False
    uid: str = ""
    owner: tuple[str, ...] = ()
    spec_digest: str = ""
    generation: int = field(default=0, compare=False)


@dataclass(frozen=True, slots=True)
class WorkerObject:
    """The resource type and name of a Kubernetes object that belongs to a worker, such as its Deployment.

    It is in the namespace of the worker's NetworkController.
    """

    resource: Resource
    name: str

    def __str__(self) -> str:
        return f"{self.resource.gvk.kind} {self.name}"


LiveObjects: TypeAlias = Mapping[WorkerObject, JsonObject]
"""The objects that exist under a worker's names, whoever created them."""


@dataclass(frozen=True, slots=True)
class WorkerAction:
    """One write to an object of a worker. `body` is the manifest, or the live object for a deletion."""

    verb: Literal["create", "replace", "delete"]
    target: WorkerObject
    body: JsonObject


def parse_controller_spec(obj: JsonObject) -> NetworkControllerSpec:
    """Parse and validate the spec of a NetworkController, including the host and port of its endpoint.

    Raises:
        Refused: the spec is invalid.
    """
    spec = parse(NetworkControllerSpec, get_object(obj, "spec"))
    if normalize_endpoint(spec.endpoint) is None:
        raise Refused("endpoint: the host or the port is not valid", code=ErrorCode.SCHEMA)
    return spec


def normalize_endpoint(endpoint: str) -> tuple[str, int, str] | None:
    """Return a URL's lowercase host, port (443 by default) and path without trailing slashes; None if invalid."""
    try:
        url = urlsplit(endpoint)
        host = url.hostname
        port = url.port
    except ValueError:
        return None
    return (host, port or 443, url.path.rstrip("/")) if host and port != 0 else None


def render_bootstrap(controller: ControllerIdentity) -> str:
    """Return the YAML file that tells a worker the namespace, name, UID and type of its NetworkController.

    Values are quoted, because `no` and `1e3` are valid names.
    """
    return (
        "apiVersion: controlleradapter.cisco.vk/v1alpha1\n"
        "kind: NetworkControllerWorkerConfig\n"
        "controllerRef:\n"
        f"  namespace: {json.dumps(controller.namespace)}\n"
        f"  name: {json.dumps(controller.name)}\n"
        f"  uid: {json.dumps(controller.uid)}\n"
        f"type: {json.dumps(controller.type)}\n"
    )
