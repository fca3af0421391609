"""The objects for which `bootstrap --grant` gives permissions."""

from pathlib import Path

import pytest

from gitops_ctl.cli.setup.permissions import list_account_resources
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.sync.render.inputs import chart, config_map, kustomization, make_sync, manifest, sync_document


@pytest.mark.slow
def test_the_objects_of_every_sync_of_the_account_count_as_they_are_rendered(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    def declare(name: str, render: object, **spec: str) -> str:
        return sync_document(render, name=name, path=name, metadata={"namespace": "gitops"}, **spec)

    hook = manifest("Job", "migrate", api_version="batch/v1", metadata={"annotations": {"helm.sh/hook": "pre-install"}})
    repo = RepoBuilder(tmp_path)
    repo.commit(
        {
            "syncs/all.yaml": declare("syncs", None)
            + declare("overlay", {"kustomize": {}})
            + declare("nested", None)
            + declare("absent", None)
            + declare("broken", {"helm": {}})
            + declare("foreign", None, serviceAccountName="other"),
            "overlay/kustomization.yaml": kustomization("map.yaml", namePrefix="a-", namespace="shop"),
            "overlay/map.yaml": config_map("map"),
            "nested/web.yaml": declare("web", {"helm": {}}, targetNamespace="web"),
            "foreign/secret.yaml": manifest("Secret", "login", metadata={"namespace": "shop"}),
            **chart("web", {"hook.yaml": hook}),
            **chart("broken", {"a.yaml": '{{ fail "no" }}'}),
        }
    )

    first = make_sync(None, name="syncs", path="syncs", metadata={"namespace": "gitops"})
    resources = list_account_resources(repo.git_dir, repo.tree("main"), first)

    found = {(item.namespace, item.name, value.plural) for item, value in resources.items() if item.kind != "Sync"}
    assert found == {("shop", "a-map", "configmaps"), ("web", "migrate", "jobs")}
    assert {line.split()[2] for line in capsys.readouterr().err.splitlines()} - {"absent:"} == {"broken:", "foreign:"}
