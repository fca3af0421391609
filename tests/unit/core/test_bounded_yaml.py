"""The limits of the YAML loader, and that no module reads YAML around it."""

import re
from pathlib import Path

import pytest
import yaml

import gitops_ctl
from gitops_ctl.core import bounded_yaml
from gitops_ctl.core.bounded_yaml import YamlLimitError, compose_all, compose_one, load_all, load_one
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.onboarding.lists.ansible_files import AnsibleInventory, add_inventory_file
from gitops_ctl.documents.kubectl_output import load_objects
from gitops_ctl.kube.kubeconfig import load_context_from_files

PACKAGE = Path(gitops_ctl.__file__).parent
HOSTILE = {
    "nesting": "a:\n" + "- " * 100_000,
    "aliases": "a0: &a0 [x, x]\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}, *a{n}]\n" for n in range(60)),
    "merges": "a0: &a0 {x: 1}\n" + "".join(f"a{n + 1}: &a{n + 1} {{<<: [*a{n}, *a{n}]}}\n" for n in range(60)),
    "chain": "a0: &a0 []\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}]\n" for n in range(200)),
    "cycle": "a: &a [*a]",
}
UNBOUNDED = re.compile(
    r"yaml\.(\w*load(_all)?|compose(_all)?|parse|\w*Loader|c?loader|cyaml)\b|from yaml import|import yaml as"
    r"|from yaml\.(_yaml|cyaml|loader|parser|composer) import|(import|from) ruamel"
)
WITH_OWN_LIMITS = {
    "core/bounded_yaml.py",
    # These build their values from the parser's events, with positions, and have limits and tests of their own.
    "documents/parsing/yaml_parser.py",
    "documents/edit/nodes.py",
    "documents/nac/loader.py",
    "clusters/scheduling/sources/snapshot.py",
}


def test_no_other_module_uses_a_loader_of_pyyaml():
    texts = {file.relative_to(PACKAGE).as_posix(): file.read_text() for file in PACKAGE.rglob("*.py")}
    assert {name for name, text in texts.items() if "yaml" in text and UNBOUNDED.search(text)} == WITH_OWN_LIMITS


@pytest.mark.parametrize("read", [load_one, load_all, compose_one, lambda text: list(compose_all(text))])
@pytest.mark.parametrize("kind", HOSTILE)
def test_a_text_past_a_limit_is_refused(kind, read):
    with pytest.raises(YamlLimitError):
        read(HOSTILE[kind])


def test_the_values_of_all_documents_count(monkeypatch):
    monkeypatch.setattr(bounded_yaml, "MAX_VALUES", 6)
    assert load_all("[1, 2]\n---\n[3, 4]") == [[1, 2], [3, 4]]
    with pytest.raises(YamlLimitError):
        load_all("[1, 2]\n---\n[3, 4, 5]")


def test_ordinary_text_is_read_as_pyyaml_reads_it():
    text = "base: &base {port: 830, share: 0.5, on: yes}\nswitch: {<<: *base, name: é}\n"
    assert load_one(text) == load_one(text.encode()) == yaml.safe_load(text)
    assert load_one("") is None


def test_an_endless_number_stays_text():
    number = "1:" * 1000 + "1"
    assert load_all(f"{number}\n--- !!int {number}") == [number, number]


@pytest.mark.parametrize("kind", HOSTILE)
@pytest.mark.parametrize(
    "read",
    [
        load_objects,
        lambda path: load_context_from_files([path], context=None),
        lambda path: add_inventory_file(AnsibleInventory(), path),
    ],
    ids=["kubectl", "kubeconfig", "inventory"],
)
def test_the_readers_of_a_users_files_name_the_limit(tmp_path, read, kind):
    file = tmp_path / "input.yaml"
    file.write_text(HOSTILE[kind])
    with pytest.raises(YamlLimitError) as limit:
        load_one(HOSTILE[kind])
    with pytest.raises(Refused, match=re.escape(limit.value.problem)):
        read(file)
