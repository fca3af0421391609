"""The processes of a one-node cluster. This module runs inside the node's namespaces, until one of them exits."""

import asyncio
import json
import shutil
import sys
from pathlib import Path

from gitops_ctl.server.processes import GO_GC_ENVIRONMENT, ProcessGroup, ProcessSpec
from tools.pods.commands import run

NAME = "node-1"
ADDRESS = "10.77.0.1"
SERVICE_RANGE = "10.96.0.0/16"
POD_RANGE = "10.244.0.0/24"
CNI_PLUGINS = Path("/usr/lib/cni")
SANDBOX_IMAGE = "localhost/python:base"
STATE = Path("/var/lib/node")
_PKI = STATE / "pki"
_SOCKET = "/run/containerd/containerd.sock"

_KUBEADM = (
    {
        "apiVersion": "kubeadm.k8s.io/v1beta4",
        "kind": "InitConfiguration",
        "localAPIEndpoint": {"advertiseAddress": ADDRESS},
        "nodeRegistration": {"name": NAME, "criSocket": f"unix://{_SOCKET}"},
    },
    {
        "apiVersion": "kubeadm.k8s.io/v1beta4",
        "kind": "ClusterConfiguration",
        "kubernetesVersion": "v1.34.3",
        "certificatesDir": str(_PKI),
        "encryptionAlgorithm": "ECDSA-P256",
        "networking": {"serviceSubnet": SERVICE_RANGE},
    },
)
_CONTAINERD = f"""
version = 2
disabled_plugins = [
  "io.containerd.internal.v1.opt",
  "io.containerd.snapshotter.v1.aufs",
  "io.containerd.snapshotter.v1.btrfs",
  "io.containerd.snapshotter.v1.devmapper",
  "io.containerd.snapshotter.v1.zfs",
]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{SANDBOX_IMAGE}"
# Root may lack CAP_SYS_RESOURCE, and profiles would be loaded for the whole machine.
restrict_oom_score_adj = true
disable_apparmor = true
cni = {{ bin_dir = "{CNI_PLUGINS}", conf_dir = "{STATE}/cni" }}
"""
_NETWORK = {
    "cniVersion": "1.0.0",
    "name": "pods",
    "plugins": [
        {
            "type": "bridge",
            "isDefaultGateway": True,
            "ipam": {"type": "host-local", "ranges": [[{"subnet": POD_RANGE}]]},
        }
    ],
}
_KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1",
    "kind": "KubeletConfiguration",
    "authentication": {"x509": {"clientCAFile": f"{_PKI}/ca.crt"}},
    "containerRuntimeEndpoint": f"unix://{_SOCKET}",
    "cgroupDriver": "cgroupfs",
    "failSwapOn": False,
    "protectKernelDefaults": True,
    "oomScoreAdj": 0,
    # Nothing listens there, so a name fails at once. The tests use addresses.
    "clusterDNS": [ADDRESS],
    "resolvConf": "",
    "volumePluginDir": "/var/lib/kubelet/volume-plugins",
    # A changed Secret reaches its Pods sooner than in the default minute.
    "syncFrequency": "5s",
    # There is no registry to pull a collected image from, and the disk is not the node's alone.
    "imageGCHighThresholdPercent": 100,
    "evictionHard": {"memory.available": "100Mi"},
}
_PROXY = {
    "apiVersion": "kubeproxy.config.k8s.io/v1alpha1",
    "kind": "KubeProxyConfiguration",
    "clientConnection": {"kubeconfig": f"{STATE}/super-admin.conf"},
    "mode": "iptables",
    "clusterCIDR": POD_RANGE,
    "oomScoreAdj": 0,
    # Zero leaves the machine's settings as they are.
    "conntrack": {"maxPerCore": 0, "tcpEstablishedTimeout": "0s", "tcpCloseWaitTimeout": "0s"},
}
_FILES = {
    "kubeadm.yaml": "\n---\n".join(map(json.dumps, _KUBEADM)),
    "containerd.toml": _CONTAINERD,
    "cni/pods.conflist": json.dumps(_NETWORK),
    "kubelet.yaml": json.dumps(_KUBELET),
    "kube-proxy.yaml": json.dumps(_PROXY),
}
_STORE = {
    "containerd": f"--config={STATE}/containerd.toml",
    "etcd": f"--data-dir={STATE}/etcd --unsafe-no-fsync --logger=zap --log-level=warn",
    # This etcd does not send the progress notifications that streaming lists wait for.
    "kube-apiserver": f"""
        --etcd-servers=http://127.0.0.1:2379 --feature-gates=WatchList=false
        --advertise-address={ADDRESS} --service-cluster-ip-range={SERVICE_RANGE}
        --authorization-mode=Node,RBAC --enable-admission-plugins=NodeRestriction --client-ca-file={_PKI}/ca.crt
        --tls-cert-file={_PKI}/apiserver.crt --tls-private-key-file={_PKI}/apiserver.key
        --service-account-issuer=https://kubernetes.default.svc
        --service-account-key-file={_PKI}/sa.pub --service-account-signing-key-file={_PKI}/sa.key
        --kubelet-client-certificate={_PKI}/apiserver-kubelet-client.crt
        --kubelet-client-key={_PKI}/apiserver-kubelet-client.key --kubelet-preferred-address-types=InternalIP
    """,
}
_CLIENTS = {
    # On a busy machine, a late heartbeat is not a lost node.
    "kube-controller-manager": f"""
        --kubeconfig={STATE}/controller-manager.conf --leader-elect=false --secure-port=0
        --use-service-account-credentials --service-account-private-key-file={_PKI}/sa.key --root-ca-file={_PKI}/ca.crt
        --node-monitor-grace-period=5m
    """,
    "kube-scheduler": f"--kubeconfig={STATE}/scheduler.conf --leader-elect=false --secure-port=0",
    "kubelet": f"--kubeconfig={STATE}/kubelet.conf --config={STATE}/kubelet.yaml --node-ip={ADDRESS}",
    "kube-proxy": f"--config={STATE}/kube-proxy.yaml",
}


