"""Every job has an example that tests/e2e/test_manual_examples.py commits and reverts, and no example is left out."""

import re

from gitops_ctl.api.names import OUR_GROUPS
from gitops_ctl.jobs.registry import KINDS
from tests.support.cli.installed import ROOT
from tests.support.manual.examples import EXAMPLES, NOT_COMMITTED, list_blocks

JOBS = [kind for kind in KINDS if not kind.package.startswith("git.")]
"""Following a repository and opening pull requests serve the jobs, and change no outside system."""


def test_every_job_has_an_example():
    assert {example.job for example in EXAMPLES if example.read()} == {kind.package for kind in JOBS}


def test_every_document_of_a_job_in_the_manual_is_committed_or_has_a_reason():
    inputs = (item for kind in JOBS for item in (*kind.inputs, *kind.related) if item.gvk.group in OUR_GROUPS)
    kinds = {resource.gvk.kind for resource in (*inputs, *(kind.resource for kind in JOBS))} - {"Sync"}
    known = [*((example.page, example.marker) for example in EXAMPLES), *NOT_COMMITTED]

    left_out = []
    for path in (*ROOT.glob("docs/*.md"), *ROOT.glob("docs/howto/*.md"), *ROOT.glob("docs/reference/*.md")):
        page = path.relative_to(ROOT / "docs").as_posix()
        documents = (block for block in list_blocks(page) if kinds.intersection(re.findall(r"(?m)^kind: (\w+)", block)))
        left_out += (block for block in documents if not any(own == page and marker in block for own, marker in known))
    assert left_out == []
