"""The readers of declared values that the adapters share."""

from gitops_ctl.network_controllers.adapters.fields import read_names
from gitops_ctl.network_controllers.adapters.model import Intent


def test_a_name_after_a_repeated_one_keeps_its_own_pointer():
    assert read_names(Intent(), {"tags": ["a", "a", "b"]}, "", "tags") == {"/tags/0": "a", "/tags/2": "b"}
