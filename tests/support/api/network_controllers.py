"""Builders and validation cases for NetworkControllers and their configs. They name no real adapter."""

from typing import Any

from tests.support.api.case import SHOULD_MATCH, Case
from tests.support.api.documents import DIGEST, MOMENT, a_condition, with_status

ALIAS = {"alias": "corp-psk", "name": "nac-secrets", "key": "psk"}
SECRET_REF = {"section": "wireless", "path": "/ssids/0/psk", "source": "corp-psk"}
CA = {"name": "controller-ca", "key": "bundle.pem"}
MODEL = {"format": "netascode-demo", "modelVersion": "1"}


def a_controller(name: str = "campus", *, namespace: str = "team-a", **spec: Any) -> dict[str, Any]:
    """A NetworkController with the least that it needs."""
    least = {"type": "demo", "endpoint": "https://controller.example.net", "credentialSecretRef": {"name": "login"}}
    metadata = {"name": name, "namespace": namespace}
    return {"apiVersion": "cisco.vk/v1alpha1", "kind": "NetworkController", "metadata": metadata, "spec": least | spec}


def a_controller_config(name: str = "campus", *, namespace: str = "team-a", **spec: Any) -> dict[str, Any]:
    """A NetworkControllerConfig with the least that it needs."""
    least = {
        "controllerRef": {"name": "campus"},
        "managedSections": ["sites", "wireless"],
        "source": {"inline": {"demo": {"sites": {}, "wireless": {}}}},
        "modelSource": dict(MODEL),
    }
    return {
        "apiVersion": "config.cisco.vk/v1alpha1",
        "kind": "NetworkControllerConfig",
        "metadata": {"name": name, "namespace": namespace},
        "spec": least | spec,
    }


def a_full_controller() -> dict[str, Any]:
    """A NetworkController with every field."""
    tls = {"enabled": True, "insecureSkipVerify": False, "secretRef": {"name": "device-ca"}}
    access = {"username": "operator", "credentialSecretRef": {"name": "devices"}, "tls": tls}
    connection = {"requestTimeout": "10s", "healthCheckInterval": "2m", "maxConcurrentRequests": 2}
    controller = a_controller(
        intentSecretSources=[ALIAS],
        tls={"caConfigMapRef": CA, "insecureSkipVerify": False},
        deviceAdoption={
            "enabled": True,
            "removal": {"policy": "Prune", "gracePeriod": "48h", "maxPrunePercent": 10},
            "defaults": access,
            "scopeOverrides": [{"scope": "north", **access}],
        },
        preferredAPIVersion="v1",
        connection={**connection, "rateLimit": {"requestsPerSecond": 5, "burst": 10}},
        paused=True,
    )
    return with_status(
        controller,
        phase="Ready",
        observedGeneration=1,
        controllerVersion="2.3.7",
        apiVersion="v1",
        workerRelease="1.0.0",
        lastAttemptTime=MOMENT,
        lastSuccessfulConnectionTime=MOMENT,
        capabilities=[{"name": "health", "supported": True, "message": "ok"}],
        netAsCode={"format": "netascode-demo", "stripe": "demo", "modelVersions": ["1"], "sections": ["sites"]},
        worker={"name": "campus-controller-worker", "deploymentName": "campus-controller-worker", "readyReplicas": 1},
        grants={
            "generation": 1,
            "configs": [
                {
                    "name": "campus",
                    "state": "Waiting",
                    "message": "differs",
                    "specDigest": DIGEST,
                    "sourceDigest": DIGEST,
                }
            ],
        },
        conditions=[a_condition()],
    )


