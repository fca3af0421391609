"""Check file and function sizes, and reject meaningless module names and joined assignments.

The limits are 500 lines per file, and 60 per function without its signature and docstring. Comments and blank lines do not
count. A longer function must give its reason in a `# whole: reason` comment.
"""

import ast
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).parent.parent
CHECKED_DIRECTORIES = ("gitops_ctl", "tests", "tools")
GENERATED = "gitops_ctl/api/proto"
FILE_LINES = 500
FUNCTION_LINES = 60
EMPTY_NAMES = {"utils", "util", "helpers", "helper", "common", "misc"}


def find_violations(path: Path, text: str) -> Iterator[str]:
    """Yield one line for each violation in a file."""
    lines = text.splitlines()
    size = _count_code_lines(lines)
    if size > FILE_LINES:
        yield f"{path}:{FILE_LINES}: {size} lines, {FILE_LINES} are allowed: split it by topic"
    if path.stem in EMPTY_NAMES:
        yield f"{path}:1: the name says nothing: name the module after what it is about"
    if path.parts[0] == "tests":
        return
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            size = _count_body_lines(node, lines)
            whole = any("# whole: " in line for line in lines[node.lineno - 1 : node.end_lineno])
            if size > FUNCTION_LINES and not whole:
                yield f"{path}:{node.lineno}: {node.name} has {size} lines, {FUNCTION_LINES} are allowed"
        elif isinstance(node, ast.Assign) and _is_joined(node):
            yield f"{path}:{node.lineno}: joined assignment: give each name its own line"


def _is_joined(node: ast.Assign) -> bool:
    """Return whether an assignment has the form `a, b = x, y` and is not a swap."""
    target = node.targets[0]
    if not isinstance(target, ast.Tuple) or not isinstance(node.value, ast.Tuple):
        return False
    return set(map(ast.unparse, target.elts)) != set(map(ast.unparse, node.value.elts))


def _count_code_lines(lines: list[str]) -> int:
    return sum(1 for line in lines if line.strip() and not line.lstrip().startswith("#"))


def _count_body_lines(node: ast.FunctionDef | ast.AsyncFunctionDef, lines: list[str]) -> int:
    body = node.body[1:] if ast.get_docstring(node) is not None else node.body
    if not body:
        return 0
    return _count_code_lines(lines[body[0].lineno - 1 : node.end_lineno])


def main() -> int:
    paths = [path for directory in CHECKED_DIRECTORIES for path in sorted((ROOT / directory).rglob("*.py"))]
    files = [path for path in paths if not path.is_relative_to(ROOT / GENERATED)]
    violations = [line for path in files for line in find_violations(path.relative_to(ROOT), path.read_text())]
    print(*violations, f"sizes: {len(files)} files, {len(violations)} violations", sep="\n")
    return 1 if violations else 0


if __name__ == "__main__":
    sys.exit(main())
