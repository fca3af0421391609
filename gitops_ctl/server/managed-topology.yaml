# Generated from charts/gitops-ctl by `python tools/render_install.py`; do not edit.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cisco-virtual-kubelet-app-hosting-device-read
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - cisco.vk
  resources:
  - ciscodevices
  verbs:
  - list
  - watch
- apiGroups:
  - ''
  resourceNames:
  - gitops-ctl-failed-logins
  resources:
  - secrets
  verbs:
  - get
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cisco-virtual-kubelet-app-hosting-pods
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - ''
  resources:
  - pods
  verbs:
  - list
  - watch
  - delete
- apiGroups:
  - ''
  resources:
  - pods/status
  verbs:
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cisco-virtual-kubelet-app-hosting-read-only
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - ''
  resources:
  - nodes
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cisco-virtual-kubelet-app-hosting-read-write
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - ''
  resources:
  - nodes
  verbs:
  - get
- apiGroups:
  - gitops-ctl.dev
  resources:
  - syncs
  verbs:
  - get
- apiGroups:
  - ''
  resources:
  - nodes/status
  verbs:
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cisco-virtual-kubelet-network-management-global-read
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - ''
  resources:
  - nodes
  verbs:
  - get
- apiGroups:
  - gitops-ctl.dev
  resources:
  - syncs
  verbs:
  - get
- apiGroups:
  - ''
  resources:
  - pods
  verbs:
  - list
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cisco-virtual-kubelet-network-management-lease-read-only
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - get
  - list
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cisco-virtual-kubelet-network-management-lease-read-write
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - get
  - list
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cisco-virtual-kubelet-network-management-read-only
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - cisco.vk
  resources:
  - ciscodevices
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ops.cisco.vk
  resources:
  - iosxesoftwarerollouts
  verbs:
  - list
  - watch
- apiGroups:
  - ops.cisco.vk
  resources:
  - iosxesoftwareupgrades
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - cisco.vk
  resources:
  - ciscodevices/status
  verbs:
  - patch
- apiGroups:
  - config.cisco.vk
  resources:
  - iosxeconfigs
  - iosxrconfigs
  - deviceconfigs
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - config.cisco.vk
  resources:
  - iosxeconfigs/status
  - iosxrconfigs/status
  - deviceconfigs/status
  verbs:
  - patch
- apiGroups:
  - ops.cisco.vk
  resources:
  - deviceoperations
  verbs:
  - get
  - list
  - watch
  - delete
- apiGroups:
  - ops.cisco.vk
  resources:
  - deviceoperations/status
  verbs:
  - patch
- apiGroups:
  - config.cisco.vk
  resources:
  - iosxetelemetries
  verbs:
  - list
  - watch
- apiGroups:
  - config.cisco.vk
  resources:
  - iosxetelemetries/status
  verbs:
  - patch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - ''
  resourceNames:
  - gitops-ctl-worker-key
  resources:
  - secrets
  verbs:
  - get
  - patch
- apiGroups:
  - ''
  resourceNames:
  - gitops-ctl-failed-logins
  resources:
  - secrets
  verbs:
  - get
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cisco-virtual-kubelet-network-management-read-write
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - cisco.vk
  resources:
  - ciscodevices
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ops.cisco.vk
  resources:
  - iosxesoftwarerollouts
  verbs:
  - list
  - watch
- apiGroups:
  - ops.cisco.vk
  resources:
  - iosxesoftwareupgrades
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - cisco.vk
  resources:
  - ciscodevices/status
  verbs:
  - patch
- apiGroups:
  - config.cisco.vk
  resources:
  - iosxeconfigs
  - iosxrconfigs
  - deviceconfigs
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - config.cisco.vk
  resources:
  - iosxeconfigs/status
  - iosxrconfigs/status
  - deviceconfigs/status
  verbs:
  - patch
- apiGroups:
  - ops.cisco.vk
  resources:
  - deviceoperations
  verbs:
  - get
  - list
  - watch
  - delete
- apiGroups:
  - ops.cisco.vk
  resources:
  - deviceoperations/status
  verbs:
  - patch
- apiGroups:
  - config.cisco.vk
  resources:
  - iosxetelemetries
  verbs:
  - list
  - watch
- apiGroups:
  - config.cisco.vk
  resources:
  - iosxetelemetries/status
  verbs:
  - patch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - ''
  resourceNames:
  - gitops-ctl-worker-key
  resources:
  - secrets
  verbs:
  - get
  - patch
- apiGroups:
  - ''
  resourceNames:
  - gitops-ctl-failed-logins
  resources:
  - secrets
  verbs:
  - get
  - patch
- apiGroups:
  - ops.cisco.vk
  resources:
  - iosxesoftwareupgrades/status
  verbs:
  - patch
