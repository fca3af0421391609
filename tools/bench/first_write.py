"""The time from a push to the first write of one VLAN on every switch, beside release 0.5.0.

Each side runs its own `fleet_change`, one after the other, with today's libraries.
"""

import json
import subprocess
import sys
from pathlib import Path

from tests.support.cluster.released_program import install_whole_release
from tools.bench.figures import Figure, Report, Target

REFERENCE = "05ffde19d"
_ROOT = Path(__file__).resolve().parents[2]
_PROGRAM = """
import json, sys
from pathlib import Path
from tools.bench.fleet_change import build_changes, measure_product, serve_switches
directory, devices, rounds = Path(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3])
with serve_switches(devices) as fleet:
    (outcomes,) = measure_product(directory, fleet, build_changes(["vlan"], rounds))
print(json.dumps([outcome.first_write_s for outcome in outcomes]))
"""


def measure_first_write(directory: Path, report: Report, *, devices: int, rounds: int) -> None:
    def measure(python: Path, root: Path, name: str) -> tuple[float, ...]:
        command = (python, "-c", _PROGRAM, directory / name, str(devices), str(rounds))
        return tuple(json.loads(subprocess.check_output(command, cwd=root, text=True).splitlines()[-1]))

    installed = directory / REFERENCE
    programs = install_whole_release(REFERENCE, installed)
    released = measure(programs / "python", installed / "release", "old")
    ours = measure(Path(sys.executable), _ROOT, "new")
    name = f"one VLAN on {devices} switches, until the first write"
    report.add(Figure(name, "s", ours, released, REFERENCE, target=Target(0.8, of_ratio=True)))
