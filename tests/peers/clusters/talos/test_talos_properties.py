"""Property test: whatever fails around an apply, the client's report about it is true."""

import random

import pytest

from gitops_ctl.clusters.talos.errors import ApplyUnknown
from gitops_ctl.clusters.talos.machine_config import config_hash, set_kube_proxy_mode
from gitops_ctl.core.errors import GitopsError
from tests.support.clusters.talos.configs import machine_config
from tests.support.clusters.talos.harness import IMAGE, MachineHarness, control_plane_machine, one_control_plane

pytestmark = [pytest.mark.peers, pytest.mark.slow]
__all__ = ["control_plane_machine", "one_control_plane"]

BASE = machine_config(form="document", image=IMAGE)
REFUSED = BASE + b"---\napiVersion: v1alpha1\nkind: KubeProxyConfig\n"
CONFIGS = (BASE, set_kube_proxy_mode(BASE, mode="replaced", contract="v1.14", role="controlplane"), REFUSED)
FAULTS = (
    ("drop-before", {}),
    ("drop-after", {}),
    ("error", {"code": "UNAVAILABLE"}),
    ("error", {"code": "INTERNAL"}),
    ("error", {"code": "INVALID_ARGUMENT", "message": "1 error occurred:\n\t* no"}),
    ("error", {"code": "PERMISSION_DENIED", "message": "not authorized"}),
)
METHODS = ("ApplyConfiguration", "ApplyConfiguration", "Version", "Get")


@pytest.mark.parametrize("seed", [1, pytest.param(range(2, 40), marks=pytest.mark.soak)], ids=["quick", "many"])
async def test_done_is_done_refused_is_untouched_and_only_unknown_may_be_either(
    control_plane_machine: MachineHarness, seed
):
    seen: set[str] = set()
    for item in [seed] if isinstance(seed, int) else seed:
        seen |= await _walk(control_plane_machine, random.Random(item))
    assert seen == {"done", "refused", "unknown"}


async def _walk(harness: MachineHarness, chance: random.Random) -> set[str]:
    """The outcomes of the applies in one run."""
    seen = set()
    for _ in range(30):
        machine, before = harness.machine, harness.machine.state()
        machine.clear_faults()
        if chance.random() < 0.7:
            kind, members = chance.choice(FAULTS)
            machine.fault(kind, method=chance.choice(METHODS), **members)
        desired, dry_run = chance.choice(CONFIGS), chance.random() < 0.3
        outcome = await _outcome(harness, desired, dry_run=dry_run)
        machine.clear_faults()
        after = machine.state()
        taken = len(after["applies"]) - len(before["applies"])
        assert taken == {"done": int(not dry_run), "refused": 0}.get(outcome, min(taken, 1))
        assert after["active"] == after["persistent"] == (config_hash(desired) if taken else before["active"])
        assert not (dry_run and outcome == "unknown")
        seen.add(outcome)
    return seen


async def _outcome(harness: MachineHarness, desired: bytes, *, dry_run: bool) -> str:
    async with harness.client() as client:
        try:
            await client.apply_configuration(desired, dry_run=dry_run)
        except ApplyUnknown:
            return "unknown"
        except GitopsError:
            return "refused"
    return "done"
