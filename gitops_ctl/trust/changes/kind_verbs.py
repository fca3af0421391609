"""The policy verbs that changes need, for the kinds that have authorizing fields.

They are defined here, not in the domains, because a policy can name a kind that has no controller, and every reader of
the history must compute the same verbs. For every kind:

* A field with its own verb is compared separately, so it can never hide in an `edit`, even on creation.
* Any other change is `edit`.
* Removing a field usually requires its verb. Removing a consent annotation or an opt-in is only `edit`.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.single_upgrade import ROLLOUT, UPGRADE
from gitops_ctl.trust.changes.config_verbs import CONFIG_VERBS, DEVICE_CONFIG_KINDS
from gitops_ctl.trust.changes.controller_verbs import NETWORK_CONTROLLER_CONFIG, find_controller_config_verbs
from gitops_ctl.trust.changes.model import SPEC, WHOLE, KindVerbs, VerbFields, get_value, is_same_json

TALOS_CLUSTER: Final = GroupKind("ichor.maesh.dev", "TalosCluster")
TALOS_CONFIG_PATCH: Final = GroupKind("ichor.maesh.dev", "TalosConfigPatch")
DEVICE: Final = GroupKind("cisco.vk", "CiscoDevice")
NETWORK_CONTROLLER: Final = GroupKind("cisco.vk", "NetworkController")
TOPOLOGY_SOURCE: Final = GroupKind("worker.gpustack.ai", "TopologySource")
CLUSTER_QUEUE: Final = GroupKind("kueue.x-k8s.io", "ClusterQueue")
CONFIG_MAP: Final = GroupKind("", "ConfigMap")

CONFIRM_SWITCH: Final = format_pointer(("metadata", "annotations", "ichor.maesh.dev/confirm-kube-proxy-switch"))
"""The consent to the value of `/spec/cni/kubeProxy`."""

PROTECTED_LABELS: Final = ("topology.cisco.vk/", "operations.cisco.vk/", "distribution.cisco.vk/")
"""Prefixes of the topology, risk and artifact locality labels of a device."""

_ZONES: Final = ("topology.kubernetes.io/region", "topology.kubernetes.io/zone")
_POLICY_ANNOTATION: Final = "topology.cisco.vk/managed-policy"
_POLICY_NAME: Final = "-topology-policy"
_POLICY_KEY: Final = "policy.json"


@dataclass(frozen=True, slots=True)
class FieldVerbs:
    """Computes the verbs of a kind whose authorizing fields are at fixed pointers.

    Attributes:
        fields: (verb, pointer) for each field.
        created: the verb for a whole new document; if empty, each field is classified separately.
        deleted: the verbs for a deleted document; if empty, only `delete`.
        part: the pointer of a section. If it is removed entirely, its fields need no verbs.
    """

    fields: tuple[tuple[str, str], ...]
    created: str = ""
    deleted: tuple[str, ...] = ()
    part: str = ""

    def __call__(self, old: JsonObject | None, new: JsonObject | None) -> VerbFields:
        if new is None:
            return dict.fromkeys(self.deleted, (WHOLE,))
        verbs: dict[str, tuple[str, ...]] = {self.created: (WHOLE,)} if self.created and old is None else {}
        if self.part and get_value(new, self.part) is None:
            return verbs
        for verb, pointer in self.fields:
            if is_same_json(get_value(old, pointer), get_value(new, pointer)):
                continue
            if verbs.get(verb) != (WHOLE,):
                verbs[verb] = (*verbs.get(verb, ()), pointer)
        return verbs


@dataclass(frozen=True, slots=True)
class AnnotationVerbs:
    """Computes the verbs of a kind with consent annotations. A new or changed value is a consent."""

    pointers: tuple[str, ...]
    others: FieldVerbs | None = None

    def __call__(self, old: JsonObject | None, new: JsonObject | None) -> VerbFields:
        verbs = dict(self.others(old, new)) if self.others else {}
        if new is None:
            return verbs
        for pointer in self.pointers:
            value = get_value(new, pointer)
            if value is not None and not is_same_json(value, get_value(old, pointer)):
                verbs["consent"] = (*verbs.get("consent", ()), pointer)
        return verbs

    @property
    def fields(self) -> tuple[tuple[str, str], ...]:
        """(verb, pointer) for every authorizing field of the kind."""
        own = tuple(("consent", pointer) for pointer in self.pointers)
        return (*own, *(self.others.fields if self.others else ()))


def _annotation_pointers(*names: str) -> tuple[str, ...]:
    return tuple(format_pointer(("metadata", "annotations", name)) for name in names)


_OPERATION: Final = "/spec/cni/operation"
_CONTROL_FIELDS: Final = ("resume", "cancel", "breakLock")
"""Each has its own introducer, so a later cancel does not reintroduce an earlier resume."""

TALOS_VERBS: Final = AnnotationVerbs((CONFIRM_SWITCH,), FieldVerbs((("control", _OPERATION),)))

CILIUM_HELM: Final = "/spec/cni/helm"
"""Chooses the image, chart and values of a Job that administers the target cluster."""

_MACHINE_CONFIG: Final = "/spec/machineConfig"
_ROLL_OUT: Final = "/spec/rollOut"
_INSTALL_FIELDS: Final = (CILIUM_HELM, _MACHINE_CONFIG, "/spec/kubernetes")
"""Each of these chooses what runs with full privileges on every node."""


def find_talos_verbs(old: JsonObject | None, new: JsonObject | None) -> VerbFields:
    """Return the policy verbs beyond `edit` that a TalosCluster change needs, with the fields that need them.

    Setting or changing `cni.helm`, `machineConfig` or `kubernetes` needs `install`; for a removal, see
    `find_patch_removal_verbs`. A change of `cni.operation` needs `control`, and confirming the kube-proxy switch needs
    `consent`.
    """
    verbs = TALOS_VERBS(old, new)
    changed = tuple(
        pointer
        for pointer in _INSTALL_FIELDS
        if (value := get_value(new, pointer)) is not None and not is_same_json(value, get_value(old, pointer))
    )
    return {**verbs, "install": changed} if changed else verbs


def find_config_patch_verbs(old: JsonObject | None, new: JsonObject | None) -> VerbFields:
    """Return `install` for a new or changed spec of a TalosConfigPatch that is rolled out."""
    is_changed = not is_same_json(get_value(old, SPEC), get_value(new, SPEC))
    return {"install": (SPEC,)} if is_changed and get_value(new, _ROLL_OUT) is True else {}


def find_patch_removal_verbs(kind: GroupKind, old: JsonObject | None, new: JsonObject | None) -> VerbFields:
    """Return `install` if a change takes patches away from a Talos cluster.

    An accepted history need not have this verb: see `trust.attribution.patch_removals`.
    """
    if kind == TALOS_CONFIG_PATCH and get_value(old, _ROLL_OUT) is True and get_value(new, _ROLL_OUT) is not True:
        return {"install": (SPEC,)}
    if kind != TALOS_CLUSTER or new is None:  # without its TalosCluster, no machine is changed
        return {}
    is_removed = get_value(old, _MACHINE_CONFIG) is not None and get_value(new, _MACHINE_CONFIG) is None
    return {"install": (_MACHINE_CONFIG,)} if is_removed else {}


ROLLOUT_VERBS: Final = FieldVerbs(
    (
        ("plan", "/spec/plan"),
        ("approve", "/spec/approval"),
        ("activate", "/spec/activationApproval"),
        ("recover", "/spec/preparationInvalidation"),
        ("recover", "/spec/recovery"),
        ("control", "/spec/control"),
    ),
    created="plan",
    deleted=("delete", "control"),
)

SOURCE_ENDPOINT_VERBS: Final = FieldVerbs(
    tuple(
        ("endpoint", f"/spec/webhook/{name}")
        for name in ("url", "bearerTokenSecretRef", "tlsClientCertificateSecretRef", "caBundleConfigMapRef")
    ),
    part="/spec/webhook",
)
"""Removing the CA bundle trusts every system CA, so that also requires `endpoint`."""

SOURCE_VERBS: Final = AnnotationVerbs(_annotation_pointers("gitops-ctl.dev/allow-node-drop"), SOURCE_ENDPOINT_VERBS)

CONTROLLER_VERBS: Final = FieldVerbs(
    tuple(
        ("endpoint", f"/spec/{name}")
        for name in ("endpoint", "credentialSecretRef", "tls", "deviceAdoption", "intentSecretSources")
    )
)
"""Every field that sets a controller's address, its TLS trust or the Secrets it may use."""


