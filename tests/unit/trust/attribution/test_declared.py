"""Which live objects count as those that Git declares."""

import pytest

from gitops_ctl.api.names import ANNOTATION_RECREATE
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.trust.attribution.declared import OwnedObject, parse_owner
from tests.support.trust.sites import Sites, a_device, a_switch_config

OLD_UID, OTHER_UID = "11111111-1111-4111-8111-111111111111", "22222222-2222-4222-8222-222222222222"


class SitesWithOldUids(Sites):
    """The inventory as it is until the end of the run that recreates its objects."""

    async def find(self, path):
        found = await super().find(path)
        for entry in found["spec"]["entries"] if found and "/inventories/" in path else ():
            entry["uid"] = OLD_UID
        return found


@pytest.mark.parametrize(("consent", "is_declared"), [(OLD_UID, True), (OTHER_UID, False), (None, False)])
async def test_an_object_with_a_new_uid_is_declared_only_if_git_has_the_listed_one_recreated(
    tmp_path, consent, is_declared
):
    sites, config = SitesWithOldUids(tmp_path), a_switch_config("sw1", "sw1", "report")
    if consent:
        config["metadata"]["annotations"] = {ANNOTATION_RECREATE: consent}
    assert sites.commit("adm", {"app/a/sw1.yaml": config}) == {}
    live = sites.get("IOSXEConfig", "sw1")
    live["metadata"]["annotations"][ANNOTATION_RECREATE] = OLD_UID  # whoever creates the object can write this

    found = await sites.build_reader().read_all({ObjectId.from_object(live): OwnedObject("new", parse_owner(live))})

    assert [(item.is_known, item.document is not None) for item in found.values()] == [(True, is_declared)]


@pytest.mark.parametrize(
    ("content", "prunes", "is_removed"),
    [(None, True, True), (None, False, False), ("kind: [", True, False), (a_device("sw1", port=22), True, False)],
    ids=["removed", "no pruning", "broken file", "edited"],
)
async def test_an_object_is_removed_only_if_git_clearly_lacks_it(tmp_path, monkeypatch, content, prunes, is_removed):
    sites = Sites(tmp_path, prune={"enabled": prunes})
    assert sites.commit("adm", {"app/a/sw1.yaml": a_device("sw1")}) == {}
    live = sites.get("CiscoDevice", "sw1")

    monkeypatch.setattr(sites, "_sync_objects", lambda _revision: None)  # as if admission refused the prune
    sites.commit("adm", {"app/a/sw1.yaml": content})
    assert await sites.build_reader().is_removed(live) is is_removed
