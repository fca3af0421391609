"""Which files a project consists of."""

import pytest

from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.documents.nac.resolve import resolve_project
from gitops_ctl.documents.nac.terraform import find_inputs
from tests.support.devices.config.nac import build_data, build_files, find_error, resolve, resolve_device


def build_module(*arguments):
    return 'module "switches" {\n  source = "netascode/nac-iosxe/iosxe"\n' + "\n".join(arguments) + "\n}\n"


def test_arguments_may_use_locals_variables_and_functions():
    other = """
        terraform {
          backend "http" {}
        }
        variable "stage" {
          type    = number
          default = 0
          validation { condition = var.stage < 3 }
        }
        /* The password is never evaluated. */
        locals {
          password = data.vault_secret.login.value
          stages   = [["one.yaml"], ["two.yaml"], ["three.yaml"]] # in order
        }
        module "ise" {
          source     = "netascode/nac-ise/ise"
          yaml_files = ["ise.yaml"]
        }
    """
    module = build_module(
        'version = "0.1.0"',
        'yaml_directories = ["${path.module}/data/", "../shared"]',
        "yaml_files = flatten(slice(local.stages, 0, var.stage + 1))",
    )
    data = ("net/data/z.yaml", "shared/a.yml", "net/one.yaml", "net/two.yaml")
    files = {
        "net/main.tf": module,
        "net/other.tf": other,
        "net/terraform.tfvars": "stage = 1",
        **dict.fromkeys(data, ""),
    }
    inputs = find_inputs(build_files(files), "net")
    assert (inputs.data_files, inputs.version) == (data, "0.1.0")


def test_the_model_argument_is_merged_last():
    model = 'model = { iosxe = { devices = [{ name = "sw1", configuration = { a = 2 } }] } }'
    files = {
        "main.tf": build_module('yaml_files = ["a.yaml"]', model),
        "a.yaml": build_data({"configuration": {"a": 1}}),
    }
    device = resolve_device(files)
    assert (device.configuration, device.find_origin("/a")[:2]) == ({"a": 2}, ("main.tf", 4))


def test_filters_and_managed_select_the_devices():
    devices = [{"name": "a"}, {"name": "b", "managed": False}, {"name": "c"}, {"name": "d"}]
    data = {"iosxe": {"devices": devices, "device_groups": [{"name": "G", "devices": ["a", "b", "c"]}]}}
    module = build_module(
        'yaml_files = ["a.yaml"]', 'managed_devices = ["a", "b", "d"]', 'managed_device_groups = ["G"]'
    )
    project = resolve({"main.tf": module, "a.yaml": data})
    assert ([device.name for device in project.devices], list(project.skipped)) == (["a"], ["b", "c", "d"])


@pytest.mark.parametrize(("version", "expected"), [("0.1.0", "x"), (">= 0.1.0", "x"), ("~> 1.0", "")])
def test_the_module_version_selects_the_functions(version, expected):
    module = build_module(f'version = "{version}"', 'yaml_files = ["a.yaml"]')
    data = build_data({"configuration": {"a": '${coalesce("", "x")}'}})
    assert resolve_device({"main.tf": module, "a.yaml": data}).configuration == {"a": expected}


@pytest.mark.parametrize(
    "argument",
    [
        'yaml_directories = ["missing"]',
        'yaml_files = ["../a.yaml"]',
        'yaml_files = "a.yaml"',
        "yaml_files = var.unset",
        "yaml_files = data.external.files.result",
        'yaml_files = ["a.yaml" "b.yaml"]',
        'managed_devices = ["sw2"]\nyaml_files = ["a.yaml"]',
    ],
)
def test_a_bad_argument_is_an_error_at_its_line(argument):
    error = find_error({"main.tf": build_module(argument), "a.yaml": build_data()})
    assert (error.file, error.line) == ("main.tf", 3)


TEMPLATED = build_data({"templates": ["t"]}, templates=[{"name": "t", "type": "file", "file": "tftpl/t.tftpl"}])


@pytest.mark.parametrize("root", ["net", "net/data", "net/data/a.yaml"])
def test_without_terraform_template_paths_are_relative_to_the_parent_of_data(root):
    files = {"net/data/a.yaml": TEMPLATED, "net/tftpl/t.tftpl": "a: 1", "net/.ci.yaml": "- x", "net/ci.yaml": "- x"}
    files["net/data/resolved/sw1.yaml"] = {"apiVersion": "config.cisco.vk/v1alpha1", "kind": "IOSXEConfig"}
    project = resolve(files, root)
    assert project.devices[0].configuration == {"a": 1}
    assert project.input_files == ("net/data/a.yaml", "net/tftpl/t.tftpl")


@pytest.mark.parametrize(
    ("link", "target", "readable"),
    [
        ("tftpl/t.tftpl", "checkout/inside/t.tftpl", True),
        ("tftpl/t.tftpl", "outside/t.tftpl", False),
        ("tftpl/t.tftpl", "checkout/.git/t.tftpl", False),
        ("tftpl", "outside", False),
        ("data/loop", "checkout/data", False),
    ],
)
def test_symlinks_do_not_lead_out_of_the_checkout(tmp_path, link, target, readable):
    checkout = tmp_path / "checkout"
    for directory in (checkout / "inside", checkout / ".git", tmp_path / "outside", checkout / "data"):
        directory.mkdir(parents=True)
        (directory / "t.tftpl").write_text("a: 1")
    (checkout / "data/a.yaml").write_bytes(build_files({"a": TEMPLATED}).read_file("a"))
    (checkout / link).parent.mkdir(exist_ok=True)
    (checkout / link).symlink_to(tmp_path / target)
    project = resolve_project(DirectoryFiles(checkout), "")
    assert [problem.file.startswith(link) for problem in project.problems] == ([] if readable else [True])
