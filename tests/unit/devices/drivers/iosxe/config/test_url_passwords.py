"""An import keeps the password in a URL out of Git."""

import pytest

from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.drivers.iosxe.config.importer import measure_coverage
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from tests.support.devices.config.device import native

PROFILE = Profile("17.15", "C9000")
ARCHIVE = "<archive><path>{}</path></archive>"
ALIAS = "<alias><exec><alias-name>save</alias-name><new-alias-name>copy run {}</new-alias-name></exec></alias>"


@pytest.mark.parametrize("setting", [ARCHIVE, ALIAS])
def test_a_command_with_a_password_in_a_url_is_named_and_not_imported(setting):
    running = native("<hostname>a</hostname>" + setting.format("ftp://backup:hunter2@192.0.2.1/a"))
    imported = import_resolvable(parse_native(running, None, PROFILE), PROFILE)
    assert imported.configuration == {"system": {"hostname": "a"}}

    (line,) = measure_coverage(running, imported.unmapped, PROFILE).lines
    assert "hunter2" not in line


def test_a_url_with_only_a_user_and_a_port_is_imported():
    url = "scp://backup@192.0.2.1:22/a"
    imported = import_resolvable(parse_native(native(ARCHIVE.format(url)), None, PROFILE), PROFILE)
    assert imported.configuration == {"system": {"archive": {"path": url}}}
