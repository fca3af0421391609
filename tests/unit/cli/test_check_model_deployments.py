"""`gitops-ctl check` validates ModelDeployments and their Pod templates, and names the line of each problem."""

import json
import re
import subprocess
from pathlib import Path

import pytest

from gitops_ctl.cli.main import run

pytestmark = pytest.mark.ci

PAGE = Path(__file__).parents[3] / "docs/howto/topology.md"
DOCUMENT = """\
apiVersion: gitops-ctl.dev/v1alpha1
kind: ModelDeployment
metadata: {name: chat, namespace: serving}
spec:
  queueName: gpu
  roles:
    - name: decode
      size: 2
      topology: {requiredLevel: example.net/rack}
      template:
        metadata:
          labels: {app: chat}
          annotations: {example.net/note: text}
        spec:
          restartPolicy: Always
          containers:
            - name: main
              image: example.net/server:1
"""


@pytest.fixture
def check(tmp_path, monkeypatch, capsys):
    root = tmp_path / "repo"
    subprocess.run(["git", "init", "-q", str(root)], check=True)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.chdir(root)

    def list_problems(text):
        (root / "chat.yaml").write_text(text)
        code = run(["check", "-o", "json"])
        return code, [(item["line"], item["code"]) for item in json.loads(capsys.readouterr().out)["problems"]]

    return list_problems


def test_valid_documents_pass(check):
    (example,) = re.findall(r"```yaml title=\S+\n(apiVersion: gitops-ctl.dev.*?)```", PAGE.read_text(), re.DOTALL)
    assert check(DOCUMENT) == check(example) == (0, [])


@pytest.mark.parametrize(
    ("old", "new", "line", "code"),
    [
        ("name: chat", f"name: {'n' * 64}", 3, "GC1017"),
        ("queueName: gpu", f"queueName: gpu\n  modelDigests: [sha256:{'x' * 64}]", 6, "GC1015"),
        ("size: 2", "size: 0", 8, "GC1015"),
        ("size: 2", "size: 256\n      replicas: 5", 6, "GC1017"),
        ("size: 2", "engine: vllm", 8, "GC1015"),
        ("example.net/rack", "kubernetes.io/hostname", 9, "GC1017"),
        ("example.net/rack", "rack 7", 9, "GC1015"),
        ("app: chat", "kueue.x-k8s.io/pod-group-name: other", 12, "GC1017"),
        ("app: chat", "not a key: chat", 12, "GC1017"),
        ("example.net/note: text", "kueue.x-k8s.io/podset-preferred-topology: example.net/rack", 13, "GC1017"),
        ("restartPolicy: Always", "restartPolicy: Never", 15, "GC1017"),
        ("restartPolicy: Always", "nodeName: gpu-1", 15, "GC1017"),
        ("image:", "imgae:", 18, "GC1015"),
    ],
)
def test_invalid_input_is_refused_once_with_its_line(check, old, new, line, code):
    assert check(DOCUMENT.replace(old, new)) == (1, [(line, code)])
