"""Splits OpenPGP packets and rewrites their multiprecision integers (MPIs) in canonical form.

RFC 9580, section 3.2, counts the bits of an MPI from its highest set bit.  GitHub states the length of a signature in whole
bytes instead.  gpg accepts that; Sequoia refuses such a signature and silently drops it from a certificate, even a revocation.
Rewriting changes no number, so it cannot make a wrong signature verify.
"""

from gitops_ctl.trust.signatures.base import SignatureRefused

SIGNATURE_TAG = 2
_KEY_TAGS = (6, 14)
_VERSION = b"\x04"

_SIGNATURE_MPIS = {1: 1, 3: 1, 17: 2, 19: 2, 22: 2}
"""MPIs of a signature by algorithm: RSA (two ids), DSA, ECDSA, EdDSA.  Newer algorithms use fixed-length strings."""
_KEY_MPIS = {1: 2, 2: 2, 3: 2, 16: 3, 17: 4, 18: 1, 19: 1, 22: 1}
"""MPIs of a public key by algorithm: RSA (three ids), Elgamal, DSA, ECDH, ECDSA, EdDSA."""
_WITH_CURVE = (18, 19, 22)


def split_packet(data: bytes) -> tuple[int, bytes, bytes]:
    """Return the tag and body of the first packet, and the bytes after it.

    Raises:
        SignatureRefused: it is not a packet, is truncated, or has a partial or indeterminate length.
    """
    if len(data) < 2 or not data[0] & 0x80:
        raise SignatureRefused("the OpenPGP block is not a packet")
    if data[0] & 0x40:
        tag = data[0] & 0x3F
        first = data[1]
        if first < 192:
            start = 2
            length = first
        elif first < 224:
            start = 3
            length = ((first - 192) << 8) + int.from_bytes(data[2:3], "big") + 192
        elif first == 255:
            start = 6
            length = int.from_bytes(data[2:6], "big")
        else:
            raise SignatureRefused("the OpenPGP packet has a partial length")
    else:
        tag = (data[0] >> 2) & 0x0F
        form = data[0] & 0x03
        if form == 3:
            raise SignatureRefused("the OpenPGP packet has no length")
        size = 1 << form
        start = 1 + size
        length = int.from_bytes(data[1 : 1 + size], "big")
    if start + length > len(data):
        raise SignatureRefused("the OpenPGP packet ends too early")
    return tag, data[start : start + length], data[start + length :]


def normalize_packet(packet: bytes) -> bytes:
    """Return a version 4 signature or public key packet with canonical MPIs, and any other packet unchanged."""
    tag, body, _ = split_packet(packet)
    offset, count = _locate_mpis(tag, body)
    normalized = body[:offset]
    for _ in range(count):
        stated_bits = int.from_bytes(body[offset : offset + 2], "big")
        end = offset + 2 + (stated_bits + 7) // 8
        number = int.from_bytes(body[offset + 2 : end], "big")
        bits = number.bit_length()
        if end > len(body) or bits > stated_bits:
            return packet  # corrupt, not padded: the library rejects it
        normalized += bits.to_bytes(2, "big") + number.to_bytes((bits + 7) // 8, "big")
        offset = end
    normalized += body[offset:]
    if normalized == body:
        return packet
    return bytes([0xC0 | tag, 0xFF]) + len(normalized).to_bytes(4, "big") + normalized


def _locate_mpis(tag: int, body: bytes) -> tuple[int, int]:
    """Return the offset of the first multiprecision integer in a packet body, and how many there are.

    The count is 0 unless it is a version 4 signature or public key of a known algorithm (RFC 9580, 5.2.3 and 5.5.2).
    """
    if not body.startswith(_VERSION) or len(body) < 7:
        return 0, 0
    if tag == SIGNATURE_TAG:
        offset = 4
        for _area in ("hashed", "unhashed"):
            offset += 2 + int.from_bytes(body[offset : offset + 2], "big")
        return offset + 2, _SIGNATURE_MPIS.get(body[2], 0)
    if tag in _KEY_TAGS:
        algorithm = body[5]
        return (7 + body[6] if algorithm in _WITH_CURVE else 6), _KEY_MPIS.get(algorithm, 0)
    return 0, 0
