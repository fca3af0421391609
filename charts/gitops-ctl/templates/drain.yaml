{{- $topology := include "gitops-ctl.topology" . | fromJson }}
{{- if and $topology.enabled $topology.drainNamespaces }}
{{- range $topology.drainNamespaces }}
---
# Workload drains. The manager may evict Pods here, but never delete one.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-drain
  namespace: {{ . | quote }}
  labels:
    {{- include "gitops-ctl.labels" $ | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [pods]
    # patch is for the finalizer that keeps an evicted Pod until its application has left the device.
    verbs: [get, patch]
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: [apps]
    resources: [deployments, replicasets]
    verbs: [get]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-drain
  namespace: {{ . | quote }}
  labels:
    {{- include "gitops-ctl.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gitops-ctl-drain
subjects:
  - kind: ServiceAccount
    name: {{ include "gitops-ctl.manager" $ }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
---
# RBAC cannot limit a patch to one field. On a Pod, the manager may change only the drain's annotation and
# finalizer, and it may not ask for an eviction without a grace period.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-drain
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [pods]
      - apiGroups: [""]
        apiVersions: ["*"]
        operations: [CREATE]
        resources: [pods/eviction]
  matchConditions:
    - name: the-manager-writes
      expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ include "gitops-ctl.manager" . }}'
  variables:
    - name: isEviction
      expression: request.operation == 'CREATE'
    - name: versions
      expression: "[dyn(oldObject.metadata), dyn(object.metadata)]"
    - name: marks
      expression: "variables.versions.map(meta, has(meta.annotations) ? meta.annotations : {})"
    - name: kept
      expression: >-
        variables.versions.map(meta, [
        dyn(has(meta.labels) ? meta.labels : {}),
        dyn(has(meta.ownerReferences) ? meta.ownerReferences : []),
        dyn((has(meta.finalizers) ? meta.finalizers : []).filter(name, name != 'ops.cisco.vk/iosxe-rollout-drain'))])
  validations:
    - expression: >-
        variables.isEviction || (dyn(object).spec == dyn(oldObject).spec && variables.kept[0] == variables.kept[1] &&
        variables.marks.all(own, own.all(name, name == 'ops.cisco.vk/drain-session' ||
        variables.marks.all(other, name in other && other[name] == own[name]))))
      message: the manager changes only the annotation and the finalizer of a drain on a Pod
      reason: Forbidden
    - expression: >-
        !variables.isEviction || (has(dyn(object).deleteOptions) && has(dyn(object).deleteOptions.gracePeriodSeconds) &&
        dyn(object).deleteOptions.gracePeriodSeconds > 0)
      message: the manager evicts a Pod only with a grace period
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-drain
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
spec:
  policyName: gitops-ctl-drain
  matchResources:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values: {{ toJson $topology.drainNamespaces }}
  validationActions: [Deny]
{{- end }}
