# What the manager may do in every namespace: its own kinds, Events, and looking at the kinds that are watched for drift.
# Everything that a Sync applies, prunes or reads by name is done as the ServiceAccount of that Sync.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "gitops-ctl.manager" . }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
rules:
  - apiGroups: [gitops-ctl.dev]
    resources: [gitsources]
    verbs: [get, list, watch]
  - apiGroups: [gitops-ctl.dev]
    resources: [syncs]
    # Patch: the finalizer.
    verbs: [get, list, watch, patch]
  - apiGroups: [gitops-ctl.dev]
    resources: [proposals]
    # A domain asks for a pull request by applying one.
    verbs: [list, watch, create, patch]
  - apiGroups: [gitops-ctl.dev]
    resources: [gitsources/status, syncs/status, proposals/status]
    verbs: [patch]
  - apiGroups: [gitops-ctl.dev]
    resources: [inventories]
    # Only names are watched: a record that somebody deletes is written again.
    verbs: [get, list, watch, create, update, delete]
  # Switches of kube-proxy: what is asked for is read, the operation is made, and statuses are written.
  - apiGroups: [ichor.maesh.dev]
    resources: [talosclusters]
    verbs: [get, list, watch]
  - apiGroups: [ichor.maesh.dev]
    resources: [talosmachines]
    verbs: [list, watch]
  - apiGroups: [ichor.maesh.dev]
    resources: [talosconfigpatches]
    verbs: [list]
  - apiGroups: [ichor.maesh.dev]
    resources: [talosoperations]
    verbs: [get, list, watch, create]
  - apiGroups: [ichor.maesh.dev]
    resources: [talosclusters/status, talosmachines/status, talosoperations/status]
    verbs: [patch]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    # A manager does not start on definitions that lack a field of its release.
    resourceNames:
      - ciscodevices.cisco.vk
      - gitsources.gitops-ctl.dev
      - inventories.gitops-ctl.dev
      - iosxesoftwarerollouts.ops.cisco.vk
      - iosxesoftwareupgrades.ops.cisco.vk
      - proposals.gitops-ctl.dev
      - syncs.gitops-ctl.dev
      - talosclusters.ichor.maesh.dev
      - talosconfigpatches.ichor.maesh.dev
      - talosmachines.ichor.maesh.dev
      - talosoperations.ichor.maesh.dev
      - topologysources.worker.gpustack.ai
    verbs: [get]
  - apiGroups: [""]
    resources: [namespaces]
    # Its UID names the cluster in every owner id.
    resourceNames: [kube-system]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "gitops-ctl.manager" . }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "gitops-ctl.manager" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "gitops-ctl.manager" . }}
    namespace: {{ .Release.Namespace | quote }}
{{- if .Values.informers }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-informers
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
rules:
  {{- range .Values.informers }}
  - apiGroups: [{{ .group | quote }}]
    resources:
      {{- toYaml .resources | nindent 6 }}
    verbs: [list, watch]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-informers
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-informers
subjects:
  - kind: ServiceAccount
    name: {{ include "gitops-ctl.manager" . }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-lease
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    # A name cannot be held against a create.
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [gitops-ctl-manager]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-lease
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gitops-ctl-lease
subjects:
  - kind: ServiceAccount
    name: {{ include "gitops-ctl.manager" . }}
    namespace: {{ .Release.Namespace | quote }}
