"""The first commands of a newcomer work, or lead to one that does."""

import re
import shlex

import pytest

from gitops_ctl.cli.main import run

DATA = """\
iosxe:
  templates:
    - {name: base, type: file, file: data/templates/base.yaml.tftpl}
  devices:
    - {name: access-1, host: 192.0.2.1, templates: [base]}
"""
SYNC = """\
apiVersion: gitops-ctl.dev/v1alpha1
kind: Sync
metadata: {name: main, namespace: network}
spec: {sourceRef: {name: main}, path: resolved, serviceAccountName: gitops-ctl-sync}
"""


@pytest.fixture
def project(tmp_path, monkeypatch):
    (tmp_path / "data/templates").mkdir(parents=True)
    (tmp_path / "data/site.nac.yaml").write_text(DATA)
    (tmp_path / "data/templates/base.yaml.tftpl").write_text("system: {hostname: access-1}\n")
    monkeypatch.chdir(tmp_path)
    assert run(["nac", "resolve", ".", "--write", "resolved"]) == 0
    return tmp_path


@pytest.mark.parametrize(
    ("directory", "path"),
    [(".", "data"), (".", "data/site.nac.yaml"), (".", "resolved"), (".", "resolved/access-1.yaml"), ("data", ".")],
)
def test_a_part_of_a_project_is_checked_outside_a_repository(project, monkeypatch, directory, path):
    monkeypatch.chdir(project / directory)
    assert run(["check", path]) == 0

    (project / "data/templates/base.yaml.tftpl").unlink()
    assert path.startswith("resolved") or run(["check", path]) == 1


def test_the_hint_for_a_resolved_file_without_a_namespace_mends_it(project, capsys):
    (project / "sync.yaml").write_text(SYNC)
    assert run(["check"]) == 1

    (command,) = re.findall(r"`gitops-ctl (nac resolve .*?)`", "".join(capsys.readouterr()))
    assert run(shlex.split(command.replace("NAMESPACE", "network"))) == 0
    assert run(["check"]) == 0


@pytest.mark.parametrize(
    ("removed", "successor"),
    [("consent switch", "consent kube-proxy"), ("approve", "rollout approve"), ("propose", "proposal")],
)
def test_a_removed_command_names_its_successor(capsys, removed, successor):
    assert run([*removed.split(), "cilium.yaml"]) == 1
    assert successor in capsys.readouterr().err
