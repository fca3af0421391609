"""OpenPGP signatures: what is accepted, and the verdict on everything else (faults H16, X02, X04, X10).

Keys and signatures are made by gpg.  The comparison with what gpg and git say is in tests/peers/trust/test_signatures.py.
"""

import base64
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pysequoia
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from pysequoia.packet import PacketPile, SignatureType, Tag

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.trust.policy.keys import KeyRing
from gitops_ctl.trust.signatures.base import SignatureRefused
from tests.support.core.repository.keys import GpgHome, GpgKey
from tests.support.trust.scenario import TrustScenario, config_map, person, policy_text, ring_of, signer, verdict_on

PAYLOAD = b"tree 4b825dc642cb6eb9a060e54bf8d69288fbee4904\n\nhello\n"


def certificate(key: GpgKey) -> dict[str, object]:
    return {"openpgp": {"fingerprint": key.fingerprint, "certificate": key.public}}


def now() -> datetime:
    return datetime.now(UTC).replace(microsecond=0)


def gpg_moment(timestamp: datetime) -> str:
    return timestamp.strftime("%Y%m%dT%H%M%S")


@pytest.fixture(scope="module")
def key(gpg_home: GpgHome) -> GpgKey:
    return GpgKey.generate(gpg_home, name="plain")


@pytest.fixture(scope="module")
def ring(key: GpgKey) -> KeyRing:
    return ring_of(person("ann", certificate(key)))


@pytest.mark.parametrize("kind", ["ed25519", "rsa3072", "nistp256", "nistp384", "nistp521"])
def test_each_accepted_algorithm_verifies(gpg_home: GpgHome, kind: str) -> None:
    key = GpgKey.generate(gpg_home, kind=kind, name=kind)
    result = signer(PAYLOAD, key.sign(PAYLOAD, digest="SHA512"), ring_of(person("ann", certificate(key))), at=now())
    assert (str(result.key.owner), result.fingerprint) == ("ann", key.fingerprint)


def test_X02_a_signature_by_a_signing_sub_key_counts_for_its_primary_key(gpg_home: GpgHome) -> None:
    key = GpgKey.generate(gpg_home, name="sub", signing_subkey=True)
    result = signer(PAYLOAD, key.sign(PAYLOAD), ring_of(person("ann", certificate(key))), at=now())
    assert result.fingerprint == key.fingerprint
    assert result.fingerprints == (key.fingerprint.lower(), key.signing_key.lower())


def test_another_content_is_a_bad_signature(key: GpgKey, ring: KeyRing) -> None:
    assert verdict_on(PAYLOAD + b"x", key.sign(PAYLOAD), ring, at=now()) == "BadSignature"


def test_an_unlisted_key_is_an_unknown_signer_and_named(gpg_home: GpgHome, ring: KeyRing) -> None:
    other = GpgKey.generate(gpg_home, name="other")
    with pytest.raises(SignatureRefused) as caught:
        signer(PAYLOAD, other.sign(PAYLOAD), ring, at=now())
    assert caught.value.reason == "UnknownSigner"
    assert other.fingerprint in caught.value.message


@pytest.fixture(scope="module")
def rsa(gpg_home: GpgHome) -> GpgKey:
    return GpgKey.generate(gpg_home, kind="rsa3072", name="any-digest")


@pytest.mark.parametrize("digest", ["SHA1", "RIPEMD160", "SHA224"])
def test_X04_another_digest_than_sha2_of_256_bits_and_more_is_unsupported(rsa: GpgKey, digest: str) -> None:
    signature = rsa.sign(PAYLOAD, digest=digest)
    assert verdict_on(PAYLOAD, signature, ring_of(person("ann", certificate(rsa))), at=now()) == "UnsupportedFormat"


@pytest.mark.ci
def test_X04_a_dsa_signature_is_unsupported(gpg_home: GpgHome, ring: KeyRing) -> None:
    dsa = GpgKey.generate(gpg_home, kind="dsa2048", name="dsa")
    assert verdict_on(PAYLOAD, dsa.sign(PAYLOAD), ring, at=now()) == "UnsupportedFormat"


