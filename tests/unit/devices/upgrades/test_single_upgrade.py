"""An IOSXESoftwareUpgrade in Git is checked, authorized and planned as the rollout for its one device."""

from pathlib import Path

import pytest
import yaml

from gitops_ctl.cli.main import run
from gitops_ctl.devices.model.names import COHORT, IMAGE_FAMILY
from gitops_ctl.devices.upgrades.explain.preview import apply_defaults
from gitops_ctl.devices.upgrades.plan.field_order import order_plan
from gitops_ctl.devices.upgrades.plan.freeze import freeze
from gitops_ctl.devices.upgrades.plan.problem import PlanReason
from gitops_ctl.devices.upgrades.plan.targets import image_source
from gitops_ctl.documents.loader import load
from tests.support.api.documents import DIGEST
from tests.support.devices.upgrades.planning import NOW, fleet, given, rollout
from tests.support.devices.upgrades.simulation.environment import RolloutSimulation
from tests.support.devices.upgrades.simulation.worker import NEW, OLD
from tests.support.simulation.loop import run_virtually
from tests.support.trust.scenario import DEFAULT_RULES, TrustScenario, usual_team
from tests.unit.devices.upgrades.validation.test_rules import CHECKER

HOWTO = Path(__file__).parents[4] / "docs/reference/rollout-documents.md"
UPGRADE = HOWTO.read_text().split("## Upgrade one device\n")[1].split("```yaml\n")[1].split("```")[0]
FROM_FLASH = HOWTO.read_text().split("## From a file on the switch\n")[1].split("```yaml\n")[1].split("```")[0]
FILE = "clusters/upgrade.yaml"


def read(text=UPGRADE):
    (document,) = load(text.encode(), file=FILE).documents
    return document


def test_the_conversion_that_old_verdicts_depend_on_does_not_change():
    written = yaml.safe_load(UPGRADE)
    source = written["spec"]["imageSource"]
    document = read(f"{UPGRADE}  maxRetries: 3\n  strategy: PrepareOnly\n  control: {{revision: 1, pause: true}}\n")
    plan = {
        "targets": {"selector": {}, "device": "access-a1"},
        "image": {
            "sha256": source["sha256"],
            "imageFamily": "unspecified",
            "sources": [{"name": "default", "priority": 0, "url": source["url"]}],
        },
        "targetVersion": "17.18.03",
        "strategy": "PrepareOnly",
        "canaries": [{"name": "unspecified", "devices": ["access-a1"]}],
        "pauseAfterCanary": False,
    }
    spec = {"plan": plan, "control": {"revision": 1, "pause": True}}
    assert document.tree == written | {"kind": "IOSXESoftwareRollout", "spec": spec}
    assert CHECKER.check(document) == []


@pytest.mark.parametrize(
    ("old", "new", "pointer", "line"),
    [
        ("17.18.03\n", "17.06.05\n", "/spec/targetVersion", 9),
        ("https:", "tftp:", "/spec/imageSource/url", 7),
        ("url: https:", "localPath: flash:", "/spec/imageSource/localPath", 7),
        ("https:", "sftp:", "/spec/imageSource/urlSecretRef", 6),
        ("  deviceRef: {name: access-a1}\n", "", "/spec/deviceRef", 4),
        ("sha256: 6f", "sha256: x", "/spec/imageSource/sha256", 8),
        ("{name: access-a1}", "{name: Access}", "/spec/deviceRef/name", 5),
        ("{name: access-a1}", "{name: access-a1, namespace: other}", "/spec/deviceRef/namespace", 5),
        ("    url:", "    priority: 5\n    url:", "/spec/imageSource/priority", 7),
        ("    url:", "    deviceSelector: {matchLabels: {a: b}}\n    url:", "/spec/imageSource/deviceSelector", 7),
        ("spec:\n", "spec:\n  strategy: ISSU\n", "/spec/strategy", 5),
        ("spec:\n", "spec:\n  maintenanceWindows: {}\n", "/spec/maintenanceWindows", 5),
        ("spec:\n", "spec:\n  plan: {targets: {allowAll: true}}\n", "/spec/plan", 5),
    ],
)
def test_an_error_names_the_place_in_the_written_document(old, new, pointer, line):
    problems = CHECKER.check(read(UPGRADE.replace(old, new)))
    assert {(item.pointer, item.line) for item in problems if item.is_error} == {(pointer, line)}


PATH, SHA256 = yaml.safe_load(FROM_FLASH)["spec"]["imageSource"].values()


def from_flash(source, **spec):
    written = yaml.safe_load(FROM_FLASH)
    written["spec"] |= {"deviceRef": {"name": "edge-1"}, "imageSource": source, **spec}
    return read(yaml.safe_dump(written))


@pytest.mark.parametrize(
    "source",
    [
        {"localPath": PATH, "localPathSHA256": SHA256},
        {"localPath": PATH, "sha256": SHA256},
        {"deviceFile": {"path": PATH, "sha256": SHA256}},
    ],
)
def test_a_file_on_the_switch_is_frozen_and_hashed_with_its_digest(source):
    document = from_flash(source, strategy="Reload", rollbackOnFailure=True, rebootTimeoutSeconds=1800)
    assert CHECKER.check(document) == []
    spec = apply_defaults(document.tree, now=NOW)["spec"]
    (target,) = freeze(given(fleet(1), plan=rollout() | {"spec": spec})).targets
    assert target.source.to_json() == {"name": "default", "priority": 0, "url": PATH, "sha256": SHA256}
    assert image_source(target) == {"localPath": PATH, "localPathSHA256": SHA256}
    assert order_plan(spec["plan"])["image"] == spec["plan"]["image"]


