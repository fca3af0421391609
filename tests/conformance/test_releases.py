"""The facts, every table row and every project against the YANG of each release, with a platform's own deviations."""

import os
import re
from contextlib import closing
from copy import deepcopy
from functools import cache
from pathlib import Path

import pytest

from gitops_ctl.devices.drivers.iosxe.config.facts import FACTS_FILE, PLATFORMS, find_platform
from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES, Profile
from gitops_ctl.devices.drivers.iosxe.config.validation.addresses import MANAGEMENT_PORT, check_routed_ports
from gitops_ctl.devices.selftest.rows.cases import generate_cases
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.documents.nac.resolve import resolve_project
from tests.support.devices.config.engine import render_configuration, validate_configuration
from tests.support.devices.config.table_rows import NOT_SHOWN, find_prerequisites, matches
from tests.support.devices.config.worker import find_condition, run_with_worker
from tools.conformance.apply import JUDGED_PROFILE
from tools.conformance.libyang import LibyangValidator
from tools.conformance.row_checks import check_alone, check_on_device
from tools.conformance.validated_datastore import ValidatedDatastore
from tools.conformance.yang_copies import copy_for_libyang, find_platform_modules
from tools.yang.facts import build_facts
from tools.yang.module_sets import FILE_NAMES
from tools.yang.releases import READ_RELEASES, find_release_directories

YANG = Path(os.environ.get("GITOPS_CTL_YANG_RELEASES", "GITOPS_CTL_YANG_RELEASES is not set"))
NAC = Path(os.environ.get("GITOPS_CTL_NAC", "GITOPS_CTL_NAC is not set"))
HOUR_S = 3600
ROUTER = ("17.18", "C8000V")
"""Each profile costs most of a minute, so the other routers are left to the mark `soak`."""
PROFILES = [
    pytest.param(
        Profile(release, platform),
        id=f"{release}-{platform}",
        marks=() if platform == "C9000" or (release, platform) == ROUTER else pytest.mark.soak,
    )
    for release in READ_RELEASES
    for platform in PLATFORMS
]


@pytest.fixture(scope="module", params=PROFILES)
def profile(request):
    return request.param


@pytest.fixture(scope="module")
def validator(profile):
    modules = find_platform_modules(find_release_directories(YANG)[profile.release], profile.platform)
    with closing(LibyangValidator(copy_for_libyang(modules))) as made:
        yield made


def test_the_facts_are_those_of_the_modules():
    content, problems = build_facts(YANG)
    assert problems == []
    assert content == FACTS_FILE.read_bytes(), "run python -m tools.yang.facts RELEASES_DIR"


def test_each_published_hello_shows_its_platform():
    hellos = {
        file: platform
        for platform, names in FILE_NAMES.items()
        for name in names
        for file in YANG.glob(f"*/capability-{name}.xml")
    }
    assert len(hellos) >= len(READ_RELEASES) * len(PLATFORMS)
    for file, platform in hellos.items():
        capabilities = re.findall("<capability>(.*?)<", file.read_text().replace("&amp;", "&"), re.DOTALL)
        assert find_platform(capabilities) == platform, file


@cache
def list_imported_rows(key):
    """test_rows.py imports these."""
    return {case.name for case in generate_cases(key, find_prerequisites, JUDGED_PROFILE)}


@pytest.fixture(scope="module")
def cases(profile):
    return [(key, case) for key in TABLES.keys for case in generate_cases(key, find_prerequisites, profile)]


def test_every_row_that_a_profile_takes_is_valid_for_it(cases, validator):
    """Without `must` and `when`: the prerequisites of the rows are those of the release that test_rows.py loads."""
    failures = [
        f"{row}: {check}: {why}"
        for key, case in cases
        for row, check, why in check_alone(
            case, validator.find_node_error, imports=case.name not in list_imported_rows(key)
        )
        if not any(check == listed and matches(row, pattern) for pattern, listed in NOT_SHOWN)
    ]
    print(f"{len(cases)} row cases")
    assert not failures, "\n".join(failures)


