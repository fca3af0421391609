"""What is stored of a talosconfig and a kubeconfig."""

from base64 import b64encode
from datetime import UTC, datetime

import pytest
import yaml

from gitops_ctl.clusters.talos.errors import TalosconfigInvalid
from gitops_ctl.clusters.talos.talosconfig import parse_talosconfig
from gitops_ctl.core.errors import Refused
from gitops_ctl.kube.kubeconfig import load_context_from_secret
from gitops_ctl.workflows.cni_import.credentials import read_kubeconfig, read_talosconfig, require_same_ca
from tests.support.clusters.talos.pki import TalosPki


def read(directory, *, context="north", changes=None, **certificate):
    section = yaml.safe_load(TalosPki(directory).talosconfig(**certificate))["contexts"]["north"] | (changes or {})
    file = directory / "config"
    file.write_text(yaml.safe_dump({"context": "south", "contexts": {"north": section, "south": {"key": "other"}}}))
    return read_talosconfig(file, context=context, endpoints=(), now=datetime.now(UTC))


def test_only_the_chosen_context_is_stored(tmp_path):
    config = read(tmp_path, changes={"endpoints": ["https://talos.example.net:50000", "192.0.2.1,192.0.2.2"]})
    assert config.endpoints == ("talos.example.net:50000", "192.0.2.1", "192.0.2.2")
    assert list(yaml.safe_load(config.encode())["contexts"]) == ["north"]
    assert parse_talosconfig(config.encode()) == config


@pytest.mark.parametrize(
    ("options", "named"),
    [
        ({"context": "east"}, "south"),
        ({"roles": ("os:reader",)}, "os:reader"),
        ({"expired": True}, "expired"),
        ({"changes": {"auth": {"siderov1": {"identity": "admin@example.net"}}}}, "Omni"),
        ({"changes": {"nodes": ["cp-1:port"]}}, "cp-1:port"),
    ],
)
def test_an_unusable_talosconfig_is_refused_with_its_file(tmp_path, options, named):
    with pytest.raises(TalosconfigInvalid) as caught:
        read(tmp_path, **options)
    assert caught.value.subject == str(tmp_path / "config")
    assert named in caught.value.message + caught.value.hint


def test_only_a_talosconfig_of_the_same_ca_renews_the_stored_one(tmp_path):
    pki = TalosPki(tmp_path / "north")
    secret = {"data": {"talosconfig": b64encode(pki.talosconfig()).decode()}}
    require_same_ca(secret, pki.talosconfig())
    with pytest.raises(Refused):
        require_same_ca(secret, TalosPki(tmp_path / "south").talosconfig())


def test_the_input_of_talhelper_is_not_taken_for_a_talosconfig():
    with pytest.raises(TalosconfigInvalid) as caught:
        parse_talosconfig(b"clusterName: north\nnodes: []\n")
    assert "clusterconfig/talosconfig" in caught.value.hint


def test_a_kubeconfig_is_stored_with_one_login_and_no_reference_to_this_machine(tmp_path):
    users = {"plain": {"token": "secret"}, "program": {"exec": {"command": "login"}}}
    document = {
        "clusters": [{"name": "c", "cluster": {"server": "https://api.example.net", "certificate-authority": "ca"}}],
        "users": [{"name": name, "user": user} for name, user in users.items()],
        "contexts": [{"name": name, "context": {"cluster": "c", "user": name}} for name in users],
    }
    (tmp_path / "ca").write_text("x")
    (tmp_path / "config").write_text(yaml.safe_dump(document))

    stored = load_context_from_secret(read_kubeconfig(tmp_path / "config", context="plain"))
    assert (stored.user, stored.cluster["certificate-authority-data"]) == (users["plain"], "eA==")
    with pytest.raises(Refused):
        read_kubeconfig(tmp_path / "config", context="program")
