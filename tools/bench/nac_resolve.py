"""Network as Code: resolving and planning one large device, and resolving a fleet in one command.

The large device has a templated ACL, VLANs and ports, and is measured from reading its data to building the edit. Each
device of the fleet has 48 ports and its own data file, and each command is a whole process without a cluster.
"""

import os
import resource
import shutil
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import decode_ownership
from gitops_ctl.devices.yang.tables.engine import render_configuration
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.workflows.projects.resolve import resolve_files
from tools.bench.figures import Figure, Report, Target

PROGRAM = (sys.executable, "-m", "gitops_ctl")
RESOLVE_TARGET_S = 4.67
"""For 1,000 devices: a third of the 14 s that they took in one process, when each device was rendered."""

ACL_TEMPLATE = """\
access_lists:
  extended:
    - name: EDGE
      entries:
%{ for n in range(count) ~}
        - sequence: ${10 * (n + 1)}
          action: permit
          protocol: ip
          source: {host: ${cidrhost("10.0.0.0/8", n + 1)}}
          destination: {any: true}
%{ endfor ~}
"""

ACCESS_TEMPLATE = """\
interfaces:
  ethernets:
%{ for port in range(1, 49) ~}
    - type: GigabitEthernet
      id: 1/0/${port}
      description: ${hostname} port ${port}
      interface_groups: [access]
%{ endfor ~}
"""

FLEET = """\
iosxe:
  templates: [{name: ports, type: file, file: ports.tftpl}]
  interface_groups:
    - name: access
      configuration:
        switchport: {mode: access, access_vlan: 10}
  device_groups: [{name: ACCESS, templates: [ports]}]
  global:
    configuration:
      system:
        hostname: ${hostname}
      vlan:
        vlans:
"""


def write_files(directory: Path, files: Mapping[str, str]) -> None:
    (directory / "data").mkdir(parents=True)
    for name, text in files.items():
        (directory / name).write_text(text)


def list_vlans(count: int, members: str) -> str:
    return "".join(f"          - {{id: {number}, {members.format(number)}}}\n" for number in range(2, count + 2))


