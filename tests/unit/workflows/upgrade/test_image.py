"""Which files `upgrade` takes for an image."""

import hashlib
import struct

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.workflows.upgrade.image import read_image

NAME = "cat9k_iosxe.17.15.04.SPA.bin"
FULL = "17.15.04.0.6839.1754000000..IOSXE"


def build_image(**fields):
    header = b"".join(f"\0\0\0\t\0\0\0!CW_{name}=${value}$".encode() for name, value in fields.items())
    superblock = struct.pack("<4s4I6H2Q", b"hsqs", 9, 0, 131072, 1, 4, 17, 0, 1, 4, 0, 0, 4096)
    return header + bytes(20_000) + b"hsqs by chance" * 10 + superblock.ljust(4096, b"x")


def read(directory, name, content, **options):
    (directory / name).write_bytes(content)
    return read_image(directory / name, **options)


WHOLE = build_image(FAMILY="cat9k", IMAGE=NAME, FULL_VERSION=FULL)


@pytest.mark.parametrize(
    ("name", "fields", "expected"),
    [
        ("download.bin", {"IMAGE": NAME, "FULL_VERSION": FULL}, ("cat9k", "17.15.04")),
        ("new.bin", {"FAMILY": "cat9k", "FULL_VERSION": "17.18.03a.0.5540.17769..IOSXE"}, ("cat9k", "17.18.03a")),
        (NAME, {"VERSION": "17.15.4"}, ("cat9k", "17.15.4")),
        (NAME, {"FAMILY": "cat9k", "IMAGE": "cat9k_lite_iosxe.17.15.04.SPA.bin"}, ("cat9k_lite", "17.15.04")),
        ("cat9k_lite_iosxe_npe.17.12.05.SPA (1).bin", {}, ("cat9k_lite", "17.12.05")),
        ("C9300_9400_cat9k_iosxe.17.09.04a.SPA.bin", {}, ("cat9k", "17.09.04a")),
        ("cisco9k_iosxe.26.01.01.SPA.bin", {}, ("cisco9k", "26.01.01")),
        ("C9800-40-universalk9_wlc.17.09.06.SPA.bin", {}, ("c9800-40", "17.09.06")),
        ("c8000v-universalk9.17.15.03a.SPA.bin", {}, ("c8000v", "17.15.03a")),
    ],
)
def test_family_and_version_come_from_the_header_and_else_from_the_name(tmp_path, name, fields, expected):
    content = build_image(**fields)
    image = read(tmp_path, name, content)
    assert (image.family, image.version) == expected
    assert image.sha256 == hashlib.sha256(content).hexdigest()
    assert image.is_complete
    assert image.is_npe == ("npe" in name)


WRONG = {
    "empty": (NAME, b""),
    "web page": (NAME, b"\n<!DOCTYPE html><title>Log in</title>"),
    "archive": (NAME, b"PK\x03\x04" + bytes(100)),
    "of at least": (NAME, WHOLE[:-1]),
    "truncated:": (NAME, (WHOLE * 2)[:-1]),
    "no packages": (NAME, WHOLE[:10_000]),
    "SMU": ("cat9k_iosxe.17.15.04.CSCwm12345.SPA.smu.bin", WHOLE),
    "CSCwm12345": (NAME, build_image(IMAGE="cat9k_iosxe.17.15.04.CSCwm12345.SPA.smu.bin", FULL_VERSION=FULL)),
    "rpbase": ("cat9k-rpbase.17.15.04.SPA.pkg", WHOLE),
    "contains 17.15.04": ("cat9k_iosxe.17.15.05.SPA.bin", WHOLE),
    "IOS-XE image": ("nxos64-cs.10.4.3.F.bin", build_image()),
    "a version": ("cat9k_iosxe.bin", build_image()),
    "older than": ("cat9k_iosxe.16.12.07.SPA.bin", build_image()),
}


@pytest.mark.parametrize("cause", WRONG)
def test_a_wrong_file_is_refused_with_its_cause(tmp_path, cause):
    with pytest.raises(Refused) as caught:
        read(tmp_path, *WRONG[cause])
    assert caught.value.code is ErrorCode.IMAGE_FILE_INVALID
    assert cause in caught.value.message


@pytest.mark.parametrize("algorithm", ["md5", "sha256", "sha512"])
def test_a_checksum_finds_one_changed_byte(tmp_path, algorithm):
    checksum = hashlib.new(algorithm, WHOLE).hexdigest()
    assert read(tmp_path, NAME, WHOLE, checksum=checksum).size == len(WHOLE)
    with pytest.raises(Refused, match="another checksum"):
        read(tmp_path, NAME, WHOLE[:-1] + b"y", checksum=checksum)


def test_a_long_rest_of_unknown_form_leaves_open_whether_the_image_is_complete(tmp_path):
    assert not read(tmp_path, NAME, WHOLE + bytes(2**21)).is_complete
