# Changing the kube-proxy mode requires consent: the annotation must name the new mode. `gitops-ctl check` and Syncs
# apply the same rule in Python, and a test compares the two.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-kube-proxy-consent
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [ichor.maesh.dev]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [talosclusters]
  variables:
    - name: old
      expression: >-
        has(oldObject.spec.cni) && has(oldObject.spec.cni.kubeProxy) ? oldObject.spec.cni.kubeProxy : 'enabled'
    - name: new
      expression: "has(object.spec.cni) && has(object.spec.cni.kubeProxy) ? object.spec.cni.kubeProxy : 'enabled'"
    - name: consent
      expression: >-
        has(object.metadata.annotations) && 'ichor.maesh.dev/confirm-kube-proxy-switch' in object.metadata.annotations
        ? object.metadata.annotations['ichor.maesh.dev/confirm-kube-proxy-switch'] : ''
  validations:
    - expression: variables.old == variables.new || variables.consent == variables.new
      messageExpression: >-
        'spec.cni.kubeProxy changes from ' + variables.old + ' to ' + variables.new + ', and ' +
        (variables.consent == '' ? 'nobody consents' : 'the consent is for ' + variables.consent) +
        '; under metadata.annotations belongs ichor.maesh.dev/confirm-kube-proxy-switch: ' + variables.new
      message: spec.cni.kubeProxy changes without consent
      reason: Forbidden
