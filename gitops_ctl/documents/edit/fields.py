"""Sets or removes one field of a YAML document, and keeps the rest of its file as it is."""

from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.documents.edit.editor import ABSENT, SpliceRefused, YamlEdit, read_value, splice
from gitops_ctl.documents.edit.flow import splice_addition
from gitops_ctl.documents.edit.location import DocumentLocation
from gitops_ctl.documents.pointer import format_pointer


def splice_field(document: DocumentLocation, path: tuple[str, ...], value: JsonValue) -> bytes:
    """Return a document's file with `value` at `path`, creating missing parents. None removes the field."""
    text = document.text

    def read(steps: tuple[str, ...]) -> object:
        return read_value(text, document=document.index, pointer=format_pointer(steps))

    if read(path) == (ABSENT if value is None else value):
        return text
    try:
        if read(path) is not ABSENT:
            edit = YamlEdit(document.index, format_pointer(path), "remove" if value is None else "replace", after=value)
            return splice(text, [edit])
        while read(path[:-1]) is ABSENT:
            value = {path[-1]: value}
            path = path[:-1]
        return splice_addition(text, YamlEdit(document.index, format_pointer(path), "add", after=value))
    except SpliceRefused as error:
        error.subject = str(document.file)
        raise
