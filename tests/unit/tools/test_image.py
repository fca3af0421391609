"""What the Containerfile has to agree with.  Out of scope: the build, which needs a container engine."""

import re
import tomllib
from pathlib import Path

from gitops_ctl.core.json_value import get_int
from gitops_ctl.local.manager import load_product_objects

ROOT = Path(__file__).parents[3]
RECIPE = (ROOT / "Containerfile").read_text()


def test_the_image_is_built_by_the_uv_that_made_the_lock_file() -> None:
    (version,) = re.findall(r"^UV_VERSION=(\S+)$", (ROOT / "tools/setup.sh").read_text(), re.MULTILINE)
    assert f" uv=={version}\n" in RECIPE


def test_the_build_is_given_everything_that_goes_into_the_package() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())
    wheel = project["tool"]["hatch"]["build"]["targets"]["wheel"]
    paths = (*wheel["packages"], *wheel["force-include"], *project["project"]["license-files"])
    given = {line[1:] for line in (ROOT / ".dockerignore").read_text().splitlines() if line.startswith("!")}
    assert given == {Path(path).parts[0] for path in paths} | {
        project["project"]["readme"],
        "pyproject.toml",
        "tools/image",
        "uv.lock",
    }


def test_the_user_of_the_image_is_that_of_the_pod() -> None:
    (manager,) = (obj for obj in load_product_objects() if obj["kind"] == "Deployment")
    assert f"\nUSER {get_int(manager, 'spec', 'template', 'spec', 'securityContext', 'runAsUser')}:" in RECIPE
