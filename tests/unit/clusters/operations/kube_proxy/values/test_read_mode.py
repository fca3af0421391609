"""The mode that a repository would deploy."""

import pytest

from gitops_ctl.clusters.operations.kube_proxy.values.model import ValuesLocator
from gitops_ctl.clusters.operations.kube_proxy.values.read_mode import read_git_mode

SECRET = ", valuesFrom: [{kind: Secret, name: more}]"
PATCH = """kind: Kustomization
patches:
  - target: {kind: HelmRelease}
    patch: '[{"op": "add", "path": "/spec/values/%s", "value": true}]'
"""


def build_release(values, more=""):
    spec = f"{{chart: {{spec: {{chart: cilium, version: 1.18.3}}}}, values: {{{values}}}{more}}}"
    return {"cilium.yaml": f"kind: HelmRelease\nmetadata: {{name: cilium}}\nspec: {spec}\n"}


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        (build_release("kubeProxyReplacement: true"), "replaced"),
        (build_release("kubeProxyReplacement: 'true'"), "replaced"),
        (build_release("kubeProxyReplacement: strict"), "replaced"),
        (build_release("kubeProxyReplacement: false"), "enabled"),
        (build_release("kubeProxyReplacement: 'False'"), "enabled"),
        (build_release("kubeProxyReplacement: null"), "enabled"),
        (build_release("debug: true"), "enabled"),
        (build_release("kubeProxyReplacement: false", SECRET), "enabled"),
        (build_release("kubeProxyReplacement: false") | {"kustomization.yaml": PATCH % "k8sServiceHost"}, "enabled"),
        (build_release("kubeProxyReplacement: false") | {"kustomization.yaml": PATCH % "kubeProxyReplacement"}, None),
        (build_release("debug: true", SECRET), None),
        (build_release("kubeProxyReplacement: '${MODE}'"), None),
        ({"cilium/values.yaml.gotmpl": "kubeProxyReplacement: {{ .Values.mode }}\n"}, None),
        ({"README.md": "nothing"}, None),
    ],
)
def test_the_mode_is_known_only_if_git_alone_decides_it(files, expected):
    found = read_git_mode({path: text.encode() for path, text in files.items()}, locator=ValuesLocator())
    assert (found.mode, found.is_pending, bool(found.note)) == (expected, False, expected is None)
