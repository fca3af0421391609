"""Access lists for tests, typed as IOS commands."""

from gitops_ctl.devices.drivers.iosxe.config.summary.access_lists import read_access_lists
from tests.support.devices.consequences.campus import enter


def type_list(entries, *, kind="extended", before=""):
    configuration = enter({}, f"{before}ip access-list {kind} LIST; {entries}")
    return read_access_lists(configuration, ["LIST"])["LIST"]
