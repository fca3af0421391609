"""Allowed and forbidden updates of a CiscoDevice."""

from typing import Any

from tests.support.api.devices import a_drain_session, a_lock, a_node_identity, a_retirement, a_session
from tests.support.api.documents import with_status
from tests.support.api.rollouts import LATER, OTHER_DIGEST, OTHER_LOCK, UPGRADE_UID, a_device
from tests.support.api.transition import Transition


def _device(name: str, old: dict[str, Any], good: dict[str, Any], *bad: dict[str, Any], error: str) -> Transition:
    obj = a_device()
    return Transition(
        f"device {name}",
        with_status(obj, **old),
        with_status(obj, **good),
        tuple(with_status(obj, **item) for item in bad),
        error,
    )


def _spec(name: str, old: dict[str, Any], good: dict[str, Any], *bad: dict[str, Any], error: str) -> Transition:
    return Transition(
        f"device {name}", a_device(**old), a_device(**good), tuple(a_device(**item) for item in bad), error, "spec"
    )


def _locked(*members: Any, **changed: Any) -> dict[str, Any]:
    return {"topologyLock": a_lock(*members, **changed)}


def _session(*members: Any, **changed: Any) -> dict[str, Any]:
    return {"maintenanceSession": a_session(*members, **changed)}


def _draining(*members: Any, **changed: Any) -> dict[str, Any]:
    return {"maintenanceSession": a_drain_session(*members, **changed)}


_READY = {"phase": "Ready"}
_OTHERS = {
    "policyEpoch": 2,
    "acquisitionID": OTHER_LOCK,
    "campaignNamespace": "team-b",
    "campaignName": "other",
    "campaignUID": "other",
    "planHash": OTHER_DIGEST,
    "reservationID": "other",
    "deviceUID": "other",
    "deviceGeneration": 2,
    "nodeUID": "other",
    "projectionHash": OTHER_DIGEST,
    "acquiredAt": LATER,
}
_FORWARD = "a session goes from Acknowledged to Active to Settled"
_SAME = "a session must not change before it is settled"
_UPGRADE = {**a_session()["lease"], "holder": f"software-upgrade/{UPGRADE_UID}"}
_FOREIGN = {**a_session()["lease"], "holder": "software-upgrade/other"}

_HOSTING = {"namespaces": ["edge"], "interface": "Management"}

DEVICE_STEPS = (
    _spec(
        "applications are removed before app hosting",
        {"appHosting": _HOSTING},
        {"appHosting": {**_HOSTING, "namespaces": []}},
        {},
        error="set appHosting.namespaces to [] first",
    ),
    _spec(
        "identity is written once",
        {"physicalIdentity": "FOC0000A1B2"},
        {"physicalIdentity": "FOC0000A1B2", "port": 443},
        {"physicalIdentity": "FOC9999Z9Z9"},
        {},
        error="physicalIdentity is written once",
    ),
    _spec(
        "identity is declared later",
        {},
        {"physicalIdentity": "FOC0000A1B2"},
        {"physicalIdentity": ""},
        error="at least 1",
    ),
    _spec(
        "name of the Node",
        {},
        {"nodeName": "switch-1"},
        {"nodeName": "other"},
        error="nodeName must not change: another Node is another CiscoDevice",
    ),
    Transition(
        "device status stays",
        with_status(a_device(), **_READY),
        with_status(a_device(), phase="Error"),
        (a_device(),),
        "the status must not be taken away",
    ),
    _device(
        "Node identity",
        {"nodeIdentity": a_node_identity()},
        {"nodeIdentity": a_node_identity(), **_READY},
        {"topologyLock": a_lock()},
        {"nodeIdentity": a_node_identity(nodeUID="other")},
        error="nodeIdentity must not change, or go away while a rollout has locked the device",
    ),
    _device(
        "retirement",
        {"retired": a_retirement()},
        {"retired": a_retirement(), **_READY},
        _READY,
        {"retired": a_retirement(leafUID="other")},
        error="retired must not change or go away once it is set",
    ),
    _device(
        "lock is released", _locked(), _locked("Releasing"), _READY, error="a lock is cleared only after Releasing"
    ),
    _device("lock is cleared", _locked("Releasing"), _READY, _locked(), error="a lock goes from Active to Releasing"),
    _device("lock is new", _READY, _locked(), _locked("Releasing"), error="a new lock is Active"),
    *(
        _device(
            f"lock {member}",
            _locked(),
            _locked("Releasing"),
            _locked(**{member: other}),
            error="a lock must not change",
        )
        for member, other in _OTHERS.items()
    ),
    _device(
        "lock of a retired device",
        {**_READY, "retired": a_retirement()},
        {"retired": a_retirement(), "phase": "Error"},
        {**_locked(), "retired": a_retirement()},
        error="a retired device takes no new lock",
    ),
    _device(
        "lock while it retires",
        _locked(),
        {**_locked(), "retired": a_retirement()},
        {"retired": a_retirement()},
        error="a lock is cleared only after Releasing",
    ),
    _device("session begins", _session(), _session("Active"), _session("Active", nodeUID="other"), error=_SAME),
    _device("session holder", _session(), _session("Active"), _session("Active", lease=_FOREIGN), error=_SAME),
    _device("session ends", _session("Active"), _session("Settled"), _session("Acknowledged"), error=_FORWARD),
    _device("session recovers", _session("Recovering"), _session("Settled"), _session("Active"), error=_FORWARD),
    _device(
        "session is followed",
        _session("Settled"),
        _session(sessionToken="another-session-token"),
        _session("Active"),
        _session("Settled", message="other"),
        error="a settled session must not change",
    ),
    _device("session stays", _session("Active"), _session("Settled"), _READY, error="a session must not go away"),
    _device("session may go", _session("Settled"), _READY, _session(), error="a settled session must not change"),
    _device(
        "drain becomes a change",
        _draining(),
        _draining(purpose="SoftwareMutation", lease=_UPGRADE),
        _draining(purpose="SoftwareMutation"),
        _draining(purpose="SoftwareMutation", lease=_FOREIGN),
        error=_SAME,
    ),
    _device(
        "change does not become a drain",
        _session("Active"),
        _session("Settled"),
        _draining(),
        error=_SAME,
    ),
    _device(
        "drain recovers",
        _draining(),
        _draining("Recovering"),
        _draining("Settled"),
        error="a drain session is settled only after Recovering",
    ),
)
