{{- /* The namespaces in the value `devices`, as JSON. */}}
{{- define "gitops-ctl.deviceNamespaces" -}}
{{- $value := .Values.devices | default list }}
{{- kindIs "string" $value | ternary (list $value) $value | toJson }}
{{- end }}

{{- /* The value `managedTopology` with what `devices` implies, as JSON. Options that are set there win. */}}
{{- define "gitops-ctl.topology" -}}
{{- $topology := deepCopy .Values.managedTopology }}
{{- with include "gitops-ctl.deviceNamespaces" . | fromJsonArray }}
{{- $options := dict "history" "local" "node-worker-on-demand" (not $topology.appHosting) }}
{{- range $name, $value := $topology.options }}
{{- $_ := set $options $name $value }}
{{- end }}
{{- /* A fleet policy that a Sync or a person wrote is left alone. */}}
{{- $live := lookup "v1" "ConfigMap" $.Release.Namespace $topology.fleetPolicy }}
{{- $marks := dig "metadata" "annotations" dict $live }}
{{- $isOurs := and (hasKey $marks "meta.helm.sh/release-name") (not (hasKey $marks "gitops-ctl.dev/owner-id")) }}
{{- $_ := set $topology "hasServerPolicy" (not $topology.createFleetPolicy) }}
{{- $_ = set $topology "createFleetPolicy" (or $topology.createFleetPolicy (not $live) $isOurs) }}
{{- $_ = set $topology "enabled" true }}
{{- $_ = set $topology "namespaces" (concat ($topology.namespaces | default list) . | uniq) }}
{{- $_ = set $topology "options" $options }}
{{- end }}
{{- toJson $topology }}
{{- end }}

{{- /* The namespace in the second item of a list, unless it is that of the release or someone else has created it. */}}
{{- define "gitops-ctl.namespace" -}}
{{- $root := first . }}
{{- $name := last . }}
{{- $live := lookup "v1" "Namespace" "" $name }}
{{- $isOurs := eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live) $root.Release.Name }}
{{- if and (ne $name $root.Release.Namespace) (or (not $live) $isOurs) }}
---
apiVersion: v1
kind: Namespace
metadata:
  name: {{ $name | quote }}
  labels:
    {{- include "gitops-ctl.labels" $root | nindent 4 }}
  annotations:
    # Other objects in this namespace outlive this release.
    helm.sh/resource-policy: keep
{{- end }}
{{- end }}

{{- /* The values in `workerPods` that are set, as JSON. `--reuse-values` can leave it unset. */}}
{{- define "gitops-ctl.workerPods" -}}
{{- $settings := dict }}
{{- range $name, $value := .Values.workerPods }}
{{- if $value }}
{{- $_ := set $settings $name $value }}
{{- end }}
{{- end }}
{{- toJson $settings }}
{{- end }}
