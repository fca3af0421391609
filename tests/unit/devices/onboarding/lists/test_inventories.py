import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.onboarding.lists import ansible_files
from gitops_ctl.devices.onboarding.lists.files import read_device_file
from gitops_ctl.devices.onboarding.lists.model import UNKNOWN_JUMP_HOST
from gitops_ctl.devices.onboarding.lists.nac_project import read_project_hosts
from gitops_ctl.documents.nac.files import DirectoryFiles

INI = """\
web1
[access]
sw[08:10:2].example.net  # two floors
lab:2222 ansible_host=192.0.2.9 ansible_password="hunter 2"
[core]
core1 ansible_host="{{ mgmt }}" ansible_port=8300
[dc]
n9k ansible_network_os=cisco.nxos.nxos
[ios:children]
access
core
[ios:vars]
ansible_network_os = cisco.ios.ios
ansible_user='inline'
[core:vars]
ansible_connection=ansible.netcommon.netconf
"""
YAML = """\
ungrouped:
  hosts: web1
dc:
  hosts:
    n9k: {ansible_network_os: cisco.nxos.nxos}
ios:
  vars:
    <<: {ansible_network_os: ios}
    ansible_user: inline
    ansible_password: !vault "$ANSIBLE_VAULT;1.1;AES256"
  children:
    access:
      hosts:
        sw[08:10:2].example.net:
        lab:2222: {ansible_host: 192.0.2.9}
    core:
      vars: {ansible_connection: netconf}
      hosts:
        core1: {ansible_host: "{{ mgmt }}", ansible_port: 8300}
"""


def write(directory, files):
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)


@pytest.mark.parametrize(
    ("name", "text", "source"),
    [("hosts", INI, "hosts"), ("hosts", YAML, "hosts"), ("h.yml", YAML, "h.yml"), ("h.ini", INI, ".")],
)
def test_an_inventory_gives_its_ios_hosts_with_the_precedence_of_ansible(tmp_path, name, text, source):
    variables = {
        "group_vars/all.yml": "ansible_user: everyone",
        "group_vars/core/main.yml": "ansible_user: core-admin",
        "group_vars/core/vault.yml": "$ANSIBLE_VAULT;1.1;AES256\n6162",
        "host_vars/core1.yaml": "mgmt: 192.0.2.1",
        "host_vars/lab": "ansible_user: \"{{ lookup('env', 'USER') }}\"",
    }
    write(tmp_path, {name: text, **variables})

    listed = read_device_file(tmp_path / source)

    assert [(item.name, item.host, item.port, item.username, item.groups) for item in listed.devices] == [
        ("sw08.example.net", "sw08.example.net", None, "everyone", ("ios", "access")),
        ("sw10.example.net", "sw10.example.net", None, "everyone", ("ios", "access")),
        ("lab", "192.0.2.9", None, "", ("ios", "access")),
        ("core1", "192.0.2.1", 8300, "core-admin", ("ios", "core")),
    ]
    assert "vault.yml" in listed.notes[0]
    assert [note.rpartition(": ")[2] for note in listed.notes[1:]] == ["lab", "web1", "n9k"]
    assert "hunter" not in repr(listed)


def test_an_inventory_that_names_no_system_is_taken_whole_except_for_servers(tmp_path):
    write(tmp_path, {"h.ini": "sw1\nlocalhost ansible_connection=local\nad ansible_connection=winrm\n"})

    assert [device.name for device in read_device_file(tmp_path / "h.ini").devices] == ["sw1"]


