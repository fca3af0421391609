"""Converts the configuration of one device into data. It runs in worker processes, so it imports little."""

import signal

from lxml import etree

from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.drivers.iosxe.config.coverage import ImportCoverage, measure_coverage
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.tables.importer import ImportResult


def convert_configuration(xml: bytes, profile: Profile) -> tuple[ImportResult, ImportCoverage]:
    """Import a `native` element that this program has serialized."""
    native = etree.fromstring(xml, etree.XMLParser(resolve_entities=False, huge_tree=True))
    imported = import_resolvable(parse_native(native, None, profile), profile)
    return imported, measure_coverage(native, imported.unmapped, profile)


def ignore_interrupts() -> None:
    """Leave Ctrl-C to the parent, which ends its workers."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
