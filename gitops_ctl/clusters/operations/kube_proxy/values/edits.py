"""The Cilium values that a migration needs, and the edits that set them."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final, Literal

from gitops_ctl.clusters.operations.kube_proxy.conflicts import find_effective_name, format_value
from gitops_ctl.clusters.operations.kube_proxy.values.files import RepositoryFiles
from gitops_ctl.clusters.operations.kube_proxy.values.model import UNKNOWN_VALUE, CiliumDeployment, ValuesLayer
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import JsonScalar, JsonValue, get_bool, get_object, get_objects, get_str
from gitops_ctl.documents.edit.editor import (
    ABSENT,
    Absent,
    EmbeddedLocation,
    MaybeValue,
    SpliceRefused,
    YamlEdit,
    is_equivalent,
)
from gitops_ctl.documents.edit.values import to_token
from gitops_ctl.documents.pointer import format_pointer, parse_pointer

KEY: Final = "kubeProxyReplacement"
HOST: Final = "k8sServiceHost"
HOST_REF: Final = "k8sServiceHostRef"
PORT: Final = "k8sServicePort"
ROLL_OUT: Final = "rollOutCiliumPods"
OLDEST_CHART: Final = (1, 14)
_VERSION: Final = re.compile(r"[~v= ]*([0-9]{1,9})\.([0-9]{1,9})(?:[.+-].*)?")
_AT_LEAST: Final = re.compile(r"(?:>=?|\^) *v?([0-9]{1,9})\.([0-9]{1,9})(?![^|]*\|).*")


@dataclass(frozen=True, slots=True)
class DesiredValues:
    """The Cilium Helm values that a kube-proxy migration to `target` needs, and the live facts that they depend on.

    Attributes:
        kube_prism_port: the KubePrism port of the machines.
        roll_out_pods: true if the agents would not restart automatically, because their template has no checksum.
        chart_version: the live version, used if Git specifies none.
        live_host: the API server host that the agents use; empty if they have none, None if not observed.
        ignored_features: features that may break, and therefore neither block nor get a value.
        live_signs: the evidence for conflicts in the cluster, by their name; None if not observed.
        live_conflicts: the conflicts that Cilium's live settings allow.
        is_tried_by_hand: Cilium runs with values that Git lacks, so its live settings are nobody's lasting choice.
        further: the values that prevent conflicts, by dotted name. The planner fills them in.
    """

    target: Literal["enabled", "replaced"]
    kube_prism_port: int = 7445
    roll_out_pods: bool = True
    chart_version: str | None = None
    live_host: str | None = None
    ignored_features: tuple[str, ...] = ()
    live_signs: Mapping[str, str] | None = None
    live_conflicts: tuple[str, ...] = ()
    is_tried_by_hand: bool = False
    further: Mapping[str, JsonScalar] = field(default_factory=dict)

    @property
    def sets_host(self) -> bool:
        """True if Cilium is to replace kube-proxy and its agents are not known to have an API server host.

        A working host and its port are kept, since the preflight checked only those.
        """
        return self.target == "replaced" and not self.live_host

    @property
    def values(self) -> Mapping[str, JsonScalar]:
        """The values by key, in the order in which they are written."""
        values: dict[str, JsonScalar] = {KEY: self.target == "replaced"}
        if self.sets_host:
            values |= {HOST: "localhost", PORT: self.kube_prism_port}
        if self.roll_out_pods:
            values[ROLL_OUT] = True
        return {**values, **self.further}

    def describe(self, *, old_chart: bool = False, has_host: bool = False) -> str:
        """Return an instruction that names the Helm values to set, as a sentence without a period.

        `old_chart` spells the mode `strict` or `disabled`, for charts before 1.14. `has_host` means that Git sets a
        host, which is kept.
        """
        replaced = self.target == "replaced"
        value = ("strict" if replaced else "disabled") if old_chart else to_token(replaced)
        text = f"set {KEY}: {value}"
        if self.sets_host and not has_host:
            text += f", with {HOST}: localhost and {PORT}: {self.kube_prism_port}"
        text = ", ".join((text, *(format_value(name, value) for name, value in self.further.items())))
        return f"{text}, and {ROLL_OUT}: true so that the agents restart" if self.roll_out_pods else text


def chart_version(written: str, live: str | None) -> tuple[int, int] | None:
    """Return the Cilium chart's major and minor version from `written` in Git, else from `live`; None if unknown.

    A range counts as its minimum if that is 1.14 or newer.
    """
    for version in (written.strip(), (live or "").strip()):
        exact = _VERSION.fullmatch(version)
        if exact:
            return int(exact.group(1)), int(exact.group(2))
        minimum = _AT_LEAST.fullmatch(version)
        if minimum and (lowest := (int(minimum.group(1)), int(minimum.group(2)))) >= OLDEST_CHART:
            return lowest
    return None


@dataclass(frozen=True, slots=True)
class LayerSetting:
    """A source of Helm values that sets a certain key, and the value that it gives the key."""

    layer: ValuesLayer
    value: MaybeValue


class LayerStack:
    """Reads and edits the Helm values of one Cilium deployment across its layers, such as files and inline values.

    Attributes:
        title: the title of the deployment.
        unreadable: the reason and message for each layer that cannot be read here, by index.
    """

    def __init__(self, repository: RepositoryFiles, deployment: CiliumDeployment) -> None:
        self._repository = repository
        self._layers = deployment.layers
        self.title = deployment.title
        self.unreadable: dict[int, tuple[str, str]] = {}
        for index, layer in enumerate(self._layers):
            self._check_layer(index, layer)

    def setters(self, key: str) -> list[LayerSetting]:
        """Return the readable layers that set the dotted name `key`, with their values, highest precedence first."""
        readable = (layer for index, layer in enumerate(self._layers) if index not in self.unreadable)
        settings = (LayerSetting(layer, self._value(layer, key)) for layer in readable)
        return [setting for setting in settings if not isinstance(setting.value, Absent)]

    def lookup(self, name: str) -> JsonValue:
        """Return the effective value of a dotted name in the layers that can be read, or None if none sets it."""
        values = (self._value(layer, name) for index, layer in enumerate(self._layers) if index not in self.unreadable)
        return next((value for value in values if not isinstance(value, Absent)), None)

    @property
    def mode_key(self) -> str:
        """The name of the value that decides the mode: `extraConfig` overrides `kubeProxyReplacement`."""
        return find_effective_name(KEY, self.lookup)

    def find_agent_override(self) -> tuple[str, str] | None:
        """Return the Helm value that gives the agents a mode past `cilium-config`, and that mode as text; else None."""
        values = {name: self.lookup(name) for name in ("extraArgs", "extraEnv")}
        for argument in reversed(get_strings(values, "extraArgs")):
            flag, _, value = argument.partition("=")
            if flag == "--kube-proxy-replacement":
                return "extraArgs", value or "true"
        for variable in reversed(get_objects(values, "extraEnv")):
            if get_str(variable, "name") == "CILIUM_KUBE_PROXY_REPLACEMENT":
                return "extraEnv", get_str(variable, "value", default=UNKNOWN_VALUE)
        return None

    @property
    def has_host_ref(self) -> bool:
        """True if `k8sServiceHostRef` takes the API server address from a ConfigMap.

        The chart's validate.yaml then rejects `k8sServiceHost`.
        """
        return all(self.lookup(f"{HOST_REF}.{field_name}") for field_name in ("name", "key"))

    @property
    def has_host(self) -> bool:
        """True if the values specify an API server address."""
        return self.lookup(HOST) not in (None, "") or self.has_host_ref

    def hidden_below(self, layer: ValuesLayer) -> list[str]:
        """Return the messages of the unreadable layers that `layer` would override."""
        index = self._layers.index(layer)
        return [message for other, (_, message) in self.unreadable.items() if other > index]

    def hidden_above(self, layer: ValuesLayer) -> list[str]:
        """Return the messages of the unreadable layers that would override `layer` if they set the key."""
        index = self._layers.index(layer)
        return [message for other, (_, message) in self.unreadable.items() if other < index]

    def get_blocker(self, layer: ValuesLayer) -> tuple[str, str]:
        """Return why a layer cannot be edited, as reason and message; both are empty if it can."""
        return self.unreadable.get(self._layers.index(layer), (layer.blocked_reason, layer.blocked_message))

    def preferred(self) -> ValuesLayer | None:
        """Return the highest layer that may receive the keys which no layer sets, or None if there is none."""
        return next((layer for layer in self._layers if layer.preferred), None)

    def edits(self, layer: ValuesLayer, values: Mapping[str, JsonScalar]) -> list[YamlEdit]:
        """Return the YAML edits that make `layer` set `values`: first those that replace, then those that add."""
        if layer.form == "list":
            return self._list_edits(layer, values)
        if layer.form == "single":
            before = self._value_at_path(layer, ())
            return [self._edit(layer, (), "replace", before, to_token(value)) for value in values.values()]
        missing = {key: value for key, value in values.items() if isinstance(self._value(layer, key), Absent)}
        present = [key for key in values if key not in missing]
        edits = [
            self._edit(layer, tuple(key.split(".")), "replace", self._value(layer, key), values[key]) for key in present
        ]
        if isinstance(self._value(layer), Absent):
            return [self._add_parents(layer, _nest(missing))]

        for key, value in _nest(missing).items():
            before = self._value(layer, key)
            if isinstance(before, Absent) or not isinstance(value, Mapping):
                edits.append(self._edit(layer, (key,), "add", ABSENT, value))
            else:
                edits += [self._edit(layer, (key, name), "add", ABSENT, item) for name, item in value.items()]
        return edits

    def _check_layer(self, index: int, layer: ValuesLayer) -> None:
        if layer.form == "single":
            return  # its key is known, even if its value is not
        if layer.blocked_reason and layer.blocked_reason != "PinnedSource":
            self.unreadable[index] = (layer.blocked_reason, layer.blocked_message)
            return
        if self._repository.is_encrypted(layer.file):
            self.unreadable[index] = ("Encrypted", f"{layer.file} is encrypted with SOPS")
            return
        try:
            for key in (KEY, HOST, PORT, ROLL_OUT):
                self._value(layer, key)
        except SpliceRefused as error:
            self.unreadable[index] = (error.reason, f"{layer.file}, {error.message}")

    def _value(self, layer: ValuesLayer, key: str = "") -> MaybeValue:
        if layer.form == "single":
            return self._read_single(layer) if key == layer.names else ABSENT
        if layer.form == "list" and key:
            index = self._find_item(layer, key)
            return ABSENT if index is None else self._value_at_path(layer, (str(index), "value"))
        return self._value_at_path(layer, tuple(key.split(".")) if key else ())

    def _read_single(self, layer: ValuesLayer) -> MaybeValue:
        if layer.blocked_reason:
            return UNKNOWN_VALUE
        value = self._value_at_path(layer, ())
        return value.strip().strip("'\"") if isinstance(value, str) else value  # Flux takes quotes off

    def _value_at_path(self, layer: ValuesLayer, steps: tuple[str, ...]) -> MaybeValue:
        pointer, inner = _resolve_pointer(layer, steps)
        return self._repository.value(layer.file, layer.document, pointer, inner)

    def _find_item(self, layer: ValuesLayer, name: str) -> int | None:
        items = self._value_at_path(layer, ())
        desired = layer.names + name
        if not isinstance(items, list):
            return None
        # The last of several parameters with one name wins. Helm applies `--set-string` after `--set`.
        ranks = [
            (get_bool(item, "forceString"), index)
            for index, item in enumerate(items)
            if isinstance(item, Mapping) and get_str(item, "name") == desired
        ]
        return max(ranks)[1] if ranks else None

    def _list_edits(self, layer: ValuesLayer, values: Mapping[str, JsonScalar]) -> list[YamlEdit]:
        edits = []
        anchor = max((index for key in values if (index := self._find_item(layer, key)) is not None), default=-1)
        key_item = self._find_item(layer, KEY)
        anchor = anchor if key_item is None else key_item
        for key, value in values.items():
            index = self._find_item(layer, key)
            if index is not None:
                edits.append(
                    self._edit(layer, (str(index), "value"), "replace", self._value(layer, key), to_token(value))
                )
        for key, value in values.items():
            if self._find_item(layer, key) is None:
                anchor += 1
                item: JsonValue = {"name": layer.names + key, "value": to_token(value)}
                edits.append(self._edit(layer, (str(anchor),), "add", ABSENT, item))
        return edits

    def _add_parents(self, layer: ValuesLayer, values: Mapping[str, JsonValue]) -> YamlEdit:
        """Return one edit that adds the values together with their missing parent mappings."""
        pointer, inner = _resolve_pointer(layer, ())
        steps = parse_pointer(inner[-1].pointer if inner else pointer)
        after: JsonValue = dict(values)
        while len(steps) > 1 and isinstance(self._outer_value(layer, steps[:-1]), Absent):
            after = {steps[-1]: after}
            steps = steps[:-1]
        if inner:
            inner = (*inner[:-1], EmbeddedLocation(inner[-1].document, format_pointer(steps)))
            return YamlEdit(layer.document, pointer, "add", after=after, inner=inner)
        return YamlEdit(layer.document, format_pointer(steps), "add", after=after)

    def _outer_value(self, layer: ValuesLayer, steps: tuple[str, ...]) -> MaybeValue:
        inner = layer.inner
        if inner:
            inner = (*inner[:-1], EmbeddedLocation(inner[-1].document, format_pointer(steps)))
            return self._repository.value(layer.file, layer.document, layer.pointer, inner)
        return self._repository.value(layer.file, layer.document, format_pointer(steps))

    def _edit(
        self,
        layer: ValuesLayer,
        steps: tuple[str, ...],
        op: Literal["add", "replace"],
        before: MaybeValue,
        after: JsonValue,
    ) -> YamlEdit:
        pointer, inner = _resolve_pointer(layer, steps)
        return YamlEdit(layer.document, pointer, op, before=before, after=after, inner=inner)


def compute_changes(
    layers: LayerStack, desired: DesiredValues, target: ValuesLayer
) -> tuple[dict[ValuesLayer, dict[str, JsonScalar]], list[str]]:
    """Return the Helm values that must be set, by layer, and notes for the reviewer about API server host and port.

    `kubeProxyReplacement` and keys that no layer sets go to `target`. Any other key is changed in the highest layer
    that sets it. Values that are already right, and an existing host, are left alone.
    """
    changes: dict[ValuesLayer, dict[str, JsonScalar]] = {}
    kept: list[str] = []
    for_new_keys = target.kept_equal or target  # a single value has no room for another key
    values = {**desired.values}
    values.setdefault(layers.mode_key, to_token(values[KEY]))
    for key, value in values.items():
        setters = layers.setters(key)
        layer = target if key == KEY else setters[0].layer if setters else for_new_keys
        current = {setting.layer: setting.value for setting in setters}
        places = [layer, *(other for other in current if other == layer.kept_equal)]
        wrong = [place for place in places if not is_equivalent(current.get(place, ABSENT), value)]
        if wrong and key in (HOST, PORT) and key not in desired.further and _keeps_host(layers, key, kept):
            continue
        for place in wrong:
            changes.setdefault(place, {})[key] = value
    return changes, kept + _host_notes(layers, desired, changes)


def _host_notes(
    layers: LayerStack, desired: DesiredValues, changes: Mapping[ValuesLayer, Mapping[str, JsonScalar]]
) -> list[str]:
    """Return notes for the reviewer about an API server host or port that the values files do not show."""
    if desired.target != "replaced" or HOST in desired.further:
        return []
    if layers.has_host:
        has_port = layers.lookup(PORT) or layers.lookup(HOST) == "auto" or desired.live_host
        return [] if has_port else [f"{layers.title} sets a host but no {PORT}: set the port of that address"]
    if desired.live_host:
        kept = f"the live {HOST} {desired.live_host} is kept"
        return [f"{kept}, but {layers.title} does not show it: make sure that it is set"]
    written = [layer for layer, values in changes.items() if HOST in values and desired.live_host is None]
    hidden = [message for layer in written for message in layers.hidden_below(layer)]
    return [
        f"{message}; if it sets {HOST}, omit {HOST} and {PORT}, because they would override it" for message in hidden
    ]


def _keeps_host(layers: LayerStack, key: str, kept: list[str]) -> bool:
    """Return True if the values already set an API server address, so that `key` (host or port) stays unchanged.

    Append a note to `kept` for the host, and for a value that is substituted later.
    """
    if not layers.has_host:
        return False
    if key == HOST and layers.has_host_ref:
        kept.append(f"{HOST_REF} is kept: the address comes from ConfigMap {layers.lookup(f'{HOST_REF}.name')}")
        return True
    setters = layers.setters(key)
    value = setters[0].value if setters else ABSENT
    is_substituted = isinstance(value, str) and "${" in value
    if key == HOST or is_substituted:
        note = f"{key} in {setters[0].layer.description} is kept"
        kept.append(f"{note}: it is substituted later" if is_substituted else note)
    return True


def _nest(values: Mapping[str, JsonScalar]) -> dict[str, JsonValue]:
    """Return values whose names have at most one dot as a tree."""
    tree: dict[str, JsonValue] = {}
    for name, value in values.items():
        parent, dot, key = name.partition(".")
        tree[parent] = {**get_object(tree, parent), key: value} if dot else value
    return tree


def _resolve_pointer(layer: ValuesLayer, steps: tuple[str, ...]) -> tuple[str, tuple[EmbeddedLocation, ...]]:
    if not layer.inner:
        return layer.pointer + format_pointer(steps), ()
    last = layer.inner[-1]
    return layer.pointer, (*layer.inner[:-1], EmbeddedLocation(last.document, last.pointer + format_pointer(steps)))
