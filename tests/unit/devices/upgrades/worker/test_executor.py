"""The executor with the cluster's Secrets, Lease and maintenance session."""

import base64
from contextlib import asynccontextmanager
from types import SimpleNamespace

import pytest

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.access.gnoi.target import GnoiTarget
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.identity import device_key, mutation_lease_name
from gitops_ctl.devices.model.worker_revision import worker_revision
from gitops_ctl.devices.upgrades.worker.executor import UpgradeExecutor
from gitops_ctl.devices.worker.device_context import NetworkWorkerDependencies
from gitops_ctl.devices.worker.identity import WorkerIdentity
from gitops_ctl.devices.worker.secret_reader import SecretReader
from tests.doubles.apiserver.direct import direct_client
from tests.doubles.gnoi import DirectGnoi
from tests.support.devices.access.workers import HOST_KEY
from tests.support.devices.upgrades.admission_harness import DEVICES, UPGRADES
from tests.support.devices.upgrades.planning import NAMESPACE, ago
from tests.support.devices.upgrades.worker_harness import POD, UpgradeHarness
from tests.unit.devices.upgrades.worker.test_prepared import PREPARE, ask_invalidation

pytestmark = pytest.mark.ci

SECRETS, LEASES = ("", "secrets"), ("coordination.k8s.io", "leases")
LEASE = mutation_lease_name(NAMESPACE, "edge-1")
DIGEST = f"sha256:{'4' * 64}"


class ExecutorHarness(UpgradeHarness):
    """An upgrade whose worker reads the Secrets and takes the Lease itself."""

    def __init__(self, directory, plan=None):
        super().__init__(directory, plan=plan)
        self.change(DEVICES, "edge-1", "spec", "credentialSecretRef", to={"name": "login"})
        self.change(DEVICES, "edge-1", "spec", "gnoi", to={"transportSecurity": "plaintext"})
        self.log_in("one")
        labels = {names.LEASE_DEVICE: device_key(NAMESPACE, "edge-1")}
        meta = {"name": LEASE, "namespace": NAMESPACE, "uid": "lease-uid", "labels": labels}
        lease = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": meta, "spec": {}}
        self.put(LEASES, lease)
        with self.switch.change() as device:
            device["serial"] = self.get_object(DEVICES, "edge-1")["spec"]["physicalIdentity"].upper()
        self.cached = None
        target = GnoiTarget("192.0.2.1", 50052)
        self.gnoi = DirectGnoi({str(target): self.switch}, point=self._called)

    def log_in(self, password):
        """The login of the switch, made or rotated."""
        texts = {"username": "operator", "password": password, "known_hosts": f"[192.0.2.1]:830 {HOST_KEY}\n"}
        data = {key: base64.b64encode(value.encode()).decode() for key, value in texts.items()}
        meta = {"name": "login", "namespace": NAMESPACE, "uid": "login-uid"}
        self.put(SECRETS, {"apiVersion": "v1", "kind": "Secret", "metadata": meta, "data": data})

    def prove(self):
        """The manager takes up the revision that the worker loaded."""
        version = self.get_object(SECRETS, "login")["metadata"]["resourceVersion"]
        revision = worker_revision(template_digest=DIGEST, credential=version, tls="", provisioning="")
        for member in ("desiredRevision", "observedRevision"):
            self.change(DEVICES, "edge-1", "status", "networkWorkerRevision", member, to=revision)

    def acknowledge_session(self):
        """The manager guards the Node."""
        lease = self.get_object(LEASES, LEASE)
        asked = {name: lease["metadata"]["annotations"][names.MAINTENANCE + name] for name in names.MAINTENANCE_FIELDS}
        admission = self.status["managerAdmission"]
        session = {
            "phase": "Acknowledged",
            "protocolVersion": asked["request-version"],
            "purpose": asked["purpose"],
            "sessionToken": asked["session-token"],
            "lease": {
                **{item: lease["metadata"][item] for item in ("namespace", "name", "uid")},
                "holder": self.holder,
            },
            "operation": {item: asked[f"operation-{item}"] for item in ("namespace", "name", "uid")},
            "deviceUID": self.get_object(DEVICES, "edge-1")["metadata"]["uid"],
            "nodeName": self.upgrade()["metadata"]["annotations"][names.NODE_NAME],
            "nodeUID": admission["nodeUID"],
        }
        self.change(DEVICES, "edge-1", "status", "maintenanceSession", to=session)

    @property
    def holder(self):
        return self.get_object(LEASES, LEASE)["spec"].get("holderIdentity", "")

    @asynccontextmanager
    async def executing(self):
        """One process: the entry as a function without arguments."""
        client = direct_client(self.api, component="worker", clock=self.clock)
        equipment = NetworkWorkerDependencies(
            client=client,
            namespace=NAMESPACE,
            identity=WorkerIdentity(f"system:serviceaccount:{NAMESPACE}:network-management", POD, "pod-uid"),
            template_digest=DIGEST,
            secrets=SecretReader(client, namespace=NAMESPACE),
            lease_namespace=NAMESPACE,
            netconf=self.netconf,
            gnoi=self.gnoi,
            journal=self.journal,
            spool=self.spool,
            sources=SimpleNamespace(download=lambda _endpoint, _login: self._download()),
            new_id=lambda: f"00000000-0000-4000-8000-{next(self._tokens):012d}",
        )
        key = NamespacedName(NAMESPACE, "edge-1")
        place = equipment.create_context(key, get_cached=lambda: self.cached or self.get_object(DEVICES, "edge-1"))
        executor, upgrade = (
            UpgradeExecutor(equipment, self.fetch_secrets),
            NamespacedName(NAMESPACE, self.target().child_name),
        )

        async def step(times=1):
            for _ in range(times):
                wait_s = await executor.reconcile(place, upgrade)
                self.clock.now_s += wait_s or 0.0
            return wait_s

        async with client:
            yield step


