"""The objects that the plan of a rollout depends on, and how they are read from a cluster or from documents."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Forbidden, NotFound, Refused
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.model.names import COMPONENT, COMPONENT_POLICY, POLICY_KEY
from gitops_ctl.devices.upgrades.plan.sources import SourceSecret, list_source_secrets, parse_source_secret
from gitops_ctl.kube.resources import DEVICE, ROLLOUT, UPGRADE

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


_POLICY_HINT: Final = "select one with --policy-name NAMESPACE/NAME"


@dataclass(frozen=True, slots=True)
class PreviewInputs:
    """The objects that a plan depends on.

    Attributes:
        secrets: the image source Secrets by name; None if they could not be read.
        live: the rollout in the cluster; None if it does not exist or no cluster was used.
        observed: False if the devices are documents without live state.
        unseen: descriptions of what could not be read.
    """

    policy: JsonObject
    devices: tuple[JsonObject, ...]
    nodes: tuple[JsonObject, ...] = ()
    upgrades: tuple[JsonObject, ...] = ()
    secrets: Mapping[str, SourceSecret] | None = None
    live: JsonObject | None = None
    observed: bool = True
    unseen: tuple[str, ...] = ()


def require_one_policy(objects: Iterable[JsonObject], hint: str) -> JsonObject:
    """Return the only fleet policy among the objects, or raise Refused with `hint`."""
    policies = [obj for obj in objects if get_str(get_object(obj, "data"), POLICY_KEY)]
    if len(policies) == 1:
        return policies[0]
    named = ", ".join(f"{get_str(obj, 'metadata', 'namespace')}/{get_str(obj, 'metadata', 'name')}" for obj in policies)
    message = f"there are several fleet policies: {named}" if policies else f"there is no ConfigMap with {POLICY_KEY}"
    raise Refused(message, code=ErrorCode.USAGE, hint=hint)


def parse_secrets(objects: Iterable[JsonObject]) -> Mapping[str, SourceSecret]:
    """Parse each Secret as the Secret of an image source, and return the results by name."""
    read = (parse_source_secret(obj) for obj in objects)
    return {secret.name: secret for secret in read}


def filter_kind(objects: Iterable[JsonObject], kind: str) -> tuple[JsonObject, ...]:
    """Return the objects of one kind."""
    return tuple(obj for obj in objects if get_str(obj, "kind") == kind)


def set_default_namespace(obj: JsonObject, namespace: str) -> JsonObject:
    """Return an object with this namespace, unless it has one."""
    meta = get_object(obj, "metadata")
    return obj if get_str(meta, "namespace") else {**obj, "metadata": {**meta, "namespace": namespace}}


@dataclass(slots=True)
class ClusterReader:
    """Reads the inputs of a rollout's preview from a cluster, with the user's permissions.

    Secrets and the devices of other namespaces are skipped if reading them is forbidden.
    """

    client: KubeClient
    namespace: str
    unseen: list[str] = field(default_factory=list)

    async def read_inputs(self, rollout: JsonObject, *, policy: str) -> PreviewInputs:
        """Read everything that the plan of `rollout` depends on.

        Args:
            policy: `namespace/name` of the fleet policy, or "" to find it by label.

        Raises:
            GitopsError: the server is unreachable, or a required input cannot be read.
        """
        name = get_str(rollout, "metadata", "name")
        return PreviewInputs(
            policy=await self.find_policy(policy),
            devices=await self._list_devices(),
            nodes=tuple((await self.client.list_all("/api/v1/nodes")).items),
            upgrades=tuple((await self.client.list_all(UPGRADE.path(self.namespace))).items),
            secrets=await self.source_secrets(rollout),
            live=await self.client.find(ROLLOUT.path(self.namespace, name)),
            unseen=tuple(self.unseen),
        )

    async def find_policy(self, named: str) -> JsonObject:
        """Return the fleet policy ConfigMap with the given `namespace/name`, or find it by label.

        Raises:
            NotFound, Refused: there is not exactly one.
        """
        if named:
            namespace, _, name = named.partition("/")
            obj = await self.client.find(f"/api/v1/namespaces/{namespace}/configmaps/{name}")
            if obj is None:
                raise NotFound(f"there is no ConfigMap {named}", hint=_POLICY_HINT)
            return obj
        selector = f"{COMPONENT}={COMPONENT_POLICY}"
        return require_one_policy(
            (await self.client.list_all("/api/v1/configmaps", label_selector=selector)).items, _POLICY_HINT
        )

    async def _list_devices(self) -> tuple[JsonObject, ...]:
        try:
            return tuple((await self.client.list_all(DEVICE.path())).items)
        except Forbidden:
            self.unseen.append("the devices of other namespaces")
            return tuple((await self.client.list_all(DEVICE.path(self.namespace))).items)

    async def source_secrets(self, rollout: JsonObject) -> Mapping[str, SourceSecret] | None:
        """Return the rollout's existing image source Secrets, or None if reading them is forbidden."""
        names = list_source_secrets(rollout)
        try:
            objects = [await self.client.find(f"/api/v1/namespaces/{self.namespace}/secrets/{name}") for name in names]
        except Forbidden:
            return None
        return parse_secrets(obj for obj in objects if obj is not None)