def find_controller_verbs(old: JsonObject | None, new: JsonObject | None) -> VerbFields:
    """Return the policy verbs beyond `edit` that a NetworkController change needs, with the fields that need them.

    A change of its address, TLS, Secrets or device adoption needs `endpoint`. Letting it delete adopted devices needs
    `prune`, and so does changing its limits, address or account while it may.
    """
    verbs = dict(CONTROLLER_VERBS(old, new))
    enabled, policy, removal = (f"/spec/deviceAdoption/{name}" for name in ("enabled", "prunePolicy", "removal"))
    fields = (policy, removal, enabled, "/spec/endpoint", "/spec/credentialSecretRef")
    changed = tuple(field for field in fields if not is_same_json(get_value(old, field), get_value(new, field)))
    prunes = any(get_value(new, field) not in (None, "Retain") for field in (policy, f"{removal}/policy"))
    if changed and prunes and get_value(new, enabled):
        verbs["prune"] = changed
    return verbs


QUEUE_VERBS: Final = AnnotationVerbs(_annotation_pointers("gitops-ctl.dev/allow-drain", "gitops-ctl.dev/drain-window"))

_IDENTITY: Final = ("/spec/physicalIdentity", "/spec/nodeName", "/spec/driver")
_UNCONFIRMED: Final = "/spec/allowUnconfirmedWrites"
_SHA1: Final = "/spec/allowSshSha1"
_CERTIFICATE: Final = format_pointer(("metadata", "annotations", "gitops-ctl.dev/allow-certificate"))
_FACTS: Final = format_pointer(("metadata", "annotations", "config.cisco.vk/facts"))
"""They decide which writes are held for an outage, so the right to edit the data is not enough."""
_APP_HOSTING: Final = "/spec/appHosting"
_LEGACY_TOPOLOGY: Final = ("/spec/labels", "/spec/region", "/spec/zone")
_ADOPTION: Final = _annotation_pointers(
    *(
        f"topology.cisco.vk/{name}"
        for name in ("adopt-node-uid", "approve-reclassification-from", "request-legacy-handoff")
    )
)


