"""A small Network as Code project, and helpers that run commands on it in this process."""

import json
import subprocess
from dataclasses import dataclass
from pathlib import Path

import pytest

from gitops_ctl.cli.main import run
from tests.support.runner.cli import CommandResult

GROUP, DEVICES, TEMPLATE = "nac/data/group.nac.yaml", "nac/data/devices.yaml", "nac/templates/vlans.yaml"
PROJECT = {
    GROUP: """\
iosxe:
  templates:
    - {name: vlans, type: file, file: templates/vlans.yaml}
  device_groups:
    - name: access
      devices: [sw1, sw2]
      templates: [vlans]
      variables: {ids: [20]}
      configuration:
        vlan:
          vlans:
            - id: 10
              name: users
""",
    DEVICES: """\
iosxe:
  devices:
    - name: sw1
      configuration:
        aaa:
          usernames:
            - name: operator
              secret: !env OPERATOR_SECRET
    - name: sw2
""",
    TEMPLATE: """\
vlan:
  vlans:
%{ for id in ids ~}
    - id: ${id}
%{ endfor ~}
""",
}


def build_config(inline, *, name="sw1", device="sw1", **spec):
    """An IOSXEConfig as a person would write it."""
    return {
        "apiVersion": "config.cisco.vk/v1alpha1",
        "kind": "IOSXEConfig",
        "metadata": {"name": name, "namespace": "net"},
        "spec": {"deviceRef": {"name": device}, "source": {"inline": inline}, **spec},
    }


@dataclass
class NacCheckout:
    root: Path
    capsys: pytest.CaptureFixture[str]

    def write(self, files):
        for path, text in files.items():
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            (self.root / path).write_text(text)

    def edit(self, path, old, new):
        text = (self.root / path).read_text()
        assert old in text
        self.write({path: text.replace(old, new, 1)})

    def run(self, *arguments):
        code = run(arguments)
        return CommandResult(code, *self.capsys.readouterr())

    def resolve(self, *options):
        done = self.run("nac", "resolve", "nac", "--write", "site", "-n", "net", *options)
        assert done.code == 0, done.err

    def check(self, *paths):
        """The findings as (slug, severity, file, line)."""
        problems = json.loads(self.run("check", "-o", "json", *paths).out)["problems"]
        return [(problem["slug"], problem["severity"], problem["file"], problem["line"]) for problem in problems]

    def commit(self):
        identity = ("-c", "user.name=author", "-c", "user.email=author@example.net", "-c", "commit.gpgsign=false")
        subprocess.run(["git", "add", "."], cwd=self.root, check=True)
        subprocess.run(["git", *identity, "commit", "-qm", "change"], cwd=self.root, check=True)

    def read_files(self, directory):
        return {f"{directory}/{file.name}": file.read_text() for file in (self.root / directory).iterdir()}
