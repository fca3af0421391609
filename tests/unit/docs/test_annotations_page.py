"""The page of annotations names each one that Git may set."""

import re

from gitops_ctl.api.names import CONSENT_ANNOTATIONS
from gitops_ctl.documents.rules.annotations import list_annotations
from tests.support.cli.installed import ROOT


def test_each_checked_annotation_and_each_consent_is_on_the_page():
    page = (ROOT / "docs/reference/annotations.md").read_text()
    # The page leaves out a prefix that its row or its table has named already.
    listed = set(re.findall(r"`(?:[\w.-]+/)?([a-z-]+)[`:]", page))

    keys = {*list_annotations(), *CONSENT_ANNOTATIONS}
    assert {key for key in keys if key.partition("/")[2] not in listed} == set()
