"""Read and edit the kube-proxy settings of a machine configuration, and find the secret values in one.

Talos has two forms: the `cluster.proxy` block of the legacy document, and a separate `KubeProxyConfig` document. With
neither, kube-proxy runs, so a missing document never means "disabled". Edits are made in place and preserve every other
byte.
"""

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final, Literal

from gitops_ctl.clusters.talos.config_documents import LEGACY, ConfigDocument, find_single_document, split_documents
from gitops_ctl.clusters.talos.errors import ConfigRefused, ProxyImageUnknown
from gitops_ctl.clusters.talos.model import Contract, Mode, Role
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_str
from gitops_ctl.core.secret_names import is_secret_name
from gitops_ctl.documents.edit.editor import SpliceRefused, YamlEdit, splice

DOCUMENT: Final = "KubeProxyConfig"
_FIRST_WITH_DOCUMENTS: Final = (1, 14)
_BLOCK: Final = "/cluster/proxy"
_SHARED_FIELDS: Final = ("image", "mode", "extraArgs")
"""Fields that have the same name in both forms."""

_NO_IMAGE: Final = "no kube-proxy image is known: the configuration does not specify one"


@dataclass(frozen=True, slots=True)
class KubeProxySettings:
    """The kube-proxy settings of a machine configuration.

    Attributes:
        form: the form in use; `none` if neither is present.
        enabled: whether kube-proxy runs; true if unspecified.
        image: the configured image; empty if unspecified.
        explicit: whether the enabled or disabled flag is set explicitly.
        conflict: both forms are present, which Talos rejects; the document takes precedence.
    """

    form: Literal["document", "legacy", "none"]
    enabled: bool
    image: str = ""
    explicit: bool = False
    conflict: bool = False


def config_hash(text: bytes) -> str:
    """Return the `sha256:` digest of the exact bytes of a configuration."""
    return digest_bytes(text)


def parse_kube_proxy_settings(text: bytes) -> KubeProxySettings:
    """Return the kube-proxy settings in `text`.

    Raises:
        ConfigRefused: the text cannot be parsed, or the flag is not a boolean.
    """
    return _parse_settings(split_documents(text))


def detect_contract(configs: Sequence[bytes], *, version: str) -> Contract:
    """Return where a cluster keeps its kube-proxy settings: `v1.14` for a document, `v1.13` for `cluster.proxy`.

    One `KubeProxyConfig` document in any of `configs` decides. If none has either form, the Talos `version` does.

    Raises:
        ConfigRefused: a configuration cannot be parsed, or none uses a form and the version is unknown.
    """
    forms = {parse_kube_proxy_settings(config).form for config in configs}
    if "document" in forms:
        return "v1.14"
    if "legacy" in forms:
        return "v1.13"
    match = re.match(r"v?(\d{1,9})\.(\d{1,9})", version)
    if match is None:
        raise ConfigRefused(
            "no configuration has kube-proxy settings and the Talos version is unknown, so their form cannot be chosen"
        )
    return "v1.14" if (int(match[1]), int(match[2])) >= _FIRST_WITH_DOCUMENTS else "v1.13"


def set_kube_proxy_mode(base: bytes, *, mode: Mode, contract: Contract, role: Role, image: str = "") -> bytes:
    """Return the machine configuration `base` with kube-proxy enabled, or disabled if `mode` is `replaced`.

    `contract` selects the form: `cluster.proxy` for `v1.13`, and the `KubeProxyConfig` document for `v1.14`. With
    `v1.14`, a worker only loses a legacy block that contradicts `mode`. `image` is used when kube-proxy is enabled in
    the document form and `base` specifies no image.

    Raises:
        ConfigRefused: the edit is not possible, or with `v1.14` a worker has the document, which Talos rejects there.
        ProxyImageUnknown: an image is required, and neither `base` nor the caller provides one.
    """
    documents = split_documents(base)
    if find_single_document(documents, LEGACY) is None:
        raise ConfigRefused("the machine configuration has no v1alpha1 document")
    enabled = mode == "enabled"
    if contract == "v1.13":
        desired = _edit_legacy_form(documents, enabled=enabled)
    elif role == "worker":
        desired = _edit_worker(documents, enabled=enabled)
    else:
        desired = _edit_document_form(documents, enabled=enabled, image=image)
    if _other_settings(documents) != _other_settings(split_documents(desired)):
        raise ConfigRefused("the edit would change more of the machine configuration than its kube-proxy settings")
    return desired


