"""Every bundled manifest is in the wheel and can be located."""

import tomllib

import pytest
import yaml

from gitops_ctl.api.schemas.generate import SCHEMAS
from gitops_ctl.api.schemas.manifests import find_manifest

CARRIED = ("install.yaml", "crds", "json", "policies")


@pytest.mark.ci
def test_a_checkout_has_every_file():
    documents = yaml.load_all(find_manifest("install.yaml").read_text(), Loader=yaml.CSafeLoader)
    assert "Deployment" in [obj["kind"] for obj in documents]
    assert sorted(find_manifest("policies").glob("*.yaml"))
    assert (find_manifest("crds"), find_manifest("json")) == (SCHEMAS / "crds", SCHEMAS / "json")


def test_the_wheel_carries_every_file():
    build = tomllib.loads((SCHEMAS.parent / "pyproject.toml").read_text())["tool"]["hatch"]["build"]["targets"]["wheel"]
    included = {target: source for source, target in build["force-include"].items()}
    for name in CARRIED:
        assert find_manifest(name) == SCHEMAS.parent / included[f"gitops_ctl/manifests/{name}"]


def test_unknown_manifest_is_an_error():
    with pytest.raises(FileNotFoundError, match=r"other\.yaml is not part of this installation"):
        find_manifest("other.yaml")
