"""A file that is deployed from another repository or branch is not the local file at the same path."""

import pytest

from gitops_ctl.clusters.operations.kube_proxy.values.locate import RepositoryOrigin, ValuesRefused, plan_values
from tests.support.clusters.operations.values import REPLACED, files, planned

URL = "https://git.example.net/net/values"
CHART = """
    === net/Chart.yaml
    name: net
    dependencies: [{name: cilium, version: 1.18.3}]
    === net/values.yaml
    cilium:
      kubeProxyReplacement: false
"""
DEPLOYERS = {
    "a ref of Argo CD": """
    === north/cni.yaml
    kubeProxyReplacement: false
    === app.yaml
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: cilium}
    spec:
      sources:
        - {repoURL: 'URL', targetRevision: 'REVISION', ref: vals}
        - {chart: cilium, targetRevision: 1.18.3, helm: {valueFiles: [$vals/north/cni.yaml]}}
    """,
    "a chart of Argo CD": CHART
    + """    === app.yaml
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: net}
    spec: {source: {repoURL: 'URL', targetRevision: 'REVISION', path: net}}
    """,
    "a chart of Flux": CHART
    + """    === release.yaml
    kind: HelmRelease
    metadata: {name: net}
    spec:
      chart: {spec: {chart: ./net, sourceRef: {kind: GitRepository, name: git}}}
    === git.yaml
    kind: GitRepository
    metadata: {name: git}
    spec: {url: 'URL', ref: {branch: 'REVISION'}}
    """,
}


def deployed(deployer: str, url: str = URL, revision: str = "main") -> dict[str, bytes]:
    return files(DEPLOYERS[deployer].replace("'URL'", f"'{url}'").replace("REVISION", revision))


def edited(repository: dict[str, bytes], branch: str = "main") -> set[str]:
    plan = plan_values(repository, locator=None, desired=REPLACED, origin=RepositoryOrigin(f"{URL}.git", branch))
    assert not any("this checkout" in warning for warning in plan.warnings)
    return {file for file, _ in plan.edits}


@pytest.mark.parametrize(
    ("url", "revision"),
    [
        (URL, "main"),
        (f"{URL}/", "HEAD"),
        ("git@git.example.net:net/values.git", ""),
        ("ssh://git@Git.Example.net:2222/net/values", "refs/heads/main"),
    ],
)
def test_every_spelling_of_this_repository_and_branch_is_edited(url: str, revision: str) -> None:
    assert edited(deployed("a ref of Argo CD", url, revision)) == {"north/cni.yaml"}


def test_a_followed_branch_that_is_named_like_a_version_is_no_tag() -> None:
    assert edited(deployed("a ref of Argo CD", revision="1.2"), branch="1.2") == {"north/cni.yaml"}


@pytest.mark.parametrize(
    ("url", "revision", "reason", "said"),
    [
        (f"{URL}-2", "main", "OtherRepository", f"another repository, {URL}-2"),
        ("https://else.example.net/net/values", "main", "OtherRepository", "else.example.net"),
        (URL, "staging", "OtherBranch", "from the branch staging, but the source tracks main"),
    ],
)
def test_a_file_of_the_same_path_here_is_not_edited(url: str, revision: str, reason: str, said: str) -> None:
    with pytest.raises(ValuesRefused) as caught:
        edited(deployed("a ref of Argo CD", url, revision))
    assert caught.value.reason == reason
    assert said in caught.value.message


def test_a_chart_that_argo_takes_from_elsewhere_is_not_edited_here() -> None:
    assert edited(deployed("a chart of Argo CD")) == {"net/values.yaml"}
    with pytest.raises(ValuesRefused, match="is in another repository"):
        edited(deployed("a chart of Argo CD", url=f"{URL}-2"))


def test_a_chart_that_flux_takes_from_elsewhere_gets_its_values_in_the_release() -> None:
    assert edited(deployed("a chart of Flux")) == {"net/values.yaml"}
    assert edited(deployed("a chart of Flux", revision="staging")) == {"release.yaml"}


@pytest.mark.parametrize("deployer", DEPLOYERS)
def test_offline_a_note_says_what_to_compare(deployer: str) -> None:
    assert any(
        f"is taken from {URL} at main; make sure that" in warning for warning in planned(deployed(deployer)).warnings
    )
