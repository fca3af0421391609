"""Object references on the command line, such as `gsrc/network`, and the aliases of each kind."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.object_names import validate_name
from gitops_ctl.cli.connection import require_namespace
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, NotFound, Refused
from gitops_ctl.core.json_value import get_str
from gitops_ctl.kube import resources

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_LISTED_NAMES = 10


@dataclass(frozen=True, slots=True)
class CliKind:
    """A kind and its aliases: singular, plural, short name, and any others, in this order."""

    resource: resources.Resource
    aliases: tuple[str, ...]

    @property
    def name(self) -> str:
        return self.resource.gvk.kind

    @property
    def group(self) -> str:
        return self.resource.gvk.group

    @property
    def plural(self) -> str:
        return self.resource.plural

    def path(self, namespace: str = "", name: str = "") -> str:
        return self.resource.path(namespace, name)


GIT_SOURCE: Final = CliKind(resources.GIT_SOURCE, ("gitsource", "gitsources", "gsrc", "source"))
SYNC: Final = CliKind(resources.SYNC, ("sync", "syncs", "gsync"))
IOSXE_CONFIG: Final = CliKind(resources.IOSXE_CONFIG, ("iosxeconfig", "iosxeconfigs", "iosxecfg"))
IOSXR_CONFIG: Final = CliKind(resources.IOSXR_CONFIG, ("iosxrconfig", "iosxrconfigs", "iosxrcfg"))
DEVICE_CONFIG: Final = CliKind(resources.DEVICE_CONFIG, ("deviceconfig", "deviceconfigs", "devcfg"))
DEVICE_CONFIGS: Final = (IOSXE_CONFIG, IOSXR_CONFIG, DEVICE_CONFIG)
NETWORK_CONTROLLER: Final = CliKind(
    resources.NETWORK_CONTROLLER, ("networkcontroller", "networkcontrollers", "netctrl")
)
NETWORK_CONTROLLER_CONFIG: Final = CliKind(
    resources.NETWORK_CONTROLLER_CONFIG, ("networkcontrollerconfig", "networkcontrollerconfigs", "nccfg")
)
CONTROLLER_KINDS: Final = (NETWORK_CONTROLLER, NETWORK_CONTROLLER_CONFIG)


@dataclass(frozen=True, slots=True)
class ObjectRef:
    """A reference to a namespaced gitops-ctl object."""

    kind: CliKind
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind.name}/{self.namespace}/{self.name}"

    @property
    def path(self) -> str:
        return self.kind.path(self.namespace, self.name)


def parse_object_ref(text: str, *, namespace: str, kinds: tuple[CliKind, ...] = (GIT_SOURCE, SYNC)) -> ObjectRef:
    """Parse a command-line reference `<kind>/<name>`, where the kind is an alias of one of `kinds`.

    Raises:
        Refused: the form, kind or name is invalid, or the namespace is missing.
    """
    word, _, name = text.partition("/")
    kind = next((kind for kind in kinds if word.lower() in kind.aliases), None)
    if kind is None or not name or "/" in name:
        forms = " or ".join(f"{kind.aliases[2]}/<name>" for kind in kinds)
        raise Refused(f"{text!r} is not <kind>/<name>", code=ErrorCode.USAGE, hint=f"use {forms}")
    require_namespace(namespace)
    return ObjectRef(kind, namespace, validate_name(name))


def parse_sync_name(text: str, *, namespace: str) -> ObjectRef:
    """Parse a reference to a Sync: `<name>` or `gsync/<name>`. Raises Refused for a bad name or no namespace."""
    word, slash, name = text.partition("/")
    require_namespace(namespace)
    return ObjectRef(SYNC, namespace, validate_name(name if slash and word.lower() in SYNC.aliases else text))


@asynccontextmanager
async def suggest_existing_names(client: KubeClient, ref: ObjectRef) -> AsyncIterator[None]:
    """If the block raises NotFound, re-raise it with a hint that lists the existing objects of the kind of `ref`."""
    try:
        yield
    except NotFound as error:
        with suppress(GitopsError):  # a user who may change an object is not always allowed to list its kind
            items = (await client.list_all(ref.kind.path(ref.namespace))).items
            names = sorted(get_str(item, "metadata", "name") for item in items)
            shown = ", ".join(names[:_LISTED_NAMES]) + (", ..." if len(names) > _LISTED_NAMES else "")
            error.hint = (
                f"available in {ref.namespace}: {shown}"
                if names
                else f"{ref.namespace} has no {ref.kind.name}; `gitops-ctl status` lists all namespaces"
            )
        raise
