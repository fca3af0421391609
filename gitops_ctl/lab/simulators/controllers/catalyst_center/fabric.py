"""The simulated Catalyst Center's SD-Access API: fabrics, virtual networks, gateways, roles, handoffs and ports."""

import itertools
from collections.abc import Callable
from functools import partial
from typing import Final

from gitops_ctl.lab.simulators.controllers.catalyst_center.design import Record, Rejection, require
from gitops_ctl.lab.simulators.controllers.catalyst_center.routes import (
    ApiCall,
    Route,
    delete_selected,
    list_objects,
    save_objects,
    wrap,
)
from gitops_ctl.lab.simulators.controllers.catalyst_center.shapes import define, list_values
from gitops_ctl.lab.simulators.controllers.catalyst_center.store import V1, ObjectTable, SimulatedObjects, TableStyle

_SDA: Final = f"{V1}/sda"
_PROFILES: Final = ("Closed Authentication", "Low Impact", "Open Authentication")
_AUTHENTICATION: Final = (*_PROFILES, "No Authentication")
_PROFILE_DEFAULTS: Final = {
    "authenticationOrder": "dot1x",
    "dot1xToMabFallbackTimeout": 21,
    "wakeOnLan": False,
    "numberOfHosts": "Unlimited",
    "isBpduGuardEnabled": True,
}
_ROLES: Final = ("CONTROL_PLANE_NODE", "EDGE_NODE", "BORDER_NODE", "WIRELESS_CONTROLLER_NODE", "EXTENDED_NODE")
_ACTIONS: Final = ("PERMIT", "DENY")
_TRAFFIC: Final = ("DATA", "VOICE")
_GATEWAY_FLAGS: Final = (
    "isCriticalPool isLayer2FloodingEnabled isWirelessPool isIpDirectedBroadcast isIntraSubnetRoutingEnabled "
    "isMultipleIpToMacAddresses"
)
_INFRA_FLAGS: Final = "isSupplicantBasedExtendedNodeOnboarding isGroupBasedPolicyEnforcementEnabled"
_NETWORK: Final = "layer3VirtualNetworks.virtualNetworkName"
_ON_DEVICE: Final = {"networkDeviceId": "fabricDevices.networkDeviceId"}
_FIRST_VLAN: Final = 1021
_RESERVED_VLANS: Final = (1, 1002, 1003, 1004, 1005, 2046, 4095)


def _get_fabric(store: SimulatedObjects, identifier: str) -> Record:
    return next(iter(store.select("fabricZones", id=identifier)), None) or store.get("fabricSites", id=identifier)


def _list_members(store: SimulatedObjects, record: Record) -> list[str]:
    return [device["networkDeviceId"] for device in store.select("fabricDevices", fabricId=record["fabricId"])]


def _list_device(store: SimulatedObjects, record: Record) -> list[str]:
    return [record["networkDeviceId"]]


def _list_vlans(store: SimulatedObjects, fabric_id: str) -> list[Record]:
    return [
        vlan for name in ("anycastGateways", "layer2VirtualNetworks") for vlan in store.select(name, fabricId=fabric_id)
    ]


def _prepare_fabric(store: SimulatedObjects, fabric: Record, old: Record | None) -> None:
    if old:  # only a new fabric gets its own copies of the profiles
        return
    for name in _PROFILES:
        (shared,) = store.select("authenticationProfiles", authenticationProfileName=name, fabricId=None)
        identifier = store.design.create_id()
        store.rows["authenticationProfiles"][identifier] = shared | {"id": identifier, "fabricId": fabric["id"]}


def _prepare_zone(store: SimulatedObjects, zone: Record, old: Record | None) -> None:
    above = store.design.list_lineage(zone["siteId"])[1:]
    require(any(site["siteId"] in above for site in store.select("fabricSites")), "A zone is inside a fabric site")
    _prepare_fabric(store, zone, old)


def _release_fabric(store: SimulatedObjects, fabric: Record) -> None:
    for name in ("fabricDevices", "anycastGateways", "layer2VirtualNetworks"):
        require(not store.select(name, fabricId=fabric["id"]), f"The fabric still has {name}")
    zones = (zone["siteId"] for zone in store.select("fabricZones"))
    require(all(fabric["siteId"] not in store.design.list_lineage(zone)[1:] for zone in zones), "The fabric has zones")
    for network in store.select("layer3VirtualNetworks"):
        network["fabricIds"] = [other for other in network["fabricIds"] if other != fabric["id"]]
    for name in ("authenticationProfiles", "vlanToSsids"):
        for record in store.select(name, fabricId=fabric["id"]):
            del store.rows[name][record["id"]]


