"""IOSXEConfigs in `consent`, `status` and `explain`, their health in a Sync, and a manager without their CRD."""

import json
import re
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.kinds import ALL_KINDS, OPTIONAL_KINDS, get_crd_name
from gitops_ctl.api.names import ANNOTATION_OWNER_ID
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.cli import connection
from gitops_ctl.cli.commands import control, explain
from gitops_ctl.cli.config_status import format_config_explanation, locate_unverified
from gitops_ctl.cli.kinds import IOSXE_CONFIG, parse_object_ref
from gitops_ctl.cli.main import run
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, NotFound
from gitops_ctl.devices.config.explain.status_rows import explain_config, summarize_config
from gitops_ctl.devices.config.job import format_config_details
from gitops_ctl.sync.health.kstatus import compute_health
from gitops_ctl.sync.model import HealthStatus
from gitops_ctl.workflows.crds import require_crd, require_crds
from tests.support.devices.config.configs import DIGEST, MOMENT, a_config, a_plan
from tests.support.simulation.loop import LoopClock, run_virtually

pytestmark = pytest.mark.ci


def live(policy="revert", grant=None, ready=None, *, is_reconciling=False, **status):
    if grant:
        status["grant"] = {"generation": 1, "state": grant[0], "reason": grant[1]}
    if ready:
        status["observedGeneration"] = 1
        status["conditions"] = [{"type": "Ready", "status": ready[0], "reason": ready[1]}]
        status["conditions"] += [{"type": "Reconciling", "status": "True"}] if is_reconciling else []
    return {**a_config(metadata={"namespace": "campus", "generation": 1}, driftPolicy=policy), "status": status}


