"""The document rules of the two kinds, with an example adapter: each mistake has its file, line and field."""

import pytest
import yaml

from gitops_ctl.app.domains.network_controllers import assess_health
from gitops_ctl.documents.loader import load
from gitops_ctl.documents.nac.secrets import build_env_marker
from gitops_ctl.documents.rules.holds import HoldInputs
from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry, Descriptor, Registration
from gitops_ctl.network_controllers.validation.config_set import check_config_set
from gitops_ctl.network_controllers.validation.documents import check_identity
from gitops_ctl.network_controllers.validation.spec import check_config, check_controller
from gitops_ctl.sync.model import HealthStatus
from tests.support.api.network_controllers import ALIAS, MODEL, a_controller, a_controller_config
from tests.support.network_controllers.example import ExampleAdapter
from tests.support.network_controllers.manager import READER
from tests.support.runner.cli import run_cli

pytestmark = pytest.mark.ci

DEMO = Descriptor(
    type="demo",
    display_name="Demo",
    format="netascode-demo",
    stripe="demo",
    model_versions=("1",),
    sections=("teams", "members"),
)
ADAPTERS = AdapterRegistry(Registration(descriptor, ExampleAdapter) for descriptor in (DEMO, READER))
REF = {"section": "members", "path": "/0/password", "source": "corp-psk"}
IN_MAP = {"configMapRef": {"name": "intent", "key": "document"}}


def inline(**member):
    return {"inline": {"demo": {"members": [{"name": "operator", **member}]}}}


def config(name="campus", **spec):
    return a_controller_config(name, **{"managedSections": ["members"], "source": inline(), **spec})


def config_map(**data):
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "intent"}, "data": data}


def document(obj, file="site/objects.yaml"):
    return load(yaml.safe_dump(obj, sort_keys=False).encode(), file=file).documents[0]


def summarize(problems):
    return [(problem.severity, problem.pointer) for problem in problems]


@pytest.mark.parametrize(
    ("obj", "found"),
    [
        (config(secretRefs=[REF]), []),
        (config(managedSections="left to the schema"), []),
        (config(modelSource=MODEL | {"modelVersion": "2"}), [("error", "/spec/modelSource/modelVersion")]),
        (config(modelSource=MODEL | {"format": "netascode-meraki"}), [("warning", "/spec/modelSource/format")]),
        (config(managedSections=["members", "fabric"]), [("error", "/spec/managedSections")]),
        (config(mode="apply"), [("error", "/spec/mode")]),
        (config(deletionPolicy="Delete"), [("error", "/spec/deletionPolicy")]),
        (config(source={"inline": {"other": {}}}), [("error", "/spec/source/inline")]),
        (config(source=inline(name=7)), [("error", "/spec/source/inline/demo/members/0")]),
        (
            config(secretRefs=[REF], source=inline(team=f"of {build_env_marker('corp-psk')}")),
            [("error", "/spec/source/inline/demo/members/0/team")],
        ),
        (config(source=inline(desk=1)), [("warning", "/spec/source/inline/demo/members/0/desk")]),
        (a_controller(), []),
        (a_controller(type="meraki"), [("warning", "/spec/type")]),
        (a_controller(endpoint="https://a:https"), [("error", "/spec/endpoint")]),
        (a_controller(tls={"insecureSkipVerify": True}), [("warning", "/spec/tls/insecureSkipVerify")]),
    ],
)
def test_one_document(obj, found):
    check = check_controller if obj["kind"] == "NetworkController" else check_config
    assert summarize(check(document(obj), ADAPTERS)) == found


@pytest.mark.parametrize(
    ("objects", "found"),
    [
        ([config(secretRefs=[REF])], []),
        ([config(secretRefs=[REF]), a_controller(intentSecretSources=[ALIAS])], []),
        ([config(secretRefs=[REF]), a_controller()], [("error", "/spec/secretRefs/0/source")]),
        ([config(), a_controller(type="reader")], [("error", "/spec/modelSource/format")]),
        ([config(), config("second")], [("warning", "/spec/managedSections/0")]),
        ([config(), config("second", scope="north")], []),
        ([config(source=IN_MAP), config_map(document="\ufeffdemo:\r\n  members: []\r\n")], []),
        *(
            ([config(source=IN_MAP), config_map(**data)], [("error", "/spec/source/configMapRef/key")])
            for data in ({"other": ""}, {"document": "demo: ["}, {"document": "demo: {members: [7]}"})
        ),
    ],
)
def test_documents_that_refer_to_each_other(objects, found):
    assert summarize(check_config_set([document(obj) for obj in objects], "team-a", ADAPTERS)) == found


def test_a_config_is_checked_against_the_controller_of_its_own_directory():
    documents = [
        document(a_controller(), "staging/controller.yaml"),
        document(a_controller(intentSecretSources=[ALIAS]), "production/controller.yaml"),
        *(document(config(secretRefs=[REF]), f"{name}/configs/a.yaml") for name in ("staging", "production")),
    ]
    assert [problem.file for problem in check_config_set(documents, "", ADAPTERS)] == ["staging/configs/a.yaml"]


@pytest.mark.parametrize(
    ("old", "new", "pointer"),
    [
        (None, a_controller(), None),
        (a_controller(), a_controller(paused=True), None),
        (a_controller(), a_controller(endpoint="https://other.example.net"), "/spec/endpoint"),
        (config(scope="global"), config(), None),
        (config(), config(scope="north"), "/spec/scope"),
        (config(), config(controllerRef={"name": "other"}), "/spec/controllerRef/name"),
    ],
)
def test_a_change_of_identity_holds_the_object(old, new, pointer):
    assert getattr(check_identity(HoldInputs(new, old)), "pointer", None) == pointer


@pytest.mark.parametrize(
    ("obj", "phase", "health"),
    [
        (a_controller(), "", HealthStatus.IN_PROGRESS),
        (a_controller(), "Paused", HealthStatus.CURRENT),
        (a_controller(), "Error", HealthStatus.FAILED),
        (config(), "Drifted", HealthStatus.CURRENT),
        (config(mode="apply"), "Drifted", HealthStatus.IN_PROGRESS),
        (config(mode="apply"), "InSync", HealthStatus.CURRENT),
        (config(), "Failed", HealthStatus.FAILED),
    ],
)
def test_health_in_a_sync(obj, phase, health):
    assert assess_health({**obj, "status": {"phase": phase}}).status is health


@pytest.mark.parametrize(("mode", "health"), [("report", HealthStatus.CURRENT), ("apply", HealthStatus.FAILED)])
def test_unsupported_keys_fail_a_sync_only_if_they_were_to_be_applied(mode, health):
    status = {"phase": "Failed", "conditions": [{"type": "Ready", "status": "False", "reason": "Unsupported"}]}
    assert assess_health({**config(mode=mode), "status": status}).status is health


async def test_check_names_the_line_of_an_unknown_alias_in_another_file(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    (root := tmp_path / "repository").mkdir()
    (root / "controller.yaml").write_text(yaml.safe_dump(a_controller()))
    (root / "config.yaml").write_text(text := yaml.safe_dump(config(secretRefs=[REF])))
    done = await run_cli("check", "-C", str(root))
    line = text.splitlines().index("    source: corp-psk") + 1
    assert (done.code, f"config.yaml:{line}:" in done.out, "GC1018" in done.out) == (1, True, True)
