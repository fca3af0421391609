"""Property tests of the edit, for documents in any order and any YAML style."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from gitops_ctl.clusters.talos.config_diff import diff_paths, is_kube_proxy_path
from gitops_ctl.clusters.talos.config_documents import split_documents
from gitops_ctl.clusters.talos.machine_config import parse_kube_proxy_settings, set_kube_proxy_mode

pytestmark = [pytest.mark.property, pytest.mark.ci]

IMAGE = "registry.k8s.io/kube-proxy:v1.36.3"
LEGACY = st.sampled_from(
    [
        "version: v1alpha1\nmachine:\n    type: controlplane\ncluster:\n    id: x\n",
        "version: v1alpha1\ncluster:\n  proxy:\n    # on\n    disabled: false # here\n    image: a/b:1\n  id: x\n",
        "version: v1alpha1\ncluster: {id: x}\n" + "machine: {}\n",
        'version: "v1alpha1"\ndebug: true\n# the end of it\n',
        "version: v1alpha1\ncluster:\n  proxy: {}\n",
        "version: v1alpha1\ncluster:\n  proxy:\n    disabled: true\nmachine:\n  files:\n  - content: |\n      ---\n      a: b\n",
    ]
)
OTHER = st.sampled_from(
    [
        "apiVersion: v1alpha1\nkind: HostnameConfig\nhostname: ü-\U0001f600 # name\n",
        "kind: Unknown\nlist: [1,  2]\n\n\n",
        "kind: Text\nblock: |+\n  kept\n\n",
        "# only a comment\n",
        "kind: Quoted\nvalue: 'it''s'\nother: \"\\u00fc\"\n",
        "",
    ]
)
PROXY = st.sampled_from(
    [
        "apiVersion: v1alpha1\nkind: KubeProxyConfig\nenabled: false\n",
        "apiVersion: v1alpha1\nkind: KubeProxyConfig\nenabled: true # yes\nimage: a/b:2\nmode: nftables\n",
        "kind: KubeProxyConfig\nconfig:\n    clusterCIDR: 192.0.2.0/24\nimage: a/b:3\n",
    ]
)


@st.composite
def configurations(draw: st.DrawFn) -> bytes:
    documents = [draw(LEGACY), *draw(st.lists(OTHER, max_size=3)), *draw(st.lists(PROXY, max_size=1))]
    ordered = draw(st.permutations(documents))
    marker = draw(st.sampled_from(["---\n", "--- # next\n"]))
    text = draw(st.sampled_from(["", marker])) + marker.join(ordered)
    return text.replace("\n", draw(st.sampled_from(["\n", "\r\n"]))).encode()


@pytest.mark.slow
@given(configurations(), st.sampled_from(["enabled", "replaced"]), st.sampled_from(["v1.13", "v1.14"]))
def test_an_edit_gives_the_mode_once_and_leaves_every_other_document_byte_for_byte(base, mode, contract):
    flow = b"cluster: {id: x}"
    if flow in base and contract == "v1.13":
        base = base.replace(flow, b"debug: false")
    desired = set_kube_proxy_mode(base, mode=mode, contract=contract, role="controlplane", image=IMAGE)
    part = parse_kube_proxy_settings(desired)
    assert (part.enabled, part.explicit, part.conflict) == (mode == "enabled", True, False)
    assert part.form == ("document" if contract == "v1.14" else "legacy")
    assert set_kube_proxy_mode(desired, mode=mode, contract=contract, role="controlplane", image=IMAGE) == desired
    assert others(desired) == others(base)
    assert all(is_kube_proxy_path(item.path) for item in diff_paths(base, desired))


@given(configurations())
def test_the_documents_joined_are_the_text(base):
    assert b"".join(document.text for document in split_documents(base)) == base


def others(text: bytes) -> list[bytes]:
    documents = split_documents(text)
    return [document.text for document in documents if document.kind not in {"v1alpha1", "KubeProxyConfig"}]
