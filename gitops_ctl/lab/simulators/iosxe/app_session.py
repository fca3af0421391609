"""The NETCONF requests for hosted applications, on a lab switch that has `iox` in its configuration.

Their configuration is kept with the operational state, as in `app_hosting`, so a reload does not lose it.
"""

from xml.sax.saxutils import escape

from lxml import etree

from gitops_ctl.devices.access.netconf.reply import BASE
from gitops_ctl.devices.drivers.iosxe.session import CISCO_IA
from gitops_ctl.lab.simulators.iosxe import app_hosting, models
from gitops_ctl.lab.simulators.iosxe.state import build_iox
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.lab.simulators.netconf.session import OK
from gitops_ctl.lab.simulators.netconf.tree import get_node

_ROOT = f"{{{app_hosting.CONFIG}}}app-hosting-cfg-data"


class AppRequests:
    """Answers the requests of one session that concern applications, and keeps its uncommitted edits."""

    def __init__(self, switch: SimulatedSwitch) -> None:
        self._switch = switch
        self._candidate: list[etree._Element] = []

    def answer(self, request: etree._Element) -> str | None:
        """Return the content of the reply, or None if the switch's datastores answer the request. Raises RpcFailure."""
        device = self._switch.operational
        if not device["iox"]:
            if get_node(self._switch.peek_running(), "native", "iox") is None:
                return None
            device["iox"] = build_iox()

        if request.tag == f"{{{app_hosting.RPC}}}app-hosting":
            result = app_hosting.run_lifecycle(device, request, now=self._switch.clock.wall().timestamp())
            return f'<result xmlns="{app_hosting.RPC}">{escape(result)}</result>'

        if request.tag == f"{BASE}get-config" and request.find(f"{BASE}filter/{_ROOT}") is not None:
            trees = models.build_configuration(device, "")
            return f"<data>{''.join(etree.tostring(tree, encoding='unicode') for tree in trees)}</data>"

        if request.tag == f"{BASE}edit-config" and request.find(f"{{*}}config/{_ROOT}") is not None:
            self._candidate += request.findall("{*}config")
            if request.find(f"{BASE}target/{BASE}running") is not None:
                self._commit()
            return OK

        if request.tag == f"{BASE}commit":
            self._commit()
        elif request.tag in (f"{BASE}unlock", f"{BASE}discard-changes"):
            self._candidate.clear()
        elif request.tag == f"{{{CISCO_IA}}}save-config":
            device["unsavedApps"] = False
        return None

    def _commit(self) -> None:
        while self._candidate:
            app_hosting.edit_apps(self._switch.operational, self._candidate.pop(0))
