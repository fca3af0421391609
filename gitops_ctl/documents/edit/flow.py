"""Add to lists and mappings that may be in flow style (`[a, b]`), which `editor.splice` refuses."""

import json
from collections.abc import Sequence

import yaml

from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.documents.edit.editor import Absent, SpliceRefused, YamlEdit, read_documents, splice
from gitops_ctl.documents.pointer import parse_pointer


def splice_addition(text: bytes, edit: YamlEdit) -> bytes:
    """Apply an `add` edit of a new key, or of a list item (an index or `-`), in either style.

    Raises:
        SpliceRefused: the edit is not possible, or would change more than that field, as through an anchor.
    """
    assert not isinstance(edit.after, Absent)
    *steps, last = parse_pointer(edit.pointer)
    expected = json.loads(json.dumps(read_documents(text)))
    source = text.decode("utf-8-sig")
    node = _find_node(list(yaml.compose_all(source, yaml.SafeLoader))[edit.document], steps)
    if not isinstance(node, yaml.CollectionNode) or not node.flow_style:
        return splice(text, [edit])
    container = expected[edit.document]
    for step in steps:
        container = container[int(step) if isinstance(container, list) else step]
    if isinstance(container, list):
        container.insert(len(container) if last == "-" else int(last), edit.after)
    else:
        container[last] = edit.after
    inserted = _insert(source, node, key=last, value=edit.after)
    changed = text.removesuffix(source.encode()) + inserted.encode()  # with the byte order mark
    if json.dumps(read_documents(changed)) != json.dumps(expected):
        raise SpliceRefused("OtherChange", f"adding to {edit.pointer} would change other fields too")
    return changed


def _find_node(node: yaml.Node | None, steps: Sequence[str]) -> yaml.Node | None:
    for step in steps:
        if isinstance(node, yaml.SequenceNode):
            node = node.value[int(step)]
        elif isinstance(node, yaml.MappingNode):
            node = next((value for key, value in node.value if key.value == step), None)
    return node


def _insert(source: str, node: yaml.CollectionNode, *, key: str, value: JsonValue) -> str:
    is_list = isinstance(node, yaml.SequenceNode)
    wrapped = [value] if is_list else {key: value}
    item = yaml.safe_dump(wrapped, default_flow_style=True, sort_keys=False, width=2**30).strip()
    # JSON stays JSON, and a certificate stays on one line.
    item = (json.dumps(wrapped) if "\n" in item or source.lstrip().startswith("{") else item)[1:-1]
    if not node.value:
        position = node.end_mark.index - 1
        return source[:position] + item + source[position:]
    if is_list and key != "-" and int(key) < len(node.value):
        position = node.value[int(key)].start_mark.index
        return f"{source[:position]}{item}, {source[position:]}"
    position = (node.value[-1] if is_list else node.value[-1][1]).end_mark.index
    return f"{source[:position]}, {item}{source[position:]}"
