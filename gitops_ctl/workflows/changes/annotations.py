"""Write annotations, such as consents, into many device configurations at once."""

from collections.abc import Callable, Iterable
from pathlib import Path
from typing import NamedTuple

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.documents.edit.flow import splice_any_style
from gitops_ctl.documents.edit.location import build_annotation_edits, list_documents


class ConfigAnnotation(NamedTuple):
    """An annotation for the device configuration `config` in the file `path`."""

    path: str
    config: str
    name: str
    value: str


def annotate_configs(annotations: Iterable[ConfigAnnotation], read: Callable[[str], bytes]) -> dict[str, bytes]:
    """Return the new content of each file that lacks one of these annotations. `read` returns the present one."""
    contents: dict[str, bytes] = {}
    for path, config, name, value in annotations:
        text = contents.get(path) or read(path)
        documents = (item for item in list_documents(Path(path), text) if item.id.kind in DRIVER_BY_CONFIG_KIND)
        document = next((item for item in documents if item.id.name == config), None)
        if document is None:
            hint = "commit or discard the edits of this file first"
            raise Refused(f"the file does not declare {config}", code=ErrorCode.USAGE, subject=path, hint=hint)
        if edits := build_annotation_edits(document, name=name, value=value):
            contents[path] = splice_any_style(text, edits).text
    return contents
