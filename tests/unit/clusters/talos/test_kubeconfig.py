"""The kubeconfig is extracted from an archive that its sender never closes."""

import gzip
import io
import tarfile

import pytest

from gitops_ctl.clusters.talos.responses import MAX_BYTES, extract_kubeconfig
from gitops_ctl.lab.simulators.talos.service import build_unterminated_archive


@pytest.mark.parametrize("size", [1, 511, 512, 513, 1024, 5000])
def test_it_is_read_whatever_its_size(size):
    assert extract_kubeconfig(build_unterminated_archive(b"k" * size)) == b"k" * size


def test_a_closed_archive_is_read_too():
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as tar:
        member = tarfile.TarInfo("kubeconfig")
        member.size = 3
        tar.addfile(member, io.BytesIO(b"abc"))
    assert extract_kubeconfig(packed.getvalue()) == b"abc"


def test_a_list_of_the_fields_would_fail():
    unpacked = gzip.decompress(build_unterminated_archive(b"k" * 100))
    with tarfile.open(fileobj=io.BytesIO(unpacked)) as tar, pytest.raises(tarfile.ReadError):
        tar.getmembers()


BROKEN = {
    "nothing": (b"", "not a valid archive"),
    "not compressed": (b"not gzip", "not a valid archive"),
    "no archive inside": (gzip.compress(b"not tar"), "not a valid archive"),
    "cut in the kubeconfig": (gzip.compress(gzip.decompress(build_unterminated_archive(b"k" * 900))[:900]), "no"),
    "endless": (gzip.compress(b"\0" * (4 * MAX_BYTES)), "no complete kubeconfig"),
}


@pytest.mark.parametrize("what", BROKEN)
def test_what_is_none_is_refused(what):
    archive, message = BROKEN[what]
    with pytest.raises(ValueError, match=message):
        extract_kubeconfig(archive)


def test_another_file_is_refused():
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as tar:
        member = tarfile.TarInfo("../kubeconfig")
        member.size = 3
        tar.addfile(member, io.BytesIO(b"abc"))
    with pytest.raises(ValueError, match="no complete kubeconfig"):
        extract_kubeconfig(packed.getvalue())
