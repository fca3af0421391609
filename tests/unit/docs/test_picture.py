"""The picture of how a change travels names reasons that `explain` knows."""

import re
from pathlib import Path

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.reasons import load_meanings

PICTURE = Path(__file__).parents[3] / "docs/images/how-a-change-travels.svg"


def test_each_reason_in_the_picture_exists():
    texts = re.findall(r'<text class="reasons"[^>]*>([^<]+)<', PICTURE.read_text())
    reasons = {reason for text in texts for reason in text.split(", ")}
    assert "ConsentRequired" in reasons
    assert reasons - load_meanings().keys() - {code.reason for code in ErrorCode} == set()