@pytest.fixture
async def harness(tmp_path):
    made = ExecutorHarness(tmp_path)
    await made.grant()
    made.prove()
    yield made
    made.journal.close()
    assert made.violations() == []


async def test_the_lease_is_held_for_the_upgrade_and_let_go_when_its_outcome_is_proven(harness):
    async with harness.executing() as step:
        await step()
        assert harness.holder == f"software-upgrade/{harness.upgrade()['metadata']['uid']}"
        assert harness.mutations() == []
        harness.acknowledge_session()
        while (await step()) is not None:
            pass
    assert harness.status["phase"] == "Succeeded", harness.status
    assert harness.holder == ""
    assert harness.mutations() == ["Install", "Activate", "Commit"]


@pytest.mark.quick
async def test_a_rotated_secret_forbids_claims_until_the_new_revision_is_proven(harness):
    async with harness.executing() as step:
        await step()
        harness.acknowledge_session()
        harness.log_in("two")
        await step(3)
        assert harness.mutations() == []
        harness.prove()
        while (await step()) is not None:
            pass
    assert harness.status["phase"] == "Succeeded", harness.status


async def test_a_device_is_not_reached_at_an_address_that_is_older_than_the_upgrade(harness):
    old = harness.get_object(DEVICES, "edge-1")
    meta = {**old["metadata"], "generation": old["metadata"]["generation"] - 1, "resourceVersion": "1"}
    harness.cached = {**old, "metadata": meta}
    async with harness.executing() as step:
        await step(3)
        assert harness.calls == []
        assert "generation" in harness.status["message"]
        harness.cached = None
        await step()
        harness.acknowledge_session()
        while (await step()) is not None:
            pass
    assert harness.status["phase"] == "Succeeded", harness.status


async def test_a_preparation_is_given_up_after_an_edit_of_its_device_if_the_same_chassis_answers(tmp_path):
    harness = ExecutorHarness(tmp_path, PREPARE)
    await harness.grant()
    harness.prove()
    async with harness.executing() as step:
        await step()
        harness.acknowledge_session()
        await step()
        generation = harness.get_object(DEVICES, "edge-1")["metadata"]["generation"]
        harness.change(DEVICES, "edge-1", "metadata", "generation", to=generation + 1)
        ask_invalidation(harness)
        with harness.switch.change() as device:
            serial, device["serial"] = device["serial"], "ANOTHER"
        await step()
        assert (harness.status["phase"], harness.condition("Ready")["reason"]) == ("Prepared", "InvalidationPending")
        with harness.switch.change() as device:
            device["serial"] = serial
        await step()
    harness.journal.close()
    assert (harness.status["phase"], harness.mutations()) == ("PreparedInvalidated", ["Install"])


