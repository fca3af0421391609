"""The simulated Catalyst Center's wireless API: SSIDs, profiles, and the provisioning of wireless controllers."""

from collections.abc import Callable
from functools import partial
from typing import Final

from gitops_ctl.lab.simulators.controllers.catalyst_center.design import Record, require
from gitops_ctl.lab.simulators.controllers.catalyst_center.routes import ApiCall, Route, select_page, wrap
from gitops_ctl.lab.simulators.controllers.catalyst_center.shapes import define, list_values
from gitops_ctl.lab.simulators.controllers.catalyst_center.store import V1, ObjectTable, SimulatedObjects, TableStyle

_PROTECTION: Final = ("OPTIONAL", "DISABLED", "REQUIRED")
_QUEUES: Final = ("PLATINUM", "SILVER", "GOLD", "BRONZE")
_SSID: Final = define(
    "ssid profileName passphrase aclName externalAuthIpAddress openSsid policyProfileName",
    numbers="basicServiceSetClientIdleTimeout cckmTsfTolerance clientExclusionTimeout clientRateLimit sessionTimeOut "
    "sleepingClientTimeout",
    flags="aaaOverride basicServiceSetMaxIdleEnable clientExclusionEnable coverageHoleDetectionEnable "
    "directedMulticastServiceEnable fastTransitionOverTheDistributedSystemEnable ghz6PolicyClientSteering "
    "isApBeaconProtectionEnabled isAuthKey8021x isAuthKey8021xPlusFT isAuthKey8021x_SHA256 isAuthKeyEasyPSK "
    "isAuthKeyOWE isAuthKeyPSK isAuthKeyPSKPlusFT isAuthKeyPSKSHA256 isAuthKeySae isAuthKeySaeExt "
    "isAuthKeySaeExtPlusFT isAuthKeySaePlusFT isAuthKeySuiteB1921x isAuthKeySuiteB1x isBroadcastSSID isCckmEnabled "
    "isEnabled isFastLaneEnabled isHex isMacFilteringEnabled isPosturingEnabled isRandomMacFilterEnabled "
    "isRadiusProfilingEnabled neighborListEnable rsnCipherSuiteCcmp128 rsnCipherSuiteCcmp256 rsnCipherSuiteGcmp128 "
    "rsnCipherSuiteGcmp256 sessionTimeOutEnable sleepingClientEnable webPassthrough wlanBandSelectEnable",
    lists="acctServers authServers nasOptions",
    authType=(
        *(f"{version}_{kind}" for version in ("WPA2", "WPA3", "WPA2_WPA3") for kind in ("ENTERPRISE", "PERSONAL")),
        "OPEN",
        "OPEN-SECURED",
    ),
    authServer=("auth_ise", "auth_external", "auth_internal"),
    egressQos=_QUEUES,
    ingressQos=tuple(f"{queue}-UP" for queue in _QUEUES),
    ghz24Policy=("dot11-bg-only", "dot11-g-only"),
    ssidRadioType=(
        "Triple band operation(2.4GHz, 5GHz and 6GHz)",
        *(f"{band}GHz only" for band in ("2.4", "5", "6")),
        *(f"{bands} GHz" for bands in ("2.4 and 5", "2.4 and 6", "5 and 6")),
    ),
    wlanType=("Enterprise", "Guest"),
    l3AuthType=("open", "web_auth"),
    fastTransition=("ADAPTIVE", "ENABLE", "DISABLE"),
    managementFrameProtectionClientprotection=_PROTECTION,
    protectedManagementFrame=_PROTECTION,
    multiPSKSettings=[define("passphrase", numbers="priority", passphraseType=("ASCII", "HEX"))],
)
_RADIO: Final = define(
    "radioChannels dataRates mandatoryDataRates",
    numbers="powerThresholdV1 minPowerLevel maxPowerLevel maxRadioClients customRxSopThreshold",
    parentProfile=("HIGH", "TYPICAL", "LOW", "CUSTOM"),
    rxSopThreshold=("HIGH", "MEDIUM", "LOW", "AUTO", "CUSTOM"),
    coverageHoleDetectionProperties=dict,
    spatialReuseProperties=dict,
)
_BANDS: Final = {
    "radioTypeBProperties": _RADIO,
    "radioTypeAProperties": _RADIO
    | define(
        channelWidth=("20", "40", "80", "160", "best"),
        flags="preamblePuncture zeroWaitDfsEnable",
        fraProperties=dict,
        fraPropertiesA=dict,
    ),
    "radioType6GHzProperties": _RADIO
    | define(
        parentProfile=("CUSTOM",),
        discoveryFrames6GHz=("None", "Broadcast Probe Response", "FILS Discovery"),
        numbers="minDbsWidth maxDbsWidth broadcastProbeResponseInterval",
        flags="preamblePuncture enableStandardPowerService pscEnforcingEnabled",
        fraProperties=dict,
        fraPropertiesC=dict,
        multiBssidProperties=dict,
    ),
}
_RF_FLAGS: Final = "defaultRfProfile enableRadioTypeA enableRadioTypeB enableRadioType6GHz"
_DOT11BE_FLAGS: Final = "ofdmaDownLink ofdmaUpLink muMimoDownLink muMimoUpLink ofdmaMultiRu"


