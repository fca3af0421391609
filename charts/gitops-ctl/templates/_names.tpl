{{- define "gitops-ctl.labels" -}}
app.kubernetes.io/name: gitops-ctl
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/part-of: gitops-ctl
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "gitops-ctl.selector" -}}
app.kubernetes.io/name: gitops-ctl
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: manager
{{- end }}

{{- define "gitops-ctl.manager" -}}
gitops-ctl-manager
{{- end }}

{{- /* Formats a value as a flag argument. Helm stores numbers as floats and would print a million as 1e+06. */}}
{{- define "gitops-ctl.argument" -}}
{{ if kindIs "string" . }}{{ . }}{{ else }}{{ toJson . }}{{ end }}
{{- end }}

{{- /* User and group ID of the Pods; empty where the platform assigns them. `--reuse-values` can leave the value unset. */}}
{{- define "gitops-ctl.user" -}}
{{- $user := include "gitops-ctl.argument" (.Values.runAsUser | default "auto") }}
{{- if eq $user "auto" }}
{{- if not (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}65532{{ end }}
{{- else if ne $user "platform" }}{{ $user }}{{ end }}
{{- end }}

{{- /* The namespaces with NetworkControllers, as JSON. `--reuse-values` can leave the value unset. */}}
{{- define "gitops-ctl.controllerNamespaces" -}}
{{ (.Values.networkControllers | default dict).namespaces | default list | toJson }}
{{- end }}

{{- /* Not empty if quarantine is on. With `auto`, a manager that already runs device workers keeps its setting. */}}
{{- define "gitops-ctl.quarantine" -}}
{{- $value := .Values.managedTopology.quarantine }}
{{- if kindIs "bool" $value }}
{{- if $value }}on{{ end }}
{{- else }}
{{- $live := lookup "apps/v1" "Deployment" .Release.Namespace (include "gitops-ctl.manager" .) }}
{{- $args := list }}
{{- range dig "spec" "template" "spec" "containers" list $live }}
{{- $args = concat $args (.args | default list) }}
{{- end }}
{{- /* Without a cluster to ask, as in `helm template`, every upgrade looks like an installation. */}}
{{- $isKnown := or $live (and .Release.IsInstall (lookup "v1" "Namespace" "" "kube-system")) }}
{{- $isNew := and $isKnown (not (has "--managed-topology" $args)) }}
{{- if or $isNew (has "--worker-quarantine" $args) }}on{{ end }}
{{- end }}
{{- end }}

{{- /* A warning if device workers run without quarantine, and nobody chose that. */}}
{{- define "gitops-ctl.quarantineWarning" -}}
{{- $topology := include "gitops-ctl.topology" . | fromJson }}
{{- if and $topology.enabled (not (kindIs "bool" $topology.quarantine)) (not (include "gitops-ctl.quarantine" .)) -}}
Quarantine is off, because `auto` turns it on only when Helm sees a new installation. Set managedTopology.quarantine to true or false.
{{- end }}
{{- end }}
