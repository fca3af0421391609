"""No message shows a Python list, tuple, set or dict."""

import ast
import asyncio
import errno
import os
import socket
from pathlib import Path

import pytest

from gitops_ctl.core.errors import describe_os_error

ROOT = Path(__file__).parents[3] / "gitops_ctl"
COLLECTIONS = (ast.List, ast.Tuple, ast.Set, ast.Dict, ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp)
CONSTRUCTORS = ("sorted", "list", "tuple", "set", "frozenset", "dict", "get_list", "get_objects", "get_object")


def is_collection(node: ast.expr) -> bool:
    """Return True if the syntax alone shows that the expression is a collection."""
    match node:
        case ast.Call(func=ast.Name(id=name)):
            return name in CONSTRUCTORS
        case ast.Subscript(value=value, slice=ast.Slice()):
            return is_collection(value)
        case ast.BoolOp(values=values):
            return any(map(is_collection, values))
    return isinstance(node, COLLECTIONS)


@pytest.mark.slow
def test_no_formatted_string_interpolates_a_collection():
    """The lists in api/ are CEL, and the simulators speak as other products do."""
    assert is_collection(ast.parse("sorted(names)[:5] or 'nothing'", mode="eval").body)
    found = [
        f"{path.relative_to(ROOT)}:{node.lineno}"
        for path in ROOT.rglob("*.py")
        if path.relative_to(ROOT).parts[0] != "api" and "simulators" not in path.parts
        for node in ast.walk(ast.parse(path.read_text()))
        if isinstance(node, ast.FormattedValue) and is_collection(node.value)
    ]
    assert found == [], "use format_list"


async def test_a_refused_connection_is_described_without_an_address_tuple():
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        with pytest.raises(ConnectionRefusedError) as caught:
            await asyncio.open_connection(*closed.getsockname())
    assert describe_os_error(caught.value) == os.strerror(errno.ECONNREFUSED)
    assert describe_os_error(socket.gaierror(socket.EAI_NONAME, "unknown name")) == "unknown name"
