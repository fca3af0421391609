"""Recognize raw Network as Code files, which may be stored next to manifests and are never applied.

A file that has an `apiVersion` or a top-level `kind` is always a manifest. Otherwise a broken manifest could pass for
raw data, and its objects would be pruned.
"""

import json
import re
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from typing import Final

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND, PRODUCT_BY_ADAPTER
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.diagnostic import Diagnostic

KIND_BY_PRODUCT: Final = {
    kind.removesuffix("Config").lower(): kind for kind, name in DRIVER_BY_CONFIG_KIND.items() if name
}
"""The top-level keys of data for devices, such as `iosxe`, with the kind that holds the result."""
CONTROLLER_PRODUCTS: Final = tuple(sorted(PRODUCT_BY_ADAPTER.values()))
"""The top-level keys of the controller models."""
PRODUCTS: Final = (*KIND_BY_PRODUCT, *CONTROLLER_PRODUCTS)
RESOLVED_KINDS: Final = (*DRIVER_BY_CONFIG_KIND, "NetworkControllerConfig")
"""The kinds that `nac resolve` writes."""
CABLING_WORDS: Final = ("CiscoDevice", "topology-policy")
"""The kind, and the end of the ConfigMap's name, of the documents that tell how devices are cabled."""

_DATA_SUFFIXES: Final = (".nac.yaml", ".nac.yml")
_TERRAFORM_SUFFIXES: Final = (".tf.json", ".tfvars.json")
_MANIFEST: Final = re.compile(
    rb"""(?:(?:^|\r)[^#\r\n]*|[{,][ \t-]*["']?)apiVersion["']?\s*:|(?:^|\r)["']?kind["']?[ \t]*:""", re.MULTILINE
)
_WORDS: Final = tuple(product.encode() for product in PRODUCTS)
_PRODUCT: Final = re.compile(
    rb"""^(?:["']?defaults["']?[ \t]*:(?:\s|\#[^\n]*\n)*+)?(?:\{\s*)?["']?(?:%b)["']?[ \t]*:""" % b"|".join(_WORDS),
    re.MULTILINE,
)
_SCHEMA: Final = re.compile(rb"^(?:%b)[ \t]*:[ \t]*include\(" % b"|".join(_WORDS), re.MULTILINE)
_ANSIBLE_PATH: Final = re.compile(r"(?:^|/)(?:group_vars|host_vars|roles/[^/]+/(?:tasks|handlers|defaults|vars|meta))/")
_ANSIBLE_KEY: Final = re.compile(
    rb"^(?:- |  )(?:hosts|(?:ansible\.builtin\.)?import_playbook):|^(?:all|collections|roles):", re.MULTILINE
)
_TEMPLATE_FILE: Final = re.compile(rb"""\bfile["']?[ \t]*:[ \t]*["']?(?:\.\.?/)*([^\s"',}]+\.(?:ya?ml|json))\b""")
_DOCUMENT_START: Final = re.compile(rb"^(---(?=\s))", re.MULTILINE)
_FIRST_CONTENT: Final = re.compile(rb"^(?!---|%)( *+)[^\s#]", re.MULTILINE)
_BOM: Final = b"\xef\xbb\xbf"


def is_data_file(path: str, content: bytes) -> bool:
    """Return True for a raw Network as Code file: one named `*.nac.yaml`, or YAML with a top-level key like `iosxe`.

    A file that looks like a Kubernetes manifest never is one.
    """
    content = _to_ascii_compatible(content)
    has_word = any(word in content for word in _WORDS)
    if not path.endswith(_DATA_SUFFIXES) and (not has_word or path.endswith(".json")):
        return False
    if is_manifest(content) or is_schema_file(content):
        return False
    if path.endswith(_DATA_SUFFIXES):
        return True
    content = _remove_indent(content)
    return not is_manifest(content) and _PRODUCT.search(content) is not None


def is_terraform_file(path: str, content: bytes) -> bool:
    """Return True for a `*.tf.json` or `*.tfvars.json` file, unless it looks like a Kubernetes manifest."""
    return path.endswith(_TERRAFORM_SUFFIXES) and not is_manifest(content)


def is_ansible_file(path: str, content: bytes) -> bool:
    """Return True for a playbook, an inventory, requirements or variables of Ansible, unless it looks like a manifest."""
    is_in_layout = _ANSIBLE_PATH.search(path) is not None
    is_candidate = is_in_layout or any(word in content for word in (b"hosts", b"collections", b"roles", b"playbook"))
    return is_candidate and not is_manifest(content) and (is_in_layout or _ANSIBLE_KEY.search(content) is not None)


def is_schema_file(content: bytes) -> bool:
    """Return True for a schema of `nac-validate`, which has the keys of the data but no values."""
    return b"include(" in content and _SCHEMA.search(content) is not None and not is_manifest(content)


def drop_template_problems(
    problems: Iterable[Diagnostic], *, data_files: Sequence[str], read: Callable[[str], bytes]
) -> list[Diagnostic]:
    """Return `problems` without those of files that Network as Code `data_files` name as templates.

    Such files are not YAML until rendered. A file that looks like a manifest keeps its diagnostics.
    """
    all_problems = list(problems)
    suspects = {problem.file for problem in all_problems if problem.object is None and problem.line}
    if not data_files or not suspects:
        return all_problems
    names = tuple(
        {
            f"/{name.decode(errors='replace')}"
            for path in data_files
            for name in _TEMPLATE_FILE.findall(_to_ascii_compatible(read(path)))
        }
    )
    templates = {
        file for file in suspects if f"/{file}".endswith(names) and not is_manifest(_to_ascii_compatible(read(file)))
    }
    return [problem for problem in all_problems if problem.file not in templates]


def _to_ascii_compatible(content: bytes) -> bytes:
    """Return UTF-16 and UTF-32 as UTF-8, since the resolver reads them. Anything else is returned as it is."""
    if b"\0" in content[:8]:
        with suppress(UnicodeError):
            return content.decode(json.detect_encoding(content)).encode()
    return content


def is_manifest(content: bytes) -> bool:
    """Return True if a file may declare a Kubernetes object, because it has an `apiVersion` or a top-level `kind`."""
    if b"\0" in content:
        return True  # not text: assume a manifest, so that the loader reports the encoding
    has_word = b"apiVersion" in content or b"kind" in content
    return has_word and _MANIFEST.search(content.removeprefix(_BOM)) is not None


def _remove_indent(content: bytes) -> bytes:
    """Return the text with LF line ends, and with the top-level keys of each document at the start of their lines."""
    documents = _DOCUMENT_START.split(content.removeprefix(_BOM).replace(b"\r", b"\n"))
    for number, document in enumerate(documents):
        if (first := _FIRST_CONTENT.search(document)) and first[1]:
            documents[number] = (b"\n" + document).replace(b"\n" + first[1], b"\n")
    return b"".join(documents)


def describes_cabling(document: ObjectId) -> bool:
    """Return True for a document that tells how devices are cabled: a CiscoDevice or a fleet policy."""
    kind, policy = CABLING_WORDS
    return document.kind == kind or (document.kind == "ConfigMap" and document.name.endswith(policy))
