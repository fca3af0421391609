{{- $topology := include "gitops-ctl.topology" . | fromJson }}
{{- if $topology.enabled }}
{{- if not .Values.admission.enabled }}
{{- fail "managedTopology.enabled needs admission.enabled: without the policies the workers could write what decides about devices" }}
{{- end }}
# Managed topology: the Nodes and Leases of CiscoDevices, and the workers of the listed namespaces. It is off by
# default, because it changes who may write Nodes.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $topology.ledger | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
    app.kubernetes.io/component: topology-ledger
  annotations:
    topology.cisco.vk/managed-ledger: "true"
    # Reservations outlive this release. Only the manager writes them.
    helm.sh/resource-policy: keep
{{- if $topology.createFleetPolicy }}
---
# A minimal fleet policy: devices labelled topology.cisco.vk/managed: "true" get workers and are changed one at a time.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $topology.fleetPolicy | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
    app.kubernetes.io/component: topology-policy
  annotations:
    topology.cisco.vk/managed-policy: "true"
    topology.cisco.vk/admission-policy-prefix: gitops-ctl
    topology.cisco.vk/app-hosting-service-account: {{ $topology.workerAccounts.appHosting | quote }}
    topology.cisco.vk/network-management-service-account: {{ $topology.workerAccounts.networkManagement | quote }}
    topology.cisco.vk/config-lease-namespace: ""
    # The ledger is bound to this object, and a policy from Git may take it over later.
    helm.sh/resource-policy: keep
