# The Node of a device tells the scheduler where the device is, and the manager that its worker is alive. The manager
# owns the Node. Kubernetes controllers may maintain their own taints and conditions. The worker Pod bound to the Node
# may write only its status and the revision that it loaded.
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
    # All other Nodes in the cluster skip this policy.
    objectSelector:
      matchLabels:
        provider: cisco-apphosting
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [nodes, nodes/status]
      - apiGroups: [""]
        apiVersions: ["*"]
        operations: [DELETE]
        resources: [nodes]
  matchConditions:
    - name: the-manager-owns-it
      expression: >-
        [object, oldObject].exists(node, node != null && has(node.metadata.annotations) &&
        'topology.cisco.vk/managed' in node.metadata.annotations)
  variables:
    - name: user
      expression: request.userInfo.username
    - name: isManager
      expression: has(params.data) && 'manager' in params.data && params.data.manager == variables.user
    - name: isNative
      expression: >-
        variables.user in ['system:kube-controller-manager', 'system:serviceaccount:kube-system:node-controller',
        'system:serviceaccount:kube-system:ttl-controller', 'system:serviceaccount:kube-system:attachdetach-controller']
    - name: isStatus
      expression: has(request.subResource) && request.subResource == 'status'
    - name: isUpdate
      expression: request.operation == 'UPDATE'
    - name: marks
      expression: "object != null && has(object.metadata.annotations) ? object.metadata.annotations : {}"
    - name: oldMarks
      expression: "oldObject != null && has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}"
    - name: pod
      expression: >-
        has(request.userInfo.extra) && 'authentication.kubernetes.io/pod-uid' in request.userInfo.extra &&
        size(request.userInfo.extra['authentication.kubernetes.io/pod-uid']) == 1
        ? string(request.userInfo.extra['authentication.kubernetes.io/pod-uid'][0]) : ''
    # Use the binding from before the write, so that a worker cannot bind itself.
    - name: isWorker
      expression: >-
        variables.isUpdate && 'topology.cisco.vk/app-worker-username' in variables.oldMarks &&
        variables.oldMarks['topology.cisco.vk/app-worker-username'] == variables.user &&
        has(params.data) && 'appHosting' in params.data && 'topology.cisco.vk/device-namespace' in variables.oldMarks &&
        variables.user == 'system:serviceaccount:' + variables.oldMarks['topology.cisco.vk/device-namespace'] + ':' + params.data.appHosting
    - name: isBound
      expression: >-
        variables.isWorker && variables.pod != '' && 'topology.cisco.vk/app-worker-pod-uid' in variables.oldMarks &&
        variables.oldMarks['topology.cisco.vk/app-worker-pod-uid'] == variables.pod
    - name: changedMarks
      expression: >-
        !variables.isUpdate ? [] :
        variables.oldMarks.filter(name, !(name in variables.marks) || variables.marks[name] != variables.oldMarks[name]) +
        variables.marks.filter(name, !(name in variables.oldMarks))
    - name: sameLabels
      expression: >-
        variables.isUpdate && (has(object.metadata.labels) ? object.metadata.labels : {}) ==
        (has(oldObject.metadata.labels) ? oldObject.metadata.labels : {})
    - name: sameOwners
      expression: >-
        variables.isUpdate && (has(object.metadata.finalizers) ? object.metadata.finalizers : []) ==
        (has(oldObject.metadata.finalizers) ? oldObject.metadata.finalizers : []) &&
        (has(object.metadata.ownerReferences) ? object.metadata.ownerReferences : []) ==
        (has(oldObject.metadata.ownerReferences) ? oldObject.metadata.ownerReferences : [])
    - name: sameRest
      expression: variables.isUpdate && object.spec == oldObject.spec && variables.sameOwners
    - name: missing
      expression: >-
        object == null ? [] : ['device-namespace', 'device-name', 'device-uid', 'app-worker-username', 'network-worker-username',
        'worker-protocol'].map(name, 'topology.cisco.vk/' + name).filter(name, !(name in variables.marks))
    # A handoff replaces the binding with its marker. This policy does not match the Node afterwards.
    - name: isRelease
      expression: >-
        variables.isUpdate && !('topology.cisco.vk/managed' in variables.marks) &&
        'topology.cisco.vk/legacy-handoff' in variables.marks && variables.marks['topology.cisco.vk/legacy-handoff'] == object.metadata.uid
    - name: labels
      expression: "object != null && has(object.metadata.labels) ? object.metadata.labels : {}"
    - name: oldLabels
      expression: "oldObject != null && has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}"
    - name: changedLabels
      expression: >-
        variables.oldLabels.filter(name, !(name in variables.labels) || variables.labels[name] != variables.oldLabels[name]) +
        variables.labels.filter(name, !(name in variables.oldLabels))
    - name: taints
      expression: "object != null && has(object.spec.taints) ? object.spec.taints : []"
    - name: oldTaints
      expression: "oldObject != null && has(oldObject.spec.taints) ? oldObject.spec.taints : []"
    - name: conditions
      expression: "object != null && has(object.status.conditions) ? object.status.conditions : []"
    - name: oldConditions
      expression: "oldObject != null && has(oldObject.status.conditions) ? oldObject.status.conditions : []"
    # Changes by a Kubernetes controller beyond the expected ones, which are its own labels and annotations, the OS and
    # architecture aliases, health taints, the first assignment of an address range, and conditions that become Unknown
    # when heartbeats stop.
    - name: nativeExcess
      expression: >-
        !variables.isUpdate ? [] :
        variables.changedMarks.filter(name, name.startsWith('topology.cisco.vk/') || name.startsWith('ops.cisco.vk/')) +
        variables.changedLabels.filter(name, !(name in ['beta.kubernetes.io/os', 'beta.kubernetes.io/arch'])).map(name, 'label ' + name) +
        (variables.sameOwners ? [] : ['finalizers or owners']) +
        (variables.taints.filter(taint, !taint.key.startsWith('node.kubernetes.io/')) ==
         variables.oldTaints.filter(taint, !taint.key.startsWith('node.kubernetes.io/')) ? [] : ['a taint']) +
        ((has(object.spec.unschedulable) && object.spec.unschedulable) ==
         (has(oldObject.spec.unschedulable) && oldObject.spec.unschedulable) ? [] : ['the cordon']) +
        ((has(object.spec.providerID) ? object.spec.providerID : '') == (has(oldObject.spec.providerID) ? oldObject.spec.providerID : '') &&
         (!has(oldObject.spec.podCIDR) || (has(object.spec.podCIDR) && object.spec.podCIDR == oldObject.spec.podCIDR)) &&
         has(object.spec.configSource) == has(oldObject.spec.configSource) ? [] : ['spec']) +
        variables.conditions.filter(now, now.status != 'Unknown' && !variables.oldConditions.exists(before, before == now)
        ).map(now, 'condition ' + now.type) +
        variables.oldConditions.filter(before, !variables.conditions.exists(now, now.type == before.type)
        ).map(before, 'condition ' + before.type) +
        ((has(object.status.capacity) ? object.status.capacity : {}) == (has(oldObject.status.capacity) ? oldObject.status.capacity : {}) &&
         (has(object.status.allocatable) ? object.status.allocatable : {}) ==
         (has(oldObject.status.allocatable) ? oldObject.status.allocatable : {}) ? [] : ['capacity']) +
        ((has(object.status.addresses) ? object.status.addresses : []) == (has(oldObject.status.addresses) ? oldObject.status.addresses : []) &&
         has(object.status.nodeInfo) == has(oldObject.status.nodeInfo) &&
         (!has(object.status.nodeInfo) || object.status.nodeInfo == oldObject.status.nodeInfo) ? [] : ['what the Node is'])
  validations:
    - expression: variables.isManager || variables.isNative || variables.isWorker
      messageExpression: >-
        'the Node of a CiscoDevice is written by the manager of gitops-ctl, and its status by the bound worker, not by ' +
        variables.user + ': change the CiscoDevice in Git'
      message: the Node of a CiscoDevice is written by the manager of gitops-ctl and its worker only
      reason: Forbidden
    - expression: "!variables.isManager || size(variables.missing) == 0 || variables.isRelease"
      messageExpression: "'the binding of a Node lacks ' + variables.missing.join(', ')"
      message: the binding of a Node is not complete
    - expression: >-
        !variables.isManager || object == null || !('topology.cisco.vk/node-uid' in variables.marks) ||
        (has(object.metadata.uid) && variables.marks['topology.cisco.vk/node-uid'] == object.metadata.uid)
      message: topology.cisco.vk/node-uid must be the UID of this Node
    - expression: "!variables.isNative || variables.isManager || variables.isUpdate"
      message: the Node of a CiscoDevice is made and removed by the manager of gitops-ctl only
      reason: Forbidden
    - expression: "!variables.isNative || variables.isManager || size(variables.nativeExcess) == 0"
      messageExpression: >-
        variables.nativeExcess.join(', ') + ' of a Node is written by the manager of gitops-ctl and its worker only, not by ' + variables.user
      message: the controllers of Kubernetes keep their own taints, marks and conditions of a Node of a CiscoDevice
      reason: Forbidden
    - expression: "!variables.isWorker || variables.isManager || variables.isBound"
      messageExpression: >-
        'this Node is bound to another Pod than ' + (variables.pod == '' ? 'none, which the token of ' + variables.user + ' names' :
        variables.pod + ' of ' + variables.user)
      message: this Node is bound to another Pod
      reason: Forbidden
    - expression: "!variables.isWorker || variables.isManager || variables.isStatus"
      message: a worker writes the status of its Node only, through nodes/status
      reason: Forbidden
    - expression: >-
        !variables.isWorker || variables.isManager || (variables.sameLabels && variables.sameRest &&
        variables.changedMarks.all(name, name == 'topology.cisco.vk/worker-observed-revision'))
      messageExpression: >-
        'a worker writes the status of its Node and topology.cisco.vk/worker-observed-revision only, not ' +
        (variables.sameLabels ? '' : 'labels, ') + (variables.sameRest ? '' : 'spec, finalizers or owners, ') +
        variables.changedMarks.filter(name, name != 'topology.cisco.vk/worker-observed-revision').join(', ')
      message: a worker writes the status of its Node and topology.cisco.vk/worker-observed-revision only
      reason: Forbidden
