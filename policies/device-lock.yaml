# While a rollout has locked a device, its spec, protected labels and identity change approval are frozen, because the
# rollout was admitted for those values. A device with a lock, an open session or a handoff cannot be deleted, and an
# accepted handoff request cannot be withdrawn. This policy has no parameter, so a missing one cannot block the deletion
# of a namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-device-lock
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [cisco.vk]
        apiVersions: ["*"]
        operations: [UPDATE, DELETE]
        resources: [ciscodevices]
  matchConditions:
    - name: there-is-a-status
      expression: has(oldObject.status)
  variables:
    - name: isLocked
      expression: has(oldObject.status.topologyLock)
    - name: campaign
      expression: >-
        variables.isLocked ? oldObject.status.topologyLock.campaignNamespace + '/' + oldObject.status.topologyLock.campaignName : ''
    - name: isDeletion
      expression: request.operation == 'DELETE'
    - name: labels
      expression: "!variables.isDeletion && has(object.metadata.labels) ? object.metadata.labels : {}"
    - name: oldLabels
      expression: "has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}"
    - name: marks
      expression: "!variables.isDeletion && has(object.metadata.annotations) ? object.metadata.annotations : {}"
    - name: oldMarks
      expression: "has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}"
    - name: changed
      expression: >-
        (object.spec != oldObject.spec ? ['spec'] : []) +
        (variables.oldLabels.filter(name, !(name in variables.labels) || variables.labels[name] != variables.oldLabels[name]) +
         variables.labels.filter(name, !(name in variables.oldLabels))).filter(name,
          name in ['topology.kubernetes.io/region', 'topology.kubernetes.io/zone'] ||
          ['topology.cisco.vk/', 'operations.cisco.vk/', 'distribution.cisco.vk/'].exists(prefix, name.startsWith(prefix)))
         .map(name, 'label ' + name) +
        ['adopt-node-uid', 'approve-reclassification-from', 'request-legacy-handoff'].map(name, 'topology.cisco.vk/' + name).filter(name,
          (name in variables.marks ? variables.marks[name] : '') != (name in variables.oldMarks ? variables.oldMarks[name] : ''))
         .map(name, 'annotation ' + name)
    - name: openSession
      expression: >-
        has(oldObject.status.maintenanceSession) && oldObject.status.maintenanceSession.phase != 'Settled'
    - name: openHandoff
      expression: >-
        has(oldObject.status.legacyHandoff) && !(has(oldObject.status.legacyHandoff.phase) &&
        oldObject.status.legacyHandoff.phase == 'Complete') && !(has(oldObject.status.legacyHandoff.state) &&
        oldObject.status.legacyHandoff.state == 'Complete')
  validations:
    - expression: variables.isDeletion || !variables.isLocked || size(variables.changed) == 0
      messageExpression: >-
        'the campaign ' + variables.campaign + ' has the device: ' + variables.changed.join(', ') +
        ' stays until it lets go; the change waits in Git'
      message: a campaign has the device
      reason: Forbidden
    - expression: >-
        variables.isDeletion || !variables.openHandoff || !('annotation topology.cisco.vk/request-legacy-handoff' in variables.changed)
      message: topology.cisco.vk/request-legacy-handoff cannot change until the handoff is Complete
      reason: Forbidden
    - expression: "!variables.isDeletion || !(variables.isLocked || variables.openSession || variables.openHandoff)"
      messageExpression: >-
        (variables.isLocked ? 'the campaign ' + variables.campaign + ' has the device' :
         variables.openSession ? 'a maintenance session of the device is ' + oldObject.status.maintenanceSession.phase + ', not Settled' :
         'a handoff of the device is not Complete') + ': it is deleted once that is over; its document may leave Git before'
      message: the device is not deleted while a lock, a session or a handoff stands
      reason: Forbidden
