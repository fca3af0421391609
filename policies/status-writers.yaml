# Trust, pruning, pull requests and holds depend on four records: the accepted revision in a GitSource's status, the
# objects in an Inventory, the changes in a Proposal, and the commit that each device has. Only the manager may write
# them. Users in `admission.restorers` are exempt, so that they can restore a backup.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-status-writers
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
      - apiGroups: [gitops-ctl.dev]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [gitsources/status, syncs/status, proposals/status]
      - apiGroups: [gitops-ctl.dev]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [inventories, proposals]
      - apiGroups: [""]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [configmaps]
        resourceNames: [gitops-ctl-device-records]
  matchConditions:
    # The garbage collector changes only owner references and finalizers, and a user may annotate a Proposal.
    - name: a-record-changes
      expression: >-
        (has(request.subResource) && request.subResource != '') || oldObject == null || !has(oldObject.spec) || !has(object.spec) || object.spec != oldObject.spec
  validations:
    - expression: >-
        has(params.data) && 'writers' in params.data &&
        params.data.writers.split('\n').exists(account, account == request.userInfo.username)
      messageExpression: >-
        request.resource.resource + (has(request.subResource) && request.subResource != '' ? '/' + request.subResource : '') +
        ' is written by the manager of gitops-ctl only, not by ' + request.userInfo.username
      message: this record is written by the manager of gitops-ctl only
      reason: Forbidden