- apiGroups:
  - ''
  resourceNames:
  - gitops-ctl-worker-activity
  resources:
  - secrets
  verbs:
  - get
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-device-configuration
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - config.cisco.vk
  resources:
  - iosxeconfigs
  - iosxrconfigs
  - deviceconfigs
  - iosxetelemetries
  verbs:
  - list
  - watch
- apiGroups:
  - config.cisco.vk
  resources:
  - iosxeconfigs/status
  - iosxrconfigs/status
  - deviceconfigs/status
  verbs:
  - patch
- apiGroups:
  - config.cisco.vk
  resources:
  - iosxetelemetries/status
  verbs:
  - patch
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  resourceNames:
  - iosxeconfigs.config.cisco.vk
  - iosxrconfigs.config.cisco.vk
  - deviceconfigs.config.cisco.vk
  - iosxetelemetries.config.cisco.vk
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-device-diagnostics
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - ops.cisco.vk
  resources:
  - deviceoperations
  verbs:
  - create
  - get
  - list
  - watch
- apiGroups:
  - cisco.vk
  resources:
  - ciscodevices
  verbs:
  - get
  - list
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-managed-topology
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - cisco.vk
  resources:
  - ciscodevices
  verbs:
  - list
  - watch
  - patch
- apiGroups:
  - cisco.vk
  resources:
  - ciscodevices/status
  verbs:
  - patch
- apiGroups:
  - ops.cisco.vk
  resources:
  - iosxesoftwarerollouts
  verbs:
  - list
  - watch
- apiGroups:
  - ops.cisco.vk
  resources:
  - iosxesoftwareupgrades
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ''
  resources:
  - nodes
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - ''
  resources:
  - pods
  - serviceaccounts
  verbs:
  - list
  - watch
- apiGroups:
  - apps
  resources:
  - daemonsets
  - deployments
  verbs:
  - list
  - watch
- apiGroups:
  - admissionregistration.k8s.io
  resources:
  - validatingadmissionpolicies
  - validatingadmissionpolicybindings
  verbs:
  - get
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - clusterrolebindings
  verbs:
  - get
  - create
  - patch
  - delete
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - clusterroles
  resourceNames:
  - cisco-virtual-kubelet-app-hosting-device-read
  - cisco-virtual-kubelet-app-hosting-pods
  - cisco-virtual-kubelet-app-hosting-read-only
  - cisco-virtual-kubelet-app-hosting-read-write
  - cisco-virtual-kubelet-network-management-global-read
  - cisco-virtual-kubelet-network-management-lease-read-only
  - cisco-virtual-kubelet-network-management-lease-read-write
  - cisco-virtual-kubelet-network-management-read-only
  - cisco-virtual-kubelet-network-management-read-write
  verbs:
  - bind
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-rollout-activator
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - ops.cisco.vk
  resources:
  - iosxesoftwarerollouts
  verbs:
  - get
  - list
  - watch
  - update
  - patch
  - activate
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-rollout-approver
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - ops.cisco.vk
  resources:
  - iosxesoftwarerollouts
  verbs:
  - get
  - list
  - watch
  - update
  - patch
  - approve
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-rollout-planner
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - ops.cisco.vk
  resources:
  - iosxesoftwarerollouts
  verbs:
  - create
  - delete
  - get
  - list
  - watch
  - update
  - patch
  - control
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-rollout-recoverer
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - ops.cisco.vk
  resources:
  - iosxesoftwarerollouts
  verbs:
  - get
  - list
  - watch
  - update
  - patch
  - recover
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-software-rollouts
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - ops.cisco.vk
  resources:
  - iosxesoftwarerollouts
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - ops.cisco.vk
  resources:
  - iosxesoftwareupgrades
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - ops.cisco.vk
  resources:
  - iosxesoftwarerollouts/status
  - iosxesoftwareupgrades/status
  verbs:
  - patch
- apiGroups:
  - cisco.vk
  resources:
  - ciscodevices
  verbs:
  - get
- apiGroups:
  - cisco.vk
  resources:
  - ciscodevices/status
  verbs:
  - patch
- apiGroups:
  - ''
  resources:
  - nodes
  verbs:
  - get
- apiGroups:
  - ''
  resources:
  - pods
  verbs:
  - list
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-topology-author
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - cisco.vk
  resources:
  - ciscodevices
  verbs:
  - create
  - get
  - list
  - watch
  - update
  - patch
  - topology
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-topology-ledger-breakglass
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - ''
  resourceNames:
  - gitops-ctl-topology-ledger
  resources:
  - configmaps
  verbs:
  - get
  - update
  - patch
  - delete
  - manage-ledger
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-topology-policy-admin
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - ''
  resourceNames:
  - gitops-ctl-topology-policy
  resources:
  - configmaps
  verbs:
  - get
  - update
  - patch
  - topology
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-device-configuration
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-device-configuration
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-managed-topology
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-managed-topology
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-software-rollouts
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-software-rollouts
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-device-workers
  namespace: namespace-placeholder
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
  annotations:
    gitops-ctl.dev/packed-storage-unset: 'true'