async def serve(logs: Path) -> str:
    """Start the components, and return how the first one ended."""
    for name, text in _FILES.items():
        (STATE / name).parent.mkdir(parents=True, exist_ok=True)
        (STATE / name).write_text(text)
    configuration = f"--config={STATE}/kubeadm.yaml"
    await run("kubeadm", "init", "phase", "certs", "all", configuration)
    await run("kubeadm", "init", "phase", "kubeconfig", "all", configuration, f"--kubeconfig-dir={STATE}")
    processes = ProcessGroup()
    await _spawn(processes, _STORE, logs)
    starting = asyncio.create_task(_start_clients(processes, logs))
    ended = asyncio.create_task(processes.first_exit())
    await asyncio.wait([starting, ended], return_when=asyncio.FIRST_COMPLETED)
    if starting.done():
        starting.result()
    first = await processes.first_exit()
    return f"{first.name} {first.cause}:\n{first.tail}"


async def _start_clients(processes: ProcessGroup, logs: Path) -> None:
    """Wait for the API server first: its clients would exit, or retry ever more slowly."""
    ready = f"kubectl --kubeconfig={STATE}/super-admin.conf get --raw=/readyz"
    await run("sh", "-c", f"until {ready}; do sleep 1; done")
    await _spawn(processes, _CLIENTS, logs)


async def _spawn(processes: ProcessGroup, flags: dict[str, str], logs: Path) -> None:
    for name, text in flags.items():
        argv = (shutil.which(name) or name, *text.split())
        environment = GO_GC_ENVIRONMENT if name.startswith("kube") else {}
        await processes.spawn(ProcessSpec(name, argv, logs / f"{name}.log", environment))


if __name__ == "__main__":
    sys.exit(asyncio.run(serve(Path(sys.argv[1]))))