@pytest.mark.parametrize(
    ("name", "text", "place"),
    [
        ("h.ini", "[a]\nsw1 ansible_password=x hunter2\n", "h.ini:2"),
        ("h.ini", "[a]\nsw1 ansible_password='hunter2\n", "h.ini:2"),
        ("h.ini", "[a]\nsw[9:1]\n", "h.ini:2"),
        ("h.ini", "[a:child]\n", "h.ini:1"),
        ("h.ini", "[a]\nsw1\n[a:children]\nb\n[b:children]\na\n", "h.ini"),
        ("h.ini", "#!/usr/bin/env python3\n", "h.ini"),
        ("h.yml", "plugin: netbox.netbox.nb_inventory\n", "h.yml"),
        ("h.yml", "all:\n  hosts:\n    - sw1\n", "h.yml:3"),
        ("h.yml", "all:\n  hosts:\n  sw1:\n", "h.yml:3"),
        ("h.yml", "all:\n  vars:\n\tpassword: hunter2\n", "h.yml:3"),
        ("h.yml", "all: &a\n  children: {b: *a}\n", "h.yml:1"),
    ],
)
def test_a_broken_inventory_is_refused_at_its_line_without_quoting_it(tmp_path, name, text, place):
    write(tmp_path, {name: text})

    with pytest.raises(Refused) as caught:
        read_device_file(tmp_path / name)

    assert caught.value.subject == str(tmp_path / place)
    assert "hunter2" not in caught.value.message


def test_network_as_code_data_gives_the_hosts_of_its_managed_devices(tmp_path):
    data = """\
iosxe:
  device_groups: [{name: LEAFS, devices: [LEAF_1]}]
  devices:
    - {name: LEAF_1, host: "192.0.2.1:8300"}
    - {name: old, url: "https://192.0.2.2:8443/"}
    - {name: rest, host: "192.0.2.3:443", protocol: restconf}
    - {name: spare, host: 192.0.2.4, managed: false}
    - {name: unknown}
"""
    write(tmp_path, {"data/devices.nac.yaml": data})

    listed = read_project_hosts(DirectoryFiles(tmp_path), "")

    assert [(item.name, item.host, item.port, item.groups, item.place) for item in listed.devices] == [
        ("LEAF_1", "192.0.2.1", 8300, ("LEAFS",), "data/devices.nac.yaml:4"),
        ("old", "192.0.2.2", None, (), "data/devices.nac.yaml:5"),
        ("rest", "192.0.2.3", None, (), "data/devices.nac.yaml:6"),
    ]
    assert [note.rpartition(": ")[2] for note in listed.notes] == ["spare", "unknown"]


@pytest.mark.parametrize(
    ("variable", "jump_host"),
    [
        ("ansible_ssh_common_args='-o ProxyJump=ops@192.0.2.9:2222'", "ops@192.0.2.9:2222"),
        ("ansible_ssh_extra_args=-J bastion.example.net", "bastion.example.net"),
        ("""ansible_ssh_common_args='-o ProxyCommand="sshpass -p hunter2 ssh -W %h:%p b"'""", UNKNOWN_JUMP_HOST),
        ("ansible_paramiko_proxy_command=ssh -W %h:%p b", UNKNOWN_JUMP_HOST),
        ("ansible_ssh_common_args='-o ProxyJump=none -o StrictHostKeyChecking=no'", ""),
    ],
)
def test_the_jump_host_of_a_device_is_read(tmp_path, variable, jump_host):
    (tmp_path / "hosts.ini").write_text(f"[branch]\nsw1\n[branch:vars]\n{variable}\n")
    assert [device.jump_host for device in read_device_file(tmp_path / "hosts.ini").devices] == [jump_host]


@pytest.mark.ci
def test_the_limit_of_hosts_is_for_all_ranges_together(tmp_path):
    (tmp_path / "hosts.ini").write_text("".join(f"site{site}-[1:60000]\n" for site in range(100)))
    with pytest.raises(Refused) as caught:
        read_device_file(tmp_path / "hosts.ini")
    assert (caught.value.code, caught.value.subject) == (ErrorCode.DEVICE_LIST_INVALID, f"{tmp_path}/hosts.ini:2")


def test_aliases_cannot_multiply_an_inventory_without_end(tmp_path, monkeypatch):
    monkeypatch.setattr(ansible_files, "_MAX_MENTIONS", 1000)
    levels = (f"g{n + 1}: &g{n + 1} {{children: {{a{n}: *g{n}, b{n}: *g{n}}}}}\n" for n in range(40))
    (tmp_path / "hosts.yml").write_text("g0: &g0 {}\n" + "".join(levels))
    with pytest.raises(Refused) as caught:
        read_device_file(tmp_path / "hosts.yml")
    assert caught.value.code is ErrorCode.DEVICE_LIST_INVALID
