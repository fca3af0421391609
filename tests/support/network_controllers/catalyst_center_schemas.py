"""The request schemas in Cisco's SDK for Catalyst Center, found by method and path."""

import json
import re
from collections.abc import Iterable
from functools import cache
from importlib.resources import files
from typing import Any

import jsonschema

from gitops_ctl.lab.simulators.controllers.server import LoggedRequest

RELEASES = ("v2_3_7_9", "v3_1_3_0")
# Where the Terraform provider, which is used with real controllers, sends what the SDK does not describe.
PROVIDER_DEPARTURES = {
    "POST v1/siteprofile": {"(no schema)"},
    "PUT v1/siteprofile/x": {"(no schema)"},
    "PUT v1/sda/anycastGateways": {"autoGenerateVlanName"},
    "PUT v1/wirelessSettings/powerProfiles/x": {"rules.interfaceId"},
    "POST v1/tag/x/member": {"networkdevice", "template"},
    "POST v1/networkProfilesForSites/x/siteAssignments/bulk": {"items.(type)"},
    "POST v2/template-programmer/template/deploy": {"copyingConfig"},
    "PUT v1/authentication-policy-servers/x": {
        "ipAddress",
        "isIseEnabled",
        "role",
        "sharedSecret",
        "encryptionKey",
        "encryptionScheme",
        "messageKey",
        "retries.(type)",
        "timeoutSeconds.(type)",
        "ciscoIseDtos.description",
        "ciscoIseDtos.ipAddress",
        "ciscoIseDtos.subscriberName",
    },
    "POST v1/authentication-policy-servers": {"retries.(type)", "timeoutSeconds.(type)"},
}
_SDK = files("catalystcentersdk")
_MODULES = (
    "configuration_templates",
    "device_onboarding_pnp",
    "devices",
    "discovery",
    "fabric_wireless",
    "lan_automation",
    "network_settings",
    "sda",
    "site_design",
    "system_settings",
    "tag",
    "user_and_roles",
    "wireless",
)
_OPERATION = re.compile(r'"(jsd_\w+?)_v\d.*?e_url = (\(.*?\)|".*?"\n).*?_session\.(post|put)', re.DOTALL)


@cache
def _list_operations(release: str) -> list[tuple[str, str, str]]:
    """Return the method, the pattern of the path and the validator of each write, those with fewer variables first."""
    operations = []
    for module in _MODULES:
        for function in (_SDK / "api" / release / f"{module}.py").read_text().split("\n    def "):
            if "jsd_" in function and (match := _OPERATION.search(function)):
                path = re.sub(r"\{\w+\}", "[^/]+", "".join(re.findall(r'"(.*?)"', match[2])))
                operations.append((match[3].upper(), path, match[1]))
    return sorted(operations, key=lambda operation: operation[1].count("+"))


@cache
def find_schema(method: str, path: str, release: str = RELEASES[0]) -> Any:
    """Return the schema that the SDK checks such a request with, or None if it has none."""
    for other, pattern, validator in _list_operations(release):
        if other == method and re.fullmatch(pattern, path):
            source = (_SDK / "models" / "validators" / release / f"{validator}.py").read_text()
            return json.loads(
                re.split("\"\"\"|'''", source.partition("json.loads(")[2])[1].replace("\n" + " " * 16, "")
            )
    return None


def _close(schema: Any) -> Any:
    """The SDK's schemas allow any further member, so they would pass a misspelled one."""
    if "properties" in schema:
        members = {name: _close(member) for name, member in schema["properties"].items()}
        return {**schema, "properties": members, "additionalProperties": False}
    return {**schema, "items": _close(schema["items"])} if "items" in schema else schema


def list_objections(method: str, path: str, body: Any) -> list[str]:
    """Return where a body breaks the schema of every release, as JSON paths with the broken keyword or member."""
    results = []
    for release in RELEASES:
        if (schema := find_schema(method, path, release)) is not None:
            found = set()
            for error in jsonschema.Draft4Validator(_close(schema)).iter_errors(body):
                place = "".join(f"{step}." for step in error.path if isinstance(step, str))
                is_unknown = error.validator == "additionalProperties"
                names = (
                    error.instance.keys() - error.schema["properties"].keys()
                    if is_unknown
                    else [f"({error.validator})"]
                )
                found |= {place + name for name in names}
            results.append(found)
    return sorted(set.intersection(*results)) if results else ["(no schema)"]


def list_departures(requests: Iterable[LoggedRequest]) -> list[str]:
    """Return what in these requests neither the SDK nor the provider would send."""
    found = set()
    for request in requests:
        if request.body and request.is_mutation:
            name = f"{request.method} {re.sub(r'[-0-9a-f]{36}', 'x', request.path.partition('/api/')[2])}"
            objections = set(list_objections(request.method, request.path, json.loads(request.body)))
            found |= {f"{name}: {item}" for item in objections - PROVIDER_DEPARTURES.get(name, set())}
    return sorted(found)


_READ = re.compile(r'\n {12}limit\((.*?)\n(?: {12}\w|\n).*?e_url = (\(.*?\)|".*?"\n).*?_session\.get', re.DOTALL)


def list_page_limits(paths: Iterable[str]) -> dict[str, int]:
    """Return the largest number in the SDK's description of `limit`, for those paths that have one."""
    desired = {re.sub(r"\{\w+\}", "{}", path): path for path in paths}
    limits: dict[str, int] = {}
    for release in RELEASES:
        for module in _MODULES:
            for function in (_SDK / "api" / release / f"{module}.py").read_text().split("\n    def "):
                if (match := _READ.search(function)) and (numbers := re.findall(r"\d+", match[1])):
                    path = re.sub(r"\{\w+\}", "{}", "".join(re.findall(r'"(.*?)"', match[2])))
                    if path in desired:
                        limit = max(map(int, numbers))
                        limits[desired[path]] = min(limit, limits.get(desired[path], limit))
    return limits