def find_device_verbs(old: JsonObject | None, new: JsonObject | None) -> VerbFields:
    """Return the policy verbs beyond `edit` that a CiscoDevice change needs, with the fields that need them.

    Identity, protected labels, adoption, facts, a certificate and any new device require `topology`. Opting in to writes
    that the device cannot roll back requires `unconfirmed`, allowing SHA-1 in SSH requires `endpoint`, and setting or
    changing app hosting requires `apps`; opting out is `edit`.
    """
    if new is None:
        return {}
    pointers = ["/metadata/name"] if old is None else []
    candidates = (*_IDENTITY, *_LEGACY_TOPOLOGY, *_ADOPTION, _FACTS, *_list_protected_labels(old, new))
    pointers += [
        pointer for pointer in candidates if not is_same_json(get_value(old, pointer), get_value(new, pointer))
    ]
    if get_value(new, _CERTIFICATE) not in (None, get_value(old, _CERTIFICATE)):
        pointers.append(_CERTIFICATE)
    verbs = {"topology": tuple(pointers)} if pointers else {}
    if get_value(new, _UNCONFIRMED) is True and get_value(old, _UNCONFIRMED) is not True:
        verbs["unconfirmed"] = (_UNCONFIRMED,)
    if get_value(new, _SHA1) is True and get_value(old, _SHA1) is not True:
        verbs["endpoint"] = (_SHA1,)
    hosting = get_value(new, _APP_HOSTING)
    if isinstance(hosting, Mapping) and not is_same_json(get_value(old, _APP_HOSTING), hosting):
        verbs["apps"] = (_APP_HOSTING,)
    return verbs


def _list_protected_labels(*objects: JsonObject | None) -> Iterator[str]:
    names = {name for obj in objects if obj is not None for name in get_object(obj, "metadata", "labels")}
    for name in sorted(names):
        if name.startswith(PROTECTED_LABELS) or name in _ZONES:
            yield format_pointer(("metadata", "labels", name))


def find_policy_verbs(old: JsonObject | None, new: JsonObject | None) -> VerbFields:
    """Return `policy` for any change to the rollout policy ConfigMap, plus `delete` for its removal."""
    if not any(_is_policy(obj) for obj in (old, new) if obj is not None):
        return {}
    return {"policy": (WHOLE,)} if new is not None else {"delete": (WHOLE,), "policy": (WHOLE,)}


def _is_policy(obj: JsonObject) -> bool:
    """Return True if a ConfigMap is the fleet policy: it has the annotation, or the usual name and key.

    The controller reads the policy without the annotation too.
    """
    if _POLICY_ANNOTATION in get_object(obj, "metadata", "annotations"):
        return True
    name = get_value(obj, "/metadata/name")
    return isinstance(name, str) and name.endswith(_POLICY_NAME) and _POLICY_KEY in get_object(obj, "data")


KIND_VERBS: Final = {
    TALOS_CLUSTER: KindVerbs(
        find_talos_verbs,
        authorizes={"consent": ("/spec/cni/kubeProxy",)},
        fields=(
            *TALOS_VERBS.fields,
            *(("control", f"{_OPERATION}/{name}") for name in _CONTROL_FIELDS),
            *(("install", pointer) for pointer in _INSTALL_FIELDS),
        ),
    ),
    TALOS_CONFIG_PATCH: KindVerbs(find_config_patch_verbs, fields=(("edit", SPEC),)),
    ROLLOUT: KindVerbs(
        ROLLOUT_VERBS,
        authorizes=dict.fromkeys(("approve", "activate", "recover"), ("/spec/plan",)),
        fields=ROLLOUT_VERBS.fields,
        markers=(ROLLOUT.kind, UPGRADE.kind),  # the loader reads an upgrade as a rollout
    ),
    DEVICE: KindVerbs(find_device_verbs),
    **dict.fromkeys(DEVICE_CONFIG_KINDS, CONFIG_VERBS),
    NETWORK_CONTROLLER: KindVerbs(find_controller_verbs, fields=CONTROLLER_VERBS.fields),
    NETWORK_CONTROLLER_CONFIG: KindVerbs(find_controller_config_verbs, fields=(("edit", SPEC),)),
    TOPOLOGY_SOURCE: KindVerbs(SOURCE_VERBS, fields=SOURCE_VERBS.fields),
    CLUSTER_QUEUE: KindVerbs(QUEUE_VERBS, fields=QUEUE_VERBS.fields),
    CONFIG_MAP: KindVerbs(find_policy_verbs, markers=(_POLICY_ANNOTATION, _POLICY_KEY)),
}
