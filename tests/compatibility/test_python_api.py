"""Programs that call the Python API keep working, and need no internal name (see docs/reference/python.md)."""

import re

from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.trust.chain import Root
from tests.compatibility.python_api import PAGE, list_signature_types, read_public_names, resolve
from tests.compatibility.releases import FIXTURES, clone_repository
from tests.support.core.repository.repositories import RepoBuilder


def test_every_type_in_a_public_signature_is_public():
    public = read_public_names()
    used = {name for path, members in public.items() for name in list_signature_types(resolve(path), members)}
    assert {"ObjectStore", "SeenTip", "EncryptedValue", "JsonValue"} <= used
    assert used - {path.rpartition(".")[2] for path in public} == set()


def test_the_example_runs(tmp_path):
    (program,) = re.findall(r"```python\n(.*?)```", PAGE.read_text(), re.DOTALL)
    names = {}
    exec(program, names)
    repository = RepoBuilder(clone_repository(FIXTURES / "0f9a7593", tmp_path))
    refused, accepted, first = (repository.head(f"HEAD~{back}") for back in range(3))
    root = Root(first, digest_bytes((tmp_path / ".gitops-ctl" / "trust.yaml").read_bytes()))
    assert [names["verify"](tmp_path, root, tip) for tip in (accepted, refused)] == ["Accepted", "PathNotAuthorised"]
