"""List the files of a level or an area, or run the tests of an area or of recent changes."""

import argparse
import os
import subprocess
import sys
import time

from tools.levels.changes import RECENT_HOURS, read_changes
from tools.levels.runs import AreaRun
from tools.levels.selection import list_changed_tests, list_first_level, list_other_quick_files, list_touched_areas
from tools.levels.suite import CONFORMANCE_DIRECTORY, PODS_DIRECTORY, ROOT, Suite, load_suite

LEVELS = {
    "test": list_first_level,
    "rest": list_other_quick_files,
    "gate": lambda suite: suite.list_matching(suite.gate_files),
}


def list_files(suite: Suite, name: str) -> list[str]:
    """Return the files of a level or an area that pytest can run without further set-up."""
    files = LEVELS[name](suite) if name in LEVELS else suite.list_matching(suite.areas[name].tests)
    return [file for file in files if not file.startswith((CONFORMANCE_DIRECTORY, PODS_DIRECTORY))]


def run_area(suite: Suite, name: str) -> AreaRun:
    run = AreaRun("--tier=packaged")
    run.run(suite.list_matching(suite.areas[name].tests))
    return run


def run_changed(suite: Suite, *, base: str, started_s: float) -> AreaRun:
    try:
        changes = read_changes(ROOT, base)
    except subprocess.CalledProcessError:
        sys.exit("Git cannot list the recent changes: use a clone with its history, and a commit of it as CI_BASE")
    touched = list_touched_areas(suite, changes.paths)
    period = f"since {base}" if base else f"in the {RECENT_HOURS} hours before the newest commit, or after it"
    print(f"{len(changes.paths)} files changed {period}. Touched areas: {', '.join(touched) or 'none'}", flush=True)
    run = AreaRun("--tier=slow --prebuilt", started_s)
    run.run(list_changed_tests(suite, changes.paths, turn=changes.commit_count))
    if untouched := [name for name in suite.areas if name not in touched]:
        run.left_out.append(f"the slow tests of the areas that were not touched: {', '.join(untouched)}")
    run.left_out.append("`make test-newest` and `make soak`")
    return run


def main() -> int:
    suite = load_suite()
    parser = argparse.ArgumentParser(prog="python -m tools.levels", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("files", help="list test files").add_argument("name", choices=[*LEVELS, *suite.areas])
    commands.add_parser("area", help="run all tests of an area").add_argument("name", choices=suite.areas)
    changed = commands.add_parser("changed", help="run the slow tests of the touched areas, as far as time allows")
    changed.add_argument("--started", type=float, default=time.time(), help="when the whole run began, as Unix time")
    options = parser.parse_args()
    if options.command == "files":
        files = list_files(suite, options.name)
        if not files:
            parser.error(f"{options.name} has a make target of its own")
        print(*files, sep="\n")
        return 0
    if options.command == "area":
        run = run_area(suite, options.name)
    else:
        run = run_changed(suite, base=os.environ.get("CI_BASE", ""), started_s=options.started)
    print(*(f"left out: {line}" for line in run.left_out), *(f"failed: {part}" for part in run.failed), sep="\n")
    # Whoever asks for an area wants its tests, so an area that cannot run is no success.
    return int(bool(run.failed or (options.command == "area" and run.left_out)))


if __name__ == "__main__":
    sys.exit(main())
