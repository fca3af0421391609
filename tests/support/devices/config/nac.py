"""In-memory Network as Code projects, and the HCL cases that are checked against OpenTofu."""

import textwrap
from pathlib import Path

import yaml

from gitops_ctl.documents.nac.files import ListedFiles
from gitops_ctl.documents.nac.resolve import resolve_project

HCL_CASES = yaml.safe_load((Path(__file__).parents[3] / "unit/documents/nac/hcl_cases.yaml").read_text())


def build_files(contents):
    """A value is text, bytes, or data that is written as YAML."""

    def read(path):
        content = contents[path]
        if isinstance(content, bytes):
            return content
        text = textwrap.dedent(content).lstrip("\n") if isinstance(content, str) else yaml.safe_dump(content)
        return text.encode()

    return ListedFiles(contents, read)


def resolve(contents, root="", **options):
    return resolve_project(build_files(contents), root, **options)


def resolve_device(contents, name="sw1", **options):
    project = resolve(contents, **options)
    assert not project.has_errors, project.problems
    return project.find_device(name)


def find_error(contents, root="", **options):
    """Return the only error of a project."""
    (error,) = [problem for problem in resolve(contents, root, **options).problems if problem.is_error]
    return error


def build_data(device=None, **product):
    """A data file with the device sw1."""
    return {"iosxe": {"devices": [{"name": "sw1", **(device or {})}], **product}}
