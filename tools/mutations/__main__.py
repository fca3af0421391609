"""Apply each mutation, run the quick tests that are nearest to it, and restore the file."""

import argparse
import subprocess
import sys
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import Final

ROOT: Final = Path(__file__).parents[2]
_TESTS_FAILED: Final = 1
_CAUGHT: Final = "caught"


@dataclass(frozen=True, slots=True)
class Mutation:
    """A harmful edit of one source file.

    Attributes:
        tests: a file or directory. Only its quick tests run, so a failure there is a failure of `make test`.
    """

    harm: str
    file: str
    old: str
    new: str
    tests: str


def load_mutations() -> list[Mutation]:
    listed = tomllib.loads(Path(__file__).with_name("mutations.toml").read_text())
    return [Mutation(**fields) for fields in listed["mutation"]]


def run_quick_tests(*paths: str) -> int:
    command = [sys.executable, "-m", "pytest", "--level=quick", "-m", "not soak", "--exitfirst", *paths]
    return subprocess.run(command, cwd=ROOT, stdout=subprocess.DEVNULL, check=False).returncode


def try_mutation(mutation: Mutation) -> str:
    """Return what happened to a mutation."""
    path = ROOT / mutation.file
    source = path.read_text() if path.exists() else ""
    if source.count(mutation.old) != 1:
        return "outdated"

    try:
        path.write_text(source.replace(mutation.old, mutation.new))
        code = run_quick_tests(mutation.tests)
    finally:
        path.write_text(source)
    return {0: "survived", _TESTS_FAILED: _CAUGHT}.get(code, "tests did not run")


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tools.mutations", description=__doc__)
    parser.add_argument("files", nargs="*", metavar="FILE", help="only the mutations of these source files")
    files = parser.parse_args().files
    mutations = [mutation for mutation in load_mutations() if not files or mutation.file in files]
    if not mutations:
        parser.error("no mutation edits these files")

    # A test that fails anyway would seem to catch its mutation.
    if run_quick_tests(*sorted({mutation.tests for mutation in mutations})):
        sys.exit("the tests fail without a mutation: run `make test`")

    caught = 0
    for mutation in mutations:
        result = try_mutation(mutation)
        caught += result == _CAUGHT
        print(f"{result:<9} {mutation.file}: {mutation.harm}", flush=True)
    print(f"{caught} of {len(mutations)} mutations caught")
    return int(caught < len(mutations))


if __name__ == "__main__":
    sys.exit(main())
