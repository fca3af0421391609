"""The two judges on the unified models of IOS-XR; see docs/develop/conformance.md."""

import os
from pathlib import Path

import pytest

from tools.conformance.iosxr import XrNetconfd, find_xr_modules
from tools.conformance.libyang import LibyangValidator
from tools.conformance.yang_copies import copy_xr_for_netconfd


@pytest.fixture(scope="session")
def yang_modules():
    if not os.environ.get("GITOPS_CTL_YANG_XR"):
        pytest.fail("GITOPS_CTL_YANG_XR is not set: run make conformance YANG_XR=DIR NAC_XR=DIR", pytrace=False)
    return find_xr_modules(Path(os.environ["GITOPS_CTL_YANG_XR"]))


@pytest.fixture(scope="session")
def libyang(yang_modules):
    return LibyangValidator(yang_modules)


@pytest.fixture(scope="session")
def candidate_server(yang_modules):
    """The fixture `netconfd` is this server, emptied."""
    with XrNetconfd(copy_xr_for_netconfd(yang_modules), "candidate") as server:
        yield server


@pytest.fixture(scope="session")
def running_server(yang_modules):
    with XrNetconfd(copy_xr_for_netconfd(yang_modules), "running") as server:
        yield server
