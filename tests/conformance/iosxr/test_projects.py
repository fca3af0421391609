"""Terraform projects for `nac-iosxr`, from their files to the simulated router and back."""

import os
from pathlib import Path

import pytest
import yaml

from gitops_ctl.devices.config.validation.products import find_module_defaults
from gitops_ctl.devices.config.validation.project import validate_project
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.workflows.projects.resolve import resolve_files
from tests.support.devices.config.router_projects import assert_round_trip

MODULE = Path(os.environ.get("GITOPS_CTL_NAC_XR", "GITOPS_CTL_NAC_XR is not set")) / "module"
EXAMPLES = sorted(MODULE.glob("examples/*/"))


def test_there_are_examples():
    assert EXAMPLES, f"no examples/* in {MODULE}"


def test_the_defaults_are_those_of_the_module():
    defaults = yaml.safe_load((MODULE / "defaults/defaults.yaml").read_text())["defaults"]["iosxr"]["devices"]
    assert defaults["configuration"]["interfaces"]["ethernets"].pop("managed") is True  # the same as no value
    assert find_module_defaults("iosxr") == defaults["configuration"]


@pytest.mark.parametrize("example", EXAMPLES, ids=lambda path: path.name)
async def test_an_example_converges_and_its_removal_restores_the_router(example):
    project = resolve_files(DirectoryFiles(example), "")
    assert [problem for problem in validate_project(project) if problem.is_error] == []
    assert project.devices
    for device in project.devices:
        await assert_round_trip(device.configuration)
