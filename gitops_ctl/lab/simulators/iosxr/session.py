"""One NETCONF session with a simulated router."""

from collections.abc import Callable
from typing import Final
from xml.sax.saxutils import escape

from lxml import etree

from gitops_ctl.devices.access.netconf.reply import BASE
from gitops_ctl.lab.simulators.iosxr.configuration import MODELS, get_text, load_schema
from gitops_ctl.lab.simulators.iosxr.models import OPERATIONAL_MODELS, build_operational_data
from gitops_ctl.lab.simulators.iosxr.router import RouterDatastores, SimulatedRouter
from gitops_ctl.lab.simulators.iosxr.storage import end_rpl_texts, hide_unconfigured_ports
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure
from gitops_ctl.lab.simulators.netconf.framing import Wire
from gitops_ctl.lab.simulators.netconf.session import OK, DeviceSession
from gitops_ctl.lab.simulators.netconf.subtree import apply_filter
from gitops_ctl.lab.simulators.netconf.tree import Tree, edit_tree, render_tree

_PING: Final = f"{MODELS}ping-act"
_NOTIFICATIONS: Final = "urn:ietf:params:xml:ns:netconf:notification:1.0"


class RouterSession(DeviceSession[SimulatedRouter, RouterDatastores]):
    """A NETCONF session with a simulated router.

    It adds the ping and the operational state of IOS-XR. A subscription succeeds, but gets no notification.
    """

    def __init__(self, router: SimulatedRouter, wire: Wire, disconnect: Callable[[], None], user: str = "") -> None:
        super().__init__(router, wire, disconnect, user)
        self._handlers |= {f"{{{_PING}}}ping": self._ping, f"{{{_NOTIFICATIONS}}}create-subscription": lambda *_: OK}

    def _list_capabilities(self) -> list[str]:
        configured = {root.namespace.removeprefix(MODELS) for root in load_schema().children.values()}
        models = {*configured, *OPERATIONAL_MODELS, "shellutil-cfg", "ping-act"} - self._device.missing_models
        return [f"{MODELS}{name}?module=Cisco-IOS-XR-{name}" for name in sorted(models)]

    def _require(self, capability: str) -> None:
        """Fail the request if the router lacks a capability.

        Its hello lists only version 1.1 of the confirmed commit, which also counts as 1.0.
        """
        if capability != "confirmed-commit:1.0" or "confirmed-commit:1.1" not in self._device.capabilities:
            super()._require(capability)

    def _dispatch(self, datastores: RouterDatastores, request: etree._Element) -> str:
        for root in (*request.iterfind(f"{BASE}filter/*"), *request.iterfind("{*}config/*")):
            if (etree.QName(root).namespace or "").removeprefix(MODELS) in self._device.missing_models:
                raise RpcFailure("unknown-namespace", "")
        return super()._dispatch(datastores, request)

    def _get_config(self, datastores: RouterDatastores, request: etree._Element) -> str:
        if datastores.empty_reads and self._read_datastore(request, "source") == "running":
            datastores.empty_reads -= 1
            return "<data/>"
        return super()._get_config(datastores, request)

    def _render(self, tree: Tree, filters: list[etree._Element] | None) -> str:
        """Return the XML of what the filters select from a datastore.

        Without a filter, a router shows its settings in the native models too. The simulator adds only the hostname in
        that form.
        """
        text = render_tree(load_schema(), hide_unconfigured_ports(tree), filters)
        if filters is None:
            name = escape(get_text(self._device.peek_view(), "hostname/system-network-name"))
            text += f'<host-names xmlns="{MODELS}shellutil-cfg"><host-name>{name}</host-name></host-names>'
        return text

    def _edit(self, tree: Tree, elements: list[etree._Element], operation: str) -> Tree:
        for element in elements:
            end_rpl_texts(element)
        return edit_tree(load_schema(), tree, elements, operation)

    def _get(self, datastores: RouterDatastores, request: etree._Element) -> str:
        subtree = request.find(f"{BASE}filter")
        trees = apply_filter(build_operational_data(self._device.observe()), subtree)
        state = "".join(etree.tostring(tree, encoding="unicode") for tree in trees)
        return f"<data>{self._render(datastores.running, None if subtree is None else list(subtree))}{state}</data>"

    def _ping(self, _datastores: RouterDatastores, request: etree._Element) -> str:
        state = self._device.observe()
        address = get_text(request, "destination/destination")
        own = {item.get("address") for item in state["interfaces"] if item["oper"] == "up"}
        reachable = state.get("reachable", {}).get(get_text(request, "destination/vrf-name") or "default", ())
        total = int(get_text(request, "destination/repeat-count") or 5)
        family = "ipv6" if ":" in address else "ipv4"
        counts = f"<hits>{total if address in (*own, *reachable) else 0}</hits><total>{total}</total>"
        result = f"<{family}><destination>{escape(address)}</destination>{counts}</{family}>"
        return f'<ping-response xmlns="{_PING}">{result}</ping-response>'
