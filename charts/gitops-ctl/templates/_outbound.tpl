{{- /* The parts of the manager's Pod for proxies and notifications. `--reuse-values` can leave their values unset. */}}

{{- define "gitops-ctl.notificationsSecret" -}}
{{ (.Values.notifications | default dict).secretName | default "" }}
{{- end }}

{{- define "gitops-ctl.proxyEnv" -}}
{{- $proxy := .Values.proxy | default dict }}
{{- if and $proxy.url $proxy.secretName }}{{ fail "set either proxy.url or proxy.secretName" }}{{ end }}
{{- if or $proxy.url $proxy.secretName }}
{{- range list "HTTPS_PROXY" "HTTP_PROXY" }}
- name: {{ . }}
  {{- if $proxy.secretName }}
  valueFrom:
    secretKeyRef:
      name: {{ $proxy.secretName | quote }}
      key: url
  {{- else }}
  value: {{ $proxy.url | quote }}
  {{- end }}
{{- end }}
{{- end }}
{{- if $proxy.sshUrl }}
- name: ALL_PROXY
  value: {{ $proxy.sshUrl | quote }}
{{- else if $proxy.secretName }}
- name: ALL_PROXY
  valueFrom:
    secretKeyRef:
      name: {{ $proxy.secretName | quote }}
      key: sshUrl
      optional: true
{{- end }}
{{- if or $proxy.url $proxy.secretName $proxy.sshUrl }}
- name: NO_PROXY
  value: {{ concat (list ".svc" ".cluster.local") ($proxy.noProxy | default list) | join "," | quote }}
{{- end }}
{{- end }}
