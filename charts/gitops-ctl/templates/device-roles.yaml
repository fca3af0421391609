{{- $topology := include "gitops-ctl.topology" . | fromJson }}
{{- if $topology.enabled }}
{{- $labels := include "gitops-ctl.labels" . }}
{{- /* Groups, resources and verbs of each role. "rw" is the set of verbs that applying manifests requires. */}}
{{- $rw := list "get" "list" "watch" "update" "patch" }}
{{- $rollouts := dict "apiGroups" (list "ops.cisco.vk") "resources" (list "iosxesoftwarerollouts") }}
{{- $devices := dict "apiGroups" (list "cisco.vk") "resources" (list "ciscodevices") }}
{{- $operations := dict "apiGroups" (list "ops.cisco.vk") "resources" (list "deviceoperations") }}
{{- $roles := dict
  "gitops-ctl-device-diagnostics" (list
    (merge (dict "verbs" (list "create" "get" "list" "watch")) $operations)
    (merge (dict "verbs" (list "get" "list")) $devices))
  "gitops-ctl-topology-author" (list (merge (dict "verbs" (concat (list "create") $rw (list "topology"))) $devices))
  "gitops-ctl-rollout-planner" (list (merge (dict "verbs" (concat (list "create" "delete") $rw (list "control"))) $rollouts))
  "gitops-ctl-rollout-approver" (list (merge (dict "verbs" (append $rw "approve")) $rollouts))
  "gitops-ctl-rollout-activator" (list (merge (dict "verbs" (append $rw "activate")) $rollouts))
  "gitops-ctl-rollout-recoverer" (list (merge (dict "verbs" (append $rw "recover")) $rollouts))
  "gitops-ctl-topology-policy-admin" (list (dict
    "apiGroups" (list "") "resources" (list "configmaps") "resourceNames" (list $topology.fleetPolicy)
    "verbs" (list "get" "update" "patch" "topology")))
  "gitops-ctl-topology-ledger-breakglass" (list (dict
    "apiGroups" (list "") "resources" (list "configmaps") "resourceNames" (list $topology.ledger)
    "verbs" (list "get" "update" "patch" "delete" "manage-ledger")))
}}
# Roles for applying device manifests. The chart does not bind them: bind each in a namespace to the ServiceAccount of
# the Sync that needs it. Users need at most `control`, for the emergency stop, and gitops-ctl-device-diagnostics.
{{- range $name, $rules := $roles }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- $labels | nindent 4 }}
rules:
  {{- toYaml $rules | nindent 2 }}
{{- end }}
{{- $get := list "get" }}
{{- $read := list "get" "list" "watch" }}
{{- $nodes := dict "apiGroups" (list "") "resources" (list "nodes") "verbs" $get }}
{{- $syncs := dict "apiGroups" (list "gitops-ctl.dev") "resources" (list "syncs") "verbs" $get }}
{{- $logins := dict "apiGroups" (list "") "resources" (list "secrets") "resourceNames" (list "gitops-ctl-failed-logins") "verbs" (list "get" "patch") }}
{{- $seen := list
  (merge (dict "verbs" $read) $devices)
  (merge (dict "verbs" (list "list" "watch")) $rollouts)
  (dict "apiGroups" (list "ops.cisco.vk") "resources" (list "iosxesoftwareupgrades") "verbs" $read)
  (dict "apiGroups" (list "cisco.vk") "resources" (list "ciscodevices/status") "verbs" (list "patch"))
  (dict "apiGroups" (list "config.cisco.vk") "resources" (list "iosxeconfigs" "iosxrconfigs" "deviceconfigs") "verbs" $read)
  (dict "apiGroups" (list "config.cisco.vk") "resources" (list "iosxeconfigs/status" "iosxrconfigs/status" "deviceconfigs/status") "verbs" (list "patch"))
  (merge (dict "verbs" (append $read "delete")) $operations)
  (dict "apiGroups" (list "ops.cisco.vk") "resources" (list "deviceoperations/status") "verbs" (list "patch"))
  (dict "apiGroups" (list "config.cisco.vk") "resources" (list "iosxetelemetries") "verbs" (list "list" "watch"))
  (dict "apiGroups" (list "config.cisco.vk") "resources" (list "iosxetelemetries/status") "verbs" (list "patch"))
  (dict "apiGroups" (list "events.k8s.io") "resources" (list "events") "verbs" (list "create" "patch"))
  (dict "apiGroups" (list "") "resources" (list "secrets") "resourceNames" (list "gitops-ctl-worker-key") "verbs" (list "get" "patch"))
  $logins
}}
{{- $workers := dict
  "app-hosting-read-only" (list $nodes)
  "app-hosting-read-write" (list $nodes $syncs (dict "apiGroups" (list "") "resources" (list "nodes/status") "verbs" (list "patch")))
  "app-hosting-pods" (list
    (dict "apiGroups" (list "") "resources" (list "pods") "verbs" (list "list" "watch" "delete"))
    (dict "apiGroups" (list "") "resources" (list "pods/status") "verbs" (list "patch")))
  "app-hosting-device-read" (list (merge (dict "verbs" (list "list" "watch")) $devices) $logins)
  "network-management-global-read" (list $nodes $syncs (dict "apiGroups" (list "") "resources" (list "pods") "verbs" (list "list")))
  "network-management-read-only" $seen
  "network-management-read-write" (concat $seen (list
    (dict "apiGroups" (list "ops.cisco.vk") "resources" (list "iosxesoftwareupgrades/status") "verbs" (list "patch"))
    (dict "apiGroups" (list "") "resources" (list "secrets") "resourceNames" (list "gitops-ctl-worker-activity") "verbs" (list "get" "patch"))))
  "network-management-lease-read-only" (list (dict
    "apiGroups" (list "coordination.k8s.io") "resources" (list "leases") "verbs" (list "get" "list")))
  "network-management-lease-read-write" (list (dict
    "apiGroups" (list "coordination.k8s.io") "resources" (list "leases") "verbs" (list "get" "list" "patch")))
}}
# The only roles that the manager may bind to the ServiceAccounts of the device workers.
{{- range $name, $rules := $workers }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cisco-virtual-kubelet-{{ $name }}
  labels:
    {{- $labels | nindent 4 }}
rules:
  {{- toYaml $rules | nindent 2 }}
{{- end }}
{{- end }}
