{{- $topology := include "gitops-ctl.topology" . | fromJson }}
{{- if .Values.admission.enabled }}
{{- $live := dig "data" dict (lookup "v1" "ConfigMap" .Release.Namespace "gitops-ctl-admission") }}
{{- $tenants := list }}
{{- range $tenant := .Values.tenants }}
{{- range .serviceAccounts }}
{{- $tenants = append $tenants (printf "system:serviceaccount:%s:%s" $tenant.namespace .) }}
{{- end }}
{{- end }}
{{- /* Earlier charts shared syncAccounts with bootstrap, and Helm 3 deletes a key that a chart stops rendering. */}}
{{- $inherited := list }}
{{- range splitList "\n" (get $live (hasKey $live "tenantAccounts" | ternary "inheritedAccounts" "syncAccounts")) }}
{{- if and . (not (has . $tenants)) }}
{{- $inherited = append $inherited . }}
{{- end }}
{{- end }}
# Parameter of the admission policies: the users who may write protected fields. Each key has one writer. `syncAccounts`
# belongs to `gitops-ctl bootstrap` and is never rendered here.
apiVersion: v1
kind: ConfigMap
metadata:
  name: gitops-ctl-admission
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
  annotations:
    # The Syncs that bootstrap created outlive this release, so their ServiceAccounts must stay listed.
    helm.sh/resource-policy: keep
data:
  manager: system:serviceaccount:{{ .Release.Namespace }}:{{ include "gitops-ctl.manager" . }}
  writers: |-
    system:serviceaccount:{{ .Release.Namespace }}:{{ include "gitops-ctl.manager" . }}
    {{- range .Values.admission.restorers }}
    {{ . }}
    {{- end }}
  {{- if $topology.enabled }}
  # ServiceAccount names of the device workers. They are the same in every device namespace and in the fleet policy.
  appHosting: {{ $topology.workerAccounts.appHosting | quote }}
  networkManagement: {{ $topology.workerAccounts.networkManagement | quote }}
  {{- end }}
  {{- /* An install adopts the kept ConfigMap and must overwrite the workers of the previous release. */}}
  {{- if or .Values.workers (and .Release.IsInstall (hasKey $live "workers")) }}
  workers: |-
    {{- range .Values.workers }}
    system:serviceaccount:{{ .namespace }}:gitops-ctl-worker
    {{- end }}
  {{- end }}
  tenantAccounts: {{ join "\n" $tenants | quote }}
  {{- with $inherited }}
  inheritedAccounts: {{ join "\n" . | quote }}
  {{- end }}
---
# This policy matches nothing and outlives the release.  When the last policy with a ConfigMap parameter is deleted, kube-apiserver
# stops watching ConfigMaps for policies until it restarts, and a later installation would deny every write with `no params found`.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-keep-parameters
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
      - apiGroups: [none.invalid]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [nothing]
  validations:
    - expression: "true"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-keep-parameters
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  policyName: gitops-ctl-keep-parameters
  paramRef:
    name: gitops-ctl-admission
    namespace: {{ .Release.Namespace | quote }}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
{{- end }}
