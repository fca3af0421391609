"""A Sync takes over what another Sync of its source ignores, and gives it back after a revert."""

from datetime import UTC, datetime, timedelta

import pytest

from gitops_ctl.api.names import ANNOTATION_PAUSES
from gitops_ctl.api.write_holds import Pause, encode_pauses, get_owning_sync
from gitops_ctl.kube.resources import IOSXE_CONFIG
from tests.doubles.apiserver import FakeApiServer
from tests.support.devices.config.configs import a_config
from tests.support.sync.harness import SOURCE, document, fake_harness
from tests.support.waiting import until

pytestmark = pytest.mark.ci

PRUNE = {"enabled": True, "maxPercent": 100, "allowEmpty": True}
CLOSED = [{"kind": "Deny", "schedule": "* * * * *", "duration": "1h"}]
IGNORE = {".gitops-ctlignore": "configs/\n"}
PATH = IOSXE_CONFIG.path("lab", "access-1")


@pytest.fixture
async def site(tmp_path):
    """The Sync `site` has applied one switch's configuration, which has a status."""
    async with FakeApiServer() as server, fake_harness(server, tmp_path) as site:
        site.push({"configs/a.yaml": document(a_config()), **site.config_maps(1)})
        await change_first(site)
        await site.until_ready()
        await site.admin.patch_merge(f"{PATH}/status", {"status": {"observedGeneration": 1}})
        yield site


async def change_first(site, **spec):
    await site.sync(targetNamespace="lab", **{"prune": PRUNE, **spec})


async def create_second(site, **spec):
    await site.sync("switches", path="configs", targetNamespace="lab", **spec)


def declare_second(**spec):
    usual = {
        "sourceRef": {"name": SOURCE},
        "serviceAccountName": "applier",
        "path": "configs",
        "targetNamespace": "lab",
    }
    head = {"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": "Sync", "metadata": {"name": "switches"}}
    return {"switches.yaml": document({**head, "spec": usual | spec})}


async def read_history(site):
    config = await site.admin.get(PATH)
    return config["metadata"]["uid"], config["metadata"]["generation"], config["status"]


async def read_owner(site):
    owner = get_owning_sync(await site.admin.get(PATH))
    return owner and owner.name


async def until_owned_by(site, name):
    async def is_owned():
        return await read_owner(site) == name

    await until(is_owned, what=f"the Sync {name} has the configuration")


@pytest.mark.parametrize(
    ("prune", "second"),
    [(True, {}), (False, {"dependsOn": ["site"]}), (True, {"deletionPolicy": "Delete", "prune": PRUNE})],
)
async def test_one_commit_hands_a_switch_over_with_its_history_and_a_revert_takes_it_back(site, prune, second):
    await change_first(site, prune=PRUNE | {"enabled": prune})
    history = await read_history(site)

    site.push(IGNORE | declare_second(**second))
    await until_owned_by(site, "switches")
    await site.until_ready("switches")
    await site.until_ready()
    await site.until_idle()
    assert await read_history(site) == history
    assert {entry["name"] for entry in await site.inventory()} == {"n0000", "switches"}

    site.push(delete=[*IGNORE, "switches.yaml"])
    await until_owned_by(site, "site")
    await site.until_ready()
    if not prune:
        await site.until_held("OwnedElsewhere", name="switches")
    await site.until_idle()
    assert (await read_history(site), await read_owner(site)) == (history, "site")


async def test_a_sync_that_comes_before_the_ignore_file_waits_for_it(site):
    await create_second(site)
    await site.until_held("OwnedElsewhere", name="switches")

    site.push(IGNORE)
    await site.until_ready("switches")
    assert await read_owner(site) == "switches"


async def test_a_sync_is_not_ready_with_an_ignored_switch_until_another_takes_it(site):
    site.push(IGNORE)
    (held,) = await site.until_held("HiddenInGit")
    assert held["object"].endswith("lab/access-1")

    await create_second(site)
    await site.until_ready("switches")
    await site.until_ready()


async def test_a_sync_of_another_source_takes_nothing_and_neither_is_ready(site):
    site.publish(site.repo.head("main"), source="other")
    await create_second(site, sourceRef={"name": "other"})
    site.push(IGNORE)

    await site.until_held("HiddenInGit")
    await site.request(name="switches")
    await site.until_held("OwnedElsewhere", name="switches")
    assert await read_owner(site) == "site"


async def test_closed_windows_stop_no_takeover_that_changes_only_the_owner(site):
    await change_first(site, windows=CLOSED)
    site.push(IGNORE)
    await create_second(site, windows=CLOSED)

    await site.until_ready("switches")
    assert await read_owner(site) == "switches"


async def test_a_takeover_with_a_change_waits_for_the_window_and_neither_sync_is_ready(site):
    await create_second(site, windows=CLOSED)
    site.push(IGNORE | {"configs/a.yaml": document(a_config(vlan=20))})

    await site.until_reason("WindowClosed", name="switches")
    await site.request()
    assert (await site.condition())["status"] == "Unknown"
    assert (await read_owner(site), (await read_history(site))[1]) == ("site", 1)


async def pause(site, **members):
    pauses = encode_pauses([Pause(by="operator", **members)])
    await site.admin.patch_merge(site.sync_path(), {"metadata": {"annotations": {ANNOTATION_PAUSES: pauses}}})


@pytest.mark.parametrize(
    "stop", [pytest.param(pause, marks=pytest.mark.quick), lambda site: change_first(site, suspend=True)]
)
async def test_a_takeover_does_not_end_a_pause_or_a_suspension(site, stop):
    await stop(site)
    site.push(IGNORE)
    await create_second(site)
    (held,) = await site.until_held("OwnedElsewhere", name="switches")
    assert "gitops-ctl resume" in held["message"]
    assert await read_owner(site) == "site"

    await change_first(site)
    await pause(site, until=datetime.now(UTC) - timedelta(hours=1))
    await site.until_idle()
    await site.request(name="switches")
    await site.until_ready("switches")


async def test_the_pause_of_another_switch_stops_no_takeover(site):
    await pause(site, names=frozenset({"access-2"}))
    site.push(IGNORE)
    await create_second(site)
    await site.until_ready("switches")


async def test_the_first_sync_deletes_no_ignored_switch_when_it_goes(site):
    await change_first(site, deletionPolicy="Delete")
    history = await read_history(site)
    site.push(IGNORE)
    await site.admin.delete(site.sync_path())
    await create_second(site)

    async def is_gone():
        return await site.admin.find(site.sync_path()) is None

    await until(is_gone)
    await site.until_ready("switches")
    await site.until_idle()
    assert (await read_history(site), await read_owner(site)) == (history, "switches")
