"""The two judges on Cisco's YANG modules; see docs/develop/conformance.md."""

import os
from pathlib import Path

import pytest

from tools.conformance.libyang import LibyangValidator
from tools.conformance.netconfd import Netconfd
from tools.conformance.yang_copies import copy_for_libyang, copy_for_netconfd, find_modules


@pytest.fixture(scope="session")
def yang_modules():
    if not os.environ.get("GITOPS_CTL_YANG"):
        pytest.fail("GITOPS_CTL_YANG is not set: run make conformance YANG=DIR NAC=DIR", pytrace=False)
    return find_modules(Path(os.environ["GITOPS_CTL_YANG"]))


@pytest.fixture(scope="session")
def libyang(yang_modules):
    return LibyangValidator(copy_for_libyang(yang_modules))


@pytest.fixture(scope="session")
def candidate_server(yang_modules):
    with Netconfd(copy_for_netconfd(yang_modules), "candidate") as server:
        yield server


@pytest.fixture(scope="session")
def running_server(yang_modules):
    with Netconfd(copy_for_netconfd(yang_modules), "running") as server:
        yield server


@pytest.fixture
def netconfd(candidate_server):
    """An empty device with a candidate datastore and confirmed commit."""
    candidate_server.reset()
    return candidate_server


@pytest.fixture
def netconfd_running(running_server):
    """An empty device with a writable running datastore and no candidate."""
    running_server.reset()
    return running_server
