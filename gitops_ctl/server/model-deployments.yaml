# Generated from charts/gitops-ctl by `python tools/render_install.py`; do not edit.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-models
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - gitops-ctl.dev
  resources:
  - modeldeployments
  verbs:
  - get
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - workloads
  verbs:
  - list
  - watch
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - workloads/status
  verbs:
  - patch
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - admissionchecks
  resourceNames:
  - gitops-ctl-joint-admission
  verbs:
  - create
  - patch
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - admissionchecks/status
  resourceNames:
  - gitops-ctl-joint-admission
  verbs:
  - patch
- apiGroups:
  - worker.gpustack.ai
  resources:
  - nodemodelstores
  verbs:
  - list
- apiGroups:
  - storage.k8s.io
  resources:
  - csinodes
  verbs:
  - list
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-models
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-models
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-models
  namespace: namespace-placeholder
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
  - create
  - delete
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - workloads
  verbs:
  - patch
  - delete
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - localqueues
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-models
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
  name: gitops-ctl-models
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
