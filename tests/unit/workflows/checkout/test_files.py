"""The files that a search for values reads from a checkout, and its limits."""

from pathlib import Path

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.core.errors import Refused
from gitops_ctl.workflows.checkout import files
from gitops_ctl.workflows.checkout.files import read_checkout_files


def test_regular_files_are_read_and_links_and_what_others_keep_there_are_not(tmp_path: Path) -> None:
    for name in ("a.yaml", "sub/b.tpl", ".hidden/c", ".git/config", "node_modules/d.yaml"):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(name)
    (tmp_path / "link.yaml").symlink_to("a.yaml")
    (tmp_path / "large.yaml").write_bytes(b" " * (2**20 + 1))
    assert read_checkout_files(tmp_path) == {name: name.encode() for name in ("a.yaml", "sub/b.tpl", ".hidden/c")}


def test_a_directory_with_too_many_entries_is_rejected_before_one_is_read(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    for number in range(6):
        (tmp_path / f"folder{number}").mkdir()
    (tmp_path / "file").touch(mode=0o000)
    monkeypatch.setattr(files, "MAX_ENTRIES", 5)
    monkeypatch.chdir(tmp_path)
    for command in (["cni", "values", str(tmp_path)], ["cni", "kube-proxy", "replaced"]):
        assert run(command) == 1
        reported = capsys.readouterr().err
        assert "the directory contains more than 5 files and directories" in reported
        assert "pass a checkout of the repository, or a directory inside one" in reported


def test_more_bytes_than_a_search_reads_are_rejected(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "a").write_text("12345")
    (tmp_path / "b").write_text("12345")
    monkeypatch.setattr(files, "MAX_BYTES", 9)
    with pytest.raises(Refused, match="more than 0 MiB of files"):
        read_checkout_files(tmp_path)
