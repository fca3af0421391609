"""A device write needs its record, and a status that cannot be stored does not stay green."""

from gitops_ctl.kube.errors import ServerRefused
from tests.support.devices.config.worker import build_vlans, find_condition, run_with_worker


def test_a_repair_whose_record_is_refused_is_not_sent_until_it_is_stored(tmp_path):
    async def scenario(rig):
        def refuse(point):
            if point == "before iosxeconfigs" and b"StatusRefused" not in rig.written[-1]:
                raise ServerRefused("admission webhook denied the request", status=403)

        await rig.declare(build_vlans(10))
        before = await rig.wait_for_reason("InSync")
        writes, rig.on_point = rig.count_writes(), refuse
        rig.set_vlan(10, "by-hand")
        await rig.clock.sleep(900)
        status = await rig.read_status()
        assert (status["phase"], find_condition(status).reason) == ("Pending", "StatusRefused")
        assert {**status, "phase": "InSync", "conditions": before["conditions"]} == before
        assert (rig.count_writes(), rig.read_vlans()[10]) == (writes, "by-hand")
        assert await rig.read_holder() in (None, "")
        rig.on_point = lambda _point: None
        await rig.wait_for_reason("InSync", within_s=900)
        assert rig.read_vlans()[10] == "users-10"

    run_with_worker(tmp_path, scenario)
