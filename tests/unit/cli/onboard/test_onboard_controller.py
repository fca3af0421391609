"""`onboard NAME=URL` up to its signed commit, and `commit` after it. tests/e2e/test_controller_page.py has the cluster."""

import asyncio
import subprocess
import threading

import pytest
import yaml

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.cli.commit import flow
from gitops_ctl.cli.onboard.controller_onboarding import ControllerOnboarding
from gitops_ctl.cli.onboard.system import TargetSystem
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.devices.onboarding.cluster_objects import decode_secret
from gitops_ctl.lab.controllers.server import build_simulator
from gitops_ctl.workflows.changes.cluster_view import ClusterView
from gitops_ctl.workflows.onboarding.controller_comparison import ControllerComparison
from tests.support.devices.config.nac_checkout import NacCheckout
from tests.support.devices.config.onboarding import PASSWORD, become_new_user
from tests.support.network_controllers.projects import ANSIBLE, PROJECTS

pytestmark = pytest.mark.slow
CONFIG = "clusters/network/configs/main-config.yaml"
CONTROLLER = "clusters/network/inventory/main.yaml"
POOLS = PROJECTS["catalyst-center"]


@pytest.fixture
def stored(monkeypatch):
    """The objects that `onboard` would store in the cluster, by name."""
    objects = {}

    async def skip(*_):
        pass

    async def compare(_self, _config, planned, _head):
        objects.update((obj["metadata"]["name"], obj) for obj in planned)
        return ControllerComparison()

    monkeypatch.setattr(TargetSystem, "start", skip)
    monkeypatch.setattr(ControllerOnboarding, "_compare", compare)
    monkeypatch.setattr(flow, "read_cluster", lambda *_, **__: ClusterView(error="no cluster runs"))
    return objects


@pytest.fixture
def checkout(tmp_path, monkeypatch, capsys, stored):
    return NacCheckout(become_new_user(tmp_path, monkeypatch), capsys)


@pytest.fixture
def serve(tmp_path):
    """Starts a simulator of a product. It has a thread of its own, since the commands run their own event loop."""
    loop = asyncio.new_event_loop()
    thread = threading.Thread(target=loop.run_forever)
    thread.start()
    started = []

    def start(product):
        simulator = build_simulator(product, tmp_path / f"simulator-{len(started)}", {})
        simulator.password = PASSWORD
        asyncio.run_coroutine_threadsafe(simulator.start(), loop).result()
        started.append(simulator)
        return simulator

    yield start
    for simulator in started:
        asyncio.run_coroutine_threadsafe(simulator.stop(), loop).result()
    loop.call_soon_threadsafe(loop.stop)
    thread.join()
    loop.close()


def onboard(checkout, simulator, *options):
    trust = ("--ca-file", str(simulator.ca_path))  # a later --ca-file wins
    return checkout.run("onboard", f"main={simulator.url}", "--yes", "--username", "admin", *trust, *options)


def read_spec(checkout, path):
    return yaml.safe_load(run_git("show", f"HEAD:{path}", directory=checkout.root))["spec"]


def onboard_pools(checkout, serve, *options):
    POOLS.write(checkout.root)
    simulator = serve("catalyst-center")
    done = onboard(checkout, simulator, *options)
    assert done.code == 0, done.err
    return simulator


@pytest.mark.ci
def test_commit_resolves_an_edit_shows_both_values_and_enforces(checkout, serve):
    onboard_pools(checkout, serve)
    checkout.edit(POOLS.file, POOLS.old, POOLS.new)

    done = checkout.run("commit", "--enforce", "main", "--yes")

    assert done.code == 0, done.err
    assert "dns_servers: [192.0.2.53] -> [192.0.2.99]" in done.out
    spec = read_spec(checkout, CONFIG)
    assert (spec["mode"], spec["modelSource"]["resolved"], POOLS.new in str(spec["source"])) == ("apply", True, True)
    assert run_git("status", "--porcelain", directory=checkout.root) == ""


@pytest.mark.parametrize("product", PROJECTS)
def test_the_data_gives_the_type_and_nothing_is_written_to_the_controller(
    checkout, serve, stored, monkeypatch, product
):
    for name in ("OPERATOR_PASSWORD", "SNMP_COMMUNITY", "TACACS_KEY"):
        monkeypatch.setenv(name, f"tulip-{name}")
    PROJECTS[product].write(checkout.root)
    checkout.write({"pipeline.yml": "stages: [deploy]\n"})
    simulator = serve(product)

    done = onboard(checkout, simulator)

    assert done.code == 0, done.err
    assert (read_spec(checkout, CONTROLLER)["type"], read_spec(checkout, CONFIG)["mode"]) == (product, "report")
    assert "ownershipPolicy" not in read_spec(checkout, CONFIG)
    assert simulator.mutations == []
    assert decode_secret(stored["main-login"]) == {"username": b"admin", "password": PASSWORD.encode()}
    assert [finding for finding in checkout.check() if finding[1] == "error"] == []
    history = run_git("log", "-p", directory=checkout.root)
    assert (PASSWORD in history, "tulip-" in history + done.out + done.err) == (False, False)
    if product == "sdwan":
        assert decode_secret(stored["main-values"])["tacacs-key"] == b"tulip-TACACS_KEY"


