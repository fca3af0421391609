"""A Helm repository on the loopback address with a stand-in for Cilium's chart.

The chart renders the objects of `target_cluster.build_cilium_objects` from the values that a migration sets.
"""

import io
import json
import ssl
import tarfile
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from aiohttp import web

from gitops_ctl.core.clock import Clock
from gitops_ctl.lab.simulators.target_cluster import CiliumValues
from gitops_ctl.server.certificates import CertificateAuthority

VERSION: Final = CiliumValues().version
_METADATA: Final = {"apiVersion": "v2", "name": "cilium", "version": VERSION}
_CONFIG: Final = """\
apiVersion: v1
kind: ConfigMap
metadata: {name: cilium-config}
data:
  cluster-name: default
  debug: {{ dig "debug" "enabled" false .Values.AsMap | quote }}
  kube-proxy-replacement: {{ .Values.kubeProxyReplacement | quote }}
"""
_WORKLOADS: Final = """\
{{- define "env" }}
{{- if .Values.k8sServiceHost }}
          env:
            - {name: KUBERNETES_SERVICE_HOST, value: {{ .Values.k8sServiceHost | quote }}}
            - {name: KUBERNETES_SERVICE_PORT, value: {{ .Values.k8sServicePort | quote }}}
{{- end }}
{{- end }}
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: cilium, labels: {k8s-app: cilium}}
spec:
  selector: {matchLabels: {k8s-app: cilium}}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 2}}
  template:
    metadata:
      labels: {k8s-app: cilium}
      {{- if .Values.rollOutCiliumPods }}
      annotations:
        cilium.io/cilium-configmap-checksum: {{ include "cilium/templates/config.yaml" . | sha256sum | quote }}
      {{- end }}
    spec:
      hostNetwork: true
      tolerations: [{operator: Exists}]
      containers:
        - name: cilium-agent
          image: quay.io/cilium/cilium:v{{ .Chart.Version }}
          {{- include "env" . }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cilium-operator, labels: {io.cilium/app: operator, name: cilium-operator}}
spec:
  replicas: 2
  selector: {matchLabels: {io.cilium/app: operator, name: cilium-operator}}
  template:
    metadata: {labels: {io.cilium/app: operator, name: cilium-operator}}
    spec:
      hostNetwork: true
      containers:
        - name: cilium-operator
          image: quay.io/cilium/operator-generic:v{{ .Chart.Version }}
          {{- include "env" . }}
"""


@dataclass(frozen=True, slots=True)
class ChartRepository:
    """The URL of a running Helm repository, and the path of the CA certificate for its TLS."""

    url: str
    ca_path: Path


def build_chart_files() -> Mapping[str, bytes]:
    """Return the files of the stand-in for Cilium's Helm chart, by path."""
    files = {"Chart.yaml": json.dumps(_METADATA), "templates/config.yaml": _CONFIG, "templates/pods.yaml": _WORKLOADS}
    return {name: text.encode() for name, text in files.items()}


def pack_chart(files: Mapping[str, bytes]) -> bytes:
    """Return a Helm chart archive (.tgz) with these files under `cilium/`."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:gz") as archive:
        for name, data in files.items():
            member = tarfile.TarInfo(f"cilium/{name}")
            member.size = len(data)
            archive.addfile(member, io.BytesIO(data))
    return buffer.getvalue()


@asynccontextmanager
async def serve_chart(directory: Path, *, clock: Clock) -> AsyncIterator[ChartRepository]:
    """Serve a Helm repository with the stand-in Cilium chart, over HTTPS on loopback. `directory` keeps the CA."""
    index = {"apiVersion": "v1", "entries": {"cilium": [{**_METADATA, "urls": ["cilium.tgz"]}]}}
    bodies = {"/index.yaml": json.dumps(index).encode(), "/cilium.tgz": pack_chart(build_chart_files())}

    async def respond(request: web.Request) -> web.Response:
        return web.Response(body=bodies[request.path])

    application = web.Application()
    application.add_routes([web.get(path, respond) for path in bodies])
    authority = CertificateAuthority(directory, "ca", clock=clock)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.issue_server("charts"))
    runner = web.AppRunner(application, access_log=None, shutdown_timeout=1.0)
    await runner.setup()
    try:
        await web.TCPSite(runner, "127.0.0.1", 0, ssl_context=context).start()
        yield ChartRepository(f"https://127.0.0.1:{runner.addresses[0][1]}", authority.certificate_path)
    finally:
        await runner.cleanup()