def build_large_device(count: int) -> dict[str, str]:
    """Half of the entries are VLANs that two layers declare, and half are ACL entries from a file template."""
    vlans = "    configuration:\n      vlan:\n        vlans:\n"
    return {
        "acl.tftpl": ACL_TEMPLATE,
        "data/global.yaml": "iosxe:\n  templates: [{name: acl, type: file, file: acl.tftpl}]\n  global:\n"
        + vlans
        + list_vlans(count // 2, "name: vlan-{}"),
        "data/core.yaml": f"iosxe:\n  devices:\n  - name: core\n    templates: [acl]\n    variables: {{count: {count // 2}}}\n"
        + vlans
        + list_vlans(count // 2, "shutdown: true"),
    }


def resolve_and_plan(directory: Path, count: int) -> float:
    """Return the CPU time from the files to the plan for an empty device."""
    began = time.process_time()
    project = resolve_files(DirectoryFiles(directory), "")
    assert not project.problems, project.problems
    plan = compute_plan(
        render_configuration(project.devices[0].configuration, Profile()), parse_native(None), decode_ownership("")
    )
    used = time.process_time() - began
    assert len(plan.changes) >= count
    return used


def measure_large_device(directory: Path, report: Report, *, counts: Sequence[int], rounds: int) -> None:
    for count in (2, *counts):
        write_files(directory / str(count), build_large_device(count))
    resolve_and_plan(directory / "2", 2)  # loads the tables, which would flatter the growth
    times = [[resolve_and_plan(directory / str(count), count) for count in counts] for _ in range(rounds)]
    by_count = dict(zip(counts, zip(*times, strict=True), strict=True))
    for count, used in by_count.items():
        target = Target(3) if count == counts[-1] else None
        report.add(Figure(f"resolve and plan {count} list entries, CPU", "s", used, target=target))
    small, large = (tuple(1e6 * item / count for item in by_count[count]) for count in (counts[0], counts[-1]))
    name = f"CPU per entry at {counts[-1]} entries"
    report.add(Figure(name, "µs", large, small, f"at {counts[0]}", target=Target(1.3, of_ratio=True)))


def run_command(directory: Path, *arguments: str, code: int = 0) -> tuple[float, str]:
    """Return the CPU time of a command with its children, and its output. No cluster and no cache of the user is seen."""
    home = directory.parent / "home"
    environment = {"PATH": os.environ["PATH"], "HOME": str(home), "GIT_CONFIG_NOSYSTEM": "1"}
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    done = subprocess.run(
        arguments, cwd=directory, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    assert done.returncode == code, done.stderr
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, done.stdout


def start_repository(directory: Path) -> None:
    """Commit the directory with a trust policy, and set up signing."""
    key = directory.parent / "key"
    run_command(directory, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(key))
    run_command(directory, "git", "init", "--quiet")
    identity = {"user.name": "network-author", "user.email": "network-author@example.net"}
    for name, value in {**identity, "gpg.format": "ssh", "user.signingKey": str(key), "gc.auto": "0"}.items():
        run_command(directory, "git", "config", name, value)
    run_command(directory, *PROGRAM, "trust", "init")
    run_command(directory, "git", "add", "--all")
    run_command(directory, "git", "commit", "--quiet", "-S", "-m", "Start")


def measure_edit(directory: Path, file: str, *, vlan: int) -> tuple[float, float]:
    """Return the CPU time of `commit` for a new VLAN up to its question, and that of all of it for another one."""
    text = (directory / file).read_text().partition("      configuration")[0]
    used = []
    # Without a terminal, the command ends where it would ask.
    for name, options, code in (("shown", (), 1), ("signed", ("--yes",), 0)):
        (directory / file).write_text(
            f"{text}      configuration: {{vlan: {{vlans: [{{id: {vlan}, name: {name}}}]}}}}\n"
        )
        seconds, output = run_command(directory, *PROGRAM, "commit", *options, code=code)
        assert f"vlans[id={vlan}]" in output
        assert "1 device differs" in output
        used.append(seconds)
    return used[0], used[1]


def measure_fleet(directory: Path, report: Report, *, devices: int, rounds: int) -> None:
    """Each device has a file of its own, 48 ports from a template with an interface group, and 20 VLANs."""
    device = (
        "iosxe:\n  devices:\n    - name: sw{0}\n      device_groups: [ACCESS]\n      variables: {{hostname: sw{0}}}\n"
    )
    files = {f"data/sw{number}.yaml": device.format(number) for number in range(devices)}
    directory /= "checkout"
    write_files(
        directory, {**files, "ports.tftpl": ACCESS_TEMPLATE, "data/all.yaml": FLEET + list_vlans(20, "name: v{}")}
    )
    resolve = (*PROGRAM, "nac", "resolve", ".", "--write", "resolved", "-n", "campus", "--drift-policy", "revert")
    full = []
    waited = []
    first = 0.0
    edits = []
    for number in range(rounds):
        shutil.rmtree(directory / "resolved", ignore_errors=True)
        began = time.monotonic()
        full.append(run_command(directory, *resolve)[0])
        waited.append(time.monotonic() - began)
        assert len(list((directory / "resolved").iterdir())) == devices
        if not number:
            start_repository(directory)
            first = run_command(directory, *PROGRAM, "commit")[0]
        run_command(directory, "git", "status", "--short")  # refreshes the index after all files were written again
        edits.append(measure_edit(directory, "data/sw0.yaml", vlan=100 + number))
    shown, signed = zip(*edits, strict=True)
    against = "nac resolve --write"
    tenth = Target(0.1, of_ratio=True)
    name = f"nac resolve --write, {devices} devices of 48 ports"
    report.add(Figure(name, "s", tuple(waited), target=Target(RESOLVE_TARGET_S), note=f"{os.cpu_count()} cores"))
    report.add(Figure(f"{name}, CPU", "s", tuple(full)))
    report.add(
        Figure("commit of a one-device edit, until it asks, CPU", "s", shown, tuple(full), against, target=tenth)
    )
    report.add(Figure("the same with --yes, until it is signed, CPU", "s", signed, tuple(full), against))
    report.add(Figure("the first commit command in a checkout, CPU", "s", (first,), tuple(full), against))
