{{- $topology := include "gitops-ctl.topology" . | fromJson }}
# Topology-aware scheduling. Snapshots, credentials and NodeFeatures are all in one namespace, and these roles allow
# reading no Secret outside it. Node Feature Discovery and Kueue are installed separately, before or after this chart.
{{- if .Values.scheduling.createNamespace }}
{{- include "gitops-ctl.namespace" (list . .Values.scheduling.workerNamespace) }}
{{- end }}
---
# The namespace that a TopologySource may reference. It has the same value as the manager's flag.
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
    # patch is for the finalizer.
    verbs: [get, list, watch, patch]
  - apiGroups: [worker.gpustack.ai]
    resources: [topologysources/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [nodes]
    # patch is only for the profile label.
    verbs: [list, watch, patch]
  - apiGroups: [kueue.x-k8s.io]
    resources: [topologies]
    # Topologies are never updated.
    verbs: [get, list, watch, create, delete]
  - apiGroups: [kueue.x-k8s.io]
    resources: [resourceflavors]
    # update is for labels and annotations.
    verbs: [list, watch, create, update, delete]
  - apiGroups: [kueue.x-k8s.io]
    resources: [clusterqueues]
    # Queues are created and deleted only through Git.
    verbs: [get, list, watch, patch]
  - apiGroups: [kueue.x-k8s.io]
    resources: [clusterqueues/status]
    verbs: [patch]
  - apiGroups: [kueue.x-k8s.io]
    resources: [admissionchecks]
    verbs: [list, watch]
  - apiGroups: [kueue.x-k8s.io]
    resources: [workloads]
    # Listed while a Node waits to leave a flavor in use, to see whether it is idle, and for the check of a pull request.
    verbs: [list]
  - apiGroups: [kueue.x-k8s.io]
    resources: [localqueues]
    # The check of a pull request names the waiting Workloads that no flavor would fit.
    verbs: [list]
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
    # Listed and watched without their data. A webhook source reads its Secret by name in each reconcile.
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
{{- $options := .Values.scheduling.options | default dict }}
{{- $subjects := list (dict "kind" "ServiceAccount" "name" (include "gitops-ctl.manager" .) "namespace" .Release.Namespace) }}
{{- if get $options "mirror-devices-profile" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-devices-profile
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
rules:
  - apiGroups: [worker.gpustack.ai]
    resources: [devices]
    # patch is only for the profile label.
    verbs: [list, watch, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-devices-profile
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-devices-profile
subjects:
  {{- toYaml $subjects | nindent 2 }}
{{- end }}
{{- with get $options "model-namespaces" }}
{{- $reserved := concat (list $.Release.Namespace $.Values.scheduling.workerNamespace) $topology.namespaces (include "gitops-ctl.controllerNamespaces" $ | fromJsonArray) }}
{{- range $.Values.workers }}
{{- $reserved = append $reserved .namespace }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-models
  labels:
    {{- include "gitops-ctl.labels" $ | nindent 4 }}
rules:
  - apiGroups: [gitops-ctl.dev]
    resources: [modeldeployments]
    verbs: [get]
  # An admission check applies to all Workloads of a queue, in any namespace, and each needs an answer.
  - apiGroups: [kueue.x-k8s.io]
    resources: [workloads]
    verbs: [list, watch]
  - apiGroups: [kueue.x-k8s.io]
    resources: [workloads/status]
    verbs: [patch]
  - apiGroups: [kueue.x-k8s.io]
    resources: [admissionchecks]
    resourceNames: [gitops-ctl-joint-admission]
    verbs: [create, patch]
  - apiGroups: [kueue.x-k8s.io]
    resources: [admissionchecks/status]
    resourceNames: [gitops-ctl-joint-admission]
    verbs: [patch]
  - apiGroups: [worker.gpustack.ai]
    resources: [nodemodelstores]
    verbs: [list]
  - apiGroups: [storage.k8s.io]
    resources: [csinodes]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-models
  labels:
    {{- include "gitops-ctl.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-models
subjects:
  {{- toYaml $subjects | nindent 2 }}
{{- range . }}
{{- if has . $reserved }}
{{- fail (printf "scheduling.options.model-namespaces: %s holds credentials of gitops-ctl, which a Pod could mount; use another namespace" .) }}
{{- end }}
---
# Whoever may write a ModelDeployment in this namespace can run Pods in it, as with a Deployment.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-models
  namespace: {{ . | quote }}
  labels:
    {{- include "gitops-ctl.labels" $ | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch, create, delete]
  - apiGroups: [kueue.x-k8s.io]
    resources: [workloads]
    # patch is for parking.
    verbs: [patch, delete]
  - apiGroups: [kueue.x-k8s.io]
    resources: [localqueues]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-models
  namespace: {{ . | quote }}
  labels:
    {{- include "gitops-ctl.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gitops-ctl-models
subjects:
  {{- toYaml $subjects | nindent 2 }}
{{- end }}
{{- end }}
