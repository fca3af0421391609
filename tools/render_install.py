"""`python tools/render_install.py [--check]`: schemas/install.yaml, everything that a cluster needs, from the chart's default values.

For a cluster without Helm: namespace, CustomResourceDefinitions, rights, admission policies and the manager, in the order in which they are
applied.  The objects that `up --devices` and `up --controllers` add are written too.  With `--check` nothing is written; the exit code is 1 when the committed file is not fresh.
"""

import argparse
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import helm_python
import yaml

from gitops_ctl.api.kinds import ALL_KINDS, get_crd_name
from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.api.schemas.generate import to_yaml
from gitops_ctl.lab.demo.chart_objects import DRAIN_FILE, DRAIN_VALUES
from gitops_ctl.server.managed_topology import QUARANTINE_FILE, QUARANTINE_VALUES, TOPOLOGY_FILE, TOPOLOGY_VALUES
from gitops_ctl.server.model_servers import MODEL_FILE, MODEL_VALUES
from gitops_ctl.server.network_controllers import CONTROLLER_FILE, CONTROLLER_VALUES
from gitops_ctl.workflows.crds import list_needed_crds

ROOT = Path(__file__).resolve().parents[1]
CHART = ROOT / "charts" / "gitops-ctl"
TARGET = ROOT / "schemas" / "install.yaml"
_HEADER = "# Generated from charts/gitops-ctl by `python tools/render_install.py`; do not edit.\n"
_ORDER = (
    "Namespace",
    "ServiceAccount",
    "ClusterRole",
    "ClusterRoleBinding",
    "Role",
    "RoleBinding",
    "ConfigMap",
    "Secret",
    "ValidatingAdmissionPolicy",
    "ValidatingAdmissionPolicyBinding",
    "Service",
    "Deployment",
    "ServiceMonitor",
    "PrometheusRule",
)


def chart_objects(
    values: dict[str, Any] | None = None, *, name: str = "gitops-ctl", namespace: str = SYSTEM_NAMESPACE
) -> list[dict[str, Any]]:
    """The objects of the chart with `values` over its defaults, in the order of their application. The CRDs are left out."""
    values = {"crds": {"install": False}, **(values or {})}
    with helm_python.Chart.load(CHART) as chart:
        files = chart.render(values=values, name=name, namespace=namespace)
    texts = [text for path, text in sorted(files.items()) if path.endswith(".yaml")]
    objects = [tree for text in texts for tree in yaml.load_all(text, Loader=yaml.CSafeLoader) if tree]
    return sorted(objects, key=lambda tree: (_ORDER.index(tree["kind"]), tree["metadata"]["name"]))


def install_objects() -> list[dict[str, Any]]:
    """Everything, with the namespace and the CustomResourceDefinitions first."""
    namespace = {
        "apiVersion": "v1",
        "kind": "Namespace",
        "metadata": {
            "name": SYSTEM_NAMESPACE,
            "labels": {
                "app.kubernetes.io/part-of": "gitops-ctl",
                "pod-security.kubernetes.io/enforce": "restricted",
            },
        },
    }
    return [
        namespace,
        *(dict(build_crd(model)) for model in ALL_KINDS if get_crd_name(model) in list_needed_crds(["topology"])),
        *(_without_helm(tree) for tree in chart_objects()),
    ]


def _without_helm(tree: dict[str, Any]) -> dict[str, Any]:
    """Helm would take an object with its label for its own."""
    labels = {
        key: value for key, value in tree["metadata"].get("labels", {}).items() if not key.endswith("/managed-by")
    }
    return {**tree, "metadata": {**tree["metadata"], **({"labels": labels} if labels else {})}}


def install_text() -> str:
    """The file's text."""
    return _HEADER + "---\n".join(to_yaml(tree) for tree in install_objects())


def render_topology_text() -> str:
    """What managed topology adds or changes; a local system runs the manager as a process, not as a Deployment."""
    defaults = chart_objects()
    added = [tree for tree in chart_objects(TOPOLOGY_VALUES) if tree not in defaults and tree["kind"] != "Deployment"]
    return _HEADER + "---\n".join(map(to_yaml, added))


def render_topology_option_text(values: dict[str, Any]) -> str:
    """What a further option adds to managed topology."""
    before = chart_objects(TOPOLOGY_VALUES)
    added = [tree for tree in chart_objects(values) if tree not in before and tree["kind"] != "Deployment"]
    return _HEADER + "---\n".join(map(to_yaml, added))


def render_added_text(values: dict[str, Any]) -> str:
    """What these values add. Changed objects are left out, or they would undo those of managed topology."""
    defaults = {(tree["kind"], tree["metadata"]["name"]) for tree in chart_objects()}
    added = [tree for tree in chart_objects(values) if (tree["kind"], tree["metadata"]["name"]) not in defaults]
    return _HEADER + "---\n".join(map(to_yaml, added))


def main(arguments: Sequence[str]) -> int:
    """Exit code: 0 done or equal, 1 different."""
    parser = argparse.ArgumentParser(
        prog="tools/render_install.py", description="Render the manifests of an installation."
    )
    parser.add_argument("--check", action="store_true", help="write nothing; fail when the committed file is not fresh")
    options = parser.parse_args(arguments)
    texts = {
        TARGET: install_text(),
        TOPOLOGY_FILE: render_topology_text(),
        CONTROLLER_FILE: render_added_text(CONTROLLER_VALUES),
    }
    texts[DRAIN_FILE] = render_topology_option_text(DRAIN_VALUES)
    texts[QUARANTINE_FILE] = render_topology_option_text(QUARANTINE_VALUES)
    texts[MODEL_FILE] = render_added_text(MODEL_VALUES)
    stale = [path for path, text in texts.items() if not path.exists() or path.read_text() != text]
    for path in stale:
        if options.check:
            sys.stderr.write(f"{path}: not fresh; run python tools/render_install.py\n")
        else:
            path.write_text(texts[path])
    return int(options.check and bool(stale))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
