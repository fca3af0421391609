"""The state directory of a local system: its lock, stale state files, and certificates."""

import errno
import os
import shlex
import stat
from datetime import timedelta
from pathlib import Path

import pytest
import yaml
from cryptography import x509

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.system.ports import pick_ports
from gitops_ctl.server.certificates import CertificateAuthority, ensure_service_account_key
from gitops_ctl.server.cluster.control_plane import issue_kubeconfig
from gitops_ctl.server.programs.binaries import PROGRAMS, find_asset_binaries
from gitops_ctl.server.programs.cache import get_programs_cache
from gitops_ctl.server.programs.resources import get_free_memory, require_memory
from gitops_ctl.server.state import SystemDirectory, SystemState, default_directory, delete_directory, get_state_home


def a_state(kind: str = "processes") -> SystemState:
    return SystemState(kind, "https://127.0.0.1:1", "/k", "v1", 1, {"etcd": 2})


def test_a_record_that_a_killed_supervisor_left_does_not_count(tmp_path: Path) -> None:
    directory = SystemDirectory(tmp_path)
    with directory.lock():
        directory.write_state(a_state())
        assert directory.state() == a_state()
        assert directory.get_lock_holder() == os.getpid()
    assert directory.state() is None
    assert directory.get_lock_holder() is None


def test_a_cluster_that_is_not_made_of_our_processes_counts_without_a_holder(tmp_path: Path) -> None:
    directory = SystemDirectory(tmp_path)
    directory.write_state(a_state("external"))
    assert directory.state() == a_state("external")


def test_only_one_process_can_hold_a_directory(tmp_path: Path) -> None:
    with SystemDirectory(tmp_path).lock(), pytest.raises(BlockedError) as caught, SystemDirectory(tmp_path).lock():
        pass
    assert caught.value.code is ErrorCode.LOCAL_BUSY
    assert f"`gitops-ctl down --directory {tmp_path}`" in caught.value.hint


def test_a_suggested_command_names_any_directory_but_the_default(tmp_path: Path) -> None:
    other = SystemDirectory(tmp_path / "my lab").format_command("down --purge")
    assert shlex.split(other) == ["gitops-ctl", "down", "--purge", "--directory", str(tmp_path / "my lab")]
    assert SystemDirectory(default_directory()).format_command("down") == "gitops-ctl down"


@pytest.mark.parametrize("text", ["", "{", "[]", '{"kind": "processes"}', '"x"'], ids=repr)
def test_a_damaged_record_is_no_record(tmp_path: Path, text: str) -> None:
    (tmp_path / "system.json").write_text(text)
    (tmp_path / "ports.json").write_text(text)
    assert SystemDirectory(tmp_path).state() is None
    assert SystemDirectory(tmp_path).ports() == ()


def test_the_state_directory_follows_the_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", "/elsewhere")
    assert get_state_home() == Path("/elsewhere/gitops-ctl")


def test_authorities_and_the_token_key_are_kept_and_certificates_are_new(tmp_path: Path) -> None:
    first, second = (CertificateAuthority(tmp_path, "ca", clock=SystemClock()) for _ in range(2))
    assert first.certificate_path.read_bytes() == second.certificate_path.read_bytes()
    one = first.issue_client("admin", user="u")[0].read_bytes()
    assert second.issue_client("admin", user="u")[0].read_bytes() != one
    private = ensure_service_account_key(tmp_path)[0].read_bytes()
    assert ensure_service_account_key(tmp_path)[0].read_bytes() == private


def test_a_client_certificate_names_user_and_groups_and_cannot_be_a_server(tmp_path: Path) -> None:
    authority = CertificateAuthority(tmp_path, "ca", clock=SystemClock())
    path, key = authority.issue_client("who", user="system:serviceaccount:a:b", groups=("g1", "g2"))
    certificate = x509.load_pem_x509_certificate(path.read_bytes())
    assert certificate.subject.rfc4514_string() == "CN=system:serviceaccount:a:b,O=g2,O=g1"
    usage = certificate.extensions.get_extension_for_class(x509.ExtendedKeyUsage).value
    assert [purpose.dotted_string for purpose in usage] == ["1.3.6.1.5.5.7.3.2"]
    lifetime = certificate.not_valid_after_utc - certificate.not_valid_before_utc
    assert timedelta(days=364) < lifetime < timedelta(days=367)
    assert stat.S_IMODE(key.stat().st_mode) == 0o600


@pytest.mark.ci
@pytest.mark.parametrize("made_so", [False, True])
def test_an_ca_that_is_there_signs_whichever_sort_its_key_is(tmp_path: Path, made_so: bool) -> None:
    made = CertificateAuthority(tmp_path, "ca", clock=SystemClock(), fast_verify=made_so)
    root = x509.load_pem_x509_certificate(made.certificate_path.read_bytes())
    path, _ = CertificateAuthority(tmp_path, "ca", clock=SystemClock(), fast_verify=not made_so).issue_client(
        "who", user="u"
    )
    x509.load_pem_x509_certificate(path.read_bytes()).verify_directly_issued_by(root)


