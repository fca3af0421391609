{{- $topology := include "gitops-ctl.topology" . | fromJson }}
{{- if and $topology.enabled $topology.namespaces (include "gitops-ctl.quarantine" .) }}
{{- $root := . }}
# Quarantine: the manager watches who is bound to the workers' ServiceAccounts, and who runs as them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-quarantine
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
rules:
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterrolebindings, rolebindings]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-quarantine
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-quarantine
subjects:
  - kind: ServiceAccount
    name: {{ include "gitops-ctl.manager" . }}
    namespace: {{ .Release.Namespace | quote }}
{{- range $topology.namespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-quarantine
  namespace: {{ . | quote }}
  labels:
    {{- include "gitops-ctl.labels" $root | nindent 4 }}
rules:
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-quarantine
  namespace: {{ . | quote }}
  labels:
    {{- include "gitops-ctl.labels" $root | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gitops-ctl-quarantine
subjects:
  - kind: ServiceAccount
    name: {{ include "gitops-ctl.manager" $root }}
    namespace: {{ $root.Release.Namespace | quote }}
{{- end }}
---
# RBAC cannot limit a deletion to the Pods of one ServiceAccount, or forbid forcing it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-quarantine
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["*"]
        operations: [DELETE]
        resources: [pods]
  matchConditions:
    - name: the-manager-deletes
      expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ include "gitops-ctl.manager" . }}'
  validations:
    - expression: >-
        has(oldObject.spec.serviceAccountName) && oldObject.spec.serviceAccountName in
        ['{{ $topology.workerAccounts.appHosting }}', '{{ $topology.workerAccounts.networkManagement }}']
      message: the manager deletes only Pods that use the ServiceAccount of a device worker
      reason: Forbidden
    - expression: has(request.options.preconditions) && has(request.options.preconditions.uid)
      message: the manager deletes a Pod only by its UID
      reason: Forbidden
    # The API server itself sets the grace period to 0 for a Pod that is not running on a Node.
    - expression: >-
        !has(request.options.gracePeriodSeconds) || request.options.gracePeriodSeconds > 0 ||
        !has(oldObject.spec.nodeName) || oldObject.status.phase in ['Succeeded', 'Failed'] ||
        oldObject.spec.terminationGracePeriodSeconds == 0
      message: the manager does not force the deletion of a Pod
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-quarantine
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
spec:
  policyName: gitops-ctl-quarantine
  matchResources:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values: {{ toJson $topology.namespaces }}
  validationActions: [Deny]
{{- end }}
