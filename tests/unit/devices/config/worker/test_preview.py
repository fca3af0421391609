"""What the status lists under `report` is what enforcing then sends, for seeded devices and data.

The requests and the datastore are read as XML, without the planner's code.
"""

import random
import re
from collections import Counter
from dataclasses import dataclass

import pytest
from lxml import etree

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config_status import MAX_DRIFT_ENTRIES, IOSXEConfigStatus
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.config.explain.observation import list_plan_notes
from gitops_ctl.devices.drivers.iosxe.config.facts import load_facts
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.documents.nac.model import KEPT_SECRET, SECRET_PLACEHOLDER
from gitops_ctl.lab.simulators.iosxe.rewrites import expand_vlans
from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT, WRITABLE_RUNNING
from tests.support.devices.config.engine import render_configuration
from tests.support.devices.config.worker import build_vlans, find_condition, run_with_worker

OPERATION = "{urn:ietf:params:xml:ns:netconf:base:1.0}operation"
RANGE = re.compile(r"/spanning-tree/vlan\[id=([^]]+)\]")
OPT_IN = {"allowUnconfirmedWrites": True}


def draw_data(rng, *, may_keep):
    """Few names and values, so that two draws overlap. Every secret has the word `tulip`."""

    def pick(*values):
        return rng.choice(values)

    def some(*items):
        return [item for item in items if rng.random() < 0.6]

    def keys(**values):
        return dict(some(*values.items()))

    def secret(name):
        return pick(f"$9$tulip-{name}", f"$9$tulip-{name}-2", *[KEPT_SECRET] * (may_keep and name != "guest"))

    def rule(sequence):
        # IOS takes no entry twice, so each number has its own ports. test_renumbered_lists.py previews the other edits.
        target = {"any": True, "port_type": "equal", "port": pick(22, 443) if sequence == 10 else pick(23, 8443)}
        ends = {"source": {"any": True}, "destination": target}
        return {"sequence": sequence, "action": pick("permit", "deny"), "protocol": "tcp", **ends, **keys(log=True)}

    address = {"address": pick("198.51.100.1", "198.51.100.2"), "address_mask": "255.255.255.0"}
    allowed = pick({"vlans": {"ids": [10, *some(20, 30)]}}, {"none": True}, {"add": "40"}, {"remove": "20"})
    trunk = {"mode": "trunk", **keys(trunk_allowed_vlans=allowed)}
    port = keys(
        description=pick("a", "b"), shutdown=pick(True, False), switchport=pick(trunk, trunk, {"mode": "access"})
    )
    routed = keys(vrf_forwarding=pick("RED", "BLUE"), ipv4=address | keys(proxy_arp=pick(True, False)))
    poller = {"name": "poller", "group": "watchers"}
    poller["v3_authentication"] = {"algorithm": pick("md5", "sha"), "password": pick("tulip-a", "tulip-b")}
    users = [
        {"name": name, "privilege": pick(1, 15), "secret_encryption": "9", "secret": secret(name)}
        for name in some("admin", "guest")
    ]
    servers = some("192.0.2.1", "192.0.2.2", "192.0.2.3")
    return keys(
        vlan={"vlans": [{"id": number, **keys(name=pick("a", "b"))} for number in some(10, 20, 30)]},
        interfaces={
            "ethernets": [{"type": "GigabitEthernet", "id": "1/0/1", **port}],
            "vlans": [{"id": 10, **routed}],
        },
        access_lists={"extended": [{"name": "EDGE", "entries": [rule(number) for number in some(10, 20)]}]},
        aaa={"usernames": users},
        system=keys(ip_name_servers=rng.sample(servers, len(servers)))
        | pick({}, {"enable_secret": secret("enable"), "enable_secret_type": "9"}),
        spanning_tree={"vlans": [{"vlans": pick("1-5", "3", "4-8"), "priority": pick(4096, 8192)}]},
        snmp_server=keys(snmp_communities=[{"name": pick("tulip-ro", "tulip-rw"), "permission": "ro"}], users=[poller]),
    )


def move_to_secret(value, values, pointer=""):
    """Return the data with placeholders, and collect the secrets by pointer."""
    if isinstance(value, dict):
        return {key: move_to_secret(item, values, f"{pointer}/{key}") for key, item in value.items()}
    if isinstance(value, list):
        return [move_to_secret(item, values, f"{pointer}/{index}") for index, item in enumerate(value)]
    if "tulip" not in str(value):
        return value
    values[pointer] = value
    return SECRET_PLACEHOLDER