def test_a_kubeconfig_holds_everything_and_is_private(tmp_path: Path) -> None:
    path = issue_kubeconfig(
        SystemDirectory(tmp_path), "author", server="https://127.0.0.1:6443", user="network-author", clock=SystemClock()
    )
    text = path.read_text()
    obj = yaml.load(text, Loader=yaml.SafeLoader)
    assert obj["clusters"][0]["cluster"]["server"] == "https://127.0.0.1:6443"
    assert str(tmp_path) not in text
    assert stat.S_IMODE(path.stat().st_mode) == 0o600


def test_ports_of_the_last_start_are_preferred_and_a_taken_one_is_replaced() -> None:
    ports = pick_ports(3)
    assert max(ports) < 32768, "from there on the system gives them to any outgoing connection"
    assert len(set(ports)) == 3
    assert pick_ports(3, preferred=ports) == ports
    first, second = pick_ports(2, preferred=(ports[0], ports[0]))
    assert first == ports[0]
    assert second != ports[0]


def test_assets_that_lack_a_program_are_not_taken(tmp_path: Path) -> None:
    for name in PROGRAMS[:-2]:
        (tmp_path / name).touch(0o755)
    assert find_asset_binaries({"KUBEBUILDER_ASSETS": str(tmp_path)}) is None
    for name in PROGRAMS:
        (tmp_path / name).touch(0o755)
    result = find_asset_binaries({"KUBEBUILDER_ASSETS": str(tmp_path)})
    assert result is not None
    assert result.kube_apiserver == tmp_path / "kube-apiserver"
    assert find_asset_binaries({}) is None


def test_the_memory_limit_of_a_container_counts(tmp_path: Path) -> None:
    meminfo = tmp_path / "meminfo"
    meminfo.write_text("MemTotal: 9 kB\nMemAvailable:  4194304 kB\n")
    assert get_free_memory(meminfo=meminfo, group=tmp_path) == 4 * 1024**3
    (tmp_path / "memory.max").write_text("2147483648\n")
    (tmp_path / "memory.current").write_text("1073741824\n")
    assert get_free_memory(meminfo=meminfo, group=tmp_path) == 1024**3
    (tmp_path / "memory.max").write_text("max\n")
    assert get_free_memory(meminfo=meminfo, group=tmp_path) == 4 * 1024**3
    with pytest.raises(BlockedError, match=r"needs 2\.5 GB of memory, but only 1\.0 GB are free"):
        require_memory(1024**3, needed=5 * 1024**3 // 2)


def test_relative_homes_are_the_same_for_children_that_run_elsewhere(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", "state")
    monkeypatch.setenv("XDG_CACHE_HOME", "cache")
    assert (get_state_home(), get_programs_cache()) == (
        Path.cwd() / "state/gitops-ctl",
        Path.cwd() / "cache/gitops-ctl/peers",
    )


@pytest.mark.slow
@pytest.mark.parametrize("name", ["ca.crt", "ca.key", "service-account.key", "service-account.pub"])
def test_a_kept_key_or_certificate_that_is_empty_is_named_with_a_remedy_that_works(tmp_path: Path, name: str) -> None:
    def load() -> object:
        return (
            CertificateAuthority(tmp_path, "ca", clock=SystemClock())
            if name.startswith("ca")
            else ensure_service_account_key(tmp_path)
        )

    load()
    (tmp_path / name).write_bytes(b"")
    with pytest.raises(BlockedError, match="remove it") as caught:
        load()
    assert (caught.value.code, caught.value.subject) == (ErrorCode.LOCAL_SYSTEM, str(tmp_path / name))
    (tmp_path / name).unlink()
    load()


def test_a_new_directory_is_closed_to_other_users(tmp_path):
    SystemDirectory(tmp_path / "state").create()
    assert (tmp_path / "state").stat().st_mode & 0o077 == 0


def refuse_to_remove(monkeypatch, name, number):
    rmdir = os.rmdir

    def remove(path, **options):
        if Path(path).name == name:
            raise OSError(number, os.strerror(number))
        rmdir(path, **options)

    monkeypatch.setattr(os, "rmdir", remove)


@pytest.mark.parametrize(("mounted", "left"), [("volume", []), ("etcd", ["etcd"]), ("member", ["etcd", "member"])])
def test_a_purge_empties_a_mount_point_and_leaves_it(tmp_path, monkeypatch, mounted, left):
    directory = SystemDirectory(tmp_path / "volume")
    with directory.lock():
        (directory.path / "etcd/member").mkdir(parents=True)
        (directory.path / "etcd/member/db").write_text("data")
        refuse_to_remove(monkeypatch, mounted, errno.EBUSY)
        directory.remove()
    assert sorted(path.name for path in directory.path.rglob("*")) == left


def test_another_failure_of_a_deletion_is_raised(tmp_path, monkeypatch):
    (tmp_path / "etcd").mkdir()
    refuse_to_remove(monkeypatch, "etcd", errno.EROFS)
    with pytest.raises(OSError, match="Read-only"):
        delete_directory(tmp_path)