@pytest.mark.parametrize(
    ("source", "pointer"),
    [
        ({"localPath": "flash:../nvram/startup-config", "localPathSHA256": SHA256}, "/localPath"),
        ({"localPath": "flash:a.bin activate commit", "localPathSHA256": SHA256}, "/localPath"),
        ({"localPath": "cat9k.bin", "localPathSHA256": SHA256}, "/localPath"),
        ({"localPath": PATH}, "/localPathSHA256"),
        ({"localPath": PATH, "localPathSHA256": "8f1b..."}, "/localPathSHA256"),
        ({"localPath": PATH, "localPathSHA256": 81}, "/localPathSHA256"),
        ({"deviceFile": {"path": PATH}}, "/deviceFile/sha256"),
        ({"deviceFile": PATH}, "/deviceFile/sha256"),
        ({"localPath": PATH, "localPathSHA256": SHA256, "sha256": "0" * 64}, ""),
        ({"localPath": PATH, "url": "https://images.example.net/a.bin", "sha256": SHA256}, "/localPath"),
        ({"url": "https://images.example.net/a.bin"}, "/sha256"),
    ],
)
def test_a_bad_file_source_gets_one_error(source, pointer):
    errors = [item.pointer for item in CHECKER.check(from_flash(source)) if item.is_error]
    assert errors == [f"/spec/imageSource{pointer}"]


@pytest.fixture
def history(tmp_path):
    """Everyone may edit. ann may also plan, and ann and bob may approve the plans of others."""
    roles = {"author": ["ann", "bob", "eve"], "planner": ["ann"], "approver": ["ann", "bob"], "admin": ["adm"]}
    rules = (
        *DEFAULT_RULES,
        {"paths": ["clusters/**"], "verbs": ["plan"], "roles": ["planner"]},
        {"paths": ["clusters/**"], "verbs": ["approve"], "roles": ["approver"], "distinctFromAuthor": True},
    )
    return TrustScenario.begin(tmp_path / "repo", usual_team().policy(roles, rules=rules))


APPROVED = f"{UPGRADE}  approval: {{planHash: '{DIGEST}'}}\n"


@pytest.mark.parametrize(
    ("commits", "refused"),
    [
        ([("ann", UPGRADE), ("bob", APPROVED)], None),
        ([("eve", UPGRADE)], "plan"),
        ([("ann", FROM_FLASH), ("eve", FROM_FLASH.replace("flash:cat9k", "flash:other"))], "plan"),
        ([("ann", UPGRADE), ("eve", UPGRADE.replace("{name: access-a1}", "{name: core-1}"))], "plan"),
        ([("ann", UPGRADE), ("eve", APPROVED)], "approve"),
        ([("ann", UPGRADE), ("ann", APPROVED)], "approve"),
        ([("ann", APPROVED)], "approve"),
    ],
    ids=["entitled", "request", "other file", "other device", "approval", "own plan", "one commit"],
)
def test_it_needs_the_verbs_of_a_rollout(history, commits, refused):
    for person, text in commits:
        history.repo.commit({FILE: text}, signer=usual_team()[person])
    verdict = history.verify()
    assert (verdict.refused and verdict.refused.verb) == refused


def test_approve_writes_its_block_into_the_upgrade(tmp_path):
    file = tmp_path / "upgrade.yaml"
    file.write_text(UPGRADE)
    assert run(["rollout", "approve", str(file), f"planHash={DIGEST}"]) == 2
    assert yaml.safe_load(file.read_text()) == yaml.safe_load(APPROVED)


def plan_for(name):
    spec = apply_defaults(read(UPGRADE.replace("{name: access-a1}", f"{{name: {name}}}")).tree, now=NOW)["spec"]
    return rollout() | {"spec": spec}


def test_only_the_named_device_is_frozen_and_its_name_is_hashed():
    (target,) = freeze(given(fleet(3), plan=plan_for("edge-2"))).targets
    assert (target.device_name, target.wave, target.image_family, target.cohort) == ("edge-2", 0, "cat9k", "c9300")
    assert order_plan(plan_for("edge-2")["spec"]["plan"])["targets"]["device"] == "edge-2"


@pytest.mark.ci
def test_the_manager_and_the_worker_upgrade_that_device_and_no_other():
    plan = plan_for("edge-2")["spec"]["plan"]
    simulation = RolloutSimulation(2, **{name: plan[name] for name in ("targets", "canaries", "pauseAfterCanary")})
    run_virtually(simulation.finish())
    running = {name: switch.read()["running"] for name, switch in simulation.switches.items()}
    assert (simulation.status["phase"], running) == ("Succeeded", {"edge-1": OLD, "edge-2": NEW})


def test_an_absent_device_is_not_planned():
    assert [item.reason for item in freeze(given(fleet(3), plan=plan_for("edge-9"))).problems] == [
        PlanReason.NO_TARGETS
    ]


@pytest.mark.parametrize("label", [COHORT, IMAGE_FAMILY])
def test_a_device_without_a_rollout_label_is_not_planned(label):
    (device,) = fleet(1)
    del device["metadata"]["labels"][label]
    assert freeze(given([device], plan=plan_for("edge-1"))).problems[0].reason is PlanReason.LABEL_MISSING
