"""End-to-end consent with real keys: requiring a second person, and a consent in the root commit.

Wrong, missing and leftover consents are covered by the Sync's unit tests.
"""

import json
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import POLICY_PATH
from tests.support.cluster.controllers import (  # noqa: F401
    ADMIN,
    AUTHOR,
    PLATFORM,
    RunningControllers,
    config_map,
    make_keys,
    running_controllers,
)
from tests.support.core.repository.keys import SshKey
from tests.support.trust.authorization import (
    APPROVER,
    CLUSTER,
    FORGE,
    ROBOT,
    SECOND_KEY,
    AuthorizationHarness,
    attacked_policy,
    talos,
)

pytestmark = [pytest.mark.cluster, pytest.mark.slow]


@pytest.fixture(scope="session")
def people(tmp_path_factory: pytest.TempPathFactory) -> dict[str, SshKey]:
    names = (AUTHOR, PLATFORM, ADMIN, APPROVER, SECOND_KEY, FORGE, ROBOT)
    return make_keys(tmp_path_factory.mktemp("consenting"), names)


@pytest.fixture
async def authorization(harness: RunningControllers, tmp_path: Path) -> AuthorizationHarness:
    """Return a policy in which author and approver may consent, but not the person who changed the field."""
    begun = await AuthorizationHarness.begin(harness, tmp_path)
    policy: Any = json.loads(attacked_policy(harness.keys))
    consent = next(rule for rule in policy["rules"] if rule.get("paths") == ["site/clusters/**"])
    consent |= {"roles": ["author", "approver"], "distinctFromAuthor": True}
    accepted = harness.push({POLICY_PATH: json.dumps(policy, indent=1) + "\n"}, by=ADMIN)
    await harness.until_applied(accepted)
    return begun


async def test_a_consent_by_the_author_of_the_field_is_held_and_the_message_names_both(
    authorization: AuthorizationHarness,
) -> None:
    harness = authorization.harness
    commit = harness.push({CLUSTER: talos("replaced", "replaced"), "site/beside.yaml": config_map("beside")}, by=AUTHOR)
    held = await authorization.held("ConsentMissing")
    assert f"{AUTHOR} introduced it in {commit}" in held["message"]
    assert f"/spec/cni/kubeProxy was introduced by {AUTHOR}" in held["message"]
    assert await harness.accepted() == commit, "a consent that does not count refuses no commit"
    assert (await authorization.mode(), await harness.config_map("beside")) == ("enabled", "1")

    harness.commit({CLUSTER: talos("replaced")}, by=AUTHOR)
    good = harness.push({CLUSTER: talos("replaced", "replaced")}, by=APPROVER)
    await harness.until_applied(good)
    assert await authorization.mode() == "replaced"
    mark = (await authorization.cluster())["metadata"]["annotations"]
    assert mark["gitops-ctl.dev/introduced-by"] == f"consent={APPROVER}"
    assert mark["gitops-ctl.dev/introduced-commit"] == f"consent={good}"


async def test_the_order_of_field_and_consent_does_not_matter_when_they_come_from_two(
    authorization: AuthorizationHarness,
) -> None:
    harness = authorization.harness
    harness.commit({CLUSTER: talos("enabled", "replaced")}, by=APPROVER)
    good = harness.push({CLUSTER: talos("replaced", "replaced")}, by=AUTHOR)
    await harness.until_applied(good)
    assert await authorization.mode() == "replaced"


async def test_the_user_who_controls_a_migration_is_named_on_the_cluster(authorization: AuthorizationHarness) -> None:
    harness = authorization.harness
    obj = json.loads(talos("enabled"))
    obj["spec"]["cni"]["operation"] = {"resume": 1}
    commit = harness.push({CLUSTER: json.dumps(obj, indent=1) + "\n"}, by=PLATFORM)
    await harness.until_applied(commit)
    live = await authorization.cluster()
    assert live["spec"]["cni"]["operation"]["resume"] == 1
    assert live["metadata"]["annotations"]["gitops-ctl.dev/introduced-by"] == f"control={PLATFORM}"