data:
  policy.json: |
    {
      "version": "v1",
      "appHostingServiceAccountName": {{ toJson $topology.workerAccounts.appHosting }},
      "networkManagementServiceAccountName": {{ toJson $topology.workerAccounts.networkManagement }},
      "fleetSelector": {"matchLabels": {"topology.cisco.vk/managed": "true"}},
      "requiredTopologyKeys": ["topology.cisco.vk/managed"],
      "projectedTopologyKeys": [],
      "globalMaxConcurrentTransfers": 1,
      "globalMaxUnavailable": 1,
      "domainMaxConcurrentTransfers": {"topology.cisco.vk/managed": 1},
      "domainMaxUnavailable": {"topology.cisco.vk/managed": 1},
      "healthFreshnessSeconds": {{ if $topology.hasServerPolicy }}3600{{ else }}300{{ end }},
      "ledgerName": {{ toJson $topology.ledger }}
    }
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-managed-topology
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
rules:
  - apiGroups: [cisco.vk]
    resources: [ciscodevices]
    # patch is for the finalizer.
    verbs: [list, watch, patch]
  - apiGroups: [cisco.vk]
    resources: [ciscodevices/status]
    verbs: [patch]
  - apiGroups: [ops.cisco.vk]
    resources: [iosxesoftwarerollouts]
    verbs: [list, watch]
  - apiGroups: [ops.cisco.vk]
    resources: [iosxesoftwareupgrades]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [pods, serviceaccounts]
    verbs: [list, watch]
  - apiGroups: [apps]
    # DaemonSets are read to report those that put Pods on device Nodes.
    resources: [daemonsets, deployments]
    verbs: [list, watch]
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicies, validatingadmissionpolicybindings]
    # Before admitting a device, the manager compares the installed policies with those of its release.
    verbs: [get]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterrolebindings]
    verbs: [get, create, patch, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    # The only roles that the manager may bind to the workers.
    resourceNames:
      - cisco-virtual-kubelet-app-hosting-device-read
      {{- if $topology.appHosting }}
      - cisco-virtual-kubelet-app-hosting-pods
      {{- end }}
      - cisco-virtual-kubelet-app-hosting-read-only
      - cisco-virtual-kubelet-app-hosting-read-write
      - cisco-virtual-kubelet-network-management-global-read
      - cisco-virtual-kubelet-network-management-lease-read-only
      - cisco-virtual-kubelet-network-management-lease-read-write
      - cisco-virtual-kubelet-network-management-read-only
      - cisco-virtual-kubelet-network-management-read-write
    # get is for checking that a role grants no more than the release defines before binding it.
    verbs: [bind, get]
  {{- if not $topology.appHosting }}
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    # Whoever may bind this role can delete any Pod.
    resourceNames: [cisco-virtual-kubelet-app-hosting-pods]
    verbs: [get]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-managed-topology
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-managed-topology
subjects:
  - kind: ServiceAccount
    name: {{ include "gitops-ctl.manager" . }}
    namespace: {{ .Release.Namespace | quote }}
---
# Software rollouts.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-software-rollouts
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
rules:
  - apiGroups: [ops.cisco.vk]
    resources: [iosxesoftwarerollouts]
    # patch is for the finalizer.
    verbs: [get, list, watch, patch]
  - apiGroups: [ops.cisco.vk]
    resources: [iosxesoftwareupgrades]
    # patch is for the finalizer and for binding the worker Pod.
    verbs: [get, list, watch, create, patch]
  - apiGroups: [ops.cisco.vk]
    resources: [iosxesoftwarerollouts/status, iosxesoftwareupgrades/status]
    verbs: [patch]
  # A target's inputs are read again before each step. patch is for the lock.
  - apiGroups: [cisco.vk]
    resources: [ciscodevices]
    verbs: [get]
  - apiGroups: [cisco.vk]
    resources: [ciscodevices/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-software-rollouts
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-software-rollouts
subjects:
  - kind: ServiceAccount
    name: {{ include "gitops-ctl.manager" . }}
    namespace: {{ .Release.Namespace | quote }}
---
# Device configuration.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-device-configuration
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
rules:
  - apiGroups: [config.cisco.vk]
    resources: [iosxeconfigs, iosxrconfigs, deviceconfigs, iosxetelemetries]
    verbs: [list, watch]
  - apiGroups: [config.cisco.vk]
    resources: [iosxeconfigs/status, iosxrconfigs/status, deviceconfigs/status]
    # For status.grant and status.verdict. An admission policy denies the manager every other field.
    verbs: [patch]
  - apiGroups: [config.cisco.vk]
    resources: [iosxetelemetries/status]
    # For status.verdict.
    verbs: [patch]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    # The manager grants no writes if the CRD lacks a field of this release.
    resourceNames: [iosxeconfigs.config.cisco.vk, iosxrconfigs.config.cisco.vk, deviceconfigs.config.cisco.vk, iosxetelemetries.config.cisco.vk]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-device-configuration
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-device-configuration
subjects:
  - kind: ServiceAccount
    name: {{ include "gitops-ctl.manager" . }}
    namespace: {{ .Release.Namespace | quote }}
---
# The fleet policy, its ledger, and the records of the devices.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-managed-topology
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ $topology.fleetPolicy | quote }}, {{ $topology.ledger | quote }}]
    verbs: [get, patch]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [gitops-ctl-device-records]
    # create is for the first apply. With resourceNames, it permits no other ConfigMap.
    verbs: [get, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-managed-topology
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gitops-ctl-managed-topology
subjects:
  - kind: ServiceAccount
    name: {{ include "gitops-ctl.manager" . }}
    namespace: {{ .Release.Namespace | quote }}
{{- $root := . }}
{{- if $topology.namespaces }}
---
# Node heartbeats: the node workers get access to these Leases only.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-node-heartbeats
  namespace: kube-node-lease
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
rules:
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-node-heartbeats
  namespace: kube-node-lease
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gitops-ctl-node-heartbeats
subjects:
  - kind: ServiceAccount
    name: {{ include "gitops-ctl.manager" . }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
{{- range without (include "gitops-ctl.deviceNamespaces" . | fromJsonArray) .Values.scheduling.workerNamespace }}
{{- include "gitops-ctl.namespace" (list $root .) }}
{{- end }}
{{- range $topology.namespaces }}
---
# The network worker stores a copy of its key here, where a backup can read it.
apiVersion: v1
kind: Secret
metadata:
  name: gitops-ctl-worker-key
  namespace: {{ . | quote }}
  labels:
    {{- include "gitops-ctl.labels" $root | nindent 4 }}
type: gitops-ctl.dev/worker-key
---
# The workers count the failed logins of each account here, so that together they do not lock it.
apiVersion: v1
kind: Secret
metadata:
  name: gitops-ctl-failed-logins
  namespace: {{ . | quote }}
  labels:
    {{- include "gitops-ctl.labels" $root | nindent 4 }}
type: gitops-ctl.dev/failed-logins
---
# Several network workers announce their writes and checks here, so that they can take turns.
apiVersion: v1
kind: Secret
metadata:
  name: gitops-ctl-worker-activity
  namespace: {{ . | quote }}
  labels:
    {{- include "gitops-ctl.labels" $root | nindent 4 }}
type: gitops-ctl.dev/worker-activity
---
# The workers of one device namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-device-workers
  namespace: {{ . | quote }}
  labels:
    {{- include "gitops-ctl.labels" $root | nindent 4 }}
  {{- /* Lets the first `onboard` choose packed storage. An upgrade does not add it to a Role that lacks it. */}}
  {{- $unset := "gitops-ctl.dev/packed-storage-unset" }}
  {{- $live := lookup "rbac.authorization.k8s.io/v1" "Role" . "gitops-ctl-device-workers" }}
  {{- $isSet := kindIs "bool" (get ($topology.options | default dict) "packed-storage") }}
  {{- if and (not $isSet) (or (not $live) (dig "metadata" "annotations" $unset "" $live)) }}
  annotations:
    {{ $unset }}: "true"
  {{- end }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    # list and watch fetch metadata only. get is required because a Role for the workers cannot grant more than the
    # manager has.
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [serviceaccounts]
    verbs: [get, create, patch, delete]
  - apiGroups: [cisco.vk]
    resources: [nodes]
    # No API serves this. The manager passes it on to the node worker, and gitops-ctl-device-foreign-pods checks it.
    verbs: [host]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    # No delete: the claim journal outlives the workers and the devices.
    verbs: [get, create, patch]
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get, create, patch, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings, roles]
    verbs: [get, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-device-workers
  namespace: {{ . | quote }}
  labels:
    {{- include "gitops-ctl.labels" $root | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gitops-ctl-device-workers
subjects:
  - kind: ServiceAccount
    name: {{ include "gitops-ctl.manager" $root }}
    namespace: {{ $root.Release.Namespace | quote }}
{{- end }}
{{- end }}
