"""Reads a device list in the encodings that editors and spreadsheets write."""

from pathlib import Path

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.files.spreadsheet import read_text_file


def read_list_text(path: Path) -> str:
    """Read a device list file as text. A file that is unreadable, binary or over 16 MiB is refused."""
    return read_text_file(path, code=ErrorCode.DEVICE_LIST_INVALID)
