"""Commands about one device, or about one edit, give the same answers with the cache of resolves as without it."""

import shutil

import pytest

from gitops_ctl.devices.onboarding.data_edit import ProjectEditor
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.documents.nac.loader import YamlLoader
from gitops_ctl.workflows.projects.named_devices import find_result
from gitops_ctl.workflows.projects.resolve_cache import open_resolve_cache

pytestmark = pytest.mark.ci

DEVICE = "iosxe:\n  devices:\n    - name: {0}\n      configuration: {{system: {{hostname: host-{0}}}}}\n"
GROUPS = "iosxe:\n  device_groups: [{name: floor, devices: [a], configuration: {vlan: {vlans: [{id: 10}]}}}]\n"
QUESTIONS = (
    "nac render site --device b",
    "nac explain site /system/hostname --device b",
    "nac resolve site --device b",
    "nac resolve site --device bb",
    "nac diff",
)


@pytest.fixture
def site(checkout):
    shutil.rmtree(checkout.root / "nac")
    checkout.write(
        {f"site/data/{name}.yaml": DEVICE.format(name) for name in "abc"} | {"site/data/groups.yaml": GROUPS}
    )
    assert checkout.run("nac", "resolve", "site", "--write", "configs").code == 0
    checkout.commit()
    return checkout


@pytest.fixture
def parsed(monkeypatch):
    """The devices whose data files were parsed, in order."""
    names = []
    load = YamlLoader.load_documents

    def record(loader, text):
        names.extend(name for name in "abc" if f"- name: {name}\n" in text)
        return load(loader, text)

    monkeypatch.setattr(YamlLoader, "load_documents", record)
    return names


def open_editor(site, edits):
    with open_resolve_cache(site.root) as cache:
        return ProjectEditor(DirectoryFiles(site.root), "site", edits, find_result(cache, "site").inputs)


@pytest.mark.parametrize(
    ("path", "old", "new"),
    [
        ("site/data/b.yaml", "host-b", "other"),
        ("site/data/c.yaml", "hostname", "no_such_key"),
        ("site/data/c.yaml", "iosxe:", "iosxe: ["),
        ("site/data/c.yaml", "name: c\n", "name: c\n      managed: false\n"),
        ("site/data/c.yaml", "name: c\n", "name: d\n"),
        ("site/data/b.yaml", "host-b", """'${[for item in GLOBAL.devices : item.name][2]}'"""),
        ("site/data/groups.yaml", "[a]", "[a, b]"),
        ("configs/c.yaml", "host-c", "by-hand"),
    ],
)
def test_the_cache_changes_no_answer(site, monkeypatch, tmp_path, path, old, new):
    site.edit(path, old, new)
    warm = [site.run(*question.split()) for question in QUESTIONS]

    for number, (question, answer) in enumerate(zip(QUESTIONS, warm, strict=True)):
        monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / f"empty-{number}"))
        cold = site.run(*question.split())
        assert (answer.code, answer.out, answer.err) == (cold.code, cold.out, cold.err)


@pytest.mark.parametrize("question", [*QUESTIONS[:3], "nac diff"])
def test_the_data_of_unchanged_devices_is_not_parsed(site, parsed, question):
    site.edit("site/data/b.yaml", "host-b", "other")
    parsed.clear()

    assert "other" in site.run(*question.split()).out
    assert set(parsed) == {"b"}


def test_a_device_joins_a_group_without_the_data_of_the_others(site, parsed):
    editor = open_editor(site, {})
    parsed.clear()

    editor.join_group(editor.resolve_device("b"), "floor")

    device = editor.resolve_device("b")
    assert (editor.list_groups(device), device.configuration["vlan"]) == (["floor"], {"vlans": [{"id": 10}]})
    assert set(parsed) == {"b"}


def test_the_cache_changes_no_edit_that_removes_all_devices(site):
    (site.root / "site/data/groups.yaml").unlink()
    assert site.run("nac", "resolve", "site", "--write", "configs").code == 0
    warm = {}
    cold = {}

    for editor in (open_editor(site, warm), ProjectEditor(DirectoryFiles(site.root), "site", cold)):
        for name in "abc":
            editor.remove_device(name)

    assert warm == cold
    assert b"devices: []" in warm["site/data/c.yaml"]


def test_an_unmanaged_device_may_have_the_object_name_of_a_managed_one(site):
    site.write({"site/data/former.yaml": "iosxe: {devices: [{name: B, managed: false}]}\n"})
    assert site.run("nac", "resolve", "site", "--write", "configs").code == 0

    assert site.run("nac", "resolve", "site", "--device", "a").code == 0
    assert site.run("nac", "diff").code == 0
    assert not open_editor(site, {}).project.has_errors


def test_a_diff_has_the_same_order_before_and_after_the_data_is_resolved(site):
    site.edit("site/data/b.yaml", "{hostname: host-b}", "{ip_routing: true, ip_domain_name: example.net, hostname: x}")
    before = site.run("nac", "diff", "-o", "json").json["devices"]

    site.run("nac", "resolve", "site", "--write", "configs")

    assert site.run("nac", "diff", "-o", "json").json["devices"] == before
