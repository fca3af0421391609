"""`gitops-ctl try` with a trunk whose cable the sheet does not list."""

import shutil

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.cli.trial.command import EXAMPLE_FOLDER

TRUNK = "interface TenGigabitEthernet1/0/3\n switchport mode trunk\n"


@pytest.mark.ci
@pytest.mark.parametrize(("line", "is_certain"), [("shutdown", False), ("description spare", True)])
def test_the_edit_of_such_a_trunk_is_not_called_safe(tmp_path, monkeypatch, capsys, line, is_certain):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    folder = shutil.copytree(EXAMPLE_FOLDER, tmp_path / "backups")
    backup = folder / "dist-1.cfg"
    backup.write_text(backup.read_text().replace("interface Vlan10\n", f"{TRUNK}interface Vlan10\n"))

    assert run(["try", str(folder), "dist-1", "interface Te1/0/3", line]) == 0
    assert capsys.readouterr().out.splitlines()[-1].startswith("No outage") == is_certain