def _prepare_network(store: SimulatedObjects, network: Record, old: Record | None) -> None:
    now = set(network["fabricIds"])
    before = set(old["fabricIds"] if old else ())
    for identifier in now:
        _get_fabric(store, identifier)
    for name, identifier in itertools.product(("anycastGateways", "ipTransits"), before - now):
        users = store.select(name, fabricId=identifier, virtualNetworkName=network["virtualNetworkName"])
        require(not users, f"The virtual network is in use in {name}")
    anchor = network.get("anchoredSiteId")
    require(not anchor or anchor in now, "The anchor is one of the fabrics")
    require(not (old and before and now) or (old or {}).get("anchoredSiteId") == anchor, "The anchor cannot be changed")
    if anchor and now - before and before - now:
        raise Rejection("One request cannot both add and remove fabrics of an anchored network", "NCHS20477")


def _release_network(store: SimulatedObjects, network: Record) -> None:
    if network.get("anchoredSiteId") and len(network["fabricIds"]) > 1:
        raise Rejection("Other fabrics use the anchor", "NCHS20691")


def _require_network(store: SimulatedObjects, record: Record, member: str = "virtualNetworkName") -> None:
    _get_fabric(store, record["fabricId"])
    if member in record:
        network = store.get("layer3VirtualNetworks", virtualNetworkName=record[member])
        require(record["fabricId"] in network["fabricIds"], "The virtual network is not in this fabric")


def _assign_vlan(store: SimulatedObjects, record: Record, old: Record | None) -> None:
    others = [vlan for vlan in _list_vlans(store, record["fabricId"]) if vlan is not old]
    taken = {*_RESERVED_VLANS, *(vlan["vlanId"] for vlan in others)}
    record.setdefault("vlanId", next(number for number in itertools.count(_FIRST_VLAN) if number not in taken))
    require(record["vlanId"] in range(4094) and record["vlanId"] not in taken, "The VLAN is reserved or in use")
    require(all(vlan["vlanName"] != record["vlanName"] for vlan in others), "The VLAN name is in use")


def _prepare_gateway(store: SimulatedObjects, gateway: Record, old: Record | None) -> None:
    _require_network(store, gateway)
    is_infra = gateway["virtualNetworkName"] == "INFRA_VN"
    require(is_infra == ("poolType" in gateway), "poolType is for INFRA_VN, which needs it")
    lineage = store.design.list_lineage(_get_fabric(store, gateway["fabricId"])["siteId"])
    pools = [pool for pool in store.select("reservations", name=gateway["ipPoolName"]) if pool["siteId"] in lineage]
    require(pools, "The pool is not reserved at the fabric's site")
    gateway |= {flag: False for flag in (_INFRA_FLAGS if is_infra else _GATEWAY_FLAGS).split() if flag not in gateway}
    if gateway.pop("autoGenerateVlanName", False) and not old:
        require("vlanName" not in gateway, "vlanName and autoGenerateVlanName exclude each other")
        subnet = pools[0]["ipV4AddressSpace"]["subnet"].replace(".", "_")
        critical = "CRITICAL_VLAN" if gateway["trafficType"] == "DATA" else "VOICE_VLAN"
        gateway["vlanName"] = critical if gateway.get("isCriticalPool") else f"{subnet}-{gateway['virtualNetworkName']}"
    require("vlanName" in gateway, "vlanName or autoGenerateVlanName is needed")
    _assign_vlan(store, gateway, old)


def _prepare_layer2(store: SimulatedObjects, network: Record, old: Record | None) -> None:
    _require_network(store, network, "associatedLayer3VirtualNetworkName")
    _assign_vlan(store, network, old)


def _release_vlan(store: SimulatedObjects, vlan: Record) -> None:
    for name, member, value in (
        ("portAssignments", "dataVlanName", vlan["vlanName"]),
        ("portAssignments", "voiceVlanName", vlan["vlanName"]),
        ("layer2Handoffs", "internalVlanId", vlan["vlanId"]),
    ):
        require(not store.select(name, fabricId=vlan["fabricId"], **{member: value}), f"The VLAN is in use in {name}")


