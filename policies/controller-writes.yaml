# Whoever may write NetworkControllerConfigs can only report drift. Letting one write to a controller requires the verb
# `enforce` on the kind, and letting it delete there requires `prune`, as in the trust policy. Stepping back needs neither.
#
# The manager compares a config that has the owner annotation with Git. One without it can write without a commit, so it
# is reserved for those who may create NetworkControllers, and so can use the credentials anyway. The account of a Sync
# may also remove the annotation, to release an object.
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
      - apiGroups: [config.cisco.vk]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [networkcontrollerconfigs]
  matchConditions:
    - name: the-spec-changes-or-leaves-its-sync
      expression: >-
        oldObject == null || object.spec != oldObject.spec ||
        (has(oldObject.metadata.annotations) && 'gitops-ctl.dev/owner-id' in oldObject.metadata.annotations &&
         !(has(object.metadata.annotations) && 'gitops-ctl.dev/owner-id' in object.metadata.annotations))
  variables:
    - name: rights
      expression: >-
        authorizer.group('config.cisco.vk').resource('networkcontrollerconfigs').namespace(request.namespace).name(request.name)
  validations:
    # Any change counts, because the document of an object in apply mode is what is written.
    - expression: object.spec.mode != 'apply' || variables.rights.check('enforce').allowed()
      messageExpression: >-
        'a NetworkControllerConfig in apply mode writes to the controller; ' + request.userInfo.username +
        ' has no verb enforce on networkcontrollerconfigs.config.cisco.vk'
      message: apply mode needs the verb enforce
      reason: Forbidden
    - expression: >-
        (object.spec.prunePolicy != 'Delete' && object.spec.deletionPolicy != 'Delete') || variables.rights.check('prune').allowed()
      messageExpression: >-
        'a Delete policy removes entries from the controller; ' + request.userInfo.username +
        ' has no verb prune on networkcontrollerconfigs.config.cisco.vk'
      message: a Delete policy needs the verb prune
      reason: Forbidden
    - expression: >-
        object.spec.mode != 'apply' ||
        (has(object.metadata.annotations) && 'gitops-ctl.dev/owner-id' in object.metadata.annotations) ||
        (has(params.data) && ['syncAccounts', 'tenantAccounts', 'inheritedAccounts'].exists(list,
          list in params.data && request.userInfo.username in params.data[list].split('\n'))) ||
        authorizer.group('cisco.vk').resource('networkcontrollers').namespace(request.namespace).check('create').allowed()
      messageExpression: >-
        'apply mode follows signed Git, so commit the config; without a commit, ' + request.userInfo.username +
        ' also needs the verb create on networkcontrollers.cisco.vk'
      message: apply mode follows signed Git
      reason: Forbidden
