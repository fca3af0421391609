"""A checkout with a small Network as Code project, and the command line run in it."""

import subprocess

import pytest

from tests.support.devices.config.nac_checkout import PROJECT, NacCheckout


@pytest.fixture
def checkout(tmp_path, monkeypatch, capsys):
    root = tmp_path / "repo"
    subprocess.run(["git", "init", "-q", str(root)], check=True)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.chdir(root)
    made = NacCheckout(root, capsys)
    made.write(PROJECT)
    return made


@pytest.fixture
def resolved(checkout):
    """The same with its resolved files, committed."""
    checkout.resolve()
    checkout.commit()
    return checkout
