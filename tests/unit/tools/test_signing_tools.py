"""Packages of conda-forge are joined into a directory from which their programs run."""

from pathlib import Path

from tools.peers.signing_tools import join_packages


def test_programs_get_their_new_directory_and_libraries_their_short_names(tmp_path: Path) -> None:
    built_in = (b"/home/conda/build/host_env" + b"_placehold" * 30)[:255]
    program = b"head\0" + built_in + b"/bin/gpg-agent\0tail"
    for name, content in (("a/bin/gpg", program), ("b/lib/libz.so.1.3.2", b"library")):
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_bytes(content)
    prefix = tmp_path / "joined"
    join_packages([tmp_path / "a", tmp_path / "b"], prefix)
    moved = (prefix / "bin/gpg").read_bytes()
    assert [part for part in moved.split(b"\0") if part] == [b"head", bytes(prefix / "bin/gpg-agent"), b"tail"]
    assert len(moved) == len(program)
    assert (prefix / "lib/libz.so.1").read_bytes() == b"library"
