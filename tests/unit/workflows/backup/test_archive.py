"""The backup file: its keys, and what makes it unreadable."""

import gzip
import json
import os
import stat

import pyrage
import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from gitops_ctl.cli.main import run
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.workflows.backup import archive
from gitops_ctl.workflows.backup.model import FORMAT
from tests.support.cluster.backups import a_backup, an_object

IDENTITY = pyrage.x25519.Identity.generate()
RECIPIENTS = [IDENTITY.to_public()]
BACKUP = a_backup(an_object("Secret", data={"password": "dHVsaXA="}))


def refuse(data, key=(IDENTITY,)):
    with pytest.raises(Refused) as raised:
        archive.decrypt_backup(data, key, subject="file")
    assert raised.value.code is ErrorCode.BACKUP_UNREADABLE
    return raised.value.message


def test_the_file_is_json_in_gzip_in_age():
    data = archive.encrypt_backup(BACKUP, RECIPIENTS)
    document = json.loads(gzip.decompress(pyrage.decrypt(data, [IDENTITY])))
    assert (document["format"], document["objects"]) == (1, BACKUP.objects)
    assert archive.decrypt_backup(data, [IDENTITY], subject="") == BACKUP


@pytest.mark.slow
def test_every_cut_and_every_changed_byte_is_refused():
    data = archive.encrypt_backup(BACKUP, RECIPIENTS)
    for position in range(len(data)):
        refuse(data[:position])
        refuse(data[:position] + bytes([data[position] ^ 0x20]) + data[position + 1 :])
    refuse(data + b"\0")


def test_a_wrong_key_is_distinguished_from_damage():
    data = archive.encrypt_backup(BACKUP, RECIPIENTS)
    assert refuse(data, [pyrage.x25519.Identity.generate()]) != refuse(data[:-1])


@pytest.mark.parametrize(
    ("backup", "reported"),
    [
        (a_backup(format=FORMAT + 1, version="9.0.0"), "9.0.0"),
        (a_backup({**an_object("Secret"), "kind": "Pod"}), "object 1"),
        (a_backup(an_object("Secret"), an_object("Secret", metadata={"namespace": ""})), "object 2"),
        (a_backup(an_object("GitSource", spec={})), "GitSource campus/one"),
    ],
    ids=["newer format", "other kind", "no namespace", "invalid object"],
)
def test_content_that_cannot_be_restored_is_refused(backup, reported):
    assert reported in refuse(archive.encrypt_backup(backup, RECIPIENTS))


def test_another_age_file_is_refused():
    refuse(pyrage.encrypt(b"tulip", RECIPIENTS))


@pytest.mark.slow
def test_a_passphrase_opens_the_file_and_no_other_does():
    data = archive.encrypt_backup(BACKUP, "right")
    assert archive.needs_passphrase(data, subject="")
    assert archive.decrypt_backup(data, "right", subject="") == BACKUP
    assert "passphrase" in refuse(data, "wrong")


@pytest.mark.parametrize("passphrase", ["", pytest.param("tulip", marks=pytest.mark.slow)])
def test_an_ssh_key_opens_the_file(tmp_path, passphrase):
    key, file = Ed25519PrivateKey.generate(), tmp_path / "id_ed25519"
    lock = serialization.BestAvailableEncryption(b"tulip") if passphrase else serialization.NoEncryption()
    file.write_bytes(key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.OpenSSH, lock))
    public = key.public_key().public_bytes(serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH)
    data = archive.encrypt_backup(BACKUP, archive.parse_recipients(["# noc", "", f"{public.decode()} noc"], subject=""))
    identities = archive.read_identities(file, ask_passphrase=lambda: passphrase)
    assert archive.decrypt_backup(data, identities, subject="") == BACKUP


def test_a_failed_write_leaves_no_file_and_a_finished_one_is_private(tmp_path, monkeypatch):
    def fail(_descriptor):
        raise OSError("no space")

    with monkeypatch.context() as patched:
        patched.setattr(os, "fsync", fail)
        with pytest.raises(OSError, match="no space"):
            archive.write_file(tmp_path / "site.age", b"data")
    assert list(tmp_path.iterdir()) == []
    archive.write_file(tmp_path / "site.age", b"data")
    assert [(file.read_bytes(), stat.S_IMODE(file.stat().st_mode)) for file in tmp_path.iterdir()] == [(b"data", 0o600)]


@pytest.mark.parametrize(("gaps", "code"), [([], 0), (["a key"], 1)])
def test_verify_needs_no_installation_and_fails_for_an_incomplete_backup(tmp_path, capsys, gaps, code):
    (tmp_path / "key").write_text(str(IDENTITY))
    (tmp_path / "site.age").write_bytes(archive.encrypt_backup(a_backup(*BACKUP.objects, gaps=gaps), RECIPIENTS))
    assert run(["restore", str(tmp_path / "site.age"), "-i", str(tmp_path / "key"), "--verify"]) == code
    output = capsys.readouterr()
    assert ("GC9021" in output.err, "dHVsaXA" in output.out + output.err) == (bool(gaps), False)


@pytest.mark.parametrize(
    "arguments",
    [
        ("new.age", "-r", str(IDENTITY)),
        ("new.age", "-R", "key"),
        ("new.age", "-R", "empty"),
        ("new.age", "--passphrase-file", "empty"),
        ("new.age", "-r", str(RECIPIENTS[0]), "--passphrase-file", "key"),
        ("key", "-r", str(RECIPIENTS[0])),
        ("missing/new.age", "-r", str(RECIPIENTS[0])),
    ],
    ids=["private key", "private file", "no key", "no passphrase", "both", "file exists", "no directory"],
)
def test_bad_arguments_are_refused_before_the_cluster_is_read(tmp_path, monkeypatch, capsys, arguments):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "key").write_text(str(IDENTITY))
    (tmp_path / "empty").write_text("\n")
    assert run(["backup", *arguments, "--kubeconfig", "empty"]) == 1
    reported = capsys.readouterr().err
    assert ("GC9002" in reported, str(IDENTITY) in reported) == (True, False)
    assert sorted(file.name for file in tmp_path.iterdir()) == ["empty", "key"]


@pytest.mark.parametrize("start", [b"", b"age-encryption.org/v1\n"])
def test_a_huge_file_is_refused_without_being_read(tmp_path, capsys, start):
    file = tmp_path / "disk.img"
    file.write_bytes(start)
    os.truncate(file, 2**40)
    assert run(["restore", str(file), "--verify"]) == 1
    assert ErrorCode.BACKUP_UNREADABLE.label in capsys.readouterr().err
    with pytest.raises(Refused) as raised:
        archive.read_identities(file, ask_passphrase=str)
    assert raised.value.code is ErrorCode.USAGE


def test_what_is_too_large_to_restore_is_neither_unpacked_nor_saved(monkeypatch):
    large = a_backup(an_object("Secret", data={"password": "A" * 4000}))
    data = archive.encrypt_backup(large, RECIPIENTS)
    monkeypatch.setattr(archive, "MAX_BYTES", 2000)
    assert len(data) < archive.MAX_BYTES
    refuse(data)
    with pytest.raises(Refused) as raised:
        archive.encrypt_backup(large, RECIPIENTS)
    assert raised.value.code is ErrorCode.BACKUP_INCOMPLETE