@pytest.mark.timeout(1200)
def test_every_row_is_applied_and_removed_with_the_nodes_of_its_profile(cases, validator):
    datastore = ValidatedDatastore(validator)
    usable = [case for _, case in cases if not case.problem]

    failures = [f"{row}: {why}" for case in usable for row, _, why in check_on_device([case], datastore)]

    assert usable
    assert not failures, "\n".join(failures)


def list_devices():
    """A project is a directory with `data/`, or one file of examples."""
    roots = [(path.parent, "data") for path in NAC.glob("*/data")]
    roots += [(path.parent, path.name) for path in (*NAC.glob("*/*.yaml"), *NAC.glob("*/*/nac.yaml"))]
    return [
        pytest.param(device, id=f"{directory.name}-{root.partition('.')[0]}-{device.name}")
        for directory, root in sorted(roots)
        for device in resolve_project(DirectoryFiles(directory), root).devices
    ]


@pytest.fixture(params=list_devices())
def device(request):
    return request.param


def list_errors(device, profile):
    diagnostics = validate_configuration(device.configuration, release=profile.release, platform=profile.platform)
    return [diagnostic for diagnostic in diagnostics if diagnostic.severity == "error"]


def render_xml(device, profile):
    """The XML holds no state of the device, so the ports that `check` names and the management port are made routed."""
    configuration = deepcopy(device.configuration)
    named = {warning.pointer for warning in check_routed_ports(configuration, profile)}
    for position, port in enumerate(configuration.get("interfaces", {}).get("ethernets", ())):
        is_management = profile.platform == "C9000" and port["id"] == MANAGEMENT_PORT
        if is_management or f"/interfaces/ethernets/{position}/ipv4/address" in named:
            port["switchport"] = {"enable": False}
    rendered = render_configuration(configuration, release=profile.release, platform=profile.platform)
    return build_xml(rendered, redact=False)


def test_a_project_is_valid_or_its_key_is_refused(profile, validator, device):
    if not (errors := list_errors(device, profile)):
        assert validator.find_error(render_xml(device, profile)) is None
        return
    for error in errors:
        assert error.pointer.strip("/0123456789").rpartition("/")[2] in error.message
        assert device.find_origin(error.pointer).line
    if not list_errors(device, Profile()):
        assert validator.find_error(render_xml(device, Profile())), "the release takes what was refused"


async def declare_with_consent(rig, inline):
    await rig.declare(inline, driftDetectInterval="30m")
    status = await rig.wait_for(lambda _: True)
    plan = status.get("plan", {})
    consents = [
        {"type": kind, "digest": plan["digest"], "signer": "approver"} for kind in plan.get("consentsNeeded", ())
    ]
    await rig.grant(consents=consents)


def test_a_project_is_written_once_and_removed_whole(profile, device, tmp_path):
    errors = list_errors(device, profile)

    async def scenario(rig):
        # Some projects give GigabitEthernet0/0 another address, so the switch is reached out of band.
        rig.switch.platform, rig.switch.management = profile.platform, None
        rig.switch.edit(f"<version>{profile.release}</version>")
        first = rig.read_xml()
        await declare_with_consent(rig, device.configuration)
        if errors:
            status = await rig.wait_for_reason("ConfigurationInvalid")
            assert errors[0].pointer in find_condition(status).message
            assert rig.count_writes() == 0
            return
        status = await rig.wait_for_reason("InSync", within_s=600)
        assert (status["deviceRelease"], status["devicePlatform"]) == (profile.release, profile.platform)
        assert rig.switch.requests.count("save-config") == (rig.read_xml() != first)
        writes = rig.count_writes()
        await rig.clock.sleep(6 * HOUR_S)
        assert (rig.count_writes(), (await rig.read_status())["phase"]) == (writes, "InSync")

        await declare_with_consent(rig, {})
        await rig.wait_for_reason("InSync", within_s=600)
        assert rig.read_xml() == first

    run_with_worker(tmp_path, scenario)
