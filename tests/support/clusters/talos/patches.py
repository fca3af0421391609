"""Machine configuration patches: examples with their results, and generated ones."""

import random
from typing import Any

import yaml

RULE = "{apiVersion: v1alpha1, kind: NetworkRuleConfig, name: kubelet, "
SERVICE = "{apiVersion: v1alpha1, kind: ExtensionServiceConfig, name: nut, "
FIRST = f"""
machine:
  certSANs: [a.example.net]
  sysctls: {{vm.swappiness: "60", fs.file-max: "1000"}}
  files: [{{path: /var/a, op: create, permissions: 0o644, content: "a\\n"}}]
  kubelet: {{extraArgs: {{v: "2"}}, extraConfig: {{maxPods: 110, tlsCipherSuites: [A]}}}}
  network:
    interfaces:
      - {{interface: eth0, mtu: 1500, vlans: [{{vlanId: 7, mtu: 1400}}]}}
      - {{deviceSelector: {{driver: igb}}, dhcp: true}}
---
{RULE} portSelector: {{ports: [10250], protocol: tcp}}, ingress: [{{subnet: 192.0.2.0/24}}]}}
---
{SERVICE} configFiles: [{{mountPath: /a, content: a}}]}}
"""
FILE_B = {"path": "/var/a", "op": "create", "permissions": "0o600", "content": "b\n  c\n"}
MERGES = [
    ("machine: {sysctls: {vm.swappiness: 0}}", "machine/sysctls", {"vm.swappiness": "0", "fs.file-max": "1000"}),
    ("machine: {sysctls: {fs.file-max: {$patch: delete}}}", "machine/sysctls", {"vm.swappiness": "60"}),
    ("machine: {sysctls: null, nodeLabels: {rack: '1.10', a: on}}", "machine/nodeLabels", {"rack": "1.10", "a": "on"}),
    ("machine: {certSANs: [b.example.net]}", "machine/certSANs", ["a.example.net", "b.example.net"]),
    ("machine: {kubelet: {extraArgs: {v: '4'}}}", "machine/kubelet/extraArgs", {"v": "4"}),
    (
        "machine: {kubelet: {extraConfig: {tlsCipherSuites: [B]}}}",
        "machine/kubelet/extraConfig/tlsCipherSuites",
        ["A", "B"],
    ),
    ("cluster: {network: {podSubnets: [10.1.0.0/16]}}", "cluster/network/podSubnets", ["10.1.0.0/16"]),
    (
        'machine: {files: [{path: /var/a, $patch: delete}, {path: /var/a, op: create, permissions: 0o600, content: "b\\n  c\\n"}]}',
        "machine/files",
        [FILE_B],
    ),
    (
        "machine: {network: {interfaces: [{interface: eth0, vlans: [{vlanId: 7, mtu: 1300}, {vlanId: 8}]}]}}",
        "machine/network/interfaces/0/vlans",
        [{"vlanId": "7", "mtu": "1300"}, {"vlanId": "8"}],
    ),
    (
        "machine: {network: {interfaces: [{deviceSelector: {driver: igb}, dhcp: false}]}}",
        "machine/network/interfaces/1",
        {"deviceSelector": {"driver": "igb"}, "dhcp": "false"},
    ),
    (RULE + "ingress: [{subnet: 198.51.100.0/24}]}", "kubelet/ingress", [{"subnet": "198.51.100.0/24"}]),
    (
        RULE + "ingress: [{subnet: 192.0.2.0/24, $patch: delete}, {subnet: 198.51.100.0/24}]}",
        "kubelet/ingress",
        [{"subnet": "198.51.100.0/24"}],
    ),
    ("machine: {nodeLabels: {storage: }}", "machine/nodeLabels", {"storage": ""}),
    (RULE + "portSelector: {ports: [80]}}", "kubelet/portSelector", {"ports": ["80"], "protocol": "tcp"}),
    (RULE + "$patch: delete}", "kubelet", None),
    (SERVICE + "configFiles: [{mountPath: /a, content: b}]}", "nut/configFiles", [{"mountPath": "/a", "content": "b"}]),
    (
        "{apiVersion: v1alpha1, kind: KmsgLogConfig, name: log, url: 'tcp://192.0.2.9:514'}",
        "log/url",
        "tcp://192.0.2.9:514",
    ),
]

