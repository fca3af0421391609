"""The parts of `gitops-ctl demo cni` that need no cluster. See also tests/e2e/test_cni_demo.py."""

from pathlib import Path
from unittest.mock import create_autospec

from gitops_ctl.lab.demo.cni.environment import CniDriver
from gitops_ctl.lab.demo.cni.repository import TEAM, VALUES_FILE, list_example_machines, write_cluster
from gitops_ctl.lab.demo.cni.scenario import MigrationScenario, parse_cilium_values
from gitops_ctl.lab.demo.driver import Predicate
from gitops_ctl.lab.demo.repository import DemoRepository
from gitops_ctl.lab.git.checkout import DemoCheckout
from gitops_ctl.lab.git.server import GitLogin
from gitops_ctl.lab.simulators.target_cluster import CiliumValues

EXAMPLES = Path(__file__).resolve().parents[4] / "examples-repo"


def test_the_example_declares_three_control_planes_before_two_workers() -> None:
    roles = [machine.role for machine in list_example_machines()]
    assert roles == ["controlplane"] * 3 + ["worker"] * 2


def test_what_the_owner_of_cilium_rolls_out_is_what_the_file_reports() -> None:
    before = (EXAMPLES / VALUES_FILE).read_bytes()
    assert parse_cilium_values(before) == CiliumValues(replacement=False, roll_out_pods=True)
    more = b"k8sServiceHost: localhost\nk8sServicePort: 7445\n"
    after = before.replace(b"kubeProxyReplacement: false\n", b"kubeProxyReplacement: true\n" + more)
    assert parse_cilium_values(after) == CiliumValues(replacement=True, roll_out_pods=True, host="localhost", port=7445)


def test_the_repository_holds_this_forges_key_and_the_addresses_of_the_machines(tmp_path: Path) -> None:
    (tmp_path / "ca.crt").touch()
    login, key = GitLogin("owner", "secret"), "ssh-ed25519 of-this-forge"
    workshop = DemoCheckout(tmp_path, tmp_path / "ca.crt", login)
    repository = DemoRepository(TEAM, workshop, url="https://forge.example.net/a.git", reader=login, proposer_key=key)
    addresses = {machine.name: f"127.0.0.1:{50001 + n}" for n, machine in enumerate(list_example_machines())}
    write_cluster(repository, addresses)
    assert workshop.run("rev-list", "--max-parents=0", "HEAD").strip() == repository.tenant.root
    machines = (workshop.checkout / "clusters/north/machines.yaml").read_text()
    assert all(f"address: {address}\n" in machines for address in addresses.values())
    assert "192.0.2." not in machines
    assert key in workshop.run("show", "HEAD:.gitops-ctl/trust.yaml")


async def test_each_step_of_a_phase_is_shown_once_whichever_is_seen_first() -> None:
    seen = [("SwitchingMachines", step) for step in ("4-set-mode", "5-switch-machines", "5-switch-machines")]
    seen.append(("Succeeded", "7-probe-service"))
    harness = create_autospec(CniDriver, instance=True)
    harness.find_operation.side_effect = [{"status": {"phase": phase, "step": step}} for phase, step in seen]
    shown: list[str] = []
    harness.kubectl.side_effect = lambda *_: shown.append(seen[harness.find_operation.await_count - 1][1])

    async def until(_: str, holds: Predicate) -> None:
        while not await holds():
            pass

    harness.wait_until.side_effect = until
    await MigrationScenario(harness)._wait_for_phase("Succeeded", "replaced")
    assert shown == ["4-set-mode", "5-switch-machines", "7-probe-service"]
