{{- if .Values.admission.enabled }}
# Who may write what only Git, or only the manager, may say.  Without tenants the list of Sync accounts is left out, so that
# `gitops-ctl bootstrap` can own it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: gitops-ctl-admission
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
data:
  manager: system:serviceaccount:{{ .Release.Namespace }}:{{ include "gitops-ctl.manager" . }}
  writers: |-
    system:serviceaccount:{{ .Release.Namespace }}:{{ include "gitops-ctl.manager" . }}
    {{- range .Values.admission.restorers }}
    {{ . }}
    {{- end }}
  {{- if .Values.managedTopology.enabled }}
  # Names of the accounts of the device workers, the same in each namespace with devices, and the same as in the fleet policy.
  appHosting: {{ .Values.managedTopology.workerAccounts.appHosting | quote }}
  networkManagement: {{ .Values.managedTopology.workerAccounts.networkManagement | quote }}
  {{- end }}
  {{- if .Values.workers }}
  workers: |-
    {{- range .Values.workers }}
    system:serviceaccount:{{ .namespace }}:gitops-ctl-worker
    {{- end }}
  {{- end }}
  {{- if .Values.tenants }}
  syncAccounts: |-
    {{- range $tenant := .Values.tenants }}
    {{- range .serviceAccounts }}
    system:serviceaccount:{{ $tenant.namespace }}:{{ . }}
    {{- end }}
    {{- end }}
  {{- end }}
{{- $topology := .Values.managedTopology }}
{{- range $path, $file := .Files.Glob "policies/*.yaml" }}
{{- $policy := $.Files.Get $path | fromYaml }}
{{- $name := $policy.metadata.name }}
{{- /* What judges kinds of Kubernetes itself is there only with managed topology, and what reserves accounts only in its namespaces. */}}
{{- $ofNodes := has $name (list "gitops-ctl-device-nodes" "gitops-ctl-device-leases" "gitops-ctl-device-foreign-leases" "gitops-ctl-device-foreign-nodes") }}
{{- $ofAccounts := has $name (list "gitops-ctl-device-accounts" "gitops-ctl-device-workloads") }}
{{- if or (and (not $ofNodes) (not $ofAccounts)) (and $topology.enabled (or $ofNodes $topology.namespaces)) }}
---
{{ $.Files.Get $path | trim }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $policy.metadata.name | quote }}
  labels:
    {{- include "gitops-ctl.labels" $ | nindent 4 }}
spec:
  policyName: {{ $policy.metadata.name }}
  {{- if $policy.spec.paramKind }}
  paramRef:
    name: {{ if eq $policy.metadata.name "gitops-ctl-topology-references" }}gitops-ctl-topology{{ else }}gitops-ctl-admission{{ end }}
    namespace: {{ $.Release.Namespace | quote }}
    parameterNotFoundAction: {{ if hasPrefix "gitops-ctl-device-foreign-" $name }}Allow{{ else }}Deny{{ end }}
  {{- end }}
  {{- if $ofAccounts }}
  matchResources:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values: {{ toJson $topology.namespaces }}
  {{- end }}
  validationActions: [Deny]
{{- end }}
{{- end }}
{{- end }}
