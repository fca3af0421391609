"""Finds the facts of devices in a checkout. Few tickets need them, so the files are read only when one asks."""

from collections.abc import Mapping
from contextlib import suppress
from functools import cached_property
from pathlib import Path

from msgspec.structs import replace

from gitops_ctl.api.names import ANNOTATION_TEXT_ONLY
from gitops_ctl.core.json_value import get_str
from gitops_ctl.devices.config.declared_facts import read_declared_facts
from gitops_ctl.devices.consequences.facts import NO_FACTS, HiddenFacts
from gitops_ctl.devices.drivers.iosxe.config.tickets.unread import parse_paths
from gitops_ctl.devices.model.names import DEVICE_KIND
from gitops_ctl.documents.loader import Document, load
from gitops_ctl.documents.nac.model import NacError
from gitops_ctl.workflows.projects.trees import open_work_tree


class CheckoutFacts:
    """The facts in the CiscoDevices of a working tree."""

    def __init__(self, checkout: Path) -> None:
        self._checkout = checkout

    def read(self, device: str) -> HiddenFacts | None:
        """Return those of one device; None if they are missing."""
        if device not in self._devices:
            return NO_FACTS
        facts = read_declared_facts(self._devices[device])
        lines = get_str(self._devices[device].tree, "metadata", "annotations", ANNOTATION_TEXT_ONLY)
        return None if facts is None else replace(facts, unread_lines=tuple(parse_paths(lines)))

    @cached_property
    def _devices(self) -> Mapping[str, Document]:
        tree = open_work_tree(self._checkout)
        documents: list[Document] = []
        for path in tree.manifests:
            with suppress(NacError):  # `check` reports a file that cannot be read
                if DEVICE_KIND.encode() in (data := tree.files.read_file(path)):
                    documents += load(data, file=path).documents
        return {item.id.name: item for item in documents if item.id.kind == DEVICE_KIND}
