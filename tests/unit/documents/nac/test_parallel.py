"""A project that is spread over processes gives the result of one process."""

import os
from dataclasses import replace

import pytest

from gitops_ctl.devices.config.validation import project as validation
from gitops_ctl.documents.nac import export, parallel
from gitops_ctl.documents.nac import resolve as resolve_module
from gitops_ctl.documents.nac.device import DeviceResolver
from gitops_ctl.documents.nac.files import ListedFiles
from gitops_ctl.documents.nac.incremental import ChangedDevices, InputDigests
from gitops_ctl.workflows.projects.resolve import resolve_files
from tests.support.devices.config.nac import build_files

pytestmark = [pytest.mark.ci, pytest.mark.filterwarnings("ignore:.*use of fork:DeprecationWarning")]


def build_project(**changes):
    """Six devices; the last has a template of its own, which reads GLOBAL and causes a warning."""
    devices = {f"sw{n}": {"configuration": {"system": {"hostname": f"sw{n}"}}} for n in range(6)}
    devices["sw5"]["templates"] = ["last"]
    devices["sw3"]["configuration"]["interfaces"] = {"vlans": [{"id": 7, "vrf_forwarding": "UNDEFINED"}]}
    product = {
        "templates": [{"name": "last", "type": "file", "file": "last.tftpl"}],
        "devices": [{"name": name, **device} for name, device in (devices | changes).items()],
    }
    return {"data/a.yaml": {"iosxe": product}, "last.tftpl": "banner:\n  motd: of ${length(GLOBAL.devices)} #1\n"}


@pytest.fixture
def run(monkeypatch):
    """Return all that the commands use, and the devices that this process has resolved."""

    def resolve_and_export(files, processes):
        own, resolve = [], DeviceResolver.resolve
        with monkeypatch.context() as patch:
            patch.setattr(
                DeviceResolver, "resolve", lambda *given, **named: own.append(given[1].name) or resolve(*given, **named)
            )
            for module in (parallel, validation, export):
                patch.setattr(module, "count_processes", lambda _: processes)
            selection = ChangedDevices(InputDigests())
            project = resolve_files(files, "", selection=selection)
            problems = validation.validate_project(project)
            plan = export.plan_export(project, files, "out", source="..")
        devices = [(replace(device, load_tree=None), device.tree.to_plain()) for device in project.devices]
        return (devices, problems, project.input_files, selection.build_digests(), plan), own

    return resolve_and_export


def test_children_hand_back_devices_warnings_and_what_their_templates_read(run):
    contents = build_project()
    created = run(build_files(contents), 1)[0][-1].created
    contents |= {**created, "out/sw4.yaml": created["out/sw4.yaml"].replace(b"hostname: sw4", b"hostname: old")}
    del contents["out/sw2.yaml"]
    result, own = run(build_files(contents), 3)
    assert own == ["sw0", "sw1"]
    assert result == run(build_files(contents), 1)[0]
    _, problems, input_files, digests, plan = result
    assert [problem.file for problem in problems] == ["data/a.yaml", "last.tftpl"]
    assert "last.tftpl" in input_files
    assert digests.is_connected
    assert (list(plan.created), list(plan.changed)) == (["out/sw2.yaml"], ["out/sw4.yaml"])


@pytest.mark.parametrize("failing", [("sw1", "sw4"), ("sw2", "sw5"), ("sw0",)])
def test_errors_do_not_depend_on_the_number_of_processes(run, failing):
    files = build_files(build_project(**{name: {"configuration": {"a": "${x}"}} for name in failing}))
    result = run(files, 3)[0]
    assert any(problem.is_error for problem in result[1])
    assert result == run(files, 1)[0]


@pytest.mark.parametrize(("limit", "steps"), [("MAX_DEVICE_STEPS", 100), ("MAX_PROJECT_STEPS", 100)])
def test_a_step_limit_is_reached_at_the_same_device(run, monkeypatch, limit, steps):
    monkeypatch.setattr(resolve_module, limit, steps)
    files = build_files(build_project(sw4={"configuration": {"vlan": {"vlans": [{"id": n} for n in range(2, 40)]}}}))
    result = run(files, 3)[0]
    assert 2 <= len(result[0]) < 6
    assert result == run(files, 1)[0]


def test_a_template_that_changes_after_a_child_has_read_it_is_read_again(run):
    contents, parent = build_project(), os.getpid()
    later = build_files(contents)
    earlier = build_files({**contents, "last.tftpl": "banner: {motd: earlier}"})

    def read(path):
        files = later if os.getpid() == parent else earlier
        return files.read_file(path)

    assert run(ListedFiles(contents, read), 3)[0] == run(later, 1)[0]