@dataclass(frozen=True)
class Item:
    """A leaf, an entry without leaves, or a removal. `value` is None for a removal."""

    path: str
    value: str | None
    replaced: str = ""
    """The path of the entry that is replaced as a whole."""


def flatten(element, schema, path="", replaced=""):
    for child in element:
        node = schema.children.get(schema.names_by_tag.get(child.tag))
        if etree.QName(child).localname in (schema.keys if path else ("version",)):
            continue
        keys = [
            ("." if key is node else key.name, child.text if key is node else child.findtext(key.tag))
            for key in node.key_nodes
        ]
        below = f"{path}/{node.name}" + "".join(f"[{name}={value}]" for name, value in keys)
        if child.get(OPERATION) == "remove":
            yield Item(below, None)
            continue
        whole = replaced or (below if child.get(OPERATION) == "replace" else "")
        items = list(flatten(child, node, below, whole))
        if not items and node.kind != "container":
            items = [Item(below, child.text if node.kind == "leaf" and node.has_value else "present", whole)]
        yield from items


def split_range(path):
    found = RANGE.match(path)
    return (
        [f"/spanning-tree/vlan[id={vlan}]{path[found.end() :]}" for vlan in expand_vlans(found[1])] if found else [path]
    )


def hide(text):
    return text and re.sub(r"(\$9\$)?tulip[\w-]*", REDACTED, text)


def is_within(path, outer):
    return path == outer or path.startswith(f"{outer}/")


class Trial:
    """One device, of which each generation is previewed and then enforced."""

    def __init__(self, rig, release):
        self.rig, self.schema = rig, load_facts(Profile(release))
        self.sent, self.seen = [], Counter()
        send = rig._call_late

        async def record(call, operation, **options):
            if etree.QName(operation).localname == "edit-config":
                for item in flatten(operation.find("{*}config/{*}native"), self.schema):
                    self.sent += [Item(hide(path), hide(item.value), item.replaced) for path in split_range(item.path)]
            return await send(call, operation, **options)

        rig._call_late = record

    def read_device(self):
        items = flatten(self.rig.switch.read(), self.schema)
        return {path: item.value for item in items for path in split_range(item.path)}

    async def run(self, data, **spec):
        rig, values = self.rig, {}
        inline = move_to_secret(data, values)
        await rig.store_secret(**{f"key-{index}": value for index, value in enumerate(values.values())})
        spec["secretRefs"] = [{"pointer": at, "name": "passwords", "key": f"key-{n}"} for n, at in enumerate(values)]
        self.sent.clear()
        rig.switch.requests.clear()
        before, blocks = self.read_device(), len(rig.switch.cli_blocks)
        await rig.declare(inline, driftPolicy="report", grant={"state": "ReadOnly", **OPT_IN}, **spec)
        preview = await rig.wait_for(lambda status: status["phase"] in ("InSync", "Drifted", "Pending"))
        plan = preview["plan"]
        assert (rig.count_writes(), preview["drift"]["total"]) == (0, len(preview["drift"]["entries"]))

        await rig.declare(inline, grant=OPT_IN, **spec)
        if "blockers" in plan:
            reason = plan["blockers"][0]["reason"]
            has_partial_trunk = any("/allowed/vlan/add" in path for path in before)
            assert reason == "SecretMissing" or (reason == "ConfigurationInvalid" and has_partial_trunk)
            await rig.wait_for_reason(reason)
            assert rig.count_writes() == 0
            return
        if plan["consentsNeeded"]:
            waiting = (await rig.wait_for_reason("ConsentRequired"))["plan"]
            await rig.grant(
                consents=[{"type": kind, "digest": waiting["digest"]} for kind in plan["consentsNeeded"]], **OPT_IN
            )
        await rig.wait_for_reason("InSync")
        assert (preview["phase"] == "InSync") == (rig.count_writes() == 0)
        assert plan.get("savesStartup", False) == ("save-config" in rig.switch.requests)
        removes_secret = any(
            item.get("secret") and item["operation"] == "remove" for item in preview["drift"]["entries"]
        )
        may_lose_secret = removes_secret and "ManagementChange" in plan["consentsNeeded"]  # which has a note
        assert len(plan.get("notes", ())) <= int(may_lose_secret)
        assert plan["counts"]["cli"] == len(rig.switch.cli_blocks) - blocks
        self.compare(preview["drift"]["entries"], before, self.read_device())

    def compare(self, entries, before, after):
        listed = [entry | {"path": path} for entry in entries for path in split_range(entry["path"])]
        for item in self.sent:
            assert self.is_listed(item, listed, before), item
        for entry in listed:
            assert self.is_sent(entry, before, after), entry
            assert entry.get("secret") or entry.get("desired") != entry.get("observed"), entry
            self.seen.update([entry.get("resent", entry["operation"]), *entry.keys() & {"secret", "restores"}])
        paths = {entry["path"] for entry in listed}
        for path in {path for path, _ in before.items() ^ after.items()}:
            # IOS computes a trunk's list from `add` and `remove`, and an entry that gains or loses its leaves stays.
            place = hide(path).partition("/allowed/")[0]
            assert any(is_within(other, place) for other in paths), path

    @staticmethod
    def is_listed(item, listed, before):
        wholes = [entry["path"] for entry in listed if entry["operation"] == "move"]
        if item.value is None:
            lost = [hide(path) for path in before if is_within(hide(path), item.path)]
            named = {entry["path"] for entry in listed if is_within(entry["path"], item.path)}
            return bool(named) and (item.path in wholes or named >= set(lost) or "community-config" in item.path)
        if item.value != REDACTED:
            wholes += [entry["path"] for entry in listed if entry.get("resent") == "WholeEntry"]
        parent, _, name = item.path.rpartition("/")
        if name in ("encryption", "type") and before.get(item.path) == item.value:
            return any(entry.get("secret") and entry["path"] == f"{parent}/secret" for entry in listed)
        if any(entry["path"] == item.path and entry.get("desired") == item.value for entry in listed):
            return True
        return any(is_within(item.path, whole) for whole in wholes)

    def is_sent(self, entry, before, after):
        path = entry["path"]
        if entry["operation"] == "remove":
            is_gone = path not in after and (REDACTED in path or path in before or "/user/" in path)
            return is_gone and any(item.path.split("/")[1] == path.split("/")[1] for item in self.sent)
        values = [item.value for item in self.sent if is_within(item.path, path) and item.value is not None]
        return entry["desired"] in values or (bool(values) and entry["desired"] in ("present", "in the declared order"))


