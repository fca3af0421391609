{{- /* The CRDs are templates, because Helm applies all of crds/ before it can look at the cluster. */}}
{{- $needed := include "gitops-ctl.neededCrds" . | fromJsonArray }}
{{- range include "gitops-ctl.crds" . | fromJsonArray }}
{{- if and (has .name $needed) (eq .state "foreign") }}
{{- $hint := eq .group "worker.gpustack.ai" | ternary "set crds.topology=false to leave topology to that program" "turn that feature off, or use another cluster" }}
{{- fail (printf "gitops-ctl needs its own CRD %s, but the cluster has that of another program; %s" .name $hint) }}
{{- end }}
{{- /* Helm cannot adopt one that it did not create. `gitops-ctl crds` updates those. */}}
{{- if and (dig "install" true ($.Values.crds | default dict)) (or (eq .state "released") (and (eq .state "missing") (has .name $needed))) }}
---
{{ $.Files.Get .path | replace "\nmetadata:\n" "\nmetadata:\n  annotations:\n    helm.sh/resource-policy: keep\n" | trim }}
{{- end }}
{{- end }}
