"""Check real Talos patches: once talosctl has applied one, a rollout of the same patch must change nothing.

    python -m tools.check_talos_patches DIRECTORY...

It reads the YAML files of each directory, and the YAML blocks of its Markdown files. Give it a checkout of Talos's
manual, https://github.com/siderolabs/docs, or of a cluster's repository. It exits with 1 if a patch changes a machine.
"""

import enum
import re
import sys
import textwrap
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from gitops_ctl.clusters.operations.maintenance.config_tree import PatchRefused
from gitops_ctl.clusters.operations.maintenance.patches import parse_patch
from gitops_ctl.clusters.operations.worker.edits import merge_config
from gitops_ctl.clusters.talos.config_diff import list_changed_paths
from gitops_ctl.clusters.talos.errors import ConfigRefused
from tools.peers.talosctl import find_talosctl, generate_config, patch_config

_BLOCK = re.compile(r"^ *```ya?ml[^\n]*\n(.*?)^ *```|<< ?'?EOF'?[^\n]*\n(.*?)^ *EOF", re.MULTILINE | re.DOTALL)
_PATCH = re.compile(r"^(machine|cluster):|^apiVersion: v1alpha1", re.MULTILINE)


class Result(enum.Enum):
    UNCHANGED = "change nothing"
    CHANGED = "change the machine"
    REFUSED = "are refused by gitops-ctl"
    INVALID = "are refused by talosctl"


def list_patches(directory: Path) -> Iterator[tuple[str, Path]]:
    """Yield each text that looks like a patch, with its file."""
    for file in sorted(directory.rglob("*")):
        if file.suffix in (".md", ".mdx"):
            texts = [textwrap.dedent(block or here) for block, here in _BLOCK.findall(file.read_text())]
        elif file.suffix in (".yaml", ".yml") and file.is_file():
            texts = [file.read_text(errors="replace")]
        else:
            continue
        yield from ((text, file) for text in texts if _PATCH.search(text))


def check_patch(talosctl: Path, config: bytes, patch: str) -> tuple[Result, str]:
    """Return what a rollout of the patch does after talosctl has applied it, and the changed paths or the refusal."""
    applied = patch_config(talosctl, config, patch)
    if applied is None:
        return Result.INVALID, ""
    try:
        again = merge_config(applied, parse_patch(patch))
    except (PatchRefused, ConfigRefused) as error:
        return Result.REFUSED, error.message
    return (Result.UNCHANGED, "") if again == applied else (Result.CHANGED, str(list_changed_paths(applied, again)))


def main() -> int:
    talosctl = find_talosctl()
    config = generate_config(talosctl)
    total = Counter[Result]()
    for directory in map(Path, sys.argv[1:]):
        counts = Counter[Result]()
        for patch, file in dict(list_patches(directory)).items():
            result, detail = check_patch(talosctl, config, patch)
            counts[result] += 1
            if detail:
                print(f"  {result.name} {file.relative_to(directory)}: {detail}")
        print(f"{directory}: {', '.join(f'{counts[result]} {result.value}' for result in Result)}")
        total += counts
    return 1 if total[Result.CHANGED] else 0


if __name__ == "__main__":
    sys.exit(main())
