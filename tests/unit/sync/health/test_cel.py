"""Compiling the expressions of `spec.healthChecks`."""

import pytest

from gitops_ctl.api.gitops.sync import HealthCheck
from gitops_ctl.core.errors import Refused
from gitops_ctl.sync.health.cel import compile_checks


@pytest.mark.parametrize("field", ["inProgress", "failed", "current"])
def test_an_invalid_expression_is_named_as_the_sync_spells_it(field):
    check = HealthCheck.model_validate({"kind": "Job", "current": "true", field: "object.("})
    with pytest.raises(Refused) as caught:
        compile_checks([check], namespace="apps")
    assert caught.value.subject == f"spec.healthChecks[0].{field}"
