{{- /* `--reuse-values` can leave these values unset. */}}
{{- $monitoring := .Values.monitoring | default dict }}
{{- $monitor := $monitoring.serviceMonitor | default dict }}
{{- $rules := $monitoring.rules | default dict }}
{{- $dashboard := $monitoring.dashboard | default dict }}
{{- $labels := include "gitops-ctl.labels" . | fromYaml }}
{{- if or ($monitoring.service | default dict).enabled $monitor.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: gitops-ctl-metrics
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- toYaml $labels | nindent 4 }}
    app.kubernetes.io/component: metrics
spec:
  # Each replica has its own series, so there is nothing to balance.
  clusterIP: None
  selector:
    {{- include "gitops-ctl.selector" . | nindent 4 }}
  ports:
    - name: metrics
      port: 8080
      targetPort: metrics
      protocol: TCP
{{- end }}
{{- if $monitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: gitops-ctl
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- toYaml (merge (dict) $labels ($monitor.labels | default dict)) | nindent 4 }}
spec:
  # The rules and the dashboard select job="gitops-ctl".
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      app.kubernetes.io/name: gitops-ctl
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
      app.kubernetes.io/component: metrics
  endpoints:
    - port: metrics
      interval: {{ $monitor.interval | default "30s" }}
{{- end }}
{{- if $rules.enabled }}
{{- $groups := list }}
{{- $unknown := $rules.disabled | default list }}
{{- range (.Files.Get "monitoring/rules.yaml" | fromYaml).groups }}
{{- $kept := list }}
{{- range .rules }}
{{- if has .alert $unknown }}{{ $unknown = without $unknown .alert }}{{ else }}{{ $kept = append $kept . }}{{ end }}
{{- end }}
{{- if $kept }}{{ $groups = append $groups (dict "name" .name "rules" $kept) }}{{ end }}
{{- end }}
{{- if $unknown }}{{ fail (printf "monitoring.rules.disabled: monitoring/rules.yaml has no alert %s" (first $unknown)) }}{{ end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: gitops-ctl
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- toYaml (merge (dict) $labels ($rules.labels | default dict)) | nindent 4 }}
spec:
  groups:
    {{- toYaml $groups | nindent 4 }}
{{- end }}
{{- if $dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: gitops-ctl-dashboard
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- toYaml (merge (dict) $labels ($dashboard.labels | default (dict "grafana_dashboard" "1"))) | nindent 4 }}
data:
  gitops-ctl.json: |
    {{- .Files.Get "monitoring/dashboard.json" | trim | nindent 4 }}
{{- end }}
