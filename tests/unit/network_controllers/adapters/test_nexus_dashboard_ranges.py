"""Ranges of interfaces in the data of Nexus Dashboard."""

import pytest

from gitops_ctl.network_controllers.adapters.nexus_dashboard.scalars import to_interfaces


def test_a_list_of_ranges_is_counted_before_it_is_expanded():
    assert to_interfaces("e1/1-2") == ["Ethernet1/1", "Ethernet1/2"]
    with pytest.raises(ValueError, match="4,096"):
        to_interfaces("e1/1-999," * 900)