def _prepare_ssid(store: SimulatedObjects, ssid: Record, old: Record | None) -> None:
    require(old or ssid["siteId"] == store.design.root_id, "An SSID is created at Global")
    require("PERSONAL" not in ssid["authType"] or ssid.get("passphrase"), "A personal SSID needs its passphrase")
    ssid.setdefault("profileName", f"{ssid['ssid']}_profile")
    ssid.setdefault("policyProfileName", ssid["profileName"])


def _prepare_profile(store: SimulatedObjects, profile: Record, old: Record | None) -> None:
    for details in profile["ssidDetails"]:
        ssid = store.get("ssids", ssid=details.get("ssidName"))
        details.setdefault("wlanProfileName", ssid["profileName"])
        details.setdefault("policyProfileName", ssid["policyProfileName"])
        if not details.setdefault("enableFabric", False) and "vlanGroupName" not in details:
            details.setdefault("interfaceName", "management")
    # Replies are not in the order of the request (CHANGELOG.md of the Terraform provider, 0.2.9).
    profile["ssidDetails"].reverse()


TABLES: Final = (
    ObjectTable(
        name="ssids",
        path=f"{V1}/sites/{{siteId}}/wirelessSettings/ssids",
        style=TableStyle.ID_IN_PATH,
        key="ssid",
        required="ssid authType wlanType",
        shape=_SSID,
        fixed="ssid wlanType",
        secrets="passphrase siteId",
        defaults={"isEnabled": True, "isBroadcastSSID": True, "sessionTimeOut": 1800, "clientExclusionTimeout": 180},
        prepare=_prepare_ssid,
    ),
    ObjectTable(
        name="rfProfiles",
        path=f"{V1}/wirelessSettings/rfProfiles",
        style=TableStyle.ID_IN_PATH,
        key="rfProfileName",
        required=f"rfProfileName {_RF_FLAGS}",
        shape=define("rfProfileName", flags=_RF_FLAGS) | _BANDS,
        defaults={"enableCustom": True},
        built_in=tuple({"rfProfileName": name, "enableCustom": False} for name in ("HIGH", "TYPICAL", "LOW")),
    ),
    ObjectTable(
        name="interfaces",
        path=f"{V1}/wirelessSettings/interfaces",
        style=TableStyle.ID_IN_PATH,
        key="interfaceName",
        required="interfaceName vlanId",
        shape=define("interfaceName", numbers="vlanId"),
    ),
    ObjectTable(
        name="dot11beProfiles",
        path=f"{V1}/wirelessSettings/dot11beProfiles",
        style=TableStyle.ID_IN_PATH,
        key="profileName",
        required="profileName",
        shape=define("profileName", flags=_DOT11BE_FLAGS),
        defaults={"default": False}
        | {flag: flag.endswith("Link") and "ofdma" in flag for flag in _DOT11BE_FLAGS.split()},
    ),
    ObjectTable(
        name="powerProfiles",
        path=f"{V1}/wirelessSettings/powerProfiles",
        style=TableStyle.ID_IN_PATH,
        key="profileName",
        required="profileName",
        shape=define(
            "profileName description",
            rules=[
                define(
                    "interfaceId parameterValue",
                    interfaceType=("ETHERNET", "RADIO", "USB"),
                    parameterType=("SPEED", "SPATIALSTREAM", "STATE"),
                )
            ],
        ),
    ),
    ObjectTable(
        name="apProfiles",
        path=f"{V1}/wirelessSettings/apProfiles",
        style=TableStyle.ID_IN_PATH,
        key="apProfileName",
        required="apProfileName",
        shape=define(
            "apProfileName description apPowerProfileName countryCode",
            timeZone=("Not Configured", "Controller", "Delta from Controller"),
            numbers="clientLimit timeZoneOffsetHour timeZoneOffsetMinutes",
            flags="awipsEnabled awipsForensicEnabled meshEnabled pmfDenialEnabled remoteWorkerEnabled",
            calendarPowerProfiles=dict,
            managementSetting=dict,
            meshSetting=dict,
            rogueDetectionSetting=dict,
        ),
        secrets="dot1xPassword managementPassword managementEnablePassword",
        refers={"apPowerProfileName": "powerProfiles.profileName"},
    ),
    ObjectTable(
        name="wirelessProfiles",
        path=f"{V1}/wirelessProfiles",
        style=TableStyle.ID_IN_PATH,
        key="wirelessProfileName",
        required="wirelessProfileName",
        shape=define(
            "wirelessProfileName",
            lists="additionalInterfaces",
            apZones=[define("apZoneName rfProfileName", lists="ssids")],
            ssidDetails=[
                define(
                    "ssidName wlanProfileName policyProfileName interfaceName vlanGroupName anchorGroupName "
                    "dot11beProfileId",
                    flags="enableFabric",
                    flexConnect=define(numbers="localToVlan", flags="enableFlexConnect"),
                )
            ],
        ),
        refers={
            "ssidDetails.ssidName": "ssids.ssid",
            "ssidDetails.dot11beProfileId": "dot11beProfiles.id",
            "apZones.rfProfileName": "rfProfiles.rfProfileName",
            "additionalInterfaces": "interfaces.interfaceName",
        },
        defaults={"ssidDetails": [], "additionalInterfaces": [], "apZones": []},
        prepare=_prepare_profile,
    ),
    ObjectTable(name="apLocations", key="deviceId", refers={"primary": "sites.id", "secondary": "sites.id"}),
    ObjectTable(name="vlanToSsids", key="fabricId", refers={"vlans.ssidDetails.name": "ssids.ssid"}),
)


