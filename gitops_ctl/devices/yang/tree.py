"""A device configuration as a tree of YANG data nodes, desired or observed."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from functools import lru_cache
from typing import TYPE_CHECKING, Final

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.yang.schema import NodeId, YangNode
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.sections import SectionDigests
from gitops_ctl.devices.yang.values import normalize_value
from gitops_ctl.documents.nac.model import KEPT_SECRET

_DEFERRED_FIELDS: Final = ("children", "older", "unmapped", "stored")


@dataclass(slots=True, eq=False, repr=False)
class ConfigNode:
    """One node of a configuration. It has no repr, because values and keys can be secrets; use `format_step`.

    Attributes:
        keys: as written. A leaf-list entry has its value as its only key.
        exists: False for a desired node that is only the path to nodes that must be absent.
        absent: the data says that the node must not exist.
        declared: the data names the node itself, not only something below it.
        secret: the value, or for an entry a key, is a secret.
        kept: a secret, or its encryption type, that stays as the device has it.
        permanent, keep: the node is not deleted if it existed before; is never deleted.
        restored: the node is desired because the device had it before, and not because the data declares it.
        older: the device shows the node, and all below it, only in an older form, which is never written.
        explicit: a desired default that the device has only if it shows it.
        pointer: the place in the data that a desired node comes from.
        unmapped: the XML of the observed children that no table names, by tag.
        stored: what the device holds and the tree shows in another form: entries that each stand for a
            range of keys, or a second node with this id.
    """

    schema: YangNode
    node_id: NodeId = ()
    keys: tuple[str, ...] = ()
    value: str = ""
    children: dict[NodeId, ConfigNode] = field(default_factory=dict)
    exists: bool = True
    absent: bool = False
    declared: bool = False
    secret: bool = False
    write_only: bool = False
    kept: bool = False
    atomic: bool = False
    permanent: bool = False
    keep: bool = False
    restored: bool = False
    older: bool = False
    explicit: bool = False
    pointer: str = ""
    unmapped: dict[str, list[bytes]] | None = None
    stored: tuple[ConfigNode, ...] = ()

    @property
    def key(self) -> str:
        """The top-level key of the configuration data that a desired node was rendered from."""
        return self.pointer[1:].partition("/")[0]

    @property
    def number(self) -> int:
        """The first key of a list entry as an integer, or 0 if it is none. It is meant for `is_numbered` lists."""
        text = self.keys[0].strip()
        return int(text) if text.isdecimal() else 0

    @property
    def is_default(self) -> bool:
        """True if the node is a leaf whose value equals its YANG default. Always False if it is `explicit`."""
        default = None if self.explicit else self.schema.default
        return default is not None and normalize_value(self.schema, self.value) == normalize_value(self.schema, default)

    def format_step(self, *, secret: bool = False) -> str:
        """Return the node's step of a YANG path: `name`, or `name[key=value]` for a list entry.

        Secret keys are redacted, and with `secret` all keys are.
        """
        if not self.keys:
            return self.schema.name
        hide_all = secret or self.secret
        return self.schema.name + "".join(
            f"[{'.' if leaf is self.schema else leaf.name}={REDACTED if hide_all or leaf.secret else value}]"
            for leaf, value in zip(self.schema.key_nodes, self.keys, strict=True)
        )

    def format_value(self, *, secret: bool = False) -> str:
        """Return a leaf's value for display, or `present` for a node that has no value.

        A secret is replaced by a marker. With `secret`, any value is.
        """
        if self.schema.kind != "leaf" or not self.schema.has_value:
            return "present"
        if self.kept and self.secret:
            return KEPT_SECRET
        return REDACTED if secret or self.secret or self.schema.secret else self.value


@dataclass(slots=True, eq=False, repr=False, kw_only=True)
class DesiredConfig(ConfigNode):
    """The root of a rendered configuration, with the mask that fingerprints its secrets.

    Attributes:
        secret_leaves: the nodes from the root to each secret leaf, unless its Secret was not read.
        typed_secrets: the pointers of the secrets that stated their own encryption type.
        overridden: the pointers of the entries that have no effect, because the secret that names them is revoked.
        digests: with them, a plan skips the sections that an earlier plan found settled.
    """

    mask: SecretMask
    secret_leaves: list[tuple[ConfigNode, ...]] = field(default_factory=list)
    typed_secrets: set[str] = field(default_factory=set)
    overridden: list[str] = field(default_factory=list)
    digests: SectionDigests = field(default_factory=SectionDigests)


class AssumedNode(ConfigNode):
    """A node that was written and that the device does not show. Its value is not known."""

    __slots__ = ()


@dataclass(slots=True, eq=False, repr=False)
class _DeferredSection(ConfigNode):
    """A section whose content is built when it is first used. `load` is None from then on."""

    load: Callable[[], ConfigNode] | None = field(default=None, init=False)

    def __copy__(self) -> _DeferredSection:
        return replace(self)

    if not TYPE_CHECKING:  # a type checker would accept any attribute

        def __getattr__(self, name: str) -> object:
            """Build the content. Python calls this only for a field that is not set."""
            if name not in _DEFERRED_FIELDS:
                raise AttributeError(name)

            if (load := self.load) is not None:
                section = load()
                for deferred in _DEFERRED_FIELDS:
                    setattr(self, deferred, getattr(section, deferred))
                self.load = None
            return object.__getattribute__(self, name)


def defer_section(head: ConfigNode, load: Callable[[], ConfigNode]) -> ConfigNode:
    """Return a copy of the top-level node `head` that takes its content from `load`, once anything asks for that.

    The result can be used like any other node. The section must hold no secret, because a mask would learn it too late.
    """
    section = _DeferredSection(*(getattr(head, name) for name in ConfigNode.__dataclass_fields__))
    section.load = load
    for name in _DEFERRED_FIELDS:
        delattr(section, name)
    return section


def is_deferred(node: ConfigNode) -> bool:
    """Return True for a section that nothing has used yet. It holds no secret, and is as it was rendered or read."""
    return isinstance(node, _DeferredSection) and node.load is not None


def has_secret(node: ConfigNode) -> bool:
    """Return True if a node or anything below it is a secret."""
    return node.secret or any(map(has_secret, node.children.values())) or any(map(has_secret, node.stored))


@lru_cache(maxsize=4096)
def build_node_id(name: str, schema: YangNode, keys: tuple[str, ...]) -> NodeId:
    """Return the id of a node among its siblings: its name and its normalized keys, the same for every spelling."""
    if not keys:
        return schema.rules.resolve_id((name,))
    return schema.rules.resolve_id(
        (name, *(normalize_value(leaf, key) for leaf, key in zip(schema.key_nodes, keys, strict=True)))
    )


def find_descendant(node: ConfigNode | None, path: Iterable[NodeId]) -> ConfigNode | None:
    """Return the node at a path below `node`, or None."""
    for node_id in path:
        node = node.children.get(node_id) if node else None
    return node


def has_unmapped(node: ConfigNode) -> bool:
    """Return True if a node of a device has anything below it that no table names."""
    return bool(node.unmapped) or any(map(has_unmapped, node.children.values()))


def format_path(nodes: Iterable[ConfigNode]) -> str:
    """Join nodes, given from the top down, into a YANG path with secret keys redacted."""
    return "".join(f"/{node.format_step()}" for node in nodes)


def set_node(root: ConfigNode, trail: Iterable[ConfigNode], value: str) -> None:
    """Set a value in the tree `root` at the path `trail`, creating missing nodes as childless copies of its steps."""
    node = root
    for step in trail:
        node = node.children.setdefault(step.node_id, replace(step, children={}))
        node.exists = True
    node.value = value if node.schema.has_value else ""
