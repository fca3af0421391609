"""An incremental resolve gives the result of a full one, and resolves only the devices whose inputs changed."""

import posixpath
from dataclasses import replace

import msgspec
import pytest

from gitops_ctl.devices.config.explain.deleted_record import record_deleted_values
from gitops_ctl.devices.config.validation.project import validate_project
from gitops_ctl.documents.nac.export import ExportOptions, ExportPlan, plan_export
from gitops_ctl.documents.nac.files import ListedFiles
from gitops_ctl.documents.nac.loader import YamlLoader
from gitops_ctl.workflows.projects.named_devices import NamedResolver
from gitops_ctl.workflows.projects.resolve import plan_update, resolve_files
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache
from gitops_ctl.workflows.projects.trees import ResolveTarget

pytestmark = pytest.mark.ci

ALL = {"a", "b", "c", "d"}
DEVICE = "iosxe:\n  devices:\n    - name: {0}\n      variables: {{host: {0}}}\n      configuration: {{vlan: {{vlans: [{{id: 7, name: '10'}}]}}}}\n"
FILES = {
    "data/global.yaml": """\
iosxe:
  global: {templates: [base], configuration: {system: {ip_domain_name: example.net}}}
  templates: [{name: base, type: file, file: base.tftpl}]
""",
    "data/groups.yaml": """\
iosxe:
  device_groups: [{name: access, devices: [a, b], configuration: {vlan: {vlans: [{id: 10, name: users}]}}}]
  devices: [{name: d, variables: {host: d}}, {name: spare, managed: false, variables: {host: spare}}]
""",
    "data/defaults.yaml": "defaults: {iosxe: {devices: {configuration: {system: {ip_routing: true}}}}}\n",
    "data/inventory.yaml": "iosxe: {devices: [{name: b, host: 192.0.2.2}, {name: c, host: 192.0.2.3}]}\n",
    **{f"data/sw-{name}.yaml": DEVICE.format(name) for name in "abc"},
    "base.tftpl": 'system:\n  hostname: ${host}${fileexists("suffix.txt") ? file("suffix.txt") : ""}\n',
}


class Project:
    """Files in memory, whose resolved files are written by incremental updates."""

    def __init__(self, **changes):
        self.contents = {path: text.encode() for path, text in (FILES | changes).items()}
        self.cache = ResolveCache()
        plan = plan_export(resolve_files(self.files, ""), self.files, "site", source="..", options=ExportOptions("net"))
        self.contents |= plan.created
        assert self.update() == {device.name for device in resolve_files(self.files, "").devices}

    @property
    def files(self):
        return ListedFiles(self.contents, self.contents.__getitem__)

    def edit(self, path, old, new):
        text = self.contents.pop(path, b"").decode()
        assert old in text
        if new is not None:
            self.contents[path] = text.replace(old, new, 1).encode()

    def update(self, options=ExportOptions(), *, write=True):
        """Compare with a full resolve, write the result, and return the names of the devices that were resolved."""
        self.cache = msgspec.json.decode(msgspec.json.encode(self.cache), type=ResolveCache)
        update = plan_update(self.files, ResolveTarget("", "site"), self.cache, options)
        full = resolve_files(self.files, "")
        source = posixpath.relpath("/", "/site")
        options = replace(options, record=record_deleted_values)
        plan = (
            ExportPlan() if full.has_errors else plan_export(full, self.files, "site", source=source, options=options)
        )
        errors = [problem for problem in (*validate_project(full), *plan.problems) if problem.is_error]
        assert [problem for problem in update.problems if problem.is_error] == errors
        got = update.plan
        assert (got.created, got.changed, got.removed) == (plan.created, plan.changed, plan.removed)
        self.changes = len(plan.created) + len(plan.changed) + len(plan.removed) + len(errors)
        if write and not errors:
            self.contents = {path: data for path, data in self.contents.items() if path not in plan.removed}
            self.contents |= plan.created | plan.changed
        return {device.name for device in update.project.devices}


@pytest.mark.parametrize(
    ("path", "old", "new", "resolved"),
    [
        ("data/sw-a.yaml", "id: 7", "id: 8", {"a"}),
        ("data/sw-b.yaml", "host: b", "host: other", {"b"}),
        ("data/groups.yaml", "host: d", "host: other", {"d"}),
        ("data/inventory.yaml", "host: 192.0.2.3", "device_groups: [access]", {"c"}),
        ("data/zz.yaml", "", "iosxe: {devices: [{name: a, variables: {host: later}}]}", {"a"}),
        ("data/global.yaml", "example.net", "example.org", ALL),
        ("data/groups.yaml", "users", "staff", ALL),
        ("data/groups.yaml", "[a, b]", "[a, b, c]", ALL),
        ("data/defaults.yaml", "true", "false", ALL),
        ("data/defaults.yaml", "", None, ALL),
        ("base.tftpl", "${host}", "x${host}", ALL),
        ("suffix.txt", "", "-lab", ALL),
        ("data/sw-e.yaml", "", DEVICE.format("e"), {*ALL, "e"}),
        ("data/sw-a.yaml", "", None, ALL - {"a"}),
        ("data/groups.yaml", "managed: false", "managed: true", {*ALL, "spare"}),
        ("data/sw-a.yaml", "name: a\n", "name: a\n      managed: false\n", ALL - {"a"}),
        ("data/inventory.yaml", "]}", ", {host: 192.0.2.2, name: B}]}", ALL),
        ("main.tf", "", 'module "iosxe" {\n yaml_directories = ["data"]\n managed_devices = ["a"]\n}', {"a"}),
        ("data/sw-a.yaml", "id: 7", "id: 7000", {"a"}),
        ("data/sw-a.yaml", "iosxe:", "iosxe: [", set()),
        ("site/b.yaml", "name: users", "name: by-hand", {"b"}),
        ("site/b.yaml", "", None, ALL),
    ],
)
def test_an_edit_gives_the_files_of_a_full_resolve(path, old, new, resolved):
    project = Project()
    project.edit(path, old, new)
    assert (project.update(write=False), project.changes > 0) == (resolved, True)
    project.update()
    project.update()


