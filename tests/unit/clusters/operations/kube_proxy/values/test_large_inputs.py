"""Pathological files are searched as fast as others, because a slow search would block the manager."""

import time

import pytest

from gitops_ctl.clusters.operations.kube_proxy.values.edits import chart_version
from gitops_ctl.clusters.operations.kube_proxy.values.locate import (
    DesiredValues,
    ValuesLocator,
    ValuesRefused,
    plan_values,
)
from gitops_ctl.clusters.operations.kube_proxy.values.mentions import _mentions_deployment
from gitops_ctl.clusters.operations.plan.versions import parse_version

PATCH = """\
cluster:
  inlineManifests:
    - name: cilium
      contents: |
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: cilium-config
          namespace: kube-system
        data:
          kube-proxy-replacement: "false"
"""


def searched(files: dict[str, bytes], path: str = "") -> tuple[str, float]:
    """Return the reason for the rejection and the CPU seconds used."""
    began_s = time.process_time()
    try:
        plan_values(
            files, locator=ValuesLocator(path=path, kind="", name="", key_prefix=""), desired=DesiredValues("replaced")
        )
        reason = ""
    except ValuesRefused as refused:
        reason = refused.reason
    return reason, time.process_time() - began_s


@pytest.mark.ci
@pytest.mark.parametrize("filler", ["\n", "          \n"], ids=["empty lines", "blank lines"])
def test_an_inline_manifest_of_empty_lines_is_searched_immediately(filler: str) -> None:
    text = PATCH + filler * 60_000 + "          other: x\n"
    _, seconds = searched({"talos/patch.yaml": text.encode()}, "talos/patch.yaml")
    assert seconds < 10


def test_a_program_that_names_inline_manifests_very_often_is_searched_immediately() -> None:
    _, seconds = searched({"main.go": b"inlineManifests " * 60_000, "cilium.md": b"cilium"})
    assert seconds < 10


@pytest.mark.parametrize(
    ("text", "found"),
    [
        (b"inlineManifests: [cilium]\n", True),
        (b"// inlineManifests\n// and cilium\n", True),
        (b"cilium then inlineManifests\n", False),
        (b'chart = "cilium"\n', True),
        (b'chart = "other"\n', False),
    ],
)
def test_what_a_program_deploys_is_found_as_before(text: bytes, found: bool) -> None:
    assert _mentions_deployment(text) is found


def test_a_version_of_thousands_of_digits_is_none() -> None:
    text = f"1.{'9' * 5000}.0"
    assert (chart_version(text, None), parse_version(text)) == (None, None)