def test_a_second_run_commits_nothing_unless_it_is_told_to_own(checkout, serve):
    simulator = onboard_pools(checkout, serve)
    checkout.edit(POOLS.file, POOLS.old, POOLS.new)
    head = run_git("rev-parse", "HEAD", directory=checkout.root)

    assert onboard(checkout, simulator).code == 0
    assert run_git("rev-parse", "HEAD", directory=checkout.root) == head

    assert onboard(checkout, simulator, "--own").code == 0
    spec = read_spec(checkout, CONFIG)
    assert (spec["ownershipPolicy"], spec["prunePolicy"], POOLS.new in str(spec)) == ("Declared", "Delete", False)


def test_an_enforced_config_is_not_given_ownership(checkout, serve):
    simulator = onboard_pools(checkout, serve)
    assert checkout.run("commit", "--enforce", "--yes").code == 0

    assert onboard(checkout, simulator, "--own").code == 1
    assert "prunePolicy" not in read_spec(checkout, CONFIG)


@pytest.mark.quick
def test_no_password_goes_to_a_server_that_the_given_ca_does_not_vouch_for(checkout, serve):
    POOLS.write(checkout.root)
    simulator = serve("catalyst-center")

    done = onboard(checkout, simulator, "--ca-file", str(serve("sdwan").ca_path))

    assert ErrorCode.CERTIFICATE_REFUSED.label in done.err
    assert (simulator.requests, (checkout.root / ".git").exists()) == ([], False)


@pytest.mark.quick
def test_yes_sends_no_password_to_a_new_certificate(checkout, serve):
    simulator = serve("catalyst-center")

    done = checkout.run("onboard", f"main={simulator.url}", "--yes", "--username", "admin", "--type", "catalyst-center")

    assert (ErrorCode.CERTIFICATE_REFUSED.label in done.err, simulator.requests) == (True, [])


def test_a_pinned_certificate_is_accepted_and_no_other(checkout, serve, stored, tmp_path, monkeypatch):
    POOLS.write(checkout.root)
    simulator = serve("catalyst-center")
    with monkeypatch.context() as terminal:
        terminal.setattr("sys.stdin.isatty", lambda: True)
        terminal.setattr("click.confirm", lambda *_, **__: True)
        assert checkout.run("onboard", f"main={simulator.url}", "--yes", "--username", "admin").code == 0
    pin = tmp_path / "pin.pem"
    pin.write_text(stored["main-ca"]["data"]["ca.crt"])
    other = serve("catalyst-center")

    assert pin.read_text() != simulator.ca_path.read_text()
    assert onboard(checkout, simulator, "--ca-file", str(pin)).code == 0
    (tmp_path / "empty").mkdir()
    done = onboard(checkout, other, "--ca-file", str(pin), "-C", str(tmp_path / "empty"))
    assert (ErrorCode.CERTIFICATE_REFUSED.label in done.err, other.requests) == (True, [])


def test_a_wrong_password_and_a_missing_value_write_nothing(checkout, serve):
    PROJECTS["sdwan"].write(checkout.root)
    simulator = serve("sdwan")

    assert "TACACS_KEY" in onboard(checkout, simulator).err
    simulator.password = "another"
    assert ErrorCode.DEVICE_CREDENTIAL_REFUSED.label in onboard(checkout, simulator).err
    assert not (checkout.root / ".git").exists()


@pytest.mark.parametrize("product", PROJECTS)
def test_without_a_project_the_controller_is_recognized_and_listed(checkout, serve, product):
    done = onboard(checkout, serve(product), "-o", "json")

    assert done.code == 0, done.err
    assert (done.json["type"], list(checkout.root.iterdir())) == (product, [])


def test_the_list_has_the_objects_that_exist(checkout, serve):
    simulator = serve("nexus-dashboard")
    simulator.fabrics["east"] = []
    vrf = {"fabric": "east", "vrfName": "blue", "vrfId": 5, "vrfTemplateConfig": {}}
    simulator.configuration.get_fabric("east").definitions["vrf", "blue"] = vrf

    assert onboard(checkout, simulator, "-o", "json").json["objects"]["vrf"] == ["east/blue"]


