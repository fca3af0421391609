"""The verbs of the two controller kinds, including the indirect ways to the same effect."""

import pytest

from gitops_ctl.trust.changes.verbs import find_verbs
from tests.support.api.network_controllers import ALIAS, CA, SECRET_REF, a_controller
from tests.support.api.network_controllers import a_controller_config as config

MORE = ["sites", "wireless", "fabric"]
APPLY = config(mode="apply")
PRUNING = {"mode": "apply", "prunePolicy": "Delete"}
IN_MAP = config(mode="apply", source={"configMapRef": CA})
CASES = {
    "a new controller": (None, a_controller(), {"edit", "endpoint"}),
    "other credentials": (a_controller(), a_controller(credentialSecretRef={"name": "b"}), {"endpoint"}),
    "a removed CA": (a_controller(tls={"caConfigMapRef": CA}), a_controller(), {"endpoint"}),
    "a new alias": (a_controller(), a_controller(intentSecretSources=[ALIAS]), {"endpoint"}),
    "a pause": (a_controller(), a_controller(paused=True), {"edit"}),
    "a new config reports": (None, config(mode="report", prunePolicy="Retain"), {"edit"}),
    "a new or renamed config applies": (None, APPLY, {"edit", "enforce"}),
    "report to apply": (config(), APPLY, {"enforce"}),
    "a mode that is resolved later": (config(), config(mode="${MODE}"), {"enforce"}),
    "apply to report": (APPLY, config(), {"edit"}),
    "a change of the document": (APPLY, config(mode="apply", source={"inline": {"demo": {}}}), {"edit"}),
    "a further section reports": (config(), config(managedSections=MORE), {"edit"}),
    "a further section applies": (APPLY, config(mode="apply", managedSections=MORE), {"enforce"}),
    "a further section prunes": (config(**PRUNING), config(**PRUNING, managedSections=MORE), {"enforce", "prune"}),
    "fewer sections": (APPLY, config(mode="apply", managedSections=["sites"]), {"edit"}),
    "another controller": (APPLY, config(mode="apply", controllerRef={"name": "b"}), {"edit", "enforce"}),
    "another scope": (APPLY, config(mode="apply", scope="north"), {"edit", "enforce"}),
    "the default scope": (APPLY, config(mode="apply", scope="global"), {"edit"}),
    "to a ConfigMap": (APPLY, IN_MAP, {"edit", "enforce"}),
    "from a ConfigMap": (IN_MAP, APPLY, {"edit", "enforce"}),
    "a prune policy": (APPLY, config(**PRUNING), {"prune"}),
    "a policy that waits for apply mode": (config(), config(deletionPolicy="Delete"), {"prune"}),
    "a second policy": (config(**PRUNING), config(**PRUNING, deletionPolicy="Delete"), {"prune"}),
    "owning what is declared": (config(**PRUNING), config(**PRUNING, ownershipPolicy="Declared"), {"prune"}),
    "owning what was created": (config(**PRUNING), config(**PRUNING, ownershipPolicy="Created"), {"edit"}),
    "all sites instead of some": (
        config(mode="apply", moduleArguments={"managed_sites": ["Global/Lab"]}),
        APPLY,
        {"enforce"},
    ),
    "a deletion that retains": (config(**PRUNING), None, {"delete"}),
    "a deletion that deletes": (config(mode="apply", deletionPolicy="Delete"), None, {"delete", "prune"}),
    "a new Secret": (config(), config(secretRefs=[SECRET_REF]), {"secret"}),
    "a Secret in another leaf": (
        config(secretRefs=[SECRET_REF]),
        config(secretRefs=[{**SECRET_REF, "path": "/ssids/0/name"}]),
        {"secret"},
    ),
    "a Secret that shifts in its list": (
        config(secretRefs=[SECRET_REF]),
        config(secretRefs=[{**SECRET_REF, "path": "/ssids/1/psk"}]),
        {"edit"},
    ),
}


@pytest.mark.parametrize(("old", "new", "verbs"), CASES.values(), ids=CASES)
def test_a_change_needs_these_verbs(old, new, verbs):
    assert set(find_verbs(old, new)) == verbs