def secret_values(text: bytes) -> tuple[str, ...]:
    """Return the values of a machine configuration's secret fields, sorted, omitting those under 4 characters.

    If `text` cannot be parsed, return all of its words of 16 or more characters.
    """
    try:
        values = {value for document in split_documents(text) for value in _find_secrets("", document.content)}
    except ConfigRefused:
        values = {word for word in text.decode("utf-8", "replace").split() if len(word) >= 16}
    return tuple(sorted(value for value in values if len(value) >= 4))


def _parse_settings(documents: tuple[ConfigDocument, ...]) -> KubeProxySettings:
    index = find_single_document(documents, DOCUMENT)
    block = _get_legacy_block(documents)
    if index is not None:
        content = documents[index].content
        enabled = _get_flag(content, "enabled", default=True)
        image = get_str(content, "image")
        return KubeProxySettings("document", enabled, image, explicit="enabled" in content, conflict=block is not None)
    if block is None:
        return KubeProxySettings("none", enabled=True)
    disabled = _get_flag(block, "disabled", default=False)
    return KubeProxySettings("legacy", not disabled, get_str(block, "image"), explicit="disabled" in block)


def _get_legacy_block(documents: tuple[ConfigDocument, ...]) -> JsonObject | None:
    """Return the legacy `cluster.proxy` block, or None if it is absent or null."""
    index = find_single_document(documents, LEGACY)
    if index is None:
        return None
    block = get_object(documents[index].content, "cluster").get("proxy")
    if block is not None and not isinstance(block, Mapping):
        raise ConfigRefused("cluster.proxy of the machine configuration is not a mapping")
    return block


def _get_flag(content: JsonObject, name: str, *, default: bool) -> bool:
    value = content.get(name, default)
    if not isinstance(value, bool):
        raise ConfigRefused(f"the field {name} of the kube-proxy configuration is not a boolean")
    return value


def _edit_document_form(documents: tuple[ConfigDocument, ...], *, enabled: bool, image: str) -> bytes:
    settings = _parse_settings(documents)
    block = _get_legacy_block(documents) or EMPTY
    image = settings.image or get_str(block, "image") or image
    if enabled and not image:
        raise ProxyImageUnknown(_NO_IMAGE)
    rest = _remove_legacy_block(documents)
    index = find_single_document(documents, DOCUMENT)
    if index is None:
        kept: dict[str, JsonValue] = {key: block[key] for key in _SHARED_FIELDS if key in block}
        if enabled:
            kept["image"] = image
        return _append_document(b"".join(rest), {"apiVersion": LEGACY, "kind": DOCUMENT, "enabled": enabled, **kept})
    content = documents[index].content
    edits = _build_edits(content, {"enabled": enabled})
    if enabled and not settings.image:
        # Replace an image that is present but empty; add one that is missing.
        edits.append(YamlEdit(0, "/image", "replace" if "image" in content else "add", after=image))
    rest[index] = _apply_edits(rest[index], *edits)
    return b"".join(rest)


def _edit_legacy_form(documents: tuple[ConfigDocument, ...], *, enabled: bool) -> bytes:
    texts = [document.text for document in documents]
    legacy = find_single_document(documents, LEGACY)
    index = find_single_document(documents, DOCUMENT)
    assert legacy is not None
    desired: dict[str, JsonValue] = {"disabled": not enabled}
    if index is not None:
        content = documents[index].content
        texts[index] = b""
        desired = {key: content[key] for key in _SHARED_FIELDS if key in content} | desired
    texts[legacy] = _set_legacy_block(documents[legacy], {**(_get_legacy_block(documents) or {}), **desired})
    return b"".join(texts)


def _edit_worker(documents: tuple[ConfigDocument, ...], *, enabled: bool) -> bytes:
    """Return a worker's configuration without a legacy kube-proxy block that contradicts `enabled`.

    In the document form, a worker needs no kube-proxy settings.
    """
    if find_single_document(documents, DOCUMENT) is not None:
        raise ConfigRefused(f"a worker must not have the document {DOCUMENT}: Talos allows it on control planes only")
    block = _get_legacy_block(documents)
    contradicts = block is not None and _parse_settings(documents).enabled != enabled
    return b"".join(_remove_legacy_block(documents) if contradicts else [document.text for document in documents])


