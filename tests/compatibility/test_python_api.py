"""Programs that call the Python API keep working, and need no internal name (see docs/reference/python.md)."""

import re

import pytest

from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.trust.chain import Root
from tests.compatibility.python_api import PAGE, list_signature_types, read_former_names, read_public_names, resolve
from tests.compatibility.releases import FIXTURES, clone_repository
from tests.support.core.repository.repositories import RepoBuilder

STORE, FIRST_SEEN = "gitops_ctl.core.repository.store", "gitops_ctl.trust.verify.first_seen"
IMPORTS = {
    "0f9a7593": {STORE: "gitops_ctl.git.store", FIRST_SEEN: "gitops_ctl.trust.firstseen"},
    "1b339986": {STORE: "gitops_ctl.git.store"},
    "0db24f16": {},
}
"""Where each release had the modules that the example imports. Those after 0db24f16 have today's."""


def test_every_type_in_a_public_signature_is_public():
    public = read_public_names()
    used = {name for path, members in public.items() for name in list_signature_types(resolve(path), members)}
    assert {"ObjectStore", "SeenTip", "EncryptedValue", "JsonValue"} <= used
    assert used - {path.rpartition(".")[2] for path in public} == set()


def test_a_former_name_is_the_same_object_as_a_public_one():
    former = read_former_names()
    assert "git.store.ObjectStore" in former
    assert set(former.values()) <= set(read_public_names())
    assert [name for name, present in former.items() if resolve(name) is not resolve(present)] == []


@pytest.mark.parametrize("release", IMPORTS)
def test_the_example_runs_with_the_imports_of_each_release(release, tmp_path):
    (program,) = re.findall(r"```python\n(.*?)```", PAGE.read_text(), re.DOTALL)
    for present, former in IMPORTS[release].items():
        assert present in program
        program = program.replace(present, former)
    names = {}
    exec(program, names)
    repository = RepoBuilder(clone_repository(FIXTURES / "0f9a7593", tmp_path))
    refused, accepted, first = (repository.head(f"HEAD~{back}") for back in range(3))
    root = Root(first, digest_bytes((tmp_path / ".gitops-ctl" / "trust.yaml").read_bytes()))
    assert [names["verify"](tmp_path, root, tip) for tip in (accepted, refused)] == ["Accepted", "PathNotAuthorised"]
