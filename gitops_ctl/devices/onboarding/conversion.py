"""Converts the configuration of one device into data. It runs in worker processes, so it imports little."""

from collections.abc import Callable
from dataclasses import replace
from typing import TypeAlias

from lxml import etree

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.drivers.importing import load_importer
from gitops_ctl.devices.onboarding.communities import DeviceCommunities, read_communities
from gitops_ctl.devices.yang.encoding.coverage import ImportCoverage
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.importer import ImportResult

Converted: TypeAlias = tuple[ImportResult, ImportCoverage, DeviceCommunities]
_Request: TypeAlias = tuple[str, bytes, DeviceProfile, str]


@pause_gc()
def convert_configuration(driver: str, xml: bytes, profile: DeviceProfile, text: str = "") -> Converted:
    """Convert a running configuration into Network as Code data, and measure how much of it the data covers.

    The XML is parsed without limits, so it must be what this program has serialized. `text` is that of the same
    configuration, if it is known.
    """
    importer = load_importer(driver)
    running = etree.fromstring(xml, etree.XMLParser(resolve_entities=False, huge_tree=True))
    observed = importer.parse(running, profile)
    communities = read_communities(observed, profile)
    imported = communities.cover(import_resolvable(observed, profile))
    coverage = importer.measure_coverage(running, imported.unmapped, profile)
    if text:
        coverage = coverage.add_text_only(importer.list_text_only(text, running, profile))
    facts = importer.read_facts(running, profile, imported.configuration, coverage.text_only if text else None)
    return imported, replace(coverage, hidden_facts=facts), communities


def build_conversion_handler(_nothing: object) -> Callable[[_Request], Converted | GitopsError]:
    """Return `convert_configuration` as the handler of a `Sandbox`, which passes on results but not exceptions."""

    def convert(request: _Request) -> Converted | GitopsError:
        try:
            return convert_configuration(*request)
        except GitopsError as error:
            return error

    return convert
