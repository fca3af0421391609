"""Local volumes change as a kubelet's do: through one link, and only when their content does."""

from gitops_ctl.server.workers.volumes import write_volume


def test_a_new_version_replaces_the_old_one_through_one_link(tmp_path):
    write_volume(tmp_path, {"password": b"first", "campus/sites/7f": b"value"})
    version = (tmp_path / "..data").readlink()
    write_volume(tmp_path, {"password": b"first", "campus/sites/7f": b"value"})
    assert ((tmp_path / "..data").readlink(), (tmp_path / "campus/sites/7f").read_bytes()) == (version, b"value")

    write_volume(tmp_path, {"password": b"second"})
    assert ((tmp_path / "password").read_bytes(), (tmp_path / "password").stat().st_mode & 0o077) == (b"second", 0)
    current = (tmp_path / "..data").readlink()
    assert current != version
    assert {path.name for path in tmp_path.iterdir()} == {"..data", current.name, "password"}
