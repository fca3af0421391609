{{/* The names of the CRDs that the values need, as JSON. gitops_ctl/workflows/crds.py has the same table. */}}
{{- define "gitops-ctl.neededCrds" -}}
{{- $names := list "gitsources.gitops-ctl.dev" "syncs.gitops-ctl.dev" "inventories.gitops-ctl.dev" "proposals.gitops-ctl.dev" }}
{{- if dig "topology" true (.Values.crds | default dict) }}
{{- $names = concat $names (list "topologysources.worker.gpustack.ai" "modeldeployments.gitops-ctl.dev") }}
{{- end }}
{{- if (include "gitops-ctl.topology" . | fromJson).enabled }}
{{- $names = concat $names (list "ciscodevices.cisco.vk" "iosxesoftwarerollouts.ops.cisco.vk" "iosxesoftwareupgrades.ops.cisco.vk" "deviceoperations.ops.cisco.vk" "iosxeconfigs.config.cisco.vk" "iosxrconfigs.config.cisco.vk" "deviceconfigs.config.cisco.vk" "iosxetelemetries.config.cisco.vk") }}
{{- end }}
{{- if include "gitops-ctl.controllerNamespaces" . | fromJsonArray }}
{{- $names = concat $names (list "ciscodevices.cisco.vk" "networkcontrollers.cisco.vk" "networkcontrollerconfigs.config.cisco.vk") }}
{{- end }}
{{- if .Values.workers }}
{{- $names = concat $names (list "talosclusters.ichor.maesh.dev" "talosmachines.ichor.maesh.dev" "talosconfigpatches.ichor.maesh.dev" "talosoperations.ichor.maesh.dev") }}
{{- end }}
{{- toJson $names }}
{{- end }}

{{/* Each CRD of gitops-ctl with its file and its state in the cluster, as JSON. The state is `missing`, `released` (this
release applied it), `own` (it is that of gitops-ctl, but was applied otherwise) or `foreign`. */}}
{{- define "gitops-ctl.crds" -}}
{{- $crds := list }}
{{- range $path, $_ := .Files.Glob "definitions/*.yaml" }}
{{- $parts := base $path | trimSuffix ".yaml" | splitList "_" }}
{{- $name := printf "%s.%s" (last $parts) (first $parts) }}
{{- $state := "missing" }}
{{- with lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $name }}
{{- $release := list (dig "annotations" "meta.helm.sh/release-namespace" "" .metadata) (dig "annotations" "meta.helm.sh/release-name" "" .metadata) }}
{{- if and (ne (first $parts) "gitops-ctl.dev") (ne (dig "labels" "app.kubernetes.io/part-of" "" .metadata) "gitops-ctl") }}
{{- $state = "foreign" }}
{{- else }}
{{- $state = deepEqual $release (list $.Release.Namespace $.Release.Name) | ternary "released" "own" }}
{{- end }}
{{- end }}
{{- $crds = append $crds (dict "name" $name "group" (first $parts) "plural" (last $parts) "path" $path "state" $state) }}
{{- end }}
{{- toJson $crds }}
{{- end }}