def test_nothing_is_resolved_after_a_comment_or_without_an_edit():
    project = Project()
    assert project.update() == set()
    project.edit("data/global.yaml", "iosxe:", "# a remark\niosxe:")
    assert project.update() == set()


@pytest.mark.parametrize("spelling", ["10", "010", "10.0", "1e1"])
def test_another_spelling_of_a_number_is_not_overlooked(spelling):
    project = Project()
    for old, new in (("'10'", "+10"), ("+10", spelling)):
        project.edit("data/sw-a.yaml", old, new)
        project.update()


def test_a_copy_of_a_resolved_file_is_reported():
    project = Project()
    project.contents["site/copy.yaml"] = project.contents["site/a.yaml"]
    project.update()
    assert project.changes == 1


def test_a_device_that_starts_to_read_the_others_follows_their_edits():
    project = Project()
    project.edit("data/sw-a.yaml", "'10'", """'${[for d in GLOBAL.devices : d.variables.host if d.name == "c"][0]}'""")
    assert project.update() == ALL
    assert project.update() == set()
    project.edit("data/sw-c.yaml", "host: c", "host: other")
    assert (project.update(), project.changes) == (ALL, 2)


def test_an_entry_without_a_name_is_merged_as_in_a_full_resolve():
    project = Project(**{"data/zz.yaml": "iosxe: {devices: [{host: 192.0.2.2, variables: {host: merged}}]}"})
    project.edit("data/sw-b.yaml", "id: 7", "id: 8")
    assert (project.update(), project.changes) == (ALL, 1)


def test_enforcing_resolves_the_named_device_and_later_updates_keep_it():
    project = Project()
    enforce = ExportOptions(enforces=lambda name, _policy: name == "b")
    assert (project.update(enforce), project.update(enforce)) == ({"b"}, set())
    project.edit("data/global.yaml", "example.net", "example.org")
    project.update()
    assert [name for name in sorted(ALL) if b"driftPolicy: revert" in project.contents[f"site/{name}.yaml"]] == ["b"]


def test_the_first_secret_of_a_device_is_read_from_the_secret_of_the_others():
    project = Project()
    for name in "ab":
        project.edit(f"data/sw-{name}.yaml", "configuration: {", "configuration: {system: {enable_secret: !env KEY}, ")
        project.update()
        project.contents["site/a.yaml"] = project.contents["site/a.yaml"].replace(b"nac-secrets", b"campus")
        project.update()
    assert b"name: campus" in project.contents["site/b.yaml"]


@pytest.fixture
def parsed(monkeypatch):
    """The device files that were parsed, in order."""
    texts = []
    load = YamlLoader.load_documents

    def record(loader, text):
        texts.extend(name for name in "abc" if f"- name: {name}\n" in text)
        return load(loader, text)

    monkeypatch.setattr(YamlLoader, "load_documents", record)
    return texts


def test_a_named_device_is_resolved_without_the_files_of_the_others(parsed):
    project = Project()
    resolver = NamedResolver("", project.cache)
    parsed.clear()

    resolver.resolve(project.files, ["a"])
    project.edit("data/groups.yaml", "users", "staff")
    (device,) = resolver.resolve(project.files, ["a"]).devices

    assert parsed == ["a"]
    assert device.configuration == resolve_files(project.files, "").find_device("a").configuration
    assert {section.name for section in resolver.get_sections("iosxe")} == {*ALL, "spare", "access", "global"}


@pytest.mark.parametrize(
    ("path", "old", "new"),
    [
        ("data/sw-c.yaml", "iosxe:", "iosxe: ["),
        ("data/sw-c.yaml", "variables:", "device_groups: [unknown]\n      variables:"),
        ("data/sw-a.yaml", "'10'", """'${[for item in GLOBAL.devices : item.variables.host][2]}'"""),
        ("data/groups.yaml", "[a, b]", "[a, b, e]"),
        ("data/routers.yaml", "", "iosxr: {devices: [{name: r}]}"),
    ],
)
def test_a_named_device_has_the_data_and_the_errors_of_a_full_resolve(path, old, new):
    project = Project()
    project.edit(path, old, new)

    named = NamedResolver("", project.cache).resolve(project.files, ["a"])

    full = resolve_files(project.files, "")
    assert named.problems == full.problems
    assert [item.configuration for item in named.devices] == [
        item.configuration for item in full.devices if item.name == "a"
    ]
