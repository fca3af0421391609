"""Turns the configuration of one device into raw data for `nac import`, and reads one that was saved as XML."""

import re
import shlex
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.unreadable_text import decode_xml
from gitops_ctl.devices.access.netconf.reply import needs_huge_tree
from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.config.secret_origins import SecretOrigins
from gitops_ctl.devices.drivers.importing import DeviceRead, detect_driver, load_importer
from gitops_ctl.devices.yang.encoding.coverage import ImportCoverage
from gitops_ctl.devices.yang.plan.changes import hide_referenced_keys
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.importer import ImportResult

MAX_XML_BYTES: Final = 64 * 2**20
_XML_HINT: Final = "save the reply to a NETCONF get-config, or the output of `show running-config | format netconf-xml`"


def convert_read(
    read: DeviceRead, profile: DeviceProfile, origins: SecretOrigins, *, env_secrets: bool
) -> tuple[ImportResult, ImportCoverage]:
    """Convert a running configuration into Network as Code data, and measure how much of it the data covers.

    Values that `origins` traces to a Secret are left out of the data, and are masked in the report and in
    `read.running`. With `env_secrets`, the device's secrets become `!env` references.
    """
    importer = load_importer(read.driver)
    mask = origins.build_mask(b"", read.running, read.driver, profile) if origins.places else None
    imported = import_resolvable(importer.parse(read.running, profile), profile, env_secrets=env_secrets, mask=mask)
    if mask is not None and read.running is not None:
        hide = partial(hide_referenced_keys, mask=mask)
        notes = {hide(path): hide(note) for path, note in imported.partial_groups.items()}
        imported = replace(imported, unmapped=tuple(map(hide, imported.unmapped)), partial_groups=notes)
        for element in read.running.iter("*"):
            element.text = element.text and mask.redact_referenced(element.text)
    return imported, importer.measure_coverage(read.running, imported.unmapped, profile)


def read_saved_xml(file: Path) -> DeviceRead:
    """Read a running configuration from a file of NETCONF XML, and detect its driver; raises Refused."""

    def refuse(message: str, line: int = 0) -> Refused:
        return Refused(message, code=ErrorCode.USAGE, subject=f"{file}:{line}" if line else str(file), hint=_XML_HINT)

    with file.open("rb") as stream:
        data = stream.read(MAX_XML_BYTES + 1)
    if len(data) > MAX_XML_BYTES:
        raise refuse(f"the file is larger than {MAX_XML_BYTES // 2**20} MiB")
    try:
        root = _parse_saved_xml(data)
    except etree.XMLSyntaxError as error:
        if re.search(rb"^(?:hostname|version) [^<]", data, re.MULTILINE) and not data.lstrip().startswith(b"<"):
            hint = f"start a simulated switch from it with `gitops-ctl lab --from {shlex.quote(str(file))}`, and onboard that"
            raise Refused(
                "the file has commands, not XML", code=ErrorCode.USAGE, subject=str(file), hint=hint
            ) from None
        # The parser's message can quote the text, which holds secrets.
        raise refuse("the file is not well-formed XML", error.lineno or 0) from None
    if root.getroottree().docinfo.internalDTD is not None:
        raise refuse("the file declares a document type, which NETCONF forbids")
    driver = detect_driver(str(element.tag).lstrip("{") for element in root.iter("*"))
    try:
        return DeviceRead(driver, *load_importer(driver).read_saved(root))
    except ValueError as error:
        raise refuse(str(error)) from None


def _parse_saved_xml(data: bytes) -> etree._Element:
    parser = etree.XMLParser(
        resolve_entities=False, no_network=True, remove_comments=True, remove_pis=True, huge_tree=needs_huge_tree(data)
    )
    if b"\0" in data:
        return etree.fromstring(data, parser)  # UTF-16
    # A reply that was copied from an SSH session ends with the framing of NETCONF 1.0.
    data = data.lstrip().rstrip(b" \r\n").removesuffix(b"]]>]]>")
    try:
        return etree.fromstring(data, parser)
    except etree.XMLSyntaxError:
        # Only now, because a file may declare another encoding.
        return etree.fromstring(decode_xml(data).encode(), parser)