rules:
- apiGroups:
  - ''
  resources:
  - secrets
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ''
  resources:
  - serviceaccounts
  verbs:
  - get
  - create
  - patch
  - delete
- apiGroups:
  - cisco.vk
  resources:
  - nodes
  verbs:
  - host
- apiGroups:
  - ''
  resources:
  - persistentvolumeclaims
  verbs:
  - get
  - create
  - patch
- apiGroups:
  - apps
  resources:
  - deployments
  verbs:
  - get
  - create
  - patch
  - delete
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - rolebindings
  - roles
  verbs:
  - get
  - create
  - patch
  - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-managed-topology
  namespace: gitops-ctl-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - ''
  resources:
  - configmaps
  verbs:
  - list
  - watch
- apiGroups:
  - ''
  resources:
  - configmaps
  resourceNames:
  - gitops-ctl-topology-policy
  - gitops-ctl-topology-ledger
  verbs:
  - get
  - patch
- apiGroups:
  - ''
  resources:
  - configmaps
  resourceNames:
  - gitops-ctl-device-records
  verbs:
  - get
  - create
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-node-heartbeats
  namespace: kube-node-lease
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - rolebindings
  verbs:
  - get
  - create
  - patch
  - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-device-workers
  namespace: namespace-placeholder
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gitops-ctl-device-workers
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-managed-topology
  namespace: gitops-ctl-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gitops-ctl-managed-topology
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-node-heartbeats
  namespace: kube-node-lease
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gitops-ctl-node-heartbeats
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: gitops-ctl-admission
  namespace: gitops-ctl-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/resource-policy: keep
data:
  manager: system:serviceaccount:gitops-ctl-system:gitops-ctl-manager
  writers: system:serviceaccount:gitops-ctl-system:gitops-ctl-manager
  appHosting: gitops-ctl-app-hosting
  networkManagement: gitops-ctl-network-management
  tenantAccounts: ''
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: gitops-ctl-topology-ledger
  namespace: gitops-ctl-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/component: topology-ledger
  annotations:
    topology.cisco.vk/managed-ledger: 'true'
    helm.sh/resource-policy: keep
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: gitops-ctl-topology-policy
  namespace: gitops-ctl-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/component: topology-policy
  annotations:
    topology.cisco.vk/managed-policy: 'true'
    topology.cisco.vk/admission-policy-prefix: gitops-ctl
    topology.cisco.vk/app-hosting-service-account: gitops-ctl-app-hosting
    topology.cisco.vk/network-management-service-account: gitops-ctl-network-management
    topology.cisco.vk/config-lease-namespace: ''
    helm.sh/resource-policy: keep
