# Generated from charts/gitops-ctl by `python tools/render_install.py`; do not edit.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cisco-virtual-kubelet-controller-worker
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
  - networkcontrollers
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - cisco.vk
  resources:
  - networkcontrollers/status
  verbs:
  - get
  - update
  - patch
- apiGroups:
  - config.cisco.vk
  resources:
  - networkcontrollerconfigs
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - config.cisco.vk
  resources:
  - networkcontrollerconfigs/status
  verbs:
  - get
  - update
  - patch
- apiGroups:
  - ''
  resources:
  - configmaps
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cisco-virtual-kubelet-controller-worker-device-adoption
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
  - networkcontrollers
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - cisco.vk
  resources:
  - networkcontrollers/status
  verbs:
  - get
  - update
  - patch
- apiGroups:
  - config.cisco.vk
  resources:
  - networkcontrollerconfigs
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - config.cisco.vk
  resources:
  - networkcontrollerconfigs/status
  verbs:
  - get
  - update
  - patch
- apiGroups:
  - ''
  resources:
  - configmaps
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - cisco.vk
  resources:
  - ciscodevices
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - adopt
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cisco-virtual-kubelet-controller-worker-device-pruning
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
  - networkcontrollers
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - cisco.vk
  resources:
  - networkcontrollers/status
  verbs:
  - get
  - update
  - patch
- apiGroups:
  - config.cisco.vk
  resources:
  - networkcontrollerconfigs
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - config.cisco.vk
  resources:
  - networkcontrollerconfigs/status
  verbs:
  - get
  - update
  - patch
- apiGroups:
  - ''
  resources:
  - configmaps
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - cisco.vk
  resources:
  - ciscodevices
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - adopt
  - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cisco-virtual-kubelet-controller-worker-mutation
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
  - create
  - update
- apiGroups:
  - gitops-ctl.dev
  resources:
  - syncs
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-network-controllers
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
  - networkcontrollers
  verbs:
  - list
  - watch
  - patch
- apiGroups:
  - config.cisco.vk
  resources:
  - networkcontrollerconfigs
  verbs:
  - list
  - watch
  - patch
- apiGroups:
  - cisco.vk
  resources:
  - networkcontrollers/status
  verbs:
  - update
  - patch
- apiGroups:
  - config.cisco.vk
  resources:
  - networkcontrollerconfigs/status
  verbs:
  - patch
- apiGroups:
  - ''
  resources:
  - configmaps
  - serviceaccounts
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - apps
  resources:
  - deployments
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - rolebindings
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  resourceNames:
  - networkcontrollerconfigs.config.cisco.vk
  - networkcontrollers.cisco.vk
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-network-controllers
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-network-controllers
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-controller-workers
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
  - configmaps
  - serviceaccounts
  verbs:
  - create
  - update
  - delete