@pytest.mark.quick
async def test_the_chassis_that_answers_has_to_be_the_one_of_the_grant(harness):
    with harness.switch.change() as device:
        device["serial"] = "edge-1"
    async with harness.executing() as step:
        await step()
    assert (harness.status["phase"], harness.status["failureReason"]) == ("PreflightFailed", "PhysicalIdentityMismatch")


@pytest.mark.quick
async def test_a_source_secret_that_was_made_again_forbids_claims(harness):
    reference = {"name": "images"}
    spec = harness.upgrade()["spec"]["imageSource"]
    harness.set_upgrade(
        "spec", "imageSource", to={**spec, "url": "sftp://images.example.net/a.bin", "urlSecretRef": reference}
    )
    async with harness.executing() as step:
        await step(2)
    assert harness.calls == []
    assert harness.mutations() == []


async def test_the_worker_publishes_the_revision_that_its_secrets_prove(harness):
    version = harness.get_object(SECRETS, "login")["metadata"]["resourceVersion"]
    assert version
    async with harness.executing() as step:
        await step()
    assert harness.status["workerControl"]["observedWorkerConfigRevision"] == worker_revision(
        template_digest=DIGEST, credential=version, tls="", provisioning=""
    )
    assert harness.status["workerControl"]["updatedAt"] >= ago(0)


@pytest.mark.parametrize("state", ["Revoked", "Settled"])
async def test_an_upgrade_that_was_stopped_before_its_first_claim_lets_the_lease_go(harness, state):
    async with harness.executing() as step:
        await step()
        assert harness.holder
        harness.acknowledge_session()
        harness.set_upgrade("status", "managerAdmission", "state", to=state)
        assert await step() is None
        assert harness.holder == ""
        lease = harness.get_object(LEASES, LEASE)
        await step(2)
    assert harness.get_object(LEASES, LEASE) == lease
    assert harness.mutations() == []


async def test_a_stopped_upgrade_lets_go_also_when_it_is_not_the_workers_any_more(harness):
    async with harness.executing() as step:
        await step()
        harness.set_upgrade("status", "managerAdmission", "state", to="Revoked")
        generation = harness.get_object(DEVICES, "edge-1")["metadata"]["generation"]
        harness.change(DEVICES, "edge-1", "metadata", "generation", to=generation + 1)
        await step()
    assert harness.holder == ""


async def test_while_the_journal_is_lost_a_stopped_upgrade_keeps_the_lease(harness):
    async with harness.executing() as step:
        await step()
        harness.set_upgrade("status", "managerAdmission", "state", to="Revoked")
        harness.change(DEVICES, "edge-1", "status", "workerReport", "journal", "id", to="another-journal")
        await step(2)
    assert harness.holder


@pytest.mark.parametrize("exists", [False, True], ids=["gone", "there"])
async def test_the_lease_of_an_upgrade_that_is_gone_is_taken_over(harness, exists):
    name = harness.target().child_name
    asked = dict(
        zip(names.MAINTENANCE_FIELDS, ("rollout-v1", "0" * 16, ago(9), NAMESPACE, name, "uid-1", "0", "S"), strict=True)
    )
    if exists:
        harness.put(
            UPGRADES,
            {**harness.upgrade(), "metadata": {**harness.upgrade()["metadata"], "name": "former", "uid": "uid-1"}},
        )
        asked["operation-name"] = "former"
    harness.change(
        LEASES, LEASE, "metadata", "annotations", to={f"{names.MAINTENANCE}{key}": item for key, item in asked.items()}
    )
    harness.change(LEASES, LEASE, "spec", "holderIdentity", to="software-upgrade/uid-1")
    async with harness.executing() as step:
        await step()
    assert harness.holder == (
        "software-upgrade/uid-1" if exists else f"software-upgrade/{harness.upgrade()['metadata']['uid']}"
    )


@pytest.mark.quick
async def test_nobody_takes_the_lease_while_the_session_of_another_upgrade_is_open(harness):
    session = {"phase": "Acknowledged", "operation": {"namespace": NAMESPACE, "name": "former", "uid": "uid-1"}}
    harness.change(DEVICES, "edge-1", "status", "maintenanceSession", to=session)
    async with harness.executing() as step:
        await step()
        assert harness.holder == ""
        harness.change(DEVICES, "edge-1", "status", "maintenanceSession", "phase", to="Settled")
        await step()
    assert harness.holder == f"software-upgrade/{harness.upgrade()['metadata']['uid']}"