def _has_control_plane(devices: list[Record]) -> bool:
    return "CONTROL_PLANE_NODE" in list_values(devices, "deviceRoles")


def _prepare_device(store: SimulatedObjects, device: Record, old: Record | None) -> None:
    fabric = _get_fabric(store, device["fabricId"])
    roles = device["deviceRoles"]
    site_id = store.get("provisionDevices", networkDeviceId=device["networkDeviceId"])["siteId"]
    require(fabric["siteId"] in store.design.list_lineage(site_id), "The device is provisioned outside the fabric")
    settings = device.get("borderDeviceSettings", {})
    require(
        ("BORDER_NODE" in roles) == bool(settings.get("borderTypes")), "borderTypes is for a border, which needs it"
    )
    if "LAYER_3" in settings.get("borderTypes", ()):
        require(list_values(settings, "layer3Settings.localAutonomousSystemNumber"), "A layer 3 border needs its AS")
        defaults = {"isDefaultExit": True, "importExternalRoutes": True, "borderPriority": 10}
        settings["layer3Settings"] = defaults | {"prependAutonomousSystemCount": 0} | settings["layer3Settings"]
    if "EDGE_NODE" in roles and fabric["id"] in store.rows["fabricSites"]:
        members = [device, *store.select("fabricDevices", fabricId=fabric["id"])]
        require(_has_control_plane(members), "An edge needs a control plane in the fabric")


def _release_device(store: SimulatedObjects, device: Record) -> None:
    others = [other for other in store.select("fabricDevices", fabricId=device["fabricId"]) if other is not device]
    is_last = _has_control_plane([device]) and not _has_control_plane(others)
    require(not is_last or "EDGE_NODE" not in list_values(others, "deviceRoles"), "Edges need this control plane")


def _require_role(path: str, role: str, store: SimulatedObjects, record: Record, old: Record | None = None) -> None:
    device = store.get("fabricDevices", fabricId=record["fabricId"], networkDeviceId=record["networkDeviceId"])
    require(role in list_values(device, path), f"The device is not {role}")


_require_edge: Final = partial(_require_role, "deviceRoles", "EDGE_NODE")
_require_border: Final = partial(_require_role, "borderDeviceSettings.borderTypes")


def _prepare_handoff(store: SimulatedObjects, handoff: Record, old: Record | None) -> None:
    _require_border("LAYER_3", store, handoff)
    _require_network(store, handoff)
    store.get("transitNetworks", id=handoff["transitNetworkId"], type="IP_BASED_TRANSIT")
    has_addresses = {"localIpAddress", "remoteIpAddress"} <= handoff.keys()
    require(has_addresses or "externalConnectivityIpPoolName" in handoff, "A handoff needs addresses or a pool")


def _prepare_port(store: SimulatedObjects, port: Record, old: Record | None) -> None:
    _require_edge(store, port)
    names = {vlan["vlanName"] for vlan in _list_vlans(store, port["fabricId"])}
    for member in ("dataVlanName", "voiceVlanName"):
        require(not port.get(member) or port[member] in names, f"The fabric has no VLAN of this {member}")


def _prepare_channel(store: SimulatedObjects, channel: Record, old: Record | None) -> None:
    _require_edge(store, channel)
    taken = list_values(store.select("portChannels", networkDeviceId=channel["networkDeviceId"]), "portChannelName")
    free = next(name for number in itertools.count(1) if (name := f"Port-channel{number}") not in taken)
    channel["portChannelName"] = old["portChannelName"] if old else free
    channel.setdefault("protocol", "LACP" if channel["connectedDeviceType"] == "TRUNK" else "PAGP")


