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

{{- /* Not empty unless quarantine is turned off. `--reuse-values` can bring the stored value `auto`, which is on too. */}}
{{- define "gitops-ctl.quarantine" -}}
{{- if ne (toString .Values.managedTopology.quarantine) "false" }}on{{ end }}
{{- end }}
