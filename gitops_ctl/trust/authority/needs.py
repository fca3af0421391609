"""Work out the verbs that the authors of a document need because it controls a write to a device. No I/O.

The verifier authorizes a change by its own file and kind. But a CiscoDevice, a Secret or a Sync also decides whether,
where or what another document writes. This module adds the verbs of those writes.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property, partial
from typing import Final

from gitops_ctl.api.names import CISCO_GROUP, CONSENT_ANNOTATIONS, DRIVER_BY_CONFIG_KIND, GROUP, POLICY_PATH
from gitops_ctl.core.canonical import canonical_json, digest_lines
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.documents.check.sync_paths import SYNC, SyncPathIndex, find_sync_paths
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.rules.stages import list_selected_labels
from gitops_ctl.documents.single_upgrade import ROLLOUT
from gitops_ctl.trust.changes.config_verbs import DEVICE_CONFIG_KINDS, DIRECTORY_BOUND_VERBS, IOSXE_CONFIG
from gitops_ctl.trust.changes.controller_verbs import NETWORK_CONTROLLER_CONFIG
from gitops_ctl.trust.changes.kind_verbs import CONFIG_MAP, DEVICE, NETWORK_CONTROLLER
from gitops_ctl.trust.changes.model import get_ruled_kind
from gitops_ctl.trust.changes.verbs import find_verbs

GIT_SOURCE: Final = GroupKind(GROUP, "GitSource")
SECRET: Final = GroupKind("", "Secret")
PAUSED: Final = ("spec", "paused")
"""Setting this field stops writes, which needs no authority."""

_CONFIG_SECRET_TYPE: Final = "config.cisco.vk/secret"  # noqa: S105  a type name
_NAMESPACE: Final = GroupKind("", "Namespace")
_CRD: Final = GroupKind("apiextensions.k8s.io", "CustomResourceDefinition")
_RBAC_GROUP: Final = "rbac.authorization.k8s.io"
_ACCESS_KINDS: Final = frozenset(
    {_NAMESPACE, GroupKind("", "ServiceAccount"), GroupKind(_RBAC_GROUP, "Role"), GroupKind(_RBAC_GROUP, "RoleBinding")}
)
"""They decide whether the Syncs and workers of a namespace may do their work."""
DECIDING_KINDS: Final = _ACCESS_KINDS | {SYNC, GIT_SOURCE, SECRET, CONFIG_MAP, _CRD, DEVICE, NETWORK_CONTROLLER}
_DEVICE_ACCESS: Final = (
    "address",
    "port",
    "netconfPort",
    "jumpHost",
    "tls",
    "gnoi",
    "xe",
    "username",
    "credentialSecretRef",
)
_SYNC_TUNING: Final = frozenset({"interval", "timeout", "wait", "healthChecks", "dryRun", "prune"})
"""Fields of a Sync that select no document and no destination. A removal needs its own verbs."""
_CREATION_VERBS: Final = {DEVICE: "topology", NETWORK_CONTROLLER: "endpoint", ROLLOUT: "plan", GIT_SOURCE: "trust"}
_CONFIG_KINDS: Final = (*DEVICE_CONFIG_KINDS, NETWORK_CONTROLLER_CONFIG)
_INDEXED_KINDS: Final = DECIDING_KINDS | {*_CONFIG_KINDS, ROLLOUT}

Fields = Mapping[tuple[str, ...], bytes]
"""The values of a document that decide something, by their steps. A list is one value."""


@dataclass(frozen=True, slots=True)
class AuthorityNeed:
    """A policy verb that the authors of a document must have, because it controls a write to a device.

    Attributes:
        path: the file whose rule counts. Without a `kind`, a directory in which every rule for the verb counts.
        reason: what the document decides, for messages.
        write: the other document that causes the need. Whoever later made `is_in_force` true for it has accepted the
            document as it was then.
    """

    verb: str
    kind: GroupKind | None
    path: str
    reason: str
    write: Document | None = None
    is_in_force: Callable[[JsonObject], bool] = bool


def is_enforced(obj: JsonObject) -> bool:
    """Return True if a device's or a network controller's config is written, and not only compared."""
    if get_str(obj, "kind") in DRIVER_BY_CONFIG_KIND:
        return get_str(obj, "spec", "driftPolicy") == "revert"
    return get_str(obj, "kind") == NETWORK_CONTROLLER_CONFIG.kind and get_str(obj, "spec", "mode") == "apply"


def list_deciding_fields(document: Document) -> Fields:
    """Return the values of a document that affect writes, by path. Changing one needs extra authority."""
    kind = document.id.group_kind
    tree = document.tree_with_nulls
    spec = get_object(tree, "spec")
    if kind == DEVICE:
        return dict(_flatten({name: spec[name] for name in _DEVICE_ACCESS if name in spec}, ("spec",)))
    if kind == SYNC:
        tree = {**tree, "spec": {name: value for name, value in spec.items() if name not in _SYNC_TUNING}}
    if kind == NETWORK_CONTROLLER:
        return {PAUSED: b"true"} if spec.get("paused") is True else {}
    return {
        steps: value
        for steps, value in _flatten(tree, ())
        if steps[-1] not in CONSENT_ANNOTATIONS or steps[0] != "metadata"
    }


def read_label(key: str, device: Document) -> Fields:
    """Return one label of a CiscoDevice as its only deciding field."""
    labels = get_object(device.tree, "metadata", "labels")
    return {("metadata", "labels", key): canonical_json(labels[key])} if key in labels else {}


def build_stage_need(device: Document, label: str, sync: Document, *, is_held: bool) -> AuthorityNeed:
    """Return what a change of a label needs that a stage of `sync` selects.

    Whoever adds such a stage accepts the labels as they are then. But the stages of a Sync that `is_held` are not in force.
    """
    reason = f"its label {label} decides its stage in Sync {sync.id.name}"
    if is_held:
        return AuthorityNeed("topology", DEVICE, device.file, reason)
    return AuthorityNeed("topology", DEVICE, device.file, reason, sync, partial(_selects_label, label))


def _selects_label(label: str, sync: JsonObject) -> bool:
    return label in list_selected_labels(sync)


def digest_device_access(obj: JsonObject) -> str:
    """Return a digest of which chassis a CiscoDevice is, and how it is reached. Empty values count as omitted."""
    spec = get_object(obj, "spec")
    fields = _flatten({name: spec.get(name) for name in (*_DEVICE_ACCESS, "physicalIdentity")}, ())
    return digest_lines([f"{steps} {value!r}" for steps, value in fields if value not in (b"null", b'""', b"{}")])


def _flatten(value: JsonValue, steps: tuple[str, ...]) -> Iterator[tuple[tuple[str, ...], bytes]]:
    if isinstance(value, Mapping) and value:
        for name, child in value.items():
            yield from _flatten(child, (*steps, name))
    else:
        yield steps, canonical_json(value)


class WriteIndex:
    """Indexes the documents of one revision, to find the writes to devices and controllers that each one controls."""

    def __init__(self, documents: Iterable[Document] = (), *, policy_path: str = POLICY_PATH) -> None:
        self._policy_path = policy_path
        self._by_kind: dict[GroupKind, list[Document]] = {}
        for document in documents:
            if document.id.group_kind in _INDEXED_KINDS:
                self._by_kind.setdefault(document.id.group_kind, []).append(document)

    def list_candidates(self) -> Iterator[Document]:
        """Yield the documents of the kinds that can control a write to a device, such as Syncs and Secrets."""
        return self._list_documents(*sorted(DECIDING_KINDS))

    def list_enforced(self) -> Iterator[Document]:
        """Yield the device and network controller configs that are written to their target, not only compared."""
        return (config for config in self._list_documents(*_CONFIG_KINDS) if is_enforced(config.tree))

    def list_needs(self, document: Document, *, namespace: str = "") -> Sequence[AuthorityNeed]:
        """Return the policy verbs that a document's authors need because of the writes that it controls, if any.

        `namespace` is the default for a document without one, if that is known.
        """
        kind = document.id.group_kind
        if kind == GIT_SOURCE:
            return [
                AuthorityNeed(
                    "trust", GroupKind(GROUP, "TrustPolicy"), self._policy_path, "it brings its own trust root"
                )
            ]
        if kind == DEVICE:
            return [
                AuthorityNeed("topology", DEVICE, document.file, "it sets the address and the credentials of a device")
            ]
        if kind == SYNC:
            return list(self._list_sync_needs(document))
        if kind == _CRD and document.id.name.endswith((f".{GROUP}", f".{CISCO_GROUP}")):
            return [AuthorityNeed("enforce", None, "", "it defines a kind that gitops-ctl acts on")]
        return self._list_user_needs(document, namespace) if kind in DECIDING_KINDS else ()

    def list_syncs(self) -> Iterator[Document]:
        """Yield the Syncs."""
        return self._list_documents(SYNC)

    def list_devices(self, config: Document) -> list[Document]:
        """Return the CiscoDevice documents that a device config's `spec.deviceRef` may refer to."""
        named = self._devices.get(get_str(config.tree, "spec", "deviceRef", "name"), ())
        return [device for device in named if _may_meet(device, config.id.namespace)]

    @cached_property
    def _devices(self) -> Mapping[str, Sequence[Document]]:
        result: dict[str, list[Document]] = {}
        for device in self._list_documents(DEVICE):
            result.setdefault(device.id.name, []).append(device)
        return result

    def _list_user_needs(self, document: Document, namespace: str) -> Sequence[AuthorityNeed]:
        kind = document.id.group_kind
        namespace = document.id.name if kind == _NAMESPACE else document.id.namespace or namespace
        if kind in _ACCESS_KINDS:
            places = (namespace, "") if namespace else self._by_namespace
            return [need for place in places for need in self._by_namespace.get(place, ())]
        users = self._by_name.get((kind, document.id.name), ())
        needs = [need for need in users if need.write is not None and _may_meet(need.write, namespace)]
        if (
            kind == SECRET
            and get_str(document.tree, "type") == _CONFIG_SECRET_TYPE
            and all(need.verb != "secret" for need in needs)
        ):
            # Otherwise a value could be put in place before the reference to it.
            needs.append(AuthorityNeed("secret", IOSXE_CONFIG, document.file, "its values can be written to devices"))
        return needs

    def _list_documents(self, *kinds: GroupKind) -> Iterator[Document]:
        return (document for kind in kinds for document in self._by_kind.get(kind, ()))

    def _list_sync_needs(self, sync: Document) -> Iterator[AuthorityNeed]:
        directory = find_sync_paths([sync])[0].directory
        prefix = f"{directory}/".removeprefix("/")
        yield AuthorityNeed("enforce", None, prefix, "it decides which files are applied, and where")
        yield from (need for need in self._creations if need.write is not None and need.write.file.startswith(prefix))

    @cached_property
    def _creations(self) -> Sequence[AuthorityNeed]:
        """The verbs that creating each device, controller and config needs. Pointing a Sync at them needs the same."""
        needs = [
            self._build_need(_CREATION_VERBS[item.id.group_kind], item, "it applies", bool)
            for item in self._list_documents(*_CREATION_VERBS)
        ]
        for config in self._list_documents(*_CONFIG_KINDS):
            for verb in sorted(DIRECTORY_BOUND_VERBS & find_verbs(None, config.tree).keys()):
                needs.append(self._build_need(verb, config, "it applies", partial(_needs_verb, verb)))
        return needs

    @cached_property
    def _by_namespace(self) -> Mapping[str, Sequence[AuthorityNeed]]:
        result: dict[str, list[AuthorityNeed]] = {}
        for config in self.list_enforced():
            need = self._build_need("enforce", config, "it controls access to the namespace of", is_enforced)
            for namespace in (
                [config.id.namespace] if config.id.namespace else self.list_declared_targets(config) or [""]
            ):
                result.setdefault(namespace, []).append(need)
        return result

    @cached_property
    def _by_name(self) -> Mapping[tuple[GroupKind, str], Sequence[AuthorityNeed]]:
        result: dict[tuple[GroupKind, str], list[AuthorityNeed]] = {}
        for kind, name, need in (*self._list_reference_needs(), *self._list_controller_needs()):
            result.setdefault((kind, name), []).append(need)
        return result

    def _list_reference_needs(self) -> Iterator[tuple[GroupKind, str, AuthorityNeed]]:
        verbs = {**_CREATION_VERBS, **dict.fromkeys(DEVICE_CONFIG_KINDS, "secret")}
        for user in self._list_documents(*verbs):
            for kind, name in _list_references(user.tree):
                # The CA of a controller goes with its configs.
                if (user.id.group_kind, kind) != (NETWORK_CONTROLLER, CONFIG_MAP):
                    is_used = partial(_refers_to, kind, name)
                    yield kind, name, self._build_need(verbs[user.id.group_kind], user, "it is used by", is_used)

    def _list_controller_needs(self) -> Iterator[tuple[GroupKind, str, AuthorityNeed]]:
        for config in self._list_documents(NETWORK_CONTROLLER_CONFIG):
            if not is_enforced(config.tree):
                continue
            need = self._build_need("enforce", config, "it decides about the writes of", is_enforced)
            name = get_str(config.tree, "spec", "controllerRef", "name")
            yield NETWORK_CONTROLLER, name, need
            if source := get_str(config.tree, "spec", "source", "configMapRef", "name"):
                is_used = partial(_applies_source, source)
                yield CONFIG_MAP, source, self._build_need("enforce", config, "it is applied by", is_used)
            for controller in self._list_documents(NETWORK_CONTROLLER):
                if controller.id.name == name and _may_meet(controller, config.id.namespace):
                    yield CONFIG_MAP, get_str(controller.tree, "spec", "tls", "caConfigMapRef", "name"), need

    def _build_need(
        self, verb: str, write: Document, reason: str, is_in_force: Callable[[JsonObject], bool]
    ) -> AuthorityNeed:
        if verb == "trust":
            kind = GroupKind(GROUP, "TrustPolicy")
            path = self._policy_path
        else:
            kind = get_ruled_kind(write)
            path = write.file
        return AuthorityNeed(verb, kind, path, f"{reason} {write.id.kind} {write.id.name}", write, is_in_force)

    def list_declared_targets(self, document: Document) -> set[str]:
        """Return the target namespaces of the Syncs in Git that read a document. There may be other Syncs."""
        return set(self._sync_paths.list_namespaces(document.file))

    @cached_property
    def _sync_paths(self) -> SyncPathIndex:
        targets: dict[str, tuple[str, ...]] = {}
        for directory, namespace, *_ in find_sync_paths(self._list_documents(SYNC)):
            targets[directory] = (*targets.get(directory, ()), namespace)
        return SyncPathIndex(targets)


