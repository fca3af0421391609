"""The process that evaluates Jsonnet in a workspace, and prints the objects as YAML documents.

The interpreter cannot start under Landlock, so the process confines itself before it reads any input.
"""

import json
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from gitops_ctl.core.sandbox.confinement import confine_thread


def _read_import(root: Path, libraries: Sequence[str], directory: str, name: str) -> tuple[str, bytes]:
    """Return the path and content of an imported file, found beside the importer or in a library, inside `root`.

    Jsonnet gets files only through this callback, so it reads nothing but the inputs even without Landlock.
    """
    for home in (directory, *libraries):
        file = (root / home / name).resolve()
        if file.is_relative_to(root) and file.is_file():
            return file.relative_to(root).as_posix(), file.read_bytes()
    raise RuntimeError(f"{name} is neither beside the importing file nor in spec.render.jsonnet.libs")


def _list_objects(evaluate: Callable[..., str], request: Mapping[str, Any]) -> Iterator[object]:
    root = Path(request["root"]).resolve()
    for file in request["files"]:
        text = evaluate(
            file,
            (root / file).read_text(encoding="utf-8"),
            ext_vars=request["extVars"],
            ext_codes=request["extCode"],
            tla_vars=request["tlas"],
            tla_codes=request["tlaCode"],
            import_callback=partial(_read_import, root, request["libs"]),
        )
        value = json.loads(text)
        for item in value if isinstance(value, list) else [value]:
            if not isinstance(item, dict) or "kind" not in item:
                raise ValueError(f"{file} must evaluate to a Kubernetes object or to a list of them")
            yield item


def main() -> None:
    """Confine this process, evaluate the Jsonnet files that the JSON file in `argv[1]` lists, and print the objects."""
    import _gojsonnet  # noqa: PLC0415 - it starts Go's runtime

    confine_thread(program=Path(sys.executable), directory=Path.cwd())
    sys.stdin.read()  # the parent closes it once the limits are set
    try:
        for item in _list_objects(_gojsonnet.evaluate_snippet, json.loads(Path(sys.argv[1]).read_bytes())):
            sys.stdout.buffer.write(f"---\n{json.dumps(item, ensure_ascii=False)}\n".encode())
    except (RuntimeError, ValueError) as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
