"""The TLS context of clients."""

import ssl

import pytest

from gitops_ctl.core.tls import PYTHON_FLAGS, build_client_context
from tests.support.core.repository.servers import Authority


@pytest.mark.parametrize("is_file", [False, True])
def test_a_bundle_replaces_the_cas_of_the_system_and_no_key_is_logged(monkeypatch, tmp_path, is_file):
    monkeypatch.setenv("SSLKEYLOGFILE", str(tmp_path / "keys"))
    file = tmp_path / "ca.crt"
    file.write_bytes("# Főtanúsítvány\n".encode() + Authority().pem)
    context = build_client_context(file if is_file else file.read_bytes())
    assert (context.cert_store_stats()["x509"], context.keylog_filename) == (1, None)
    assert (context.verify_mode, context.check_hostname) == (ssl.CERT_REQUIRED, True)
    assert context.minimum_version >= ssl.TLSVersion.TLSv1_2


@pytest.mark.parametrize("bundle", [b"", b"no certificate"])
def test_a_bundle_without_a_certificate_does_not_fall_back_to_the_system(bundle):
    with pytest.raises((OSError, ValueError)):
        build_client_context(bundle)


def test_the_flags_of_python_are_those_of_its_default_context():
    pem = Authority().pem
    expected = ssl.create_default_context(cadata=pem.decode()).verify_flags
    assert build_client_context(pem, flags=PYTHON_FLAGS).verify_flags == expected