INTERFACE = "machine: {network: {interfaces: [{interface: eth0, %s}]}}"
LINK = "{apiVersion: v1alpha1, kind: LinkConfig, name: eth0, %s}"
CONTAINERD = "/etc/cri/conf.d/20-customization.part"
RESPELLED = [
    (template % written, template % stored)
    for template, written, stored in [
        (f"machine: {{files: [{{path: {CONTAINERD}, op: create, content: a%s}}]}}", "", ", permissions: 0o0"),
        ("machine: {files: [{path: /var/a, op: append, content: a, permissions: %s}]}", "0644", "0o644"),
        ("machine: {files: [{path: /var/a, op: create, content: a, permissions: %s}]}", "384", "0o600"),
        ("machine: {kubelet: {extraMounts: [{destination: /a%s}]}}", ", options: [], type: ''", ""),
        ("cluster: {apiServer: {extraVolumes: [{hostPath: /a, mountPath: /a%s}]}}", ", readonly: false", ""),
        (INTERFACE, "routes: [{gateway: 192.0.2.1, metric: 0}]", "routes: [{network: '', gateway: 192.0.2.1}]"),
        (INTERFACE, "dhcp: yes, dhcpOptions: {ipv6: True}", "dhcp: true, dhcpOptions: {routeMetric: 0, ipv6: true}"),
        (
            INTERFACE % "wireguard: {peers: [{publicKey: a, persistentKeepaliveInterval: %s}]}",
            "90s",
            "1m30s",
        ),
        ("machine: {disks: [{device: /dev/sdb, partitions: [{mountpoint: /var/a, size: %s}]}]}", "1GiB", "1073741824"),
        ("machine: {logging: {destinations: [{endpoint: 'tcp://192.0.2.9:514'%s}]}}", "", ", format: ''"),
        ("machine: {env: {DEBUG: %s}}", "1", "'1'"),
        ("machine: {time: {bootTimeout: %s}}", "2m", "2m0s"),
        ("machine: {kernel: {modules: [{name: zfs%s}]}}", ", parameters: []", ""),
        ("machine: {pods: [{kind: Pod, spec: {mode: %s}}]}", "0o644", "420"),
        ('cluster: {inlineManifests: [{name: a, contents: "%skind: Namespace"}]}', "\\n", ""),
        (LINK, "addresses: [{address: '2001:DB8:0::1/64'}]", "addresses: [{address: '2001:db8::1/64'}]"),
        (RULE + "portSelector: {ports: [%s], protocol: tcp}}", "'80-80'", "80"),
    ]
]
"""Patches, each with the spelling in which Talos stores it."""


