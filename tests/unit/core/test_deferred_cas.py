"""A TLS context that is created while the system's CAs are deferred verifies as any other."""

import ssl
import subprocess
import sys

import pytest

from gitops_ctl.core.system.deferred_cas import defer_system_cas
from tests.support.kube.pki import a_certificate


@pytest.fixture(autouse=True)
def _one_system_ca(tmp_path, monkeypatch):
    (tmp_path / "ca.pem").write_bytes(a_certificate("ca")[0])
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "ca.pem"))


def count_certificates(context):
    return context.cert_store_stats()["x509"]


def test_the_cas_are_loaded_for_the_first_connection():
    with defer_system_cas():
        context = ssl.create_default_context()
    assert count_certificates(context) == 0

    context.wrap_bio(ssl.MemoryBIO(), ssl.MemoryBIO(), server_hostname="example.net")

    assert count_certificates(context) == 1
    assert context.verify_mode == ssl.CERT_REQUIRED
    assert context.check_hostname


def test_a_context_after_the_block_has_the_cas_at_once():
    with defer_system_cas():
        pass

    assert count_certificates(ssl.create_default_context()) == 1


def test_importing_the_kubernetes_client_loads_no_ca():
    script = (
        "import gc, ssl, gitops_ctl.kube.client\n"
        "print(sum(item.cert_store_stats()['x509'] for item in gc.get_objects() if ssl.SSLContext in type(item).__mro__))"
    )
    assert subprocess.check_output([sys.executable, "-c", script], text=True).strip() == "0"
