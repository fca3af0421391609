"""Drivers from other packages, and the kinds of configuration beside each other."""

import json

import pytest

from gitops_ctl.api.names import ENV_DRIVERS
from gitops_ctl.app.domains import iosxe as domain
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.sandbox.child import build_environment
from gitops_ctl.devices.config.validation.documents import check_config
from gitops_ctl.devices.drivers import registry
from gitops_ctl.documents.loader import load
from gitops_ctl.documents.rules.set_rules import validate_set
from gitops_ctl.git.source.checks.child_limits import CHECK_VARIABLES
from tests.support.devices.config.worker import run_with_worker
from tests.support.devices.drivers.example import driver as example


@pytest.fixture(autouse=True)
def installed_driver(tmp_path, monkeypatch):
    """Put a distribution with the example driver on the path, as pip would."""
    metadata = tmp_path / "packages/example_driver-1.0.dist-info"
    metadata.mkdir(parents=True)
    (metadata / "METADATA").write_text("Metadata-Version: 2.1\nName: example-driver\nVersion: 1.0\n")
    lines = (f"{name} = {example.__name__}:DRIVER" for name in ("example", "XE"))
    (metadata / "entry_points.txt").write_text("\n".join(("[gitops_ctl.drivers]", *lines)))
    monkeypatch.syspath_prepend(metadata.parent)


def build_document(kind, inline, **spec):
    spec = {"deviceRef": {"name": "one"}, "source": {"inline": inline}, **spec}
    obj = {"apiVersion": "config.cisco.vk/v1alpha1", "kind": kind, "metadata": {"name": "one"}, "spec": spec}
    return load(json.dumps(obj).encode(), file=f"{kind}.yaml").documents[0]


def test_an_installed_driver_counts_only_once_it_is_enabled(monkeypatch, tmp_path):
    document = build_document("DeviceConfig", {"system": {"hostname": "one"}}, driver="example")
    assert (registry.find_driver("example"), [item.pointer for item in check_config(document)]) == (
        None,
        ["/spec/driver"],
    )
    monkeypatch.setenv(ENV_DRIVERS, " Example, xe")
    assert (registry.find_driver("example"), list(check_config(document))) == (example.DRIVER, [])
    assert registry.find_driver("XE").name == "XE"
    assert build_environment(tmp_path, CHECK_VARIABLES)[ENV_DRIVERS] == " Example, xe"
    assert ENV_DRIVERS not in build_environment(tmp_path)


def test_an_enabled_driver_that_is_not_installed_is_refused(monkeypatch):
    monkeypatch.setenv(ENV_DRIVERS, "exampel")
    with pytest.raises(Refused, match="EXAMPEL"):
        registry.list_drivers("config")


def test_a_built_in_driver_takes_only_its_own_kind():
    document = build_document("DeviceConfig", {"hostname": "one"}, driver="XR")
    assert [item.pointer for item in check_config(document)] == ["/spec/driver"]


@pytest.mark.ci
def test_a_worker_without_the_driver_says_so_and_sends_nothing(monkeypatch, tmp_path):
    async def scenario(rig):
        monkeypatch.delenv(ENV_DRIVERS)
        await rig.declare({"system": {"hostname": "one"}})
        await rig.wait_for_reason("DriverNotEnabled")
        assert rig.count_writes() == 0

    monkeypatch.setenv(ENV_DRIVERS, "example")
    run_with_worker(tmp_path, scenario, driver="example")


def test_configurations_of_two_kinds_cannot_have_one_name():
    domain.register()
    documents = [build_document("IOSXRConfig", {"hostname": "one"}), build_document("IOSXEConfig", {"cdp": {}})]
    found = validate_set(documents, namespace="campus", for_sync=True)
    assert [(item.file, item.pointer) for item in found] == [("IOSXRConfig.yaml", "/metadata/name")]