def _assign_locations(call: ApiCall) -> Callable[[], object]:
    device = {"deviceId": call.find("devices")["id"]}
    sites = {rank: call.body.get(f"{rank}ManagedAPLocationsSiteIds") for rank in ("primary", "secondary")}
    return partial(call.store.replace, "apLocations", device | sites)


def _list_locations(rank: str, call: ApiCall) -> Record:
    identifiers = list_values(call.store.select("apLocations", deviceId=call.find("devices")["id"]), rank)
    sites = select_page(call.path, call.query, [call.store.design.sites[identifier] for identifier in identifiers])
    return wrap(
        {"managedApLocations": [{"siteId": s["id"], "siteNameHierarchy": s.get("nameHierarchy")} for s in sites]}
    )


def _provision_controller(call: ApiCall) -> Callable[[], object]:
    store = call.store
    device = call.find("devices")

    def provision() -> None:
        require(device.get("siteId"), "The controller is not assigned to a site")
        require(store.select("apLocations", deviceId=device["id"]), "The controller manages no location")
        store.replace("provisionDevices", {"networkDeviceId": device["id"], "siteId": device["siteId"]})

    return provision


def _map_ssids(call: ApiCall) -> Callable[[], object]:
    """Return the function that replaces the SSIDs of the fabric VLANs that the request names. Others keep theirs."""
    store = call.store
    fabric = {"fabricId": call.find("fabricSites")["id"]}

    def change() -> None:
        for vlan in call.body:
            store.get("anycastGateways", **fabric, vlanName=vlan.get("vlanName"), isWirelessPool=True)
        vlans = {vlan["vlanName"]: vlan for vlan in (*_list_mappings(call), *call.body)}
        store.replace("vlanToSsids", {**fabric, "vlans": list(vlans.values())})

    return change


def _list_mappings(call: ApiCall) -> list[Record]:
    return list_values(call.store.select("vlanToSsids", fabricId=call.find("fabricSites")["id"]), "vlans")


_MAPPINGS: Final = f"{V1}/sda/fabrics/{{id}}/vlanToSsids"
_CONTROLLER: Final = f"{V1}/wirelessControllers/{{id}}"
_LOCATIONS: Final = define(lists="primaryManagedAPLocationsSiteIds secondaryManagedAPLocationsSiteIds")
_PROVISIONING: Final = define(
    "apAuthorizationListName",
    flags="skipApProvision authorizeMeshAndNonMeshAccessPoints",
    interfaces=[
        define(
            "interfaceName interfaceIPAddress interfaceGateway", numbers="vlanId interfaceNetmaskInCIDR lagOrPortNumber"
        )
    ],
    rollingApUpgrade=define(numbers="apRebootPercentage", flags="enableRollingApUpgrade"),
)
ROUTES: Final = (
    Route("GET", _MAPPINGS, lambda call: call.reply_page(_list_mappings(call))),
    Route("PUT", _MAPPINGS, _map_ssids, [define("vlanName", ssidDetails=[define("name securityGroupTag")])]),
    Route("POST", f"{_CONTROLLER}/assignManagedApLocations", _assign_locations, _LOCATIONS),
    Route("GET", f"{_CONTROLLER}/primaryManagedApLocations", partial(_list_locations, "primary")),
    Route("GET", f"{_CONTROLLER}/secondaryManagedApLocations", partial(_list_locations, "secondary")),
    Route("POST", f"{_CONTROLLER}/provision", _provision_controller, _PROVISIONING),
)
