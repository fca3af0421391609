"""Every reader of text files takes the same encodings."""

import io

import pytest

from gitops_ctl.cli.onboard.access import read_password_file
from gitops_ctl.cli.ticket_text import read_ticket_text
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.text_encoding import decode_text
from gitops_ctl.devices.access.config_text.backups import read_saved_text
from gitops_ctl.documents.files.spreadsheet import read_text_file


@pytest.mark.parametrize("text", ["description ® 5€\n", "description ÄÖÜ ß\n", "Zürich"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32", "cp1252"])
def test_a_list_a_backup_and_a_ticket_are_read_alike(tmp_path, text, encoding):
    file = tmp_path / "text"
    file.write_bytes(data := text.encode(encoding))
    read = (read_text_file(file, code=ErrorCode.USAGE), read_saved_text(file), read_ticket_text((), io.BytesIO(data)))
    assert read == (text, text, text)


@pytest.mark.parametrize("text", ["\0sw1#show run", "\r\0sw1#show run", ""])
def test_the_log_of_a_console_may_start_with_a_nul(text):
    assert decode_text(text.encode()) == text


@pytest.mark.parametrize("data", [b"vlan 10\nname \x81", "vlan 10\nname a".encode("utf-16")[:-1]])
def test_a_ticket_in_no_known_encoding_is_refused_with_its_line(data):
    with pytest.raises(Refused, match="line 2"):
        read_ticket_text((), io.BytesIO(data))


@pytest.mark.parametrize("encoding", ["utf-16", "cp1252"])
def test_the_encoding_of_a_password_is_not_guessed(tmp_path, encoding):
    file = tmp_path / "password"
    file.write_text("Büro\r\n", encoding="utf-8-sig")
    assert read_password_file(str(file)) == "Büro"
    file.write_text("Büro\r\n", encoding=encoding)
    with pytest.raises(Refused) as refusal:
        read_password_file(str(file))
    assert "UTF-8" in refusal.value.hint
