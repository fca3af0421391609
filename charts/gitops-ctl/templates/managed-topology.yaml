{{- $topology := .Values.managedTopology }}
{{- if $topology.enabled }}
{{- if not .Values.admission.enabled }}
{{- fail "managedTopology.enabled needs admission.enabled: without the policies the workers could write what decides about devices" }}
{{- end }}
# Managed topology: Nodes of CiscoDevices, their Leases, and the workers of the namespaces that are named.  Off by default, because it changes who
# may write Nodes.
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
    # What is reserved outlives this release; the manager writes it, and nobody else.
    helm.sh/resource-policy: keep
{{- if $topology.createFleetPolicy }}
---
# The smallest fleet policy: devices with the label topology.cisco.vk/managed: "true" get their workers, and are changed one at a time.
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
      "healthFreshnessSeconds": 300,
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
    # Patch: the finalizer.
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
    # DaemonSets: those that put Pods on the Nodes of devices are reported.
    resources: [daemonsets, deployments]
    verbs: [list, watch]
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicies, validatingadmissionpolicybindings]
    # Before anything is admitted the policies are compared with those of the release.
    verbs: [get]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterrolebindings]
    verbs: [get, create, patch, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    # What the accounts of the workers may be given, and nothing else.
    resourceNames:
      - cisco-virtual-kubelet-app-hosting-device-read
      - cisco-virtual-kubelet-app-hosting-read-only
      - cisco-virtual-kubelet-app-hosting-read-write
      - cisco-virtual-kubelet-network-management-global-read
      - cisco-virtual-kubelet-network-management-lease-read-only
      - cisco-virtual-kubelet-network-management-lease-read-write
      - cisco-virtual-kubelet-network-management-read-only
      - cisco-virtual-kubelet-network-management-read-write
    # Get: none is bound that gives more than the release says.
    verbs: [bind, get]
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
# Software rollouts on these devices.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-software-rollouts
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
rules:
  - apiGroups: [ops.cisco.vk]
    resources: [iosxesoftwarerollouts]
    # Patch: the finalizer.
    verbs: [get, list, watch, patch]
  - apiGroups: [ops.cisco.vk]
    resources: [iosxesoftwareupgrades]
    # Patch: the finalizer, and the worker's Pod in the binding.
    verbs: [get, list, watch, create, patch]
  - apiGroups: [ops.cisco.vk]
    resources: [iosxesoftwarerollouts/status, iosxesoftwareupgrades/status]
    verbs: [patch]
  # What a target depends on is read anew before each step.  Patch: the lock.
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
# Configuration of these devices.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-device-configuration
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
rules:
  - apiGroups: [config.cisco.vk]
    resources: [iosxeconfigs]
    verbs: [list, watch]
  - apiGroups: [config.cisco.vk]
    resources: [iosxeconfigs/status]
    # The grant; admission refuses the manager every other member.
    verbs: [patch]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    # Nothing is granted on a definition that lacks a field of this release.
    resourceNames: [iosxeconfigs.config.cisco.vk]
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
# The policy and its ledger.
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
# Heartbeats of Nodes: the accounts of the node workers get a right there, and on no other Lease.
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
{{- range $topology.namespaces }}
---
# The workers of one namespace with devices.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-device-workers
  namespace: {{ . | quote }}
  labels:
    {{- include "gitops-ctl.labels" $root | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    # List and watch: metadata only.  Get: a Role for the workers can give no more than the manager has.
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [serviceaccounts]
    verbs: [get, create, patch, delete]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    # No delete: the journal of claims outlives the workers and the devices.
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
