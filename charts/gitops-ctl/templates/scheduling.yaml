# Topology-aware scheduling.  Snapshots and credentials of TopologySources, and the NodeFeatures that are made of them, are in one namespace;
# no Secret of another one can be read.  Node Feature Discovery and Kueue are installed by somebody else, now or later.
{{- if .Values.scheduling.createNamespace }}
apiVersion: v1
kind: Namespace
metadata:
  name: {{ .Values.scheduling.workerNamespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
  annotations:
    # What others keep there outlives this release.
    helm.sh/resource-policy: keep
{{- end }}
---
# Which namespace the references of a TopologySource may name; the same value as the option of the manager.
apiVersion: v1
kind: ConfigMap
metadata:
  name: gitops-ctl-topology
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
data:
  workerNamespace: {{ .Values.scheduling.workerNamespace | quote }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-scheduling
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
rules:
  - apiGroups: [worker.gpustack.ai]
    resources: [topologysources]
    # Patch: the finalizer.
    verbs: [get, list, watch, patch]
  - apiGroups: [worker.gpustack.ai]
    resources: [topologysources/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [nodes]
    # Patch: the label of the profile, and nothing else.
    verbs: [list, watch, patch]
  - apiGroups: [kueue.x-k8s.io]
    resources: [topologies]
    # Never changed.
    verbs: [get, list, watch, create, delete]
  - apiGroups: [kueue.x-k8s.io]
    resources: [resourceflavors]
    # Update: labels and notes.
    verbs: [list, watch, create, update, delete]
  - apiGroups: [kueue.x-k8s.io]
    resources: [clusterqueues]
    # Queues are made and deleted from Git only.
    verbs: [get, list, watch, patch]
  - apiGroups: [kueue.x-k8s.io]
    resources: [clusterqueues/status]
    verbs: [patch]
  - apiGroups: [kueue.x-k8s.io]
    resources: [admissionchecks]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-scheduling
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-scheduling
subjects:
  - kind: ServiceAccount
    name: {{ include "gitops-ctl.manager" . }}
    namespace: {{ .Release.Namespace | quote }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-scheduling
  namespace: {{ .Values.scheduling.workerNamespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [secrets]
    # Listed and watched without their values; one is read by name in each pass of a webhook.
    verbs: [get, list, watch]
  - apiGroups: [nfd.k8s-sigs.io]
    resources: [nodefeatures]
    verbs: [list, watch, create, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-scheduling
  namespace: {{ .Values.scheduling.workerNamespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gitops-ctl-scheduling
subjects:
  - kind: ServiceAccount
    name: {{ include "gitops-ctl.manager" . }}
    namespace: {{ .Release.Namespace | quote }}
