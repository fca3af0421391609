apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "gitops-ctl.manager" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
# The token is mounted by the pod that needs it.
automountServiceAccountToken: false