TABLES: Final = (
    ObjectTable(
        name="fabricSites",
        path=f"{_SDA}/fabricSites",
        style=TableStyle.LIST,
        shape=define("siteId", flags="isPubSubEnabled", authenticationProfileName=_AUTHENTICATION),
        key="siteId",
        required="siteId authenticationProfileName isPubSubEnabled",
        fixed="siteId",
        refers={"siteId": "sites.id"},
        prepare=_prepare_fabric,
        release=_release_fabric,
    ),
    ObjectTable(
        name="fabricZones",
        path=f"{_SDA}/fabricZones",
        style=TableStyle.LIST,
        shape=define("siteId", authenticationProfileName=_AUTHENTICATION),
        key="siteId",
        required="siteId authenticationProfileName",
        fixed="siteId",
        refers={"siteId": "sites.id"},
        prepare=_prepare_zone,
        release=_release_fabric,
    ),
    ObjectTable(
        name="authenticationProfiles",
        path=f"{_SDA}/authenticationProfiles",
        style=TableStyle.CUSTOM,
        shape=define(
            "id fabricId",
            numbers="dot1xToMabFallbackTimeout",
            flags="wakeOnLan isBpduGuardEnabled",
            authenticationProfileName=_PROFILES,
            authenticationOrder=("dot1x", "mac"),
            numberOfHosts=("Single", "Unlimited"),
            preAuthAcl=define(
                "description",
                flags="enabled",
                implicitAction=_ACTIONS,
                accessContracts=[
                    define(action=_ACTIONS, port=("domain", "bootpc", "bootps"), protocol=("UDP", "TCP", "TCP_UDP"))
                ],
            ),
        ),
        key="fabricId authenticationProfileName",
        required="authenticationProfileName authenticationOrder dot1xToMabFallbackTimeout wakeOnLan numberOfHosts",
        fixed="fabricId authenticationProfileName",
        defaults=_PROFILE_DEFAULTS,
        built_in=tuple({"authenticationProfileName": name} for name in _PROFILES),
    ),
    ObjectTable(
        name="transitNetworks",
        path=f"{_SDA}/transitNetworks",
        style=TableStyle.LIST,
        shape=define(
            "name siteId",
            type=("IP_BASED_TRANSIT", "SDA_LISP_PUB_SUB_TRANSIT", "SDA_LISP_BGP_TRANSIT"),
            ipTransitSettings=define("autonomousSystemNumber", routingProtocolName=("BGP",)),
            sdaTransitSettings=define(flags="isMulticastOverTransitEnabled", lists="controlPlaneNetworkDeviceIds"),
        ),
        key="name",
        required="name type",
        fixed="type",
        refers={"sdaTransitSettings.controlPlaneNetworkDeviceIds": "provisionDevices.networkDeviceId"},
    ),
    ObjectTable(
        name="layer3VirtualNetworks",
        path=f"{_SDA}/layer3VirtualNetworks",
        style=TableStyle.LIST,
        shape=define("virtualNetworkName anchoredSiteId", lists="fabricIds"),
        key="virtualNetworkName",
        required="virtualNetworkName",
        fixed="virtualNetworkName",
        defaults={"fabricIds": []},
        built_in=({"virtualNetworkName": "DEFAULT_VN"}, {"virtualNetworkName": "INFRA_VN"}),
        prepare=_prepare_network,
        release=_release_network,
    ),
    ObjectTable(
        name="layer2VirtualNetworks",
        path=f"{_SDA}/layer2VirtualNetworks",
        style=TableStyle.LIST,
        shape=define(
            "fabricId vlanName associatedLayer3VirtualNetworkName",
            numbers="vlanId",
            flags="isFabricEnabledWireless isMultipleIpToMacAddresses",
            trafficType=_TRAFFIC,
        ),
        key="fabricId vlanName",
        required="fabricId vlanName trafficType",
        fixed="fabricId vlanName vlanId associatedLayer3VirtualNetworkName",
        refers={"associatedLayer3VirtualNetworkName": _NETWORK},
        defaults={"isFabricEnabledWireless": False, "isMultipleIpToMacAddresses": False},
        prepare=_prepare_layer2,
        release=_release_vlan,
        list_targets=_list_members,
    ),
    ObjectTable(
        name="anycastGateways",
        path=f"{_SDA}/anycastGateways",
        style=TableStyle.LIST,
        shape=define(
            "fabricId virtualNetworkName ipPoolName vlanName securityGroupName",
            numbers="vlanId tcpMssAdjustment",
            flags=f"autoGenerateVlanName {_GATEWAY_FLAGS} {_INFRA_FLAGS}",
            trafficType=_TRAFFIC,
            poolType=("EXTENDED_NODE", "FABRIC_AP"),
        ),
        key="fabricId ipPoolName",
        required="fabricId virtualNetworkName ipPoolName trafficType",
        fixed="fabricId virtualNetworkName ipPoolName vlanName vlanId poolType",
        refers={"virtualNetworkName": _NETWORK, "ipPoolName": "reservations.name"},
        most=20,
        prepare=_prepare_gateway,
        release=_release_vlan,
        list_targets=_list_members,
    ),
    ObjectTable(
        name="fabricDevices",
        path=f"{_SDA}/fabricDevices",
        style=TableStyle.LIST,
        shape=define(
            "fabricId networkDeviceId",
            deviceRoles=[_ROLES],
            borderDeviceSettings=define(
                borderTypes=[("LAYER_2", "LAYER_3")],
                layer3Settings=define(
                    "localAutonomousSystemNumber",
                    numbers="borderPriority prependAutonomousSystemCount",
                    flags="isDefaultExit importExternalRoutes",
                ),
            ),
        ),
        key="networkDeviceId",
        required="fabricId networkDeviceId deviceRoles",
        fixed="fabricId networkDeviceId",
        scope="fabricId",
        refers={"networkDeviceId": "provisionDevices.networkDeviceId"},
        most=10,
        prepare=_prepare_device,
        release=_release_device,
        list_targets=_list_device,
    ),
    ObjectTable(
        name="ipTransits",
        path=f"{_SDA}/fabricDevices/layer3Handoffs/ipTransits",
        style=TableStyle.LIST,
        shape=define(
            "fabricId networkDeviceId transitNetworkId interfaceName virtualNetworkName externalConnectivityIpPoolName "
            "localIpAddress remoteIpAddress localIpv6Address remoteIpv6Address",
            numbers="vlanId tcpMssAdjustment",
        ),
        key="networkDeviceId interfaceName vlanId",
        required="fabricId networkDeviceId transitNetworkId interfaceName virtualNetworkName vlanId",
        fixed="fabricId networkDeviceId transitNetworkId interfaceName virtualNetworkName vlanId",
        scope="fabricId",
        refers={**_ON_DEVICE, "transitNetworkId": "transitNetworks.id", "virtualNetworkName": _NETWORK},
        most=20,
        prepare=_prepare_handoff,
        list_targets=_list_device,
    ),
    ObjectTable(
        name="sdaTransits",
        path=f"{_SDA}/fabricDevices/layer3Handoffs/sdaTransits",
        style=TableStyle.CUSTOM,
        shape=define(
            "fabricId networkDeviceId transitNetworkId",
            numbers="affinityIdPrime affinityIdDecider",
            flags="connectedToInternet isMulticastOverTransitEnabled",
        ),
        key="networkDeviceId",
        required="fabricId networkDeviceId transitNetworkId",
        secrets="id",
        scope="fabricId",
        refers={**_ON_DEVICE, "transitNetworkId": "transitNetworks.id"},
        defaults={"connectedToInternet": False, "isMulticastOverTransitEnabled": False},
        prepare=partial(_require_border, "LAYER_3"),
        list_targets=_list_device,
    ),
    ObjectTable(
        name="layer2Handoffs",
        path=f"{_SDA}/fabricDevices/layer2Handoffs",
        style=TableStyle.LIST,
        shape=define("fabricId networkDeviceId interfaceName", numbers="internalVlanId externalVlanId"),
        key="networkDeviceId interfaceName internalVlanId",
        required="fabricId networkDeviceId interfaceName internalVlanId externalVlanId",
        is_editable=False,
        scope="fabricId",
        refers=_ON_DEVICE,
        prepare=partial(_require_border, "LAYER_2"),
        list_targets=_list_device,
    ),
    ObjectTable(
        name="portAssignments",
        path=f"{_SDA}/portAssignments",
        style=TableStyle.LIST,
        shape=define(
            "fabricId networkDeviceId interfaceName interfaceDescription dataVlanName voiceVlanName securityGroupName "
            "scalableGroupName allowedVlanRanges",
            numbers="nativeVlanId",
            authenticateTemplateName=_AUTHENTICATION,
            connectedDeviceType=(
                "USER_DEVICE",
                "ACCESS_POINT",
                "TRUNKING_DEVICE",
                "AUTHENTICATOR_SWITCH",
                "SUPPLICANT_BASED_EXTENDED_NODE",
            ),
        ),
        key="networkDeviceId interfaceName",
        required="fabricId networkDeviceId interfaceName connectedDeviceType",
        fixed="fabricId networkDeviceId interfaceName",
        refers=_ON_DEVICE,
        defaults={"authenticateTemplateName": "No Authentication"},
        most=400,
        prepare=_prepare_port,
        list_targets=_list_device,
    ),
    ObjectTable(
        name="portChannels",
        path=f"{_SDA}/portChannels",
        style=TableStyle.LIST,
        shape=define(
            "fabricId networkDeviceId description portChannelName allowedVlanRanges",
            numbers="nativeVlanId",
            lists="interfaceNames",
            connectedDeviceType=("TRUNK", "EXTENDED_NODE"),
            protocol=("ON", "LACP", "PAGP"),
        ),
        key="networkDeviceId interfaceNames",
        required="fabricId networkDeviceId interfaceNames connectedDeviceType",
        fixed="fabricId networkDeviceId protocol",
        refers=_ON_DEVICE,
        prepare=_prepare_channel,
        list_targets=_list_device,
    ),
    ObjectTable(
        name="extranetPolicies",
        path=f"{_SDA}/extranetPolicies",
        style=TableStyle.LIST,
        shape=define("extranetPolicyName providerVirtualNetworkName", lists="fabricIds subscriberVirtualNetworkNames"),
        key="extranetPolicyName",
        required="extranetPolicyName providerVirtualNetworkName subscriberVirtualNetworkNames",
        fixed="extranetPolicyName providerVirtualNetworkName",
        refers={
            "providerVirtualNetworkName": _NETWORK,
            "subscriberVirtualNetworkNames": _NETWORK,
            "fabricIds": "fabricSites.id",
        },
        defaults={"fabricIds": []},
    ),
)
_BY_NAME: Final = {table.name: table for table in TABLES}
_SDA_TRANSITS: Final = _BY_NAME["sdaTransits"]