class PatchGenerator:
    """Draws patches from few names and values, so that they often meet what an earlier one has set."""

    def __init__(self, seed: int) -> None:
        self._random = random.Random(seed)
        self._is_base = False
        self._serial = 0

    def draw_base(self) -> str:
        """Return a patch that fills every section, and has no deletions and no empty values."""
        self._is_base = True
        return self._draw(share=1.0)

    def draw_patch(self) -> str:
        """Return a patch of a few sections. The items that it appends are new: only Talos would repeat one."""
        self._is_base = False
        return self._draw(share=0.12)

    def _draw(self, *, share: float) -> str:
        documents: dict[str, Any] = {"": {"machine": {}}}
        for kind, path, value in self._list_sections():
            if self._random.random() >= share:
                continue
            parent = documents.setdefault(kind, {"apiVersion": "v1alpha1", "kind": kind, "name": "eth9"})
            *steps, last = path.split(".")
            for step in steps:
                parent = parent.setdefault(step, {})
            parent[last] = self._or_deletion(value, share=0.08)
        return yaml.safe_dump_all(documents.values(), sort_keys=False)

    def _list_sections(self) -> list[tuple[str, str, Any]]:
        pick, text, number = self._random.choice, self._draw_text, self._draw_number
        subnets = [{"subnet": f"10.{n}.0.0/16"} for n in self._draw_some(1, 2, 3)]
        return [
            *(("", f"machine.{name}", self._draw_map()) for name in ("sysctls", "env", "nodeLabels", "nodeTaints")),
            ("", "machine.kubelet.extraArgs", self._draw_map()),
            ("", "cluster.apiServer.extraArgs", self._draw_map()),
            ("", "cluster.scheduler.env", self._draw_map()),
            ("", "machine.certSANs", self._draw_names()),
            ("", "machine.time.servers", self._draw_names()),
            ("", "machine.time.disabled", pick([True, False])),
            ("", "machine.install.disk", text()),
            ("", "machine.install.wipe", pick([True, False])),
            ("", "machine.features.hostDNS.enabled", pick([True, False])),
            ("", "machine.registries.mirrors.mirror", {"endpoints": self._draw_names()}),
            (
                "",
                "machine.kubelet.extraConfig",
                {"maxPods": number(), "a": {pick("bc"): text(), "d": self._draw_names()}},
            ),
            ("", "machine.files", self._draw_items("path", {"op": "create", "content": "a", "permissions": 420})),
            ("", "machine.kubelet.extraMounts", self._draw_items("destination", {"type": "bind", "source": "/a"})),
            ("", "machine.kernel.modules", self._draw_items("name", {})),
            ("", "cluster.inlineManifests", self._draw_items("name", {"contents": "a"})),
            ("", "machine.pods", [{"kind": "Pod", "metadata": {"name": name}} for name in self._draw_names()]),
            ("", "machine.network.interfaces", self._draw_interfaces()),
            ("", "cluster.network.podSubnets", [item["subnet"] for item in subnets]),
            ("", "cluster.apiServer.auditPolicy", {"kind": "Policy", pick("ab"): [{"level": text()}]}),
            ("", "cluster.apiServer.admissionControl", [{"name": pick("ab"), "configuration": {pick("ab"): text()}}]),
            ("NetworkRuleConfig", "portSelector", {"ports": [pick([80, 443])], "protocol": pick(["tcp", "udp"])}),
            ("NetworkRuleConfig", "ingress", [self._or_deletion(item, selector=item) for item in subnets]),
            ("ExtensionServiceConfig", "environment", self._draw_names()),
            ("ExtensionServiceConfig", "configFiles", [{"mountPath": f"/{n}", "content": text()} for n in pick("ab")]),
            ("LinkConfig", "mtu", number()),
            ("LinkConfig", "addresses", [{"address": f"10.0.0.{self._count() % 250}/24"}]),
            ("EthernetConfig", "features", {pick("ab"): pick([True, False])}),
        ]

    def _draw_interfaces(self) -> list[Any]:
        items = []
        for name in self._draw_some("eth0", "eth1", "igb"):
            key = {"deviceSelector": {"driver": name}} if name == "igb" else {"interface": name}
            vlans = [{"vlanId": number, "mtu": self._draw_number()} for number in self._draw_some(7, 8)]
            fields = {"mtu": self._draw_number(), "vlans": vlans, "addresses": self._draw_names(), "dhcp": False}
            item = {**key, **dict(self._draw_some(*fields.items()))}
            items.append(item if name == "igb" else self._or_deletion(item, selector=key))
        return items

    def _draw_items(self, key: str, fields: dict[str, Any]) -> list[Any]:
        if self._is_base:
            return [{key: f"/{name}", **fields} for name in "abc"]
        more = dict(list(fields.items())[: self._random.randrange(2)])
        deleted = [{key: f"/{name}", **more, "$patch": "delete"} for name in self._draw_some("a", "b", "c")]
        return self._draw_some(*deleted, *({key: name, **fields} for name in self._draw_names()))

    def _draw_map(self) -> dict[str, Any]:
        special = [] if self._is_base else [None, 0]
        names = self._draw_some("a", "b.c", "d")
        return {name: self._or_deletion(self._random.choice([self._draw_text(), 5, True, *special])) for name in names}

    def _draw_text(self) -> str:
        return self._random.choice(["x", "1.10", "on", "two\nlines\n", "a: #b", *([] if self._is_base else [""])])

    def _draw_number(self) -> int:
        return self._random.choice([1400, 1500, 9000, *([] if self._is_base else [0])])

    def _draw_names(self) -> list[str]:
        return [f"name-{self._count()}" for _ in range(self._random.randint(1, 2))]

    def _draw_some(self, *values: Any) -> list[Any]:
        return self._random.sample(values, len(values) if self._is_base else self._random.randint(1, len(values)))

    def _or_deletion(self, value: Any, *, selector: dict[str, Any] | None = None, share: float = 0.25) -> Any:
        is_deleted = not self._is_base and self._random.random() < share
        return {**(selector or {}), "$patch": "delete"} if is_deleted else value

    def _count(self) -> int:
        self._serial += 1
        return self._serial
