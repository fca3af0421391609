# The status of rollouts, upgrades and devices determines what happens to devices next. Each field has one writer: the
# manager, or the namespace's network worker with a Pod-bound token. Users in `admission.restorers` are exempt, so that
# they can restore a backup.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-rollout-status
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
      - apiGroups: [ops.cisco.vk]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [iosxesoftwarerollouts/status, iosxesoftwareupgrades/status]
      - apiGroups: [cisco.vk]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [ciscodevices/status]
  variables:
    - name: kind
      expression: request.resource.resource
    - name: isManager
      expression: has(params.data) && 'manager' in params.data && params.data.manager == request.userInfo.username
    - name: isRestorer
      expression: >-
        !variables.isManager && has(params.data) && 'writers' in params.data &&
        params.data.writers.split('\n').exists(account, account == request.userInfo.username)
    - name: isWorker
      expression: >-
        !variables.isManager && !variables.isRestorer && variables.kind != 'iosxesoftwarerollouts' &&
        has(params.data) && 'networkManagement' in params.data && request.userInfo.username ==
        'system:serviceaccount:' + object.metadata.namespace + ':' + params.data.networkManagement
    - name: pod
      expression: >-
        has(request.userInfo.extra) && 'authentication.kubernetes.io/pod-uid' in request.userInfo.extra &&
        size(request.userInfo.extra['authentication.kubernetes.io/pod-uid']) == 1
        ? string(request.userInfo.extra['authentication.kubernetes.io/pod-uid'][0]) : ''
    - name: new
      expression: "has(object.status) ? dyn(object.status) : dyn({})"
    - name: old
      expression: "has(oldObject.status) ? dyn(oldObject.status) : dyn({})"
    - name: health
      expression: "'healthObservation' in variables.new ? dyn(variables.new.healthObservation) : dyn({})"
    - name: oldHealth
      expression: "'healthObservation' in variables.old ? dyn(variables.old.healthObservation) : dyn({})"
    - name: changed
      expression: >-
        (variables.old.filter(name, !(name in variables.new) || variables.new[name] != variables.old[name]) +
         variables.new.filter(name, !(name in variables.old))).filter(name, name != 'healthObservation') +
        (variables.oldHealth.filter(name, !(name in variables.health) || variables.health[name] != variables.oldHealth[name]) +
         variables.health.filter(name, !(name in variables.oldHealth))).map(name, 'healthObservation.' + name)
    - name: ofManager
      expression: >-
        variables.kind == 'iosxesoftwareupgrades' ? variables.changed.filter(name, name in
        ['managerAdmission', 'managerControl', 'managerDrain', 'managerInvalidation', 'managerRecovery']) :
        variables.changed.filter(name, !(name in ['workerReport', 'preflight', 'certificate', 'healthObservation.network']))
    - name: ofWorker
      expression: variables.changed.filter(name, !(name in variables.ofManager))
    - name: marks
      expression: "has(object.metadata.annotations) ? object.metadata.annotations : {}"
  validations:
    - expression: variables.isManager || variables.isRestorer || variables.isWorker
      messageExpression: >-
        variables.kind + '/status is written by the manager of gitops-ctl' +
        (variables.kind == 'iosxesoftwarerollouts' ? '' : ' and the network worker of the namespace') + ' only, not by ' +
        request.userInfo.username
      message: this status is written by gitops-ctl only
      reason: Forbidden
    # A handoff clears the whole health observation, with the worker's sample in it.
    - expression: >-
        !variables.isManager || variables.ofWorker.all(name, name == 'healthObservation.network' &&
        'legacyHandoff' in variables.new && !('healthObservation' in variables.new))
      messageExpression: >-
        variables.kind + '/status: ' + variables.ofWorker.join(', ') + ' is written by the network worker only'
      message: this member of the status is written by the network worker only
      reason: Forbidden
    - expression: "!variables.isWorker || size(variables.ofManager) == 0"
      messageExpression: >-
        variables.kind + '/status: ' + variables.ofManager.join(', ') + ' is written by the manager only'
      message: this member of the status is written by the manager only
      reason: Forbidden
    - expression: "!variables.isWorker || variables.pod != ''"
      messageExpression: >-
        variables.kind + '/status: the token of ' + request.userInfo.username + ' is bound to no Pod'
      message: a worker writes with a token that is bound to its Pod
      reason: Forbidden
    # After a claim, whichever worker Pod is running must be able to record the outcome.
    - expression: >-
        !variables.isWorker || variables.kind != 'iosxesoftwareupgrades' ||
        ('topology.cisco.vk/network-worker-username' in variables.marks &&
         variables.marks['topology.cisco.vk/network-worker-username'] == request.userInfo.username &&
         (('topology.cisco.vk/network-worker-pod-uid' in variables.marks &&
           variables.marks['topology.cisco.vk/network-worker-pod-uid'] == variables.pod) ||
          ('managedMutationClaims' in variables.old && size(variables.old.managedMutationClaims) > 0)))
      messageExpression: >-
        'iosxesoftwareupgrades/status: this leaf is bound to another worker than Pod ' + variables.pod + ' of ' + request.userInfo.username
      message: this leaf is bound to another worker
      reason: Forbidden
    - expression: >-
        !variables.isWorker || variables.kind != 'ciscodevices' ||
        ((!('workerReport' in variables.changed && 'workerReport' in variables.new) ||
          variables.new.workerReport.podUID == variables.pod) &&
         (!('preflight' in variables.changed && 'preflight' in variables.new) ||
          variables.new.preflight.all(check, check.workerPodUID == variables.pod ||
          ('preflight' in variables.old && variables.old.preflight.exists(before, before == check)))) &&
         (!('healthObservation.network' in variables.changed && 'network' in variables.health) ||
          variables.health.network.workerPodUID == variables.pod))
      messageExpression: >-
        'ciscodevices/status: ' + variables.ofWorker.join(', ') + ' names another Pod than ' + variables.pod + ', whose token this is'
      message: what a worker reports names another Pod than its own
      reason: Forbidden
