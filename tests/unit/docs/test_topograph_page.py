"""The manual's documents for Topograph are valid, and pin one release. Rendering them needs NVIDIA's chart."""

import re
from pathlib import Path

import pytest
import yaml

from gitops_ctl.documents.schemas.catalog import SchemaCatalog
from tests.support.documents.builders import load_text

PAGE = Path(__file__).parents[3] / "docs/reference/rack-lists.md"
INSTALL, VALUES, SOURCE = re.findall(r"```yaml\n(.*?)```", PAGE.read_text(), re.DOTALL)


@pytest.mark.ci
def test_the_documents_are_whole_and_valid():
    documents = load_text(f"{INSTALL}---\n{SOURCE}").documents
    problems = {item.gvk.kind: list(SchemaCatalog().check(item)) for item in documents}
    assert problems == {"Namespace": [], "Sync": [], "TopologySource": []}


def test_chart_and_image_are_pinned_to_one_release():
    _, sync = yaml.safe_load_all(INSTALL)
    chart = sync["spec"]["render"]["helm"]["chart"]
    assert chart["digest"].startswith("sha256:")
    assert yaml.safe_load(VALUES)["image"]["tag"] == f"v{chart['version']}"