def _may_meet(document: Document, namespace: str) -> bool:
    """Return True if the document can end up in the namespace. An empty namespace on either side matches any."""
    return not document.id.namespace or namespace in ("", document.id.namespace)


def _list_references(obj: JsonObject) -> set[tuple[GroupKind, str]]:
    """Return the kind and name of each Secret and ConfigMap that a spec refers to, as by a `…SecretRef` field."""
    found = set[tuple[GroupKind, str]]()
    pending = list(get_object(obj, "spec").items())
    while pending:
        key, value = pending.pop()
        if isinstance(value, Mapping) and key != "inline":
            if key.lower().endswith(("secretref", "secretrefs", "secretsources")):
                found.add((SECRET, get_str(value, "name")))
            elif key.lower().endswith("configmapref"):
                found.add((CONFIG_MAP, get_str(value, "name")))
            pending += value.items()
        elif isinstance(value, list | tuple):
            pending += ((key, item) for item in value)
    return found


def _refers_to(kind: GroupKind, name: str, obj: JsonObject) -> bool:
    return (kind, name) in _list_references(obj)


def _applies_source(name: str, obj: JsonObject) -> bool:
    return is_enforced(obj) and _refers_to(CONFIG_MAP, name, obj)


def _needs_verb(verb: str, obj: JsonObject) -> bool:
    return verb in find_verbs(None, obj)