def _remove_legacy_block(documents: tuple[ConfigDocument, ...]) -> list[bytes]:
    """Return the text of each document, with `cluster.proxy` removed from the legacy document."""
    texts = [document.text for document in documents]
    index = find_single_document(documents, LEGACY)
    if index is not None and _get_legacy_block(documents) is not None:
        texts[index] = _apply_edits(texts[index], YamlEdit(0, _BLOCK, "remove"))
    return texts


def _set_legacy_block(document: ConfigDocument, desired: JsonObject) -> bytes:
    """Return the text of the legacy document with the `desired` fields set in `cluster.proxy`.

    An existing block is edited in place if possible, and otherwise written anew.
    """
    present = get_object(document.content, "cluster", "proxy")
    edits = _build_edits(present, desired, below=_BLOCK)
    try:
        if present:
            return splice(document.text, edits) if edits else document.text
    except SpliceRefused as error:
        if error.reason != "FlowMapping":
            raise ConfigRefused(_describe_splice_error(error)) from None
    text = document.text
    if present or _BLOCK in document.null_pointers or "proxy" in get_object(document.content, "cluster"):
        text = _apply_edits(text, YamlEdit(0, _BLOCK, "remove"))
    after = split_documents(text)[0]
    if get_object(after.content, "cluster"):
        return _apply_edits(text, YamlEdit(0, _BLOCK, "add", after=desired))
    if "cluster" in after.content or "/cluster" in after.null_pointers:
        text = _apply_edits(text, YamlEdit(0, "/cluster", "remove"))
    return _apply_edits(text, YamlEdit(0, "/cluster", "add", after={"proxy": desired}))


def _build_edits(content: JsonObject, desired: JsonObject, *, below: str = "") -> list[YamlEdit]:
    """Return the YAML edits that set the `desired` fields of the mapping `content`, which is at pointer `below`.

    Fields that already match get no edit, because every splice parses a large text.
    """
    return [
        YamlEdit(0, f"{below}/{name}", "replace" if name in content else "add", after=value)
        for name, value in desired.items()
        if content.get(name) != value
    ]


def _apply_edits(text: bytes, *edits: YamlEdit) -> bytes:
    try:
        return splice(text, edits) if edits else text
    except SpliceRefused as error:
        raise ConfigRefused(_describe_splice_error(error)) from None


def _describe_splice_error(error: SpliceRefused) -> str:
    return f"cannot edit the kube-proxy settings of the machine configuration: {error.reason}: {error.message}"


def _append_document(text: bytes, content: JsonObject) -> bytes:
    """Append a document to `text`, using the same line endings."""
    newline = "\r\n" if b"\r\n" in text else "\n"
    lines = ["---", *(f"{key}: {_format_scalar(value)}" for key, value in content.items()), ""]
    between = b"" if not text or text.endswith(b"\n") else newline.encode()
    return text + between + newline.join(lines).encode()


def _format_scalar(value: JsonValue) -> str:
    """Format a value as JSON, which is valid YAML, leaving plain words unquoted."""
    if isinstance(value, str) and re.fullmatch(r"[A-Za-z][\w./@-]*(:[\w./@-]+)*", value):
        return value if value.lower() not in {"true", "false", "null", "yes", "no", "on", "off"} else json.dumps(value)
    return json.dumps(value, ensure_ascii=False)


def _other_settings(documents: tuple[ConfigDocument, ...]) -> list[JsonObject]:
    contents: list[JsonObject] = []
    for document in documents:
        content = dict(document.content)
        if document.kind == LEGACY:
            cluster = {key: value for key, value in get_object(content, "cluster").items() if key != "proxy"}
            content.pop("cluster", None)
            if cluster:
                content["cluster"] = cluster
        if content and document.kind != DOCUMENT:
            contents.append(content)
    return contents


def _find_secrets(name: str, value: JsonValue) -> Iterator[str]:
    if isinstance(value, Mapping):
        for key, child in value.items():
            yield from _find_secrets(key, child)
    elif isinstance(value, (list, tuple)):
        for item in value:
            yield from _find_secrets(name, item)
    elif isinstance(value, str) and (name == "key" or is_secret_name(name)):
        yield value