def test_X04_ed448_and_version_6_signatures_are_unsupported(ring: KeyRing) -> None:
    for options in (
        {"cipher_suite": pysequoia.CipherSuite.Cv448},
        {"profile": pysequoia.Profile.RFC9580},
    ):
        made = pysequoia.Tsk.generate("odd <odd@example.net>", **options)
        block = pysequoia.sign(made.signer(), PAYLOAD, mode=pysequoia.SignatureMode.DETACHED)
        assert verdict_on(PAYLOAD, bytes(block), ring, at=now()) == "UnsupportedFormat"


def test_a_text_signature_is_rejected(key: GpgKey, ring: KeyRing) -> None:
    block = key.home.run("--armor", "--detach-sign", "--textmode", "--local-user", key.fingerprint, data=PAYLOAD)
    assert verdict_on(PAYLOAD, block, ring, at=now()) == "BadSignature"


def test_X10_two_blocks_and_two_packets_in_one_block_are_rejected(
    gpg_home: GpgHome, key: GpgKey, ring: KeyRing
) -> None:
    other = GpgKey.generate(gpg_home, name="second")
    good, bad = key.sign(PAYLOAD), other.sign(PAYLOAD)
    both = gpg_home.run(
        "--armor", "--detach-sign", "--local-user", key.fingerprint, "--local-user", other.fingerprint, data=PAYLOAD
    )
    for block in (good + bad, bad + good, good + b"x\n", both):
        assert verdict_on(PAYLOAD, block, ring, at=now()) == "MalformedObject"


def test_a_key_that_expired_before_first_seen_time_is_an_unknown_signer_although_its_signature_is_older(
    gpg_home: GpgHome,
) -> None:
    made = now() - timedelta(days=10)
    key = GpgKey.generate(gpg_home, name="expired", expires="2d", created=gpg_moment(made))
    ring = ring_of(person("ann", certificate(key)))
    signature = key.sign(PAYLOAD)
    assert verdict_on(PAYLOAD, signature, ring, at=made + timedelta(days=1), now=now()) == "Accepted"
    assert verdict_on(PAYLOAD, signature, ring, at=made + timedelta(days=3), now=now()) == "UnknownSigner"


def test_an_expired_signing_sub_key_is_verified_at_the_first_seen_time_too(gpg_home: GpgHome) -> None:
    made = now() - timedelta(days=10)
    key = GpgKey.generate(gpg_home, name="sub-exp", signing_subkey=True, created=gpg_moment(made))
    gpg_home.run(
        "--quick-set-expire", key.fingerprint, "2d", key.signing_key, timestamp=gpg_moment(made + timedelta(minutes=1))
    )
    ring = ring_of(person("ann", certificate(key)))
    signature = replace(key, moment=gpg_moment(made + timedelta(hours=1))).sign(PAYLOAD)
    assert verdict_on(PAYLOAD, signature, ring, at=made + timedelta(days=1), now=now()) == "Accepted"
    assert verdict_on(PAYLOAD, signature, ring, at=made + timedelta(days=3), now=now()) == "UnknownSigner"


def test_a_certificate_that_revokes_itself_refuses_older_signatures_too(gpg_home: GpgHome) -> None:
    key = GpgKey.generate(gpg_home, name="revoked")
    signature = key.sign(PAYLOAD)
    assert verdict_on(PAYLOAD, signature, ring_of(person("ann", certificate(key))), at=now()) == "Accepted"
    key.revoke()
    assert verdict_on(PAYLOAD, signature, ring_of(person("ann", certificate(key))), at=now()) == "RevokedSigner"


def test_a_soft_revocation_counts_like_any_other(gpg_home: GpgHome) -> None:
    key = GpgKey.generate(gpg_home, name="retired")
    signature = key.sign(PAYLOAD)
    responses = b"y\n3\n\ny\n"  # 3: key is no longer used
    revocation = gpg_home.run(
        "--command-fd=0", "--no-batch", "--armor", "--gen-revoke", key.fingerprint, data=responses
    )
    gpg_home.run("--import", data=revocation)
    assert verdict_on(PAYLOAD, signature, ring_of(person("ann", certificate(key))), at=now()) == "RevokedSigner"


def _commit_ahead(scenario: TrustScenario, key: GpgKey, ahead: timedelta) -> None:
    later = replace(key, moment=gpg_moment(now() + ahead))
    scenario.repo.commit({"clusters/a.yaml": config_map("a", x=str(ahead))}, signer=later)


