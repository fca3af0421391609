{{- $topology := include "gitops-ctl.topology" . | fromJson }}
{{- if .Values.admission.enabled }}
{{- /* The namespaces in which the chart has objects. */}}
{{- $namespaces := list .Release.Namespace .Values.scheduling.workerNamespace }}
{{- range concat (.Values.tenants | default list) (.Values.workers | default list) }}
{{- $namespaces = append $namespaces .namespace }}
{{- end }}
{{- if $topology.enabled }}
{{- $namespaces = concat $namespaces ($topology.namespaces | default list) }}
{{- end }}
{{- $controllers := include "gitops-ctl.controllerNamespaces" . | fromJsonArray }}
{{- $namespaces = concat $namespaces $controllers }}
{{- /* The policies leave alone the objects of a kind whose CRD is another program's. */}}
{{- $foreign := list }}
{{- range include "gitops-ctl.crds" . | fromJsonArray }}
{{- if eq .state "foreign" }}
{{- $foreign = append $foreign (dict "apiGroups" (list .group) "apiVersions" (list "*") "operations" (list "*") "resources" (list .plural (printf "%s/*" .plural))) }}
{{- end }}
{{- end }}
{{- range $path, $file := .Files.Glob "policies/*.yaml" }}
{{- $policy := $.Files.Get $path | fromYaml }}
{{- $name := $policy.metadata.name }}
{{- /* Policies on built-in kinds are installed only with managed topology; those that reserve ServiceAccounts also need its namespaces. */}}
{{- $ofNodes := has $name (list "gitops-ctl-device-nodes" "gitops-ctl-device-leases" "gitops-ctl-device-foreign-leases" "gitops-ctl-device-foreign-nodes" "gitops-ctl-device-foreign-pods") }}
{{- $ofAccounts := has $name (list "gitops-ctl-device-accounts" "gitops-ctl-device-workloads") }}
{{- /* Only a policy on such a kind is narrowed: the manager trusts no device policy with a narrowed binding. */}}
{{- $excluded := list }}
{{- range $rule := $foreign }}
{{- range $policy.spec.matchConstraints.resourceRules }}
{{- $hasGroup := or (has "*" .apiGroups) (has (first $rule.apiGroups) .apiGroups) }}
{{- if and $hasGroup (regexMatch (printf "\"(\\*|%s)[/\"]" (first $rule.resources)) (toJson .resources)) }}
{{- $excluded = append $excluded $rule | uniq }}
{{- end }}
{{- end }}
{{- end }}
{{- $ofInstallation := eq $name "gitops-ctl-installation" }}
{{- $ofControllers := hasPrefix "gitops-ctl-controller-" $name }}
{{- $isOff := or (and $ofInstallation $.Values.admission.selfManaged) (and $ofControllers (not $controllers)) }}
{{- if and (not $isOff) (or (and (not $ofNodes) (not $ofAccounts)) (and $topology.enabled (or $ofNodes $topology.namespaces))) }}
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
    parameterNotFoundAction: {{ if or $ofInstallation (hasPrefix "gitops-ctl-device-foreign-" $name) }}Allow{{ else }}Deny{{ end }}
  {{- end }}
  {{- $ofNamespaces := or $ofAccounts $ofInstallation (eq $name "gitops-ctl-controller-leases") }}
  {{- if or $excluded $ofNamespaces }}
  matchResources:
  {{- end }}
  {{- with $excluded }}
    excludeResourceRules: {{ toJson . }}
  {{- end }}
  {{- if $ofNamespaces }}
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values: {{ toJson ($ofAccounts | ternary $topology.namespaces ($ofControllers | ternary $controllers (uniq $namespaces))) }}
  {{- end }}
  validationActions: [Deny]
{{- end }}
{{- end }}
{{- end }}
