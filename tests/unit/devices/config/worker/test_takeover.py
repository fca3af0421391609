"""What an object knows of its device after a rename, and what a consent to a first write covers."""

from dataclasses import replace

import pytest
from lxml import etree

from gitops_ctl.api.cisco.iosxe_config_status import GrantedConsent
from gitops_ctl.api.names import ANNOTATION_TAKES_OVER
from gitops_ctl.devices.config.authorization import cover_first_write
from gitops_ctl.devices.config.cached import trim_config
from gitops_ctl.devices.config.explain.device_diff import compare_fleets
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.model import DeclaredConfig
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from tests.support.devices.config.configs import DIGEST, a_checked_config, a_config
from tests.support.devices.config.worker import COMMIT, DEVICE, build_vlans, run_with_worker

USER = {"aaa": {"usernames": [{"name": "backup", "secret": SECRET_PLACEHOLDER}]}}
SPEC = {
    "secretRefs": [{"pointer": "/aaa/usernames/0/secret", "name": "passwords", "key": "backup"}],
    "cli": [{"name": "alias", "content": "alias exec c show clock"}],
}
OPT_IN = {"allowUnconfirmedWrites": True}


@pytest.mark.ci
@pytest.mark.parametrize("is_gone", [False, True])
def test_a_renamed_object_sends_nothing_again_and_removes_what_the_former_one_wrote(tmp_path, is_gone):
    async def scenario(rig):
        await rig.store_secret(backup="tulip-one")
        await rig.declare(USER | build_vlans(10, 20), grant=OPT_IN, **SPEC)
        await rig.wait_for_reason("InSync")
        path, writes = f"{rig.configs}/{DEVICE}", rig.count_writes()
        old = await rig.admin.patch_merge(path, {"metadata": {"finalizers": ["example.net/hold"]}})
        await rig.admin.delete(path)
        if is_gone:
            await rig.admin.patch_merge(path, {"metadata": {"finalizers": None}})
        metadata = {"name": "new", "annotations": {ANNOTATION_TAKES_OVER: f"{DEVICE}/{old['metadata']['uid']}"}}
        new = {"apiVersion": old["apiVersion"], "kind": old["kind"], "metadata": metadata, "spec": old["spec"]}
        await rig.admin.create(rig.configs, new)
        await rig.grant(name="new", **OPT_IN)
        status = await rig.wait_for_reason("InSync", name="new")
        assert (status["ownership"], rig.count_writes()) == (old["status"]["ownership"], writes)
        await rig.declare(USER | build_vlans(10), name="new", grant=OPT_IN, **SPEC)
        await rig.wait_for_reason("InSync", name="new")
        assert "users-20" not in rig.read_xml()

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize("device", [DEVICE, "other"])
def test_a_rename_while_the_worker_is_down_keeps_the_record_for_the_same_chassis(tmp_path, device):
    async def scenario(rig):
        await rig.declare(build_vlans(10, 20))
        await rig.wait_for_reason("InSync")
        await rig.stop()
        await rig.add_switch("other")
        old = await rig.admin.get(f"{rig.configs}/{DEVICE}")
        await rig.admin.delete(f"{rig.configs}/{DEVICE}")
        new = a_config("new", metadata={"annotations": {ANNOTATION_TAKES_OVER: f"{DEVICE}/{old['metadata']['uid']}"}})
        await rig.admin.create(rig.configs, {**new, "spec": {**new["spec"], "deviceRef": {"name": device}}})
        rig.start()
        status = await rig.wait_for(lambda status: "lastDeviceCheck" in status, name="new")
        assert (status.get("ownership") == old["status"]["ownership"]) == (device == DEVICE)

    run_with_worker(tmp_path, scenario)


def test_another_object_with_the_former_name_is_not_taken_over(tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("InSync")
        new = a_config("new", metadata={"annotations": {ANNOTATION_TAKES_OVER: f"{DEVICE}/another-uid"}})
        await rig.admin.create(rig.configs, {**new, "spec": {**new["spec"], "deviceRef": {"name": DEVICE}}})
        assert "ownership" not in await rig.wait_for_reason("InSync", name="new")

    run_with_worker(tmp_path, scenario)


def test_the_record_of_another_chassis_is_not_taken_over(tmp_path):
    async def scenario(rig):
        rig.set_vlan(10, "only-here")
        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("InSync")
        other, uid = await rig.add_switch("other"), (await rig.admin.get(f"{rig.configs}/{DEVICE}"))["metadata"]["uid"]
        other.edit(etree.tostring(rig.switch.read().find("{*}vlan"), encoding="unicode"))
        other.save()
        metadata = {"annotations": {ANNOTATION_TAKES_OVER: f"{DEVICE}/{uid}"}}
        await rig.admin.create(rig.configs, a_config("other", vlan=20, metadata=metadata, driftPolicy="revert"))
        await rig.grant(name="other")
        await rig.wait_for_reason("InSync", name="other")
        assert [entry.text for entry in other.read().iterfind("{*}vlan/{*}vlan-list/*")] == ["10", "users-10", "20"]

    run_with_worker(tmp_path, scenario)


def test_a_renamed_object_is_compared_with_its_former_one():
    old = read_device_spec(a_config("old"), file="old.yaml")
    new = read_device_spec(a_config("new", metadata={"annotations": {ANNOTATION_TAKES_OVER: "old/1"}}), file="new.yaml")
    assert [(diff.name, diff.changes) for diff in compare_fleets([old], [new])] == [("new", ())]


@pytest.mark.parametrize(
    ("kind", "is_own_spec", "applied", "is_covered"),
    [
        ("ManagementChange", True, None, True),
        ("ManagementChange", True, COMMIT, False),
        ("ManagementChange", False, None, False),
        ("MassRemoval", True, None, False),
    ],
)
def test_a_consent_to_the_spec_covers_only_the_first_write(kind, is_own_spec, applied, is_covered):
    config = trim_config(a_checked_config(**({"lastAppliedCommit": applied} if applied else {})))
    consent = GrantedConsent(type=kind, digest=config.spec_digest)
    config = config if is_own_spec else replace(config, spec_digest="sha256:" + "b" * 64)
    (result,) = cover_first_write(DeclaredConfig(consents=(consent,)), config).consents
    assert (result.digest == DIGEST) is is_covered