def a_full_controller_config() -> dict[str, Any]:
    """A NetworkControllerConfig with every field but `source.configMapRef`."""
    origin = {"resolved": True, "schemaDigest": DIGEST, "exporter": "gitops-ctl", "sourceRevision": "main"}
    config = a_controller_config(
        scope="site:Global/North",
        modelSource=MODEL | origin,
        secretRefs=[SECRET_REF],
        driftDetectInterval="10m",
        mode="apply",
        prunePolicy="Delete",
        deletionPolicy="Delete",
        ownershipPolicy="Declared",
        writeOnlyPolicy="Send",
        moduleArguments={"managed_sites": ["Global/North"]},
        taskTimeout="1h",
    )
    task = {"id": "7", "section": "sites", "operation": "Add", "phase": "Running", "message": "waiting"}
    drift = {"section": "sites", "resource": "area North", "path": "/name", "change": "Add", "message": "missing"}
    return with_status(
        config,
        phase="Drifted",
        observedGeneration=1,
        lastAppliedHash=DIGEST,
        lastObservedHash=DIGEST,
        lastAppliedTime=MOMENT,
        lastControllerCheck=MOMENT,
        lastHandledReconcileAt="now",
        checkpoint="1:eJwDAAAAAAE=",
        controllerAPIVersion="v1",
        lastAppliedSourceRevision="main",
        sectionStatus=[{"name": "sites", "state": "Drifted", "resourceCount": 1, "message": "1 to add"}],
        tasks=[{**task, "submittedAt": MOMENT}],
        journal="packed",
        uncomparedCount=1,
        uncompared=["credential operator"],
        retained=["area South"],
        sealedRefusals="sealed",
        driftCount=1,
        drift=[{**drift, "detected": MOMENT}],
        conditions=[a_condition()],
    )


def _controller(field: str, good: Any, *bad: Any, error: str, cel: bool = False) -> Case:
    first, *more = (a_controller(**{field: value}) for value in bad)
    return Case(f"NetworkController {field} {error}", a_controller(**{field: good}), first, error, cel, tuple(more))


def _config(field: str, good: Any, *bad: Any, error: str, cel: bool = False) -> Case:
    first, *more = (a_controller_config(**{field: value}) for value in bad)
    valid = a_controller_config(**{field: good})
    return Case(f"NetworkControllerConfig {field} {error}", valid, first, error, cel, tuple(more))


_BAD_URLS = (
    "http://a",
    "https://",
    "https:///a",
    "https://u@a",
    "https://a?b",
    "https://a#b",
    "https://a b",
    "https://a\n",
)

CONTROLLER_CASES = (
    _controller("type", "not-built-in", "Demo", "1demo", error=SHOULD_MATCH),
    _controller("endpoint", "https://[2001:db8::1]:8443/api", *_BAD_URLS, error=SHOULD_MATCH),
    _controller("intentSecretSources", [ALIAS], [ALIAS, {**ALIAS, "key": "other"}], error="Duplicate"),
    _controller(
        "tls",
        {"insecureSkipVerify": True},
        {"insecureSkipVerify": True, "caConfigMapRef": CA},
        error="either caConfigMapRef or insecureSkipVerify",
        cel=True,
    ),
    _controller("deviceAdoption", {"enabled": False}, {"enabled": True}, error="enabled needs defaults", cel=True),
    _controller(
        "deviceAdoption",
        {"prunePolicy": "Delete", "removal": {"gracePeriod": "10m"}},
        {"prunePolicy": "Retain", "removal": {"policy": "Prune"}},
        error="either removal.policy or prunePolicy",
        cel=True,
    ),
    _controller(
        "deviceAdoption",
        {"removal": {"gracePeriod": "720h"}},
        {"removal": {"gracePeriod": "9m"}},
        {"removal": {"gracePeriod": "721h"}},
        error="between 10m and 720h",
        cel=True,
    ),
    _controller(
        "connection",
        {"requestTimeout": "24h"},
        {"requestTimeout": "0s"},
        {"requestTimeout": "24h1s"},
        error="between 1ms and 24h",
        cel=True,
    ),
    _config(
        "source",
        {"configMapRef": CA},
        {},
        {"inline": {}, "configMapRef": CA},
        error="exactly one of inline and",
        cel=True,
    ),
    _config("modelSource", MODEL, {**MODEL, "resolved": False}, {**MODEL, "resolved": 1}, error="Unsupported value"),
    _config("managedSections", ["sites"], ["sites", "sites"], error="Duplicate"),
    _config("secretRefs", [SECRET_REF], [{**SECRET_REF, "section": "fabric"}], error="be in managedSections", cel=True),
    _config(
        "secretRefs",
        [SECRET_REF, {**SECRET_REF, "section": "sites"}, {**SECRET_REF, "path": "/a~1b"}],
        [SECRET_REF, {**SECRET_REF, "source": "other"}],
        error="Duplicate",
    ),
    _config("secretRefs", [], [{**SECRET_REF, "path": "/a~2"}], [{**SECRET_REF, "path": "a"}], error=SHOULD_MATCH),
    _config("driftDetectInterval", "720h", "29s", "721h", error="between 30s and 720h", cel=True),
    _config("taskTimeout", "1s", "0s", "721h", error="between 1ms and 720h", cel=True),
)
