"""A copy of a model can change only its fields."""

import pytest

from gitops_ctl.api.base import Model


class Status(Model):
    phase: str
    last_commit: str | None = None


def test_a_copy_changes_only_the_named_fields():
    status = Status(phase="Ready")
    assert status.model_copy(update={"last_commit": "abc"}).to_dict() == {"phase": "Ready", "lastCommit": "abc"}
    assert status.model_copy().to_dict() == {"phase": "Ready"}


@pytest.mark.parametrize("key", ["last_comit", "lastCommit", "to_dict"])
def test_a_key_that_is_no_field_is_an_error(key):
    with pytest.raises(TypeError, match=key):
        Status(phase="Ready").model_copy(update={"phase": "Failed", key: "abc"})
