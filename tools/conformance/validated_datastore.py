"""A datastore for the releases that netconfd does not load: the simulator's tree, with libyang as the judge."""

from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.drivers.iosxe.config.roots import join_roots, list_roots
from gitops_ctl.lab.simulators.iosxe.datastore import apply_edit, render_xml
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure
from gitops_ctl.lab.simulators.netconf.tree import Tree
from tools.conformance.libyang import LibyangValidator


class ValidatedDatastore:
    """Refuses an edit that names a node which the release lacks, or that leaves an invalid key or value."""

    def __init__(self, validator: LibyangValidator) -> None:
        self._validator = validator
        self._tree: Tree = {}

    def read(self, subtree: etree._Element | None = None) -> etree._Element | None:
        filters = None if subtree is None else list_roots(subtree)
        return join_roots(etree.fromstring(f"<data>{render_xml(self._tree, filters)}</data>"))

    def edit(self, native: etree._Element) -> None:
        roots = list_roots(native)
        # A removed leaf has no value, so the edit is checked by its names and the result by its values.
        for root in roots:
            _refuse_error(self._validator.find_filter_error(root))

        try:
            self._tree = apply_edit(self._tree, roots)
        except RpcFailure as failure:
            _refuse_error(repr(failure))

        if (result := self.read()) is not None:
            _refuse_error(self._validator.find_node_error(result))

    def reset(self) -> None:
        self._tree = {}


def _refuse_error(error: str | None) -> None:
    if error:
        raise Refused(error, code=ErrorCode.USAGE)
