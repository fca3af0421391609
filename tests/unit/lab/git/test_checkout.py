"""The checkout of a demo and the people who commit in it."""

from pathlib import Path

from gitops_ctl.lab.git.checkout import DemoCheckout
from gitops_ctl.lab.git.server import GitLogin


def test_what_a_killed_demo_left_behind_is_not_in_the_way(tmp_path: Path) -> None:
    keys = []
    for _ in range(2):
        workshop = DemoCheckout(tmp_path, tmp_path / "ca.crt", GitLogin("owner", "secret"))
        workshop.start("https://git.example.net/network")
        (workshop.checkout / "device.yaml").write_text("kind: CiscoDevice\n")
        assert workshop.commit("A device", author="network-author")
        keys.append(workshop.person("network-author").public_key)
    assert workshop.run("rev-list", "--count", "HEAD").strip() == "1"
    assert keys[0] != keys[1]


def test_git_accepts_the_signature_that_was_made_without_ssh_keygen(tmp_path: Path) -> None:
    workshop = DemoCheckout(tmp_path, tmp_path / "ca.crt", GitLogin("owner", "secret"))
    workshop.start("https://git.example.net/network")
    (workshop.checkout / "device.yaml").write_text("kind: CiscoDevice\n")
    commit = workshop.commit("A device\n\nWith a body.", author="network-author")
    person, signers = workshop.person("network-author"), tmp_path / "signers"
    signers.write_text(f"{person.email} {person.public_key}\n")
    shown = workshop.run("-c", f"gpg.ssh.allowedSignersFile={signers}", "log", "--format=%H %G? %GS")
    assert shown == f"{commit} G {person.email}\n"