@pytest.mark.parametrize("consent", ["mass-removal", "management-change", "halted-change"])
def test_a_consent_names_the_plan_and_changes_nothing_else(consent, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    file = Path("access-1.yaml")
    file.write_text(yaml.safe_dump(a_config()))
    assert run(["consent", consent, "sha256:00", file.name]) == 1
    assert yaml.safe_load(file.read_text()) == a_config()
    assert run(["consent", consent, DIGEST, file.name, "--name", "access-1"]) == 2
    annotations = {f"config.cisco.vk/allow-{consent}": DIGEST}
    assert yaml.safe_load(file.read_text()) == a_config(metadata={"annotations": annotations})
    assert run(["consent", consent, DIGEST, file.name]) == 0


@pytest.mark.parametrize(
    ("tree", "ready", "reason", "health"),
    [
        (live(), "Unknown", "Pending", HealthStatus.IN_PROGRESS),
        (live(grant=("Granted", "Completed"), ready=("True", "InSync")), "True", "InSync", HealthStatus.CURRENT),
        (
            live(grant=("Granted", "Canary"), ready=("False", "Progressing"), is_reconciling=True),
            "Unknown",
            "Progressing",
            HealthStatus.IN_PROGRESS,
        ),
        (live(grant=("Waiting", "CanaryPending")), "Unknown", "CanaryPending", HealthStatus.IN_PROGRESS),
        (live(grant=("Waiting", "ConsentRequired")), "False", "ConsentRequired", HealthStatus.IN_PROGRESS),
        (live(grant=("Halted", "CommitFailed")), "False", "CommitFailed", HealthStatus.FAILED),
        (live(grant=("Denied", "NotDeclared"), ready=("True", "InSync")), "False", "NotDeclared", HealthStatus.FAILED),
        (
            live("report", ("ReadOnly", "ReportOnly"), ("False", "DriftDetected")),
            "False",
            "DriftDetected",
            HealthStatus.CURRENT,
        ),
        (live("pause", ("ReadOnly", "Paused")), "Unknown", "Paused", HealthStatus.CURRENT),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_readiness_in_status_and_health_in_a_sync(tree, ready, reason, health):
    summary = summarize_config(tree)
    assert (summary["ready"], summary["reason"], compute_health(tree).status) == (ready, reason, health)


def test_differences_and_writes_are_shown_and_the_workers_records_are_not():
    entry = {"operation": "update", "pointer": "/vlan/vlans/0/name", "desired": "users", "observed": "guests"}
    write = {"at": MOMENT, "commit": "c" * 40, "signer": "author", "result": "Applied", "counts": {"create": 2}}
    drift = {"total": 70, "entries": [entry] * 50}
    tree = live(drift=drift, history=[write], plan=a_plan(), attempt="persist-id", ownership="owned")
    summary, facts = summarize_config(tree), explain_config(tree)
    details, rows = list(format_config_details(summary)), list(format_config_explanation(facts))
    assert sum("guests" in line for line in details) == 5
    assert ("20 more" in details[2], "45 more" in details[-1]) == (True, True)
    assert [name for name, _ in rows].count("difference") == 50
    assert "20 more" in dict(rows)["note"]
    assert DIGEST in dict(rows)["plan"]
    assert all(word in dict(rows)["write"] for word in ("c" * 12, "author", "Applied", "2 create"))
    assert not [record for record in ("persist-id", "owned") if record in json.dumps([summary, facts])]


def test_a_comparison_of_an_earlier_spec_is_marked_and_not_named_by_its_pointer():
    entry = {"operation": "create", "pointer": "/vlan/vlans/0/name", "path": "/vlan/vlan-list[id=77]/name"}
    tree = live(drift={"total": 1, "entries": [entry | {"desired": "old"}]}, plan=a_plan())
    tree["metadata"]["generation"] = tree["status"]["plan"]["generation"] + 1
    summary = summarize_config(tree)
    assert ([change["key"] for change in summary["changes"]], "earlier" in summary["notes"][0]) == (
        ["vlan.vlans[id=77].name"],
        True,
    )


def test_explain_lists_only_the_objects_file_of_its_commit():
    changes = [{"path": f"site/{name}.yaml", "persons": ["ann", "bob"]} for name in ("a", "b")]
    rows = explain._format_commit_rows({"judged": ["ann"], "changes": changes}, file="site/a.yaml")
    assert rows == [("judged", "ann"), ("changes", "path: site/a.yaml; persons: ann, bob")]


class EarlierInstallation:
    """A cluster with every definition but the optional ones."""

    async def get(self, path):
        for kind in ALL_KINDS:
            if kind not in OPTIONAL_KINDS and path.endswith(f"/{get_crd_name(kind)}"):
                return build_crd(kind)
        raise NotFound(path)


async def test_the_manager_starts_without_the_crd_and_only_its_controller_needs_it():
    await require_crds(EarlierInstallation())
    with pytest.raises(BlockedError) as caught:
        await require_crd(EarlierInstallation(), IOSXEConfig)
    assert caught.value.code is ErrorCode.CRD_OUTDATED


@pytest.mark.parametrize(("limit_s", "note"), [(30, ""), (0.3, "Progressing")], ids=["finished", "still-writing"])
def test_reconcile_waits_for_the_write_that_follows_the_check(monkeypatch, capsys, limit_s, note):
    steps = [
        ("Drifted", "Drifted"),
        ("Drifted", "SlotPending"),
        ("Drifted", "Progressing"),
        ("Applying", "Editing"),
        ("Verifying", "Verifying"),
        ("InSync", "InSync"),
    ]

    class Worker:
        token = ""

        async def patch_merge(self, path, body, manager):
            (self.token,) = body["metadata"]["annotations"].values()

        async def get(self, path):
            phase, reason = steps.pop(0)
            return live(ready=(str(phase == "InSync"), reason), phase=phase, lastHandledReconcileAt=self.token)

    async def request():
        named = parse_object_ref("iosxeconfig/access-1", namespace="campus", kinds=(IOSXE_CONFIG,))
        await control._request_reconcile(None, ref=named, limit_s=limit_s, clock=LoopClock())

    monkeypatch.setattr(control, "connect", lambda _target: nullcontext(Worker()))
    run_virtually(request())
    output = capsys.readouterr()
    assert ("reconciled" in output.out) == (not note)
    assert re.findall(r"not Ready: (\w+)", output.err) == note.split()


@pytest.mark.parametrize(("name", "code"), [("access-1", 0), ("ACCESS_1", 0), ("device/access-1", 0), ("acess-1", 1)])
def test_reconcile_finds_a_device_by_its_name(monkeypatch, capsys, name, code):
    path, asked = IOSXE_CONFIG.path("campus", "access-1"), []

    class Cluster:
        async def find(self, desired):
            return a_config(metadata={"name": "access-1", "namespace": "campus"}) if desired == path else None

        get = find

        async def collect(self, _path, **_options):
            return SimpleNamespace(items=[])

        async def patch_merge(self, path, body, manager):
            asked.append(path)

    for module in (control, connection):
        monkeypatch.setattr(module, "connect", lambda _target: nullcontext(Cluster()))
    assert (run(["reconcile", name, "-n", "campus", "--no-wait"]), asked) == (code, [] if code else [path])
    assert "IOSXEConfig" not in "".join(capsys.readouterr())


@pytest.mark.parametrize("is_from_git", [True, False])
def test_reconcile_with_source_requests_the_source_the_sync_and_the_config_in_turn(monkeypatch, is_from_git):
    owner = "cluster/team/network/site:config.cisco.vk/IOSXEConfig:campus/access-1"
    metadata = {
        "name": "access-1",
        "namespace": "campus",
        "annotations": {ANNOTATION_OWNER_ID: owner} if is_from_git else {},
    }
    tokens = {}

    class Cluster:
        async def patch_merge(self, path, body, manager):
            (tokens[path],) = body["metadata"]["annotations"].values()

        async def get(self, path):
            status = {"lastHandledReconcileAt": tokens.get(path), "conditions": [{"type": "Ready", "status": "True"}]}
            return {
                "apiVersion": "config.cisco.vk/v1alpha1",
                "kind": "IOSXEConfig",
                "metadata": metadata,
                "status": status,
            }

    monkeypatch.setattr(control, "connect", lambda _target: nullcontext(Cluster()))
    assert run(["reconcile", "iosxeconfig/access-1", "-n", "campus", "--with-source"]) == (0 if is_from_git else 1)
    expected = ["team/gitsources/network", "team/syncs/site", "campus/iosxeconfigs/access-1"] if is_from_git else []
    assert [path.partition("/namespaces/")[2] for path in tokens] == expected


@pytest.mark.parametrize(("reason", "blames_worker"), [("NeighborChanging", False), ("InSync", True)])
def test_reconcile_asks_for_the_worker_only_if_the_device_is_not_being_written(
    monkeypatch, capsys, reason, blames_worker
):
    class Cluster:
        async def patch_merge(self, path, body, manager):
            pass

        async def get(self, path):
            return {**a_config(), "status": {"conditions": [{"type": "Ready", "status": "False", "reason": reason}]}}

    monkeypatch.setattr(control, "connect", lambda _target: nullcontext(Cluster()))
    assert run(["reconcile", "iosxeconfig/access-1", "-n", "campus", "--timeout", "0.1"]) == 1
    assert ("GC2001" in capsys.readouterr().err) == blames_worker


@pytest.mark.parametrize(("blockers", "code"), [([], 0), ([{"reason": "DeviceUnreachable", "message": "down"}], 1)])
def test_reconcile_waits_for_the_write_to_a_device_that_is_no_longer_blocked(monkeypatch, blockers, code):
    steps = [("False", "DeviceBlocked")] * 3 + [("True", "InSync")]

    class Worker:
        token = ""

        async def patch_merge(self, path, body, manager):
            (self.token,) = body["metadata"]["annotations"].values()

        async def get(self, path):
            return live(ready=steps.pop(0), plan={"blockers": blockers}, lastHandledReconcileAt=self.token)

    monkeypatch.setattr(control, "connect", lambda _target: nullcontext(Worker()))
    named = parse_object_ref("iosxeconfig/access-1", namespace="campus", kinds=(IOSXE_CONFIG,))
    assert run_virtually(control._request_reconcile(None, ref=named, limit_s=60, clock=LoopClock())) == code


def test_a_consent_is_added_to_metadata_in_flow_style(tmp_path):
    file = tmp_path / "access-1.yaml"
    file.write_text("apiVersion: config.cisco.vk/v1alpha1\nkind: IOSXEConfig\nmetadata: {name: access-1}\n")
    assert run(["consent", "halted-change", DIGEST, str(file)]) == 2
    assert yaml.safe_load(file.read_text())["metadata"]["annotations"] == {
        "config.cisco.vk/allow-halted-change": DIGEST
    }


RAW_DATA = """iosxe:
  devices:
    - name: access-1
      configuration:
        snmp_server:
          contact: desk
"""


def test_a_value_that_did_not_come_back_is_not_ready_and_has_its_file_and_line(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for directory in (".gitops-ctl", "data"):
        Path(directory).mkdir()
    Path("data/site.nac.yaml").write_text(RAW_DATA)
    assert run(["nac", "resolve", ".", "--write", "configs", "--namespace", "campus"]) in (0, 2)
    entry = {"operation": "create", "pointer": "/snmp_server/contact", "unverified": True}
    obj = live(ready=("True", "ValueUnverified"), drift={"total": 1, "entries": [entry]})
    obj["spec"] = yaml.safe_load(Path("configs/access-1.yaml").read_text())["spec"]
    summary = summarize_config(locate_unverified(obj, tmp_path))
    assert (summary["ready"], summary["differences"][0]["location"]) == ("False", "data/site.nac.yaml:6")
    assert "data/site.nac.yaml:6" in "".join(format_config_details(summary))

    obj["spec"]["source"]["inline"]["snmp_server"]["contact"] = "another revision"
    assert locate_unverified(obj, tmp_path) == obj