data:
  policy.json: "{\n  \"version\": \"v1\",\n  \"appHostingServiceAccountName\": \"gitops-ctl-app-hosting\",\n  \"networkManagementServiceAccountName\":
    \"gitops-ctl-network-management\",\n  \"fleetSelector\": {\"matchLabels\": {\"topology.cisco.vk/managed\": \"true\"}},\n
    \ \"requiredTopologyKeys\": [\"topology.cisco.vk/managed\"],\n  \"projectedTopologyKeys\": [],\n  \"globalMaxConcurrentTransfers\":
    1,\n  \"globalMaxUnavailable\": 1,\n  \"domainMaxConcurrentTransfers\": {\"topology.cisco.vk/managed\": 1},\n  \"domainMaxUnavailable\":
    {\"topology.cisco.vk/managed\": 1},\n  \"healthFreshnessSeconds\": 300,\n  \"ledgerName\": \"gitops-ctl-topology-ledger\"\n}\n"
---
apiVersion: v1
kind: Secret
metadata:
  name: gitops-ctl-failed-logins
  namespace: namespace-placeholder
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
type: gitops-ctl.dev/failed-logins
---
apiVersion: v1
kind: Secret
metadata:
  name: gitops-ctl-worker-activity
  namespace: namespace-placeholder
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
type: gitops-ctl.dev/worker-activity
---
apiVersion: v1
kind: Secret
metadata:
  name: gitops-ctl-worker-key
  namespace: namespace-placeholder
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
type: gitops-ctl.dev/worker-key
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-device-accounts
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - serviceaccounts
      - secrets
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - CREATE
      resources:
      - serviceaccounts/token
  variables:
  - name: kind
    expression: 'request.resource.resource + (has(request.subResource) && request.subResource != '''' ? ''/'' + request.subResource
      : '''')'
  - name: reserved
    expression: '[''appHosting'', ''networkManagement''].filter(name, has(params.data) && name in params.data).map(name, params.data[name])'
  - name: isManager
    expression: has(params.data) && 'manager' in params.data && params.data.manager == request.userInfo.username
  - name: name
    expression: 'variables.kind == ''serviceaccounts/token'' ? request.name : has(dyn(object).metadata.name) ? dyn(object).metadata.name
      : '''''
  - name: isKubelet
    expression: request.userInfo.username.startsWith('system:node:') && has(request.userInfo.groups) && 'system:nodes' in
      request.userInfo.groups
  - name: ofPod
    expression: variables.kind == 'serviceaccounts/token' && has(dyn(object).spec.boundObjectRef) && has(dyn(object).spec.boundObjectRef.kind)
      && dyn(object).spec.boundObjectRef.kind == 'Pod' && has(dyn(object).spec.boundObjectRef.name) && dyn(object).spec.boundObjectRef.name
      != '' && has(dyn(object).spec.boundObjectRef.uid) && dyn(object).spec.boundObjectRef.uid != ''
  validations:
  - expression: variables.kind != 'serviceaccounts' || !(variables.name in variables.reserved) || variables.isManager
    messageExpression: '''the ServiceAccount '' + variables.name + '' is reserved for the device workers: the manager of gitops-ctl
      makes it, not '' + request.userInfo.username'
    message: this ServiceAccount is reserved for the device workers
    reason: Forbidden
  - expression: variables.kind != 'serviceaccounts/token' || !(variables.name in variables.reserved) || (variables.isKubelet
      && variables.ofPod)
    messageExpression: '''a token of the ServiceAccount '' + variables.name + '' is given to a kubelet only, for exactly one
      Pod, and not to '' + request.userInfo.username'
    message: a token of this ServiceAccount is given to a kubelet only, for exactly one Pod
    reason: Forbidden
  - expression: variables.kind != 'secrets' || !has(dyn(object).type) || dyn(object).type != 'kubernetes.io/service-account-token'
      || !has(dyn(object).metadata.annotations) || !('kubernetes.io/service-account.name' in dyn(object).metadata.annotations)
      || !(dyn(object).metadata.annotations['kubernetes.io/service-account.name'] in variables.reserved)
    messageExpression: '''a Secret with a token of the ServiceAccount '' + dyn(object).metadata.annotations[''kubernetes.io/service-account.name'']
      + '' would be bound to no Pod: it is refused to everybody'''
    message: a Secret with a token of this ServiceAccount is refused
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-device-foreign-leases
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - coordination.k8s.io
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - leases
  matchConditions:
  - name: a-worker-of-devices
    expression: request.userInfo.username.startsWith('system:serviceaccount:') && has(params.data) && ['appHosting', 'networkManagement'].exists(name,
      name in params.data && request.userInfo.username.endsWith(':' + params.data[name]))
  validations:
  - expression: oldObject != null && has(oldObject.metadata.labels) && 'cisco.vk/device' in oldObject.metadata.labels
    messageExpression: '''the Lease '' + request.name + '' is none of a CiscoDevice: '' + request.userInfo.username + '' holds
      what the manager of gitops-ctl made for its devices, and no other Lease'''
    message: a worker of devices holds no other Lease than those that the manager of gitops-ctl made for its devices
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-device-foreign-nodes
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - UPDATE
      resources:
      - nodes
      - nodes/status
  matchConditions:
  - name: a-node-worker
    expression: request.userInfo.username.startsWith('system:serviceaccount:') && has(params.data) && 'appHosting' in params.data
      && request.userInfo.username.endsWith(':' + params.data.appHosting)
  validations:
  - expression: has(oldObject.metadata.labels) && 'provider' in oldObject.metadata.labels && oldObject.metadata.labels.provider
      == 'cisco-apphosting' && has(oldObject.metadata.annotations) && 'topology.cisco.vk/managed' in oldObject.metadata.annotations
    messageExpression: '''the Node '' + request.name + '' is none of a CiscoDevice: '' + request.userInfo.username + '' writes
      to the Nodes of its devices only'''
    message: a worker of devices writes to the Nodes of its devices only
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-device-foreign-pods
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - UPDATE
      resources:
      - pods/status
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - DELETE
      resources:
      - pods
  matchConditions:
  - name: a-node-worker
    expression: request.userInfo.username.startsWith('system:serviceaccount:') && has(params.data) && 'appHosting' in params.data
      && request.userInfo.username.endsWith(':' + params.data.appHosting)
  validations:
  - expression: has(oldObject.spec.nodeName) && authorizer.group('cisco.vk').resource('nodes') .namespace(request.userInfo.username.split(':')[2]).name(oldObject.spec.nodeName).check('host').allowed()
    message: a node worker writes only the Pods on those of its devices that host applications
    reason: Forbidden
  - expression: request.operation != 'DELETE' || has(oldObject.metadata.deletionTimestamp)
    message: a node worker deletes only Pods that are terminating
    reason: Forbidden
  - expression: "request.operation != 'UPDATE' || ((has(object.metadata.labels) ? object.metadata.labels : {}) == (has(oldObject.metadata.labels)
      ? oldObject.metadata.labels : {}) &&\n (has(object.metadata.annotations) ? object.metadata.annotations : {}) ==\n (has(oldObject.metadata.annotations)
      ? oldObject.metadata.annotations : {}) &&\n (has(object.metadata.finalizers) ? object.metadata.finalizers : []) ==\n
      (has(oldObject.metadata.finalizers) ? oldObject.metadata.finalizers : []))"
    message: a node worker changes no label, annotation or finalizer of a Pod
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-device-leases
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    objectSelector:
      matchExpressions:
      - key: cisco.vk/device
        operator: Exists
    resourceRules:
    - apiGroups:
      - coordination.k8s.io
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - leases
  variables:
  - name: user
    expression: request.userInfo.username
  - name: isManager
    expression: has(params.data) && 'manager' in params.data && params.data.manager == variables.user
  - name: isNative
    expression: request.operation == 'DELETE' && variables.user in ['system:kube-controller-manager', 'system:serviceaccount:kube-system:namespace-controller',
      'system:serviceaccount:kube-system:generic-garbage-collector']
  - name: marks
    expression: 'object != null && has(object.metadata.annotations) ? object.metadata.annotations : {}'
  - name: oldMarks
    expression: 'oldObject != null && has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}'
  - name: purpose
    expression: '''topology.cisco.vk/lease-purpose'' in variables.oldMarks ? variables.oldMarks[''topology.cisco.vk/lease-purpose'']
      : '''''
  - name: account
    expression: 'variables.purpose == ''node-heartbeat'' ? ''appHosting'' : variables.purpose in [''device-mutation'', ''config-family'']
      ? ''networkManagement'' : '''''
  - name: isWorker
    expression: request.operation == 'UPDATE' && 'topology.cisco.vk/worker-username' in variables.oldMarks && variables.oldMarks['topology.cisco.vk/worker-username']
      == variables.user && has(params.data) && variables.account in params.data && 'topology.cisco.vk/device-namespace' in
      variables.oldMarks && variables.user == 'system:serviceaccount:' + variables.oldMarks['topology.cisco.vk/device-namespace']
      + ':' + params.data[variables.account]
  - name: isAppWorker
    expression: request.operation == 'UPDATE' && variables.purpose == 'device-mutation' && has(params.data) && 'appHosting'
      in params.data && 'topology.cisco.vk/device-namespace' in variables.oldMarks && variables.user == 'system:serviceaccount:'
      + variables.oldMarks['topology.cisco.vk/device-namespace'] + ':' + params.data.appHosting
  - name: pod
    expression: has(request.userInfo.extra) && 'authentication.kubernetes.io/pod-uid' in request.userInfo.extra
  - name: changedMarks
    expression: 'request.operation != ''UPDATE'' ? [] : variables.oldMarks.filter(name, !(name in variables.marks) || variables.marks[name]
      != variables.oldMarks[name]) + variables.marks.filter(name, !(name in variables.oldMarks))'
  - name: request
    expression: "['request-version', 'session-token', 'requested-at', 'operation-namespace', 'operation-name', 'operation-uid',
      'control-revision',\n 'purpose'].map(name, 'topology.cisco.vk/maintenance-' + name)"
  - name: asked
    expression: variables.request.filter(name, name in variables.marks)
  - name: holder
    expression: 'object != null && has(object.spec) && has(object.spec.holderIdentity) ? object.spec.holderIdentity : '''''
  - name: oldHolder
    expression: 'oldObject != null && has(oldObject.spec) && has(oldObject.spec.holderIdentity) ? oldObject.spec.holderIdentity
      : '''''
  - name: isAppHold
    expression: variables.pod && size(variables.changedMarks) == 0 && object.metadata.labels == oldObject.metadata.labels
      && has(object.metadata.ownerReferences) == has(oldObject.metadata.ownerReferences) && has(object.metadata.finalizers)
      == has(oldObject.metadata.finalizers) && (variables.holder == '' || variables.holder.startsWith('app-write/')) && (variables.oldHolder
      == '' || variables.oldHolder.startsWith('app-write/'))
  validations:
  - expression: variables.isManager || variables.isWorker || variables.isNative || (variables.isAppWorker && variables.isAppHold)
    messageExpression: '''the Leases of a CiscoDevice are made by the manager of gitops-ctl and held by the worker that they
      name, not by '' + variables.user'
    message: the Leases of a CiscoDevice are written by the manager of gitops-ctl and its worker only
    reason: Forbidden
  - expression: '!variables.isManager || request.operation != ''CREATE'' || (''topology.cisco.vk/lease-purpose'' in variables.marks
      && variables.marks[''topology.cisco.vk/lease-purpose''] in [''node-heartbeat'', ''config-family'', ''device-mutation''])'
    message: a Lease of a CiscoDevice says what it is for, in topology.cisco.vk/lease-purpose
  - expression: '!variables.isWorker || variables.isManager || variables.pod'
    messageExpression: '''the token of '' + variables.user + '' is bound to no Pod'''
    message: a worker writes with a token that is bound to its Pod
    reason: Forbidden
  - expression: "!variables.isWorker || variables.isManager || ((has(object.metadata.labels) ? object.metadata.labels : {})
      == (has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}) &&\n has(object.metadata.ownerReferences) == has(oldObject.metadata.ownerReferences)
      &&\n has(object.metadata.finalizers) == has(oldObject.metadata.finalizers) &&\n variables.changedMarks.all(name, variables.purpose
      == 'device-mutation' &&\n   (name in variables.request || name == 'topology.cisco.vk/write-step')))"
    messageExpression: '''a worker holds a Lease of purpose '' + variables.purpose + (variables.purpose == ''device-mutation''
      ? '' and asks for maintenance'' : '''') + ''; it changes no label and no other annotation: '' + variables.changedMarks.join('',
      '')'
    message: a worker changes no label and no other annotation of a Lease
    reason: Forbidden
  - expression: '!variables.isWorker || variables.isManager || variables.purpose != ''device-mutation'' || variables.holder
      == '''' || [''software-upgrade/'', ''software-drain/'', ''device-write/''].exists(prefix, variables.holder.startsWith(prefix))'
    messageExpression: '''the holder '' + variables.holder + '' is none of software-upgrade/, software-drain/ and device-write/
      with what it is for'''
    message: the holder of a mutation Lease says what it is for
  - expression: '!variables.isWorker || variables.isManager || variables.purpose != ''device-mutation'' || size(variables.asked)
      in [0, size(variables.request)]'
    messageExpression: '''a request for maintenance lacks '' + variables.request.filter(name, !(name in variables.marks)).join('',
      '')'
    message: a request for maintenance is whole or absent
  - expression: "!variables.isWorker || variables.isManager || !variables.holder.startsWith('software-') || (size(variables.asked)
      == size(variables.request) &&\n variables.holder.endsWith('/' + variables.marks['topology.cisco.vk/maintenance-operation-uid'])
      &&\n variables.marks['topology.cisco.vk/maintenance-operation-namespace'] ==\n variables.marks['topology.cisco.vk/device-namespace'])"
    message: an upgrade that holds the Lease asks for maintenance for itself, in the namespace of its device
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-device-nodes
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    objectSelector:
      matchLabels:
        provider: cisco-apphosting
    resourceRules:
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - nodes
      - nodes/status
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - DELETE
      resources:
      - nodes
  matchConditions:
  - name: the-manager-owns-it
    expression: '[object, oldObject].exists(node, node != null && has(node.metadata.annotations) && ''topology.cisco.vk/managed''
      in node.metadata.annotations)'
  variables:
  - name: user
    expression: request.userInfo.username
  - name: isManager
    expression: has(params.data) && 'manager' in params.data && params.data.manager == variables.user
  - name: isNative
    expression: variables.user in ['system:kube-controller-manager', 'system:serviceaccount:kube-system:node-controller',
      'system:serviceaccount:kube-system:ttl-controller', 'system:serviceaccount:kube-system:attachdetach-controller']
  - name: isStatus
    expression: has(request.subResource) && request.subResource == 'status'
  - name: isUpdate
    expression: request.operation == 'UPDATE'
  - name: marks
    expression: 'object != null && has(object.metadata.annotations) ? object.metadata.annotations : {}'
  - name: oldMarks
    expression: 'oldObject != null && has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}'
  - name: pod
    expression: 'has(request.userInfo.extra) && ''authentication.kubernetes.io/pod-uid'' in request.userInfo.extra && size(request.userInfo.extra[''authentication.kubernetes.io/pod-uid''])
      == 1 ? string(request.userInfo.extra[''authentication.kubernetes.io/pod-uid''][0]) : '''''
  - name: isWorker
    expression: variables.isUpdate && 'topology.cisco.vk/app-worker-username' in variables.oldMarks && variables.oldMarks['topology.cisco.vk/app-worker-username']
      == variables.user && has(params.data) && 'appHosting' in params.data && 'topology.cisco.vk/device-namespace' in variables.oldMarks
      && variables.user == 'system:serviceaccount:' + variables.oldMarks['topology.cisco.vk/device-namespace'] + ':' + params.data.appHosting
  - name: isBound
    expression: variables.isWorker && variables.pod != '' && 'topology.cisco.vk/app-worker-pod-uid' in variables.oldMarks
      && variables.oldMarks['topology.cisco.vk/app-worker-pod-uid'] == variables.pod
  - name: changedMarks
    expression: '!variables.isUpdate ? [] : variables.oldMarks.filter(name, !(name in variables.marks) || variables.marks[name]
      != variables.oldMarks[name]) + variables.marks.filter(name, !(name in variables.oldMarks))'
  - name: sameLabels
    expression: 'variables.isUpdate && (has(object.metadata.labels) ? object.metadata.labels : {}) == (has(oldObject.metadata.labels)
      ? oldObject.metadata.labels : {})'
  - name: sameOwners
    expression: 'variables.isUpdate && (has(object.metadata.finalizers) ? object.metadata.finalizers : []) == (has(oldObject.metadata.finalizers)
      ? oldObject.metadata.finalizers : []) && (has(object.metadata.ownerReferences) ? object.metadata.ownerReferences : [])
      == (has(oldObject.metadata.ownerReferences) ? oldObject.metadata.ownerReferences : [])'
  - name: sameRest
    expression: variables.isUpdate && object.spec == oldObject.spec && variables.sameOwners
  - name: missing
    expression: 'object == null ? [] : [''device-namespace'', ''device-name'', ''device-uid'', ''app-worker-username'', ''network-worker-username'',
      ''worker-protocol''].map(name, ''topology.cisco.vk/'' + name).filter(name, !(name in variables.marks))'
  - name: isRelease
    expression: variables.isUpdate && !('topology.cisco.vk/managed' in variables.marks) && 'topology.cisco.vk/legacy-handoff'
      in variables.marks && variables.marks['topology.cisco.vk/legacy-handoff'] == object.metadata.uid
  - name: labels
    expression: 'object != null && has(object.metadata.labels) ? object.metadata.labels : {}'
  - name: oldLabels
    expression: 'oldObject != null && has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}'
  - name: changedLabels
    expression: variables.oldLabels.filter(name, !(name in variables.labels) || variables.labels[name] != variables.oldLabels[name])
      + variables.labels.filter(name, !(name in variables.oldLabels))
  - name: taints
    expression: 'object != null && has(object.spec.taints) ? object.spec.taints : []'
  - name: oldTaints
    expression: 'oldObject != null && has(oldObject.spec.taints) ? oldObject.spec.taints : []'
  - name: conditions
    expression: 'object != null && has(object.status.conditions) ? object.status.conditions : []'
  - name: oldConditions
    expression: 'oldObject != null && has(oldObject.status.conditions) ? oldObject.status.conditions : []'
  - name: nativeExcess
    expression: "!variables.isUpdate ? [] : variables.changedMarks.filter(name, name.startsWith('topology.cisco.vk/') || name.startsWith('ops.cisco.vk/'))
      + variables.changedLabels.filter(name, !(name in ['beta.kubernetes.io/os', 'beta.kubernetes.io/arch'])).map(name, 'label
      ' + name) + (variables.sameOwners ? [] : ['finalizers or owners']) + (variables.taints.filter(taint, !taint.key.startsWith('node.kubernetes.io/'))
      ==\n variables.oldTaints.filter(taint, !taint.key.startsWith('node.kubernetes.io/')) ? [] : ['a taint']) +\n((has(object.spec.unschedulable)
      && object.spec.unschedulable) ==\n (has(oldObject.spec.unschedulable) && oldObject.spec.unschedulable) ? [] : ['the
      cordon']) +\n((has(object.spec.providerID) ? object.spec.providerID : '') == (has(oldObject.spec.providerID) ? oldObject.spec.providerID
      : '') &&\n (!has(oldObject.spec.podCIDR) || (has(object.spec.podCIDR) && object.spec.podCIDR == oldObject.spec.podCIDR))
      &&\n has(object.spec.configSource) == has(oldObject.spec.configSource) ? [] : ['spec']) +\nvariables.conditions.filter(now,
      now.status != 'Unknown' && !variables.oldConditions.exists(before, before == now) ).map(now, 'condition ' + now.type)
      + variables.oldConditions.filter(before, !variables.conditions.exists(now, now.type == before.type) ).map(before, 'condition
      ' + before.type) + ((has(object.status.capacity) ? object.status.capacity : {}) == (has(oldObject.status.capacity) ?
      oldObject.status.capacity : {}) &&\n (has(object.status.allocatable) ? object.status.allocatable : {}) ==\n (has(oldObject.status.allocatable)
      ? oldObject.status.allocatable : {}) ? [] : ['capacity']) +\n((has(object.status.addresses) ? object.status.addresses
      : []) == (has(oldObject.status.addresses) ? oldObject.status.addresses : []) &&\n has(object.status.nodeInfo) == has(oldObject.status.nodeInfo)
      &&\n (!has(object.status.nodeInfo) || object.status.nodeInfo == oldObject.status.nodeInfo) ? [] : ['what the Node is'])"
  validations:
  - expression: variables.isManager || variables.isNative || variables.isWorker
    messageExpression: '''the Node of a CiscoDevice is written by the manager of gitops-ctl, and its status by the bound worker,
      not by '' + variables.user + '': change the CiscoDevice in Git'''
    message: the Node of a CiscoDevice is written by the manager of gitops-ctl and its worker only
    reason: Forbidden
  - expression: '!variables.isManager || size(variables.missing) == 0 || variables.isRelease'
    messageExpression: '''the binding of a Node lacks '' + variables.missing.join('', '')'
    message: the binding of a Node is not complete
  - expression: '!variables.isManager || object == null || !(''topology.cisco.vk/node-uid'' in variables.marks) || (has(object.metadata.uid)
      && variables.marks[''topology.cisco.vk/node-uid''] == object.metadata.uid)'
    message: topology.cisco.vk/node-uid must be the UID of this Node
  - expression: '!variables.isNative || variables.isManager || variables.isUpdate'
    message: the Node of a CiscoDevice is made and removed by the manager of gitops-ctl only
    reason: Forbidden
  - expression: '!variables.isNative || variables.isManager || size(variables.nativeExcess) == 0'
    messageExpression: variables.nativeExcess.join(', ') + ' of a Node is written by the manager of gitops-ctl and its worker
      only, not by ' + variables.user
    message: the controllers of Kubernetes keep their own taints, marks and conditions of a Node of a CiscoDevice
    reason: Forbidden
  - expression: '!variables.isWorker || variables.isManager || variables.isBound'
    messageExpression: '''this Node is bound to another Pod than '' + (variables.pod == '''' ? ''none, which the token of
      '' + variables.user + '' names'' : variables.pod + '' of '' + variables.user)'
    message: this Node is bound to another Pod
    reason: Forbidden
  - expression: '!variables.isWorker || variables.isManager || variables.isStatus'
    message: a worker writes the status of its Node only, through nodes/status
    reason: Forbidden
  - expression: '!variables.isWorker || variables.isManager || (variables.sameLabels && variables.sameRest && variables.changedMarks.all(name,
      name == ''topology.cisco.vk/worker-observed-revision''))'
    messageExpression: '''a worker writes the status of its Node and topology.cisco.vk/worker-observed-revision only, not
      '' + (variables.sameLabels ? '''' : ''labels, '') + (variables.sameRest ? '''' : ''spec, finalizers or owners, '') +
      variables.changedMarks.filter(name, name != ''topology.cisco.vk/worker-observed-revision'').join('', '')'
    message: a worker writes the status of its Node and topology.cisco.vk/worker-observed-revision only
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-device-workloads
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - apps
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - deployments
      - replicasets
      - statefulsets
      - daemonsets
    - apiGroups:
      - batch
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - jobs
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - pods
      - pods/ephemeralcontainers
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - replicationcontrollers
  matchConditions:
  - name: it-names-an-account
    expression: 'request.resource.resource == ''pods'' ? has(dyn(object).spec.serviceAccountName) : has(dyn(object).spec.template)
      && has(dyn(object).spec.template.spec.serviceAccountName)'
  - name: what-runs-changes
    expression: 'oldObject == null || (request.resource.resource == ''pods'' ? dyn(object).spec != dyn(oldObject).spec : dyn(object).spec.template.spec
      != dyn(oldObject).spec.template.spec)'
  variables:
  - name: account
    expression: 'request.resource.resource == ''pods'' ? dyn(object).spec.serviceAccountName : dyn(object).spec.template.spec.serviceAccountName'
  - name: isReserved
    expression: '[''appHosting'', ''networkManagement''].exists(name, has(params.data) && name in params.data && params.data[name]
      == variables.account)'
  - name: maker
    expression: 'request.resource.resource == ''pods'' ? ''replicaset-controller'' : request.resource.resource == ''replicasets''
      ? ''deployment-controller'' : '''''
  validations:
  - expression: "!variables.isReserved || (request.resource.resource == 'deployments' && 'manager' in params.data && params.data.manager
      == request.userInfo.username) || (variables.maker != '' && request.userInfo.username in ['system:kube-controller-manager',\n
      'system:serviceaccount:kube-system:' + variables.maker])"
    messageExpression: '''the ServiceAccount '' + variables.account + '' is reserved for the device workers: no '' + request.resource.resource
      + '' of '' + request.userInfo.username + '' runs under it'''
    message: this ServiceAccount is reserved for the device workers
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-device-accounts
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: gitops-ctl-device-accounts
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  matchResources:
    namespaceSelector:
      matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values:
        - namespace-placeholder
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-device-foreign-leases
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: gitops-ctl-device-foreign-leases
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Allow
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-device-foreign-nodes
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: gitops-ctl-device-foreign-nodes
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Allow
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-device-foreign-pods
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: gitops-ctl-device-foreign-pods
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Allow
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-device-leases
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: gitops-ctl-device-leases
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-device-nodes
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: gitops-ctl-device-nodes
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-device-workloads
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: gitops-ctl-device-workloads
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  matchResources:
    namespaceSelector:
      matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values:
        - namespace-placeholder
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-installation
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: gitops-ctl-installation
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Allow
  matchResources:
    namespaceSelector:
      matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values:
        - gitops-ctl-system
        - gpustack-system
        - namespace-placeholder
  validationActions:
  - Deny