- apiGroups:
  - apps
  resources:
  - deployments
  verbs:
  - create
  - update
  - delete
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - rolebindings
  verbs:
  - create
  - update
  - delete
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - clusterroles
  resourceNames:
  - cisco-virtual-kubelet-controller-worker
  - cisco-virtual-kubelet-controller-worker-device-adoption
  - cisco-virtual-kubelet-controller-worker-device-pruning
  - cisco-virtual-kubelet-controller-worker-mutation
  verbs:
  - bind
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-controller-workers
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
  name: gitops-ctl-controller-workers
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-controller-device-pruning
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups:
      - cisco.vk
      apiVersions:
      - '*'
      operations:
      - DELETE
      resources:
      - ciscodevices
  variables:
  - name: rights
    expression: authorizer.group('cisco.vk').resource('ciscodevices') .namespace(oldObject.metadata.namespace).name(oldObject.metadata.name)
  validations:
  - expression: "!variables.rights.check('adopt').allowed() || variables.rights.check('topology').allowed() || (oldObject.spec.driver
      == 'NXOS' && has(oldObject.metadata.labels) &&\n 'cisco.vk/network-controller-uid' in oldObject.metadata.labels)"
    message: the verb adopt permits only the deletion of adopted NX-OS devices
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-controller-leases
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups:
      - coordination.k8s.io
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - leases
  matchConditions:
  - name: a-controller-worker
    expression: request.userInfo.username.startsWith('system:serviceaccount:') && request.userInfo.username.endsWith('-controller-worker')
  validations:
  - expression: '[dyn(object), dyn(oldObject)].all(lease, lease == null || (has(lease.metadata.labels) && ''cisco.vk/network-controller-uid''
      in lease.metadata.labels))'
    message: a controller worker holds only Leases with the label cisco.vk/network-controller-uid
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-controller-status
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - cisco.vk
      apiVersions:
      - '*'
      operations:
      - UPDATE
      resources:
      - networkcontrollers/status
    - apiGroups:
      - config.cisco.vk
      apiVersions:
      - '*'
      operations:
      - UPDATE
      resources:
      - networkcontrollerconfigs/status
  variables:
  - name: user
    expression: request.userInfo.username
  - name: isConfig
    expression: request.resource.resource == 'networkcontrollerconfigs'
  - name: isManager
    expression: has(params.data) && 'manager' in params.data && params.data.manager == variables.user
  - name: isRestorer
    expression: '!variables.isManager && has(params.data) && ''writers'' in params.data && variables.user in params.data.writers.split(''\n'')'
  - name: controller
    expression: 'string(variables.isConfig ? dyn(oldObject).spec.controllerRef.name : dyn(oldObject).metadata.name)'
  - name: account
    expression: '''system:serviceaccount:'' + request.namespace + '':'''
  - name: isWorker
    expression: 'size(variables.controller) <= 45 ? variables.user == variables.account + variables.controller + ''-controller-worker''
      : variables.user.startsWith(variables.account + variables.controller.substring(0, 34).find(''^.*[a-z0-9]'') + ''-'')
      && variables.user.matches(''-[0-9a-f]{10}-controller-worker$'')'
  - name: new
    expression: 'has(object.status) ? dyn(object.status) : dyn({})'
  - name: old
    expression: 'has(oldObject.status) ? dyn(oldObject.status) : dyn({})'
  - name: written
    expression: variables.new.filter(name, !(name in variables.old) || variables.new[name] != variables.old[name])
  - name: isOnlyVerdict
    expression: variables.written.all(name, name == 'verdict') && variables.old.all(name, name in variables.new)
  validations:
  - expression: '!variables.isWorker || !(''verdict'' in variables.written)'
    message: status.verdict is written by the manager only
    reason: Forbidden
  - expression: variables.isWorker || variables.isRestorer || (variables.isManager && (!variables.isConfig || variables.isOnlyVerdict))
    messageExpression: request.resource.resource + '/status is written by the worker of NetworkController ' + variables.controller
      + ', not by ' + variables.user
    message: this status is written by the worker of its NetworkController
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-controller-writes
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - config.cisco.vk
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - networkcontrollerconfigs
  matchConditions:
  - name: the-spec-changes-or-leaves-its-sync
    expression: "oldObject == null || object.spec != oldObject.spec || (has(oldObject.metadata.annotations) && 'gitops-ctl.dev/owner-id'
      in oldObject.metadata.annotations &&\n !(has(object.metadata.annotations) && 'gitops-ctl.dev/owner-id' in object.metadata.annotations))"
  variables:
  - name: rights
    expression: authorizer.group('config.cisco.vk').resource('networkcontrollerconfigs').namespace(request.namespace).name(request.name)
  validations:
  - expression: object.spec.mode != 'apply' || variables.rights.check('enforce').allowed()
    messageExpression: '''a NetworkControllerConfig in apply mode writes to the controller; '' + request.userInfo.username
      + '' has no verb enforce on networkcontrollerconfigs.config.cisco.vk'''
    message: apply mode needs the verb enforce
    reason: Forbidden
  - expression: (object.spec.prunePolicy != 'Delete' && object.spec.deletionPolicy != 'Delete') || variables.rights.check('prune').allowed()
    messageExpression: '''a Delete policy removes entries from the controller; '' + request.userInfo.username + '' has no
      verb prune on networkcontrollerconfigs.config.cisco.vk'''
    message: a Delete policy needs the verb prune
    reason: Forbidden
  - expression: "object.spec.mode != 'apply' || (has(object.metadata.annotations) && 'gitops-ctl.dev/owner-id' in object.metadata.annotations)
      || (has(params.data) && ['syncAccounts', 'tenantAccounts', 'inheritedAccounts'].exists(list,\n  list in params.data
      && request.userInfo.username in params.data[list].split('\\n'))) ||\nauthorizer.group('cisco.vk').resource('networkcontrollers').namespace(request.namespace).check('create').allowed()"
    messageExpression: '''apply mode follows signed Git, so commit the config; without a commit, '' + request.userInfo.username
      + '' also needs the verb create on networkcontrollers.cisco.vk'''
    message: apply mode follows signed Git
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-controller-device-pruning
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: gitops-ctl-controller-device-pruning
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-controller-leases
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: gitops-ctl-controller-leases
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
  name: gitops-ctl-controller-status
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: gitops-ctl-controller-status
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
  name: gitops-ctl-controller-writes
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: gitops-ctl-controller-writes
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
