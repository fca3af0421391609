"""The simulated Catalyst Center's API for authentication servers, including ISE, and for LAN automation."""

from collections.abc import Callable
from typing import Final

from gitops_ctl.lab.simulators.controllers.catalyst_center.design import Record, require
from gitops_ctl.lab.simulators.controllers.catalyst_center.routes import ApiCall, Route, save_objects, wrap
from gitops_ctl.lab.simulators.controllers.catalyst_center.shapes import define, list_values
from gitops_ctl.lab.simulators.controllers.catalyst_center.store import V1, ObjectTable, SimulatedObjects, TableStyle

_SESSIONS: Final = f"{V1}/lan-automation"
_ACTIVE: Final = "Discovery in progress"


def _set_state(server: Record, state: str) -> None:
    server["state"] = state
    for node in server.get("ciscoIseDtos", ()):
        node.update(role="PRIMARY", trustState={"ACTIVE": "TRUSTED", "FAILED": "UNTRUSTED"}.get(state, "INIT"))


def _prepare_server(store: SimulatedObjects, server: Record, old: Record | None) -> None:
    require(old or server.get("sharedSecret"), "A new server needs its shared secret")
    others = [other for other in store.select("policyServers", isIseEnabled=True) if other is not old]
    require(not (server["isIseEnabled"] and others), "There can be one ISE")
    # The SDK sends these two as texts and the Terraform provider as numbers. Replies have numbers.
    for member in ("retries", "timeoutSeconds"):
        require(str(server[member]).isdecimal(), f"{member} is not a number")
        server[member] = int(server[member])
    server["instanceUuid"] = server["id"]
    _set_state(server, old["state"] if old else "INPROGRESS" if server["isIseEnabled"] else "ACTIVE")


def _release_server(store: SimulatedObjects, server: Record) -> None:
    settings = list(store.design.settings.values())
    paths = (f"{user}.{rank}ServerIp" for user in ("aaaNetwork", "aaaClient") for rank in ("primary", "secondary"))
    require(all(server["ipAddress"] not in list_values(settings, path) for path in paths), "A site uses the server")


def _prepare_session(store: SimulatedObjects, session: Record, old: Record | None) -> None:
    session["id"] = store.task_id
    seed = session["primaryDeviceManagmentIPAddress"]
    require(store.get("devices", managementIpAddress=seed).get("siteId"), "The seed device is not assigned to a site")
    running = store.select("lanAutomation", primaryDeviceManagmentIPAddress=seed, status=_ACTIVE)
    require(not running, "The seed device is in another session")
    store.get("sites", nameHierarchy=session["discoveredDeviceSiteNameHierarchy"])
    for name in list_values(session, "ipPools.ipPoolName"):
        store.get("reservations", name=name)


_SESSION: Final = ObjectTable(
    name="lanAutomation",
    shape=define(
        "discoveredDeviceSiteNameHierarchy primaryDeviceManagmentIPAddress peerDeviceManagmentIPAddress "
        "hostNamePrefix hostNameFileId isisDomainPwd",
        numbers="discoveryLevel discoveryTimeout",
        flags="multicastEnabled redistributeIsisToBgp",
        lists="primaryDeviceInterfaceNames",
        ipPools=[define("ipPoolName ipPoolRole")],
        discoveryDevices=[
            define("deviceSerialNumber deviceHostName deviceSiteNameHierarchy deviceManagementIPAddress")
        ],
    ),
    key="id",
    required="discoveredDeviceSiteNameHierarchy primaryDeviceManagmentIPAddress primaryDeviceInterfaceNames ipPools",
    secrets="isisDomainPwd hostNamePrefix hostNameFileId",
    defaults={"status": _ACTIVE, "action": "Start", "discoveryLevel": 2, "multicastEnabled": False},
    most=1,
    prepare=_prepare_session,
    list_targets=lambda store, session: list_values(
        store.select("devices", managementIpAddress=session["primaryDeviceManagmentIPAddress"]), "id"
    ),
)
TABLES: Final = (
    ObjectTable(
        name="policyServers",
        path=f"{V1}/authentication-policy-servers",
        style=TableStyle.ID_IN_PATH,
        shape=define(
            "ipAddress role sharedSecret messageKey encryptionKey",
            retries={str, int},
            timeoutSeconds={str, int},
            numbers="authenticationPort accountingPort port",
            flags="isIseEnabled pxgridEnabled useDnacCertForPxgrid",
            protocol=("TACACS", "RADIUS", "RADIUS_TACACS"),
            encryptionScheme=("KEYWRAP", "RADSEC"),
            ciscoIseDtos=[define("description fqdn ipAddress password sshkey subscriberName userName")],
            externalCiscoIseIpAddrDtos=[define("type", externalCiscoIseIpAddresses=[define("externalIpAddress")])],
        ),
        key="ipAddress",
        required="protocol retries timeoutSeconds",
        fixed="ipAddress isIseEnabled role",
        secrets="id sharedSecret messageKey encryptionKey password sshkey",
        defaults={
            "isIseEnabled": False,
            "authenticationPort": 1812,
            "accountingPort": 1813,
            "port": 49,
        },
        prepare=_prepare_server,
        release=_release_server,
    ),
    _SESSION,
)


def _trust_ise(call: ApiCall) -> Record:
    """Activate a new ISE server if the request accepts its certificate, else mark it as failed.

    This takes effect at once, without a task, and the reply is empty.
    """
    _set_state(call.find("policyServers"), "ACTIVE" if call.body.get("isCertAcceptedByUser") else "FAILED")
    return {}


def _read_integration(call: ApiCall) -> Record:
    servers = call.store.select("policyServers", isIseEnabled=True)
    if not servers:
        return {}
    server = servers[0]
    status = "COMPLETE" if server["state"] == "ACTIVE" else server["state"]
    step = {"stepStatus": "WAITING_USER_INPUT" if status == "INPROGRESS" else status}
    return {"aaaServerSettingId": server["id"], "overallStatus": status, "steps": [step]}


def _start_session(call: ApiCall) -> Callable[[], object]:
    return save_objects(_SESSION, "", call)


def _list_sessions(call: ApiCall) -> Record:
    """Reply with a page of the LAN automation sessions, including ended ones, or the one whose id is in the URL."""
    return call.reply_page(
        [call.store.render("lanAutomation", s) for s in call.store.select("lanAutomation", **call.ids)]
    )


def _list_active(call: ApiCall) -> Record:
    active = list_values(call.store.select("lanAutomation", status=_ACTIVE), "id")
    return wrap({"maxSupportedCount": "5", "activeSessions": str(len(active)), "activeSessionIds": active})


def _stop_session(call: ApiCall) -> Record:
    """Mark a LAN automation session as completed at once, without a task."""
    call.find("lanAutomation").update(status="Completed", action="Stop")
    return wrap({"message": "The session is being stopped"})


ROUTES: Final = (
    Route("PUT", f"{V1}/integrate-ise/{{id}}", _trust_ise, define(flags="isCertAcceptedByUser")),
    Route("GET", f"{V1}/ise-integration-status", _read_integration),
    Route("POST", "/dna/intent/api/v2/lan-automation", _start_session, [_SESSION.shape]),
    Route("GET", f"{_SESSIONS}/status", _list_sessions),
    Route("GET", f"{_SESSIONS}/status/{{id}}", _list_sessions),
    Route("GET", f"{_SESSIONS}/sessions", _list_active),
    Route("DELETE", f"{_SESSIONS}/{{id}}", _stop_session),
)