def test_each_of_two_fabrics_gets_its_own_config_and_scope(checkout, serve):
    east = ANSIBLE["host_vars/east/fabric.nac.yaml"]
    checkout.write({**ANSIBLE, "host_vars/west/fabric.nac.yaml": east.replace("east", "west")})
    simulator = serve("nexus-dashboard")

    assert "--project" in onboard(checkout, simulator).err
    for fabric in ("east", "west"):
        done = onboard(checkout, simulator, "--project", f"host_vars/{fabric}")
        assert done.code == 0, done.err

    assert read_spec(checkout, "clusters/network/configs/main-west-config.yaml")["scope"] == "west"
    assert [finding for finding in checkout.check() if finding[1] == "error"] == []


def test_an_existing_policy_gets_the_rules_for_controllers_first(checkout, serve):
    simulator = onboard_pools(checkout, serve)
    policy = yaml.safe_load((checkout.root / POLICY_PATH).read_text())
    rules = policy["rules"]
    checkout.write({POLICY_PATH: yaml.safe_dump({**policy, "rules": rules[:-2]})})
    run_git("commit", "-qam", "Drop the rules", directory=checkout.root)

    assert onboard(checkout, simulator).code == 0
    assert yaml.safe_load((checkout.root / POLICY_PATH).read_text())["rules"] == rules


def test_a_new_secret_of_the_data_is_refused_until_onboard_stores_it(checkout, serve, stored, monkeypatch):
    simulator = onboard_pools(checkout, serve)
    building = "{name: Vault, parent_name: Global, country: Norway, address: !env VAULT_ADDRESS}"
    checkout.write({"data/vault.nac.yaml": f"catalyst_center:\n  sites:\n    buildings: [{building}]\n"})
    assert checkout.run("commit", "--yes").code == 1

    monkeypatch.setenv("VAULT_ADDRESS", "Quay 1")
    assert onboard(checkout, simulator).code == 0
    assert checkout.run("commit", "--yes").code == 0
    assert decode_secret(stored["main-values"]) == {"vault-address": b"Quay 1"}


def test_commit_keeps_a_hand_edit_of_the_resolved_data_but_takes_an_earlier_resolve(checkout, serve):
    onboard_pools(checkout, serve)
    checkout.edit(CONFIG, POOLS.old, "192.0.2.77")
    assert ErrorCode.NAC_RESOLVED_STALE.label in checkout.run("commit", "--yes").err

    checkout.edit(POOLS.file, POOLS.old, POOLS.new)
    assert checkout.run("nac", "resolve", ".", "--write", "clusters/network/configs").code == 0
    checkout.edit(POOLS.file, POOLS.new, "192.0.2.98")
    assert checkout.run("commit", "--yes").code == 0


@pytest.mark.parametrize(
    "arguments",
    [
        ["main=http://controller.example.net"],
        ["main=https://admin:tulip@controller.example.net"],
        ["https://controller.example.net"],
        ["main=https://controller.example.net", "sw1=192.0.2.1"],
        ["main=https://controller.example.net", "--group", "access"],
        ["main=https://controller.example.net", "--type", "other"],
        ["sw1=192.0.2.1", "--own"],
    ],
)
def test_wrong_arguments_are_refused_before_anything_is_contacted(checkout, arguments):
    done = checkout.run("onboard", "--yes", *arguments)

    assert (ErrorCode.USAGE.label in done.err, "tulip" in done.err) == (True, False)


@pytest.mark.ci
def test_check_passes_over_the_files_of_ansible_but_not_a_broken_manifest_among_them(checkout):
    checkout.write({**ANSIBLE, "group_vars/map.yaml": "kind: ConfigMap\nmetadata: {name: a}\n"})

    assert [file for _, severity, file, _ in checkout.check() if severity == "error"] == ["group_vars/map.yaml"]


def test_commit_does_not_carry_the_data_of_someone_who_may_not_change_the_controller(checkout, serve, tmp_path):
    onboard_pools(checkout, serve)
    assert checkout.run("commit", "--enforce", "--yes").code == 0
    key = tmp_path / "junior"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f", key], check=True)
    policy = yaml.safe_load((checkout.root / POLICY_PATH).read_text())
    policy["people"].append({"name": "junior", "keys": [{"ssh": key.with_suffix(".pub").read_text().strip()}]})
    policy["roles"]["author"] = [*policy["roles"]["author"], "junior"]
    policy["rules"].insert(0, {"paths": ["clusters/**"], "verbs": ["edit"], "roles": ["policy-admin"]})
    checkout.write({POLICY_PATH: yaml.safe_dump(policy)})
    run_git("commit", "-qam", "Add an author", directory=checkout.root)
    checkout.edit(POOLS.file, POOLS.old, POOLS.new)
    run_git("-c", f"user.signingKey={key}", "commit", "-qam", "Change a server", directory=checkout.root)

    assert ErrorCode.AUTHORITY_MISSING.label in checkout.run("commit", "--yes").err
    assert POOLS.new not in str(read_spec(checkout, CONFIG))
