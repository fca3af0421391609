"""TLS material is parsed strictly and never shown."""

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.access.credentials import Login
from gitops_ctl.devices.access.gnoi.target import GnoiTarget, TlsMaterial, parse_tls_material
from tests.support.devices.access.gnoi_fixtures import pki
from tests.support.devices.access.gnoi_pki import GnoiPki

__all__ = ["pki"]


def test_material_is_read_with_and_without_a_client_certificate(pki: GnoiPki) -> None:
    certificate, key = pki.pair("gitops-ctl")
    assert parse_tls_material({"ca.crt": pki.ca}) == TlsMaterial(pki.ca)
    result = parse_tls_material({"ca.crt": pki.ca, "tls.crt": certificate, "tls.key": key})
    assert result == TlsMaterial(pki.ca, certificate, key)
    assert result.expires_at is not None
    assert key.decode() not in repr(result)


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"ca.crt": b""}, "ca.crt contains no certificate"),
        ({"ca.crt": b"not PEM"}, "ca.crt cannot be parsed"),
        ({"tls.key": b""}, "must be set together"),
        ({"tls.crt": b""}, "must be set together"),
        ({"tls.crt": b"not PEM"}, "tls.crt cannot be parsed"),
        ({"tls.key": b"not PEM"}, "tls.key is not a PEM private key"),
    ],
)
def test_material_that_cannot_be_used_is_refused_by_name(changes: dict[str, bytes], words: str, pki: GnoiPki) -> None:
    certificate, key = pki.pair("gitops-ctl")
    with pytest.raises(Refused, match=words) as caught:
        parse_tls_material({"ca.crt": pki.ca, "tls.crt": certificate, "tls.key": key, **changes})
    assert caught.value.code is ErrorCode.GNOI_MATERIAL_INVALID


def test_a_key_of_another_certificate_or_kind_or_with_a_passphrase_is_refused(pki: GnoiPki) -> None:
    certificate, _ = pki.pair("gitops-ctl")
    form = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8
    elliptic = ec.generate_private_key(ec.SECP256R1())
    keys = {
        "does not match tls.crt": elliptic.private_bytes(*form, serialization.NoEncryption()),
        "neither an RSA": ed25519.Ed25519PrivateKey.generate().private_bytes(*form, serialization.NoEncryption()),
        "without a passphrase": elliptic.private_bytes(*form, serialization.BestAvailableEncryption(b"word")),
    }
    for words, key in keys.items():
        with pytest.raises(Refused, match=words):
            parse_tls_material({"ca.crt": pki.ca, "tls.crt": certificate, "tls.key": key})


@pytest.mark.parametrize("address", ["unix:/tmp/socket", "dns:///other", "a b", "", "[::1]", "a/b", "x:1"])
def test_what_is_no_address_never_reaches_grpc(address: str) -> None:
    with pytest.raises(Refused):
        GnoiTarget(address, 9339)


def test_a_target_names_itself_and_hides_its_login(pki: GnoiPki) -> None:
    login = Login("network-author", "hunter-2")
    target = GnoiTarget("2001:db8::1", 9339, tls=TlsMaterial(pki.ca), login=login)
    assert (str(target), target.name) == ("[2001:db8::1]:9339", "2001:db8::1")
    assert GnoiTarget("192.0.2.1", 1, server_name="switch.example.net").name == "switch.example.net"
    assert "hunter-2" not in repr(target)
    assert target.metadata == (("username", "network-author"), ("password", "hunter-2"))


def test_no_login_goes_without_tls_or_without_a_password(pki: GnoiPki) -> None:
    assert GnoiTarget("192.0.2.1", 1, login=Login("network-author", "word")).metadata == ()
    by_key = Login("network-author", private_key="…")
    assert GnoiTarget("192.0.2.1", 1, tls=TlsMaterial(pki.ca), login=by_key).metadata == ()


@pytest.mark.parametrize("value", ["pässword", "two\nlines", " blank", "blank ", "nul\x00"], ids=ascii)
def test_a_login_that_metadata_cannot_carry_is_refused_without_being_shown(value: str, pki: GnoiPki) -> None:
    for login in (Login("network-author", value), Login(value, "word")):
        with pytest.raises(Refused, match="username or password") as caught:
            GnoiTarget("192.0.2.1", 1, tls=TlsMaterial(pki.ca), login=login)
        assert value.strip() not in str(caught.value).replace("blanks", "")
    assert GnoiTarget("192.0.2.1", 1, tls=TlsMaterial(pki.ca), login=Login("a", "b c~!")).metadata
