# Generated from charts/gitops-ctl by `python tools/render_install.py`; do not edit.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-drain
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
  - get
  - patch
- apiGroups:
  - ''
  resources:
  - pods/eviction
  verbs:
  - create
- apiGroups:
  - apps
  resources:
  - deployments
  - replicasets
  verbs:
  - get
- apiGroups:
  - policy
  resources:
  - poddisruptionbudgets
  verbs:
  - list
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-drain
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
  name: gitops-ctl-drain
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-drain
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
      - UPDATE
      resources:
      - pods
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - CREATE
      resources:
      - pods/eviction
  matchConditions:
  - name: the-manager-writes
    expression: request.userInfo.username == 'system:serviceaccount:gitops-ctl-system:gitops-ctl-manager'
  variables:
  - name: isEviction
    expression: request.operation == 'CREATE'
  - name: versions
    expression: '[dyn(oldObject.metadata), dyn(object.metadata)]'
  - name: marks
    expression: 'variables.versions.map(meta, has(meta.annotations) ? meta.annotations : {})'
  - name: kept
    expression: 'variables.versions.map(meta, [ dyn(has(meta.labels) ? meta.labels : {}), dyn(has(meta.ownerReferences) ?
      meta.ownerReferences : []), dyn((has(meta.finalizers) ? meta.finalizers : []).filter(name, name != ''ops.cisco.vk/iosxe-rollout-drain''))])'
  validations:
  - expression: variables.isEviction || (dyn(object).spec == dyn(oldObject).spec && variables.kept[0] == variables.kept[1]
      && variables.marks.all(own, own.all(name, name == 'ops.cisco.vk/drain-session' || variables.marks.all(other, name in
      other && other[name] == own[name]))))
    message: the manager changes only the annotation and the finalizer of a drain on a Pod
    reason: Forbidden
  - expression: '!variables.isEviction || (has(dyn(object).deleteOptions) && has(dyn(object).deleteOptions.gracePeriodSeconds)
      && dyn(object).deleteOptions.gracePeriodSeconds > 0)'
    message: the manager evicts a Pod only with a grace period
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-drain
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: gitops-ctl-drain
  matchResources:
    namespaceSelector:
      matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values:
        - namespace-placeholder
  validationActions:
  - Deny