def test_H16_five_minutes_ahead_is_tolerated_fifteen_are_pending_and_clear_by_themselves(
    tmp_path, gpg_home: GpgHome
) -> None:
    key = GpgKey.generate(gpg_home, name="ahead", created=gpg_moment(now() - timedelta(days=1)))
    roles = {"author": ["ann"], "approver": ["ann"], "admin": ["ann"]}
    scenario = TrustScenario.begin(tmp_path / "repo", policy_text([person("ann", certificate(key))], roles=roles))
    scenario.now = now()
    _commit_ahead(scenario, key, timedelta(minutes=5))
    good = scenario.verify()
    assert good.verdict == "Accepted"
    _commit_ahead(scenario, key, timedelta(minutes=15))
    early = scenario.verify()
    assert (early.verdict, early.pending, early.accepted) == ("SignatureInFuture", True, good.accepted)
    scenario.now = now() + timedelta(minutes=6)
    assert scenario.verify().verdict == "Accepted"


@pytest.mark.ci
@pytest.mark.property
@settings(deadline=None)
@given(data=st.data())
def test_any_flipped_bit_of_the_payload_is_rejected(data, key: GpgKey, ring: KeyRing) -> None:
    signature = _signature_of(key)
    changed = bytearray(PAYLOAD)
    place = data.draw(st.integers(0, len(changed) * 8 - 1))
    changed[place // 8] ^= 1 << (place % 8)
    assert verdict_on(bytes(changed), signature, ring, at=now()) == "BadSignature"


@pytest.mark.ci
@pytest.mark.property
@settings(deadline=None)
@given(data=st.data())
def test_any_flipped_bit_of_the_block_never_names_another_signer(data, key: GpgKey, ring: KeyRing) -> None:
    block = bytearray(_signature_of(key))
    place = data.draw(st.integers(0, len(block) * 8 - 1))
    block[place // 8] ^= 1 << (place % 8)
    assert verdict_on(PAYLOAD, bytes(block), ring, at=now()) != "Accepted"


@pytest.mark.ci
@pytest.mark.property
@settings(deadline=None)
@given(st.binary(max_size=300))
def test_any_bytes_give_a_verdict_and_nothing_else(ring: KeyRing, junk: bytes) -> None:
    import base64

    body = base64.b64encode(b"\x88" + bytes([len(junk) % 256]) + junk)
    armored = b"-----BEGIN PGP SIGNATURE-----\n\n" + body + b"\n-----END PGP SIGNATURE-----\n"
    for block in (junk, b"-----BEGIN PGP SIGNATURE-----\n" + junk, armored):
        with pytest.raises(GitopsError):
            signer(PAYLOAD, block, ring, at=now())


_MADE: dict[str, bytes] = {}


def _signature_of(key: GpgKey) -> bytes:
    if key.fingerprint not in _MADE:
        _MADE[key.fingerprint] = key.sign(PAYLOAD)
    return _MADE[key.fingerprint]


@pytest.mark.parametrize("with_subkey", [False, True], ids=["primary key", "sub-key"])
def test_a_signature_from_before_a_renewal_is_not_called_a_forgery(gpg_home: GpgHome, with_subkey: bool) -> None:
    key = GpgKey.generate(
        gpg_home, name=f"renewed-{with_subkey}", created="20250101T000000", signing_subkey=with_subkey
    )
    signature = replace(key, moment="20250201T000000").sign(PAYLOAD)
    which = ["*"] if with_subkey else []
    gpg_home.run("--quick-set-expire", key.fingerprint, "50y", *which, timestamp="20250301T000000")
    with pytest.raises(SignatureRefused, match="only since 2025-03-01T00:00:00Z, as after a renewal"):
        signer(PAYLOAD, signature, ring_of(person("ann", certificate(key))), at=now())


def packets_of(key: GpgKey) -> list[object]:
    return list(PacketPile.from_bytes(key.public.encode()))


def ring_with(key: GpgKey, packets: list[object]) -> KeyRing:
    """Use a hand-assembled certificate."""
    text = armor(b"".join(map(bytes, packets)))
    return ring_of(person("ann", {"openpgp": {"fingerprint": key.fingerprint, "certificate": text}}))


@pytest.mark.parametrize("how", ["out of place", "the sub-key once more"])
def test_the_revocation_of_a_sub_key_counts_however_the_packets_are_ordered(gpg_home: GpgHome, how: str) -> None:
    key = GpgKey.generate(gpg_home, name=f"retired-{len(how)}", created="20250101T000000", signing_subkey=True)
    signature = replace(key, moment="20250201T000000").sign(PAYLOAD)
    before = packets_of(key)
    superseded = b"key 1\nrevkey\ny\n2\n\ny\nsave\n"
    gpg_home.run("--command-fd=0", "--edit-key", key.fingerprint, data=superseded, timestamp="20250601T000000")
    after = packets_of(key)
    revocations = [item for item in after if item.signature_type == SignatureType.SubkeyRevocation]
    assert before[3].tag == Tag.PublicSubkey
    packets = [*before[:3], *revocations, *before[3:]] if how == "out of place" else [*after, *before[3:]]
    assert verdict_on(PAYLOAD, signature, ring_with(key, packets), at=now()) == "RevokedSigner"


def false_binding(issuer: str) -> bytes:
    """Return a forged binding that claims that a subkey signs and never expires."""
    created = b"\x05\x02" + int(datetime(2025, 4, 1, tzinfo=UTC).timestamp()).to_bytes(4)
    hashed = created + b"\x02\x1b\x02" + (b"\x16\x21\x04" + bytes.fromhex(issuer) if issuer else b"")
    body = bytes([4, 0x18, 22, 8]) + len(hashed).to_bytes(2) + hashed + b"\0\0ab" + (b"\x01\x00" + b"\x81" * 32) * 2
    return bytes([0xC2, len(body)]) + body


@pytest.mark.parametrize("binding", ["borrowed", "false", "nameless"])
def test_a_binding_that_its_primary_key_did_not_make_extends_no_sub_key(gpg_home: GpgHome, binding: str) -> None:
    key = GpgKey.generate(gpg_home, name=f"lapsed-{binding}", created="20250101T000000", signing_subkey=True)
    gpg_home.run("--quick-set-expire", key.fingerprint, "60d", "*", timestamp="20250102T000000")
    signature = replace(key, moment="20250201T000000").sign(PAYLOAD)
    added: object = false_binding(key.fingerprint if binding == "false" else "")
    if binding == "borrowed":
        added = packets_of(GpgKey.generate(gpg_home, name="lender", signing_subkey=True))[-1]
    with pytest.raises(SignatureRefused, match="expired at 2025-03-03"):
        signer(PAYLOAD, signature, ring_with(key, [*packets_of(key), added]), at=now())


def test_a_certificate_as_people_have_it_verifies(gpg_home: GpgHome) -> None:
    """Use several subkeys and user IDs, and a third-party certification."""
    key = GpgKey.generate(gpg_home, name="grown", signing_subkey=True)
    friend = GpgKey.generate(gpg_home, name="friend")
    for algorithm, use in (("cv25519", "encr"), ("ed25519", "auth"), ("ed25519", "sign")):
        gpg_home.run("--quick-add-key", key.fingerprint, algorithm, use, "never")
    gpg_home.run("--quick-add-uid", key.fingerprint, "grown <second@example.net>")
    gpg_home.run("--local-user", friend.fingerprint, "--quick-sign-key", key.fingerprint)
    result = signer(PAYLOAD, key.sign(PAYLOAD), ring_of(person("ann", certificate(key))), at=now())
    assert result.fingerprints == (key.fingerprint.lower(), key.signing_key.lower())


def armor(data: bytes, kind: str = "PUBLIC KEY BLOCK") -> str:
    return f"-----BEGIN PGP {kind}-----\n\n{base64.encodebytes(data).decode()}-----END PGP {kind}-----\n"


def pad_mpis(packet: object, *, zero_bytes: int = 0) -> bytes:
    """State the length of each number in whole bytes, as the signatures of github.com do, optionally after leading zeros."""
    body = bytes(packet.body)
    offset, tag = 6, 6  # an RSA public key
    if packet.tag == Tag.Signature:
        hashed_end = 6 + int.from_bytes(body[4:6])
        offset, tag = hashed_end + 2 + int.from_bytes(body[hashed_end : hashed_end + 2]) + 2, 2
    padded = body[:offset]
    while offset < len(body):
        size = (int.from_bytes(body[offset : offset + 2]) + 7) // 8
        padded += (8 * (size + zero_bytes)).to_bytes(2) + bytes(zero_bytes) + body[offset + 2 : offset + 2 + size]
        offset += 2 + size
    return bytes([0xC0 | tag, 0xFF]) + len(padded).to_bytes(4) + padded


def test_an_rsa_signature_with_its_length_in_whole_bytes_verifies(rsa: GpgKey) -> None:
    # About every second signature has a leading zero bit.
    for attempt in range(64):
        payload = PAYLOAD + bytes([attempt])
        (packet,) = PacketPile.from_bytes(rsa.sign(payload))
        padded = pad_mpis(packet)
        if not padded.endswith(bytes(packet.body)):
            break
    signature, ring = armor(padded, "SIGNATURE").encode(), ring_of(person("ann", certificate(rsa)))
    assert not padded.endswith(bytes(packet.body))
    assert verdict_on(payload, signature, ring, at=now()) == "Accepted"
    assert verdict_on(PAYLOAD, signature, ring, at=now()) == "BadSignature"


@pytest.mark.ci
@pytest.mark.parametrize("kind", ["ed25519", "rsa3072", "nistp256", "nistp521"])
def test_padded_numbers_are_read_in_signatures_and_self_signatures(gpg_home: GpgHome, kind: str) -> None:
    key = GpgKey.generate(gpg_home, kind=kind, name=f"padded-{kind}")
    primary, user_id, self_signature = packets_of(key)
    (packet,) = PacketPile.from_bytes(key.sign(PAYLOAD, digest="SHA512"))
    signature = armor(pad_mpis(packet, zero_bytes=1), "SIGNATURE").encode()
    ring = ring_with(key, [primary, user_id, pad_mpis(self_signature, zero_bytes=1)])
    assert verdict_on(PAYLOAD, signature, ring, at=now()) == "Accepted"


def test_padded_numbers_of_a_key_change_neither_its_fingerprint_nor_its_strength(
    gpg_home: GpgHome, rsa: GpgKey
) -> None:
    primary, *rest = packets_of(rsa)
    assert verdict_on(PAYLOAD, rsa.sign(PAYLOAD), ring_with(rsa, [pad_mpis(primary), *rest]), at=now()) == "Accepted"
    weak = GpgKey.generate(gpg_home, kind="rsa2048", name="padded-weak")
    primary, *rest = packets_of(weak)
    with pytest.raises(GitopsError, match="2048 bits"):
        ring_with(weak, [pad_mpis(primary, zero_bytes=128), *rest])


def test_a_revocation_with_padded_numbers_counts(gpg_home: GpgHome) -> None:
    key = GpgKey.generate(gpg_home, name="padded-revocation")
    signature = key.sign(PAYLOAD)
    key.revoke()
    packets = [
        pad_mpis(packet, zero_bytes=1) if packet.signature_type == SignatureType.KeyRevocation else packet
        for packet in packets_of(key)
    ]
    assert verdict_on(PAYLOAD, signature, ring_with(key, packets), at=now()) == "RevokedSigner"


@pytest.mark.parametrize("blocks", [1, 2])
def test_only_the_named_certificate_of_a_key_file_is_trusted(gpg_home: GpgHome, key: GpgKey, blocks: int) -> None:
    """GitHub's web-flow.gpg is one block: an expired RSA key of 2048 bits, then the current key."""
    old = GpgKey.generate(gpg_home, kind="rsa2048", name=f"former-{blocks}")
    joined = armor(b"".join(map(bytes, [*packets_of(old), *packets_of(key)])))
    text = joined if blocks == 1 else old.public + key.public
    ring = ring_of(person("ann", {"openpgp": {"fingerprint": key.fingerprint, "certificate": text}}))
    assert verdict_on(PAYLOAD, key.sign(PAYLOAD), ring, at=now()) == "Accepted"
    assert verdict_on(PAYLOAD, old.sign(PAYLOAD), ring, at=now()) == "UnknownSigner"


def test_a_revocation_in_any_copy_of_a_certificate_counts(gpg_home: GpgHome) -> None:
    key = GpgKey.generate(gpg_home, name="exported-twice")
    signature, before = key.sign(PAYLOAD), key.public
    key.revoke()
    for text in (before + key.public, key.public + before):
        ring = ring_of(person("ann", {"openpgp": {"fingerprint": key.fingerprint, "certificate": text}}))
        assert verdict_on(PAYLOAD, signature, ring, at=now()) == "RevokedSigner"