def _list_networks(call: ApiCall) -> Record:
    networks = call.filter(call.store.select("layer3VirtualNetworks"), "virtualNetworkName anchoredSiteId")
    fabric_id = call.query.get("fabricId")
    return call.reply_page([network for network in networks if not fabric_id or fabric_id in network["fabricIds"]])


def _list_profiles(call: ApiCall) -> Record:
    if call.is_set("isGlobalAuthenticationProfile"):
        return wrap(
            call.filter(call.store.select("authenticationProfiles", fabricId=None), "authenticationProfileName")
        )
    return list_objects(_BY_NAME["authenticationProfiles"], call)


def _update_profiles(call: ApiCall) -> Callable[[], object]:
    return save_objects(_BY_NAME["authenticationProfiles"], "id", call)


def _update_transits(call: ApiCall) -> Callable[[], object]:
    """Validate a request that updates SD-Access transit handoffs, and return the function that saves them.

    The request has no ids, so each handoff is found by its device.
    """
    for item in call.body:
        for old in call.store.select("sdaTransits", networkDeviceId=item.get("networkDeviceId")):
            item["id"] = old["id"]
    return save_objects(_SDA_TRANSITS, "id", call)


ROUTES: Final = (
    Route("GET", _SDA_TRANSITS.path, partial(list_objects, _SDA_TRANSITS)),
    Route("POST", _SDA_TRANSITS.path, partial(save_objects, _SDA_TRANSITS, ""), [_SDA_TRANSITS.shape]),
    Route("PUT", _SDA_TRANSITS.path, _update_transits, [_SDA_TRANSITS.shape]),
    Route("GET", f"{_SDA}/layer3VirtualNetworks", _list_networks),
    Route("GET", f"{_SDA}/authenticationProfiles", _list_profiles),
    Route("PUT", f"{_SDA}/authenticationProfiles", _update_profiles, [_BY_NAME["authenticationProfiles"].shape]),
    *(
        Route("DELETE", _BY_NAME[name].path, partial(delete_selected, _BY_NAME[name]))
        for name in ("fabricDevices", "ipTransits", "sdaTransits", "layer2Handoffs", "portAssignments", "portChannels")
    ),
)
