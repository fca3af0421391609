# Generated from charts/gitops-ctl by `python tools/render_install.py`; do not edit.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-quarantine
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
  - clusterrolebindings
  - rolebindings
  verbs:
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-quarantine
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-quarantine
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-quarantine
  namespace: namespace-placeholder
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
  - roles
  verbs:
  - list
- apiGroups:
  - ''
  resources:
  - pods
  verbs:
  - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-quarantine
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
  name: gitops-ctl-quarantine
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-quarantine
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - DELETE
      resources:
      - pods
  matchConditions:
  - name: the-manager-deletes
    expression: request.userInfo.username == 'system:serviceaccount:gitops-ctl-system:gitops-ctl-manager'
  validations:
  - expression: has(oldObject.spec.serviceAccountName) && oldObject.spec.serviceAccountName in ['gitops-ctl-app-hosting',
      'gitops-ctl-network-management']
    message: the manager deletes only Pods that use the ServiceAccount of a device worker
    reason: Forbidden
  - expression: has(request.options.preconditions) && has(request.options.preconditions.uid)
    message: the manager deletes a Pod only by its UID
    reason: Forbidden
  - expression: '!has(request.options.gracePeriodSeconds) || request.options.gracePeriodSeconds > 0 || !has(oldObject.spec.nodeName)
      || oldObject.status.phase in [''Succeeded'', ''Failed''] || oldObject.spec.terminationGracePeriodSeconds == 0'
    message: the manager does not force the deletion of a Pod
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-quarantine
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: gitops-ctl-quarantine
  matchResources:
    namespaceSelector:
      matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values:
        - namespace-placeholder
  validationActions:
  - Deny