def run_trial(directory, seed):
    rng = random.Random(seed)
    release, capabilities = rng.choice(("17.12", "17.18")), rng.choice((CONFIRMED_COMMIT, WRITABLE_RUNNING))

    async def scenario(rig):
        trial = Trial(rig, release)
        by_hand = draw_data(rng, may_keep=False) | draw_data(rng, may_keep=False)
        rig.switch.edit(build_xml(render_configuration(by_hand, release=release), redact=False))
        for _ in range(4):
            cli = [{"name": "alias", "content": f"alias exec s{rng.randrange(2)} show clock"}][: rng.randrange(2)]
            await trial.run(draw_data(rng, may_keep=True), cli=cli, writeStartup=rng.random() < 0.7)
        assert "tulip" not in rig.collect_output()
        return trial.seen

    directory.mkdir()
    return run_with_worker(directory, scenario, capabilities=capabilities, release=release)


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(16), pytest.param(range(16, 40), marks=pytest.mark.soak)], ids=["few", "many"])
def test_the_preview_lists_exactly_what_enforcing_sends(tmp_path, seeds):
    seen = sum((run_trial(tmp_path / str(seed), seed) for seed in seeds), Counter())
    kinds = {"create", "update", "remove", "move", "secret", "restores", "VrfChange", "SpanningTreeRange", "WholeEntry"}
    assert seen.keys() == kinds


def test_a_long_preview_keeps_the_secrets_and_counts_what_it_leaves_out(tmp_path):
    async def scenario(rig):
        data = {"aaa": {"usernames": [{"name": "a", "secret": "tulip"}]}, "system": {"enable_secret": "tulip"}}
        acl = [{"sequence": number, "remark": "a"} for number in range(1, 61)]
        data |= build_vlans(10) | {"access_lists": {"extended": [{"name": "EDGE", "entries": acl}]}}
        await rig.declare(data, driftPolicy="report", cli=[{"name": "alias", "content": "alias exec s show clock"}])
        status = await rig.wait_for_reason("DriftDetected")
        entries = status["drift"]["entries"]
        assert (status["drift"]["total"], len(entries)) == (63, MAX_DRIFT_ENTRIES)
        assert sum(entry.get("secret", False) for entry in entries) == 2
        left_out, template, blocker = list_plan_notes(parse(IOSXEConfigStatus, status))
        assert ("13" in left_out, "alias" in template, "UnconfirmedWritesNotAllowed" in blocker) == (True,) * 3
        assert find_condition(status).status == "True"

    run_with_worker(tmp_path, scenario)
