import pytest

from gitops_ctl.devices.drivers.iosxe.config.profile import IOS_XE, Profile
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.workflows.twins.seed import invent_secrets
from tests.support.devices.config.engine import render_configuration


@pytest.mark.parametrize(
    ("leaf", "kind"), [*(("secret", kind) for kind in "0589"), *(("password", kind) for kind in "67")]
)
def test_a_made_up_secret_has_the_form_of_its_type(leaf, kind):
    configuration = {"aaa": {"usernames": [{"name": "admin", leaf: SECRET_PLACEHOLDER, f"{leaf}_encryption": kind}]}}

    values = invent_secrets(configuration, {f"/aaa/usernames/0/{leaf}": "values/KEY"}, Profile())

    desired = render_configuration(configuration, secrets=values)
    assert len(desired.secret_leaves) == 1
    assert list(IOS_XE.find_mistyped_secrets(desired)) == []
